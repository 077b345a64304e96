"""Rules E7 and L8 for drained peers: they hand over, rank last, and never leave the cluster leaderless."""

from __future__ import annotations

import pytest

from tests.support.core.scenarios import (
    cut_both,
    followers_of,
    keeps_leader,
    leader_of,
    serves_requests,
    settled,
)


def drain(world, *nodes, drained=True):
    for node in nodes:
        world.core(node).consensus.set_drained(drained=drained)


def wait_for_other_leader(world, leader, seconds):
    return world.run_until(lambda: world.settled() and world.leader() != leader, seconds)


@pytest.mark.exhaustive
@pytest.mark.parametrize("peers", [2, 3, 5])
def test_l8_drained_leader_hands_over_at_once_and_does_not_return_when_undrained(peers):
    world, leader = settled(peers)
    drain(world, leader)
    assert wait_for_other_leader(world, leader, 0.5)
    drain(world, leader, drained=False)
    assert keeps_leader(world, 2)


def test_e7_drained_peer_loses_the_election_despite_its_higher_id():
    world, leader = settled(3)
    low, high = followers_of(world)
    drain(world, high)
    world.crash(leader)
    assert wait_for_other_leader(world, leader, 2)
    assert leader_of(world) == low
    assert len(world.led) == 2


@pytest.mark.parametrize("peers", [1, 3])
def test_l8_leader_stays_if_all_peers_are_drained(peers):
    world, _ = settled(peers)
    drain(world, *followers_of(world))
    world.run(0.2)
    drain(world, leader_of(world))
    assert keeps_leader(world, 3)


def test_e7_drained_peer_leads_until_another_peer_can():
    world, leader = settled(3)
    drain(world, *followers_of(world))
    world.crash(leader)
    assert wait_for_other_leader(world, leader, 2)
    assert serves_requests(world, "a")
    world.start(leader)
    assert world.run_until(lambda: world.leader() == leader, 2)


def test_l8_drained_leader_does_not_resign_for_an_ineligible_follower():
    world, leader = settled(3)
    stopping, drained = followers_of(world)
    world.core(stopping).consensus.stop("stopping")
    drain(world, drained)
    world.run(0.2)
    drain(world, leader)
    assert keeps_leader(world, 2)


@pytest.mark.exhaustive
def test_l8_failed_handovers_are_repeated_with_backoff():
    """The only undrained peer reaches nobody but the leader, so it can't be elected."""
    world, leader = settled(5)
    successor, *others = followers_of(world)
    cut_both(world, successor, *others)
    drain(world, *others)
    world.run(0.5)
    drain(world, leader)
    world.run(8)
    assert len(world.led) == 3
    assert keeps_leader(world, 10)
    assert leader_of(world) == leader


def test_e7_leader_that_resigned_keeps_its_priority_until_the_election_is_over():
    world, leader = settled(3)
    drain(world, leader)
    assert world.run_until(lambda: world.leader() is None, 0.5)
    drain(world, leader, drained=False)
    assert wait_for_other_leader(world, leader, 0.5)
    assert len(world.led) == 2
    world.crash(leader_of(world))
    assert world.run_until(world.has_leader, 2)
    assert leader_of(world) == leader


def test_l8_each_new_drain_hands_over_at_once():
    world, leader = settled(2)
    for _ in range(6):
        drain(world, leader)
        assert wait_for_other_leader(world, leader, 0.5)
        drain(world, leader, drained=False)
        leader = leader_of(world)
