"""The order in which the playbooks restart nodes, and the changes that they refuse."""

import runpy
from contextlib import closing
from pathlib import Path

import pytest

from cluster.ids import voters_hash
from cluster.net.disk.state_file import RecordStore

ROLES = Path(__file__).resolve().parents[3] / "roles"
FILTERS = runpy.run_path(str(ROLES / "javacluster/filter_plugins/restart_plan.py"))
NETWORKS = runpy.run_path(str(ROLES / "firewall/filter_plugins/networks.py"))
RECORDS = runpy.run_path(str(ROLES / "javacluster/module_utils/javacluster_records.py"))
ROLE_OF = {"g": "gateway", "p": "peer", "w": "worker"}
CLUSTER = "g0 p1 p2 p3 w4"


def members(names):
    return [
        {"id": int(name[1]), "role": ROLE_OF[name[0]], "host": name, "udp": 1, "tcp": 2}
        for name in names.split()
    ]


def node(name, installed=CLUSTER, **fields):
    """Return a serving node that needs a restart; p1 leads."""
    peers = installed.count("p")
    return {
        "host": name,
        "id": int(name[1]),
        "role": ROLE_OF[name[0]],
        "action": "restart",
        "duty": "leader" if name == "p1" else "member",
        "members": members(installed),
        "may_vote": True,
        "required_votes": peers // 2 + 1 if name[0] == "p" and peers > 2 else 0,
    } | fields


def nodes(names, **fields):
    return [node(name, **fields) for name in names.split()]


def new(name):
    return node(name, installed="", action="start", duty="none", may_vote=False)


def plan(hosts, wanted=CLUSTER, **run):
    return FILTERS["plan_restarts"](hosts, members=members(wanted), **run)


def test_the_hash_of_the_voters_is_that_of_the_record():
    assert FILTERS["hash_voters"](members("p3 g0 p1"), "name") == voters_hash("name", [1, 3])


def test_a_new_cluster_starts_at_once():
    result = plan([new(name) for name in CLUSTER.split()])
    assert result["together"] == CLUSTER.split()
    assert not result["refusal"]


def test_unchanged_nodes_are_in_no_step():
    assert not any(plan(nodes(CLUSTER, action="none")).values())


def test_a_serving_cluster_restarts_in_turn_with_the_leader_last():
    result = plan(nodes(CLUSTER))
    assert result["in_turn"] == ["g0", "w4", "p2", "p3", "p1"]
    assert result["together"] == []


def test_nodes_that_are_too_old_stop_before_any_node_starts():
    too_old = [*CLUSTER.split(), "retired"]
    result = plan(nodes(CLUSTER, action="start", duty="none"), too_old=too_old)
    assert (result["stop"], result["together"], result["in_turn"]) == (too_old, CLUSTER.split(), [])


def test_an_impaired_peer_restarts_before_the_healthy_ones():
    assert plan([*nodes("p1 p2"), node("p3", duty="impaired")])["in_turn"] == ["p3", "p2", "p1"]


def test_a_stopped_peer_starts_first_and_then_counts_for_the_quorum():
    result = plan([*nodes("p1 p2"), node("p3", action="start", duty="none")])
    assert result["together"] == ["p3"]
    assert result["in_turn"] == ["p2", "p1"]


def test_a_reload_takes_no_turn():
    assert plan(nodes("g0", action="reload"))["together"] == ["g0"]


def test_a_dead_worker_holds_nobody():
    assert plan(nodes("g0 p1 p2 p3"), unreachable=[4])["in_turn"] == ["g0", "p2", "p3", "p1"]


def test_a_dead_peer_holds_the_other_two_unless_an_outage_is_allowed():
    hosts = nodes("g0 p1 p2 w4")
    result = plan(hosts, unreachable=[3])
    assert result["held"] == ["p1", "p2"]
    assert result["in_turn"] == ["g0", "w4"]
    assert plan(hosts, unreachable=[3], allows_outage=True)["held"] == []


def test_one_dead_peer_of_five_holds_nobody():
    five = "p1 p2 p3 p4 p5"
    assert plan(nodes("p1 p2 p3 p4", installed=five), five, unreachable=[5])["held"] == []


def test_peers_outside_the_limit_count_if_they_can_vote():
    assert plan(nodes("p2", other_votes=[1, 3]))["in_turn"] == ["p2"]
    assert plan(nodes("p2", other_votes=[1]))["held"] == ["p2"]


