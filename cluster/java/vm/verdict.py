"""Derive the verdict on a run from evidence. Nothing here looks at text that the program printed."""

from __future__ import annotations

import enum
import signal

import attrs
import msgspec

from cluster.java.vm.protocol import Record
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Run, Verdict


class Cause(enum.StrEnum):
    """Why the node ended a run."""

    WALL = "wall"
    CPU = "cpu"
    MEMORY = "native"
    STDOUT = "stdout"
    STDERR = "stderr"
    VALUE = "value"
    CHANNEL = "channel"
    CANCELLED = "cancelled"
    EXPIRED = "expired"
    BROKEN = "broken"


@attrs.frozen
class Evidence:
    """Everything known about a finished run, either seen from outside the program or sent with the nonce.

    Attributes:
        cause: why this node ended the run; None when it ended by itself.
        exit_code: as the process reported it: bubblewrap adds 128 to a signal's number.
        signal: the signal that ended the process itself.
        outcome: the launcher's record of how the entry point ended, when there was one.
        exiting: the launcher saw an orderly exit begin.
        reports_halt: the launcher has announced that it reports a halt with the exit code of a kill.
        halted: the launcher has reported such a halt.
        data_full: the last check saw private memory near its limit.
        cpu_spent: the last check saw the CPU time near its limit.
        cpu_passed: the last check saw the CPU time above its limit.
        out_of_memory: the kernel killed the process because its cgroup's memory was used up.
        collecting: the time was up, the heap was full, and the garbage collector had used most of the
            CPU time.
    """

    cause: Cause | None
    exit_code: int | None
    signal: int | None
    outcome: Record | None = None
    exiting: bool = False
    data_full: bool = False
    cpu_spent: bool = False
    cpu_passed: bool = False
    out_of_memory: bool = False
    collecting: bool = False
    reports_halt: bool = False
    halted: bool = False


_MEMORY_KINDS = {b"h": "heap", b"m": "metaspace", b"d": "direct", b"t": "threads", b"n": "native"}
_AFTER_MEMORY = frozenset({None, Cause.WALL, Cause.CPU, Cause.MEMORY, Cause.EXPIRED})
"""Causes that running out of memory may lead to: if the program did, the verdict is the memory limit."""
_ABORTED = 127
"""Exit code of `abort()` in the first process of a namespace, which its own signals don't end."""

_SIGNAL_BASE = 128
_DEADLY = frozenset(
    {
        signal.SIGSEGV,
        signal.SIGBUS,
        signal.SIGILL,
        signal.SIGFPE,
        signal.SIGABRT,
        signal.SIGXCPU,
        signal.SIGSYS,
    }
)


def judge(evidence: Evidence, limits: Limits) -> Run:
    """Return the verdict with detail, message, value and exit; the caller fills in streams and figures."""
    outcome = evidence.outcome
    kind = outcome.kind if outcome else ""
    message = outcome.payload[1:].decode("utf-8", "replace") if outcome is not None and kind == "X" else ""
    memory = memory_kind(outcome)
    code, number = _exit(evidence)
    if memory and evidence.cause in _AFTER_MEMORY:
        return Run(Verdict.MEMORY_LIMIT, memory, message or _memory(limits), exit_code=code, signal=number)
    if evidence.out_of_memory and evidence.cause in _AFTER_MEMORY:
        return Run(Verdict.MEMORY_LIMIT, "native", _memory(limits), exit_code=code, signal=number)
    if evidence.collecting and evidence.cause in _AFTER_MEMORY:
        return Run(Verdict.MEMORY_LIMIT, "heap", _memory(limits), exit_code=code, signal=number)
    if evidence.cause is not None:
        return _ended_by_us(evidence.cause, limits)
    if evidence.cpu_passed:  # the program ended by itself before the watchdog checked
        return msgspec.structs.replace(_ended_by_us(Cause.CPU, limits), exit_code=code, signal=number)
    if number is not None:
        return _signalled(number, evidence, limits)
    if kind == "X" and code:
        return Run(Verdict.RUNTIME_ERROR, message=message, exit_code=code)
    if kind == "L":
        return Run(Verdict.OUTPUT_LIMIT, "value", _output("the value", limits), exit_code=code)
    if code:
        if not kind and not evidence.exiting and evidence.data_full:
            return Run(Verdict.MEMORY_LIMIT, "native", _memory(limits), exit_code=code)
        return Run(Verdict.RUNTIME_ERROR, message=_exited(code), exit_code=code)
    value = outcome.payload if outcome is not None and kind == "V" else None
    return Run(Verdict.OK, value=value, exit_code=code, exited_early=kind not in {"V", "D"})


