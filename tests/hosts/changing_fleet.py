"""Vagrant's LXC machines under an inventory whose peers the tests choose."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml

from tests.hosts.fleet import INVENTORY, eventually
from tests.hosts.operations import MaintainedFleet

MACHINES = 5
ONLINE = "The peers change while the cluster serves"


class ChangingFleet(MaintainedFleet):
    """A fleet in which `peers` are all machines for peers, and `members` those in the cluster."""

    def __init__(self, directory: Path) -> None:
        super().__init__()
        self.inventory_path = str(directory)
        self.members: list[str] = []
        self.moved: dict[str, str] = {}
        self.variables["pki_controller_directory"] = f"{INVENTORY}/secrets"
        for name in ("group_vars", "current.yml", "hosts.yml"):
            (directory / name).symlink_to(Path(INVENTORY, name))

    @property
    def live(self) -> list[str]:
        hosts = (self.gateway, *self.members, *self.group("workers"))
        return [host for host in hosts if host not in self.dead]

    @property
    def spare(self) -> list[str]:
        return [host for host in self.peers if host not in self.members]

    def address(self, host: str) -> str:
        return self.moved.get(host) or super().address(host)

    def edit_inventory(self, members: Sequence[str], retired: Sequence[str] = ()) -> None:
        self.members = sorted(members)
        machines = yaml.safe_load(Path(INVENTORY, "machines.yml").read_text())
        machines["groups"]["peers"] = f"inventory_hostname in {[*members, *retired]}"
        machines["groups"]["retired"] = f"inventory_hostname in {list(retired)}"
        address = machines["compose"]["ansible_host"]
        machines["compose"]["ansible_host"] = f"{self.moved}.get(inventory_hostname, {address})"
        Path(self.inventory_path, "machines.yml").write_text(json.dumps(machines))

    def read_record(self, host: str) -> dict[str, Any]:
        record: dict[str, Any] = json.loads(self.run(host, "cat /var/lib/javacluster/record.json"))["record"]
        return record

    def read_voters(self) -> list[str]:
        """Return the hosts of the leader's voters."""
        info = json.loads(self.request(self.leader(), 8013, "GET", "/v1/cluster").text)
        return [f"peer-{number}" for number in info["voters"]["ids"]]

    def add_address(self, host: str, address: str) -> None:
        """Give a machine a second address, and use that one from now on."""
        command = ["lxc-attach", "--name", self.find_container(host), "--"]
        subprocess.run(
            [*command, "ip", "address", "add", f"{address}/24", "dev", "eth0"], input=b"", check=True
        )
        self.moved[host] = address

    def assert_complete(self) -> None:
        """Check that exactly the members vote, and are the peers of each node."""
        self.healthy()
        assert self.read_voters() == self.members
        wanted = sorted(map(self.address, self.members))
        for host, text in self.read_file("node.yml").items():
            listed = [each["host"] for each in yaml.safe_load(text)["members"] if each["role"] == "peer"]
            assert sorted(listed) == wanted, host
            assert not self.on(host).file("/run/javacluster.pending").exists

    def wait_until_running(self, host: str) -> None:
        eventually(lambda: self.on(host).service("javacluster").is_running, f"{host} runs")


def change(cluster, task, members):
    """Run site.yml for these peers. No request may fail, and no node that stays may restart."""
    retired = [host for host in cluster.members if host not in members]
    starts = cluster.read_starts()
    cluster.edit_inventory(members, retired)
    with cluster.measure(task):
        output = cluster.playbook("site")
    assert ONLINE in output
    cluster.assert_complete()
    assert all(starts.get(host, start) == start for host, start in cluster.read_starts().items())
    for host in set(retired) - set(cluster.dead):
        assert not cluster.on(host).file("/opt/javacluster").exists


def choose_follower(cluster):
    """Return a follower whose address survives a reboot."""
    return max(set(cluster.members) - {cluster.leader(), *cluster.moved})
