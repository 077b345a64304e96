"""The rules of gossip, one by one (G1-G6), and the scenarios that they are there for."""

from __future__ import annotations

import itertools
from collections import Counter

import msgspec
import pytest

from cluster.core.effects import FetchMetadata, Level, Log, MemberFailed, MemberRecovered, SendDatagram
from cluster.core.membership.membership import Membership
from cluster.ids import Boot, NodeId, State, Status
from cluster.limits import FACTS_MAX
from cluster.wire.codec import encode_datagram
from cluster.wire.messages import FactsDelta, FactsWanted, Gossip, GossipEntry, NodeMetadata
from tests.support.core.gossip_net import SETTINGS, GossipNet, T, member, metadata_of, round_trip

BOOT = Boot(1000)


def entry(node: int, heartbeat: int, *, boot: int = 1000, version: int = 0, **more: bool) -> GossipEntry:
    return GossipEntry(node, boot, heartbeat, version, **more)


def deliver_gossip(
    membership: Membership,
    sender: int,
    *entries: GossipEntry,
    now: float,
    ask: bool = False,
    reply: bool = False,
) -> tuple[object, ...]:
    """`sender` gossips these entries."""
    return membership.on_gossip_datagram(
        NodeId(sender), Boot(entries[0].boot), Gossip(entries, ask, reply), now
    )


def list_sends(steps: tuple[object, ...]) -> list[SendDatagram]:
    return [step for step in steps if isinstance(step, SendDatagram)]


def rows(send: SendDatagram) -> dict[int, GossipEntry]:
    assert isinstance(send.message, Gossip)
    return {row.node: row for row in send.message.entries}


def run_to(membership: Membership, until: float) -> list[object]:
    """Tick whenever due."""
    steps: list[object] = []
    while membership.next_deadline() <= until:
        steps.extend(membership.tick(membership.next_deadline()))
    membership.validate()
    return steps


def run_with_contact(membership: Membership, node: int, until: float, start: float = 0.5) -> list[object]:
    """Let time pass until `until`, while `node` is heard once a round."""
    steps: list[object] = []
    for round_number in itertools.count(1):
        now = start + (round_number - 1) * T
        if now > until:
            return steps + run_to(membership, until)
        steps.extend(run_to(membership, now))
        steps.extend(membership.on_direct_contact(NodeId(node), BOOT, now))
    raise AssertionError


def build_large_table(count: int, *silent: int, now: float = 0.1) -> Membership:
    """Return a node to which node 2 has sent `count` long entries, and none of `silent`."""
    membership = member(1, (2, *silent))
    run_with_contact(membership, 2, now)
    for start in range(3, 3 + count, 20):
        entries = [entry(n, 2**40 + n**4, boot=1000 + 7**n % 2**28) for n in range(start, start + 20)]
        deliver_gossip(membership, 2, entry(2, start), *entries, now=now)
    return membership


def test_g1_round_increments_the_heartbeat_and_reaches_three_targets_own_entry_first() -> None:
    membership = member(1, range(2, 12))
    for round_number in range(1, 5):
        sent = list_sends(membership.tick(membership.next_deadline()))
        assert len({send.to for send in sent}) == len(sent) == 3
        for send in sent:
            assert isinstance(send.message, Gossip)
            assert send.message.entries[0] == entry(1, round_number, version=1)
    assert membership.next_deadline() == 4 * T


def test_g1_sender_of_outdated_entries_gets_the_newer_ones() -> None:
    membership = member(1, range(2, 12))
    deliver_gossip(membership, 2, entry(2, 7), entry(3, 9), entry(4, 6, boot=1001), entry(5, 3), now=0.1)
    behind = entry(3, 8), entry(4, 50), entry(2, 7), entry(6, 1), entry(1, 0)
    [reply] = list_sends(deliver_gossip(membership, 5, entry(5, 4), *behind, now=0.2))
    assert reply == SendDatagram(
        NodeId(5), Gossip((entry(1, 0, version=1), entry(3, 9), entry(4, 6, boot=1001)), reply=True)
    )


