"""Rules L1-L7: who may lead, and what it takes to act; also scenarios of M1-M13 that need one schedule."""

from __future__ import annotations

import random

import msgspec
import pytest

from cluster.config import TimingSettings
from cluster.core.consensus.follower import Follower
from cluster.core.consensus.leadership import Leadership, LeadershipPhase
from cluster.core.durable_state import DurableState
from cluster.core.effects import BecameLeader, LostLeadership, Persist, ProposalTimedOut, SendDatagram, Steps
from cluster.core.jobs.handshake import Handshake
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import Boot, NodeId, State
from cluster.wire.jobs import JobResult, Refusal
from cluster.wire.messages import (
    Fenced,
    Heartbeat,
    HeartbeatAck,
    Notification,
    Promise,
    Propose,
    Refuse,
    Resign,
)
from tests.support.core.scenarios import epoch_of, followers_of, leader_of, list_sent_by, settled
from tests.support.core.world import World

ME = NodeId(1)
TWO = NodeId(2)
THREE = NodeId(3)
VOTER_SET = VoterSet.of("c", (ME, TWO, THREE))
TIMING = TimingSettings()
AFTER_STARTUP = 100.0
"""A moment at which the startup guard (at 0) is long over."""


def build_durable_state(**changes: object) -> DurableState:
    base = Record("c", ME, VOTER_SET.hash, boot=1, may_vote=True)
    return DurableState(msgspec.structs.replace(base, **changes))


def build_follower(**record: object) -> Follower:
    """Voter 1, started at time 0."""
    return Follower(TIMING, ME, VOTER_SET, build_durable_state(**record), 0.0)


def send_heartbeat(
    follower: Follower, sender: NodeId, epoch: int, now: float, lease_s: float = TIMING.lease_s
) -> Steps:
    steps = follower.on_heartbeat(sender, Boot(1), Heartbeat(epoch, 1, lease_s), now)
    _write(follower._durable_state, steps)
    return steps


def propose(follower: Follower, sender: NodeId, epoch: int, now: float, boot: int = 1) -> list[object]:
    """Return the messages that reach the proposer when the disk writes at once."""
    steps = follower.on_propose(sender, Boot(boot), Propose(epoch, 77, VOTER_SET.hash), now)
    return _list_sent(_write(follower._durable_state, steps))


def _write(state: DurableState, steps: Steps) -> Steps:
    done: list[object] = []
    for step in steps:
        if isinstance(step, Persist):
            state.on_persisted(step.token)
            done.extend(step.then)
        else:
            done.append(step)
    return tuple(done)


def _list_sent(steps: Steps) -> list[object]:
    return [step.message for step in steps if isinstance(step, SendDatagram)]


def build_candidate(
    now: float = AFTER_STARTUP, *, aligned: bool = False, **record: object
) -> tuple[Leadership, Propose]:
    """Voter 1 in its handshake: its own promise is durable, its proposals are out."""
    state = build_durable_state(**record)
    leadership = Leadership(
        TIMING, ME, VOTER_SET, state, (TWO, THREE, NodeId(100)), random.Random(1), aligned=aligned
    )
    (write,) = leadership.start_handshake(now, now)
    assert isinstance(write, Persist)
    state.on_persisted(write.token)
    proposals = [m for m in _list_sent(leadership.on_persisted(write.token, now)) if isinstance(m, Propose)]
    assert len(proposals) == 2
    return leadership, proposals[0]


def build_leader(now: float = AFTER_STARTUP) -> Leadership:
    """Voter 1, established in epoch 1 at `now`, with no heartbeat acknowledged yet."""
    leadership, proposal = build_candidate(now)
    steps = leadership.on_promise(TWO, Promise(1, proposal.nonce, VOTER_SET.hash), now)
    assert any(isinstance(step, BecameLeader) for step in steps)
    return leadership


# --- L1 -----------------------------------------------------------------------------------------------


def test_l1_proposed_epoch_is_above_all_accepted_and_observed_ones() -> None:
    """The epoch is also above one that was only heard of and never accepted here."""
    leadership = Leadership(
        TIMING, ME, VOTER_SET, build_durable_state(accepted=4), (TWO, THREE), random.Random(1)
    )
    leadership.observe_epoch(9)
    (write,) = leadership.start_handshake(AFTER_STARTUP, AFTER_STARTUP)
    assert isinstance(write, Persist)
    assert write.record.accepted == 10
    assert write.record.promised_node == ME


