"""Parts of rules that no scenario tests alone, as another rule would hide their absence (L1-L5, N4-N6)."""

from __future__ import annotations

import random

import pytest
from msgspec.structs import replace

from cluster.config import WorkSettings
from cluster.core.consensus.consensus import Consensus
from cluster.core.consensus.rejoin import Rejoin
from cluster.core.durable_state import DurableState
from cluster.core.effects import Persist, SendDatagram
from cluster.core.events import DatagramArrived
from cluster.core.record import Record
from cluster.ids import MAX_EPOCH_JUMP, Boot, NodeId, State
from cluster.wire.messages import (
    Datagram,
    Heartbeat,
    Notification,
    Probe,
    ProbeReply,
    Promise,
    Propose,
    Refuse,
    Resign,
)
from tests.support.core.scenarios import cut_both, followers_of, list_sent_by, settled
from tests.support.core.voter import ME, THREE, TIMING, TWO, VOTERS, Voter
from tests.support.core.world import World


def test_n4_l5_a_leader_resigns_at_the_storage_error_not_when_its_lease_is_over() -> None:
    """A leader writes when it renews its epoch; here that write fails while its lease would still last."""
    voter = Voter()
    voter.become_leader()
    voter.disk = "fails"
    voter.receive_votes(accepted=voter.core.leadership.epoch + 3)
    assert voter.list_resignations()
    assert voter.list_sent(Resign)
    assert not voter.core.leadership.leading


def test_n4_voter_with_a_broken_disk_refuses_at_once() -> None:
    """The next write might succeed, but no promise may depend on it until that is known."""
    voter = Voter()
    voter.run_until(5)
    voter.disk = "fails"
    voter.receive(TWO, Propose(3, 77, VOTERS.hash))
    accepted = voter.durable_state.record.accepted
    voter.disk = "waits"
    voter.receive(TWO, Propose(9, 78, VOTERS.hash))
    assert voter.durable_state.record.accepted == accepted
    assert [m for m in voter.list_sent(Refuse) if isinstance(m, Refuse) and m.epoch == 9]


def test_l5_leader_does_not_act_during_an_epoch_renewal() -> None:
    """The lease belongs to the old epoch, whose voters may have promised another node by now."""
    voter = Voter()
    voter.become_leader()
    voter.disk = "waits"
    voter.receive_votes(accepted=voter.core.leadership.epoch + 3)
    assert voter.core.leadership.leading
    assert not voter.core.may_act(voter.now)
    assert voter.core.get_known_leader(voter.now)[0] is None


def test_i11_e6_leader_names_no_leader_in_notifications_during_an_epoch_renewal() -> None:
    """Not even the voter whose notification caused the renewal is told of a leader."""
    voter = Voter()
    voter.become_leader()
    voter.disk = "waits"
    voter.sent.clear()
    voter.receive_votes()
    voter.receive_votes(accepted=voter.core.leadership.epoch + 3)
    voter.receive_votes()
    answers = [message for message in voter.list_sent(Notification) if isinstance(message, Notification)]
    assert [(message.leader, message.epoch) for message in answers] == 2 * [(ME, 1)] + 4 * [(-1, 0)]


def test_l5_higher_accepted_epoch_of_a_follower_causes_no_renewal() -> None:
    """A follower has a leader; only a LOOKING voter could stay without one for ever."""
    voter = Voter()
    voter.become_leader()
    epoch = voter.core.leadership.epoch
    voter.receive_votes(accepted=epoch + 3, state=State.FOLLOWING)
    assert voter.core.may_act(voter.now)
    assert voter.core.leadership.epoch == voter.durable_state.record.accepted == epoch


def test_l5_leader_without_its_lease_resigns_for_a_higher_accepted_epoch() -> None:
    """The leader could not renew its epoch: a quorum no longer hears it."""
    voter = Voter()
    voter.become_leader()
    voter.run_until(voter.now + TIMING.lease_s + 0.05)
    assert voter.core.leadership.leading
    assert not voter.core.may_act(voter.now)
    voter.receive_votes(accepted=voter.core.leadership.epoch + 3)
    assert voter.list_resignations()
    assert not voter.core.leadership.leading


