"""Workers and gateways join and leave under load, and a host changes its role."""

from __future__ import annotations

import pytest

from tests.hosts.fleet import HELLO, Fleet
from tests.hosts.operations import MaintainedFleet, overlay


@pytest.fixture
def cluster():
    fleet = MaintainedFleet()
    fleet.healthy()
    return fleet


def test_a_worker_is_retired_and_added_without_a_restart_of_the_others(cluster):
    worker = cluster.group("workers")[0]
    lives = cluster.lives(worker)
    with cluster.measure("remove a worker"):
        output = cluster.playbook("site", extra=overlay(retired={worker: None}))
    cluster.assert_names_dead_hosts(output)
    assert cluster.address(worker) not in cluster.run(cluster.gateway, "nft list table inet javacluster")
    assert not cluster.on(worker).file("/opt/javacluster").exists
    with cluster.measure("add a worker"):
        cluster.playbook("site", "--limit", worker)
    cluster.playbook("site")
    assert cluster.lives(worker) == lives


def test_a_peer_becomes_a_worker_and_a_peer_again(fleet: Fleet) -> None:
    """Adding or removing the worker restarts no other node."""
    machine = fleet.peers[-1]
    retired = f"retired:\n  hosts:\n    {machine}:\n"
    worker = f"workers:\n  hosts:\n    {machine}:\n"
    fleet.playbook("site", extra=retired)
    assert not fleet.on(machine).file("/opt/javacluster").exists
    assert fleet.status(machine) == "GONE"
    assert fleet.submit(HELLO.format("one less")).status == 200

    lives = fleet.lives(machine)
    with fleet.load():
        fleet.playbook("site", extra=worker)
    assert fleet.status(machine) == "ALIVE"
    assert fleet.role(machine) == "worker"
    with fleet.load():
        fleet.playbook("site", extra=retired + worker)
    assert fleet.lives(machine) == lives

    fleet.playbook("site")
    fleet.healthy()
    assert fleet.role(machine) == "peer"


def test_a_gateway_is_added_and_removed_while_the_cluster_serves(cluster):
    """A worker's machine is the second gateway. It is bare afterwards, so this test is the last."""
    host = cluster.group("workers")[0]
    variables = {
        "javacluster_role": "gateway",
        "javacluster_udp": 8000,
        "javacluster_http": 8888,
        "javacluster_role_settings": {"gateway": {"allow_anonymous": True}},
    }
    cluster.playbook("reset", "--limit", host)
    with cluster.measure("add a gateway"):
        cluster.playbook("site", extra=overlay(gateways={host: variables}))
    answer = cluster.request(host, 8888, "POST", "/compileandrun", HELLO.format("second").encode())
    assert answer.text == "Hello world! second"
    with cluster.measure("remove a gateway"):
        cluster.playbook("site", extra=overlay(gateways={host: variables}, retired={host: None}))
    assert not cluster.on(host).file("/opt/javacluster").exists