def test_g1_current_entries_and_replies_get_no_reply() -> None:
    membership = member(1, range(2, 12))
    deliver_gossip(membership, 2, entry(2, 7), entry(3, 9), now=0.1)
    assert not list_sends(deliver_gossip(membership, 2, entry(2, 8), entry(3, 9), now=0.2))
    assert not list_sends(deliver_gossip(membership, 2, entry(2, 9), entry(3, 10), now=0.3))
    assert not list_sends(deliver_gossip(membership, 2, entry(2, 10), entry(3, 1), now=0.4, reply=True))


def test_g1_nobody_replies_where_three_rounds_reach_everybody() -> None:
    for others in (9, 10):
        membership = member(1, range(2, 2 + others))
        deliver_gossip(membership, 2, entry(2, 7), entry(3, 9), now=0.1)
        assert len(list_sends(deliver_gossip(membership, 2, entry(2, 8), entry(3, 1), now=0.2))) == (
            others > 9
        )


def test_g3_a_failed_node_is_not_passed_on_in_a_reply_either() -> None:
    membership = member(1, range(2, 12))
    deliver_gossip(membership, 2, entry(2, 1), entry(3, 9), now=0.1)
    run_with_contact(membership, 2, 11 * T)
    assert membership.status(NodeId(3)) is Status.FAILED
    assert not list_sends(deliver_gossip(membership, 2, entry(2, 50), entry(3, 8), now=11.2 * T))


def test_g1_reply_has_each_entry_once_and_in_order() -> None:
    membership = member(1, range(2, 12))
    deliver_gossip(membership, 2, entry(2, 7), entry(3, 9), entry(4, 9), now=0.1)
    [reply] = list_sends(
        deliver_gossip(membership, 2, entry(2, 8), entry(4, 1), entry(3, 1), entry(4, 2), now=0.2)
    )
    assert isinstance(reply.message, Gossip)
    assert [row.node for row in reply.message.entries] == [1, 3, 4]


def test_g1_probe_gets_an_answer_and_no_further_reply() -> None:
    membership = member(1, range(2, 12))
    deliver_gossip(membership, 2, entry(2, 7), entry(3, 9), now=0.1)
    [answer] = list_sends(deliver_gossip(membership, 2, entry(2, 8), entry(3, 1), now=0.5, ask=True))
    assert isinstance(answer.message, Gossip)
    assert not answer.message.reply


def test_g1_older_boot_and_non_member_get_no_reply() -> None:
    full = member(1, range(2, 12), settings=msgspec.structs.replace(SETTINGS, table_max=10))
    deliver_gossip(full, 2, entry(2, 7), entry(3, 9), now=0.1)
    assert not list_sends(deliver_gossip(full, 99, entry(99, 1), entry(3, 1), now=0.2))
    assert not list_sends(deliver_gossip(full, 2, entry(2, 50, boot=999), entry(3, 1), now=0.2))
    assert list_sends(deliver_gossip(full, 2, entry(2, 8), entry(3, 1), now=0.2))


def test_g6_datagrams_of_a_round_and_its_replies_are_bounded() -> None:
    """The number of replies is bounded, however many stale entries a node receives (amplification)."""
    membership = member(1, range(2, 12))
    deliver_gossip(membership, 2, entry(2, 7), entry(3, 9), now=0.1)
    for round_number in (1, 2):
        pushed = len(list_sends(membership.tick(membership.next_deadline())))
        received = [
            deliver_gossip(membership, 2, entry(2, 7), entry(3, 1), now=round_number - 0.9) for _ in range(50)
        ]
        assert pushed + sum(len(list_sends(steps)) for steps in received) == 18


def test_g6_a_reply_is_one_datagram_however_far_behind_the_other_is() -> None:
    membership = member(1, (2,))
    for start in range(3, 303, 20):
        entries = [entry(n, 2**40 + n**4, boot=1000 + 7**n % 2**28) for n in range(start, start + 20)]
        deliver_gossip(membership, 2, entry(2, start), *entries, now=0.1)
    assert len(membership.snapshot(0.1).members) == 302
    [reply] = list_sends(
        deliver_gossip(membership, 2, entry(2, 400), *(entry(n, 1, boot=1) for n in range(3, 303)), now=0.2)
    )
    message = round_trip(reply.message)
    assert isinstance(message, Gossip)
    assert 50 < len(message.entries) < 250


