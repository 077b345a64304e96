"""The blocking client: typed results, retries with one idempotency key, failover and jobs."""

# mypy: allow-untyped-calls
# Twisted's web resources and treq's test tools are not annotated.

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from cluster.client import (
    Refused,
    Retry,
    Unfinished,
    Verdict,
)
from cluster.errors import JobError, RemoteProtocolError, Unavailable
from tests.support.clients.scripted_gateway import (
    ANSWERS,
    FINISHED,
    JOB,
    PENDING,
    PROGRAMS,
    RESULT,
    ROW,
    Gateway,
    client,
)
from tests.support.network.listeners import listening

FAILED = {
    "job": JOB,
    "status": "failed",
    "age_s": 0.2,
    "problem": {"title": "x", "status": 503, "detail": "no leader"},
}


def test_a_run_gives_a_typed_result(gateway: Gateway, url: str) -> None:
    gateway.responses = [(200, {}, RESULT)]
    result = client(url, [], token="secret").run("class A {}", stdin="in", tenant="me", fresh=True)
    assert (result.verdict, result.runs[0].stdout) == (Verdict.OK, "hi\n")
    ((method, path, headers, body),) = gateway.requests
    assert (method, path) == ("POST", "/v1/run")
    assert body == {"source": "class A {}", "stdin_base64": "aW4=", "tenant": "me"}
    assert headers["Authorization"] == "Bearer secret"
    assert headers["Cache-Control"] == "no-cache"
    assert len(headers["Idempotency-Key"]) == 32


def test_retries_keep_the_idempotency_key(gateway: Gateway, url: str) -> None:
    gateway.responses = [
        (0, {}, None),
        (503, {"Retry-After": "2"}, {"detail": "no leader"}),
        (200, {}, RESULT),
    ]
    slept: list[float] = []
    assert client(url, slept).run("class A {}").job == JOB
    assert slept == [1.0, 2.0]
    keys = {headers["Idempotency-Key"] for _method, _path, headers, _body in gateway.requests}
    assert len(keys) == 1
    assert len(gateway.requests) == 3


def test_the_last_attempt_raises(gateway: Gateway, url: str) -> None:
    gateway.responses = [(503, {}, {"detail": "no leader"})] * 3
    slept: list[float] = []
    with pytest.raises(Refused, match="no leader"):
        client(url, slept, retry=Retry(tries=3)).run("class A {}")
    assert (len(gateway.requests), len(slept)) == (3, 2)


@pytest.mark.parametrize("status", [400, 422, 500, 502, 504])
def test_permanent_errors_are_not_retried(gateway: Gateway, url: str, status: int) -> None:
    gateway.responses = [(status, {}, {"detail": "so"})]
    with pytest.raises((JobError, RemoteProtocolError, Unavailable), match="so"):
        client(url, []).run("class A {}")
    assert len(gateway.requests) == 1


def test_failover_to_another_gateway(gateway: Gateway, url: str) -> None:
    gateway.responses = [(200, {}, RESULT)]
    with listening() as down:
        assert client(f"{down}, {url}", []).run("class A {}").job == JOB


def test_a_job_is_submitted_polled_and_cancelled(gateway: Gateway, url: str) -> None:
    gateway.responses = [(202, {}, PENDING), (200, {}, PENDING), (200, {}, FINISHED), (200, {}, FINISHED)]
    asking = client(url, [])
    job = asking.submit(files={"A.java": "class A {}"}, key="mine")
    assert (job.status, job.job) == ("pending", JOB)
    assert asking.result(job.job).verdict is Verdict.OK
    assert asking.cancel(job.job).status == "finished"
    asked = [(method, path) for method, path, _headers, _body in gateway.requests]
    assert asked == [
        ("POST", "/v1/jobs"),
        *[("GET", f"/v1/jobs/{JOB}?wait=30")] * 2,
        ("DELETE", f"/v1/jobs/{JOB}"),
    ]
    assert gateway.requests[0][2]["Idempotency-Key"] == "mine"


def test_many_jobs_are_submitted_listed_and_deleted(gateway: Gateway, url: str) -> None:
    pages = [{"jobs": [ROW], "next": "a+b"}, {"jobs": [], "next": "c"}, {"jobs": [ROW], "next": None}]
    gateway.responses = [
        (0, {}, None),
        (202, {}, ANSWERS),
        *((200, {}, page) for page in pages),
        (200, {}, {"deleted": 7}),
    ]
    asking = client(url, [])
    taken, refused = asking.submit_all(PROGRAMS)
    assert taken.job == JOB
    assert refused.problem is not None
    since = datetime(2026, 1, 31, tzinfo=UTC)
    assert [row.label for row in asking.jobs(status="finished", created_after=since)] == ["ann", "ann"]
    assert asking.delete_all("ann & bob") == 7
    first, again = (body for _method, _path, _headers, body in gateway.requests[:2])
    assert first == again, "with the same keys, so that none runs twice"
    assert (len(first[0].pop("idempotency_key")), first[1]["idempotency_key"]) == (32, "k")
    assert first[0] == PROGRAMS[0]
    query = "status=finished&created_after=2026-01-31T00%3A00%3A00%2B00%3A00"
    assert [path for _method, path, _headers, _body in gateway.requests[2:]] == [
        f"/v1/jobs?{query}",
        f"/v1/jobs?{query}&after=a%2Bb",
        f"/v1/jobs?{query}&after=c",
        "/v1/jobs?label=ann+%26+bob",
    ]


def test_a_deadline_error_has_the_partial_result(gateway: Gateway, url: str) -> None:
    late = {"title": "x", "status": 504, "detail": "after 1 of 9 runs", "result": RESULT}
    gateway.responses = [(504, {}, late), (200, {}, {**FAILED, "problem": late})]
    asking = client(url, [])
    for call in (lambda: asking.run("class A {}"), lambda: asking.result(JOB)):
        with pytest.raises(Unfinished, match="1 of 9") as raised:
            call()
        assert raised.value.result.runs[0].stdout == "hi\n"


def test_a_job_that_failed_says_why(gateway: Gateway, url: str) -> None:
    gateway.responses = [(200, {}, FAILED)]
    with pytest.raises(Unavailable, match="no leader"):
        client(url, []).result(JOB)


def test_an_invalid_address_is_reported() -> None:
    with pytest.raises(RemoteProtocolError, match="write http://HOST:PORT, not `ftp://x`"):
        client("ftp://x", []).cluster()
