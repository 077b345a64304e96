"""Rule N5 (b): how long, and how well, a voter without its record must hear a leader before it votes."""

from __future__ import annotations

import random
from collections.abc import Callable

import pytest

from cluster.config import TimingSettings
from cluster.core.consensus.rejoin import Rejoin
from cluster.core.durable_state import DurableState
from cluster.core.effects import Persist, SendDatagram
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import NodeId
from cluster.wire.messages import Probe, ProbeReply
from tests.support.world import World

VOTERS = VoterSet.of("c", [NodeId(1), NodeId(2), NodeId(3)])
LEADER = NodeId(3)
LONG_S = 40.0


def votes_at(
    reaches: Callable[[float], bool],
    late: Callable[[float], float] = lambda _at: 0.001,
    echoed: Callable[[int], int] = lambda nonce: nonce,
    epoch: Callable[[float], int] = lambda _at: 5,
    sender: NodeId = LEADER,
    voters: str = VOTERS.hash,
) -> float:
    """Return the time at which node 1 gains its vote, 0 if never.

    Args:
        reaches: whether the leader's answer to a probe sent at this time arrives.
        late: the delay of that answer, in seconds.
        echoed: the nonce in the answer to a probe with this nonce.
        epoch: the epoch that the leader led when the probe was sent.
        sender: the node that answers.
        voters: the hash of that node's voter list.
    """
    durable_state = DurableState(Record("c", 1, VOTERS.hash, boot=1, may_vote=False))
    core = Rejoin(TimingSettings(), NodeId(1), VOTERS, durable_state, random.Random(1), 0.0)
    now, coming = 0.0, list[tuple[float, ProbeReply]]()
    while now < LONG_S:
        coming.sort(key=lambda answer: answer[0])
        due = core.next_deadline()
        if due is not None and (not coming or due <= coming[0][0]):
            now, steps = due, core.tick(due)
        elif coming:
            now, answer = coming.pop(0)
            steps = core.on_probe_reply(sender, answer, now)
        else:
            break
        for step in steps:
            if isinstance(step, Persist):
                return now
            if (
                isinstance(step, SendDatagram)
                and isinstance(step.message, Probe)
                and step.to == LEADER
                and reaches(now)
            ):
                leads = epoch(now)
                answer = ProbeReply(echoed(step.message.nonce), leads, leads, voters)
                coming.append((now + late(now), answer))
    return 0.0


def test_n5_a_leader_that_answers_all_the_time_is_enough_after_ten_seconds() -> None:
    assert 10.0 <= votes_at(lambda _at: True) < 10.5


def test_n5_a_leader_that_was_heard_once_is_not_enough() -> None:
    """Silence proves nothing: the majority may follow another leader by now.

    Before it lost its record, this voter may have promised this very epoch to that leader (M6).
    """
    assert votes_at(lambda at: at < 0.05) == 0
    assert votes_at(lambda at: at < 9.5) == 0


def test_n5_after_a_gap_of_f_the_ten_seconds_begin_anew() -> None:
    assert votes_at(lambda at: not 6.0 <= at < 6.65) >= 16.6
    assert votes_at(lambda at: not 9.9 <= at < 12.0) >= 22.0
    assert votes_at(lambda at: not 6.0 <= at < 6.35) < 10.5


def test_n5_answers_that_were_long_under_way_tell_of_when_they_were_asked_for() -> None:
    """A flood of old answers must not prove that the leader is there now (X4)."""
    assert votes_at(lambda at: at < 5.0, late=lambda at: 2 * at) == 0
    assert votes_at(lambda at: 4.0 <= at < 9.9, late=lambda _at: 5.0) == 0


def test_n5_only_answers_to_its_own_fresh_questions_count() -> None:
    """X4: a repeated old answer, to this incarnation or an earlier one, proves nothing."""
    assert votes_at(lambda _at: True, echoed=lambda nonce: nonce + 1) == 0
    asked: list[int] = []

    def those_of_five_seconds(nonce: int) -> int:
        asked.append(nonce)
        return asked[:50][-1]

    assert votes_at(lambda _at: True, echoed=those_of_five_seconds) == 0
    assert len(asked) > 100, "the last of them came again and again"


def test_n5_the_ten_seconds_are_of_one_epoch() -> None:
    """Between two epochs of one leader another node may have led, with a promise of this voter."""
    assert votes_at(lambda _at: True, epoch=lambda at: 5 if at < 6.0 else 6) >= 16.0


def test_n5_the_ten_seconds_begin_when_the_first_answer_has_arrived() -> None:
    """A late answer proves that the node led at some time since the question, perhaps only at the end."""
    late = votes_at(lambda at: at < 0.05 or at > 4.9, late=lambda at: 5.0 if at < 0.05 else 0.001)
    assert late >= 15.0
    less_than_f = votes_at(lambda at: at < 0.05 or at > 0.45, late=lambda at: 0.5 if at < 0.05 else 0.001)
    assert less_than_f >= 10.5