@pytest.mark.exhaustive
@pytest.mark.parametrize("count", range(980, 1_240, 20))
def test_g6_answers_to_probes_take_no_entrys_turn_in_the_rounds(count: int) -> None:
    """All entries take turns even if 4 datagrams answer a probe between two rounds of 12 datagrams."""
    membership = build_large_table(count)
    seen: Counter[int] = Counter()
    for round_number in range(1, 9):
        deliver_gossip(membership, 2, entry(2, 2_000 + round_number), now=round_number - 0.5, ask=True)
        for send in list_sends(membership.tick(float(round_number))):
            if isinstance(send.message, Gossip) and not send.message.ask:
                seen.update(row.node for row in send.message.entries[1:])
    assert len(seen) == count + 1
    assert max(seen.values()) - min(seen.values()) <= 1


def test_g6_successive_probes_get_successive_parts_of_a_large_table() -> None:
    membership = build_large_table(1_160)
    first, second = (
        list_sends(
            deliver_gossip(membership, 2, entry(2, 2_000 + round_number), now=float(round_number), ask=True)
        )
        for round_number in (1, 2)
    )
    assert len(first) == len(second) == 4
    received = [{node for send in answer for node in rows(send)} - {1} for answer in (first, second)]
    assert not received[0] & received[1]


def test_g6_one_datagram_is_enough_to_find_a_failed_node_again() -> None:
    lost = range(5_000, 5_400)
    membership = build_large_table(1_160, *lost, now=8.5)
    run_with_contact(membership, 2, 14.0, 9.0)
    assert membership.status(NodeId(lost[0])) is Status.FAILED
    assert membership.status(NodeId(3)) is not Status.FAILED
    ticks = [list_sends(membership.tick(membership.next_deadline())) for _ in range(10)]
    tried = [sum(membership.status(send.to) is Status.FAILED for send in sent) for sent in ticks]
    assert max(tried) == 1


def test_g6_very_short_interval_is_sent_as_one_millisecond() -> None:
    membership = member(1, (2,), settings=msgspec.structs.replace(SETTINGS, interval_s=0.0004))
    [send] = list_sends(membership.tick(membership.next_deadline()))
    assert isinstance(send.message, Gossip)
    assert send.message.interval_ms == 1


def test_g6_entries_ascend_and_carry_the_senders_interval() -> None:
    membership = member(1, (9, 4, 6), settings=msgspec.structs.replace(SETTINGS, interval_s=0.25))
    deliver_gossip(membership, 9, entry(9, 1), entry(4, 1), entry(7, 1), entry(3, 1), now=0.1)
    for send in list_sends(membership.tick(membership.next_deadline())):
        assert isinstance(send.message, Gossip)
        assert [row.node for row in send.message.entries] == [1, 3, 4, 7, 9]
        assert send.message.interval_ms == 250


def test_g3_suspicion_is_sent_with_the_entry() -> None:
    membership = member(1, (2, 3))
    for round_number in (1, 2):
        deliver_gossip(membership, 2, entry(2, round_number), entry(3, round_number), now=0.1)
    run_with_contact(membership, 2, 7 * T)
    assert membership.status(NodeId(3)) is Status.SUSPECT
    received = {n: row for send in list_sends(membership.tick(8 * T)) for n, row in rows(send).items()}
    assert received[2].suspected is False
    assert received[3].suspected is True


def test_g1_targets_are_drawn_round_robin() -> None:
    membership = member(1, range(2, 11))
    turns = [send.to for _ in range(3) for send in list_sends(membership.tick(membership.next_deadline()))]
    assert sorted(turns) == list(range(2, 11))


def test_g1_a_tiny_cluster_never_misses_its_only_peers_s40() -> None:
    for others in ((2,), (2, 3), (2, 3, 4)):
        membership = member(1, others)
        for _ in range(9):
            gossip = [s for s in list_sends(membership.tick(membership.next_deadline())) if len(rows(s)) == 1]
            assert set(others) <= {send.to for send in gossip}


def test_g1_failed_member_is_still_probed_sometimes() -> None:
    membership = member(1, (2, 3))
    assert MemberFailed(NodeId(3)) in run_with_contact(membership, 2, 11.0)
    steps = run_with_contact(membership, 2, 40.0, start=11.5)
    tries = [step for step in steps if isinstance(step, SendDatagram) and step.to == 3]
    assert 5 <= len(tries) <= 25
    assert all(isinstance(send.message, Gossip) and send.message.ask for send in tries)


