"""site.yml replaces peers while three clients, which do not retry, send programs.

Each test begins with the peers that the last one left.
"""

from __future__ import annotations

import re

import pytest

from tests.hosts.changing_fleet import ONLINE, change, choose_follower
from tests.hosts.rolls import changes


@pytest.fixture(scope="module")
def cluster(changing_fleet):
    return changing_fleet


def assert_unchanged(cluster):
    assert set(re.findall(r"\bchanged=(\d+)", cluster.playbook("site"))) == {"0"}


def test_a_new_cluster_and_an_unchanged_run_do_not_stamp(cluster):
    assert_unchanged(cluster)
    cluster.assert_complete()
    assert not any("voter_list" in cluster.read_record(host) for host in cluster.live)


def test_a_dead_peer_is_replaced_and_returns_without_harm(cluster):
    dead = choose_follower(cluster)
    before = cluster.members
    after = [*(host for host in before if host != dead), cluster.spare[0]]
    with cluster.powered_off(dead):
        cluster.dead = [dead]
        cluster.edit_inventory(after, [dead])
        preview = cluster.playbook("site", "--check")
        assert f"add the voter {after[-1][-1]}" in preview
        assert f"remove the voter {dead[-1]}" in preview
        assert "voter_list" not in cluster.read_record(cluster.leader())
        cluster.edit_inventory(before)
        change(cluster, "replace a dead peer", after)
        epoch = cluster.info()["epoch"]
    cluster.dead = []
    with cluster.measure("a removed peer returns, and site.yml resets it"):
        cluster.wait_until_running(dead)
        output = cluster.playbook("site")
    assert ONLINE not in output
    assert not [line for line in changes(output) if "Update |" in line]
    assert cluster.info()["epoch"] == epoch
    assert not cluster.on(dead).file("/opt/javacluster").exists
    cluster.assert_complete()


def test_the_leader_is_replaced(cluster):
    leader = cluster.leader()
    after = [*(host for host in cluster.members if host != leader), cluster.spare[0]]
    change(cluster, "replace the leader", after)


def test_a_peer_moves_to_another_address(cluster):
    leader = cluster.leader()
    starts = cluster.read_starts()
    stamp = cluster.read_record(leader)["voter_list"]
    old_address = cluster.address(leader)
    cluster.add_address(leader, re.sub(r"\d+$", "99", old_address))
    cluster.edit_inventory(cluster.members)
    with cluster.measure("change the leader's address"):
        cluster.playbook("site")
    cluster.assert_complete()
    assert cluster.find_restarted(starts) == [leader]
    assert old_address not in cluster.run(cluster.gateway, "nft list table inet javacluster")
    assert old_address not in cluster.run(leader, "ss --no-header --tcp --numeric 'dport = :8012'")
    assert cluster.read_record(leader)["voter_list"][2] == stamp[2]


def test_the_next_run_completes_a_replacement_that_was_interrupted_three_times(cluster):
    old = choose_follower(cluster)
    cluster.edit_inventory([*(host for host in cluster.members if host != old), cluster.spare[0]], [old])
    with cluster.measure("replace a peer, with three interruptions"):
        cluster.interrupt("site", "Update | Change the node", 1)
        assert len(cluster.read_voters()) == 3
        cluster.interrupt("site", "Voters | Show the step", 2)
        print("voters after the second interruption:", cluster.read_voters())
        cluster.interrupt("site", "Stop | Stop the node", 1)
        assert cluster.read_voters() == cluster.members
        cluster.playbook("site")
    cluster.assert_complete()
    assert not cluster.on(old).file("/opt/javacluster").exists


def test_reset_removes_the_remaining_nodes(cluster):
    cluster.playbook("reset")
    assert not any(cluster.on(host).file("/opt/javacluster").exists for host in cluster.all)
