"""`/v1/jobs`, and runs with an idempotency key, through a client and the real HTTP code (C3)."""

from __future__ import annotations

import json
from typing import Any

import pytest

from twisted.internet.defer import Deferred, fail
from twisted.web.client import ResponseFailed

from cluster.core.events import RequestAbandoned, RequestArrived
from cluster.gateway.store.engine import ConnectionLost
from cluster.wire.jobs import (
    Refusal,
    RefusalReason,
)
from tests.conftest import LoggedFailures
from tests.support.deferreds import assert_no_result, failure_result_of
from tests.support.gateway.fake_gateway import JOB, Gateway, header, returned
from tests.support.gateway.v1_requests import document, post


def test_a_disconnect_cancels_a_run(gateway: Gateway, logged_failures: LoggedFailures) -> None:
    """Rule W9 of docs/internals/protocol.md."""
    sent = post(gateway, "/v1/run")
    sent.cancel()
    gateway.client.flush()
    failure_result_of(sent, ResponseFailed)
    assert isinstance(gateway.events[-1], RequestAbandoned)
    logged_failures.take()


@pytest.mark.exhaustive
def test_a_keyed_run_goes_on_and_its_response_waits(
    gateway: Gateway, logged_failures: LoggedFailures
) -> None:
    """By sending a key, the client said that it may come back."""
    sent = post(gateway, "/v1/run", Idempotency_Key="k")
    sent.cancel()
    gateway.client.flush()
    failure_result_of(sent, ResponseFailed)
    assert len(gateway.events) == 1
    again = post(gateway, "/v1/run", Idempotency_Key="k")
    assert len(gateway.events) == 1
    gateway.answer(returned(b"once"))
    assert json.loads(gateway.result(again)[1])["runs"][0]["value"] == "once"
    third = post(gateway, "/v1/run", Idempotency_Key="k")
    assert json.loads(gateway.result(third)[1])["runs"][0]["value"] == "once"
    assert len(gateway.events) == 1
    logged_failures.take()


def test_a_job_waits_for_an_unreachable_store_and_a_run_with_a_key_does_not(gateway):
    gateway.store.do = lambda _work: Deferred()
    gateway.store.do_without_waiting = lambda _work: fail(ConnectionLost())
    responses = []
    post(gateway, "/v1/jobs", Idempotency_Key="job").addBoth(responses.append)
    assert responses == []
    response, _ = gateway.result(post(gateway, "/v1/run", Idempotency_Key="run"))
    assert response.code == 503


def test_a_key_for_another_program_is_409_and_another_tenants_is_another_key(gateway: Gateway) -> None:
    post(gateway, "/v1/jobs", Idempotency_Key="k")
    response, body = gateway.result(
        post(gateway, "/v1/jobs", b'{"source":"class B {}"}', Idempotency_Key="k")
    )
    assert response.code == 409
    assert b"Idempotency-Key" in body
    response, _ = gateway.result(
        post(gateway, "/v1/jobs", b'{"source":"class B {}","tenant":"b"}', Idempotency_Key="k")
    )
    assert response.code == 202


@pytest.mark.parametrize("key", ["", "é", "x" * 256])
def test_a_key_that_is_none_is_400(gateway: Gateway, key: str) -> None:
    response, _ = gateway.result(post(gateway, "/v1/run", Idempotency_Key=key))
    assert response.code == 400
    assert not gateway.events


def test_a_job_is_taken_reported_and_finished(gateway: Gateway) -> None:
    response, body = gateway.result(post(gateway, "/v1/jobs"))
    where = header(response, "Location") or ""
    assert (response.code, where) == (202, f"/v1/jobs/{JOB}")
    assert header(response, "X-Job-Verdict") == "pending"
    assert json.loads(body)["status"] == "pending"
    assert document(gateway, "GET", where)["result"] is None
    gateway.answer(returned(b"done"))
    told = document(gateway, "GET", where)
    assert (told["status"], told["result"]["runs"][0]["value"]) == ("finished", "done")
    assert len(gateway.observer.answers) == 1