def test_l1_nothing_is_proposed_before_the_own_promise_is_durable() -> None:
    leadership = Leadership(TIMING, ME, VOTER_SET, build_durable_state(), (TWO, THREE), random.Random(1))
    steps = leadership.start_handshake(AFTER_STARTUP, AFTER_STARTUP)
    assert [type(step) for step in steps] == [Persist]
    assert leadership.phase is LeadershipPhase.PERSISTING


def test_l1_the_end_of_an_earlier_write_is_not_taken_for_the_own_promise() -> None:
    """N4: an earlier write may be on disk long before the promise."""
    state = build_durable_state()
    leadership = Leadership(TIMING, ME, VOTER_SET, state, (TWO, THREE), random.Random(1))
    earlier = state.after_pending_writes(())
    (write,) = leadership.start_handshake(AFTER_STARTUP, AFTER_STARTUP)
    assert isinstance(write, Persist)
    state.on_persisted(earlier.token)
    assert leadership.on_persisted(earlier.token, AFTER_STARTUP) == ()
    state.on_persisted(write.token)
    assert len(_list_sent(leadership.on_persisted(write.token, AFTER_STARTUP))) == 2


def test_n4_candidate_with_a_broken_disk_starts_no_handshake() -> None:
    state = build_durable_state()
    leadership = Leadership(TIMING, ME, VOTER_SET, state, (TWO, THREE), random.Random(1))
    state.on_persist_failed(state.after_pending_writes(()).token, AFTER_STARTUP)
    assert leadership.start_handshake(AFTER_STARTUP, AFTER_STARTUP) == ()
    assert not leadership.in_handshake
    assert state.record.accepted == 0


def test_l1_each_handshake_has_a_nonce_of_its_own() -> None:
    """X4: an answer to the previous handshake proves nothing."""
    leadership, first = build_candidate()
    over = AFTER_STARTUP + TIMING.handshake_s
    assert [type(step) for step in leadership.tick(over)] == [ProposalTimedOut]
    (write,) = leadership.start_handshake(over, over)
    assert isinstance(write, Persist)
    leadership._durable_state.on_persisted(write.token)
    (second, _) = _list_sent(leadership.on_persisted(write.token, over))
    assert isinstance(second, Propose)
    assert second.nonce != first.nonce


def test_l1_the_winner_waits_for_its_own_guard() -> None:
    """M3: a restarted candidate's promise to itself counts like any other."""
    leadership = Leadership(TIMING, ME, VOTER_SET, build_durable_state(), (TWO, THREE), random.Random(1))
    assert leadership.start_handshake(1.0, guard_until=1.4) == ()
    assert leadership.tick(1.39) == ()
    assert any(isinstance(step, Persist) for step in leadership.tick(1.4))


def test_l1_a_voter_grants_a_higher_epoch_once_it_is_durable() -> None:
    follower = build_follower(accepted=3)
    steps = follower.on_propose(TWO, Boot(1), Propose(4, 77, VOTER_SET.hash), AFTER_STARTUP)
    assert _list_sent(steps) == [], "the promise waits inside the write (N4)"
    assert _list_sent(_write(follower._durable_state, steps)) == [Promise(4, 77, VOTER_SET.hash)]


def test_l1_retransmitted_proposal_is_promised_again_only_to_the_same_boot() -> None:
    """A lost answer costs no epoch; another boot of the same node gets no promise."""
    follower = build_follower()
    assert propose(follower, TWO, 4, AFTER_STARTUP) == [Promise(4, 77, VOTER_SET.hash)]
    assert propose(follower, TWO, 4, AFTER_STARTUP) == [Promise(4, 77, VOTER_SET.hash)]
    assert isinstance(propose(follower, TWO, 4, AFTER_STARTUP, boot=2)[0], Refuse)
    assert isinstance(propose(follower, THREE, 4, AFTER_STARTUP)[0], Refuse)


def test_l1_refusal_reports_the_accepted_epoch_and_the_leader() -> None:
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, AFTER_STARTUP)
    assert propose(follower, TWO, 9, AFTER_STARTUP + 0.01) == [Refuse(9, 77, 5, THREE, 5)]


