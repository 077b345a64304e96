"""L1, L5, E5, E8 and G10: slow links and disks stop no cluster, and show in its health."""

import pytest

from cluster.core import events
from cluster.core.consensus.fitness import Fitness, LinkQuality
from cluster.core.consensus.handover import Handover, Priority
from cluster.core.consensus.leadership import Leadership
from cluster.telemetry.metrics import Metrics
from cluster.telemetry.readings import readings_of
from cluster.wire.health import Condition
from cluster.wire.messages import Heartbeat, HeartbeatAck, Notification, Propose
from tests.support.core.voter import TIMING, TWO, Voter
from tests.support.core.world import World


def start_world():
    world = World(3)
    assert world.run_until(world.settled, 5)
    world.run(1)
    return world


def read_health(world):
    return world.core(world.gateways[0]).snapshot(world.now).health


def count_log_lines(world, words):
    return sum(words in text for _at, _node, text in world.logs)


def keep_voting(voter, seconds, **changes):
    end = voter.now + seconds
    while voter.now < end:
        voter.receive_votes(**changes)
        voter.run_until(voter.now + 0.1)


def test_l5_acknowledgements_that_are_too_late_for_a_lease_do_not_keep_the_leader():
    voter = Voter()
    voter.become_leader()
    voter.run_until(voter.now + 0.6)
    for _ in range(6):
        voter.run_until(voter.now + TIMING.heartbeat_s)
        late = voter.list_sent(Heartbeat)[-12]  # each goes to two voters
        voter.receive(TWO, HeartbeatAck(late.epoch, late.seq))
    assert [resignation.reason for resignation in voter.list_resignations()] == ["lease lost"]


def test_l5_a_new_leader_waits_three_seconds_for_the_fences_and_does_not_act_meanwhile():
    voter = Voter()
    voter.receive_promise(voter.win_election())
    voter.run_until(voter.now + 2.9)
    assert not voter.list_resignations()
    assert not voter.core.may_act(voter.now)
    voter.run_until(voter.now + 0.3)
    assert voter.list_resignations()


@pytest.mark.parametrize(
    ("writing", "seconds", "leads"), [(True, 2.5, True), (False, 1.2, False), (True, 3.2, False)]
)
def test_l1_a_late_promise_counts_only_while_a_voter_writes_within_the_write_wait(writing, seconds, leads):
    voter = Voter()
    proposal = voter.win_election()
    keep_voting(voter, seconds, writing=writing)
    voter.receive_promise(proposal)
    assert voter.core.leadership.leading == leads


def test_e5_a_winner_lets_the_handshake_of_another_voter_finish():
    voter = Voter()
    keep_voting(voter, 2, proposing=True)
    assert not voter.list_sent(Propose)
    keep_voting(voter, 0.4, proposing=False)
    assert voter.list_sent(Propose)
    assert voter.list_sent(Notification)[-1].proposing


def test_e8_the_backoff_of_a_distant_peer_doubles_and_ends_with_its_cause():
    fitness = Fitness(TIMING)
    fitness.update(LinkQuality.DISTANT, has_slow_disk=False, last_write_s=0)
    for backoff_s in (2, 4, 8, 16, 32, 60, 60):
        fitness.on_lease_lost(0)
        assert fitness.is_too_distant(backoff_s - 0.1)
        assert not fitness.is_too_distant(backoff_s)
    fitness.update(LinkQuality.GOOD, has_slow_disk=False, last_write_s=0)
    assert not fitness.is_too_distant(0)


def test_l8_a_link_is_bad_from_its_limit_until_its_warning_ends():
    fitness = Fitness(TIMING)
    for link, is_bad in (
        (LinkQuality.NEAR_LIMIT, False),
        (LinkQuality.LOSSY, True),
        (LinkQuality.NEAR_LIMIT, True),
        (LinkQuality.GOOD, False),
    ):
        fitness.update(link, has_slow_disk=False, last_write_s=0)
        assert fitness.has_bad_link == is_bad


@pytest.mark.parametrize(
    ("priority", "is_slow", "resigns"),
    [(Priority.NORMAL, False, True), (Priority.NORMAL, True, False), (Priority.DRAINED, False, False)],
)
def test_l8_a_leader_with_a_bad_link_resigns_only_for_a_fast_normal_follower(priority, is_slow, resigns):
    handover = Handover(TIMING, 1)
    handover.set_bad_link(0, has_bad_link=True)
    handover.on_heartbeat_ack(2, priority, 0, is_slow=is_slow)
    assert handover.decide_resignation(0) is None
    handover.on_heartbeat_ack(2, priority, 3, is_slow=is_slow)
    assert bool(handover.decide_resignation(3)) == resigns


@pytest.mark.exhaustive
def test_e8_too_long_round_trips_stop_the_elections_until_they_are_short_again():
    world = start_world()
    world.delay_s = (0.25, 0.25)
    world.run(7)
    epochs = len(world.led)
    outage = read_health(world).outage
    assert "500 ms, and the lease 400 ms" in outage
    assert "`profile: slow`" in outage
    world.run(5)
    assert len(world.led) == epochs
    world.delay_s = (0.001, 0.001)
    assert world.run_until(world.settled, 2)


@pytest.mark.exhaustive
def test_l1_the_write_wait_grows_until_an_election_ends_on_very_slow_disks():
    world = start_world()
    world.disk_s = (5, 5)
    world.crash(world.leader())
    assert world.run_until(world.settled, 60)


@pytest.mark.exhaustive
def test_g10_a_gateway_is_unavailable_under_a_leader_that_neither_acts_nor_resigns(monkeypatch):
    world = start_world()
    monkeypatch.setattr(Leadership, "_step_down", lambda self, _reason: self._send_heartbeats(world.now))
    world.delay_s = (0.25, 0.25)
    world.run(4.9)
    assert "sends heartbeats, but does not respond" in read_health(world).outage


def test_g10_a_slow_disk_is_a_warning_in_health_log_and_metrics():
    world = start_world()
    for _ in range(3):
        world.feed(1, events.DiskTimed(0.3))
    world.run(1)
    health = read_health(world)
    assert health.condition is Condition.HEALTHY
    assert "an fsync takes 300 ms" in health.nodes[1].warnings[0]
    assert count_log_lines(world, "WARNING: this node is slow: an fsync takes 300 ms") == 1
    snapshot = world.core(1).snapshot(world.now)
    metrics = Metrics(lambda: readings_of(snapshot)).exposition().decode()
    assert 'javacluster_slow{subject="disk"} 1.0' in metrics
    assert "javacluster_fsync_seconds 0.3" in metrics
    assert 'javacluster_round_trip_seconds{peer="2"} 0.00' in metrics


def test_g10_each_pause_is_logged_and_the_third_in_a_minute_is_a_warning():
    world = start_world()
    for _ in range(3):
        assert not read_health(world).nodes[1].warnings
        world.feed(1, events.LoopLagged(0.5))
        world.feed(1, events.LoopLagged(0.5))
        world.run(0.8)
    assert count_log_lines(world, "stood still for 500 ms") == 3
    assert "stood still 3 times" in read_health(world).nodes[1].warnings[0]
