"""Hosts reboot, a new machine replaces the leader, and a reset removes the cluster."""

from __future__ import annotations

import json

from tests.hosts.changing_fleet import ChangingFleet, change
from tests.hosts.fleet import Fleet
from tests.hosts.operations import CHANGED_LIMIT, STATE, MaintainedFleet
from tests.hosts.vagrant import vagrant

BOOT = "cat /proc/sys/kernel/random/boot_id"


def test_all_hosts_but_the_only_gateway_reboot():
    cluster = MaintainedFleet()
    cluster.healthy()
    boots = {host: cluster.run(host, BOOT) for host in cluster.all}
    with cluster.measure("reboot the hosts"):
        output = cluster.playbook("reboot")
    assert f"skipped {cluster.gateway}, the only live gateway" in output
    assert [host for host in cluster.all if cluster.run(host, BOOT) == boots[host]] == [cluster.gateway]
    assert not any(cluster.on(host).file(f"{STATE}/drained.json").exists for host in cluster.all)


def test_the_leader_is_replaced(fleet, tmp_path):
    """The old leader serves until its successor has joined, so its firewall must admit the successor."""
    fleet.find_container(fleet.peers[0])  # only Vagrant's hosts can get a further machine
    leader = fleet.leader()
    vagrant("up", "--no-provision", PEERS=str(len(fleet.peers) + 1))
    cluster = ChangingFleet(tmp_path)
    cluster.variables |= json.loads(CHANGED_LIMIT[1])  # as test_operations.py left it
    cluster.edit_inventory(fleet.peers)
    after = [host for host in cluster.peers if host != leader]
    change(cluster, "replace the leader", after)


def test_reset_leaves_nothing():
    fleet = Fleet()  # with the further machine
    fleet.on(fleet.group("gateways")[0]).run("systemd-run --wait --unit=javacluster-backup false")
    fleet.playbook("reset")
    for host in fleet.all:
        machine = fleet.on(host)
        for path in ("/opt/javacluster", "/etc/javacluster", "/var/lib/javacluster", "/var/log/javacluster"):
            assert not machine.file(path).exists, f"{host}: {path}"
        assert not machine.user("javacluster").exists
        assert "javacluster" not in fleet.run(host, "systemctl list-units --all --no-legend")
        assert "javacluster" not in fleet.run(
            host, "nft list tables; cat /etc/nftables.conf; ls /etc/nftables.d"
        )
