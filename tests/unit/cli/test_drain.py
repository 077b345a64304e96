"""`javacluster drain` against the routes of a fake gateway and its peer."""

from itertools import count

import attrs
import pytest

from cluster.cli import drain as command
from cluster.ids import Status
from cluster.local.cluster import Layout, LocalCluster
from tests.support.clients.cli import invoke
from tests.support.gateway.fake_gateway import Gateway, a_view
from tests.support.gateway.operators import URL, connect_commands, set_peer_view, write_key


@pytest.fixture
def cluster(monkeypatch):
    gateway = Gateway()
    set_peer_view(gateway)
    connect_commands(gateway, monkeypatch)
    return gateway


@pytest.fixture
def drain(tmp_path):
    authority = write_key(tmp_path)
    return lambda *arguments: invoke("drain", "--gateway", URL, "--authority", authority, *arguments)


def test_drain_waits_for_jobs_and_leadership_and_undo_removes_the_mark(cluster, drain, monkeypatch):
    set_peer_view(cluster, running=1, leader=1)
    later = [{"leader": 1}, {"leader": 2}]
    monkeypatch.setattr(command, "sleep", lambda _seconds: set_peer_view(cluster, **later.pop(0)))
    assert drain("1").stdout.startswith("node 1 is drained, and runs no job;")
    assert later == []
    assert cluster.drain_mark.is_set
    assert drain("1", "--undo").exit_code == 0
    assert not cluster.drain_mark.is_set


def test_drain_exits_with_75_if_jobs_outlast_the_wait(cluster, drain, monkeypatch):
    set_peer_view(cluster, running=2)
    monkeypatch.setattr(command, "monotonic", count(step=10).__next__)
    ran = drain("1", "--wait", "5")
    assert ran.exit_code == 75
    assert "still runs 2 jobs" in ran.stderr
    assert drain("1", "--wait", "0").exit_code == 0


def test_the_only_peer_needs_force_and_goes_on_leading(cluster, drain):
    set_peer_view(cluster, slots=(1,), leader=1)
    assert "--force" in drain("1").stderr
    assert "no other peer can take over" in drain("1", "--force").stdout


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("node", "status", "message"),
    [
        ("0", 65, "is a gateway"),
        ("77", 78, "there is no node 77"),
        ("2", 75, "is down"),
        ("x", 78, "neither"),
    ],
)
def test_nodes_that_cannot_be_drained_get_their_reason(cluster, drain, node, status, message):
    rows = tuple(attrs.evolve(row, status=Status.FAILED) if row.id == 2 else row for row in a_view().nodes)
    cluster.view = a_view(nodes=rows)
    ran = drain(node)
    assert ran.exit_code == status
    assert message in ran.stderr


def test_a_stopped_local_node_is_refused_with_the_command_that_starts_it(tmp_path):
    LocalCluster(tmp_path / "c").make(Layout(peers=1))
    assert "javacluster start 1" in invoke("drain", "1", "--directory", str(tmp_path / "c")).stderr


def test_a_remote_cluster_needs_the_authority():
    assert "--authority" in invoke("drain", "1", "--gateway", URL).stderr


@pytest.mark.exhaustive
@pytest.mark.parametrize(("passphrase", "status"), [("right", 0), ("wrong", 78), ("", 78)])
def test_an_encrypted_key_needs_its_passphrase(cluster, drain, tmp_path, monkeypatch, passphrase, status):
    write_key(tmp_path, b"right")
    monkeypatch.setenv("JAVACLUSTER_PASSPHRASE", passphrase)
    assert drain("1").exit_code == status
    assert cluster.drain_mark.is_set == (status == 0)
