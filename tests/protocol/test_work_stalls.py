"""No job is stalled or refused early by a repeated HELLO, a requeue or a gap in the lease (W6, W7, W16)."""

from __future__ import annotations

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.wire.jobs import HostFault, build_host_fault
from cluster.wire.messages import DispatchKey, Finished, Pong, Refused, Release, Submit
from tests.support.core.work import (
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    frames,
    list_dispatches,
    list_responses,
    list_sent,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
)

FAILURE = Finished(DispatchKey("a", 1, 1), build_host_fault(HostFault.STARVED, "starved"))


def make_leader(*workers):
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for node in workers:
        welcome_worker(scheduler, node)
    return scheduler


def test_w16_hello_that_lists_a_handled_failure_does_not_hold_the_retry():
    scheduler = make_leader(1, 2)
    for name in "ab":
        scheduler.on_frame(GATEWAY_CHANNEL, submit(name), 0.0)
    scheduler.on_frame(10, FAILURE, 0.1)
    assert frames(welcome_worker(scheduler, 1, 0.1, kept=[FAILURE.key]), Release) == [Release(("a",))]
    steps = scheduler.on_frame(20, Finished(DispatchKey("b", 1, 1), build_result()), 0.2)
    assert list_dispatches(steps) == [(20, "a")]
    scheduler.validate()


def test_w16_repeated_failure_does_not_end_the_retry_on_the_same_worker():
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a"), 0.0)
    assert list_dispatches(scheduler.on_frame(10, FAILURE, 0.1)) == [(10, "a")]
    assert list_sent(scheduler.on_frame(10, FAILURE, 0.2)) == []
    assert scheduler.snapshot().running == 1


def test_w7_results_of_later_jobs_do_not_extend_the_wait_for_a_listed_result():
    scheduler = make_leader()
    welcome_worker(scheduler, 1, kept=[DispatchKey("a", 0, 1)])
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 0.0)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("b"), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("b", 1, 1), build_result()), 0.9)
    assert list_dispatches(scheduler.tick(1.0)) == [(10, "a")]


def test_w6_job_keeps_its_queue_timeout_when_its_worker_is_lost():
    scheduler = make_leader(1)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("a", queue_s=300, left=900), 0.0)
    scheduler.on_channel_closed(10, "lost", 1.0)
    scheduler.on_frame(GATEWAY_CHANNEL, Pong(0), 300.0)
    assert not frames(scheduler.tick(300.0), Refused)
    assert frames(scheduler.tick(301.0), Refused)


def test_w7_job_keeps_its_queue_timeout_when_its_leader_is_lost():
    gateway = ClientRequests(WorkSettings(), GatewaySettings(), CacheSettings(), GATEWAY)
    gateway.on_welcome(1, LEADER, EPOCH, 0.0)
    gateway.on_request(request(1, "a", queue_s=300.0, run_s=600.0), 0.0)
    gateway.on_disconnected(5.0)
    assert not list_responses(gateway.tick(25.0))
    (frame,) = frames(gateway.on_welcome(2, LEADER, EPOCH, 25.0), Submit)
    assert frame.queue_s == 280
