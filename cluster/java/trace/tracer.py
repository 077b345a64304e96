"""Runs instrumented classes with the tracer of `harness/trace`, and returns the outcome with its trace."""

from __future__ import annotations

import secrets
from collections.abc import Awaitable, Callable, Mapping

import attrs
import msgspec

from cluster.java.execution.harness_parts import compile_harness_part
from cluster.java.execution.job_run import JobRun
from cluster.java.trace.plan import TracedProgram, is_named, prepare_program
from cluster.java.trace.recording import Recorded, Recording
from cluster.java.vm.one_shot import JvmTask
from cluster.wire.jobs import SEED_MAX, JobResult, Run, TestVerdict, UnitTest, Verdict
from cluster.wire.traces import Trace, TraceCut, Tracing

_RERUNS_MAX = 2
"""Further runs for the last steps: the second one is for steps that exceeded the limit on bytes."""
_ENDED_EARLY = frozenset({TraceCut.STEPS, TraceCut.BYTES})
_REPEATABLE = frozenset({Verdict.OK, Verdict.RUNTIME_ERROR, Verdict.TESTS_FAILED})

Execute = Callable[[JvmTask], Awaitable[JobResult]]
"""Runs a task once. The outcome has one run, or the results of a unit test."""


async def record(work: JobRun, task: JvmTask, execute: Execute) -> JobResult:
    """Run a task with the steps that its options ask for; fails with WorkerUnavailable as `JobRun` does."""
    tracing = task.options.trace or Tracing()
    tracer = await compile_harness_part(work, "trace", "the tracer")
    if isinstance(tracer, JobResult):
        return tracer
    program = await work.in_thread(prepare_program, task.classes, _list_source_names(work), tracing.lines)
    for wanted in filter(None, (line.file for line in tracing.lines)):
        if not any(is_named(file, wanted) for file in program.files):
            message = f"`trace.lines` names '{wanted}', which is not among the program's sources"
            return JobResult(Verdict.COMPILE_ERROR, message)
    if tracing.keeps_last and task.options.seed is None and work.can_seed:  # all runs must take one path
        options = msgspec.structs.replace(task.options, seed=secrets.randbelow(SEED_MAX))
        task = attrs.evolve(task, options=options)
    runs = _TracedRuns(work, task, execute, program, tracer)
    outcome, recorded = await runs.run(tracing, 0)
    if tracing.keeps_last and _is_repeatable(outcome):
        outcome, recorded = await _record_last(runs, tracing, outcome, recorded)
    trace = await work.in_thread(msgspec.json.encode, _add_untraced(recorded.trace, program))
    return msgspec.structs.replace(outcome, trace=trace)


@attrs.frozen
class _TracedRuns:
    """Runs one instrumented program, each time with another plan."""

    work: JobRun
    task: JvmTask
    execute: Execute
    program: TracedProgram
    tracer: Mapping[str, bytes]

    async def run(self, tracing: Tracing, skipped: int) -> tuple[JobResult, Recorded]:
        recording = Recording()
        plan = self.program.encode_plan(tracing, skipped, has_jars=bool(self.task.jars))
        classes = {**self.program.classes, **self.tracer}
        task = attrs.evolve(self.task, classes=classes, files=(*self.task.files, plan), recording=recording)
        outcome = await self.execute(task)
        writers: tuple[Run | UnitTest, ...] = (*outcome.runs, *outcome.unit_tests)
        stdout_bytes = len(writers[0].stdout) if writers else 0
        stderr_bytes = len(writers[0].stderr) if writers else 0
        recorded = await self.work.in_thread(recording.decode, tracing.steps, stdout_bytes, stderr_bytes)
        return outcome, attrs.evolve(recorded, trace=msgspec.structs.replace(recorded.trace, skipped=skipped))


async def _record_last(
    runs: _TracedRuns, tracing: Tracing, outcome: JobResult, recorded: Recorded
) -> tuple[JobResult, Recorded]:
    """Run a program again and skip its first steps; recording all of them would take a millisecond each."""
    for _ in range(_RERUNS_MAX):
        trace = recorded.trace
        if _ENDED_EARLY.isdisjoint(trace.cut) or recorded.total <= trace.skipped + len(trace.steps):
            break
        count = len(trace.steps) // 2 if TraceCut.BYTES in trace.cut else len(trace.steps)
        next_outcome, next_recorded = await runs.run(tracing, recorded.total - max(count, 1))
        if next_outcome.verdict is not outcome.verdict or not next_recorded.trace.steps:
            break  # the program is not deterministic, or has no time left
        outcome = next_outcome
        recorded = next_recorded
    return outcome, recorded


def _is_repeatable(outcome: JobResult) -> bool:
    """Return whether the program ended by itself, so that another run has as many steps."""
    return outcome.verdict in _REPEATABLE and all(
        test.verdict is not TestVerdict.TIME_LIMIT for test in outcome.unit_tests
    )


def _list_source_names(work: JobRun) -> list[str]:
    program = work.program
    groups = (program, program.unit_tests, program.support)
    return [source.name for group in groups if group is not None for source in group.sources]


def _add_untraced(trace: Trace, program: TracedProgram) -> Trace:
    if not program.untraced_classes:
        return trace
    cut = tuple(dict.fromkeys((*trace.cut, TraceCut.CLASSES)))
    return msgspec.structs.replace(trace, cut=cut, untraced_classes=program.untraced_classes)
