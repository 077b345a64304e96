"""Finds the faulty versions that a suite catches reliably.

First, the versions run repeatedly in a shared JVM, which settles them if no run contradicts another. Each of
the others runs once in a JVM of its own. If repeated runs of the solution and of the caught versions agree in
every test, that settles them. Otherwise, and after timeouts, further runs confirm the catching tests singly.

In a shared JVM, tests may remember the results of earlier runs, and take the most common ones for the
solution's. A catch there therefore counts only if new JVMs have it too. The solution gets one of these as
well, because tests can tell the kinds of run apart, and could fail in all.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Mapping, Sequence

import attrs
from msgspec.structs import replace

from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, LIMIT_VERDICTS, Verdict
from cluster.teaching.scoring.parts.faulty.repeats import (
    Repeats,
    plan_individual,
    plan_shuffled,
    plan_unanimous,
)
from cluster.teaching.scoring.parts.faulty.runs import CORRECT, Versions, index_tests, list_errors
from cluster.teaching.scoring.parts.faulty.suite import Suite, TestName
from cluster.teaching.scoring.points.responses import ProgramOutcome, UnitResult
from cluster.teaching.scoring.tasks.rounds import Rounds, gather
from cluster.wire.jobs import VariantStatus

TIME_MAX_S = 600.0
"""Wall time of one submission's tests in all runs together, after which no further run starts."""

_RUNS_AT_ONCE = 16
"""Runs between two checks of the time."""

_EXPIRED_S = 60.0
"""Time that is charged for a job that expired."""

_FAILURES = LIMIT_VERDICTS | {Verdict.CRASHED, Verdict.FAILED, Verdict.ERROR}
"""Verdicts that catch a version. An assumption that does not hold, or a compile error, catches none."""


_UNJUDGED = frozenset({Verdict.PASSED, Verdict.SKIPPED, Verdict.ABORTED, Verdict.COMPILE_ERROR})

_GROUP_MAX = 15
"""Faulty versions in one job. More jobs spread a student over more workers."""

_TRIES_MAX = 4
"""Jobs for one group. Each leaves out a further version that the worker could not decide."""

_DECIDED = frozenset({VariantStatus.STABLE, VariantStatus.UNSTABLE})


def is_wrong(test: UnitResult | None) -> bool:
    """Whether a test rejects the solution. One without a result may have."""
    return test is None or test.verdict not in _UNJUDGED


class Unfinished(Exception):
    """The cluster gave no usable result."""

    def __init__(self, result: ProgramOutcome) -> None:
        super().__init__(result.message or result.verdict)
        self.verdict = result.verdict


class _OutOfTime(Exception):
    """The submission has used up its time."""


def require_result(result: ProgramOutcome) -> None:
    """Raise `Unfinished` unless a job finished, or expired because its tests timed out."""
    has_timed_out = any(each.verdict == Verdict.TIME_LIMIT for each in result.unit_tests)
    is_slow = result.verdict == Verdict.EXPIRED and has_timed_out
    if result.verdict in INCONCLUSIVE and not is_slow:
        raise Unfinished(result)


@attrs.frozen
class _Run:
    """The counted tests of one run that passed, those that failed, and those that timed out or never ran."""

    passed: frozenset[TestName]
    failed: frozenset[TestName]
    slow: frozenset[TestName]


