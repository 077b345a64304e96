"""Operations of docs/operate/maintenance.md, under load where that page promises that no request is lost."""

from __future__ import annotations

import json
import re
import shutil
import socket
import ssl
import subprocess
import sys
from contextlib import ExitStack, closing
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any

import pytest

from tests.hosts.fleet import HELLO, ROOT, Fleet, ansible, eventually
from tests.hosts.rolls import changes, in_turn, releases
from tests.support.https import Authority
from tests.support.releases import FIRST, LAST, RELEASES, SECOND, has_changed_since, source_of

PROMETHEUS = "http://127.0.0.1:9090/api/v1"


def test_a_wrong_configuration_is_refused_before_anything_stops(fleet: Fleet) -> None:
    """`check-config` names the wrong setting, and the nodes run on without a restart."""
    lives = fleet.lives()
    wrong = '{"javacluster_settings": {"work": {"slots": -1}}}'
    said = fleet.playbook("rolling_update", "-e", wrong, fails=True)
    assert "$.work.slots" in said
    assert fleet.lives() == lives


def changed(tmp_path: Path, suffix: str, service: str = "") -> Path:
    """Make a changed copy of the sources: `suffix` ends the version, `service` the module `node_process`."""
    source = tmp_path / "source"
    source.mkdir()
    for name in ("pyproject.toml", "setup.py", "constraints.txt", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, source)
    ignored = shutil.ignore_patterns("__pycache__", "node_modules")
    for name in ("cluster", "frontend"):
        shutil.copytree(ROOT / name, source / name, ignore=ignored)
    version = source / "cluster" / "version.py"
    version.write_text(re.sub(r'__version__ = "(.*)"', rf'__version__ = "\1{suffix}"', version.read_text()))
    with (source / "cluster" / "node_process.py").open("a") as file:
        file.write(service)
    return source


LONG_DAYS = 36_500
"""Certificates that expire within this many days are renewed: all of them."""


def certificates(fleet: Fleet) -> set[str]:
    """Return a digest of each node's certificate."""
    return {fleet.run(host, "sha256sum /etc/javacluster/node.pem") for host in fleet.all}


def select_source(commit: str) -> tuple[str, str]:
    """Return the options with which today's playbooks install an earlier release."""
    return "-e", f"javacluster_source={source_of(commit)}"


def token(file: Path, name: str) -> str:
    """Make a token for a tenant, as an operator does."""
    command = [str(Path(sys.executable).with_name("javacluster")), "keys", "token", name, "--file", str(file)]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


STATE = "/var/lib/javacluster"
JAVA = {"compiler_warmup_rounds": 1, "default": "{{ default_java | default(0) }}"}
"""Settings that the first release does not know; the second is that of Vagrant's inventory."""
NEWER = ("-e", json.dumps({"javacluster_settings": {"java": JAVA}}))

APART = ("-e", json.dumps({"javacluster_settings": {"java": {**JAVA, "cache_directory": f"{STATE}/first"}}}))
"""These settings, and a directory for what the first release prepares: it would remove what others did."""


def runs_first_release(fleet: Fleet, said: str) -> None:
    """Check that all nodes run release 0.1.0, which got a node.yml without the newer setting."""
    assert {releases(fleet, host).split("/")[1].split("-")[0] for host in fleet.all} == {"0.1.0"}
    eventually(lambda: fleet.versions() == {"0.1.0"}, "all run it")
    assert "does not know java.compiler_warmup_rounds" in said


@pytest.mark.lengthy
def test_a_roll_to_the_first_release_and_back_by_name_loses_no_request(fleet: Fleet) -> None:
    """An update is taken back, and made again with the release that the nodes still have (V1, V4)."""
    fleet.healthy()
    before, leader = releases(fleet, fleet.peers[0]), fleet.leader()
    with fleet.load():
        said = fleet.playbook("rolling_update", *select_source(FIRST), *NEWER)
        runs_first_release(fleet, said)
        in_turn(fleet, said, leader)
        fleet.playbook("rolling_update", "-e", f"javacluster_release={Path(before).name}")
    assert {releases(fleet, host) for host in fleet.all} == {before}
    fleet.healthy()


BROKEN = """
_start = start


def start(config, *rest):
    if config.me.role is Role.PEER:
        raise SystemExit(1)
    return _start(config, *rest)
"""


