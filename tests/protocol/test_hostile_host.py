"""A host that can't run programs still votes, and may lead: capacity is not authority (N1, L5)."""

from __future__ import annotations

import pytest

from cluster.core import events as ev
from cluster.core.health.faults import TROUBLE_MAX
from cluster.ids import NodeId
from cluster.wire.jobs import JobResult, Verdict
from tests.support.core.world import World


def get_published_fault(world: World, node: NodeId, seen_by: NodeId) -> str:
    members = world.core(seen_by).snapshot(world.now).membership.members
    metadata = next(view.metadata for view in members if view.node == node)
    assert metadata is not None
    return metadata.trouble


@pytest.mark.exhaustive
def test_leader_with_a_host_fault_keeps_leading_and_publishes_the_fault() -> None:
    world = World(3)
    assert world.run_until(lambda: world.leader() is not None, 5.0)
    leader = world.leader()
    assert leader is not None
    world.feed(leader, ev.CapacityChanged(0))
    world.feed(leader, ev.HostFaultChanged("no process can be started: " + "x" * 1000))
    world.run(10.0)
    assert world.leader() == leader
    fault = get_published_fault(world, leader, world.gateways[0])
    assert fault.startswith("no process can be started: x")
    assert len(fault) == TROUBLE_MAX
    request = world.ask("hello")
    assert world.run_until(world.answered(request), 5.0)
    world.feed(leader, ev.HostFaultChanged(""))
    world.feed(leader, ev.CapacityChanged(2))
    world.run(5.0)
    assert get_published_fault(world, leader, world.gateways[0]) == ""
    assert world.leader() == leader


@pytest.mark.exhaustive
def test_node_publishes_its_host_fault_before_its_startup_progress() -> None:
    world = World(3)
    world.run(3.0)
    node = NodeId(2)
    gateway = world.gateways[0]
    for event, fault in (
        (ev.RunnerPreparing("warming the compiler (3 of 72)"), "preparing: warming the compiler (3 of 72)"),
        (ev.RunnerPreparing(""), ""),
        (ev.HostFaultChanged("no memory; trying again in 5 s"), "no memory; trying again in 5 s"),
        (ev.RunnerPreparing("finding the JDK"), "no memory; trying again in 5 s; preparing: finding the JDK"),
        (ev.RunnerPreparing(""), "no memory; trying again in 5 s"),
        (ev.HostFaultChanged(""), ""),
        (ev.RunnerPreparing("x" * 1000), f"preparing: {'x' * 1000}"[:TROUBLE_MAX]),
        (ev.RunnerPreparing(""), ""),
    ):
        world.feed(node, event)
        world.run(2.5)
        assert get_published_fault(world, node, gateway) == fault


@pytest.mark.exhaustive
def test_job_that_no_worker_can_start_expires_at_its_deadline() -> None:
    """W10: every worker hands the job back, again and again, for as long as its client waits."""
    world = World(3)
    assert world.run_until(lambda: world.leader() is not None, 5.0)
    world.run(2.0)
    request = world.ask("sleep 5")
    started_on: list[NodeId] = []

    def hand_back_jobs() -> bool:
        for node, incarnation in world.incarnations.items():
            for job in tuple(incarnation.running):
                started_on.append(node)
                incarnation.running.pop(job)
                world.feed(node, ev.RunNotStarted(job))
        return request in world.answers

    assert world.run_until(hand_back_jobs, 600.0)
    outcome = world.answers[request].result
    assert isinstance(outcome, JobResult)
    assert outcome.verdict is Verdict.EXPIRED
    assert outcome.message == "no outcome within 60 s"
    assert len(set(started_on)) == 3, "both followers, then the leader (W16)"
    assert len(started_on) < 3 * 20 * world.now, "no worker is asked again at once"


@pytest.mark.exhaustive
def test_job_that_one_worker_cannot_start_runs_on_another() -> None:
    world = World(3)
    assert world.run_until(lambda: world.leader() is not None, 5.0)
    world.run(2.0)
    request = world.ask("sleep 5")
    assert world.run_until(lambda: bool(world.busy()), 5.0)
    (worker,) = world.busy()
    (job,) = world.incarnations[worker].running
    world.incarnations[worker].running.clear()
    world.feed(worker, ev.CapacityChanged(0))
    world.feed(worker, ev.RunNotStarted(job))
    assert world.run_until(lambda: bool(world.busy()), 2.0)
    assert not world.incarnations[worker].running
    assert world.run_until(world.answered(request), 10.0)
