"""Runs a compiled program with its tests, and judges each run."""

from __future__ import annotations

from functools import partial

import attrs
import msgspec

from cluster.api.output_comparison import difference
from cluster.java.execution.compiled_program import CompiledProgram
from cluster.java.execution.job_run import JobRun
from cluster.java.judging.helper_verdict import ENDS_JOB, Judgement
from cluster.java.judging.helpers import ANSWER, INPUT, OUTPUT, HelperProgram, prepare
from cluster.java.judging.interaction import interact
from cluster.java.judging.standards import MalformedAnswer, find_difference
from cluster.java.vm.pool_key import PoolKey
from cluster.java.vm.source_files import add_sources
from cluster.wire.interleaving import truncate_interleaving
from cluster.wire.jobs import Compilation, Input, JobResult, Judging, Run, Source, TestCase, Verdict

HERE_MAX = 16 * 1024
"""Bytes of output and expected output together that are compared at once; more are compared in a thread."""

UNCOUNTED = ENDS_JOB | {Verdict.CHECKER_ERROR}
"""Verdicts for which no program is to blame: no points are counted."""


@attrs.frozen
class Judge:
    """Judges the runs of one program.

    Attributes:
        rules: how its runs are judged.
        sources: the program's own, for its working directory.
        checker, interactor: programs that judge them; at most one is not None.
    """

    work: JobRun
    rules: Judging
    sources: tuple[Source, ...]
    checker: HelperProgram | None = None
    interactor: HelperProgram | None = None

    def mark(self, compilation: Compilation) -> Compilation:
        """Note whether chance or time decide what a checker or an interactor does."""
        helpers = (self.checker, self.interactor)
        varies = any(helper.program.compilation.varies for helper in helpers if helper is not None)
        return msgspec.structs.replace(compilation, varies=compilation.varies or varies)

    def ends_after(self, run: Run) -> bool:
        """Return whether no test after this run is to be run."""
        return self.rules.stop and run.verdict is not Verdict.OK

    async def run(
        self, program: CompiledProgram, key: PoolKey, number: int, given: Input, case: TestCase
    ) -> Run:
        """Run the program with one test and judge it. Fails with WorkerUnavailable as `JobRun.run` does."""
        task = program.task(self.work, key, given, self.work.program.files)
        task = attrs.evolve(task, files=add_sources(task.files, self.sources), reports_stack=True)
        if self.interactor is None:
            run = await self.work.run(task, key, number)
            return await self.assess(run, given, case)
        task = attrs.evolve(task, given=Input(given.args))
        files = {INPUT: given.stdin, ANSWER: case.expected or b""}
        run, judgement = await interact(self.work, task, key, number, self.interactor, files)
        return self._cut(_counted(run, judgement, case))

    async def assess(self, run: Run, given: Input, case: TestCase) -> Run:
        """Judge a run that has ended, of a program without an interactor."""
        judgement = await self._judged(run, given, case)
        return self._cut(_counted(run, judgement, case))

    async def _judged(self, run: Run, given: Input, case: TestCase) -> Judgement:
        """Judge a run by its output, if it ended well."""
        if run.verdict is not Verdict.OK:
            return Judgement(run.verdict, run.message, 0.0)
        output = run.stdout if run.value is None else run.value
        if self.checker is not None:
            files = {INPUT: given.stdin, OUTPUT: output, ANSWER: case.expected or b""}
            checked = await self.checker.work.run(self.checker.task(files), self.checker.key)
            return self.checker.judge(checked, output)
        if case.expected is None or case.expected == output:
            return Judgement(Verdict.OK, run.message, 1.0)
        compare = partial(_compare, self.rules, case.expected, output)
        is_large = len(case.expected) + len(output) > HERE_MAX
        return await self.work.in_thread(compare) if is_large else compare()

    def _cut(self, run: Run) -> Run:
        """Return the run with as much of its output as the client gets."""
        most = self.rules.returned_bytes
        if not most:
            return run
        value = run.value
        if value is not None and len(value) > most:
            value = value[:most].decode("utf-8", "ignore").encode()
        return msgspec.structs.replace(
            run,
            value=value,
            value_truncated=value != run.value,
            stdout=run.stdout[:most],
            stderr=run.stderr[:most],
            interleaving=truncate_interleaving(run.interleaving, most),
            stdout_truncated=run.stdout_truncated or len(run.stdout) > most,
            stderr_truncated=run.stderr_truncated or len(run.stderr) > most,
        )


def _compare(rules: Judging, expected: bytes, output: bytes) -> Judgement:
    if rules.standard:
        try:
            wrong = find_difference(rules.standard, rules.flags, expected, output)
        except MalformedAnswer as error:
            return Judgement(Verdict.CHECKER_ERROR, f"{rules.standard}: {error}")
    else:
        tolerances = rules.relative, rules.absolute
        wrong = difference(expected, output, rules.comparison, *tolerances, ignore_case=rules.ignore_case)
    return Judgement(Verdict.WRONG_ANSWER, wrong, 0.0) if wrong else Judgement(Verdict.OK, part=1.0)


def _counted(run: Run, judgement: Judgement, case: TestCase) -> Run:
    """Return the run with its judgement, its test's name, and its points."""
    earned = None
    if case.points is not None and judgement.part is not None and judgement.verdict not in UNCOUNTED:
        earned = case.points * judgement.part
    if judgement.verdict is not run.verdict:  # then the end of the process is not what decided
        run = msgspec.structs.replace(run, detail="", signal=None)
    return msgspec.structs.replace(
        run,
        verdict=judgement.verdict,
        message=judgement.message,
        name=case.name,
        points=earned,
        points_max=case.points,
        score=judgement.score,
    )


async def judge_of(work: JobRun, sources: tuple[Source, ...]) -> JobResult | Judge:
    """Compile the checker or the interactor of a job; the result is the job's outcome if that fails.

    For `sources` see `Judge`. Fails with WorkerUnavailable as `JobRun.compile` does.
    """
    rules = work.program.judging or Judging(())
    helpers: dict[str, HelperProgram] = {}
    for role, helper in (("checker", rules.checker), ("interactor", rules.interactor)):
        if helper is not None:
            prepared = await prepare(work, helper, role)
            if isinstance(prepared, JobResult):
                return prepared
            helpers[role] = prepared
    return Judge(work, rules, sources, **helpers)
