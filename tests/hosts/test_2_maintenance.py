"""Each row of the table in docs/operate/maintenance.md under load: with a dead worker, and with all hosts up.

Each test prints its failed requests. Changes of the inventory accumulate, and the fixture takes them back.
The recovery of a majority is in test_2_recovery.py, and the move of the store in test_2_store.py.
"""

from __future__ import annotations

import json
import shutil
import ssl
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.hosts.fleet import HELLO, INVENTORY, ROOT, eventually
from tests.hosts.operations import MaintainedFleet, javacluster
from tests.hosts.rolls import changes, releases
from tests.support.https import Authority

pytestmark = pytest.mark.lengthy

STATE = "/var/lib/javacluster"
CONFIG = "/etc/javacluster/node.yml"
BOOT = "cat /proc/sys/kernel/random/boot_id"


@pytest.fixture(scope="module", params=["dead_worker", "all_up"])
def cluster(request):
    """The fleet. At the end, a dead worker returns and must catch up with the release and the keys."""
    fleet = MaintainedFleet()
    fleet.healthy()
    with ExitStack() as stack:
        if request.param == "dead_worker":
            fleet.dead = fleet.group("workers")[:1]
            assert fleet.dead, "the inventory needs a worker"
            stack.enter_context(fleet.powered_off(*fleet.dead))
        yield fleet
    fleet.dead = []
    fleet.variables = {"javacluster_remove_tokens": True}
    fleet.playbook("site")
    fleet.healthy()
    assert len(set(fleet.read_file("cluster.key").values())) == 1
    assert len({releases(fleet, host) for host in fleet.all}) == 1


@pytest.fixture(autouse=True)
def _serving(cluster):
    cluster.healthy()


def overlay(**groups):
    return json.dumps({group: {"hosts": hosts} for group, hosts in groups.items()})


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
    for name in ("pyproject.toml", "setup.py", "constraints.txt", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, tmp_path)
    for name in ("cluster", "frontend"):
        shutil.copytree(ROOT / name, tmp_path / name, ignore=shutil.ignore_patterns("__pycache__"))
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


def test_a_backup_restores_a_deleted_job(cluster, tmp_path):
    path = cluster.store_job("backed up")
    options = ("-e", f"javacluster_backup_directory={tmp_path}")
    with cluster.measure("back up"):
        cluster.playbook("backup", *options)
    assert cluster.request(cluster.gateway, 8888, "DELETE", path).status == 200
    with cluster.measure("restore, which stops the only gateway", is_outage=True):
        cluster.playbook("restore", *options)
    assert "Hello world! backed up" in cluster.get(path).text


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
    epoch = cluster.info()["epoch"]
    with cluster.measure("test the loss of the leader"):
        output = cluster.playbook("drill")
    cluster.assert_names_dead_hosts(output)
    assert cluster.info()["epoch"] > epoch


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


def test_a_peer_is_removed_and_added_while_the_cluster_serves(cluster):
    peer = cluster.peers[-1]
    with cluster.measure("remove a peer"):
        output = cluster.playbook("site", extra=overlay(retired={peer: None}))
    assert "COMMON RESTART" not in output
    assert not cluster.on(peer).file("/opt/javacluster").exists
    assert cluster.status(peer) == "GONE"
    with cluster.measure("add a peer"):
        cluster.playbook("site")
    cluster.healthy()
    assert cluster.role(peer) == "peer"


def test_a_worker_is_retired_without_a_restart_of_the_others(cluster):
    worker = cluster.group("workers")[0]
    lives = cluster.lives(worker)
    with cluster.measure("remove a worker"):
        output = cluster.playbook("site", extra=overlay(retired={worker: None}))
    cluster.assert_names_dead_hosts(output)
    assert cluster.address(worker) not in cluster.run(cluster.gateway, "nft list table inet javacluster")
    if not cluster.dead:
        assert not cluster.on(worker).file("/opt/javacluster").exists
    if not cluster.dead:
        with cluster.measure("add a worker"):
            cluster.playbook("site", "--limit", worker)
    cluster.playbook("site")
    assert cluster.lives(worker) == lives


def test_a_gateway_is_added_and_removed_while_the_cluster_serves(cluster):
    """A worker's machine is the second gateway for a while."""
    spare = [host for host in cluster.group("workers") if host in cluster.live]
    if not spare:
        pytest.skip("needs a second worker, as the first one is dead")
    host = spare[0]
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
    cluster.playbook("site")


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


def test_all_hosts_but_the_only_gateway_reboot(cluster):
    boots = {host: cluster.run(host, BOOT) for host in cluster.live}
    with cluster.measure("reboot the hosts"):
        output = cluster.playbook("reboot")
    cluster.assert_names_dead_hosts(output)
    assert f"skipped {cluster.gateway}, the only live gateway" in output
    assert [host for host in cluster.live if cluster.run(host, BOOT) == boots[host]] == [cluster.gateway]
    assert not any(cluster.on(host).file(f"{STATE}/drained.json").exists for host in cluster.live)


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