class Detection:
    """The runs of one submission after its first run with the solution.

    Attributes:
        caught: names of the versions that are confirmed.
        varying: tests that did not pass in a later run with the solution.
        rejecting: tests that rejected the solution in a later run, even if they do not count.
        unreliable: versions that were caught in the first run, and not in all others.
        passing: for each version, the tests that passed with it in any run, even if they do not count.
        is_out_of_time: some versions were not run or not confirmed.
    """

    def __init__(
        self, versions: Versions, suite: Suite, counted: Collection[TestName], first: ProgramOutcome
    ) -> None:
        self._versions = versions
        self._suite = suite
        self._counted = frozenset(counted)
        self._compilation = _describe_compilation(first)
        self._runs: dict[str, list[_Run]] = {CORRECT: []}
        self._time_s = 0.0
        self.caught: set[str] = set()
        self.varying: set[TestName] = set()
        self.rejecting: set[TestName] = set()
        self.unreliable: set[str] = set()
        self.passing: dict[str, set[TestName]] = {}
        self.is_out_of_time = False

    def run(self, names: Sequence[str]) -> Rounds[None]:
        """Run the faulty versions with these names. It raises as `require_result` does."""
        groups = yield from run_shared(self._versions, self._suite, names)
        agreeing = [group for group in groups if not self._is_contradictory(group)]
        for group in agreeing:
            for name, result in group.results.items():
                self._record(name, self._suite, result)
        shared = [name for name in names if name in self._runs and self._runs[name][0].failed]
        names = [name for name in names if name not in self._runs]
        try:
            if shared:
                yield from self._run(self._suite, dict.fromkeys([CORRECT, *shared], 1))
            self.caught.update(filter(self._find_witnesses, shared))
            yield from self._run(self._suite, dict.fromkeys(names, 1))
            failing = [name for name in names if self._runs[name][0].failed]
            fast = [name for name in failing if not self._runs[name][0].slow]
            if fast and len(agreeing) == len(groups):  # luck gets only one chance to agree in all runs
                yield from self._confirm_together(fast, plan_unanimous(len(names)))
            yield from self._confirm_each([name for name in failing if name not in self.caught])
            self.unreliable = {*shared, *failing} - self.caught
        except _OutOfTime:
            self.is_out_of_time = True

    def _is_contradictory(self, group: Group) -> bool:
        """Whether results varied in a shared JVM, or a counted test did not pass with the solution there."""
        if not group.results:
            return group.is_unstable
        tests = self._index(group.results[CORRECT], self._suite)
        return not self._counted <= {name for name, test in tests.items() if test.verdict == Verdict.PASSED}

    def _confirm_together(self, names: Sequence[str], plan: Repeats) -> Rounds[None]:
        repeats = {CORRECT: plan.correct, **dict.fromkeys(names, plan.faulty - 1)}
        yield from self._run(self._suite, repeats)
        if not self.varying and all(len({*self._runs[name]}) == 1 for name in names):
            self.caught.update(names)

    def _confirm_each(self, names: Sequence[str]) -> Rounds[None]:
        slow = {test for runs in self._runs.values() for run in runs for test in run.slow}
        witnesses = {}
        for name in names:
            # One test is enough, so run at most one that takes long.
            if tests := self._find_witnesses(name):
                own = {test for run in self._runs[name] for test in run.slow}
                witnesses[name] = tests - slow or {min(tests - own or tests)}
        if witnesses:
            plan = plan_individual(len(witnesses), max(map(len, witnesses.values())))
            suite = self._suite.without(slow.difference(*witnesses.values()))
            yield from self._run(suite, {CORRECT: plan.correct, **dict.fromkeys(witnesses, plan.faulty)})
            self.caught.update(name for name in witnesses if witnesses[name] & self._find_witnesses(name))

    def _find_witnesses(self, name: str) -> set[TestName]:
        """Return the tests that have always failed with a version, and always passed with the solution."""
        return set(self._counted - self.varying).intersection(*(run.failed for run in self._runs[name]))

    def _run(self, suite: Suite, repeats: Mapping[str, int]) -> Rounds[None]:
        runs = [
            (name, len(self._runs.setdefault(name, [])) + number)
            for name, count in repeats.items()
            for number in range(1, count + 1)
        ]
        # In an order that students can't predict: a test may fail from a certain time on.
        tasks = list(zip(self._versions.build_tasks(suite, runs), runs, strict=True))
        tasks.sort(key=lambda each: each[0].key)
        for start in range(0, len(tasks), _RUNS_AT_ONCE):
            if self._time_s > TIME_MAX_S:
                raise _OutOfTime
            batch = tasks[start : start + _RUNS_AT_ONCE]
            results = yield [task for task, _run in batch]
            for (_task, (name, _number)), result in zip(batch, results, strict=True):
                self._record(name, suite, result)

    def _index(self, result: ProgramOutcome, suite: Suite) -> dict[TestName, UnitResult]:
        # A test can read its own class file, and would see there that it compiles differently.
        is_comparable = _describe_compilation(result) == self._compilation
        return index_tests(result, suite) if is_comparable else {}

    def _record(self, name: str, suite: Suite, result: ProgramOutcome) -> None:
        require_result(result)
        spent_s = sum(test.wall_s for test in result.unit_tests)
        self._time_s += max(spent_s, _EXPIRED_S if result.verdict == Verdict.EXPIRED else 0.0)
        tests = self._index(result, suite)
        passed = [test for test in tests if tests[test].verdict == Verdict.PASSED]
        self.passing.setdefault(name, set()).update(passed)
        verdicts = {test: each.verdict for test, each in tests.items() if test in self._counted}
        run = _Run(
            _select(verdicts, {Verdict.PASSED}),
            _select(verdicts, _FAILURES),
            _select(verdicts, {Verdict.TIME_LIMIT, Verdict.MEMORY_LIMIT, Verdict.NOT_RUN}),
        )
        self._runs.setdefault(name, []).append(run)
        if name == CORRECT:
            self.varying |= self._counted.intersection(suite.places) - run.passed
            self.rejecting.update(test for test in tests if is_wrong(tests[test]))


