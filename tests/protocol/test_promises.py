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
from tests.support.scenarios import cut_both, followers_of, said_by, settled
from tests.support.voter import ME, THREE, TIMING, TWO, VOTERS, Voter
from tests.support.world import World


def test_n4_l5_a_leader_resigns_at_the_storage_error_not_when_its_lease_is_over() -> None:
    """A leader writes when it renews itself; here that write fails while its lease would still last."""
    voter = Voter()
    voter.establish()
    voter.disk = "fails"
    voter.note(accepted=voter.core.leadership.epoch + 3)
    assert voter.lost()
    assert voter.sayings(Resign)
    assert not voter.core.leadership.leading


def test_n4_a_voter_whose_disk_is_broken_promises_nothing_and_says_so_at_once() -> None:
    """The next write might succeed, but no promise may depend on it until that is known."""
    voter = Voter()
    voter.until(5)
    voter.disk = "fails"
    voter.hear(TWO, Propose(3, 77, VOTERS.hash))
    accepted, voter.disk = voter.durable_state.record.accepted, "waits"
    voter.hear(TWO, Propose(9, 78, VOTERS.hash))
    assert voter.durable_state.record.accepted == accepted
    assert [m for m in voter.sayings(Refuse) if isinstance(m, Refuse) and m.epoch == 9]


def test_l5_a_leader_that_renews_itself_does_not_act_meanwhile() -> None:
    """The lease belongs to the old epoch, whose voters may have promised another node by now."""
    voter = Voter()
    voter.establish()
    voter.disk = "waits"
    voter.note(accepted=voter.core.leadership.epoch + 3)
    assert voter.core.leadership.leading
    assert not voter.core.may_act(voter.now)
    assert voter.core.get_known_leader(voter.now)[0] is None


def test_i11_e6_a_leader_that_renews_itself_names_no_leader_in_a_ballot() -> None:
    """Not even the voter whose notification caused the renewal is told of a leader."""
    voter = Voter()
    voter.establish()
    voter.disk = "waits"
    voter.said.clear()
    voter.note()
    voter.note(accepted=voter.core.leadership.epoch + 3)
    voter.note()
    answers = [said for said in voter.sayings(Notification) if isinstance(said, Notification)]
    assert [(said.leader, said.epoch) for said in answers] == 2 * [(ME, 1)] + 4 * [(-1, 0)]


def test_l5_what_a_voter_that_follows_has_accepted_disturbs_no_leader() -> None:
    """A follower has a leader; only a LOOKING voter could stay without one for ever."""
    voter = Voter()
    voter.establish()
    epoch = voter.core.leadership.epoch
    voter.note(accepted=epoch + 3, state=State.FOLLOWING)
    assert voter.core.may_act(voter.now)
    assert voter.core.leadership.epoch == voter.durable_state.record.accepted == epoch


def test_l5_without_its_lease_a_higher_accepted_epoch_makes_it_resign() -> None:
    """The leader could not renew itself: a quorum no longer hears it."""
    voter = Voter()
    voter.establish()
    voter.until(voter.now + TIMING.lease_s + 0.05)
    assert voter.core.leadership.leading
    assert not voter.core.may_act(voter.now)
    voter.note(accepted=voter.core.leadership.epoch + 3)
    assert voter.lost()
    assert not voter.core.leadership.leading


@pytest.mark.parametrize("holds", [True, False])
def test_l5_who_has_accepted_the_leaders_own_epoch_disturbs_no_leader(holds: bool) -> None:
    """A voter that just lost its leader has accepted no other epoch; the leader may hold its lease or not."""
    voter = Voter()
    voter.establish()
    if not holds:
        voter.until(voter.now + TIMING.lease_s + 0.05)
    epoch, writes = voter.core.leadership.epoch, [e for e in voter.effects if isinstance(e, Persist)]
    voter.note(accepted=epoch)
    assert not voter.lost()
    assert voter.core.may_act(voter.now) == holds
    assert [e for e in voter.effects if isinstance(e, Persist)] == writes


def test_n1_l5_what_a_voter_of_another_list_has_accepted_disturbs_no_leader() -> None:
    voter = Voter()
    voter.establish()
    epoch = voter.core.leadership.epoch
    voter.note(accepted=epoch + 3, voters="another")
    assert not voter.lost()
    assert voter.core.may_act(voter.now)
    assert voter.core.leadership.epoch == voter.durable_state.record.accepted == epoch


def test_n1_l5_what_who_has_no_vote_has_accepted_disturbs_no_leader() -> None:
    voter = Voter()
    voter.establish()
    epoch = voter.core.leadership.epoch
    word = voter.core.election.build_notification(State.LOOKING)
    voter.hear(NodeId(100), replace(word, accepted=epoch + 3))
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
    voter.establish()
    voter.until(voter.now + TIMING.lease_s + 0.05)
    assert not voter.core.may_act(voter.now)
    voter.hear(sender, Propose(voter.core.leadership.epoch + higher, 77, voters))
    assert not voter.lost()
    assert voter.core.leadership.leading
    assert not voter.sayings(Promise)


