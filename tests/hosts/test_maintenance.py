"""The tasks of docs/operate/maintenance.md under load, while a worker is dead."""

from __future__ import annotations

import pytest

from tests.hosts.fleet import INVENTORY, eventually
from tests.hosts.operations import STATE, javacluster, overlay
from tests.hosts.rolls import changes, releases
from tests.support.repository import copy_source


@pytest.fixture
def cluster(fleet_with_dead_worker):
    fleet_with_dead_worker.healthy()
    return fleet_with_dead_worker


def test_verify_passes_and_names_dead_hosts(cluster):
    with cluster.measure("check the cluster"):
        output = cluster.playbook("verify")
    cluster.assert_names_dead_hosts(output)
    assert changes(output) == []


def test_a_preview_restarts_no_node(cluster):
    starts = cluster.read_starts()
    with cluster.measure("see what a run would change"):
        output = cluster.playbook("site", "--check", "--diff", "-e", "javacluster_restart=true")
    cluster.assert_names_dead_hosts(output)
    assert all(f"{host}: restart in turn" in output for host in cluster.live)
    assert cluster.find_restarted(starts) == []


def test_a_new_release_and_a_changed_setting_reach_all_live_hosts(cluster, tmp_path):
    copy_source(tmp_path)
    with (tmp_path / "cluster" / "version.py").open("a") as file:
        file.write("# another release\n")
    cluster.variables["javacluster_source"] = str(tmp_path)
    line = cluster.change_limit()
    old = releases(cluster, cluster.gateway)
    with cluster.measure("install a new release and a changed node.yml"):
        output = cluster.playbook("rolling_update")
    cluster.assert_names_dead_hosts(output)
    (new,) = {releases(cluster, host) for host in cluster.live}
    assert new != old
    assert all(line in text for text in cluster.read_file("node.yml").values())


def test_a_drained_leader_hands_over_and_returns(cluster):
    leader = cluster.leader()
    node = cluster.info()["leader"]
    options = (
        f"--gateway=http://{cluster.address(cluster.gateway)}:8888",
        f"--authority={INVENTORY}/secrets",
    )
    with cluster.measure("take a host out of service"):
        javacluster("drain", node, *options)
        assert cluster.leader(leader) != leader
        cluster.run(leader, "systemctl restart javacluster")
        assert cluster.on(leader).file(f"{STATE}/drained.json").exists
        eventually(lambda: cluster.status(leader) == "ALIVE", "the node is back")
        javacluster("drain", node, "--undo", *options)
        cluster.healthy()


def test_the_drill_changes_the_leader(cluster):
    leader = cluster.leader()
    epoch = cluster.info()["epoch"]
    with cluster.measure("test the loss of the leader"):
        output = cluster.playbook("drill")
    cluster.assert_names_dead_hosts(output)
    assert cluster.info()["epoch"] > epoch
    assert cluster.on(leader).service("javacluster").is_running


def test_a_dead_worker_is_retired_without_a_restart_of_the_others(cluster):
    worker = cluster.group("workers")[0]
    lives = cluster.lives(worker)
    with cluster.measure("remove a worker"):
        output = cluster.playbook("site", extra=overlay(retired={worker: None}))
    cluster.assert_names_dead_hosts(output)
    assert cluster.address(worker) not in cluster.run(cluster.gateway, "nft list table inet javacluster")
    cluster.playbook("site")
    assert cluster.lives(worker) == lives


def test_a_peer_that_lost_its_disk_is_installed_alone(cluster):
    peer = cluster.followers()[0]
    lives = cluster.lives(peer, *cluster.dead)
    cluster.playbook("reset", "--limit", peer)
    with cluster.measure("replace a host that lost its disk"):
        cluster.playbook("site", "--limit", peer)
    cluster.healthy()
    assert cluster.lives(peer, *cluster.dead) == lives


def test_all_nodes_restart_for_an_updated_jdk(cluster):
    starts = cluster.read_starts()
    with cluster.measure("use an updated JDK"):
        cluster.playbook("rolling_update", "-e", "javacluster_restart=true")
    assert cluster.find_restarted(starts) == cluster.live