def test_g2_the_higher_boot_and_heartbeat_wins_and_is_logged_in_the_original_words() -> None:
    membership = member(2, (1, 3))
    deliver_gossip(membership, 1, entry(1, 5), entry(3, 40), now=123.0)
    steps = deliver_gossip(membership, 1, entry(1, 6), entry(3, 41), now=123.456)
    line = "2: updated 3's heartbeat sequence to 41 based on message from 1 at node time 123456"
    assert Log(Level.VERBOSE, line) in steps
    deliver_gossip(membership, 1, entry(1, 7), entry(3, 39), entry(3, 99, boot=999), now=124.0)
    view = membership.snapshot(124.0).members[2]
    assert view.boot == 1000
    assert view.heartbeat == 41
    deliver_gossip(membership, 1, entry(1, 8), entry(3, 0, boot=1001), now=125.0)
    view = membership.snapshot(125.0).members[2]
    assert view.boot == 1001
    assert view.heartbeat == 0


def test_g2_new_member_is_unknown_until_its_heartbeat_rises_s42() -> None:
    membership = member(2, (1,))
    deliver_gossip(membership, 1, entry(1, 5), entry(3, 40), now=0.1)
    assert membership.status(NodeId(3)) is Status.UNKNOWN
    deliver_gossip(membership, 1, entry(1, 6), entry(3, 40), now=0.2)
    assert membership.status(NodeId(3)) is Status.UNKNOWN
    steps = deliver_gossip(membership, 1, entry(1, 7), entry(3, 41), now=0.3)
    assert membership.status(NodeId(3)) is Status.ALIVE
    assert MemberRecovered(NodeId(3)) in steps


def test_g2_sender_of_a_datagram_is_alive() -> None:
    membership = member(2, (1,))
    deliver_gossip(membership, 1, entry(1, 5), now=0.1)
    assert membership.status(NodeId(1)) is Status.ALIVE
    assert MemberRecovered(NodeId(4)) in membership.on_direct_contact(NodeId(4), BOOT, 0.2)
    assert membership.status(NodeId(4)) is Status.ALIVE


def test_g2_replayed_heartbeat_does_not_revive_a_failed_member_s42() -> None:
    membership = member(2, (1, 3))
    deliver_gossip(membership, 1, entry(1, 5), entry(3, 1), now=0.1)
    deliver_gossip(membership, 1, entry(1, 6), entry(3, 2), now=0.2)
    run_with_contact(membership, 1, 12.0)
    assert membership.status(NodeId(3)) is Status.FAILED
    deliver_gossip(membership, 1, entry(1, 7), entry(3, 3), now=12.1)
    assert membership.status(NodeId(3)) is Status.FAILED
    deliver_gossip(membership, 1, entry(1, 8), entry(3, 4), now=12.2)
    assert membership.status(NodeId(3)) is Status.ALIVE


def test_g2_suspicion_of_another_node_is_not_copied() -> None:
    membership = member(2, (1, 3))
    deliver_gossip(membership, 1, entry(1, 5), entry(3, 40), now=0.1)
    deliver_gossip(membership, 1, entry(1, 6), entry(3, 41, suspected=True), now=0.2)
    assert membership.status(NodeId(3)) is Status.ALIVE


def test_g3_silent_member_is_suspect_after_six_rounds_and_failed_after_ten() -> None:
    membership = member(2, (1, 3))
    membership.on_direct_contact(NodeId(3), BOOT, 0.0)
    steps = run_with_contact(membership, 1, 5.9, start=0.0)
    assert membership.status(NodeId(3)) is Status.ALIVE
    steps = run_with_contact(membership, 1, 6.0, start=6.0)
    assert membership.status(NodeId(3)) is Status.SUSPECT
    probes = [s for s in steps if isinstance(s, SendDatagram) and s.to == 3 and rows(s).get(3)]
    assert any(s.message.ask and rows(s)[3].suspected for s in probes)
    run_with_contact(membership, 1, 9.9, start=6.5)
    assert membership.status(NodeId(3)) is Status.SUSPECT
    steps = run_with_contact(membership, 1, 10.0, start=10.0)
    assert MemberFailed(NodeId(3)) in steps
    assert Log(Level.SUMMARY, "2: no heartbeat from server 3 - SERVER FAILED") in steps
    later = run_with_contact(membership, 1, 15.0, start=10.5)
    assert all(3 not in rows(s) for s in later if isinstance(s, SendDatagram))


