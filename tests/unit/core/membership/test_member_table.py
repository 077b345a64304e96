"""The member table alone: merging entries (G2) and tombstones (G3)."""

from __future__ import annotations

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.config import GossipSettings
from cluster.core.membership.failure_detector import FailureDetector
from cluster.core.membership.member_table import BOOT_AHEAD_MAX, BOOT_MAX, HEARTBEAT_MAX, MemberTable
from cluster.ids import Boot, NodeId, Status

ME = NodeId(0)
DETECTOR = FailureDetector(GossipSettings(interval_s=1.0), 0.0)

Entry = tuple[int, tuple[int, int]]

any_entry = st.tuples(st.integers(1, 5), st.tuples(st.integers(1, 4), st.integers(0, 6)))


def build_table(size_max: int = 100, configured: tuple[int, ...] = ()) -> MemberTable:
    return MemberTable(ME, Boot(1), [NodeId(n) for n in configured], size_max, now=0.0)


def merge(table: MemberTable, entries: list[Entry], now: float = 1.0) -> dict[NodeId, tuple[int, int]]:
    for node, key in entries:
        table.merge(NodeId(node), key, now, DETECTOR)
    table.validate()
    return {member.node: member.key for member in table}


@pytest.mark.exhaustive
@given(st.lists(any_entry, max_size=12), st.randoms(use_true_random=False))
def test_merging_is_commutative_and_associative_g2(entries: list[Entry], rng: object) -> None:
    shuffled = list(entries)
    rng.shuffle(shuffled)
    assert merge(build_table(), entries) == merge(build_table(), shuffled)


@pytest.mark.exhaustive
@given(st.lists(any_entry, max_size=12))
def test_merging_is_idempotent_and_keeps_the_highest_g2(entries: list[Entry]) -> None:
    table = build_table()
    once = merge(table, entries)
    assert merge(table, entries) == once
    by_node = itertools.groupby(sorted(entries), key=lambda item: item[0])
    assert once == {node: max(key for _, key in group) for node, group in by_node}


@pytest.mark.exhaustive
@given(st.lists(st.tuples(st.integers(), st.tuples(st.integers(), st.integers())), max_size=20))
def test_no_numbers_break_the_table_s41(entries: list[Entry]) -> None:
    table = build_table(size_max=5)
    merge(table, [item for item in entries if item[0] != ME])
    assert len(table.members) <= 5


def test_absurd_numbers_are_refused_and_counted_s41() -> None:
    table = build_table()
    merge(
        table,
        [
            (1, (2**41, 1)),
            (1, (2 + BOOT_AHEAD_MAX, 1)),
            (1, (0, 1)),
            (1, (1, HEARTBEAT_MAX + 1)),
            (1, (1, -1)),
            (-1, (1, 1)),
        ],
    )
    assert not table.members
    assert table.counters == {"absurd_boot": 3, "absurd_heartbeat": 2, "absurd_node": 1}


def test_a_node_with_a_wrong_clock_still_meets_the_others() -> None:
    """Relayed boots are checked against those of direct contacts, which are always accepted."""
    table = build_table()
    assert table.mark_alive(NodeId(1), Boot(1_790_000_000), 1.0) is not None
    assert table.merge(NodeId(2), (1_790_000_500, 4), 1.0, DETECTOR) is not None
    assert table.mark_alive(NodeId(3), Boot(BOOT_MAX + 1), 1.0) is None


def test_members_beyond_the_limit_are_dropped_and_counted_g6() -> None:
    table = build_table(size_max=3, configured=(1, 2))
    merge(table, [(n, (1, 1)) for n in range(1, 10)])
    assert sorted(table.members) == [1, 2, 3]
    assert table.counters["table_full"] == 6


def test_tombstone_admits_only_a_higher_key_g3() -> None:
    table = build_table()
    merge(table, [(1, (5, 40))])
    table.remove(table.members[NodeId(1)])
    merge(table, [(1, (5, 40)), (1, (4, 99)), (1, (5, 39))])
    assert not table.members
    assert table.mark_alive(NodeId(1), Boot(5), 2.0) is None
    assert merge(table, [(1, (5, 41))]) == {1: (5, 41)}
    assert table.members[NodeId(1)].status is Status.UNKNOWN


def test_direct_contact_with_a_higher_boot_removes_the_tombstone_g3() -> None:
    table = build_table()
    merge(table, [(1, (5, 40))])
    table.remove(table.members[NodeId(1)])
    assert table.mark_alive(NodeId(1), Boot(6), 2.0) is not None
    assert table.members[NodeId(1)].status is Status.ALIVE
    table.validate()


def test_tombstones_are_bounded_the_oldest_goes_first_g3() -> None:
    table = build_table(size_max=2)
    for node in range(1, 8):
        merge(table, [(node, (1, 1))])
        table.remove(table.members[NodeId(node)])
        table.validate()
    merge(table, [(7, (1, 1)), (4, (1, 1)), (1, (1, 1))])
    assert list(table.members) == [1]


def test_older_boot_of_a_sender_is_no_sign_of_life_n6() -> None:
    table = build_table()
    table.mark_alive(NodeId(1), Boot(7), 1.0)
    assert table.mark_alive(NodeId(1), Boot(6), 5.0) is None
    assert table.members[NodeId(1)].last_seen_at == 1.0
    assert table.counters["older_boot"] == 1


def test_relayed_boot_ten_years_ahead_is_refused_s41() -> None:
    years = 10 * 366 * 86400
    table = build_table()
    assert table.merge(NodeId(2), (1 + years + 1, 1), 1.0, DETECTOR) is None
    assert table.counters["absurd_boot"] == 1
    assert table.merge(NodeId(2), (1 + years, 1), 1.0, DETECTOR) is not None


def build_small_table() -> MemberTable:
    return MemberTable(NodeId(1), Boot(10), (NodeId(2),), 10, 0.0)


def test_g2_new_boot_restarts_the_heartbeat() -> None:
    """The small heartbeats of a new boot are news, however high the previous one had counted."""
    table = build_small_table()
    detector = FailureDetector(GossipSettings(), 0.0)
    table.mark_alive(NodeId(2), Boot(20), 0.0)
    table.merge(NodeId(2), (20, 900), 0.1, detector)
    table.mark_alive(NodeId(2), Boot(21), 0.2)
    assert table.members[NodeId(2)].key == (21, 0)
    assert table.merge(NodeId(2), (21, 1), 0.3, detector) is not None
    assert table.merge(NodeId(2), (21, 1), 0.4, detector) is None


def test_g2_signs_of_life_that_are_far_apart_do_not_add_up() -> None:
    """A node that passes on an old heartbeat does not make a dead node ALIVE."""
    settings = GossipSettings()
    for apart, status in ((0.5, Status.ALIVE), (1.0, Status.UNKNOWN)):
        table = build_small_table()
        detector = FailureDetector(settings, 0.0)
        table.merge(NodeId(2), (10, 1), 0.0, detector)
        later = apart * settings.fail_rounds * settings.interval_s
        table.merge(NodeId(2), (10, 2), later, detector)
        assert table.members[NodeId(2)].status is status


def test_g4_only_the_silence_during_a_local_outage_is_discounted() -> None:
    table = build_small_table()
    table.discount_local_outage(1.0, 3.0)
    assert table.members[NodeId(2)].last_seen_at == 2.0
    table.members[NodeId(2)].last_seen_at = 2.5
    table.discount_local_outage(1.0, 3.0)
    assert table.members[NodeId(2)].last_seen_at == 3.0
