"""Self-test of the tracer, which uses private interfaces of a JDK: a known program must have known values."""

from __future__ import annotations

import msgspec

from cluster.api.traces import TraceState, expand_steps
from cluster.wire.jobs import JobResult, Options, Program, Source, Verdict
from cluster.wire.traces import ObjectKind, Trace, TracedLine, Tracing, Value

# The loop would make the JIT compiler take `main`, and none of the variables is used after it.
_SOURCE = """public class TraceProbe {
    static short level = -7;
    public static void main(String[] args) {
        int i = -1; long l = 1L << 40; double d = 0.1; float f = 2.5f; char c = 'x'; boolean z = true;
        Object list = new java.util.ArrayList<>(java.util.List.of("a")); Object nothing = null;
        for (int round = 0; round < 100_000; round++) { level = -7; }
        System.out.print("é");
        return;
    }
}
"""
_TRACING = Tracing(steps=1, lines=(TracedLine(8),))
_EXPECTED = {
    "args": [],
    "i": "-1",
    "l": "1099511627776",
    "d": "0.1",
    "f": "2.5",
    "c": "'x'",
    "z": "true",
    "list": ["a"],
    "nothing": None,
}
_DECISIVE = frozenset({Verdict.OK, Verdict.RUNTIME_ERROR, Verdict.COMPILE_ERROR, Verdict.SIGNALLED})


def create_probe(java: int) -> Program:
    """Return the program of the self-test for the JDK with this feature release."""
    return Program((Source("TraceProbe.java", _SOURCE),), options=Options(java=java, trace=_TRACING))


def review_probe(outcome: JobResult, java: int) -> JobResult | None:
    """Return the outcome of a job on a JDK whose probe had this outcome; None if the JDK has passed."""
    if outcome.verdict in {Verdict.CANCELLED, Verdict.EXPIRED}:
        return JobResult(outcome.verdict, outcome.message)
    if outcome.verdict not in _DECISIVE:
        return JobResult(Verdict.INTERNAL_ERROR, f"the self-test of traces did not finish: {outcome.message}")
    if outcome.trace and _is_right(msgspec.json.decode(outcome.trace, type=Trace)):
        return None
    cause = outcome.message or "wrong values"
    message = f"JDK {java} fails the self-test of traces ({cause}): choose another JDK, or leave out `trace`"
    return JobResult(Verdict.INTERNAL_ERROR, message, request_fault=True)


def _is_right(trace: Trace) -> bool:
    state = next(expand_steps(trace), None)
    if state is None or len(state.frames) != 1:
        return False
    variables = {name: _resolve(value, state) for name, value in state.frames[0].variables.items()}
    return (
        variables == _EXPECTED
        and state.statics == {"TraceProbe": {"level": "-7"}}
        and state.step.stdout == len("é".encode())
    )


def _resolve(value: Value, state: TraceState) -> object:
    found = state.objects.get(value) if isinstance(value, int) else None
    if found is None:
        return value
    return (
        found.text if found.kind is ObjectKind.STRING else [_resolve(each, state) for each in found.elements]
    )