@pytest.mark.lengthy
def test_a_release_that_does_not_start_stops_the_roll(fleet: Fleet, tmp_path: Path) -> None:
    """One node is lost, the cluster goes on, and a rollback repairs the node; no request fails."""
    fleet.healthy()
    before, leader = releases(fleet, fleet.peers[0]), fleet.leader()
    with fleet.load():
        said = fleet.playbook(
            "rolling_update",
            *("-e", f"javacluster_source={changed(tmp_path, '+broken', BROKEN)}"),
            *("-e", "javacluster_ready_s=20"),
            fails=True,
        )
        assert [releases(fleet, peer) for peer in fleet.peers].count(before) == len(fleet.peers) - 1, said
        assert all("+broken" in fleet.run(host, "ls /opt/javacluster/releases") for host in fleet.all), (
            "it was there everywhere before anything stopped"
        )
        assert fleet.leader() == leader
        fleet.playbook("rolling_update", "-e", f"javacluster_release={Path(before).name}")
    assert {releases(fleet, host) for host in fleet.all} == {before}
    fleet.healthy()


CHANGED_LIMIT = ("-e", json.dumps({"javacluster_settings": {"java": JAVA, "limits": {"wall_s": 11}}}))


def test_check_mode_shows_the_pending_changes_and_no_others(fleet: Fleet) -> None:
    """The run would install a release, a limit and a secret. All other tasks report no change."""
    lives = fleet.lives()
    before = releases(fleet, fleet.peers[0])
    secret = "the-key-that-signs-callbacks"
    options = (*select_source(RELEASES[LAST]), *CHANGED_LIMIT, "-e", f"javacluster_callback_key={secret}")
    output = fleet.playbook("site", "--check", "--diff", "-vvv", *options)
    assert sorted(changes(output)) == sorted(
        f"javacluster : Update | Compare the node: [{host}]" for host in fleet.all
    )
    assert output.count("\n+  wall_s: 11\n") == len(fleet.all)
    if has_changed_since(LAST, "cluster"):
        assert output.count(f"\n-{Path(before).name}\n+{LAST}-") == len(fleet.all)
    for host in fleet.all:
        assert f"{host}: restart in turn" in output
    assert secret not in output
    assert fleet.run(fleet.peers[0], "tail -n 1 /etc/javacluster/cluster.key").split()[1] not in output
    assert fleet.lives() == lives
    assert releases(fleet, fleet.peers[0]) == before


def test_a_dead_worker_misses_a_new_key_and_a_changed_limit_and_catches_up(fleet: Fleet) -> None:
    """No request fails (X1). The run after the worker's return changes no other host."""
    fleet.healthy()
    dead = fleet.group("workers")[:1]
    old_key = fleet.run(fleet.peers[0], "tail -n 1 /etc/javacluster/cluster.key")
    with fleet.load(), ExitStack() as outage:
        for host in dead:
            outage.enter_context(fleet.powered_off(host))
        rotation = fleet.playbook("rotate_keys")
        leader = fleet.leader()
        update = fleet.playbook("site", *CHANGED_LIMIT)
    in_turn(fleet, update, leader, *dead)
    for host in dead:
        assert f"skipped {host}" in rotation
        assert f"skipped {host}" in update

    recap = re.findall(r"(?m)^(\S+)\s*: ok=\d+\s+changed=(\d+)", fleet.playbook("site", *CHANGED_LIMIT))
    assert {host: count != "0" for host, count in recap} == {host: host in dead for host in fleet.all}
    fleet.healthy()
    (keys,) = {fleet.run(host, "grep -v '#' /etc/javacluster/cluster.key") for host in fleet.all}
    assert len(keys.splitlines()) == 1
    assert old_key.strip() not in keys
    for host in fleet.all:
        assert "wall_s: 11" in fleet.run(host, "cat /etc/javacluster/node.yml")


@pytest.mark.lengthy
def test_a_host_that_lost_its_disk_is_replaced(fleet: Fleet) -> None:
    """The node comes back without its record, and gains its vote by itself (N5)."""
    victim = fleet.followers()[0]
    fleet.playbook("reset", "--limit", victim)
    assert not fleet.on(victim).file("/var/lib/javacluster").exists
    fleet.playbook("site", "--limit", victim)
    fleet.healthy()
    answer = fleet.submit(HELLO.format("with a new disk"))
    assert (answer.status, answer.text) == (200, "Hello world! with a new disk")


