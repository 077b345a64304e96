"""An operator's drain on whole nodes: jobs finish, none is assigned, and the node still votes."""

import pytest

from cluster.core.events import DrainChanged
from cluster.core.health.model import Condition
from cluster.wire.health import Cause
from tests.support.core.scenarios import followers_of, leader_of, settled


def list_workers(world, count):
    """Run some jobs, and return the nodes that ran them."""
    requests = [world.ask(f"job {world.now} {number}") for number in range(count)]
    assert world.run_until(world.answered(*requests), 5)
    return {world.answers[request].result.worker for request in requests}


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(3))
def test_drained_worker_finishes_its_job_and_takes_no_other_until_the_undo(seed):
    world, leader = settled(3, seed=seed, slots=1)
    running = world.ask("sleep 3 running")
    world.run(0.5)
    (worker,) = world.busy()
    world.feed(worker, DrainChanged(drained=True))
    assert world.run_until(world.answered(running), 5)
    assert world.answers[running].result.worker == worker
    assert worker not in list_workers(world, 4)
    health = world.core(leader).snapshot(world.now).health
    assert health.nodes[worker].causes == {Cause.DRAINED}
    assert health.condition is Condition.HEALTHY
    world.feed(worker, DrainChanged(drained=False))
    world.run(0.5)
    assert worker in list_workers(world, 4)


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(3))
def test_drained_leader_hands_over_and_still_votes_but_runs_nothing_under_later_leaders(seed):
    world, drained = settled(3, seed=seed, slots=1)
    world.feed(drained, DrainChanged(drained=True))
    assert world.run_until(lambda: world.settled() and world.leader() != drained, 2)
    assert drained not in list_workers(world, 4)
    (last,) = (node for node in followers_of(world) if node != drained)
    world.crash(leader_of(world))
    assert world.run_until(lambda: world.leader() == last, 5)
    world.run(10)  # the leader steps in once it has stopped waiting for the crashed worker
    assert list_workers(world, 4) == {last}
