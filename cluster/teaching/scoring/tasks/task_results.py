"""Decides which parts of a task's result are cached, and assembles a result from such parts.

| key | entry |
| --- | --- |
| `Task.key` | a result without runs: that of unit tests, or of a program that did not compile |
| one of `Task.keys` | the run of one input/output test, so that a changed test reruns no other |
| `Task.uses_key` | the uses of APIs, which all those runs share |
| all of these together | the result of a job that watches files, whose uses belong to no single test |

An inconclusive verdict is never cached, so the next grading tries again.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome, truncate
from cluster.teaching.scoring.tasks.result_cache import Kept
from cluster.teaching.scoring.tasks.task import Task, hash_json


def look_up_result(task: Task, kept: Kept, fresh: Mapping[int, CaseResult]) -> ProgramOutcome | list[int]:
    """Return the result of a task if all of it is known, else the numbers of the tests that must be run.

    Args:
        fresh: runs that were just computed, and may be of a kind that is not kept.
    """
    if task.request.watch_files:
        return kept.get(_hash_whole(task)) or list(range(len(task.tests)))
    whole = kept.get(task.key)
    if not task.tests:
        return [] if whole is None else whole
    if whole is not None:
        return _fill_runs(task, whole, {})
    runs = dict(fresh)
    missing = []
    for number, key in enumerate(task.keys):
        run = fresh.get(number) or _look_up_run(kept, key)
        if run is None:
            missing.append(number)
            continue
        runs[number] = run
        if task.request.stop and run.verdict not in PASSED:
            break
    shared = kept.get(task.uses_key) if task.request.uses else None
    return missing or _fill_runs(task, shared or ProgramOutcome(Verdict.OK), runs)


def store_result(task: Task, wanted: Sequence[int], result: ProgramOutcome, kept: Kept) -> ProgramOutcome:
    """Store the cacheable parts of the `wanted` tests' result, and return the result of the whole task."""
    if task.review:
        result = task.review(wanted, result)
    result = truncate(result, keeps_output=task.keeps_output)
    fresh = dict(zip(wanted, result.runs, strict=False))
    if task.request.watch_files:
        result = _fill_runs(task, result, fresh)
        verdicts = [each.verdict for each in result.runs] + [each.verdict for each in result.unit_tests]
        if INCONCLUSIVE.isdisjoint([result.verdict, *verdicts]):
            kept.put(_hash_whole(task), result)
        return result
    if not result.runs and INCONCLUSIVE.isdisjoint(
        [result.verdict, *(test.verdict for test in result.unit_tests)]
    ):
        kept.put(task.key, result)
    if result.runs and result.uses:
        kept.put(task.uses_key, ProgramOutcome(Verdict.OK, uses=result.uses))
    for number, run in fresh.items():
        if run.verdict not in INCONCLUSIVE:
            kept.put(task.keys[number], ProgramOutcome(run.verdict, runs=(run,)))
    if not task.tests:
        return result
    known = look_up_result(task, kept, fresh)
    if isinstance(known, ProgramOutcome):
        return replace(known, compilation=result.compilation)
    cached = {at: each for at, key in enumerate(task.keys) if (each := _look_up_run(kept, key))}
    return _fill_runs(task, result, cached | fresh)


def _hash_whole(task: Task) -> str:
    return hash_json([task.key, *task.keys])


def _look_up_run(kept: Kept, key: str) -> CaseResult | None:
    entry = kept.get(key)
    return None if entry is None else entry.runs[0]


def _fill_runs(task: Task, result: ProgramOutcome, runs: Mapping[int, CaseResult]) -> ProgramOutcome:
    """Return a result with a run for each test; one that was not run says why."""
    absent = CaseResult(_choose_absent_verdict(result, has_runs=bool(runs)))
    return replace(result, runs=tuple(runs.get(number, absent) for number in range(len(task.tests))))


def _choose_absent_verdict(result: ProgramOutcome, *, has_runs: bool) -> Verdict:
    """Return the verdict of a test that has no run."""
    if result.verdict in INCONCLUSIVE:  # the cluster failed, so the test must not count as failed
        return result.verdict
    if has_runs or result.verdict in PASSED:  # an earlier test stopped the job
        return Verdict.NOT_RUN
    return result.verdict  # the program never started, as after a compile error