@pytest.mark.lengthy
def test_a_peer_leaves_and_another_joins(fleet: Fleet) -> None:
    """In between, the machine is a worker for a while: adding or removing one restarts no other node."""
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


@pytest.mark.lengthy
def test_a_drill_stops_the_leader_and_sees_no_request_fail(fleet: Fleet) -> None:
    leader = fleet.leader()
    with fleet.load():
        fleet.playbook("drill")
    assert fleet.on(leader).service("javacluster").is_running


@pytest.mark.lengthy
def test_prometheus_watches_and_its_rules_see_a_stopped_node(fleet: Fleet) -> None:
    """The distribution's Prometheus, with the inventory's targets and the runbook's alerts."""
    gateway, victim = fleet.group("gateways")[0], fleet.followers()[0]
    extra = f"monitoring:\n  hosts:\n    {gateway}:\n"
    fleet.playbook("monitoring", extra=extra)
    assert "changed=0" in fleet.playbook("monitoring", extra=extra)

    def ask(path: str) -> dict[str, Any]:
        answer: dict[str, dict[str, Any]] = json.loads(
            fleet.run(
                gateway,
                "python3 -c 'import sys, urllib.request as u; "
                f"sys.stdout.write(u.urlopen(sys.argv[1]).read().decode())' {PROMETHEUS}/{path}",
            )
        )
        return answer["data"]

    def up() -> int:
        return [target["health"] for target in ask("targets")["activeTargets"]].count("up")

    def alerts() -> set[str]:
        return {alert["labels"]["alertname"] for alert in ask("alerts")["alerts"]}

    eventually(lambda: up() == len(fleet.all), "every node is scraped")
    eventually(lambda: not alerts(), "no alert")
    loaded = {rule["name"] for group in ask("rules?type=alert")["groups"] for rule in group["rules"]}
    runbook = set(
        re.findall(r"^## (Javacluster\w+)$", (ROOT / "docs/operate/alerts.md").read_text(), re.MULTILINE)
    )
    assert loaded == runbook
    fleet.run(victim, "systemctl stop javacluster")
    expected = {"JavaclusterNodeFailed"} | ({"JavaclusterQuorumAtRisk"} if len(fleet.peers) == 3 else set())
    eventually(lambda: expected <= alerts(), "the alerts")
    fleet.run(victim, "systemctl start javacluster")
    eventually(lambda: not alerts(), "no alert any more")


LTI = {"lti": {"url": "https://tool.test"}}
WITH_LTI = ("-e", json.dumps({"javacluster_settings": {"java": JAVA, "gateway": LTI}}))


@pytest.mark.lengthy
def test_a_rolling_update_from_release_0_2_1_loses_no_request_and_no_stored_job(fleet: Fleet) -> None:
    """The old release also has to open the job store that this one has left."""
    fleet.healthy()
    before, versions, gateway = releases(fleet, fleet.peers[0]), fleet.versions(), fleet.group("gateways")[0]
    fleet.playbook("deploy", *select_source(SECOND), *APART)
    assert releases(fleet, fleet.peers[0]) != before
    eventually(lambda: fleet.versions() == {"0.2.1"}, "all run it")
    fleet.healthy()
    body = json.dumps({"source": HELLO.format("stored by 0.2.1")}).encode()
    job = json.loads(fleet.request(gateway, 8888, "POST", "/v1/jobs", body, kind="application/json").text)[
        "job"
    ]

    leader = fleet.leader()
    with fleet.load():
        said = fleet.playbook("rolling_update", *WITH_LTI)
    in_turn(fleet, said, leader)
    assert {releases(fleet, host) for host in fleet.all} == {before}
    eventually(lambda: fleet.versions() == versions, "all run the new one")
    assert '"kty":"RSA"' in fleet.request(gateway, 8888, "GET", "/lti/keys").text
    assert "Hello world! stored by 0.2.1" in fleet.request(gateway, 8888, "GET", f"/v1/jobs/{job}").text


