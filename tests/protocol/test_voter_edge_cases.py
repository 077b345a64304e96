"""A voter's promises and acknowledgements, in orders of events that no scenario has (N4, N5, L1-L6)."""

from __future__ import annotations

import math

import pytest

from cluster.core.durable_state import DurableState
from cluster.core.effects import Persist
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import NO_EPOCH, Boot, Epoch, NodeId, State
from cluster.wire.messages import (
    Heartbeat,
    HeartbeatAck,
    Notification,
    Probe,
    ProbeReply,
    Promise,
    Propose,
    Refuse,
    Resign,
)
from tests.support.core.voter import ME, THREE, TIMING, TWO, VOTERS, Voter

NONCE = 77


def build_proposal(epoch: int) -> Propose:
    return Propose(Epoch(epoch), NONCE, VOTERS.hash)


def build_heartbeat(epoch: int, seq: int = 1, lease_s: float = TIMING.lease_s) -> Heartbeat:
    return Heartbeat(Epoch(epoch), seq, lease_s)


def start_voter(**record: object) -> Voter:
    """Return a voter long after its start, when no guard runs any more."""
    voter = Voter(**record)
    voter.run_until(2 * TIMING.guard_s)
    voter.sent.clear()
    return voter


def regain_vote(voter: Voter, leader: NodeId = TWO, epoch: int = 5, higher: int = 5) -> None:
    """Let the voter observe until it regains its vote.

    `leader` answers its probes, and the other voter says that it accepted epoch `higher`.
    """
    (other,) = {TWO, THREE} - {leader}
    seq = 1000
    while voter.core.rejoin.lacks_vote:
        assert voter.now < 2 * TIMING.rejoin_s
        seq += 1
        voter.receive(leader, build_heartbeat(epoch, seq))
        voter.sent.clear()
        voter.run_until(voter.now + TIMING.resend_s)
        for probe in voter.list_sent(Probe)[:1]:
            assert isinstance(probe, Probe)
            voter.receive(other, ProbeReply(probe.nonce, Epoch(higher), NO_EPOCH, VOTERS.hash))
            voter.receive(leader, ProbeReply(probe.nonce, Epoch(epoch), Epoch(epoch), VOTERS.hash))
    voter.sent.clear()


def test_n5_voter_without_its_vote_ignores_proposals() -> None:
    voter = start_voter(may_vote=False)
    voter.receive(TWO, build_proposal(5))
    voter.run_until(voter.now + 2 * TIMING.guard_s)
    assert not voter.list_sent(Promise)
    assert not voter.list_sent(Refuse)
    assert not [effect for effect in voter.effects if isinstance(effect, Persist)]


def test_n4_no_heartbeat_is_acknowledged_before_the_fence_is_durable() -> None:
    """Later heartbeats of a leader that is followed already are not acknowledged before that either."""
    voter = start_voter()
    voter.disk = "waits"
    for seq in (1, 2, 3):
        voter.receive(TWO, build_heartbeat(1, seq))
    assert not voter.list_sent(HeartbeatAck)
    voter.disk = "works"
    for write in voter.writes:
        voter.write(write)
    voter.receive(TWO, build_heartbeat(1, 4))
    assert [ack.seq for ack in voter.list_sent(HeartbeatAck) if isinstance(ack, HeartbeatAck)] == [1, 4]


def test_n4_returning_follower_acknowledges_nothing_before_the_fence_is_durable() -> None:
    """The voter follows this leader a second time; the fence of the first time is not yet on disk."""
    voter = start_voter()
    voter.disk = "waits"
    voter.receive(TWO, build_heartbeat(1))
    voter.perform(voter.core.abandon_leader(TWO, "its channel broke"))
    voter.receive(TWO, build_heartbeat(1, 2))
    assert voter.core.follower.leader == TWO
    assert not voter.list_sent(HeartbeatAck)
    voter.disk = "works"
    for write in voter.writes:
        voter.write(write)
    assert [ack.seq for ack in voter.list_sent(HeartbeatAck) if isinstance(ack, HeartbeatAck)] == [1, 2]