def test_an_only_peer_restarts_with_a_notice():
    result = plan(nodes("p1", installed="p1"), "p1")
    assert result["in_turn"] == ["p1"]
    assert "no leader while one restarts" in result["summary"][-1]


def test_a_new_gateway_starts_first_and_is_not_awaited_before_the_peers_know_it():
    result = plan([*nodes(CLUSTER), new("g5")], f"{CLUSTER} g5")
    assert result["together"] == ["g5"]
    assert result["unknown"] == ["g5"]
    assert len(result["in_turn"]) == 5


def test_a_retired_gateway_stops_first_unless_it_is_the_only_one_that_serves():
    assert plan(nodes(CLUSTER), leaving={"g5": "gateway"})["stop"] == ["g5"]
    assert plan([new("g0"), *nodes("p1 p2 p3")], leaving={"g5": "gateway"})["stop"] == []


@pytest.mark.parametrize(
    "conflict", ["has_other_timings", "has_other_secrets", "has_other_voters", "has_expired"]
)
def test_an_incompatible_change_is_an_announced_common_restart_of_the_whole_cluster(conflict):
    hosts = nodes(CLUSTER, **{conflict: True})
    result = plan(hosts)
    assert result["together"] == CLUSTER.split()
    assert result["summary"][0].startswith("COMMON RESTART")
    assert not result["refusal"]
    assert "run playbooks/site.yml" in plan(hosts, is_rolling=True)["refusal"]
    assert "run playbooks/site.yml" in plan(hosts[:2])["refusal"]
    assert not plan(hosts[:3], unreachable=[3, 4])["refusal"]


@pytest.mark.parametrize("expired", ["p1", "p2"])
def test_a_single_node_with_an_expired_certificate_restarts_in_turn(expired):
    others = nodes(CLUSTER.replace(expired, ""), action="none")
    result = plan([node(expired, has_expired=True), *others], is_rolling=True)
    assert (result["in_turn"], result["refusal"]) == ([expired], "")


def test_a_limit_cuts_no_serving_worker_off_but_lets_one_catch_up():
    assert "needs a common restart" in plan(nodes("w4", has_other_timings=True))["refusal"]
    assert not plan(nodes("w4", duty="none", has_other_timings=True))["refusal"]
    assert not plan(nodes("w4", has_other_secrets=True, has_other_voters=True))["refusal"]


def test_a_moved_peer_needs_a_common_restart():
    moved = [member | {"host": "elsewhere"} if member["id"] == 3 else member for member in members(CLUSTER)]
    assert FILTERS["plan_restarts"](nodes(CLUSTER), members=moved)["together"] == CLUSTER.split()


def test_all_old_peers_stop_before_one_accepts_a_new_list():
    result = plan(nodes("g0 p1 p2", has_other_voters=True), "g0 p1 p2", leaving={"p3": "peer"})
    assert result["stop"] == ["p1", "p2", "p3"]


def test_a_gateway_accepts_a_new_list_without_a_stop_that_would_close_its_port():
    result = plan(nodes("g0 p1 p2", has_other_voters=True), "g0 p1 p2")
    assert "g0" not in result["stop"]
    assert result["accept_voters"] == ["g0", "p1", "p2"]


def test_a_common_restart_includes_the_nodes_that_could_reload_their_members():
    result = plan(nodes("g0 p1 p2", action="reload"), "g0 p1 p2")
    assert result["restart"] == ["g0", "p1", "p2"]
    assert result["summary"][0].startswith("COMMON RESTART")


def test_a_stopped_peer_accepts_no_new_list_while_the_limit_excludes_others():
    assert plan(nodes("p1", action="start", duty="none", has_other_voters=True), "p1 p2")["refusal"]


def test_a_list_in_which_the_voting_peers_are_no_majority_is_refused():
    hosts = [node("p1", installed="p1", has_other_voters=True), new("p2"), new("p3")]
    assert (
        "only the peers [1] of [1, 2, 3] could vote"
        in plan(hosts[:2], "p1 p2 p3", unreachable=[3])["refusal"]
    )


def test_one_peer_grows_to_three_with_granted_votes():
    hosts = [node("p1", installed="p1", has_other_voters=True, accepted=7), new("p2"), new("p3")]
    result = plan(hosts, "p1 p2 p3")
    assert not result["refusal"]
    assert result["stop"] == ["p1"]
    assert result["grant_epoch"] > 7


