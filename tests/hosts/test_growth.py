"""A cluster with one gateway grows to `HA=1` as docs/operate/vagrant.md describes, while it serves."""

from __future__ import annotations

from tests.hosts.operations import MaintainedFleet
from tests.hosts.vagrant import expect_healthy, vagrant


def test_move_of_the_store_fails_no_request_and_prepares_the_hosts_once() -> None:
    fleet = MaintainedFleet()
    job = fleet.store_job("before the move")
    assert "playbooks/move_store.yml" in vagrant("up", HA="1", fails=True)

    def connect(_label: str) -> None:
        assert fleet.get("/livez").status == 200

    with fleet.load(others=[connect]):
        output = fleet.playbook("move_store")
    assert output.count("Make the service's user]") == 1
    assert output.count("Update etcd's members]") == 1
    assert expect_healthy().info()["job_store"]["shared"]
    assert "before the move" in fleet.get(job).text
    assert "pause" not in fleet.run(fleet.gateway, "systemctl show --property DropInPaths javacluster")
