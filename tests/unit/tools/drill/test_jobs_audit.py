"""The drill's report on asynchronous jobs."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

import msgspec
import pytest

from cluster.tools.drill import jobs as sent_jobs
from cluster.tools.drill.audit import Outage
from cluster.tools.drill.jobs import JobLoad, SentJob
from cluster.tools.drill.jobs_audit import JobsAudit, audit_jobs, owners
from cluster.tools.drill.load import Attempt

KILL = Outage(6, "SIGKILL", 10.5, 14.0)


def accepted(job: str = "a", at: float = 10.0) -> Attempt:
    return Attempt(6, at, at + 0.1, 202, "{}", job=job)


def broken(at: float = 10.0) -> Attempt:
    return Attempt(6, at, at + 0.6, 0, "ConnectionResetError")


def ended(message: str = "right", outcome: str = "o1", at: float = 15.0) -> Attempt:
    return Attempt(6, at, at + 0.1, 200, message, outcome=outcome)


def job(sends: Sequence[Attempt], polls: Sequence[Attempt] = (), number: int = 1, key: str = "k") -> SentJob:
    return SentJob(number, "right", key, tuple(sends), tuple(polls))


def judged(*jobs: SentJob) -> JobsAudit:
    return audit_jobs(jobs, [KILL])


def test_a_job_that_outlives_its_gateway_is_answered() -> None:
    account = judged(job([accepted()], [broken(10.4), ended(), ended(at=99.0)]))
    assert (account.accepted, account.answered, account.interrupted) == (1, 1, 1)
    assert account.violations == ()
    assert account.latency is not None
    assert account.latency.p50_ms == pytest.approx(5000)


def test_a_request_that_was_cut_off_is_not_accepted() -> None:
    account = judged(job([broken()], key=""), job([accepted()], [ended()], number=2))
    assert (account.accepted, account.cut_off, account.violations) == (1, 1, ())


@pytest.mark.parametrize(
    ("sends", "polls", "what"),
    [
        ([accepted()], [], "no response"),
        ([accepted()], [Attempt(6, 1, 2, 404, "no such job")], "is lost: 404"),
        ([accepted()], [Attempt(6, 1, 2, 200, "pending")], "no response"),
        ([accepted()], [ended("another")], "a wrong response"),
        ([accepted()], [ended(), ended(outcome="o2")], "more than one outcome"),
        ([accepted()], [ended(), Attempt(6, 90, 91, 404, "no such job")], "is lost: 404"),
        ([accepted(), accepted("b")], [ended()], "accepted as 2 jobs"),
        ([accepted(), Attempt(6, 1, 2, 409, "another program")], [ended()], "answered with 409"),
        ([Attempt(6, 1, 2, 400, "malformed")], [], "answered with 400"),
        ([broken(20.0)], [], "gateway 6 was healthy"),
        ([accepted()], [broken(20.0), ended()], "gateway 6 was healthy"),
        ([Attempt(6, 1, 2, 503, "full"), accepted()], [ended()], "without Retry-After"),
    ],
)
def test_every_violation_of_an_accepted_job_is_reported(
    sends: list[Attempt], polls: list[Attempt], what: str
) -> None:
    (violation,) = judged(job(sends, polls), job([accepted("z")], [ended()], number=2)).violations
    assert violation.startswith("job 1")
    assert what in violation


def test_a_drill_in_which_no_job_is_accepted_shows_nothing() -> None:
    refused = Attempt(6, 1, 2, 503, "jobs can't be stored now", "10")
    account = judged(job([refused]), job([refused], number=2))
    assert (account.refused, account.violations) == (2, ("no job was accepted",))


def test_one_job_does_not_answer_two_requests() -> None:
    (violation,) = judged(job([accepted()], [ended()]), job([accepted()], [ended()], number=2)).violations
    assert violation == "one job, a, was the response to jobs 1, 2"


@pytest.mark.parametrize(("stored", "fine"), [(1, False), (2, True), (3, True), (4, False)])
def test_gateways_keep_what_they_accepted_and_no_more(stored: int, *, fine: bool) -> None:
    """One of these jobs may have been stored before its gateway was killed."""
    jobs = [job([accepted(name)], [ended()], number=at) for at, name in enumerate("ab")]
    account = audit_jobs([*jobs, job([broken()], key="", number=3)], [KILL], stored)
    assert (account.violations == ()) is fine


def test_any_gateway_may_have_run_a_job_that_no_client_knows_or_that_all_share() -> None:
    known = [job([accepted("0123456789")], [ended()])]
    of = owners(known, (0, 6), shared=False)
    assert (of("01234567"), of("ffffffff")) == ((6,), (0, 6))
    assert owners(known, (0, 6), shared=True)("01234567") == (0, 6)


# --- the clients -----------------------------------------------------------------------------------


class Gateways:
    """Gateways that forget the connection of every other request, but not the job."""

    def __init__(self) -> None:
        self.jobs: dict[str, str] = {}
        self.asked: list[tuple[int, str]] = []

    def exchange(
        self, gateway: int, _place: object, method: str, path: str, body: str, headers: dict[str, str]
    ) -> tuple[Attempt, str]:
        self.asked.append((gateway, method))
        if method == "POST":
            key = headers.get("Idempotency-Key", f"none-{len(self.asked)}")
            name = self.jobs.setdefault(key, f"job-{len(self.jobs)}-{msgspec.json.decode(body)['source']}")
            if len(self.asked) % 2:
                return Attempt(gateway, 0, 0, 0, "reset", connected=True), ""
            return Attempt(gateway, 0, 0, 202, "", job=name), ""
        return Attempt(gateway, 0, 0, 200, "{"), json.dumps(self.document(path))

    def document(self, path: str) -> dict[str, Any]:
        del path
        if len(self.asked) % 2:
            return {"job": "a", "status": "pending"}
        return {"status": "finished", "result": {"verdict": "ok", "runs": [{"value": "the value"}]}}


@pytest.mark.parametrize(("shared", "asked"), [(False, {0}), (True, {0, 6})])
def test_client_retries_with_idempotency_key_and_polls(
    monkeypatch: pytest.MonkeyPatch, *, shared: bool, asked: set[int]
) -> None:
    gateways = Gateways()
    monkeypatch.setattr(sent_jobs, "exchange", gateways.exchange)
    monkeypatch.setattr(sent_jobs, "RECONNECT_DELAY_S", 0.0)
    load = JobLoad({0: "", 6: ""}, 1.0, 1, shared=shared)
    with_key = load._send_until_accepted(SentJob(1, "the value", "k", ()), 0)
    assert [sent.status for sent in with_key.sends] == [0, 202]
    assert len(gateways.jobs) == 1
    assert with_key.accepted is not None
    collected = load._collect(with_key, with_key.accepted)
    assert [poll.message for poll in collected.polls] == ["the value"]
    assert {gateway for gateway, _method in gateways.asked} == asked
    without = load._send_until_accepted(SentJob(2, "", "", ()), 0)
    assert [sent.status for sent in without.sends] == [0]


def test_an_upload_is_retried_also_for_a_job_without_a_key(monkeypatch: pytest.MonkeyPatch) -> None:
    statuses, sent = iter((0, 201, 202)), []

    def exchange(gateway, _address, method, path, body, _headers):
        sent.append((method, path, body))
        return Attempt(gateway, 0, 0, next(statuses), ""), ""

    monkeypatch.setattr(sent_jobs, "exchange", exchange)
    monkeypatch.setattr(sent_jobs, "RECONNECT_DELAY_S", 0.0)
    done = JobLoad({0: ""}, 1.0, 1)._send_until_accepted(SentJob(1, "", "", (), upload="input"), 0)
    assert [attempt.status for attempt in done.sends] == [0, 202]
    upload = ("PUT", f"/v1/files/{json.loads(sent[2][2])['stdin']['sha256']}", "input")
    assert sent[:2] == [upload] * 2


@pytest.mark.parametrize(("key", "fine"), [("", True), ("k", False)])
def test_a_commit_in_doubt_excuses_a_second_job_only_without_a_key(key: str, fine: bool) -> None:
    in_doubt = Attempt(6, 1, 2, 503, "the database of jobs does not answer", "10", code="store_unavailable")
    account = audit_jobs([job([in_doubt, accepted()], [ended()], key=key)], [], stored=2)
    assert (account.violations == ()) is fine
