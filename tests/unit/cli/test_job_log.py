"""`javacluster logs --job` against the routes of a fake gateway, and on the files of a stopped one."""

import json

import attrs
import pytest

from cluster.config.tokens import Token, digest_of
from cluster.ids import Role
from cluster.local.cluster import Layout, LocalCluster
from tests.support.clients.cli import invoke
from tests.support.gateway.fake_gateway import JOB, Gateway, a_view, returned
from tests.support.gateway.operators import URL, connect_commands, write_key


@pytest.fixture
def cluster(monkeypatch):
    """A gateway at which the tenant `ann` has run a job."""
    gateway = Gateway()
    gateway.access.replace(Token(name=name, sha256=digest_of(name)) for name in ("ann", "bob"))
    gateway.run(Authorization="Bearer ann", X_Request_Id="order 17 & 18")
    gateway.answer(returned(b"x"))
    connect_commands(gateway, monkeypatch)
    return gateway


@pytest.mark.usefixtures("cluster")
def test_a_token_finds_only_its_own_jobs_and_an_operator_all(monkeypatch, tmp_path):
    monkeypatch.setenv("JAVACLUSTER_TOKEN", "ann")
    found = json.loads(invoke("logs", "--gateway", URL, "--job", JOB, "--json").stdout)
    assert found.items() >= {"node": 0, "job": JOB, "tenant": "ann", "workers": [1]}.items()
    monkeypatch.setenv("JAVACLUSTER_TOKEN", "bob")
    assert invoke("logs", "--gateway", URL, "--job", JOB).exit_code == 65
    as_operator = invoke(
        "logs", "--gateway", URL, "--job", "order 17 & 18", "--authority", write_key(tmp_path)
    )
    assert JOB in as_operator.stdout


def test_another_gateway_that_cannot_be_searched_is_named(cluster, monkeypatch):
    rows = tuple(attrs.evolve(row, role=Role.GATEWAY) if row.id == 1 else row for row in a_view().nodes)
    cluster.view = a_view(nodes=rows)
    monkeypatch.setenv("JAVACLUSTER_TOKEN", "ann")
    ran = invoke("logs", "--gateway", URL, "--job", JOB)
    assert JOB in ran.stdout
    assert "gateway 1 was not searched" in ran.stderr
    assert invoke("logs", "--gateway", URL, "--job", "unknown").exit_code == 75


def test_the_rotated_files_of_a_stopped_local_gateway_are_read(cluster, tmp_path):
    local = LocalCluster(tmp_path / "c")
    local.make(Layout(peers=1))
    directory = local.node_directory(0) / "log"
    directory.mkdir(exist_ok=True)
    (directory / "jobs.log.1").write_bytes(cluster.logs.jobs[0])
    ran = invoke("logs", "--directory", str(local.directory), "--job", JOB[:8])
    assert ran.stdout.encode() == cluster.logs.jobs[0]
