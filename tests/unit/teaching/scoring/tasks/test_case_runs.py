"""Input/output tests beside hidden unit tests: points with all files, and texts without the secret ones."""

import pytest

from cluster.api.schemas import RunRequest
from cluster.teaching.scoring.points.responses import CaseResult, Compilation, ProgramOutcome
from cluster.teaching.scoring.tasks.case_runs import run_cases
from cluster.teaching.scoring.tasks.task import Task
from cluster.wire.uses import ApiUse, UseReport

VISIBLE = Task(RunRequest(), "visible", {})
COMPLETE = Task(RunRequest(), "complete", {})
PASSES = CaseResult("ok", stdout="open", points=1, points_max=1)
FAILS = CaseResult("wrong_answer", message="open", points=0, points_max=1)


def finish(rounds, result):
    with pytest.raises(StopIteration) as end:
        rounds.send([result])
    return end.value.value


def test_a_submission_that_passes_without_the_secret_files_runs_once():
    rounds = run_cases(VISIBLE, COMPLETE)
    assert next(rounds) == [VISIBLE]
    assert finish(rounds, ProgramOutcome("ok", runs=(PASSES,))).runs == (PASSES,)


def test_the_run_with_secret_files_gives_only_verdicts_and_points():
    rounds = run_cases(VISIBLE, COMPLETE)
    next(rounds)
    assert rounds.send([ProgramOutcome("ok", runs=(FAILS, FAILS))]) == [COMPLETE]
    runs = tuple(
        CaseResult(each.verdict, "walnut", "walnut", "walnut", "walnut", each.points, 1)
        for each in (PASSES, FAILS)
    )
    result = finish(rounds, ProgramOutcome("ok", "walnut", Compilation("walnut"), runs, hint="walnut"))
    assert [run.points for run in result.runs] == [1, 0]
    assert result.runs[1] == FAILS
    assert "walnut" not in repr(result)


def test_the_uses_of_the_run_with_secret_files_are_not_public():
    rounds = run_cases(VISIBLE, COMPLETE)
    next(rounds)
    rounds.send([ProgramOutcome("ok", runs=(FAILS,), uses=UseReport())])
    secret = UseReport((ApiUse("java.util", "java.util.List", "sort", "A.java", 7),))
    result = finish(rounds, ProgramOutcome("ok", runs=(FAILS,), uses=secret))
    assert (result.uses, result.public_uses) == (secret, UseReport())