@pytest.mark.parametrize("has_lease", [True, False])
def test_l5_looking_voter_in_the_leaders_epoch_causes_no_renewal(has_lease: bool) -> None:
    """A voter that just lost its leader has accepted no other epoch; the leader may hold its lease or not."""
    voter = Voter()
    voter.become_leader()
    if not has_lease:
        voter.run_until(voter.now + TIMING.lease_s + 0.05)
    epoch = voter.core.leadership.epoch
    writes = [e for e in voter.effects if isinstance(e, Persist)]
    voter.receive_votes(accepted=epoch)
    assert not voter.list_resignations()
    assert voter.core.may_act(voter.now) == has_lease
    assert [e for e in voter.effects if isinstance(e, Persist)] == writes


def test_n1_l5_accepted_epoch_from_another_voter_list_causes_no_renewal() -> None:
    voter = Voter()
    voter.become_leader()
    epoch = voter.core.leadership.epoch
    voter.receive_votes(accepted=epoch + 3, voters="another")
    assert not voter.list_resignations()
    assert voter.core.may_act(voter.now)
    assert voter.core.leadership.epoch == voter.durable_state.record.accepted == epoch


def test_n1_l5_accepted_epoch_of_a_non_voter_causes_no_renewal() -> None:
    voter = Voter()
    voter.become_leader()
    epoch = voter.core.leadership.epoch
    notification = voter.core.election.build_notification(State.LOOKING)
    voter.receive(NodeId(100), replace(notification, accepted=epoch + 3))
    assert voter.core.may_act(voter.now)
    assert voter.core.leadership.epoch == voter.durable_state.record.accepted == epoch


@pytest.mark.parametrize(
    ("sender", "higher", "voters"),
    [(TWO, 3, "another"), (NodeId(100), 3, VOTERS.hash), (TWO, 0, VOTERS.hash)],
    ids=["of another list", "of no voter", "of no higher epoch"],
)
def test_l1_a_leader_without_its_lease_resigns_for_no_proposal_that_it_could_not_grant(
    sender: NodeId, higher: int, voters: str
) -> None:
    voter = Voter()
    voter.become_leader()
    voter.run_until(voter.now + TIMING.lease_s + 0.05)
    assert not voter.core.may_act(voter.now)
    voter.receive(sender, Propose(voter.core.leadership.epoch + higher, 77, voters))
    assert not voter.list_resignations()
    assert voter.core.leadership.leading
    assert not voter.list_sent(Promise)


def test_n1_former_voter_does_not_vote_despite_its_record() -> None:
    """The node was a voter until the list was changed with `init --voters`."""
    old = Record("c", NodeId(100), VOTERS.hash, boot=1, may_vote=True)
    core = Consensus(TIMING, NodeId(100), VOTERS, DurableState(old), (), random.Random(1), 0.0)
    heartbeat = DatagramArrived(TWO, Boot(1), 1, Heartbeat(1, 1, TIMING.lease_s))
    assert core.apply_state_change(10.0) == ()
    steps = core.on_datagram(heartbeat, 10.0)
    assert core.follower.leader == TWO
    assert core.state is State.OBSERVING
    writes = [step for step in steps if isinstance(step, Persist)]
    assert [then for write in writes for then in write.then] == []
    assert not [step for step in steps if isinstance(step, SendDatagram)]


def test_l1_proposed_epoch_is_above_those_in_refusals() -> None:
    voter = Voter()
    proposal = voter.win_election()
    voter.receive(TWO, Refuse(proposal.epoch, proposal.nonce, 41, -1, 0))
    while voter.core.leadership.in_handshake:
        voter.run_until(voter.now + 0.05)
    voter.sent.clear()
    assert voter.win_election().epoch == 42


def test_l1_proposed_epoch_is_above_those_in_notifications() -> None:
    """An epoch still counts when its voter no longer votes for this node, or names a lower one later."""
    voter = Voter()
    voter.receive_votes(accepted=41)
    voter.receive_votes(accepted=7)
    assert voter.win_election().epoch == 42


