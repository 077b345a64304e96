"""Jobs in a database that gateways share: another one has them when a lease is over (W1, W8, W9)."""

from __future__ import annotations

import msgspec
import pytest

from cluster.config import WorkSettings
from cluster.core.effects import Effect
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.ids import NodeId, Role
from cluster.wire.messages import (
    CancelRun,
    DispatchKey,
    Finished,
    Refused,
    Release,
    Result,
    ResultAck,
    Submit,
    Withdraw,
)
from tests.support.core.work import (
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    frames,
    hello,
    job,
    list_dispatches,
    submit,
    welcome_gateway,
    welcome_worker,
)

OTHER = NodeId(8)
OTHER_CHANNEL = 80
WORKER_CHANNEL = 10


def build_leased_submit(name: str, gateway: NodeId, lease: int) -> Submit:
    return msgspec.structs.replace(submit(name), job=job(name, gateway), lease=lease)


@pytest.fixture
def leader() -> Scheduler:
    """A leader with two gateways, whose worker runs the job `a` for the first one under lease 5."""
    leader = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(leader)
    leader.on_hello(OTHER_CHANNEL, OTHER, Role.GATEWAY, hello(OTHER, Role.GATEWAY), 0.0)
    welcome_worker(leader, 1)
    steps = leader.on_frame(GATEWAY_CHANNEL, build_leased_submit("a", GATEWAY, 5), 0.0)
    assert list_dispatches(steps) == [(WORKER_CHANNEL, "a")]
    return leader


def finish(leader: Scheduler, now: float) -> tuple[Effect, ...]:
    return leader.on_frame(WORKER_CHANNEL, Finished(DispatchKey("a", EPOCH, 1), build_result()), now)


def refusals(steps: tuple[Effect, ...]) -> list[str]:
    return [frame.refusal.message for frame in frames(steps, Refused, OTHER_CHANNEL)]


OWNED = ["another gateway has a job with this id: try again later"]


def test_w1_connected_gateway_keeps_its_jobs_against_another_gateways_claim(leader: Scheduler) -> None:
    assert refusals(leader.on_frame(OTHER_CHANNEL, build_leased_submit("a", OTHER, 9), 1.0)) == OWNED
    assert frames(finish(leader, 2.0), Result, GATEWAY_CHANNEL) == [Result(EPOCH, "a", build_result())]


@pytest.mark.parametrize("lease", [0, 4])
def test_w1_older_or_missing_lease_takes_no_job_over(leader: Scheduler, lease: int) -> None:
    leader.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    assert refusals(leader.on_frame(OTHER_CHANNEL, build_leased_submit("a", OTHER, lease), 1.0)) == OWNED


def test_w1_job_without_a_lease_is_never_taken_over(leader: Scheduler) -> None:
    leader.on_frame(GATEWAY_CHANNEL, submit("b"), 0.5)
    leader.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    assert refusals(leader.on_frame(OTHER_CHANNEL, build_leased_submit("b", OTHER, 9), 1.0)) == OWNED


@pytest.mark.parametrize("after", [1.0, 30.0])
def test_w8_next_gateway_gets_the_result_of_the_continuing_run(leader: Scheduler, after: float) -> None:
    leader.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    steps = (*leader.tick(after), *leader.on_frame(OTHER_CHANNEL, build_leased_submit("a", OTHER, 6), after))
    assert refusals(steps) == []
    assert list_dispatches(steps) == []
    assert frames(steps, CancelRun) == []
    steps = finish(leader, after + 1)
    assert frames(steps, Result, OTHER_CHANNEL) == [Result(EPOCH, "a", build_result())]
    welcome_gateway(leader, after + 2)
    for late in (ResultAck(("a",)), Withdraw(("a",)), build_leased_submit("a", GATEWAY, 5)):
        steps = leader.on_frame(GATEWAY_CHANNEL, late, after + 2)
        assert frames(steps, Release) == [], "the former gateway has no say"
    assert frames(leader.on_frame(OTHER_CHANNEL, ResultAck(("a",)), after + 3), Release) == [Release(("a",))]
    leader.validate()


def test_w8_result_waits_for_the_next_gateway(leader: Scheduler) -> None:
    leader.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    finish(leader, 2.0)
    leader.tick(12.0)
    steps = leader.on_frame(OTHER_CHANNEL, build_leased_submit("a", OTHER, 6), 12.0)
    assert frames(steps, Result, OTHER_CHANNEL) == [Result(EPOCH, "a", build_result())]


def test_w8_stored_result_is_delivered_under_a_new_leader() -> None:
    leader = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    leader.on_hello(OTHER_CHANNEL, OTHER, Role.GATEWAY, hello(OTHER, Role.GATEWAY), 0.0)
    welcome_worker(leader, 1, kept=[DispatchKey("a", EPOCH, 1)])
    steps = leader.on_frame(OTHER_CHANNEL, build_leased_submit("a", OTHER, 6), 1.0)
    assert list_dispatches(steps) == []
    assert frames(finish(leader, 1.1), Result, OTHER_CHANNEL) == [Result(EPOCH, "a", build_result())]


@pytest.mark.parametrize("boot", [1, 2])
def test_w9_leased_job_continues_until_its_gateway_returns(leader: Scheduler, boot: int) -> None:
    """After a restart the database gives it the job anew, with a later lease."""
    leader.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    steps = (*leader.tick(9.0), *welcome_gateway(leader, 9.0, boot))
    steps = (*steps, *leader.on_frame(GATEWAY_CHANNEL, build_leased_submit("a", GATEWAY, 4 + boot), 9.0))
    assert frames(steps, Refused) == []
    assert frames(steps, CancelRun) == []
    assert list_dispatches(steps) == []
    assert frames(finish(leader, 10.0), Result, GATEWAY_CHANNEL) == [Result(EPOCH, "a", build_result())]


def test_w9_leased_job_that_no_gateway_wants_ends_with_its_deadline(leader: Scheduler) -> None:
    leader.on_channel_closed(GATEWAY_CHANNEL, "reset", 1.0)
    cancelled = []
    for now in range(2, 66):
        leader.on_channel_progressed(WORKER_CHANNEL, now)
        cancelled += [(now, frame.jobs) for frame in frames(leader.tick(now), CancelRun)]
    assert cancelled == [(65, ("a",))]
    leader.validate()
