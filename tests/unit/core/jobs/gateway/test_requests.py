"""Requests beyond the numbered rules: bounds, repeated ids, and events that need no action."""

from __future__ import annotations

from typing import Any

import msgspec

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.ids import Epoch
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from cluster.wire.messages import LossCounted, Refused, Result, Submit
from tests.support.core.work import EPOCH, GATEWAY, LEADER, build_result, frames, list_responses, request


def make(**settings: Any) -> ClientRequests:
    return ClientRequests(WorkSettings(), GatewaySettings(**settings), CacheSettings(), GATEWAY)


def refusal_of(client_requests: ClientRequests, number: int, text: str = "") -> RefusalReason | None:
    given = list_responses(client_requests.on_request(request(number, f"job{number}", text), 0.0))
    return given[0].result.reason if given and isinstance(given[0].result, Refusal) else None


def test_requests_beyond_the_bound_are_refused_at_once() -> None:
    client_requests = make(pending_max=2)
    assert [refusal_of(client_requests, n) for n in range(3)] == [None, None, RefusalReason.OVERLOADED]
    client_requests.validate()


def test_bytes_beyond_the_bound_are_refused_at_once() -> None:
    client_requests = make(pending_bytes=4000)
    assert [refusal_of(client_requests, n, "x" * 2000 + str(n)) for n in range(2)] == [
        None,
        RefusalReason.OVERLOADED,
    ]
    client_requests.validate()


def test_bytes_of_one_tenant_shut_out_no_other() -> None:
    """W4: a tenant gets half of the bytes, however large or small its programs are."""
    client_requests = make(pending_bytes=100_000)
    number = 0
    for size in (20_000, 5_000, 500, 0):
        while True:
            arrived = request(number, f"job{number}", "x" * size + str(number), tenant="greedy")
            number += 1
            if list_responses(client_requests.on_request(arrived, 0.0)):
                break
    assert 45_000 < client_requests.snapshot().bytes <= 50_000
    for other in ("one", "two", "three"):
        arrived = request(number, f"job{number}", "x" * 2000, tenant=other)
        number += 1
        assert not list_responses(client_requests.on_request(arrived, 0.0)), other
    client_requests.validate()


def test_cached_result_is_served_when_the_queue_is_full() -> None:
    client_requests = make(pending_max=1)
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "job1", "same"), 0.0)
    client_requests.on_frame(4, Result(1, "job1", build_result()), 0.1)
    client_requests.on_request(request(2, "job2", "other"), 0.2)
    (response,) = list_responses(client_requests.on_request(request(3, "job3", "same"), 0.3))
    assert response.cached


def test_repeated_id_shares_the_job_and_another_program_under_it_is_refused() -> None:
    client_requests = make()
    client_requests.on_request(request(1, "job", "same", use_cache=False), 0.0)
    assert client_requests.on_request(request(2, "job", "same", use_cache=False), 0.0) == ()
    (response,) = list_responses(client_requests.on_request(request(3, "job", "other"), 0.0))
    assert isinstance(response.result, JobResult)
    assert response.result.verdict is Verdict.INTERNAL_ERROR
    client_requests.validate()
    client_requests.on_welcome(4, LEADER, EPOCH, 1.0)
    given = list_responses(client_requests.on_frame(4, Result(1, "job", build_result()), 2.0))
    assert [response.request for response in given] == [1, 2]


def test_leaders_refusal_is_passed_on_and_not_retried() -> None:
    client_requests = make()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    refusal = Refusal(RefusalReason.OVERLOADED, "full", 3.0)
    steps = client_requests.on_frame(4, Refused(1, "a", refusal), 0.1)
    assert [response.result for response in list_responses(steps)] == [refusal]
    assert frames(steps, Submit) == []
    assert client_requests.on_frame(4, Refused(1, "a", refusal), 0.2) == ()


def test_submit_carries_the_remaining_timeouts() -> None:
    client_requests = make()
    client_requests.on_request(request(1, "a"), 0.0)
    (first,) = frames(client_requests.on_welcome(4, LEADER, EPOCH, 4.0), Submit)
    assert first.queue_s == 6.0
    assert first.remaining_s == 56.0
    (second,) = frames(client_requests.on_welcome(4, LEADER, Epoch(2), 55.0), Submit)
    assert second.queue_s == 5.0, "never beyond the deadline"
    assert second.remaining_s == 5.0, "never beyond the deadline"


def test_stored_job_has_its_own_timeouts() -> None:
    client_requests = make()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    arrived = msgspec.structs.replace(request(1, "a"), queue_s=300.0, run_s=900.0)
    (sent,) = frames(client_requests.on_request(arrived, 0.0), Submit)
    assert sent.queue_s == 300.0
    assert sent.remaining_s == 1200.0


def test_abandoning_an_unknown_request_does_nothing() -> None:
    client_requests = make()
    client_requests.on_request(request(1, "a"), 0.0)
    client_requests.on_request_abandoned(1, 0.1)
    assert client_requests.on_request_abandoned(1, 0.2) == ()
    assert client_requests.on_request_abandoned(9, 0.2) == ()
    assert client_requests.next_deadline() is None


def test_w8_refusal_of_a_leader_below_the_one_followed_is_not_passed_on() -> None:
    client_requests = make()
    client_requests.on_welcome(4, LEADER, Epoch(3), 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    refusal = Refusal(RefusalReason.OVERLOADED, "full", 3.0)
    assert client_requests.on_frame(4, Refused(2, "a", refusal), 0.1) == ()
    assert client_requests.snapshot().stale == 1
    assert list_responses(client_requests.on_frame(4, Result(3, "a", build_result()), 0.2))


def test_w6_gateway_never_counts_fewer_lost_workers() -> None:
    """A leader that has just taken over the job may know of fewer lost workers."""
    client_requests = make()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    for losses in (2, 1):
        client_requests.on_frame(4, LossCounted(EPOCH, "a", losses, 7), 0.1)
    (again,) = frames(client_requests.on_welcome(5, LEADER, Epoch(2), 1.0), Submit)
    assert again.losses == 2