def test_l1_refusals_do_not_end_the_handshake_but_its_deadline_does() -> None:
    """M10: only the deadline cools a candidate down."""
    leadership, proposal = build_candidate()
    leadership.on_refuse(TWO, Refuse(1, proposal.nonce, 0, -1, 0))
    leadership.on_refuse(TWO, Refuse(1, proposal.nonce, 0, -1, 0))
    assert leadership.in_handshake
    assert _list_sent(leadership.tick(AFTER_STARTUP + 0.05)), "it proposes again each 50 ms"
    assert leadership.tick(AFTER_STARTUP + 1.0) == (ProposalTimedOut(),)
    assert not leadership.in_handshake


def test_l1_second_election_win_does_not_restart_the_handshake() -> None:
    """The promises that are under way count, and the deadline stays."""
    leadership, proposal = build_candidate()
    assert leadership.start_handshake(AFTER_STARTUP + 0.5, AFTER_STARTUP + 0.5) == ()
    assert leadership._durable_state.record.accepted == proposal.epoch
    assert leadership.next_deadline() == pytest.approx(AFTER_STARTUP + TIMING.propose_every_s)
    steps = leadership.on_promise(
        TWO, Promise(proposal.epoch, proposal.nonce, VOTER_SET.hash), AFTER_STARTUP + 0.6
    )
    assert any(isinstance(step, BecameLeader) for step in steps)


@pytest.mark.parametrize("guard_s", [0.0, 0.4])
def test_l1_second_election_win_does_not_delay_the_proposal(guard_s: float) -> None:
    """The node may be waiting for its own guard, or for its own promise to be written."""
    state = build_durable_state()
    leadership = Leadership(TIMING, ME, VOTER_SET, state, (TWO, THREE), random.Random(1))
    steps = leadership.start_handshake(AFTER_STARTUP, AFTER_STARTUP + guard_s)
    assert leadership.start_handshake(AFTER_STARTUP + 0.1, AFTER_STARTUP + 0.9) == ()
    (write,) = steps or leadership.tick(AFTER_STARTUP + guard_s)
    assert isinstance(write, Persist)
    state.on_persisted(write.token)
    assert len(_list_sent(leadership.on_persisted(write.token, AFTER_STARTUP + 0.5))) == 2


def test_l1_cancelled_handshake_counts_no_promise() -> None:
    leadership, proposal = build_candidate()
    leadership.cancel_handshake()
    assert leadership.on_promise(TWO, Promise(1, proposal.nonce, VOTER_SET.hash), AFTER_STARTUP + 0.01) == ()


def test_l1_a_leader_with_its_lease_grants_nothing() -> None:
    """M1."""
    world = World(3)
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    assert leader is not None
    rival = next(peer for peer in world.peers if peer != leader)
    accepted = world.disks[leader].record.accepted
    world.forge(rival, leader, Propose(accepted + 5, 1, VoterSet.of("world", world.peers).hash))
    world.run(0.05)
    assert world.leader() == leader
    assert world.disks[leader].record.accepted == accepted


# --- L2 -----------------------------------------------------------------------------------------------


def test_l2_only_a_quorum_of_matching_promises_makes_a_leader() -> None:
    leadership, proposal = build_candidate()
    wrong = (
        (TWO, Promise(1, proposal.nonce + 1, VOTER_SET.hash)),  # another question's answer (X4)
        (TWO, Promise(2, proposal.nonce, VOTER_SET.hash)),
        (NodeId(100), Promise(1, proposal.nonce, VOTER_SET.hash)),  # not a voter
        (TWO, Promise(1, proposal.nonce, "other voters")),
    )
    for sender, promise in wrong:
        assert leadership.on_promise(sender, promise, AFTER_STARTUP) == ()
    assert leadership.on_promise(TWO, Promise(1, proposal.nonce, VOTER_SET.hash), AFTER_STARTUP) != ()
    assert leadership.phase is LeadershipPhase.LEADING


def test_l2_a_promise_after_the_deadline_is_not_counted() -> None:
    """The handshake's age is checked whenever a promise is counted."""
    leadership, proposal = build_candidate()
    assert leadership.on_promise(TWO, Promise(1, proposal.nonce, VOTER_SET.hash), AFTER_STARTUP + 1.0) == ()
    assert leadership.phase is not LeadershipPhase.LEADING


