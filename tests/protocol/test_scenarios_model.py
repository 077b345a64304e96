"""M1-M13: cases in which a plain lease on top of ZooKeeper's election fails, each replayed as it happened."""

from __future__ import annotations

import msgspec
import pytest

from cluster.config import TimingSettings
from cluster.core.consensus.follower import Follower
from cluster.core.durable_state import DurableState
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import Boot, NodeId
from cluster.wire.jobs import JobResult, Verdict
from cluster.wire.messages import Heartbeat, HeartbeatAck, Promise, Propose, Refuse, Resign
from tests.simulation.schedule import Cut, Reset, Schedule, ScheduledRequest
from tests.simulation.simulation import Simulation
from tests.support.core.scenarios import (
    cut_both,
    epoch_of,
    followers_of,
    hash_of,
    leader_of,
    list_nodes_except,
    list_sent_by,
    settled,
)
from tests.support.core.world import World

ME = NodeId(1)
TWO = NodeId(2)
THREE = NodeId(3)
VOTER_SET = VoterSet.of("c", (ME, TWO, THREE))
TIMING = TimingSettings()


def build_follower() -> Follower:
    """Voter 1 of three, started at time 0."""
    record = Record("c", ME, VOTER_SET.hash, boot=1, may_vote=True)
    return Follower(TIMING, ME, VOTER_SET, DurableState(record), 0.0)


def test_m1_a_leader_without_lease_that_promises_another_has_resigned() -> None:
    """Otherwise a late acknowledgement renews its lease beside the new leader's: its followers are back."""
    world, leader = settled(3)
    rival, other = followers_of(world)
    world.cut_datagrams = {(rival, leader), (other, leader)}
    assert world.run_until(lambda: not world.has_leader(), 0.6), "no acknowledgement, no lease"
    world.run(0.05)  # to a moment between two heartbeats
    world.heal()
    world.sent.clear()
    world.forge(rival, leader, Propose(9, 1, hash_of(world)))
    world.run(0.35)
    sent = list_sent_by(world, leader)
    promised = sent.index(Promise(9, 1, hash_of(world)))
    assert Resign(1) in sent[:promised]
    assert not any(isinstance(message, Heartbeat) and message.epoch < 9 for message in sent[promised:])
    assert world.run_until(world.settled, 4)


@pytest.mark.exhaustive
@pytest.mark.parametrize("cut_s", [0.65, 0.76, 0.9, 1.1])
def test_m1_cut_off_leader_and_its_successor_never_act_at_once(cut_s: float) -> None:
    """`World` checks I6 at each event, and that no node promises another an epoch while it leads."""
    world, leader = settled(3)
    world.cut.update((leader, other) for other in list_nodes_except(world, leader))
    world.run(cut_s)
    world.heal()
    assert world.run_until(world.settled, 3)


def test_m2_a_voter_that_promised_a_higher_epoch_acknowledges_no_lower_one() -> None:
    """Without this rule two nodes could act at once in two of forty scripted runs."""
    world, leader = settled(3)
    other, candidate = followers_of(world)
    world.cut_datagrams = {(leader, other)}
    world.run(TIMING.follower_timeout_s + 0.05)  # it looks for a leader, and its guard is over
    world.forge(candidate, other, Propose(9, 1, hash_of(world)))
    assert world.run_until(lambda: Promise(9, 1, hash_of(world)) in list_sent_by(world, other), 0.05)
    world.heal()
    world.sent.clear()
    world.forge(leader, other, Heartbeat(1, 7, TIMING.lease_s))
    assert world.run_until(world.settled, 1)
    acknowledged = {m.epoch for m in list_sent_by(world, other) if isinstance(m, HeartbeatAck)}
    assert 1 not in acknowledged, "nothing of epoch 1 after the promise"
    assert acknowledged == {epoch_of(world)}, "but the next leader's"


def test_m3_a_restarted_candidate_promises_itself_nothing_inside_its_guard() -> None:
    world, leader = settled(3)
    back = followers_of(world)[-1]
    world.crash(back)
    world.start(back)
    began = world.now
    world.crash(leader)
    while world.now - began < TIMING.guard_s - 0.01:
        world.run(0.005)
        assert world.core(back)._durable_state.record.accepted == 1, "not before its startup guard is over"
    assert world.run_until(world.has_leader, 2)