def test_n1_who_is_no_voter_any_longer_does_not_vote_whatever_its_record_says() -> None:
    """The node was a voter until the list was changed with `init --voters`."""
    old = Record("c", NodeId(100), VOTERS.hash, boot=1, may_vote=True)
    core = Consensus(TIMING, NodeId(100), VOTERS, DurableState(old), (), random.Random(1), 0.0)
    beat = DatagramArrived(TWO, Boot(1), 1, Heartbeat(1, 1, TIMING.lease_s))
    assert core.apply_state_change(10.0) == ()
    steps = core.on_datagram(beat, 10.0)
    assert core.follower.leader == TWO
    assert core.state is State.OBSERVING
    writes = [step for step in steps if isinstance(step, Persist)]
    assert [then for write in writes for then in write.then] == []
    assert not [step for step in steps if isinstance(step, SendDatagram)]


def test_l1_the_epoch_is_above_every_one_that_a_refusal_told_of() -> None:
    voter = Voter()
    proposal = voter.propose()
    voter.hear(TWO, Refuse(proposal.epoch, proposal.nonce, 41, -1, 0))
    while voter.core.leadership.in_handshake:
        voter.until(voter.now + 0.05)
    voter.said.clear()
    assert voter.propose().epoch == 42


def test_l1_the_epoch_is_above_every_one_that_a_ballot_told_of() -> None:
    """An epoch still counts when its voter no longer votes for this node, or names a lower one later."""
    voter = Voter()
    voter.note(accepted=41)
    voter.note(accepted=7)
    assert voter.propose().epoch == 42


def test_l1_who_promises_another_at_the_end_of_its_guard_proposes_itself_no_more() -> None:
    """The other node's proposal had waited for the guard, as this voter's own had (L4)."""
    voter = Voter()
    while not voter.core.leadership.in_handshake:
        voter.note()
        voter.until(voter.now + 0.05)
    voter.hear(TWO, Propose(5, 77, VOTERS.hash))
    assert not voter.sayings(Promise)
    voter.until(voter.core.follower.guard_until + 0.02)
    assert voter.sayings(Promise)
    assert not voter.sayings(Propose)


def test_l1_who_follows_another_in_its_handshake_is_made_no_leader_by_later_promises() -> None:
    """The promises were under way when the candidate heard a leader; it may follow either epoch."""
    world = World(3)
    assert world.run_until(lambda: any(isinstance(sent.message, Propose) for sent in world.sent), 3)
    candidate = world.sent[-1].sender
    leader, other = [peer for peer in world.peers if peer != candidate]
    proposal = world.sent[-1].message
    assert isinstance(proposal, Propose)
    cut_both(world, candidate, leader, other)

    def hears(sender: NodeId, sequence: int, message: Datagram) -> None:
        boot = world.incarnations[sender].boot
        world.feed(candidate, DatagramArrived(sender, boot, sequence, message))

    hears(leader, 10_001, Heartbeat(proposal.epoch + 1, 1, TIMING.lease_s))
    world.run(0.01)
    world.sent.clear()
    for sequence, sender in enumerate((leader, other), 10_002):
        hears(sender, sequence, Promise(proposal.epoch, proposal.nonce, proposal.voters))
    world.run(TIMING.follower_timeout_s / 2)
    assert not [said for said in said_by(world, candidate) if isinstance(said, Heartbeat | Propose)]
    assert world.core(candidate).snapshot(world.now).leader == leader


def test_l1_who_leads_by_the_end_of_its_guard_has_forgotten_what_waited_for_it() -> None:
    """The loop is late: the guard's end is seen only after the handshake is won."""
    voter = Voter()
    voter.now = 0.40
    voter.hear(TWO, Propose(9, 77, VOTERS.hash))
    assert not voter.sayings(Promise)
    for voter.now in (0.41, 0.47):
        voter.note()
    proposal = voter.sayings(Propose)[-1]
    assert isinstance(proposal, Propose)
    voter.hear(THREE, Promise(proposal.epoch, proposal.nonce, VOTERS.hash))
    voter.acknowledge()
    voter.until(0.5)
    assert voter.core.may_act(voter.now)
    assert not voter.sayings(Promise)
    assert voter.durable_state.record.accepted == proposal.epoch


def test_l5_each_of_the_epochs_that_a_node_resigned_is_void() -> None:
    voter = Voter()
    for epoch in (5, 6):
        voter.hear(TWO, Resign(epoch))
    for epoch in (5, 6):
        voter.hear(TWO, Heartbeat(epoch, 1, TIMING.lease_s))
        assert voter.core.follower.leader is None
    voter.hear(TWO, Heartbeat(7, 1, TIMING.lease_s))
    assert voter.core.follower.leader == TWO