@pytest.mark.lengthy
def test_a_rolling_update_from_the_first_release_loses_no_request(fleet: Fleet, tmp_path: Path) -> None:
    """Gateways and followers restart one by one, the leader last, while clients wait (V1, V4).

    All nodes get the first release at once before, which does not know one of the settings. From then on, the
    gateway requires tokens. The update also renews certificates.
    """
    fleet.healthy()
    before, versions = releases(fleet, fleet.peers[0]), fleet.versions()
    file = tmp_path / "tokens.yml"
    first = token(file, "verify")
    told = (
        *("-e", f"javacluster_tokens_file={file}", "-e", f"javacluster_token={first}"),
        *("-e", '{"javacluster_role_settings": {}}'),
        *NEWER,
    )
    runs_first_release(fleet, fleet.playbook("deploy", *select_source(FIRST), *told, *APART))
    fleet.healthy()
    assert fleet.submit(HELLO.format("without a token")).status == 401

    leader, old = fleet.leader(), certificates(fleet)
    with fleet.load(first):
        said = fleet.playbook("rolling_update", "-e", f"pki_renew_days={LONG_DAYS}", *told)
    in_turn(fleet, said, leader)
    assert {releases(fleet, host) for host in fleet.all} == {before}
    eventually(lambda: fleet.versions() == versions, "all run the new one")
    assert "compiler_warmup_rounds: 1" in fleet.run(fleet.peers[0], "cat /etc/javacluster/node.yml")
    assert not old & certificates(fleet), "each has a new one (X1)"

    assert fleet.submit(HELLO.format("without a token")).status == 401
    life, second = fleet.lives(), token(file, "teacher")
    fleet.playbook("deploy", "--limit", fleet.group("gateways")[0], *told)
    assert fleet.submit(HELLO.format("with another"), second).text == "Hello world! with another"
    assert fleet.lives() == life, "a further token needs no restart"


INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get -q install -y --no-install-recommends"
BASE_ON_A_VM = """
- hosts: gateways[0]
  become: true
  pre_tasks:
    - ansible.builtin.set_fact: {virtualization_type: kvm, cacheable: true}
  roles: [base]
"""


@pytest.mark.lengthy
def test_a_time_daemon_is_installed_only_where_there_is_none(fleet: Fleet, tmp_path: Path) -> None:
    """The role is told that the container is a virtual machine. No daemon runs: it would ask time servers."""
    gateway, playbook = fleet.group("gateways")[0], tmp_path / "base.yml"
    host = fleet.on(gateway)
    if "time-daemon" in fleet.run(gateway, "dpkg-query --show --showformat='${Provides} '"):
        pytest.skip("the test would replace the host's own time daemon")
    playbook.write_text(BASE_ON_A_VM)
    fleet.run(gateway, "systemctl mask chrony systemd-timesyncd")
    try:
        ansible("ansible-playbook", str(playbook))
        assert host.package("systemd-timesyncd").is_installed
        fleet.run(gateway, f"{INSTALL} chrony")
        assert changes(ansible("ansible-playbook", str(playbook))) == []
        assert host.package("chrony").is_installed
    finally:
        fleet.run(gateway, "dpkg --purge chrony systemd-timesyncd; systemctl unmask chrony systemd-timesyncd")


def test_a_gateway_serves_https_and_its_jobs_survive_a_restore(fleet: Fleet, tmp_path: Path) -> None:
    """The playbooks' own probes work with TLS, and a renewal restarts nothing."""
    gateway, authority = fleet.group("gateways")[0], Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(authority.ca_file)
    variables = {
        "javacluster_tls_certificate_file": str(authority.certificate_file),
        "javacluster_tls_key_file": str(authority.key_file),
        "javacluster_backup_directory": str(tmp_path / "backups"),
    }
    options = ("--limit", gateway, "-e", json.dumps(variables))

    def connect() -> ssl.SSLSocket:
        plain = socket.create_connection((fleet.address(gateway), 8888), 120)
        return context.wrap_socket(plain, server_hostname="localhost")

    def request(method: str, path: str, body: str | None = None) -> tuple[int, Any]:
        with closing(HTTPSConnection("localhost", 8888)) as connection:
            connection.sock = connect()
            connection.request(method, path, body, {"Content-Type": "application/json"} if body else {})
            response = connection.getresponse()
            return response.status, json.loads(response.read())

    def serial_number() -> int:
        with connect() as connection:
            return int(connection.getpeercert()["serialNumber"], 16)

    authority.issue()
    fleet.playbook("deploy", *options, "-e", "javacluster_remove_tokens=true")  # of a lengthy test
    fleet.healthy()
    fleet.playbook("verify", *options)
    assert fleet.request(gateway, 8888, "GET", "/v1/runtimes").status == 400
    renewed = authority.issue()
    lives = fleet.lives()
    fleet.playbook("deploy", *options)
    assert fleet.lives() == lives
    eventually(lambda: serial_number() == renewed.serial_number, "the renewed certificate is served")

    source = 'public class A { public String run() { return "kept"; } }'
    status, job = request("POST", "/v1/jobs", json.dumps({"source": source}))
    assert status == 202, job
    path = f"/v1/jobs/{job['job']}"
    eventually(lambda: request("GET", f"{path}?wait=10")[1]["status"] == "finished", "the job ends")
    fleet.playbook("backup", *options)
    assert (tmp_path / "backups" / f"{gateway}.sqlite").stat().st_mode & 0o777 == 0o600
    assert (request("DELETE", path)[0], request("GET", path)[0]) == (200, 404)
    fleet.playbook("restore", *options)
    assert request("GET", path)[1]["result"]["runs"][0]["value"] == "kept"
    assert fleet.on(gateway).file(f"{STATE}/jobs.sqlite").user == "javacluster"