def test_n5_an_answer_that_was_overtaken_takes_nothing_away() -> None:
    """An overtaken answer is no gap: a later question has been answered already."""
    assert votes_at(lambda _at: True, late=lambda at: 3.0 if 3.0 <= at < 3.2 else 0.001) < 10.5


def test_n5_a_leader_all_of_whose_answers_take_longer_than_f_is_heard_without_a_gap() -> None:
    """Gaps are measured between the times at which the answered questions were sent."""
    late = 1.5 * TimingSettings().follower_timeout_s
    assert 10.0 + late <= votes_at(lambda _at: True, late=lambda _at: late) < 10.5 + 2 * late


def test_n5_the_highest_epoch_heard_is_no_lower_for_an_answer_that_was_overtaken() -> None:
    """A voter's accepted epoch never goes back (I3)."""
    durable_state = DurableState(Record("c", 1, VOTERS.hash, boot=1, may_vote=False))
    core = Rejoin(TimingSettings(), NodeId(1), VOTERS, durable_state, random.Random(1), 0.0)
    asked: list[int] = []
    while core.lacks_vote:
        now = core.next_deadline()
        assert now is not None
        assert now < LONG_S
        for step in core.tick(now):
            if isinstance(step, SendDatagram) and isinstance(step.message, Probe):
                if step.to == LEADER:
                    core.on_probe_reply(LEADER, ProbeReply(step.message.nonce, 5, 5, VOTERS.hash), now)
                    continue
                asked.append(step.message.nonce)
                if len(asked) == 2:
                    core.on_probe_reply(step.to, ProbeReply(asked[1], 9, 0, VOTERS.hash), now)
                    core.on_probe_reply(step.to, ProbeReply(asked[0], 7, 0, VOTERS.hash), now)
    assert (durable_state.record.may_vote, durable_state.record.accepted) == (True, 9)


def test_n5_n1_only_a_voter_of_the_same_list_is_heard_as_the_leader() -> None:
    assert votes_at(lambda _at: True, sender=NodeId(100)) == 0
    assert votes_at(lambda _at: True, voters=VoterSet.of("d", VOTERS.voters).hash) == 0


@pytest.mark.parametrize("voters", [VOTERS.hash, VoterSet.of("d", VOTERS.voters).hash])
def test_n5_n1_that_every_voter_is_new_is_believed_of_those_of_the_same_list(voters: str) -> None:
    durable_state = DurableState(Record("c", 1, VOTERS.hash, boot=1, may_vote=False))
    core = Rejoin(TimingSettings(), NodeId(1), VOTERS, durable_state, random.Random(1), 0.0)
    for step in core.tick(0.0):
        assert isinstance(step, SendDatagram)
        assert isinstance(step.message, Probe)
        core.on_probe_reply(step.to, ProbeReply(step.message.nonce, 0, 0, voters), 0.001)
    assert durable_state.record.may_vote == (voters == VOTERS.hash)


@pytest.mark.parametrize("seed", range(1, 6))
def test_m6_who_heard_the_old_leader_once_and_then_nobody_promises_nothing_twice(seed: int) -> None:
    """N5: node 2 promises epoch 2 to node 3 and loses its disk while node 5 still has its lease of epoch 1.

    Node 2 hears node 5 once more, is cut off for longer than the ten seconds, and is then asked for epoch 2
    by nodes 4 and 5. `World` itself checks that an epoch has one leader.
    """
    two, five = NodeId(2), NodeId(5)
    world = World(5, seed=seed)
    assert world.run_until(world.settled, 5)
    assert world.leader() == five
    world.run(1.2)
    world.cut_datagrams |= between((2, 3), (4, 5))
    world.run(0.9)
    beats = world.core(five).consensus.leadership._acked_sent_at
    acknowledged = beats[NodeId(1)]
    assert world.run_until(lambda: beats[NodeId(1)] > acknowledged, 0.2)
    world.cut_datagrams |= between((1,), (4, 5))
    for link in list(world.connections.values()):
        if link.open and set(link.ends) == {1, 5}:
            world._break(link, "reset")
    assert world.run_until(lambda: world.disks[two].record.accepted == 2, 0.4)
    world.run(0.003)  # the promise arrives
    world.crash(two)
    world.disks[two].record = world.fresh_record(two, may_vote=False)
    world.cut_datagrams -= between((2,), (4, 5))
    world.run(0.02)
    world.start(two)
    rejoin = world.core(two).consensus.rejoin
    assert world.run_until(lambda: rejoin._leader is not None, 0.3), "5 is heard once"
    world.cut |= between((2,), (1, 3, 4, 5, 100)) | between((4, 5), (1, 3))
    world.run(15)
    assert not world.disks[two].record.may_vote
    world.cut -= between((2,), (4, 5))
    world.run(5)


def between(some: tuple[int, ...], others: tuple[int, ...]) -> set[tuple[NodeId, NodeId]]:
    """Both directions of each pair."""
    pairs = [(NodeId(one), NodeId(other)) for one in some for other in others]
    return {*pairs, *((other, one) for one, other in pairs)}
