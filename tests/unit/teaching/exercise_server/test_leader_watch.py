"""A gateway without a leader claims neither jobs nor attempts, and returns those that it holds."""

import pytest

from cluster.gateway.jobs.leader_watch import GRACE_S, POLL_S
from tests.support.teaching.gradebook_world import GradebookWorld


class WatchedWorld(GradebookWorld):
    """A gateway whose leader the test takes away."""

    def __init__(self):
        super().__init__()
        self.has_leader = True
        self.gateway.jobs.leader.start(lambda: self.has_leader)

    def add_work(self):
        self.ask("POST", "/v1/jobs", {"source": "class A { }"})
        for credential in (self.first, self.second):
            self.hand_in(credential, "v2=1")

    def pass_time(self, seconds, *, has_leader):
        self.has_leader = has_leader
        self.gateway.clock.pump([0.5] * int(2 * seconds))

    def count_held(self):
        attempts = self.query("SELECT id FROM attempts WHERE due > ?", self.gateway.utc())
        return len(self.query("SELECT job FROM sent")), len(attempts)


@pytest.fixture
def world():
    return WatchedWorld()


def test_nothing_is_claimed_until_the_gateway_has_a_leader(world):
    world.pass_time(POLL_S, has_leader=False)
    world.add_work()
    world.pass_time(3, has_leader=False)
    assert world.count_held() == (0, 0)
    world.pass_time(0.5, has_leader=True)
    assert world.count_held() == (1, 2)


def test_work_is_returned_after_the_grace_period_without_counting_as_a_try(world):
    world.add_work()
    world.pass_time(POLL_S + GRACE_S, has_leader=False)
    assert world.count_held() == (0, 0)
    assert world.gateway.requests.pending == 0
    assert world.query("SELECT sum(tries) FROM attempts") == [(0,)]
    world.pass_time(0.5, has_leader=True)
    assert world.count_held() == (1, 2)


def test_elections_move_nothing(world):
    world.add_work()
    events = list(world.gateway.events)
    for _election in range(2):
        world.pass_time(GRACE_S - 1, has_leader=False)
        assert world.count_held() == (1, 2)
        world.pass_time(1, has_leader=True)
    assert world.gateway.events == events