@pytest.mark.exhaustive
@pytest.mark.parametrize("silent_s", [0.32, 0.36, 0.4])
def test_m4_a_broken_channel_shortens_no_guard(silent_s: float) -> None:
    """A live leader's datagrams are lost for a while and its channels break.

    Where that shortened the guard, there were two leaders for 73 ms.
    """
    world, leader = settled(3)
    world.run(0.3)  # everybody has its channel
    others = list_nodes_except(world, leader)
    world.cut_datagrams.update((leader, other) for other in others)
    guards = {peer: world.core(peer).consensus.follower.guard_until for peer in followers_of(world)}
    for link in list(world.connections.values()):
        if link.open:
            world._break(link, "reset")
    world.run(0.05)
    for peer, until in guards.items():
        follower = world.core(peer).consensus.follower
        assert follower.leader is None, "the hint makes it look"
        assert follower.guard_until >= until, "and promise nothing"
    world.run(silent_s)
    world.heal()
    assert world.run_until(world.settled, 3)


def test_m5_two_voter_lists_elect_no_two_leaders_of_one_epoch() -> None:
    """A rolling change from three voters to five: a voter that has another list is not heard."""
    world = World(3)
    one, two, misconfigured = world.peers
    world.crash(two)
    cut_both(world, one, misconfigured)
    world.run(1)  # it follows nobody, and its guard is over
    world.heal()
    world.sent.clear()
    other = VoterSet.of("world", [NodeId(n) for n in range(1, 6)]).hash
    world.forge(misconfigured, one, Propose(1, 7, other))
    world.run(0.01)
    assert not any(isinstance(message, Promise | Refuse) for message in list_sent_by(world, one))
    world.forge(misconfigured, one, Propose(1, 7, hash_of(world)))
    world.run(0.01)
    assert Promise(1, 7, hash_of(world)) in list_sent_by(world, one), "of its own list it promises at once"


@pytest.mark.exhaustive
def test_m6_a_wiped_voter_promises_no_epoch_twice() -> None:
    """Node 3 leads epoch 1 with {3, 2}; 2 loses its disk; {1, 2} must not make another leader of epoch 1."""
    world = World(3)
    one, two, three = world.peers
    cut_both(world, one, two, three)
    assert world.run_until(lambda: world.leader() == three, 3)
    world.crash(two)
    world.disks[two].record = world.fresh_record(two, may_vote=False)
    world.heal()
    cut_both(world, three, one, two, *world.gateways)
    world.run(1.1)
    world.start(two)
    world.run(6)
    assert world.leader() is None
    world.heal()
    assert world.run_until(world.has_leader, 3)
    assert world.run_until(lambda: world.disks[two].record.may_vote, 15)


def test_m7_voter_above_the_leaders_epoch_follows_after_a_renewal() -> None:
    """Network cuts of 0.56 to 1.3 s left a voter LOOKING for ever in 17 to 25 of 555 runs.

    The same leader must lead on, in an epoch above that voter's.
    """
    world, leader = settled(3)
    above = followers_of(world)[0]
    world.crash(above)
    disk = world.disks[above]
    disk.record = msgspec.structs.replace(disk.record, accepted=6, promised_node=above, promised_boot=1)
    world.start(above)
    assert world.run_until(lambda: world.settled() and epoch_of(world) > 6, 2)
    assert leader_of(world) == leader


def test_m8_a_resignation_voids_the_heartbeat_that_it_overtook() -> None:
    """Otherwise the voters follow the resigned leader for another follower timeout."""
    follower = build_follower()
    follower.on_heartbeat(THREE, Boot(1), Heartbeat(5, 1, TIMING.lease_s), 10.0)
    follower.on_resign(THREE, Resign(5), 10.1)
    assert follower.leader is None
    assert follower.on_heartbeat(THREE, Boot(1), Heartbeat(5, 2, TIMING.lease_s), 10.2) == ()
    assert follower.leader is None
    assert follower.on_heartbeat(THREE, Boot(1), Heartbeat(6, 3, TIMING.lease_s), 10.3) != ()


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(3))
def test_m9_vote_is_withdrawn_when_its_candidate_dies(seed: int) -> None:
    """The leader is killed, and the best candidate 200 ms later."""
    world, leader = settled(5, seed=seed)
    world.crash(leader)
    world.run(0.2)
    world.crash(max(peer for peer in world.peers if peer in world.incarnations))
    assert world.run_until(world.has_leader, 1.2)


