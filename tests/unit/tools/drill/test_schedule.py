"""The faults that a seed decides."""

from __future__ import annotations

import itertools

import pytest

from cluster.tools.drill.schedule import OUTAGES, PARTIAL, Kind, faults, select_links

CUTS = {kind for kind in Kind if kind.family == "cut"}
TWO_PEERS = {Kind.KILL_BOTH, Kind.KILL_TWO_LEADERS, Kind.SPLIT}
GATEWAYS = {kind for kind in OUTAGES if "GATEWAY" in kind.name} | {Kind.ROLL, Kind.SPLIT}


def test_a_seed_decides_the_whole_schedule() -> None:
    first, again, other = (
        list(itertools.islice(faults(seed, peers=5, gateways=2, cuts=True), 40)) for seed in (7, 7, 8)
    )
    assert first == again != other
    assert [fault.number for fault in first] == list(range(1, 41))


def test_every_fault_kind_occurs_in_each_round() -> None:
    deal = sum(kind.weight for kind in Kind)
    dealt = itertools.islice(
        faults(3, peers=5, gateways=2, cuts=True, shared=True, database=True, kinds=set(Kind)), deal
    )
    assert {fault.kind for fault in dealt} == set(Kind)


def test_a_gateway_loses_its_disk_only_where_another_one_has_its_jobs() -> None:
    kinds = {fault.kind for fault in itertools.islice(faults(3, peers=5, gateways=2, cuts=True), 100)}
    assert kinds == OUTAGES - {Kind.LOSE_GATEWAY, Kind.RESTART_DATABASE}


def test_small_cluster_keeps_a_quorum_and_a_gateway() -> None:
    deal = faults(3, peers=3, gateways=1, cuts=True)
    kinds = {fault.kind for fault in itertools.islice(deal, 100)}
    assert kinds == OUTAGES - TWO_PEERS - GATEWAYS - {Kind.RESTART_DATABASE}


def test_no_partitions_without_network_namespaces() -> None:
    kinds = {fault.kind for fault in itertools.islice(faults(3, peers=5, gateways=2, cuts=False), 100)}
    assert kinds == OUTAGES - CUTS - {Kind.LOSE_GATEWAY, Kind.RESTART_DATABASE}


def test_the_seed_of_a_recorded_drill_keeps_its_schedule() -> None:
    kinds = [fault.kind for fault in itertools.islice(faults(240, peers=5, gateways=2, cuts=True), 3)]
    assert kinds == [Kind.PAUSE_FOLLOWER, Kind.KILL_BOTH, Kind.KILL_GATEWAY]


def test_each_partial_failure_occurs_once_in_the_first_round_of_the_smallest_cluster() -> None:
    schedule = faults(3, peers=3, gateways=1, cuts=True, kinds=PARTIAL)
    assert {fault.kind for fault in itertools.islice(schedule, len(PARTIAL))} == PARTIAL


NODES = range(7)
LEADER = 2


def partition(kind):
    affected = [{"leader": LEADER, "follower": 4, "gateway": 6}[role] for role in kind.roles]
    return set(affected), select_links(kind, affected, NODES)


@pytest.mark.parametrize("kind", sorted(CUTS))
def test_partition_drops_only_links_of_affected_nodes(kind: Kind) -> None:
    affected, links = partition(kind)
    assert links
    assert all(len({sender, receiver} & affected) in {1, 2} for sender, receiver in links)
    assert all(sender != receiver for sender, receiver in links)
    if kind is not Kind.CUT_LINK:
        assert all((sender in affected) != (receiver in affected) for sender, receiver in links)


def test_one_way_partition_keeps_the_reverse_link() -> None:
    others = {node for node in NODES if node != LEADER}
    assert partition(Kind.MUTE_LEADER)[1] == {(LEADER, node) for node in others}
    assert partition(Kind.DEAF_LEADER)[1] == {(node, LEADER) for node in others}
    both = partition(Kind.CUT_LEADER)[1]
    assert both == {pair for node in others for pair in ((LEADER, node), (node, LEADER))}


def test_a_split_leaves_a_majority_with_a_gateway() -> None:
    affected, links = partition(Kind.SPLIT)
    assert affected == {2, 4, 6}
    assert len(links) == 2 * 3 * 4


@pytest.mark.parametrize(
    ("kind", "links"),
    [
        (Kind.GATEWAY_LINK, {(6, 2), (2, 6)}),
        (Kind.GATEWAY_TO_LEADER, {(6, 2)}),
        (Kind.LEADER_TO_GATEWAY, {(2, 6)}),
        (Kind.FOLLOWER_LINK, {(4, 2), (2, 4)}),
        (Kind.FOLLOWER_TO_LEADER, {(4, 2)}),
        (Kind.LEADER_TO_FOLLOWER, {(2, 4)}),
    ],
)
def test_a_broken_link_drops_only_its_directions(kind, links):
    assert partition(kind)[1] == links