def test_n5_voter_acknowledges_nothing_before_its_gained_vote_is_durable() -> None:
    """A crash in between would leave a node without a vote that had been counted as a voter (N4)."""
    voter = start_voter(may_vote=False)
    voter.receive(TWO, build_heartbeat(5))
    voter.disk = "waits"
    regain_vote(voter)
    assert voter.durable_state.record.may_vote
    for seq in (2001, 2002):
        voter.receive(TWO, build_heartbeat(5, seq))
    assert voter.core.state is State.OBSERVING
    assert not voter.list_sent(HeartbeatAck)
    voter.disk = "works"
    for write in voter.writes:
        voter.write(write)
    voter.receive(TWO, build_heartbeat(5, 2003))
    assert [ack.seq for ack in voter.list_sent(HeartbeatAck) if isinstance(ack, HeartbeatAck)] == [2003]


def test_n5_the_epoch_with_which_a_vote_is_gained_is_promised_to_nobody() -> None:
    """Not even the leader followed meanwhile gets a promise: another may have had it before the loss."""
    voter = start_voter(may_vote=False)
    regain_vote(voter, epoch=5, higher=9)
    assert voter.durable_state.record.may_vote is True
    assert voter.durable_state.record.accepted == 9
    voter.perform(voter.core.abandon_leader(TWO, "its channel broke"))
    voter.receive(TWO, build_proposal(9))
    voter.run_until(voter.now + 2 * TIMING.guard_s)
    assert not voter.list_sent(Promise)
    assert voter.list_sent(Refuse)


def test_n5_e6_voter_without_its_vote_sends_no_notification() -> None:
    """The node does not tell others which leader it follows: only voters do that."""
    voter = start_voter(may_vote=False)
    voter.receive_votes()
    voter.receive(TWO, build_heartbeat(1))
    voter.receive_votes()
    voter.run_until(voter.now + TIMING.follower_timeout_s / 2)
    assert voter.core.follower.leader == TWO
    assert not voter.list_sent(Notification)


@pytest.mark.parametrize("lease_s", [0.0, -1.0, 1.01 * TIMING.follower_timeout_s, 1e9, math.inf, math.nan])
def test_l3_heartbeat_with_an_invalid_lease_length_is_ignored(lease_s: float) -> None:
    """A follower's guard would last for as long as such a lease (L4)."""
    voter = start_voter()
    voter.receive(TWO, build_heartbeat(1, lease_s=lease_s))
    assert voter.core.follower.leader is None
    assert not voter.list_sent(HeartbeatAck)


def test_l1_refusal_reports_the_accepted_epoch_on_disk() -> None:
    """N4: an epoch that a crash may still lose is told to nobody."""
    voter = start_voter()
    voter.disk = "waits"
    voter.receive(TWO, build_proposal(5))
    voter.receive(THREE, build_proposal(4))
    assert [message.accepted for message in voter.list_sent(Refuse) if isinstance(message, Refuse)] == [0]


def test_l6_follower_switches_to_the_leader_of_a_higher_epoch() -> None:
    voter = start_voter()
    voter.receive(TWO, build_heartbeat(1))
    voter.receive(THREE, build_heartbeat(2))
    assert voter.core.follower.leader == THREE
    assert voter.core.follower.epoch == 2
    voter.receive(TWO, build_heartbeat(1, 2))
    assert voter.core.follower.leader == THREE


def test_l1_expired_pending_proposal_is_not_answered() -> None:
    voter = Voter()
    voter.receive(THREE, build_proposal(9))
    seq = 0
    while voter.now < TIMING.handshake_s:
        seq += 1
        voter.receive(TWO, build_heartbeat(1, seq))
        voter.run_until(voter.now + TIMING.heartbeat_s)
    voter.run_until(voter.now + 2 * TIMING.follower_timeout_s)
    assert not voter.list_sent(Promise)
    assert not voter.list_sent(Refuse)


def test_l4_leaders_proposal_does_not_end_the_startup_guard() -> None:
    voter = Voter()
    voter.receive(TWO, build_heartbeat(1))
    voter.receive(TWO, build_proposal(2))
    voter.run_until(TIMING.guard_s - 0.02)
    assert not voter.list_sent(Promise)
    voter.run_until(TIMING.guard_s + 0.02)
    assert voter.list_sent(Promise)


def test_l5_resignation_is_sent_three_times_to_every_node() -> None:
    voter = start_voter()
    voter.become_leader()
    voter.perform(voter.core.stop("stopping"))
    assert len(voter.list_sent(Resign)) == 2
    voter.run_until(voter.now + 10 * TIMING.heartbeat_s)
    assert len(voter.list_sent(Resign)) == 3 * 2