def test_l1_handshake_timeout_restarts_when_the_own_promise_is_durable() -> None:
    state = build_durable_state()
    leadership = Leadership(TIMING, ME, VOTER_SET, state, (TWO, THREE), random.Random(1))
    (write,) = leadership.start_handshake(AFTER_STARTUP, AFTER_STARTUP)
    assert isinstance(write, Persist)
    written = AFTER_STARTUP + 0.9 * TIMING.handshake_s
    state.on_persisted(write.token)
    leadership.on_persisted(write.token, written)
    assert _list_sent(leadership.tick(written + 0.5 * TIMING.handshake_s))
    assert [type(step) for step in leadership.tick(written + TIMING.handshake_s)] == [ProposalTimedOut]


def test_l2_heartbeats_carry_the_lease_length_to_every_node() -> None:
    """Heartbeats follow the configured interval and carry the lease's length, which sets all guards (L4)."""
    leadership = build_leader()
    for count in range(1, 5):
        due = AFTER_STARTUP + count * TIMING.heartbeat_s
        assert leadership.next_deadline() == pytest.approx(due)
        heartbeats = [step for step in leadership.tick(due + 1e-9) if isinstance(step, SendDatagram)]
        assert [step.to for step in heartbeats] == [TWO, THREE, NodeId(100)]
        assert {step.message for step in heartbeats} == {Heartbeat(1, count + 1, TIMING.lease_s)}


def test_l2_a_voter_that_promised_a_higher_epoch_acknowledges_no_lower_one() -> None:
    """M2."""
    follower = build_follower()
    propose(follower, TWO, 5, AFTER_STARTUP)
    assert send_heartbeat(follower, THREE, 4, AFTER_STARTUP + 0.01) == ()
    assert follower.leader is None


def test_l2_observers_follow_and_acknowledge_nothing() -> None:
    gateway = NodeId(100)
    state = DurableState(Record("c", gateway, VOTER_SET.hash, boot=1))
    follower = Follower(TIMING, gateway, VOTER_SET, state, 0.0)
    steps = follower.on_heartbeat(TWO, Boot(1), Heartbeat(3, 1, 0.4), AFTER_STARTUP)
    assert follower.leader == TWO
    assert _list_sent(_write(state, steps)) == []


# --- L3 -----------------------------------------------------------------------------------------------


def test_l3_leader_may_not_act_before_a_heartbeat_is_acknowledged() -> None:
    assert not build_leader().may_act(AFTER_STARTUP)


def test_l3_the_lease_counts_from_the_sending_of_the_acknowledged_heartbeat() -> None:
    leadership = build_leader()
    leadership.on_heartbeat_ack(TWO, HeartbeatAck(1, 1), AFTER_STARTUP)  # the sending time counts
    assert leadership.may_act(AFTER_STARTUP + 0.39)
    assert not leadership.may_act(AFTER_STARTUP + 0.4)


def test_l3_only_acknowledgements_of_voters_in_this_epoch_extend_the_lease() -> None:
    leadership = build_leader()
    leadership.on_heartbeat_ack(NodeId(100), HeartbeatAck(1, 1), AFTER_STARTUP)
    leadership.on_heartbeat_ack(TWO, HeartbeatAck(2, 1), AFTER_STARTUP)
    leadership.on_heartbeat_ack(TWO, HeartbeatAck(1, 999), AFTER_STARTUP)
    assert not leadership.may_act(AFTER_STARTUP + 0.01)


def test_l3_the_leader_itself_counts_once() -> None:
    """An acknowledgement in the leader's own name does not turn it into a quorum."""
    leadership = build_leader()
    leadership.on_heartbeat_ack(ME, HeartbeatAck(1, 1), AFTER_STARTUP)
    assert not leadership.may_act(AFTER_STARTUP + 0.01)


def test_l3_reordered_acknowledgement_does_not_shorten_the_lease() -> None:
    leadership = build_leader()
    leadership.tick(AFTER_STARTUP + TIMING.heartbeat_s)
    leadership.on_heartbeat_ack(TWO, HeartbeatAck(1, 2), AFTER_STARTUP)
    leadership.on_heartbeat_ack(TWO, HeartbeatAck(1, 1), AFTER_STARTUP)
    assert leadership.lease_until() == pytest.approx(AFTER_STARTUP + TIMING.heartbeat_s + TIMING.lease_s)


