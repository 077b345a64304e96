"""Chooses the verdict of each test of the rubric, and the share of its points that it earns.

A test has the verdict that the worker reports. One without a result inherits the failure that kept it from
running. A pass earns all points, and a failure none, unless each invocation earns its share. If the cluster
is at fault (`INCONCLUSIVE`), the share is unknown.

The worker decides how a run has ended in `cluster.java.vm.verdict`. Before its result arrives here,
`case_review` compares prompts, calls and output files. A job that its host has starved of CPU time has no
results: after the last retry, `tasks.job_queue` gives it the inconclusive verdict `expired`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import attrs
from msgspec.structs import replace

from cluster.api.output_wording import describe_unseen_difference
from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.result_markers import NO_DETAILS
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.case_inputs import choose_title, describe_input
from cluster.teaching.scoring.points.grades import Test
from cluster.teaching.scoring.points.locales import OTHER_SEPARATORS, differ_in_separators, explain_case
from cluster.teaching.scoring.points.overloads import match_overloads
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome, UnitResult
from cluster.teaching.scoring.points.rubric import Item, Rubric, TestId, index_results

_UNIT_DETAILS = ("expected", "actual", "trace", "stack", "stdout", "wall_s")
_NO_DETAILS = f"{NO_DETAILS} the hidden tests"


@attrs.frozen
class ScoredUnits:
    """The rubric's unit tests, and the `unexpected` ones, which ran although the rubric lacks them."""

    tests: list[Test]
    unexpected: list[TestId]


def score_units(rubric: Rubric, job: ProgramOutcome, refusal: Sequence[str]) -> ScoredUnits:
    """Score the unit tests. If `refusal` has reasons why protected tests did not run, they all fail."""
    items = {item.unit: item for item in rubric.items if item.unit}
    if refusal:
        refused = UnitResult("", "", Verdict.NOT_RUN, message=refusal[0])
        return ScoredUnits([_score_unit(rubric, item, refused, job) for item in items.values()], [])
    listed = match_overloads(index_results(job.unit_tests, items), items)
    tests = [_score_unit(rubric, item, listed.get(unit), job) for unit, item in items.items()]
    return ScoredUnits(tests, unexpected=[unit for unit in listed if unit not in items])


def _score_unit(rubric: Rubric, item: Item, result: UnitResult | None, job: ProgramOutcome) -> Test:
    if item.disabled:
        return _create_test(item, Verdict.SKIPPED, 0.0, result.message if result else "")
    result = result or _explain_absence(item, job)
    # Only the assignment may disable a test. One that is skipped because of the submission fails.
    verdict = Verdict.NOT_RUN if result.verdict == Verdict.SKIPPED else result.verdict
    has_failed = result.name and verdict in {Verdict.FAILED, Verdict.ERROR}
    if item.invocations and result.invocations is None and has_failed:
        verdict = Verdict.INTERNAL_ERROR
        result = replace(result, message="its worker does not count invocations: update the cluster")
    share = _choose_share(verdict)
    if share == 0 and item.invocations:
        share = result.invocations_passed / max(item.invocations, result.invocations or 0)
    if verdict == Verdict.ABORTED and rubric.assignment.scheme and rubric.groups:
        share = 1.0  # a command of Classroom succeeds, because its tool counts the test as skipped
    details = {name: getattr(result, name) for name in _UNIT_DETAILS}
    return _explain_assertion(_create_test(item, verdict, share, result.message, **details))


def _explain_assertion(test: Test) -> Test:
    """Add the differences that are easy to miss in JUnit's message."""
    if test.expected is None or test.actual is None:
        return test
    if differ_in_separators(test.expected, test.actual):
        return attrs.evolve(_add_remark(test, OTHER_SEPARATORS), is_locale_suspect=True)
    return _add_remark(test, describe_unseen_difference(test.expected, test.actual))


def _add_remark(test: Test, remark: str) -> Test:
    return attrs.evolve(test, message=f"{test.message} ({remark})".lstrip()) if remark else test


def _choose_share(verdict: Verdict) -> float | None:
    if verdict in INCONCLUSIVE:
        return None
    return 1.0 if verdict in PASSED else 0.0