def test_l1_candidate_that_promises_another_after_its_guard_does_not_propose() -> None:
    """The other node's proposal had waited for the guard, as this voter's own had (L4)."""
    voter = Voter()
    while not voter.core.leadership.in_handshake:
        voter.receive_votes()
        voter.run_until(voter.now + 0.05)
    voter.receive(TWO, Propose(5, 77, VOTERS.hash))
    assert not voter.list_sent(Promise)
    voter.run_until(voter.core.follower.guard_until + 0.02)
    assert voter.list_sent(Promise)
    assert not voter.list_sent(Propose)


def test_l1_candidate_that_follows_another_ignores_later_promises() -> None:
    """The promises were under way when the candidate heard a leader; it may follow either epoch."""
    world = World(3)
    assert world.run_until(lambda: any(isinstance(sent.message, Propose) for sent in world.sent), 3)
    candidate = world.sent[-1].sender
    leader, other = [peer for peer in world.peers if peer != candidate]
    proposal = world.sent[-1].message
    assert isinstance(proposal, Propose)
    cut_both(world, candidate, leader, other)

    def deliver(sender: NodeId, sequence: int, message: Datagram) -> None:
        boot = world.incarnations[sender].boot
        world.feed(candidate, DatagramArrived(sender, boot, sequence, message))

    deliver(leader, 10_001, Heartbeat(proposal.epoch + 1, 1, TIMING.lease_s))
    world.run(0.01)
    world.sent.clear()
    for sequence, sender in enumerate((leader, other), 10_002):
        deliver(sender, sequence, Promise(proposal.epoch, proposal.nonce, proposal.voters))
    world.run(TIMING.follower_timeout_s / 2)
    assert not [
        message for message in list_sent_by(world, candidate) if isinstance(message, Heartbeat | Propose)
    ]
    assert world.core(candidate).snapshot(world.now).leader == leader


def test_l1_new_leader_drops_its_pending_proposal() -> None:
    """The loop is late: the guard's end is seen only after the handshake is won."""
    voter = Voter()
    voter.now = 0.40
    voter.receive(TWO, Propose(9, 77, VOTERS.hash))
    assert not voter.list_sent(Promise)
    for voter.now in (0.41, 0.47):
        voter.receive_votes()
    proposal = voter.list_sent(Propose)[-1]
    assert isinstance(proposal, Propose)
    voter.receive(THREE, Promise(proposal.epoch, proposal.nonce, VOTERS.hash))
    voter.receive_ack()
    voter.run_until(0.5)
    assert voter.core.may_act(voter.now)
    assert not voter.list_sent(Promise)
    assert voter.durable_state.record.accepted == proposal.epoch


def test_l5_heartbeats_of_every_resigned_epoch_are_ignored() -> None:
    voter = Voter()
    for epoch in (5, 6):
        voter.receive(TWO, Resign(epoch))
    for epoch in (5, 6):
        voter.receive(TWO, Heartbeat(epoch, 1, TIMING.lease_s))
        assert voter.core.follower.leader is None
    voter.receive(TWO, Heartbeat(7, 1, TIMING.lease_s))
    assert voter.core.follower.leader == TWO


def test_l7_stale_leader_is_reported_only_while_its_heartbeats_arrive() -> None:
    voter = Voter(accepted=9)
    voter.receive(TWO, Heartbeat(5, 1, TIMING.lease_s))
    assert voter.core.follower.find_stale_leader(voter.now) == (TWO, 5)
    voter.run_until(TIMING.follower_timeout_s + 0.1)
    assert voter.core.follower.find_stale_leader(voter.now) is None


def test_n6_one_heartbeat_far_above_ends_no_leadership() -> None:
    voter = Voter()
    voter.become_leader()
    voter.receive(THREE, Heartbeat(2**40, 1, TIMING.lease_s))
    assert voter.core.may_act(voter.now)


@pytest.mark.parametrize("seconds", [8, 11])
def test_n6_far_epoch_is_followed_after_long_notifications_of_it(seconds: int) -> None:
    """A voter sends notifications before it leads: a node that heard them for long follows it at once."""
    voter = Voter()
    far = MAX_EPOCH_JUMP + 5
    for second in range(seconds + 1):
        voter.run_until(float(second))
        voter.receive_votes(accepted=far, vote=TWO)
    voter.receive(TWO, Heartbeat(far, 1, TIMING.lease_s))
    assert (voter.core.follower.leader == TWO) == (seconds >= TIMING.rejoin_s)