def test_l3_leader_without_its_lease_is_not_leading_and_holds_incoming_frames() -> None:
    """M11: results that come meanwhile are neither acted on nor lost (I11)."""
    world = World(3)
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    assert leader is not None
    request = world.ask("sleep 0.5 x")
    world.run(0.2)
    # Acknowledgements are lost briefly: the lease ends, but the leader does not resign yet.
    world.cut_datagrams = {(peer, leader) for peer in world.peers if peer != leader}
    world.run(0.41)
    core = world.core(leader)
    assert not core.consensus.may_act(world.now)
    assert core.snapshot(world.now).state is not State.LEADING
    world.heal()
    assert world.run_until(world.answered(request), 5)
    assert sum(world.runs.values()) == 1


def test_l3_a_paused_leader_does_nothing_stale_when_it_wakes() -> None:
    """The lease is checked at each use, not by a timer that was due long ago."""
    world = World(3)
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    assert leader is not None
    world.freeze(leader, 2.0)
    world.run(0.1)
    requests = [world.ask(f"hello {i}") for i in range(3)]
    assert world.run_until(world.answered(*requests), 10)
    world.run(3)
    assert world.settled()
    assert world.leader() != leader
    assert all(world.runs[world.answers[r].job] == 1 for r in requests)


# --- L4 -----------------------------------------------------------------------------------------------


def test_l4_voter_promises_nothing_during_its_guard() -> None:
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, AFTER_STARTUP)
    follower.abandon_leader("its channel broke")
    assert propose(follower, TWO, 6, AFTER_STARTUP + 0.42) == []
    steps = follower.tick(AFTER_STARTUP + TIMING.guard_s)
    assert _list_sent(_write(follower._durable_state, steps)) == [Promise(6, 77, VOTER_SET.hash)]


@pytest.mark.parametrize("follows", [False, True])
def test_l4_early_proposal_is_processed_when_the_guard_ends(follows: bool) -> None:
    """While a voter follows a leader, only that leader's proposal waits, in the startup guard."""
    follower = build_follower()
    if follows:
        send_heartbeat(follower, TWO, 1, 0.1)
    assert propose(follower, TWO, 6, 0.1) == []
    assert follower.next_deadline() == follower.guard_until
    steps = follower.tick(follower.guard_until)
    assert _list_sent(_write(follower._durable_state, steps)) == [Promise(6, 77, VOTER_SET.hash)]


def test_l4_guard_outlasts_the_lease_that_the_heartbeat_carries() -> None:
    """A voter waits for as long as a leader with a longer lease may act by a slower clock."""
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, AFTER_STARTUP, lease_s=0.5)
    follower.abandon_leader("its channel broke")
    end = AFTER_STARTUP + 0.5 * (1 + TIMING.drift) / (1 - TIMING.drift)
    assert propose(follower, TWO, 6, end - 0.001) == []
    steps = follower.tick(end)
    assert _list_sent(_write(follower._durable_state, steps)) == [Promise(6, 77, VOTER_SET.hash)]


def test_l4_a_shorter_lease_of_the_next_leader_shortens_no_guard() -> None:
    """The previous leader may still hold its longer lease."""
    follower = build_follower()
    long = TIMING.follower_timeout_s
    send_heartbeat(follower, TWO, 1, AFTER_STARTUP, lease_s=long)
    send_heartbeat(follower, THREE, 2, AFTER_STARTUP + 0.001)
    assert follower.guard_until >= AFTER_STARTUP + long * (1 + TIMING.drift) / (1 - TIMING.drift)


def test_l4_voter_promises_nothing_during_its_startup_guard() -> None:
    """A voter that restarted has forgotten whom it acknowledged last."""
    follower = build_follower()
    assert propose(follower, TWO, 1, 0.1) == []
    assert propose(follower, TWO, 1, TIMING.guard_s) != []


def test_l4_a_following_voter_refuses_every_proposal_but_its_own_leaders() -> None:
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, AFTER_STARTUP)
    assert isinstance(propose(follower, TWO, 6, AFTER_STARTUP + 0.01)[0], Refuse)
    assert propose(follower, THREE, 6, AFTER_STARTUP + 0.01) == [Promise(6, 77, VOTER_SET.hash)]


@pytest.mark.exhaustive
def test_l4_a_broken_channel_never_shortens_the_guard() -> None:
    """M4: channels are reset while the leader is alive and its lease valid: nobody else leads meanwhile."""
    for seed in range(20):
        world = World(3, seed=seed)
        assert world.run_until(world.settled, 5)
        leader = world.leader()
        assert leader is not None
        others = [peer for peer in world.peers if peer != leader]
        world.cut_datagrams = {(leader, other) for other in others}  # its datagrams are lost
        for link in list(world.connections.values()):
            if link.open and link.listener == leader:
                world._break(link, "reset")
        world.run(0.36)
        world.heal()
        world.run(2)  # World asserts at every event that at most one node may act
        assert world.settled()