def test_stopped_peers_get_granted_votes_only_if_they_were_a_majority_of_the_old_list():
    stopped = {"action": "start", "duty": "none", "has_other_voters": True, "accepted": 7}
    interrupted = [node("p1", installed="p1", **stopped), new("p4"), new("p5")]
    assert plan(interrupted, "p1 p4 p5")["grant_epoch"] > 7
    minority = [node("p1", installed="p1 p2 p3", **stopped), new("p4"), new("p5")]
    assert plan(minority, "p1 p4 p5")["grant_epoch"] == 0


def test_only_a_recovery_grants_votes_without_a_leader():
    stopped = {"action": "start", "duty": "none"}
    hosts = [node("g0", accepted=5000, **stopped), node("p1", **stopped), new("p2"), new("p3")]
    assert plan(hosts)["grant_epoch"] == 0
    assert plan(hosts, is_recovery=True)["grant_epoch"] > 5000


def test_a_node_loads_a_record_with_a_granted_vote(tmp_path):
    store = RecordStore(tmp_path)
    store.create("name", 1, "voters")
    store.close()
    RECORDS["grant_vote"](tmp_path / "record.json", 1007)
    with closing(RecordStore(tmp_path)) as store:
        record = store.load("name", 1, "voters")
    assert record.may_vote
    assert record.accepted == record.fence_epoch == 1007


def test_dropping_a_majority_of_peers_warns_of_a_second_cluster():
    result = plan(nodes("p1", duty="none", has_other_voters=True), "p1")
    assert "the peers [2, 3] can elect a leader" in result["summary"][0]


@pytest.mark.parametrize("conflict", ["has_other_timings", "has_other_secrets", "has_other_voters"])
def test_a_returning_peer_catches_up_alone_also_in_a_rolling_update(conflict):
    hosts = [*nodes("g0 p1 p2", action="none"), node("p3", duty="none", **{conflict: True})]
    result = plan(hosts, is_rolling=True)
    assert result["together"] == ["p3"]
    assert not result["refusal"]


def test_the_firewall_lists_no_address_that_a_workers_network_covers():
    addresses = ["192.0.2.1", "192.0.2.130", "2001:db8::1"]
    assert NETWORKS["reject_covered"](addresses, ["192.0.2.128/25"]) == ["192.0.2.1", "2001:db8::1"]


def list_batches(offers, size, **others):
    """Return the batches of a cluster with a gateway, three peers, and workers with these offers."""
    workers = [node(name, offers=each.split()) for name, each in offers.items()]
    fixed = [node(name, offers=others.get(name, "").split()) for name in ("g0", "p1", "p2", "p3")]
    result = plan(fixed + workers, " ".join(["g0 p1 p2 p3", *offers]), worker_batch=size)
    hosts = iter(result["in_turn"])
    return [" ".join(next(hosts) for _ in range(count)) for count in result["batches"]]


@pytest.mark.parametrize(
    ("offers", "size", "others", "expected"),
    [
        (["17"] * 4, 1, {}, ["w4", "w5", "w6", "w7"]),
        (["17"] * 4, 2, {}, ["w4 w5", "w6 w7"]),
        (["17"] * 4, 9, {}, ["w4 w5 w6", "w7"]),
        (["17"] * 4, 9, {"p1": "17"}, ["w4 w5 w6", "w7"]),
        (["17"] * 4, 9, {"p2": "17"}, ["w4 w5 w6 w7"]),
        (["17", "17", "25", "25"], 2, {}, ["w4 w6", "w5 w7"]),
        (["17 gson", "17", "17", "17"], 2, {}, ["w4", "w5 w6", "w7"]),
        (["", "", "17", "17"], 2, {"p2": "17"}, ["w4", "w5", "w6 w7"]),
    ],
    ids=["default", "two", "all", "leader", "follower", "two JDKs", "rare library", "unknown offers"],
)
def test_only_workers_share_a_batch_and_none_takes_the_last_of_an_offer(offers, size, others, expected):
    named = dict(zip(("w4", "w5", "w6", "w7"), offers, strict=True))
    assert list_batches(named, size, **others) == ["g0", *expected, "p2", "p3", "p1"]
