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
from tests.support.core.world import World

VOTERS = VoterSet.of("c", [NodeId(1), NodeId(2), NodeId(3)])
LEADER = NodeId(3)
LONG_S = 40.0


def measure_time_to_vote(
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
    rejoin = Rejoin(TimingSettings(), NodeId(1), VOTERS, durable_state, random.Random(1), 0.0)
    now = 0.0
    in_flight = list[tuple[float, ProbeReply]]()
    while now < LONG_S:
        in_flight.sort(key=lambda answer: answer[0])
        due = rejoin.next_deadline()
        if due is not None and (not in_flight or due <= in_flight[0][0]):
            now = due
            steps = rejoin.tick(due)
        elif in_flight:
            now, answer = in_flight.pop(0)
            steps = rejoin.on_probe_reply(sender, answer, now)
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
                in_flight.append((now + late(now), answer))
    return 0.0


def test_n5_vote_is_gained_after_ten_seconds_of_replies_from_the_leader() -> None:
    assert 10.0 <= measure_time_to_vote(lambda _at: True) < 10.5


def test_n5_a_leader_that_was_heard_once_is_not_enough() -> None:
    """Silence proves nothing: the majority may follow another leader by now.

    Before it lost its record, this voter may have promised this very epoch to that leader (M6).
    """
    assert measure_time_to_vote(lambda at: at < 0.05) == 0
    assert measure_time_to_vote(lambda at: at < 9.5) == 0


def test_n5_gap_of_a_follower_timeout_restarts_the_wait() -> None:
    assert measure_time_to_vote(lambda at: not 6.0 <= at < 6.65) >= 16.6
    assert measure_time_to_vote(lambda at: not 9.9 <= at < 12.0) >= 22.0
    assert measure_time_to_vote(lambda at: not 6.0 <= at < 6.35) < 10.5


def test_n5_delayed_replies_count_for_the_time_of_their_probe() -> None:
    """A flood of old answers must not prove that the leader is there now (X4)."""
    assert measure_time_to_vote(lambda at: at < 5.0, late=lambda at: 2 * at) == 0
    assert measure_time_to_vote(lambda at: 4.0 <= at < 9.9, late=lambda _at: 5.0) == 0


def test_n5_only_replies_to_recent_nonces_count() -> None:
    """X4: a repeated old answer, to this boot or an earlier one, proves nothing."""
    assert measure_time_to_vote(lambda _at: True, echoed=lambda nonce: nonce + 1) == 0
    nonces: list[int] = []

    def echo_old_nonce(nonce: int) -> int:
        nonces.append(nonce)
        return nonces[:50][-1]

    assert measure_time_to_vote(lambda _at: True, echoed=echo_old_nonce) == 0
    assert len(nonces) > 100, "the last of them came again and again"


def test_n5_new_epoch_restarts_the_wait() -> None:
    """Between two epochs of one leader another node may have led, with a promise of this voter."""
    assert measure_time_to_vote(lambda _at: True, epoch=lambda at: 5 if at < 6.0 else 6) >= 16.0


def test_n5_wait_starts_when_the_first_reply_arrives() -> None:
    """A late answer proves that the node led at some time since the question, perhaps only at the end."""
    late = measure_time_to_vote(lambda at: at < 0.05 or at > 4.9, late=lambda at: 5.0 if at < 0.05 else 0.001)
    assert late >= 15.0
    less_than_f = measure_time_to_vote(
        lambda at: at < 0.05 or at > 0.45, late=lambda at: 0.5 if at < 0.05 else 0.001
    )
    assert less_than_f >= 10.5


def test_n5_reordered_reply_is_no_gap() -> None:
    """An overtaken answer is no gap: a later question has been answered already."""
    assert measure_time_to_vote(lambda _at: True, late=lambda at: 3.0 if 3.0 <= at < 3.2 else 0.001) < 10.5


def test_n5_constantly_slow_replies_are_no_gap() -> None:
    """Gaps are measured between the times at which the answered questions were sent."""
    late = 1.5 * TimingSettings().follower_timeout_s
    assert 10.0 + late <= measure_time_to_vote(lambda _at: True, late=lambda _at: late) < 10.5 + 2 * late


def test_n5_reordered_reply_does_not_lower_the_highest_epoch() -> None:
    """A voter's accepted epoch never goes back (I3)."""
    durable_state = DurableState(Record("c", 1, VOTERS.hash, boot=1, may_vote=False))
    rejoin = Rejoin(TimingSettings(), NodeId(1), VOTERS, durable_state, random.Random(1), 0.0)
    nonces: list[int] = []
    while rejoin.lacks_vote:
        now = rejoin.next_deadline()
        assert now is not None
        assert now < LONG_S
        for step in rejoin.tick(now):
            if isinstance(step, SendDatagram) and isinstance(step.message, Probe):
                if step.to == LEADER:
                    rejoin.on_probe_reply(LEADER, ProbeReply(step.message.nonce, 5, 5, VOTERS.hash), now)
                    continue
                nonces.append(step.message.nonce)
                if len(nonces) == 2:
                    rejoin.on_probe_reply(step.to, ProbeReply(nonces[1], 9, 0, VOTERS.hash), now)
                    rejoin.on_probe_reply(step.to, ProbeReply(nonces[0], 7, 0, VOTERS.hash), now)
    assert durable_state.record.may_vote is True
    assert durable_state.record.accepted == 9


def test_n5_n1_only_a_voter_with_the_same_list_counts_as_the_leader() -> None:
    assert measure_time_to_vote(lambda _at: True, sender=NodeId(100)) == 0
    assert measure_time_to_vote(lambda _at: True, voters=VoterSet.of("d", VOTERS.voters).hash) == 0


@pytest.mark.parametrize("voters", [VOTERS.hash, VoterSet.of("d", VOTERS.voters).hash])
def test_n5_n1_only_voters_with_the_same_list_prove_a_new_cluster(voters: str) -> None:
    durable_state = DurableState(Record("c", 1, VOTERS.hash, boot=1, may_vote=False))
    rejoin = Rejoin(TimingSettings(), NodeId(1), VOTERS, durable_state, random.Random(1), 0.0)
    for step in rejoin.tick(0.0):
        assert isinstance(step, SendDatagram)
        assert isinstance(step.message, Probe)
        rejoin.on_probe_reply(step.to, ProbeReply(step.message.nonce, 0, 0, voters), 0.001)
    assert durable_state.record.may_vote == (voters == VOTERS.hash)


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(1, 6))
def test_m6_isolated_voter_with_a_lost_disk_promises_no_epoch_twice(seed: int) -> None:
    """N5: node 2 promises epoch 2 to node 3 and loses its disk while node 5 still has its lease of epoch 1.

    Node 2 hears node 5 once more, is cut off for longer than the ten seconds, and is then asked for epoch 2
    by nodes 4 and 5. `World` itself checks that an epoch has one leader.
    """
    two = NodeId(2)
    five = NodeId(5)
    world = World(5, seed=seed)
    assert world.run_until(world.settled, 5)
    assert world.leader() == five
    world.run(1.2)
    world.cut_datagrams |= list_directions((2, 3), (4, 5))
    world.run(0.9)
    acked_sent_at = world.core(five).consensus.leadership._acked_sent_at
    acknowledged = acked_sent_at[NodeId(1)]
    assert world.run_until(lambda: acked_sent_at[NodeId(1)] > acknowledged, 0.2)
    world.cut_datagrams |= list_directions((1,), (4, 5))
    for link in list(world.connections.values()):
        if link.open and set(link.ends) == {1, 5}:
            world._break(link, "reset")
    assert world.run_until(lambda: world.disks[two].record.accepted == 2, 0.4)
    world.run(0.003)  # the promise arrives
    world.crash(two)
    world.disks[two].record = world.fresh_record(two, may_vote=False)
    world.cut_datagrams -= list_directions((2,), (4, 5))
    world.run(0.02)
    world.start(two)
    rejoin = world.core(two).consensus.rejoin
    assert world.run_until(lambda: rejoin._leader is not None, 0.3), "5 is heard once"
    world.cut |= list_directions((2,), (1, 3, 4, 5, 100)) | list_directions((4, 5), (1, 3))
    world.run(15)
    assert not world.disks[two].record.may_vote
    world.cut -= list_directions((2,), (4, 5))
    world.run(5)


def list_directions(some: tuple[int, ...], others: tuple[int, ...]) -> set[tuple[NodeId, NodeId]]:
    """Both directions of each pair."""
    pairs = [(NodeId(node), NodeId(other)) for node in some for other in others]
    return {*pairs, *((other, node) for node, other in pairs)}