@pytest.mark.lengthy
def test_gateways_get_the_job_database_and_the_callback_key_from_the_vault(
    fleet: Fleet, tmp_path: Path
) -> None:
    """A gateway with `callback_allow` starts only if it can use the key. No output shows a secret."""
    gateway, peer = fleet.group("gateways")[0], fleet.peers[0]
    database_password, key = "password-of-the-database", "the-key-that-signs-callbacks"
    secrets = {
        "javacluster_jobs_database": f"host=127.0.0.1 dbname=jobs user=jobs password={database_password}",
        "javacluster_callback_key": key,
    }
    vault, password = tmp_path / "vault.yml", tmp_path / "password"
    vault.write_text(json.dumps(secrets))
    password.write_text("of the vault")
    ansible("ansible-vault", "encrypt", f"--vault-password-file={password}", str(vault), inventories=())
    psql = "runuser -u postgres -- psql --no-align --tuples-only"
    fleet.run(gateway, f"{INSTALL} postgresql && systemctl start postgresql")
    create = f"CREATE USER jobs PASSWORD '{database_password}'"
    fleet.run(gateway, f"{psql} -c \"{create}\" -c 'CREATE DATABASE jobs OWNER jobs'")

    settings = {"gateway": {"allow_anonymous": True, "compat": {"callback_allow": ["grader.example.org"]}}}
    extra = json.dumps({"all": {"hosts": {gateway: {"javacluster_role_settings": settings}}}})
    options = (f"--vault-password-file={password}", "-e", f"@{vault}", "--diff", "-v")
    output = fleet.playbook("deploy", "--limit", f"{gateway},{peer}", *options, extra=extra)
    assert database_password not in output
    assert key not in output
    for name, secret in zip(("jobs-database", "callback.key"), secrets.values(), strict=True):
        file = fleet.on(gateway).file(f"/etc/javacluster/{name}")
        assert (file.user, file.group, file.mode) == ("root", "javacluster", 0o640)
        assert file.content_string == secret
        assert not fleet.on(peer).file(f"/etc/javacluster/{name}").exists
    fleet.healthy()
    tables = f"{psql} jobs -c \"SELECT tablename FROM pg_tables WHERE tableowner = 'jobs'\""
    eventually(lambda: fleet.run(gateway, tables).strip(), "the gateway creates its tables")


def test_reset_leaves_nothing(fleet: Fleet) -> None:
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


def test_site_installs_a_new_cluster_after_a_reset(fleet: Fleet, tmp_path: Path) -> None:
    """The chain's first installation was the last release's. One gateway and one peer get a new authority."""
    gateway, peer = fleet.group("gateways")[0], fleet.peers[0]
    others = {host: None for host in fleet.all if host not in {gateway, peer}}
    options = ("--limit", f"{gateway},{peer}", "-e", f"pki_controller_directory={tmp_path / 'secrets'}")
    try:
        fleet.playbook("site", *options, extra=json.dumps({"retired": {"hosts": others}}))
        assert fleet.submit(HELLO.format("newly installed")).text == "Hello world! newly installed"
        assert len(fleet.info()["nodes"]) == 2
    finally:
        fleet.playbook("reset", *options)