def _explain_absence(item: Item, job: ProgramOutcome) -> UnitResult:
    """Return the failure that kept a test from being listed."""
    test_class = item.unit.test_class if item.unit else ""
    for result in job.unit_tests:  # its class, or one that encloses it, may have failed as a whole
        if result.is_class_failure and f"{test_class}$".startswith(f"{result.test_class}$"):
            return result
    has_failed_to_start = not job.unit_tests and job.verdict not in PASSED
    if job.verdict in INCONCLUSIVE or has_failed_to_start:
        return UnitResult(test_class, "", job.verdict, message=job.message)
    if job.has_compile_errors:
        message = "it does not compile with the submission"
        return UnitResult(test_class, "", Verdict.COMPILE_ERROR, message=message)
    return UnitResult(test_class, "", Verdict.NOT_RUN, message="JUnit did not run it")


def choose_details(scored: Test, alone: Test) -> Test:
    """Return a test with the points of the job with all tests, and with texts that reveal no hidden test.

    Args:
        scored: its result in that job, where the submission could print what the hidden tests have.
        alone: its result in the job without the hidden tests.
    """
    if scored.hidden:  # feedback removes its texts
        return scored
    if scored.share is None:  # its message is the cluster's, but its output is the submission's
        message = scored.message
    elif alone.share == scored.share:
        return alone
    else:
        message = "" if scored.passed else _NO_DETAILS
    return Test(
        scored.name, scored.key, scored.verdict, scored.share, scored.points_max, scored.group, message
    )


def score_cases(rubric: Rubric, jobs: Iterable[ProgramOutcome]) -> Iterator[Test]:
    """Yield the input/output tests. Workers apply `stop` only to plain tests of one job."""
    assignment = rubric.assignment
    items = [item for item in rubric.items if not item.unit]
    is_divided = any(file.is_hidden for file in assignment.data)
    is_plain = all(case.is_plain for case in assignment.cases)
    stops_at_failure = assignment.settings.stop and (is_divided or not is_plain)
    has_stopped = False
    for item, case, run in zip(items, assignment.cases, _list_runs(jobs), strict=True):
        test = _score_case(item, CaseResult(Verdict.NOT_RUN) if has_stopped else run)
        has_stopped |= stops_at_failure and not test.passed
        if test.verdict == run.verdict and (remark := explain_case(assignment.settings, case, run)):
            test = attrs.evolve(_add_remark(test, remark), is_locale_suspect=True)
        if _shows_input(assignment, case, test):
            test = attrs.evolve(test, given=describe_input(case))
        if not assignment.interactor:
            test = attrs.evolve(test, title=choose_title(case))
        yield test


def _score_case(item: Item, run: CaseResult) -> Test:
    share = _choose_share(run.verdict)
    if share is not None and run.points is not None and run.points_max:  # a checker may give partial points
        share = run.points / run.points_max
    stack = run.stderr if run.verdict == Verdict.RUNTIME_ERROR else run.stack or ""
    times = {"wall_s": run.wall_s, "cpu_s": run.cpu_s}
    return _create_test(item, run.verdict, share, run.message, stdout=run.stdout, stack=stack, **times)


def _list_runs(jobs: Iterable[ProgramOutcome]) -> Iterator[CaseResult]:
    """Yield the runs. If javac has no error, as without `main`, only the job says why none started."""
    for job in jobs:
        is_explained = job.has_compile_errors
        for run in job.runs:
            needs_reason = run.verdict == Verdict.COMPILE_ERROR and not run.message and not is_explained
            yield replace(run, message=job.message) if needs_reason else run


def _shows_input(assignment: Assignment, case: Case, test: Test) -> bool:
    """Whether a visible test failed with its input. That of an interactor is not the program's."""
    if test.hidden or not test.is_failure:
        return False
    if case.call:  # it also explains a compile error
        return True
    has_run = test.verdict not in {Verdict.COMPILE_ERROR, Verdict.NOT_RUN, *INCONCLUSIVE}
    return has_run and not assignment.interactor


def _create_test(item: Item, verdict: Verdict, share: float | None, message: str, **details: Any) -> Test:
    details |= {"hidden": item.hidden, "visibility": item.visibility}
    return Test(item.name, item.key, verdict, share, item.points, item.group, message, **details)
