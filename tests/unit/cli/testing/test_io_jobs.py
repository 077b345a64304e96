"""Jobs of input/output tests that reach their deadline."""

from types import SimpleNamespace

import pytest
from msgspec import UNSET

from cluster.api import schemas
from cluster.api.schemas import ProgramResult, RunRequest, RunResult
from cluster.cli.testing.io_jobs import run_job
from cluster.client.errors import Unfinished
from cluster.wire.jobs import Verdict


def run_jobs(jobs, stop=UNSET):
    """Return the verdicts of three tests, and the names that each job got. `jobs` has the jobs' verdicts."""
    remaining = iter(jobs)
    sent = []

    def send(request, _uploads):
        sent.append("".join(test.name for test in request.tests))
        verdicts = next(remaining).split()
        runs = tuple(RunResult(verdict=Verdict(each)) for each in verdicts)
        if "expired" in verdicts:
            raise Unfinished("late", ProgramResult(job="j", verdict=Verdict.EXPIRED, runs=runs))
        return ProgramResult(job="j", verdict=Verdict.OK, runs=runs)

    request = RunRequest(tests=tuple(schemas.TestInput(name=name) for name in "abc"), stop=stop)
    return " ".join(run.verdict for run in run_job(SimpleNamespace(send=send), request, {}).runs), sent


def test_tests_that_a_deadline_cuts_off_get_another_job():
    jobs = ["expired wrong_answer expired", "ok expired", "time_limit"]
    assert run_jobs(jobs) == ("ok wrong_answer time_limit", ["abc", "ac", "c"])


def test_with_stop_only_the_tests_before_a_failure_run_again():
    assert run_jobs(["expired wrong_answer expired", "ok"], "first_failure") == (
        "ok wrong_answer",
        ["abc", "a"],
    )
    assert run_jobs(["wrong_answer expired expired"], "first_failure") == ("wrong_answer", ["abc"])


def test_a_job_that_finishes_no_test_is_not_repeated():
    with pytest.raises(Unfinished):
        run_jobs(["expired expired expired"])