def own_exit_code(run: Run) -> int | None:
    """Return the exit code that a program chose; None if an exception, a signal or a limit ended it."""
    chosen = run.verdict is Verdict.OK or (
        run.verdict is Verdict.RUNTIME_ERROR
        and run.exit_code is not None
        and run.message == _exited(run.exit_code)
    )
    return run.exit_code if chosen else None


def _exited(code: int) -> str:
    return f"exit code {code}"


def killed_externally(evidence: Evidence) -> bool:
    """Return whether a SIGKILL ended the run that came neither from this node nor from a kernel limit."""
    bounded = evidence.out_of_memory or evidence.data_full or evidence.cpu_spent
    is_decided = evidence.cause is not None or bool(memory_kind(evidence.outcome))
    return _exit(evidence)[1] == signal.SIGKILL and not bounded and not is_decided


def memory_kind(record: Record | None) -> str:
    """Return which part of memory ran out, according to the launcher's record; empty if none did."""
    return _MEMORY_KINDS.get(record.payload[:1], "") if record is not None and record.kind == "X" else ""


def _exit(evidence: Evidence) -> tuple[int | None, int | None]:
    """Return the exit code or the signal; the other one is None.

    A code above 128 without an orderly exit is a signal reported by bubblewrap, if it is one of those that
    can end the first process of a namespace: SIGKILL, and those that the kernel sends for a fault. `halt`
    with one of these few codes looks the same; every other code is the program's. Only for SIGKILL, which
    can come from outside at any time, does a patched JDK tell the two apart.
    """
    code = evidence.exit_code
    if evidence.signal is not None:
        return None, evidence.signal
    if code == _SIGNAL_BASE + signal.SIGKILL:
        is_own_code = evidence.halted or (evidence.exiting and not evidence.reports_halt)
        return (code, None) if is_own_code else (None, signal.SIGKILL)
    if code == _ABORTED and not evidence.exiting and evidence.outcome is None:
        return None, signal.SIGABRT
    if code is not None and not evidence.exiting and code - _SIGNAL_BASE in _DEADLY:
        return None, code - _SIGNAL_BASE
    return code, None


def _ended_by_us(cause: Cause, limits: Limits) -> Run:
    match cause:
        case Cause.WALL:
            return Run(
                Verdict.TIME_LIMIT, "wall", f"ran longer than {limits.wall_s:g} s", signal=signal.SIGKILL
            )
        case Cause.CPU:
            message = f"used more than {limits.cpu_s:g} s of processor time"
            return Run(Verdict.TIME_LIMIT, "cpu", message, signal=signal.SIGKILL)
        case Cause.MEMORY:
            return Run(Verdict.MEMORY_LIMIT, "native", _memory(limits), signal=signal.SIGKILL)
        case Cause.STDOUT | Cause.STDERR | Cause.VALUE:
            what = {Cause.STDOUT: "standard output", Cause.STDERR: "standard error"}.get(cause, "the value")
            return Run(Verdict.OUTPUT_LIMIT, cause.value, _output(what, limits), signal=signal.SIGKILL)
        case Cause.CHANNEL:
            message = "the program wrote to a file descriptor that it did not open"
            return Run(Verdict.RUNTIME_ERROR, message=message, signal=signal.SIGKILL)
        case Cause.CANCELLED:
            return Run(Verdict.CANCELLED, message="cancelled", signal=signal.SIGKILL)
        case Cause.EXPIRED:
            return Run(Verdict.EXPIRED, message="the job's deadline passed", signal=signal.SIGKILL)
        case Cause.BROKEN:
            return Run(Verdict.INTERNAL_ERROR, message="the JVM could not be started")


def _signalled(number: int, evidence: Evidence, limits: Limits) -> Run:
    if number == signal.SIGXCPU or (number == signal.SIGKILL and evidence.cpu_spent):
        message = f"used more than {limits.cpu_s:g} s of processor time"
        return Run(Verdict.TIME_LIMIT, "cpu", message, signal=number)
    if evidence.data_full:
        return Run(Verdict.MEMORY_LIMIT, "native", _memory(limits), signal=number)
    try:
        name = signal.Signals(number).name
    except ValueError:
        name = f"signal {number}"
    return Run(Verdict.SIGNALLED, message=f"the JVM was ended by {name}", signal=number)


def _memory(limits: Limits) -> str:
    return f"used more memory than {limits.memory_bytes / MIB:g} MiB"


def _output(what: str, limits: Limits) -> str:
    return f"{what} is longer than {limits.output_bytes} bytes"