def test_a_long_poll_gets_a_response_as_soon_as_the_job_ends(gateway: Gateway) -> None:
    post(gateway, "/v1/jobs")
    polls = [gateway.send("GET", f"/v1/jobs/{JOB}?wait=10") for _ in range(2)]
    gateway.clock.advance(9)
    assert_no_result(polls[0])
    assert gateway.observer.open["/v1/jobs/<job>"] == 2
    gateway.answer(returned(b"done"))
    for poll in polls:
        assert json.loads(gateway.result(poll)[1])["status"] == "finished"
    assert gateway.observer.responses[1:] == [("/v1/jobs/<job>", 200)] * 2
    assert gateway.observer.durations[1:] == [("/v1/jobs/<job>", 9)] * 2
    assert gateway.observer.open["/v1/jobs/<job>"] == 0
    assert gateway.clock.getDelayedCalls() == []


def test_a_long_poll_ends_with_its_time(gateway: Gateway) -> None:
    post(gateway, "/v1/jobs")
    poll = gateway.send("GET", f"/v1/jobs/{JOB}?wait=10")
    gateway.clock.advance(10)
    assert json.loads(gateway.result(poll)[1])["status"] == "pending"
    assert len(gateway.events) == 1


def test_a_long_poll_gets_the_pending_job_when_the_gateway_stops(gateway: Gateway) -> None:
    post(gateway, "/v1/jobs")
    poll = gateway.send("GET", f"/v1/jobs/{JOB}?wait=10")
    gateway.jobs.long_polls.end()
    assert json.loads(gateway.result(poll)[1])["status"] == "pending"


def test_a_deleted_job_is_cancelled_and_forgotten(gateway: Gateway) -> None:
    """Rule W9 of docs/internals/protocol.md."""
    post(gateway, "/v1/jobs")
    poll = gateway.send("GET", f"/v1/jobs/{JOB}?wait=10")
    told = document(gateway, "DELETE", f"/v1/jobs/{JOB}")
    assert (told["status"], told["problem"]["verdict"]) == ("failed", "cancelled")
    assert json.loads(gateway.result(poll)[1])["status"] == "failed"
    assert gateway.fetch("DELETE", f"/v1/jobs/{JOB}")[0].code == 404
    assert [type(event) for event in gateway.events] == [RequestArrived, RequestAbandoned]


def test_a_keyed_run_refused_at_once_is_503_and_forgotten(gateway: Gateway) -> None:
    """Rule W4 of docs/internals/protocol.md."""
    feed = gateway.events.append

    def refuse(event: Any) -> None:
        feed(event)
        gateway.answer(Refusal(RefusalReason.OVERLOADED, "full"))

    gateway.requests._feed = refuse
    response, _ = gateway.result(post(gateway, "/v1/run", Idempotency_Key="k"))
    assert (response.code, header(response, "Retry-After")) == (503, "1")
    assert gateway.fetch("GET", f"/v1/jobs/{gateway.arrived().job_id}")[0].code == 404


def test_a_job_that_no_worker_can_run_is_not_accepted(gateway: Gateway) -> None:
    gateway.jobs.unsupported = lambda _program: Refusal(RefusalReason.UNSUPPORTED, "no worker has Java 99")
    response, body = gateway.result(post(gateway, "/v1/jobs"))
    assert (response.code >= 400, json.loads(body)["detail"]) == (True, "no worker has Java 99")
    assert not gateway.events


def test_an_accepted_job_that_is_refused_is_tried_again(gateway: Gateway) -> None:
    post(gateway, "/v1/jobs")
    gateway.answer(Refusal(RefusalReason.OVERLOADED, "full", 3.0))
    assert document(gateway, "GET", f"/v1/jobs/{JOB}")["status"] == "pending"
    assert len(gateway.events) == 1
    gateway.clock.advance(3)
    assert len(gateway.events) == 2
    gateway.answer(returned(b"done"))
    assert document(gateway, "GET", f"/v1/jobs/{JOB}")["status"] == "finished"


@pytest.mark.parametrize("wait", ["-1", "1.5", "61", "x", ""])
def test_a_wait_that_is_none_is_400(gateway: Gateway, wait: str) -> None:
    post(gateway, "/v1/jobs")
    assert gateway.fetch("GET", f"/v1/jobs/{JOB}?wait={wait}")[0].code == 400


def test_a_run_that_was_refused_may_be_sent_again_under_its_key(gateway: Gateway) -> None:
    """A client that sends again what got 503 must not be given that 503 for ten minutes."""
    sent = post(gateway, "/v1/run", Idempotency_Key="k")
    gateway.answer(Refusal(RefusalReason.NO_LEADER, "no leader"))
    assert gateway.result(sent)[0].code == 503
    sent = post(gateway, "/v1/run", Idempotency_Key="k")
    gateway.answer(returned(b"hello"))
    assert gateway.result(sent)[0].code == 200
