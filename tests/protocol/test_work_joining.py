"""`worker` nodes join a running cluster by gossip: capacity grows, the quorum does not (W2, N1)."""

from __future__ import annotations

import pytest

from cluster.ids import NodeId, State, Status
from tests.support.core.world import World

NEW = NodeId(50)


def make_grown_cluster(seed: int = 3, *joining: NodeId) -> World:
    """Return a cluster of three peers that workers have joined while it served."""
    world = World(3, seed=seed, slots=1)
    assert world.run_until(world.settled, 20)
    for node in joining or (NEW,):
        world.join(node)
    assert world.run_until(world.settled, 20), "the newcomers follow the leader, too"
    assert world.run_until(lambda: slots(world) == 2 + len(joining or (NEW,)), 10)
    return world


def slots(world: World) -> int:
    leader = world.leader()
    scheduler = world.core(leader).work.scheduler if leader is not None else None
    return 0 if scheduler is None else sum(worker.slots for worker in scheduler.snapshot().workers)


def count_runs_at(world: World, node: NodeId) -> int:
    executor = world.core(node).work.executor
    assert executor is not None
    return executor.snapshot().finished


def test_worker_in_nobodys_member_list_is_given_jobs() -> None:
    world = make_grown_cluster()
    requests = [world.ask(f"sleep 1 {number}") for number in range(3)]
    assert world.run_until(world.answered(*requests), 1.5), "three slots: nobody waits for a second round"
    assert count_runs_at(world, NEW) == 1


@pytest.mark.exhaustive
def test_joined_worker_neither_votes_nor_changes_the_quorum() -> None:
    world = make_grown_cluster(4, NodeId(50), NodeId(51), NodeId(52), NodeId(53))
    for node in (NodeId(50), NodeId(53)):
        assert world.core(node).snapshot(world.now).state is State.OBSERVING
    dead = [node for node in world.peers if node != world.leader()][:2]
    for node in dead:
        world.crash(node)
    world.run(5.0)
    assert world.leader() is None, "four workers replace no voter"


def test_next_leader_finds_a_joined_worker_and_its_job_runs_once() -> None:
    world = make_grown_cluster(5)
    requests = [world.ask(f"sleep 4 {number}") for number in range(3)]
    assert world.run_until(lambda: len(world.incarnations[NEW].running) == 1, 1.0)
    (job,) = world.incarnations[NEW].running
    leader = world.leader()
    assert leader is not None
    world.crash(leader)
    assert world.run_until(world.answered(*requests), 10.0)
    assert world.runs[job] == 1
    assert world.run_until(world.settled, 5.0), "the worker follows the next leader"


@pytest.mark.exhaustive
def test_dead_workers_jobs_move_and_the_cluster_forgets_it() -> None:
    world = make_grown_cluster(6)
    requests = [world.ask(f"sleep 1 {number}") for number in range(3)]
    assert world.run_until(lambda: len(world.incarnations[NEW].running) == 1, 1.0)
    world.crash(NEW)
    assert world.run_until(world.answered(*requests), 4.0)
    world.run(10.0)
    leader = world.leader()
    assert leader is not None
    core = world.core(leader)
    assert core.membership.status(NEW) in {Status.UNKNOWN, Status.FAILED}
    assert NEW not in core.consensus.leadership.heartbeat_receivers


def test_silent_loss_of_a_worker_is_noticed_by_gossip_within_3_5_s() -> None:
    world = make_grown_cluster(7)
    requests = [world.ask(f"sleep 1 {number}") for number in range(3)]
    assert world.run_until(lambda: len(world.incarnations[NEW].running) == 1, 1.0)
    (job,) = world.incarnations[NEW].running
    world.cut |= {pair for node in world.incarnations for pair in ((NEW, node), (node, NEW)) if node != NEW}
    assert world.run_until(lambda: world.runs[job] == 2, 3.5), "assigned elsewhere (W6)"
    assert world.run_until(world.answered(*requests), 3.0)
