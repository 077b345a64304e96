"""A worker lost together with the leader that knew of its job still counts: a poison job ends (W6, W7)."""

from __future__ import annotations

import pytest

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import Effects
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.ids import Epoch, NodeId, Role
from cluster.wire.jobs import JobResult, Verdict
from cluster.wire.messages import DispatchKey, Finished, LossCounted, Placed, Result, Submit, WorkerBoot
from tests.support.core.work import (
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    frames,
    hello,
    job,
    request,
    submit,
    welcome_gateway,
    welcome_worker,
)
from tests.support.core.world import World

NEXT = Epoch(2)
LATER = NodeId(6)


def gateway() -> ClientRequests:
    client_requests = ClientRequests(WorkSettings(), GatewaySettings(), CacheSettings(), GATEWAY)
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0)
    client_requests.on_request(request(1, "a"), 0.0)
    return client_requests


def resend_job(client_requests: ClientRequests) -> Submit:
    """Return the gateway's SUBMIT of its one job to the next leader."""
    client_requests.on_disconnected(2.0)
    (again,) = frames(client_requests.on_welcome(5, LATER, NEXT, 3.0), Submit)
    return again


def next_leader(
    place: WorkerBoot, *workers: int, losses: int = 0, boot: int = 7
) -> tuple[Scheduler, Effects]:
    """Return a new leader with these workers, and its effects when a gateway tells it where job `a` was."""
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    for worker in workers:
        welcome_worker(scheduler, worker, boot=boot)
    again = Submit(job("a"), True, losses, 10.0, 60.0, placed=place)
    return scheduler, scheduler.on_frame(GATEWAY_CHANNEL, again, 0.0)


# --- the leader tells, the gateway keeps, the next leader learns -------------------------------------


def test_gateway_learns_the_location_of_a_long_job() -> None:
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    welcome_worker(scheduler, 1, slots=2, boot=7)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("short"), 0.0)
    steps = scheduler.on_frame(10, Finished(DispatchKey("short", 1, 1), build_result()), 0.01)
    scheduler.on_frame(GATEWAY_CHANNEL, submit("long"), 0.02)
    while (deadline := scheduler.next_deadline()) is not None and deadline < 0.5:
        steps += scheduler.tick(deadline)
    assert frames(steps, Placed) == [Placed(1, (("long", WorkerBoot(1, 7)),))], (
        "only the long job is reported, and only once"
    )


def test_gateway_learns_the_location_of_a_job_from_an_earlier_epoch() -> None:
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_worker(scheduler, 1, boot=7, running=[DispatchKey("a", 0, 1)])
    welcome_gateway(scheduler)
    steps = scheduler.on_frame(GATEWAY_CHANNEL, submit("a", again=True), 1.0)
    steps += scheduler.tick(1.5)
    assert frames(steps, Placed, GATEWAY_CHANNEL) == [Placed(1, (("a", WorkerBoot(1, 7)),))]


def test_gateway_reports_the_jobs_location_to_the_next_leader() -> None:
    client_requests = gateway()
    client_requests.on_frame(4, Placed(1, (("a", WorkerBoot(1, 7)), ("unknown", WorkerBoot(2, 7)))), 1.0)
    assert resend_job(client_requests).placed == WorkerBoot(1, 7)


def test_location_from_an_old_leader_is_ignored() -> None:
    client_requests = gateway()
    client_requests.on_disconnected(1.0)
    client_requests.on_welcome(5, LATER, NEXT, 1.5)
    client_requests.on_frame(4, Placed(1, (("a", WorkerBoot(1, 7)),)), 1.6)
    assert resend_job(client_requests).placed is None


@pytest.mark.parametrize(("worker", "left"), [(1, None), (2, WorkerBoot(1, 7))])
def test_loss_that_was_counted_is_not_counted_again(worker: int, left: WorkerBoot | None) -> None:
    client_requests = gateway()
    client_requests.on_frame(4, Placed(1, (("a", WorkerBoot(1, 7)),)), 1.0)
    client_requests.on_frame(4, LossCounted(1, "a", 1, worker), 1.5)
    again = resend_job(client_requests)
    assert again.losses == 1
    assert again.placed == left


# --- the next leader counts --------------------------------------------------------------------------


def test_absent_worker_counts_as_a_loss_after_five_seconds() -> None:
    scheduler, steps = next_leader(WorkerBoot(1, 7), 2)
    steps += scheduler.tick(4.9)
    assert frames(steps, LossCounted) == []
    assert frames(scheduler.tick(5.0), LossCounted, GATEWAY_CHANNEL) == [LossCounted(1, "a", 1, 1)]