def test_l4_follower_timeout_starts_with_the_first_heartbeat() -> None:
    """The death of a winner before its first lease would otherwise never be noticed."""
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, AFTER_STARTUP)
    assert follower.leader == THREE
    follower.tick(AFTER_STARTUP + TIMING.follower_timeout_s)
    assert follower.leader is None


# --- L5 -----------------------------------------------------------------------------------------------


def test_l5_leader_resigns_after_a_follower_timeout_without_its_lease() -> None:
    leadership = build_leader()
    leadership.on_heartbeat_ack(TWO, HeartbeatAck(1, 1), AFTER_STARTUP)
    end = AFTER_STARTUP + TIMING.lease_s + TIMING.follower_timeout_s
    assert not any(isinstance(step, LostLeadership) for step in leadership.tick(end - 0.01))
    steps = leadership.tick(end + 0.01)
    assert isinstance(steps[0], LostLeadership), "it stops acting before anybody hears of it"
    assert {type(message) for message in _list_sent(steps)} == {Resign}


def test_l5_resign_voids_every_heartbeat_of_its_epoch_whenever_it_arrives() -> None:
    """M8: RESIGN overtakes the last heartbeat."""
    follower = build_follower()
    follower.on_resign(THREE, Resign(5), AFTER_STARTUP)
    assert send_heartbeat(follower, THREE, 5, AFTER_STARTUP + 0.01) == ()
    assert follower.leader is None
    send_heartbeat(follower, THREE, 6, AFTER_STARTUP + 0.02)
    assert follower.leader == THREE


def test_l5_resign_ends_the_guard_for_exactly_that_leader_and_epoch() -> None:
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, AFTER_STARTUP)
    follower.on_resign(TWO, Resign(5), AFTER_STARTUP + 0.01)
    follower.on_resign(THREE, Resign(4), AFTER_STARTUP + 0.01)
    assert follower.guard_until > AFTER_STARTUP + 0.4
    follower.on_resign(THREE, Resign(5), AFTER_STARTUP + 0.02)
    assert propose(follower, TWO, 6, AFTER_STARTUP + 0.03) == [Promise(6, 77, VOTER_SET.hash)]


def test_l5_late_resignation_does_not_affect_the_next_epoch() -> None:
    """The same node leads again."""
    follower = build_follower()
    send_heartbeat(follower, TWO, 2, AFTER_STARTUP)
    assert follower.on_resign(TWO, Resign(1), AFTER_STARTUP + 0.01) == ()
    assert follower.leader == TWO
    assert follower.epoch == 2


def test_l5_resignation_does_not_end_the_startup_guard() -> None:
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, 0.1)
    follower.on_resign(THREE, Resign(5), 0.2)
    assert propose(follower, TWO, 6, 0.3) == []


def test_l5_a_planned_hand_over_serves_within_300_ms() -> None:
    """W10, and the stopping leader is not elected again."""
    world = World(5)
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    assert leader is not None
    before = world.now
    world.stop(leader)
    assert world.run_until(lambda: world.leader() not in {None, leader}, 0.3)
    assert world.now - before < 0.3
    assert world.run_until(lambda: leader in world.stopped, 2)


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(5))
def test_l5_leader_renews_its_epoch_above_a_voters_accepted_one(seed: int) -> None:
    """M7: otherwise the voter would stay LOOKING for ever; the leader leads on within milliseconds."""
    world = World(3, seed=seed)
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    assert leader is not None
    cut = next(peer for peer in world.peers if peer != leader)
    world.crash(cut)
    disk = world.disks[cut]
    disk.record = msgspec.structs.replace(disk.record, accepted=7, promised_node=cut, promised_boot=1)
    world.start(cut)
    assert world.run_until(world.settled, 2)
    assert world.leader() == leader
    assert world.core(leader).consensus.leadership.epoch == 8