def test_m10_refusals_start_no_cooldown() -> None:
    """Voters that still follow a leader refuse proposals (L4).

    If refusals counted as failures, three to six handshakes would fail and all candidates start a cooldown.
    """
    world, leader = settled(3)
    one, other = followers_of(world)
    world.crash(leader)
    assert world.run_until(
        lambda: any(world.core(n).consensus.leadership.in_handshake for n in (one, other)), 2
    )
    candidate = next(n for n in (one, other) if world.core(n).consensus.leadership.in_handshake)
    refuser = other if candidate == one else one
    for nonce in range(6):
        world.forge(refuser, candidate, Refuse(2, nonce, 1, -1, 0))
    assert world.run_until(world.has_leader, 0.6)
    assert leader_of(world) == candidate
    assert not world.core(candidate).consensus.election.snapshot().in_cooldown


def test_m11_results_that_come_while_the_lease_is_lost_are_held_not_dropped() -> None:
    """Dropped results would leak slots, and jobs would hang."""
    world, leader = settled(3)
    requests = [world.ask(f"sleep 0.5 {i}") for i in range(4)]
    world.run(0.05)
    world.cut_datagrams.update((other, leader) for other in followers_of(world))
    world.run(0.5)
    assert world.leader() is None, "no acknowledgement, no lease"
    assert world.core(leader).snapshot(world.now).work.held >= len(requests)
    assert not world.answers, "nothing is passed on without it"
    world.heal()
    assert world.run_until(world.answered(*requests), 0.15), "with the next acknowledgement"
    assert leader_of(world) == leader, "renewed, not elected again"
    assert epoch_of(world) == 1, "renewed, not elected again"
    assert all(world.runs[world.answers[request].job] == 1 for request in requests)
    for request in requests:
        result = world.answers[request].result
        assert isinstance(result, JobResult)
        assert result.verdict is Verdict.OK


def test_m12_a_new_leader_does_not_wait_for_the_hello_of_the_one_that_died() -> None:
    """Gossip takes the dead leader for alive for another 2.5 s.

    Queued jobs waited 1.57 s when its HELLO was waited for, and 0.49 s when it was not.
    """
    world, leader = settled(5, slots=1)
    requests = [world.ask(f"sleep 0.3 {i}") for i in range(8)]
    world.run(0.1)
    world.crash(leader)
    began = world.now
    assert world.run_until(world.has_leader, 2)
    new = leader_of(world)
    assert world.run_until(lambda: _has_collected_reports(world, new), 0.6)
    assert world.now - began < 1.2
    assert world.run_until(world.answered(*requests), 6)


def _has_collected_reports(world: World, leader: NodeId) -> bool:
    scheduler = world.core(leader).work.scheduler
    return scheduler is not None and not scheduler.snapshot().awaits_hellos


@pytest.mark.exhaustive
def test_m13_channels_that_break_alone_lose_no_worker() -> None:
    """Channels are reset, but no node dies: 467 jobs of 200 seeds once ended as `worker_lost`."""
    resets = tuple(Reset(600 + 90 * i, (1 + i % 2, 3)) for i in range(20))
    requests = tuple(ScheduledRequest(500 + 60 * i, 101, 400) for i in range(20))
    simulation = Simulation(
        Schedule(13, peers=3, faults=resets, requests=requests, chaos_ms=3500), quiet_ns=10**9
    )
    assert not simulation.run().violation, "the simulator refuses `worker_lost` without a lost worker"
    results = [request.result for request in simulation.cluster.checks.requests.values()]
    assert len(results) == 22
    assert all(isinstance(result, JobResult) and result.verdict is Verdict.OK for result in results)


@pytest.mark.exhaustive
def test_m13_short_absence_of_a_worker_counts_as_no_loss() -> None:
    cut = Cut(1000, 1500, ((1, 3), (3, 1)))
    requests = tuple(ScheduledRequest(700 + 50 * i, 101, 900) for i in range(6))
    simulation = Simulation(
        Schedule(14, peers=3, faults=(cut,), requests=requests, chaos_ms=4000), quiet_ns=10**9
    )
    assert not simulation.run().violation
    assert simulation.cluster.probes["worker's loss counted against a job"] == 0
    assert are_workers_idle(simulation)


def are_workers_idle(simulation: Simulation) -> bool:
    """Whether no worker still runs or keeps anything."""
    incarnations = [host.incarnation for host in simulation.cluster.hosts.values()]
    executors = [incarnation.core.work.executor for incarnation in incarnations if incarnation is not None]
    return all(work is None or work.is_idle for work in executors)