def test_l7_a_leader_below_the_accepted_epoch_is_told_of_only_while_it_is_heard() -> None:
    voter = Voter(accepted=9)
    voter.hear(TWO, Heartbeat(5, 1, TIMING.lease_s))
    assert voter.core.follower.find_stale_leader(voter.now) == (TWO, 5)
    voter.until(TIMING.follower_timeout_s + 0.1)
    assert voter.core.follower.find_stale_leader(voter.now) is None


def test_n6_one_heartbeat_far_above_ends_no_leadership() -> None:
    voter = Voter()
    voter.establish()
    voter.hear(THREE, Heartbeat(2**40, 1, TIMING.lease_s))
    assert voter.core.may_act(voter.now)


@pytest.mark.parametrize("seconds", [8, 11])
def test_n6_what_a_voter_says_for_long_of_what_it_accepted_counts_for_what_it_leads(seconds: int) -> None:
    """A voter sends notifications before it leads: a node that heard them for long follows it at once."""
    voter = Voter()
    far = MAX_EPOCH_JUMP + 5
    for second in range(seconds + 1):
        voter.until(float(second))
        voter.note(accepted=far, vote=TWO)
    voter.hear(TWO, Heartbeat(far, 1, TIMING.lease_s))
    assert (voter.core.follower.leader == TWO) == (seconds >= TIMING.rejoin_s)


def test_l1_who_promises_another_as_its_leader_resigns_proposes_itself_no_more() -> None:
    """The RESIGN ends the guard, for which the other's proposal and this voter's own had waited (L4, L5)."""
    voter = Voter()
    voter.until(5)
    voter.hear(TWO, Heartbeat(1, 1, TIMING.lease_s))
    voter.perform(voter.core.abandon_leader(TWO, "its channel broke"))
    voter.perform(voter.core.apply_state_change(voter.now))
    while not voter.core.leadership.in_handshake:
        voter.note()
        voter.until(voter.now + 0.01)
    voter.hear(THREE, Propose(7, 77, VOTERS.hash))
    assert not voter.sayings(Promise)
    voter.hear(TWO, Resign(1))
    assert voter.sayings(Promise)
    voter.until(voter.now + 1)
    assert not voter.sayings(Propose)


def test_l3_a_leader_that_resigns_closes_the_channels_that_others_dialled() -> None:
    """The nodes that dialled learn of it at once, and send everything again to the next leader."""
    world, acting = settled(3)
    world.run(1)
    others = [link for link in world.connections.values() if link.listener == acting and link.open]
    assert others
    world.stop(acting)
    world.run(0.05)
    assert not [link for link in others if link.open and acting in world.incarnations]


def test_l3_a_leader_without_its_lease_holds_no_more_than_it_is_set_to() -> None:
    """A node whose frame finds no room has its channel closed, and sends the frame again."""
    world, acting = settled(3, work=replace(WorkSettings(), held_max=6))
    world.run(1)
    world.cut_datagrams = {(follower, acting) for follower in followers_of(world)}
    assert world.run_until(lambda: world.leader() is None, 0.6)
    for number in range(40):
        world.ask(f"hello {number}")
    world.run(0.05)
    assert world.core(acting).work._lease_gate.scheduler is not None
    assert len(world.core(acting).work._lease_gate) <= 8  # closings of channels are held in addition


@pytest.mark.parametrize(("told", "kept"), [(9, 9), (2**60, 5)])
def test_n5_the_vote_is_gained_with_the_highest_epoch_heard(told: int, kept: int) -> None:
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
                    step.message.nonce, told if higher else 5, 0 if higher else 5, VOTERS.hash
                )
                core.on_probe_reply(step.to, answer, now)
    assert (durable_state.record.accepted, durable_state.record.may_vote) == (kept, True)
    assert now >= 10


def test_n5_a_leader_without_its_lease_answers_no_probe_as_one() -> None:
    """Such a leader may be the old one in a partition; its epoch tells nothing of later promises."""
    voter = Voter()
    voter.establish()
    voter.hear(TWO, Probe(1, VOTERS.hash))
    voter.until(voter.now + TIMING.lease_s + 0.05)
    assert voter.core.leadership.leading
    voter.hear(TWO, Probe(2, VOTERS.hash))
    leads = [message.leading_epoch for message in voter.said if isinstance(message, ProbeReply)]
    assert leads == [voter.core.leadership.epoch, 0]


@pytest.mark.parametrize("above", [MAX_EPOCH_JUMP, MAX_EPOCH_JUMP + 1])
def test_n6_a_proposal_of_an_epoch_far_above_is_promised_to_nobody(above: int) -> None:
    voter = Voter()
    voter.until(5)
    voter.hear(TWO, Propose(above, 77, VOTERS.hash))
    assert (voter.durable_state.record.accepted == above) == (above <= MAX_EPOCH_JUMP)
