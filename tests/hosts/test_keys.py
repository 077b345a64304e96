"""Keys, certificates and tokens are replaced under load, while a worker is dead."""

from __future__ import annotations

import json
import shutil
import ssl
from pathlib import Path

import pytest

from tests.hosts.fleet import HELLO, INVENTORY
from tests.hosts.operations import STATE, javacluster
from tests.hosts.rolls import changes
from tests.support.network.https import Authority

CONFIG = "/etc/javacluster/node.yml"


@pytest.fixture
def cluster(fleet_with_dead_worker):
    fleet_with_dead_worker.healthy()
    return fleet_with_dead_worker


def test_a_rotation_replaces_the_key_without_a_restart(cluster):
    old = cluster.read_file("cluster.key")[cluster.gateway].splitlines()[-1]
    starts = cluster.read_starts()
    with cluster.measure("replace the cluster's key"):
        output = cluster.playbook("rotate_keys")
    cluster.assert_names_dead_hosts(output)
    assert set(cluster.read_file("cluster.key").values()) == {
        Path(INVENTORY, "secrets/cluster.key").read_text()
    }
    assert old not in Path(INVENTORY, "secrets/cluster.key").read_text()
    assert cluster.find_restarted(starts) == []


def test_a_new_callback_key_restarts_only_the_gateway(cluster):
    key = f"the key while {len(cluster.dead)} hosts are dead"
    cluster.variables["javacluster_callback_key"] = key
    starts = cluster.read_starts()
    with cluster.measure("replace the callback key"):
        output = cluster.playbook("rolling_update", "--diff")
    assert key not in output
    assert cluster.on(cluster.gateway).file("/etc/javacluster/callback.key").content_string == key
    assert cluster.find_restarted(starts) == [cluster.gateway]


def test_certificates_that_expire_are_renewed(cluster):
    old = cluster.read_file("node.pem")
    with cluster.measure("renew the nodes' certificates"):
        cluster.playbook("rolling_update", "-e", "pki_renew_days=36500")
    assert not set(old.values()) & set(cluster.read_file("node.pem").values())


def test_a_renewed_https_certificate_needs_no_restart(cluster, tmp_path):
    authority = Authority(tmp_path)
    authority.issue()
    files = {
        "javacluster_tls_certificate_file": str(authority.certificate_file),
        "javacluster_tls_key_file": str(authority.key_file),
    }
    cluster.playbook("deploy", "--limit", "gateways", "-e", json.dumps(files))
    cluster.https = ssl.create_default_context(cafile=authority.ca_file)
    cluster.https.check_hostname = False
    cluster.https.verify_flags &= ~ssl.VERIFY_X509_STRICT
    try:
        cluster.healthy()
        authority.issue()
        starts = cluster.read_starts()
        with cluster.measure("renew the HTTPS certificate"):
            cluster.playbook("rolling_update", "-e", json.dumps(files))
        served = ssl.get_server_certificate((cluster.address(cluster.gateway), 8888))
        assert served in authority.certificate_file.read_text()
        assert cluster.find_restarted(starts) == []
    finally:
        cluster.https = None
        cluster.playbook("deploy", "--limit", "gateways")


def test_a_token_is_added_and_revoked_and_its_tenant_is_purged(cluster, tmp_path):
    """Vagrant's gateway also admits the load's anonymous requests."""
    file = tmp_path / "tokens.yml"
    first = javacluster("keys", "token", "first", "--file", file)
    cluster.variables |= {"javacluster_tokens_file": str(file), "javacluster_token": first}
    with cluster.measure("add the first token"):
        cluster.playbook("site", "--limit", "gateways")
    path = cluster.store_job("of the first tenant", first)

    second = javacluster("keys", "token", "second", "--file", file)
    javacluster("keys", "revoke", "first", "--file", file)
    cluster.variables["javacluster_token"] = second
    starts = cluster.read_starts()
    with cluster.measure("add and revoke a token"):
        cluster.playbook("site", "--limit", "gateways")
    assert cluster.get(path, first).status == 401
    assert cluster.submit(HELLO.format("with a new token"), second).status == 200
    assert cluster.find_restarted(starts) == []

    transfer = f"/opt/javacluster/current/bin/javacluster keys transfer --config {CONFIG}"
    assert "can be reached" in cluster.run(cluster.gateway, f"runuser -u javacluster -- {transfer}")

    purge = f"/opt/javacluster/current/bin/javacluster keys purge first --yes --config {CONFIG}"
    query = f'import sqlite3; print(*sqlite3.connect("{STATE}/jobs.sqlite").iterdump())'
    dump = f"runuser -u javacluster -- python3 -c '{query}'"
    job = path.rpartition("/")[2]
    assert job in cluster.run(cluster.gateway, dump).lower()
    with cluster.measure("delete a tenant's data"):
        cluster.run(cluster.gateway, f"runuser -u javacluster -- {purge}")
        assert cluster.store_job("after the purge")
    assert job not in cluster.run(cluster.gateway, dump).lower()

    output = cluster.playbook("deploy", "--limit", "gateways", "-e", "javacluster_tokens_file=", fails=True)
    assert "javacluster_tokens_file is not set" in output
    assert changes(output) == []


def test_lost_secrets_are_replaced_and_jobs_stay(cluster, tmp_path):
    path = cluster.store_job("under the old authority")
    old = cluster.read_file("authority.pem")[cluster.gateway]
    shutil.move(Path(INVENTORY, "secrets"), tmp_path)
    with cluster.measure("replace lost secrets: a common restart", is_outage=True):
        output = cluster.playbook("replace_secrets")
    cluster.assert_names_dead_hosts(output)
    (new,) = set(cluster.read_file("authority.pem").values())
    assert new != old
    assert "Hello world! under the old authority" in cluster.get(path).text
    assert cluster.submit(HELLO.format("under the new authority")).status == 200