def test_g3_removed_member_returns_only_with_a_heartbeat_above_its_tombstone() -> None:
    membership = member(2, (1,))
    deliver_gossip(membership, 1, entry(1, 1), entry(9, 40), now=0.1)
    run_with_contact(membership, 1, 19.9)
    assert membership.status(NodeId(9)) is Status.FAILED
    run_with_contact(membership, 1, 21.0, start=20.0)
    assert [view.node for view in membership.snapshot(21.0).members] == [1, 2]
    deliver_gossip(membership, 1, entry(1, 2), entry(9, 40), now=21.1)
    assert [view.node for view in membership.snapshot(21.0).members] == [1, 2]
    deliver_gossip(membership, 1, entry(1, 3), entry(9, 41), now=21.2)
    assert membership.status(NodeId(9)) is Status.UNKNOWN
    assert [view.node for view in membership.snapshot(21.2).members] == [1, 2, 9]
    membership.validate()


def test_g3_a_configured_member_stays_listed_as_failed() -> None:
    membership = member(2, (1, 3))
    membership.on_direct_contact(NodeId(3), BOOT, 0.0)
    run_with_contact(membership, 1, 60.0)
    assert membership.snapshot(60.0).members[2].status is Status.FAILED


def test_g4_suspected_node_refutes_at_once() -> None:
    membership = member(2, (1, 3))
    membership.tick(0.0)
    (answer,) = list_sends(
        deliver_gossip(membership, 1, entry(1, 5), entry(2, 1, suspected=True), now=0.1, ask=True)
    )
    assert answer.to == 1
    assert rows(answer) == {2: entry(2, 2, version=1)}
    assert not list_sends(
        deliver_gossip(membership, 1, entry(1, 6), entry(2, 1, suspected=True), now=0.2, ask=True)
    ), "rate limit"
    assert list_sends(
        deliver_gossip(membership, 1, entry(1, 7), entry(2, 1, suspected=True), now=0.4, ask=True)
    )


def test_g4_refutation_is_above_the_reported_heartbeat() -> None:
    membership = member(2, (1, 3))
    (answer,) = list_sends(deliver_gossip(membership, 1, entry(1, 5), entry(2, 70, suspected=True), now=0.1))
    assert rows(answer)[2].heartbeat == 71


def test_g4_late_tick_suspects_nobody() -> None:
    membership = member(2, (1, 3))
    membership.on_direct_contact(NodeId(1), BOOT, 0.0)
    membership.on_direct_contact(NodeId(3), BOOT, 0.0)
    membership.tick(0.0)
    steps = membership.tick(60.0)
    assert not [step for step in steps if isinstance(step, MemberFailed)]
    assert membership.status(NodeId(1)) is membership.status(NodeId(3)) is Status.ALIVE
    assert membership.snapshot(60.0).timeout_multiplier == 2.0
    membership.on_loop_lag(0.7, 60.5)
    assert membership.snapshot(60.5).timeout_multiplier == 4.0


def test_g4_isolation_multiplies_the_timeouts_by_up_to_eight() -> None:
    membership = member(2, (1, 3))
    membership.on_direct_contact(NodeId(1), BOOT, 0.0)
    membership.on_direct_contact(NodeId(3), BOOT, 0.0)
    assert not [step for step in run_to(membership, 40.0) if isinstance(step, MemberFailed)]
    assert membership.snapshot(40.0).timeout_multiplier == 8.0
    run_with_contact(membership, 1, 45.0, start=40.5)
    assert membership.snapshot(45.0).timeout_multiplier == 1.0
    assert membership.status(NodeId(3)) is Status.ALIVE
    assert MemberFailed(NodeId(3)) in run_with_contact(membership, 1, 56.0, start=45.5)