def test_l1_candidate_that_promises_another_after_a_resignation_does_not_propose() -> None:
    """The RESIGN ends the guard, for which the other's proposal and this voter's own had waited (L4, L5)."""
    voter = Voter()
    voter.run_until(5)
    voter.receive(TWO, Heartbeat(1, 1, TIMING.lease_s))
    voter.perform(voter.core.abandon_leader(TWO, "its channel broke"))
    voter.perform(voter.core.apply_state_change(voter.now))
    while not voter.core.leadership.in_handshake:
        voter.receive_votes()
        voter.run_until(voter.now + 0.01)
    voter.receive(THREE, Propose(7, 77, VOTERS.hash))
    assert not voter.list_sent(Promise)
    voter.receive(TWO, Resign(1))
    assert voter.list_sent(Promise)
    voter.run_until(voter.now + 1)
    assert not voter.list_sent(Propose)


def test_l3_a_leader_that_resigns_closes_the_channels_that_others_dialled() -> None:
    """The nodes that dialled learn of it at once, and send everything again to the next leader."""
    world, leader = settled(3)
    world.run(1)
    others = [link for link in world.connections.values() if link.listener == leader and link.open]
    assert others
    world.stop(leader)
    world.run(0.05)
    assert not [link for link in others if link.open and leader in world.incarnations]


def test_l3_leader_without_its_lease_holds_a_limited_number_of_frames() -> None:
    """A node whose frame finds no room has its channel closed, and sends the frame again."""
    world, leader = settled(3, work=replace(WorkSettings(), held_max=6))
    world.run(1)
    world.cut_datagrams = {(follower, leader) for follower in followers_of(world)}
    assert world.run_until(lambda: world.leader() is None, 0.6)
    for number in range(40):
        world.ask(f"hello {number}")
    world.run(0.05)
    assert world.core(leader).work._lease_gate.scheduler is not None
    assert len(world.core(leader).work._lease_gate) <= 8  # closings of channels are held in addition


@pytest.mark.parametrize(("reported", "kept"), [(9, 9), (2**60, 5)])
def test_n5_the_vote_is_gained_with_the_highest_epoch_heard(reported: int, kept: int) -> None:
    """The epoch promised before the loss may be as high as any voter's, but it was not absurd (N6)."""
    durable_state = DurableState(Record("c", ME, VOTERS.hash, boot=1, may_vote=False))
    core = Rejoin(TIMING, ME, VOTERS, durable_state, random.Random(1), 0.0)
    now = 0.0
    while durable_state.record.accepted == 0 and now < 20:
        due = core.next_deadline()
        assert due is not None
        now = due
        for step in core.tick(now):
            if isinstance(step, SendDatagram) and isinstance(step.message, Probe):
                higher = step.to == TWO
                answer = ProbeReply(
                    step.message.nonce, reported if higher else 5, 0 if higher else 5, VOTERS.hash
                )
                core.on_probe_reply(step.to, answer, now)
    assert durable_state.record.accepted == kept
    assert durable_state.record.may_vote is True
    assert now >= 10


def test_n5_leader_without_its_lease_reports_no_epoch_in_probe_replies() -> None:
    """Such a leader may be the old one in a partition; its epoch tells nothing of later promises."""
    voter = Voter()
    voter.become_leader()
    voter.receive(TWO, Probe(1, VOTERS.hash))
    voter.run_until(voter.now + TIMING.lease_s + 0.05)
    assert voter.core.leadership.leading
    voter.receive(TWO, Probe(2, VOTERS.hash))
    leads = [message.leading_epoch for message in voter.sent if isinstance(message, ProbeReply)]
    assert leads == [voter.core.leadership.epoch, 0]


@pytest.mark.parametrize("above", [MAX_EPOCH_JUMP, MAX_EPOCH_JUMP + 1])
def test_n6_a_proposal_of_an_epoch_far_above_is_promised_to_nobody(above: int) -> None:
    voter = Voter()
    voter.run_until(5)
    voter.receive(TWO, Propose(above, 77, VOTERS.hash))
    assert (voter.durable_state.record.accepted == above) == (above <= MAX_EPOCH_JUMP)
