"""Runs a compiled program once for each of its inputs."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from cluster.core.jobs.worker.deadline import mark_expired
from cluster.errors import RemoteProtocolError
from cluster.java.compile.classfile import MalformedClass, parse
from cluster.java.execution.compiled_program import CompiledProgram, compile_program
from cluster.java.execution.job_run import JobRun
from cluster.java.execution.shared_runs import SharedRuns, prepare_sharing
from cluster.java.judging.helper_verdict import ENDS_JOB
from cluster.java.judging.judge import Judge, judge_of
from cluster.java.vm.verdict import FORGED_RECORD
from cluster.java.windows.png import inflate_rows, parse_png
from cluster.java.windows.toolkit import provide_screen
from cluster.wire.endless_loops import LOOP_DETAIL
from cluster.wire.jobs import Compilation, JobResult, Run, Source, Stream, TestCase, Verdict

_INLINE_PARSE_MAX = 16 * 1024
"""Bytes of a class file that is parsed at once; a larger one is parsed in a thread."""


async def perform(work: JobRun) -> JobResult:
    """Compile the program of a job, run it with each input, and judge the runs.

    Fails with WorkerUnavailable as `JobRun` does.
    """
    compiled = await compile_program(work)
    if isinstance(compiled, CompiledProgram) and compiled.display_mode.has_screen:
        compiled = await provide_screen(work, compiled)
    if isinstance(compiled, JobResult):
        return compiled
    sources = await _name_sources(work, compiled)
    judge = await judge_of(work, sources)
    if isinstance(judge, JobResult):
        return judge
    compilation = judge.mark(compiled.compilation)
    if work.progress is not None:
        work.progress.on_compiled(compilation)
    shareable = await prepare_sharing(work, compiled)
    tests = SharedRuns(work, compiled, judge, work.pool_key(work.limits, work.options), shareable)
    try:
        runs, input_count = await _run_tests(work, judge, tests)
    finally:
        await tests.close()
    return _build_result(compilation, runs, input_count, cancelled=work.cancelled)


async def _run_tests(work: JobRun, judge: Judge, tests: SharedRuns) -> tuple[list[Run], int]:
    """Return the runs that were begun, and how many the job needs to be complete."""
    program = work.program
    progress = work.progress
    cases = program.judging.cases if program.judging is not None else ()
    runs: list[Run] = []
    for number, given in enumerate(program.inputs):
        if work.is_over():
            break
        if tests.should_return(number):
            return runs, len(runs)
        if runs and runs[-1].verdict is Verdict.TIME_LIMIT and runs[-1].detail != LOOP_DETAIL:
            await tests.close()
            await work.yield_slot(JobResult(Verdict.OK, runs=tuple(runs)))
        case = cases[number] if number < len(cases) else TestCase()
        loaded_input, loaded_case = await work.load_test(number, given, case)
        if work.is_over():  # the job may have ended while a thread read the test's parts
            break
        run = await tests.run(number, loaded_input, loaded_case)
        if run is None:
            return runs, len(runs)
        if run.windows:
            run = await work.in_thread(_reject_forged_pictures, run)
        runs.append(run)
        if cases and run.verdict is Verdict.TIME_LIMIT:
            work.report_timeout(run.name, run.stack or "")
        if progress is not None:
            progress.set_output(
                number, {Stream.STDOUT: run.stdout, Stream.STDERR: run.stderr}, run.interleaving
            )
            if run.shared_jvm:
                progress.on_change()
        if run.verdict in ENDS_JOB:
            break
        if judge.ends_after(run):
            return runs, len(runs)
    return runs, len(program.inputs)


async def _name_sources(work: JobRun, compiled: CompiledProgram) -> tuple[Source, ...]:
    """Return the program's sources; one that came without a name gets the name that the compiler chose."""
    sources = work.program.sources
    unnamed = [source for source in sources if not source.name]
    if len(unnamed) != 1:
        return sources
    main = compiled.classes.get(compiled.compilation.main_class.replace(".", "/"), b"")
    is_large = len(main) > _INLINE_PARSE_MAX
    name = await work.in_thread(_read_source_name, main) if is_large else _read_source_name(main)
    support_sources = work.program.support.sources if work.program.support else ()
    is_in_other_file = any(source.name.rpartition("/")[2] == name for source in (*sources, *support_sources))
    if is_in_other_file:
        return sources
    return tuple(Source(source.name or name, source.text) for source in sources)


def _read_source_name(class_file: bytes) -> str:
    try:
        return parse(class_file).source
    except MalformedClass:  # the main class is in a jar
        return ""


def _build_result(
    compilation: Compilation, runs: Sequence[Run], inputs: int, *, cancelled: bool
) -> JobResult:
    """Return the result of a compiled program; `runs` are those that were begun, of so many `inputs`.

    A job that was stopped before its last input is cancelled or expired, whatever the verdicts of its runs.
    """
    decisive = next((run for run in runs if run.verdict in ENDS_JOB), None)
    if decisive is None and len(runs) < inputs:
        decisive = Run(Verdict.CANCELLED if cancelled else Verdict.EXPIRED, message="cancelled")
    decisive = decisive or next((run for run in runs if run.verdict is not Verdict.OK), Run(Verdict.OK))
    outcome = JobResult(decisive.verdict, decisive.message, compilation, tuple(runs))
    return mark_expired(outcome, inputs) if outcome.verdict is Verdict.EXPIRED else outcome


# Checks the pixels of a run's last pictures, which clients save as files or pass to other programs.


def _reject_forged_pictures(run: Run) -> Run:
    """Return the run, or a failed one without pictures if one of them does not decode; blocks."""
    try:
        for picture in run.windows or ():
            inflate_rows(parse_png(picture.png))
    except RemoteProtocolError:
        if run.verdict is Verdict.OK:
            run = msgspec.structs.replace(run, verdict=Verdict.RUNTIME_ERROR, message=FORGED_RECORD)
        return msgspec.structs.replace(run, windows=())
    return run