def test_l5_a_higher_leaders_own_heartbeat_ends_leadership_and_is_followed() -> None:
    """A heartbeat of the leader's own epoch, or of a node without a vote, does not depose it."""
    world, leader = settled(3)
    rival = followers_of(world)[0]
    world.sent.clear()
    world.forge(rival, leader, Heartbeat(1, 99, TIMING.lease_s))
    world.forge(world.gateways[0], leader, Heartbeat(5, 99, TIMING.lease_s))
    world.run(0.01)
    assert world.leader() == leader
    assert Resign(1) not in list_sent_by(world, leader)
    world.forge(rival, leader, Heartbeat(5, 99, TIMING.lease_s))
    world.run(0.01)
    assert world.leader() is None
    sent = list_sent_by(world, leader)
    assert Resign(1) in sent
    assert HeartbeatAck(5, 99) in sent[sent.index(Resign(1)) :]


def claim_epoch(world: World, node: NodeId, claim: str, epoch: int) -> None:
    """Let the node tell the leader on its channel that this epoch is established, whether true or not."""
    channel = world.core(node).work.find_channel_to(leader_of(world))
    assert channel is not None
    voter_set = VoterSet.of(world.cluster, world.peers)
    handshake = Handshake(world.cluster, node, world.role(node), "same", voter_set)
    hello = handshake.build_hello(
        boot=world.incarnations[node].boot, epoch=epoch, slots=2, java="", running=(), kept=(), draining=False
    )
    world._send_frame(node, channel, Fenced(epoch) if claim == "FENCED" else hello)


@pytest.mark.parametrize("claim", ["HELLO", "FENCED"])
def test_l5_a_voter_that_proves_a_higher_established_epoch_deposes_the_leader(claim: str) -> None:
    """The claim is believed, and the next epoch is above it. An epoch that is not higher proves nothing."""
    world, leader = settled(3)
    world.run(0.3)  # everybody has its channel
    voter = followers_of(world)[0]
    world.sent.clear()
    for epoch in (0, 1):
        claim_epoch(world, voter, claim, epoch)
    world.run(0.1)
    assert Resign(1) not in list_sent_by(world, leader)
    claim_epoch(world, voter, claim, 6)
    world.run(0.01)
    assert Resign(1) in list_sent_by(world, leader)
    assert world.run_until(world.settled, 2)
    assert epoch_of(world) > 6
    assert world.run_until(world.answered(world.ask("and work goes on")), 5)


@pytest.mark.exhaustive
@pytest.mark.parametrize("claim", ["HELLO", "FENCED"])
@pytest.mark.parametrize("role", ["gateway", "worker"])
def test_l5_epoch_reported_by_a_non_voter_deposes_no_leader(role: str, claim: str) -> None:
    """The certificate of a worker or gateway gives no say in elections, not even on a channel (E3)."""
    world, leader = settled(3)
    joined = NodeId(50)
    world.join(joined)
    assert world.run_until(lambda: world.core(joined).work.snapshot().welcomed, 20)
    claim_epoch(world, joined if role == "worker" else world.gateways[0], claim, 6)
    world.run(2)
    assert world.settled()
    assert leader_of(world) == leader
    assert epoch_of(world) == 1
    assert Resign(1) not in list_sent_by(world, leader)
    assert world.core(leader).work.snapshot().refused == 1
    assert world.run_until(world.answered(world.ask("and work goes on")), 5)


# --- L6, L7 -------------------------------------------------------------------------------------------


def test_l6_follower_accepts_only_one_leader_for_an_epoch() -> None:
    follower = build_follower()
    send_heartbeat(follower, THREE, 5, AFTER_STARTUP)
    follower.abandon_leader("test")
    assert send_heartbeat(follower, TWO, 5, AFTER_STARTUP + 0.01) == ()
    assert follower.leader is None


def test_e6_heartbeat_of_a_non_voter_is_ignored() -> None:
    follower = build_follower()
    assert send_heartbeat(follower, NodeId(100), 1, AFTER_STARTUP) == ()
    assert follower.leader is None
    assert follower._durable_state.record.fence_epoch == 0


def test_l6_the_fence_survives_a_crash() -> None:
    world = World(3)
    assert world.run_until(world.settled, 5)
    world.run(0.1)
    follower = next(peer for peer in world.peers if peer != world.leader())
    epoch = world.disks[follower].record.fence_epoch
    world.crash(follower)
    world.start(follower)
    assert epoch == 1
    assert world.core(follower)._durable_state.record.fence_epoch == epoch