def test_l5_a_leader_whose_renewal_nobody_promises_resigns() -> None:
    voter = start_voter()
    voter.become_leader()
    voter.receive_votes(accepted=voter.core.leadership.epoch + 3)
    assert not voter.list_resignations()
    while not voter.list_resignations():
        assert not voter.core.may_act(voter.now)
        voter.run_until(voter.now + 0.05)
    assert [loss.reason for loss in voter.list_resignations()] == ["the renewal was not promised in time"]


def test_n4_a_candidate_whose_disk_fails_gives_up_at_once() -> None:
    voter = start_voter()
    voter.disk = "fails"
    while not voter.core.leadership.handshakes:
        voter.receive_votes()
        voter.run_until(voter.now + 0.05)
    assert not voter.core.leadership.in_handshake
    assert not voter.list_sent(Propose)


def test_l1_candidate_that_promises_another_cancels_its_handshake() -> None:
    voter = start_voter()
    own_proposal = voter.win_election()
    voter.receive(THREE, build_proposal(own_proposal.epoch + 1))
    assert voter.list_sent(Promise)
    voter.receive_promise(own_proposal)
    assert not voter.core.leadership.leading


def test_n5_a_vote_is_not_gained_while_the_disk_is_broken() -> None:
    voter = start_voter(may_vote=False)
    voter.disk = "fails"
    voter.receive(TWO, build_heartbeat(1))
    assert voter.durable_state.is_broken
    voter.run_until(voter.now + 2 * TIMING.resend_s)
    probe = voter.list_sent(Probe)[-1]
    assert isinstance(probe, Probe)
    for other in (TWO, THREE):
        voter.receive(other, ProbeReply(probe.nonce, Epoch(0), Epoch(0), VOTERS.hash))
    assert not [e for e in voter.effects if isinstance(e, Persist) and e.record.may_vote]


def test_n1_a_probe_of_another_list_of_voters_is_not_answered() -> None:
    voter = start_voter()
    voter.receive(TWO, Probe(NONCE, VoterSet.of("d", (ME, TWO, THREE)).hash))
    assert not voter.list_sent(ProbeReply)
    voter.receive(TWO, Probe(NONCE, VOTERS.hash))
    assert voter.list_sent(ProbeReply)


def test_n4_probe_reply_reports_the_accepted_epoch_on_disk() -> None:
    voter = start_voter()
    voter.disk = "waits"
    voter.receive(TWO, build_proposal(5))
    voter.receive(THREE, Probe(NONCE, VOTERS.hash))
    assert [
        message.accepted for message in voter.list_sent(ProbeReply) if isinstance(message, ProbeReply)
    ] == [0]


def test_n4_disk_stays_broken_until_the_last_pending_write_succeeds() -> None:
    durable_state = DurableState(Record("c", ME, VOTERS.hash, boot=1, may_vote=True))
    lost, first, last = (durable_state.accept(Epoch(number), TWO, Boot(1)) for number in (1, 2, 3))
    durable_state.on_persist_failed(lost.token, 0.0)
    durable_state.on_persisted(first.token)
    assert durable_state.is_broken
    durable_state.on_persisted(last.token)
    assert not durable_state.is_broken


def test_l1_refusal_of_a_non_voter_raises_no_epoch() -> None:
    """E3: a node without a vote is never counted."""
    voter = start_voter()
    for sender in (NodeId(9), TWO):
        voter.receive(sender, Refuse(Epoch(1), NONCE, Epoch(700 if sender == 9 else 70), -1, NO_EPOCH))
    assert voter.win_election().epoch == 71


def test_n4_retransmitted_proposal_is_not_promised_before_the_write_ends() -> None:
    voter = start_voter()
    voter.disk = "waits"
    for _ in range(3):
        voter.receive(TWO, build_proposal(5))
    assert not voter.list_sent(Promise)
    voter.disk = "works"
    for write in voter.writes:
        voter.write(write)
    assert voter.list_sent(Promise)


def test_l7_follower_keeps_its_leader_when_another_node_fails() -> None:
    voter = start_voter()
    voter.receive(TWO, build_heartbeat(1))
    voter.perform(voter.core.abandon_leader(THREE, "its channel broke"))
    assert voter.core.follower.leader == TWO
    voter.perform(voter.core.abandon_leader(TWO, "its channel broke"))
    assert voter.core.follower.leader is None