def test_g5_node_with_outdated_metadata_requests_and_gets_the_delta() -> None:
    one = member(1, (2,))
    two = member(2, (1,))
    one.update_metadata(0.0, running=3)
    (gossip,) = list_sends(one.tick(0.0))
    (wanted,) = [
        s for s in list_sends(two.on_gossip_datagram(NodeId(1), BOOT, gossip.message, 0.1)) if s.to == 1
    ][1:]
    assert wanted.message == FactsWanted(((1, 0, 0),))
    (delta,) = list_sends(one.on_gossip_datagram(NodeId(2), BOOT, wanted.message, 0.2))
    assert isinstance(delta.message, FactsDelta)
    two.on_gossip_datagram(NodeId(1), BOOT, delta.message, 0.3)
    held = two.snapshot(0.3).members[0].metadata
    assert held is not None
    assert held.running == 3
    assert held.version == 2
    again = two.on_gossip_datagram(NodeId(1), BOOT, gossip.message, 5.0)
    assert not [s for s in list_sends(again) if isinstance(s.message, FactsWanted)]


def test_g5_the_version_rises_only_when_something_changed() -> None:
    membership = member(1, (2,))
    membership.update_metadata(0.0, running=0, state=State.LOOKING)
    assert membership.snapshot(0.0).members[0].metadata == metadata_of(1)
    membership.update_metadata(0.0, running=1)
    assert membership.snapshot(0.0).members[0].metadata == metadata_of(1, running=1, version=2)


def test_g5_urgent_metadata_brings_the_next_round_forward_by_a_limited_time() -> None:
    membership = member(1, (2,))
    membership.tick(0.0)
    membership.update_metadata(0.1, running=1)
    assert membership.next_deadline() == T
    membership.update_metadata(0.1, state=State.LEADING)
    assert membership.next_deadline() == T / 2
    membership.update_metadata(0.8, epoch=4)
    assert membership.next_deadline() == T / 2


def test_g5_a_gap_larger_than_a_datagram_is_fetched_over_a_channel() -> None:
    membership = member(1, (2,))
    entries = [entry(node, 1, version=1) for node in range(2, 60)]
    steps = deliver_gossip(membership, 2, *entries, now=0.1)
    fetches = [step for step in steps if isinstance(step, FetchMetadata)]
    assert [fetch.peer for fetch in fetches] == [2]
    assert len(fetches[0].known) == 59
    (wanted,) = [send.message for send in list_sends(steps) if isinstance(send.message, FactsWanted)]
    assert isinstance(round_trip(wanted), FactsWanted)
    assert 3 < len(wanted.known) < 12, "what one datagram can answer is asked for all the same"
    everything = [metadata_of(node) for node in range(1, 60)]
    membership.merge_metadata(everything)
    assert membership.metadata_newer_than(fetches[0].known) == tuple(everything[1:])
    assert not membership.metadata_newer_than([(f.node, f.boot, f.version) for f in everything])


def test_g5_a_delta_is_cut_to_one_datagram() -> None:
    membership = member(1, range(2, 40))
    membership.on_direct_contact(NodeId(2), BOOT, 0.0)
    membership.merge_metadata([metadata_of(node, host="h" * 200) for node in range(2, 40)])
    asked = FactsWanted(tuple((node, 0, 0) for node in range(2, 40)))
    (send,) = list_sends(membership.on_gossip_datagram(NodeId(2), BOOT, asked, 0.1))
    delta = round_trip(send.message)
    assert isinstance(delta, FactsDelta)
    assert 2 <= len(delta.facts) < 10
    assert not list_sends(membership.on_gossip_datagram(NodeId(2), BOOT, asked, 0.2)), "rate limit"


def test_g5_metadata_that_is_older_or_of_a_non_member_or_of_the_node_itself_is_ignored() -> None:
    membership = member(1, (2,))
    new = metadata_of(2, version=5, slots=4)
    membership.merge_metadata([new])
    membership.merge_metadata(
        [
            metadata_of(2, version=4),
            metadata_of(2, boot=999, version=9),
            metadata_of(2, boot=2**60, version=9),
            metadata_of(2, version=6, host="x" * FACTS_MAX),
            metadata_of(1, version=9, slots=7),
            metadata_of(77),
        ]
    )
    assert [view.metadata for view in membership.snapshot(0.0).members] == [metadata_of(1), new]
    assert membership.snapshot(0.0).counters["facts_ignored"] == 6
    membership.validate()