def test_worker_that_comes_back_in_another_incarnation_counts_at_once() -> None:
    scheduler, _ = next_leader(WorkerBoot(1, 7), 2)
    steps = scheduler.on_hello(10, NodeId(1), Role.WORKER, hello(1, boot=8), 1.0)
    assert frames(steps, LossCounted) == [LossCounted(1, "a", 1, 1)]
    assert frames(scheduler.tick(6.0), LossCounted) == [], "the loss counts once"


def test_worker_that_is_back_in_another_incarnation_already_counts_at_once() -> None:
    _, steps = next_leader(WorkerBoot(1, 7), 1, 2, boot=8)
    assert frames(steps, LossCounted) == [LossCounted(1, "a", 1, 1)]


@pytest.mark.parametrize("before", [True, False])
def test_worker_in_the_same_incarnation_is_no_loss(before: bool) -> None:
    scheduler, steps = next_leader(WorkerBoot(1, 7), *([1] if before else []), boot=7)
    if not before:
        steps += scheduler.on_hello(10, NodeId(1), Role.WORKER, hello(1, boot=7), 1.0)
    steps += scheduler.tick(9.0)
    assert frames(steps, LossCounted) == [], "the worker had handed the job back, or never got it"


def test_job_that_runs_elsewhere_has_lost_nobody() -> None:
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    welcome_worker(scheduler, 2, running=[DispatchKey("a", 0, 2)])
    steps = scheduler.on_frame(
        GATEWAY_CHANNEL, Submit(job("a"), True, 0, 10.0, 60.0, placed=WorkerBoot(1, 7)), 0.0
    )
    steps += scheduler.tick(9.0)
    assert frames(steps, LossCounted) == []


@pytest.mark.parametrize("back", [True, False])
def test_w6_one_incarnation_of_a_worker_is_one_loss_though_two_nodes_know_of_it(back: bool) -> None:
    """The worker's HELLO named the job to the next leader; it was lost; then the gateway named it as well."""
    scheduler = Scheduler(WorkSettings(), LEADER, EPOCH, 0.0, awaited=frozenset())
    welcome_gateway(scheduler)
    welcome_worker(scheduler, 1, boot=7, slots=2, running=[DispatchKey("a", 0, 1), DispatchKey("b", 0, 1)])
    scheduler.on_channel_closed(10, "closed by the peer", 0.1)
    again = Submit(job("a"), True, 0, 10.0, 60.0, placed=WorkerBoot(1, 7))
    assert frames(scheduler.on_frame(GATEWAY_CHANNEL, again, 0.2), LossCounted) == []
    steps = welcome_worker(scheduler, 1, 1.0, boot=8) if back else scheduler.tick(5.2)
    assert frames(steps, LossCounted) == [LossCounted(1, "a", 1, 1)]
    scheduler.validate()


def test_third_loss_with_a_leader_ends_the_job() -> None:
    scheduler, _ = next_leader(WorkerBoot(1, 7), 2, losses=2)
    verdicts = [result.outcome.verdict for result in frames(scheduler.tick(5.0), Result)]
    assert verdicts == [Verdict.WORKER_LOST]


@pytest.mark.exhaustive
def test_poison_job_that_also_kills_its_leaders_is_given_up() -> None:
    world = World(5, seed=11, slots=2)
    assert world.run_until(world.settled, 20)
    poisoned = world.ask("sleep 30")
    for _ in range(3):
        assert world.run_until(lambda: len(world.busy()) == 1, 20), "the job runs on another worker"
        world.run(0.3)
        (worker,) = world.busy()
        leader = world.leader()
        assert leader is not None
        for node in (worker, leader):
            world.crash(node)
        world.run(1.0)
        for node in (worker, leader):
            world.start(node)
        assert world.run_until(world.settled, 20)
    assert world.run_until(world.answered(poisoned), 15)
    result = world.answers[poisoned].result
    assert isinstance(result, JobResult)
    assert result.verdict is Verdict.WORKER_LOST


# --- which workers a new leader waits for (W7) -------------------------------------------------------


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(4))
def test_w7_worker_that_is_merely_suspected_is_waited_for(seed: int) -> None:
    """The worker stood still for two seconds, and its leader died meanwhile: its job is not run again."""
    world = World(5, seed=seed, slots=2)
    assert world.run_until(world.settled, 20)
    asked = world.ask("sleep 8")
    assert world.run_until(lambda: len(world.busy()) == 1, 5)
    (worker,) = world.busy()
    leader = world.leader()
    assert leader is not None
    (job,) = world.incarnations[worker].running
    world.freeze(worker, 2.2)
    world.run(1.7)
    world.crash(leader)
    assert world.run_until(world.answered(asked), 15)
    assert world.runs[job] == 1
