"""Hosts reboot, a worker leaves and joins, a new machine replaces the leader, and a reset removes all."""

from __future__ import annotations

import json

import pytest

from tests.hosts.changing_fleet import ChangingFleet, change
from tests.hosts.fleet import Fleet
from tests.hosts.operations import CHANGED_LIMIT, STATE, MaintainedFleet, overlay
from tests.hosts.vagrant import vagrant

BOOT = "cat /proc/sys/kernel/random/boot_id"


@pytest.fixture
def cluster():
    fleet = MaintainedFleet()
    fleet.variables |= json.loads(CHANGED_LIMIT[1])  # as test_operations.py left it
    fleet.healthy()
    return fleet


def test_all_hosts_but_the_only_gateway_reboot(cluster):
    boots = {host: cluster.run(host, BOOT) for host in cluster.all}
    with cluster.measure("reboot the hosts"):
        output = cluster.playbook("reboot")
    assert f"skipped {cluster.gateway}, the only live gateway" in output
    assert [host for host in cluster.all if cluster.run(host, BOOT) == boots[host]] == [cluster.gateway]
    assert not any(cluster.on(host).file(f"{STATE}/drained.json").exists for host in cluster.all)


def test_a_worker_is_retired_and_added_with_a_limit_and_no_other_node_restarts(cluster):
    (worker,) = cluster.group("workers")
    lives = cluster.lives(worker)
    with cluster.measure("remove a worker"):
        cluster.playbook("site", extra=overlay(retired={worker: None}))
    assert not cluster.on(worker).file("/opt/javacluster").exists
    with cluster.measure("add a worker"):
        cluster.playbook("site", "--limit", worker)
    cluster.healthy()
    assert cluster.lives(worker) == lives


def test_the_leader_is_replaced(cluster, tmp_path):
    """The old leader serves until its successor has joined, so its firewall must admit the successor."""
    leader = cluster.leader()
    cluster.find_container(leader)  # only Vagrant's hosts can get a further machine
    vagrant("up", "--no-provision", PEERS=str(len(cluster.peers) + 1))
    grown = ChangingFleet(tmp_path)
    grown.variables |= cluster.variables
    grown.edit_inventory(cluster.peers)
    change(grown, "replace the leader", [host for host in grown.peers if host != leader])


def test_reset_leaves_nothing():
    fleet = Fleet()  # with the further machine
    gateway = fleet.on(fleet.group("gateways")[0])
    assert gateway.run("chmod 0 /var/backups/javacluster/*; systemctl start javacluster-backup").failed
    fleet.playbook("reset", "-e", "javacluster_delete_store=true")
    for host in fleet.all:
        machine = fleet.on(host)
        for path in ("/opt/javacluster", "/etc/javacluster", "/var/lib/javacluster", "/var/log/javacluster"):
            assert not machine.file(path).exists, f"{host}: {path}"
        assert not machine.user("javacluster").exists
        assert "javacluster" not in fleet.run(host, "systemctl list-units --all --no-legend")
        assert "javacluster" not in fleet.run(host, "nft list tables; cat /etc/nftables.conf; ls /etc")