def test_g5_node_trims_its_metadata_to_the_limit() -> None:
    membership = member(1, (2,))
    membership.update_metadata(
        0.0, host="h" * 250, java="é" * 500, software="s" * 500, sandbox="b" * 500, slots=9
    )
    own = membership.snapshot(0.0).members[0].metadata
    assert isinstance(own, NodeMetadata)
    assert len(msgspec.msgpack.encode(own)) <= FACTS_MAX
    assert own.host == "h" * 250
    assert own.slots == 9


def test_g5_node_publishes_its_jdks_and_as_many_libraries_as_fit() -> None:
    membership = member(1, (2,))
    names = tuple(f"library-with-a-long-name-{number:02}" for number in range(32))
    membership.update_metadata(0.0, jdks=("21.0.5", "17.0.15"), libraries=names, trouble="t" * 160)
    own = membership.snapshot(0.0).members[0].metadata
    assert isinstance(own, NodeMetadata)
    assert len(msgspec.msgpack.encode(own)) <= FACTS_MAX
    assert own.jdks == ("21.0.5", "17.0.15")
    assert own.trouble == "t" * 160
    assert own.libraries == names[:8]


@pytest.mark.exhaustive
@pytest.mark.parametrize("rows", [500, 1_300, 1_900])
def test_g6_large_table_is_sent_in_independent_datagrams_of_bounded_total_size(rows: int) -> None:
    membership = member(1, (2,), boot=1_790_000_000)
    for start in range(3, 3 + rows, 20):
        entries = [entry(n, 40_000, boot=1_790_000_000, version=300) for n in range(start, start + 20)]
        deliver_gossip(membership, 2, entry(2, start, boot=1_790_000_000), *entries, now=0.5)
    membership.tick(0.0)
    seen: Counter[int] = Counter()
    total_bytes = 0
    for round_number in range(1, 11):
        membership.on_direct_contact(NodeId(2), Boot(1_790_000_000), float(round_number))
        for send in list_sends(membership.tick(float(round_number))):
            message = round_trip(send.message)
            assert isinstance(message, Gossip)
            assert message.entries[0].node == 1
            assert len(message.entries) > 1 or send.to == 2
            if not any(row.suspected and row.node == send.to for row in message.entries):
                total_bytes += len(encode_datagram(message)) + 90
                seen.update(row.node for row in message.entries[1:])
    assert len(seen) == rows + 1
    assert max(seen.values()) - min(seen.values()) <= 1, "every row travels equally often"
    assert total_bytes / 10 <= 20_000, "bytes a second at T = 1 s, headers included"


def test_g6_table_does_not_grow_beyond_its_limit() -> None:
    settings = msgspec.structs.replace(SETTINGS, table_max=10)
    membership = member(1, (2,), settings=settings)
    for start in range(3, 100, 10):
        deliver_gossip(
            membership, 2, entry(2, start), *(entry(n, 1) for n in range(start, start + 10)), now=0.1
        )
    assert len(membership.snapshot(0.1).members) == 11
    assert membership.snapshot(0.1).counters["table_full"] == 91
    membership.validate()


def test_g6_a_message_that_is_not_the_senders_own_is_not_merged_s41() -> None:
    membership = member(2, (1, 3))
    for message in (Gossip(()), Gossip((entry(3, 9),)), Gossip((entry(1, 9, boot=5000), entry(3, 9)))):
        membership.on_gossip_datagram(NodeId(1), BOOT, message, 0.1)
    membership.on_gossip_datagram(NodeId(2), BOOT, Gossip((entry(2, 9),)), 0.1)
    assert membership.snapshot(0.1).members[2].heartbeat == 0
    assert membership.snapshot(0.1).counters["not_own_entry_first"] == 3


def test_i12_heartbeats_never_decrease_while_nodes_come_and_go() -> None:
    """`GossipNet.run` validates every member each time: keys, tombstones, bounds."""
    net = GossipNet(7, seed=3, loss=0.2)
    for step in range(12):
        net.run(7.0)
        node = step % 7
        if node in net.nodes:
            net.kill(node)
        if step % 3:
            back = (step - 1) % 7
            if back not in net.nodes:
                net.start(back, boot=1000 + step)
    for node in range(7):
        if node not in net.nodes:
            net.start(node, boot=2000)
    net.run(25.0)
    assert net.all_alive()
