"""A job that its worker has failed runs again, on another worker if there is one (W16)."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.events import OWN_CHANNEL
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.leader.worker_reports import RETURN_PAUSE_S
from cluster.ids import Epoch, Role
from cluster.wire.jobs import HostFault, JobResult, JobRetry, Verdict, build_host_fault
from cluster.wire.messages import (
    Assign,
    DispatchKey,
    Finished,
    LossCounted,
    Progressed,
    Release,
    Result,
    Returned,
    Submit,
    Withdraw,
)
from cluster.wire.queries import Query
from tests.support.core.work import (
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    frames,
    hello,
    list_dispatches,
    list_responses,
    list_sent,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
)

STARVED = build_host_fault(HostFault.STARVED, "the worker was starved")
NEXT_EPOCH = Epoch(EPOCH + 1)


def make_leader(workers, epoch=EPOCH, **settings):
    scheduler = Scheduler(
        WorkSettings(ejected_percent_max=0, **settings), LEADER, epoch, 0.0, awaited=frozenset()
    )
    for node in range(1, workers + 1):
        welcome_worker(scheduler, node)
    welcome_gateway(scheduler)
    return scheduler


def finish(scheduler, node, attempt, result, now=1.0, job="a"):
    effects = scheduler.on_frame(10 * node, Finished(DispatchKey(job, EPOCH, attempt), result), now)
    scheduler.validate()
    return effects


def start(workers, frame=None, **settings):
    scheduler = make_leader(workers, **settings)
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, frame or submit("a"), 0.0)) == [(10, "a")]
    return scheduler


def connect_gateway():
    requests = ClientRequests(WorkSettings(), GatewaySettings(), CacheSettings(), GATEWAY)
    requests.on_welcome(4, LEADER, EPOCH, 0.0)
    requests.on_request(request(1, "a"), 0.0)
    return requests


@pytest.mark.parametrize(
    ("failure", "cause"),
    [
        (STARVED, "starved"),
        (build_host_fault(HostFault.DAMAGED, "no tzdb.dat"), "damaged"),
        (replace(STARVED, host_fault="of a later release"), "of a later release"),
        (JobResult(Verdict.INTERNAL_ERROR, "this worker can't store the jars"), "error"),
    ],
)
def test_w16_failed_job_runs_on_another_worker_and_its_result_lists_the_retry(failure, cause):
    scheduler = start(2)
    effects = finish(scheduler, 1, 1, failure)
    assert frames(effects, Result) == []
    assert frames(effects, Release, 10) == [Release(("a",))]
    assert list_dispatches(effects) == [(20, "a")]
    (result,) = frames(finish(scheduler, 2, 2, build_result()), Result)
    assert result.outcome == replace(build_result(), retries=(JobRetry(1, cause),))


@pytest.mark.parametrize(
    "result", [build_result(Verdict.TIME_LIMIT), JobResult(Verdict.INTERNAL_ERROR, missing=("hash",))]
)
def test_w16_verdict_of_the_program_and_a_request_for_uploads_are_not_retried(result):
    assert frames(finish(start(2), 1, 1, result), Result) == [Result(EPOCH, "a", result)]


def test_w16_error_that_the_request_causes_is_not_retried():
    result = JobResult(Verdict.INTERNAL_ERROR, "its JUnit is incomplete", request_fault=True)
    assert frames(finish(start(2), 1, 1, result), Result) == [Result(EPOCH, "a", result)]


def test_w16_query_is_not_retried():
    frame = submit("a")
    frame = replace(frame, job=replace(frame.job, program=replace(frame.job.program, query=Query())))
    assert frames(finish(start(2, frame), 1, 1, STARVED), Result) == [Result(EPOCH, "a", STARVED)]


def test_w16_retry_waits_for_a_busy_worker_and_holds_up_no_other_job():
    scheduler = start(2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("b"), 0.0)
    assert list_dispatches(finish(scheduler, 1, 1, STARVED)) == []
    assert list_dispatches(scheduler.on_frame(GATEWAY_CHANNEL, submit("c"), 1.0)) == [(10, "c")]
    scheduler.on_frame(GATEWAY_CHANNEL, submit("d"), 1.0)
    assert list_dispatches(finish(scheduler, 2, 1, build_result(), job="b")) == [(20, "a")]


def test_w16_retries_are_bounded_and_the_last_result_names_all_workers():
    scheduler = start(4, retries_max=2)
    finish(scheduler, 1, 1, STARVED)
    finish(scheduler, 2, 2, STARVED)
    effects = finish(scheduler, 3, 3, STARVED)
    assert list_dispatches(effects) == []
    (result,) = frames(effects, Result)
    assert result.outcome.host_fault == "starved"
    assert result.outcome.retries == (JobRetry(1, "starved"), JobRetry(2, "starved"))
    assert "worker 1 was starved of CPU time, worker 2 was starved" in result.outcome.message


def test_w16_only_worker_gets_a_starved_job_once_more():
    scheduler = start(1)
    effects = finish(scheduler, 1, 1, STARVED)
    assert [type(frame) for channel, frame in list_sent(effects) if channel == 10] == [Release, Assign]
    assert len(frames(finish(scheduler, 1, 2, STARVED), Result)) == 1


def test_w16_only_worker_does_not_get_another_failed_job_again():
    failure = JobResult(Verdict.INTERNAL_ERROR, "internal error of the worker")
    assert frames(finish(start(1), 1, 1, failure), Result) == [Result(EPOCH, "a", failure)]


def test_w16_leader_runs_a_job_that_all_followers_have_failed():
    scheduler = start(2)
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, hello(LEADER, Role.PEER), 0.0)
    assert list_dispatches(finish(scheduler, 1, 1, STARVED)) == [(20, "a")]
    assert list_dispatches(finish(scheduler, 2, 2, STARVED)) == [(OWN_CHANNEL, "a")]


def test_w16_retry_prefers_a_worker_that_has_not_just_failed_another_job():
    scheduler = start(3)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("b"), 0.0)
    assert list_dispatches(finish(scheduler, 2, 1, STARVED, job="b")) == [(30, "b")]
    assert list_dispatches(finish(scheduler, 1, 1, STARVED)) == []
    assert list_dispatches(finish(scheduler, 3, 2, build_result(), job="b")) == [(30, "a")]


def test_w16_job_that_a_worker_hands_back_twice_goes_to_the_leader():
    scheduler = start(1)
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, hello(LEADER, Role.PEER), 0.0)
    scheduler.on_frame(10, Returned(DispatchKey("a", EPOCH, 1)), 0.0)
    assert list_dispatches(scheduler.tick(RETURN_PAUSE_S)) == [(10, "a")]
    assert list_dispatches(scheduler.on_frame(10, Returned(DispatchKey("a", EPOCH, 2)), RETURN_PAUSE_S)) == [
        (OWN_CHANNEL, "a")
    ]


def test_w16_failure_just_before_the_deadline_is_delivered():
    scheduler = start(2, submit("a", left=2.5))
    assert frames(finish(scheduler, 1, 1, STARVED), Result) == [Result(EPOCH, "a", STARVED)]


def test_w16_retry_that_expires_keeps_the_host_fault():
    scheduler = start(2)
    finish(scheduler, 1, 1, STARVED)
    (result,) = frames(finish(scheduler, 2, 2, JobResult(Verdict.EXPIRED, "stopped")), Result)
    assert result.outcome.host_fault == "starved"
    assert result.outcome.message == "stopped (before, worker 1 was starved of CPU time)"


def test_w16_cancelled_retry_does_not_run():
    scheduler = start(2)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("b"), 0.0)
    finish(scheduler, 1, 1, STARVED)
    scheduler.on_frame(GATEWAY_CHANNEL, Withdraw(("a",)), 1.0)
    assert list_dispatches(finish(scheduler, 2, 1, build_result(), job="b")) == []


def test_w16_live_output_of_a_retry_has_a_new_dispatch():
    frame = submit("a")
    scheduler = start(2, replace(frame, job=replace(frame.job, progress=True)))
    assert frames(finish(scheduler, 1, 1, STARVED), Progressed) == [
        Progressed(EPOCH, 2, DispatchKey("a", EPOCH, 2))
    ]


@pytest.mark.parametrize("workers", [1, 2])
def test_w16_failure_whose_release_was_lost_counts_once(workers):
    scheduler = start(workers)
    finish(scheduler, 1, 1, STARVED)
    scheduler.on_channel_closed(10, "reset", 1.0)
    effects = welcome_worker(scheduler, 1, 1.0, kept=[DispatchKey("a", EPOCH, 1)])
    assert frames(effects, Release, 10) == [Release(("a",))]
    effects += finish(scheduler, 1, 1, STARVED)
    assert frames(effects, Result) == []
    assert dict(scheduler.snapshot().counters)["retried"] == 1


def test_w16_gateway_tells_the_leader_of_a_clients_own_retry():
    requests = connect_gateway()
    (frame,) = frames(requests.on_request(replace(request(2, "b"), is_client_retry=True), 0.0), Submit)
    assert frame.is_client_retry


def test_w16_gateway_keeps_the_retries_for_the_next_leader():
    (report,) = frames(finish(start(2), 1, 1, STARVED), LossCounted)
    requests = connect_gateway()
    requests.on_frame(4, report, 1.0)
    (again,) = frames(requests.on_welcome(5, LEADER, NEXT_EPOCH, 2.0), Submit)
    assert again.retries == (JobRetry(1, "starved"),)
    assert list_dispatches(make_leader(2, NEXT_EPOCH).on_frame(GATEWAY_CHANNEL, again, 2.0)) == [(20, "a")]


@pytest.mark.parametrize("gateway_is_first", [True, False])
def test_w16_new_leader_retries_a_failure_that_a_worker_has_stored(gateway_is_first):
    scheduler = make_leader(0, NEXT_EPOCH)
    again = submit("a", again=True)
    welcome_worker(scheduler, 1, kept=[DispatchKey("a", EPOCH, 1)])
    welcome_worker(scheduler, 2)
    effects = scheduler.on_frame(GATEWAY_CHANNEL, again, 0.0) if gateway_is_first else ()
    effects += finish(scheduler, 1, 1, STARVED)
    effects += () if gateway_is_first else scheduler.on_frame(GATEWAY_CHANNEL, again, 1.0)
    assert frames(effects, Result) == []
    assert list_dispatches(effects) == [(20, "a")]


def test_w16_result_lists_a_lost_worker():
    scheduler = start(2)
    scheduler.on_channel_closed(10, "killed", 0.5)
    (result,) = frames(finish(scheduler, 2, 2, build_result()), Result)
    assert result.outcome.retries == (JobRetry(1, "lost"),)


def test_w16_request_that_expires_at_its_gateway_names_the_starved_worker():
    requests = connect_gateway()
    requests.on_frame(4, LossCounted(EPOCH, "a", 0, 1, (JobRetry(1, "starved"),)), 1.0)
    (response,) = list_responses(requests.tick(WorkSettings().deadline_s))
    assert "worker 1 was starved" in response.result.message


def test_w16_cached_result_has_no_retries():
    requests = connect_gateway()
    retried = replace(build_result(), retries=(JobRetry(1, "starved"),))
    (first,) = list_responses(requests.on_frame(4, Result(EPOCH, "a", retried), 1.0))
    (second,) = list_responses(requests.on_request(request(2, "b", "a"), 1.0))
    assert first.result.retries == retried.retries
    assert second.cached
    assert second.result.retries == ()