def _select(verdicts: Mapping[TestName, Verdict], wanted: Iterable[Verdict]) -> frozenset[TestName]:
    return frozenset(test for test, verdict in verdicts.items() if verdict in wanted)


def _describe_compilation(result: ProgramOutcome) -> frozenset[object]:
    return frozenset([*list_errors(result), *result.left_out])


@attrs.frozen
class Group:
    """The versions that have shared a JVM.

    Attributes:
        results: by name, with the solution's. Empty if the worker decided nothing, or if a result varied.
        is_unstable: the runs of one of them did not agree.
    """

    results: dict[str, ProgramOutcome] = attrs.Factory(dict)
    is_unstable: bool = False


def run_shared(versions: Versions, suite: Suite, names: Sequence[str]) -> Rounds[list[Group]]:
    """Run these faulty versions in groups that share a JVM. Those without a result need a JVM for each run.

    The worker runs each version equally often, in an order that it draws. A test that ignores the version
    can't know in which runs it should fail, even if it counts them.
    """
    names = [name for name in names if versions.is_variant(name)]
    count = math.ceil(len(names) / _GROUP_MAX)
    return (yield from gather([_run_group(versions, suite, names[at::count]) for at in range(count)]))


def _run_group(versions: Versions, suite: Suite, faulty: Sequence[str]) -> Rounds[Group]:
    names = [CORRECT, *faulty]
    for _try in range(min(_TRIES_MAX, len(faulty))):
        (result,) = yield [versions.build_shared_task(suite, names, plan_shuffled(len(names) - 1))]
        if len(result.variants) != len(names):  # the job failed
            break
        variants = dict(zip(names, result.variants, strict=True))
        statuses = {each.status for each in result.variants}
        if statuses == {VariantStatus.STABLE}:
            passed = ProgramOutcome(Verdict.OK, left_out=result.left_out)
            return Group({name: replace(passed, unit_tests=each.tests) for name, each in variants.items()})
        if statuses <= _DECIDED:
            return Group(is_unstable=True)
        names = [name for name in names if variants[name].status != VariantStatus.UNDECIDED]
        if CORRECT not in names or len(names) == len(variants):
            break
    return Group()
