"""playbooks/recover_majority.yml restores service, keeps the job store, and fences the lost peers."""

from __future__ import annotations

import json
from contextlib import ExitStack

import pytest

from tests.hosts.fleet import HELLO, eventually
from tests.hosts.operations import MaintainedFleet
from tests.hosts.rolls import changes


@pytest.fixture
def cluster():
    fleet = MaintainedFleet()
    fleet.healthy()
    return fleet


def test_a_serving_cluster_is_not_recovered(cluster):
    output = cluster.playbook("recover_majority", fails=True)
    assert "leads" in output
    assert changes(output) == []


def test_a_recovery_of_some_tags_is_refused(cluster):
    output = cluster.playbook("recover_majority", "--tags", "javacluster", fails=True)
    assert "without --tags" in " ".join(output.split())
    assert changes(output) == []


def test_lost_peers_that_return_get_no_gateway_and_no_worker(cluster):
    survivor, *lost = cluster.peers
    workers = cluster.group("workers")
    retired = json.dumps({"retired": {"hosts": dict.fromkeys(lost)}})
    path = cluster.store_job("before the loss")
    with ExitStack() as stack:
        for host in (*lost, *workers):
            stack.enter_context(cluster.powered_off(host))
        eventually(lambda: cluster.info()["leader"] is None, "the quorum is lost")
        assert changes(cluster.playbook("recover_majority", fails=True)) == []
        cluster.playbook("recover_majority", extra=retired)
        assert cluster.leader() == survivor
        assert "Hello world! before the loss" in cluster.get(path).text

    for peer in lost:
        eventually(lambda peer=peer: cluster.on(peer).service("javacluster").is_running, f"{peer} runs")
    with cluster.measure("the lost peers return, and site.yml removes them"):
        cluster.playbook("site", "--limit", "workers", extra=retired)
        assert [cluster.status(peer) for peer in lost] == ["GONE"] * len(lost)
        assert cluster.leader() == survivor
        for peer in lost:
            view = json.loads(cluster.request(peer, 8013, "GET", "/cluster-info").text)
            alive = {row["host"] for row in view["nodes"] if row["status"] == "ALIVE"}
            assert alive <= set(map(cluster.address, lost))
        cluster.playbook("site", extra=retired)
    assert not any(cluster.on(peer).file("/opt/javacluster").exists for peer in lost)

    with cluster.measure("one peer grows to three"):
        cluster.playbook("site")
    cluster.healthy()


def test_a_majority_that_lost_its_records_votes_again(cluster):
    path = cluster.store_job("before the loss of the disks")
    for peer in cluster.peers[1:]:
        cluster.run(peer, "systemctl stop javacluster && rm /var/lib/javacluster/record.json")
    eventually(lambda: cluster.info()["leader"] is None, "the quorum is lost")
    cluster.playbook("recover_majority")
    cluster.healthy()
    assert "Hello world! before the loss of the disks" in cluster.get(path).text
    assert cluster.submit(HELLO.format("after the recovery")).status == 200