def test_l7_a_killed_leader_is_replaced_at_the_guards_end() -> None:
    """The broken channel is a hint: voters are LOOKING at once, and wait for the guard only."""
    for seed in range(10):
        world = World(5, seed=seed)
        assert world.run_until(world.settled, 5)
        world.run(1.0)  # the channels, whose breaking is the hint, are open
        leader = world.leader()
        assert leader is not None
        world.crash(leader)
        assert world.run_until(world.has_leader, TIMING.guard_s + 0.1)


def test_l7_silent_leader_is_replaced_after_the_follower_timeout() -> None:
    world = World(5)
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    assert leader is not None
    world.partition([leader], [n for n in [*world.peers, *world.gateways] if n != leader])
    assert world.run_until(lambda: world.leader() not in {None, leader}, 1.2)


@pytest.mark.exhaustive
def test_l7_failure_in_gossip_ends_following_but_not_the_guard() -> None:
    """The timeouts are so long here that gossip notices first; that is a hint, like a broken channel."""
    timing = TimingSettings(lease_s=3.0, guard_s=3.3, follower_timeout_s=6.0)
    world, leader = settled(3, timing=timing)
    world.sent.clear()
    world.run(0.5)
    began = world.now
    world.partition([leader], followers_of(world) + world.gateways)
    assert world.run_until(lambda: world.leader() not in {None, leader}, timing.follower_timeout_s)
    for peer in [peer for peer in world.peers if peer != leader]:
        sent = [(s.at, s.message) for s in world.sent if s.sender == peer]
        looked = min(at for at, m in sent if isinstance(m, Notification) and m.state is State.LOOKING)
        acknowledged = max(at for at, m in sent if isinstance(m, HeartbeatAck) and m.epoch == 1)
        promised = min(at for at, m in sent if isinstance(m, Promise | Propose))
        assert began + 2 < looked < began + 3
        assert promised >= acknowledged + timing.guard_s


@pytest.mark.exhaustive
def test_l7_a_follower_cut_only_from_the_leader_deposes_nobody() -> None:
    """The follower claims nothing, disturbs nobody, and follows again when the link is back."""
    world = World(5)
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    assert leader is not None
    isolated = next(peer for peer in world.peers if peer != leader)
    world.cut = {(leader, isolated), (isolated, leader)}
    world.run(10)
    assert world.leader() == leader
    assert world.core(isolated).snapshot(world.now).leader is None
    world.heal()
    assert world.run_until(world.settled, 2)
    assert world.leader() == leader


def test_l7_without_a_quorum_nobody_leads_and_clients_are_told_so() -> None:
    """W11: clients get the reason within the queue timeout, and the cluster serves again by itself."""
    world = World(3)
    assert world.run_until(world.settled, 5)
    world.crash(first := world.peers[0])
    world.crash(other := world.peers[1])
    world.run(2)
    assert world.leader() is None
    request = world.ask("hello")
    assert world.run_until(world.answered(request), 10.5)
    refusal = world.answers[request].result
    assert isinstance(refusal, Refusal)
    assert "no quorum: 1 of 3 peers" in refusal.message
    world.start(first)
    world.start(other)
    assert world.run_until(world.settled, 3)
    request = world.ask("hello again")
    assert world.run_until(world.answered(request), 2)
    assert isinstance(world.answers[request].result, JobResult)


@pytest.mark.exhaustive
def test_two_leaders_in_a_row_die_and_every_client_gets_one_answer() -> None:
    world = World(5)
    assert world.run_until(world.settled, 5)
    requests = [world.ask(f"sleep 3 {i}") for i in range(4)]
    world.run(0.2)
    for _ in range(2):
        leader = world.leader()
        assert leader is not None
        world.crash(leader)
        assert world.run_until(world.has_leader, 2)
    assert world.run_until(world.answered(*requests), 15)
    assert all(isinstance(world.answers[request].result, JobResult) for request in requests)


def test_aligned_heartbeats_are_due_at_multiples_of_their_period_also_after_a_late_one() -> None:
    period_s = TIMING.heartbeat_s
    now = 1000.5 * period_s
    leadership, proposal = build_candidate(now, aligned=True)
    leadership.on_promise(TWO, Promise(1, proposal.nonce, VOTER_SET.hash), now)
    assert leadership.next_deadline() == 1001 * period_s
    assert _list_sent(leadership.tick(1001.3 * period_s))
    assert leadership.next_deadline() == 1002 * period_s
