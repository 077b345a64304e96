"""The choice between a program's runs with and without the assignment's empty folders."""

import pytest

from cluster.api.schemas import RunRequest
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.tasks.case_tasks import run_either_way
from cluster.teaching.scoring.tasks.task import Task


@pytest.mark.parametrize(
    ("verdicts", "expected"),
    [
        (["ok"], "ok"),
        (["time_limit"], "time_limit"),
        (["runtime_error", "ok"], "ok"),
        (["runtime_error", "wrong_answer"], "wrong_answer"),
        (["wrong_answer", "runtime_error"], "wrong_answer"),
        (["wrong_answer", "expired"], "expired"),
    ],
)
def test_a_failure_with_the_folders_counts_unless_the_run_without_them_may_be_better(verdicts, expected):
    rounds = run_either_way(Task(RunRequest(), "with", {}), Task(RunRequest(), "without", {}))
    next(rounds)
    *earlier, last = [ProgramOutcome("ok", runs=(CaseResult(verdict),)) for verdict in verdicts]
    for result in earlier:
        rounds.send([result])
    with pytest.raises(StopIteration) as end:
        rounds.send([last])
    assert end.value.value.runs == (CaseResult(expected),)
