"""Any one host may be lost: two gateways with a virtual address, and a replicated database.

`tests/hosts/run` makes these machines with `HA=1 vagrant up`. The last test resets them.
"""

from __future__ import annotations

import shlex
import socket
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.hosts.fleet import Fleet, eventually
from tests.hosts.replicated import (
    ISOLATE,
    Clients,
    find_holders,
    find_primary,
    find_roles,
    isolated,
    query,
    wait_until_whole,
)
from tests.hosts.rolls import changes
from tests.hosts.traffic import GIVE_UP_S, Address

pytestmark = pytest.mark.lengthy

CURL_S = 5
STORED_JOB_S = 45
DATABASE_PORTS = (5432, 2379, 2380, 8008, 8009)
# The gateways still reach the primary, whose commits then wait for a standby.
ISOLATE_FROM = """nft -f - <<'END'
table inet cut {{
  chain input {{ type filter hook input priority -10; ip saddr {{ {0} }} drop; }}
  chain output {{ type filter hook output priority -10; ip daddr {{ {0} }} drop; }}
}}
END"""
CHECK_REPLACING = "/etc/javacluster-address/check-gateway replacing"
HOLD_LOCK = """
import pathlib, time
from cluster.gateway.store.postgres_connection import PostgresConnection
connection = PostgresConnection(pathlib.Path("/etc/javacluster/jobs-database").read_text(), time.time, print)
connection.connect()
connection.begin()
connection.execute("SELECT 1").fetchall()
pathlib.Path("/tmp/holds-lock").touch()
time.sleep(120)
"""


def check_recovery(address: Address, fault: str) -> None:
    """Measure the times from now to a new curl's success, and to a new stored job's result."""
    since = time.monotonic()

    def measure(step: Callable[[], object]) -> float:
        step()
        return time.monotonic() - since

    def repeat_curl() -> None:
        while not address.curl():
            assert time.monotonic() - since < GIVE_UP_S
            time.sleep(0.1)

    with ThreadPoolExecutor(2) as threads:
        curl_s, stored_job_s = threads.map(measure, (repeat_curl, address.run_stored_job))
    print(f"recovery from {fault}: curl {curl_s:.1f} s, stored job {stored_job_s:.1f} s")
    assert curl_s < CURL_S
    assert stored_job_s < STORED_JOB_S


# --- the installation -------------------------------------------------------------------------------------


@pytest.mark.usefixtures("address")
@pytest.mark.parametrize("options", [(), ("--check", "--diff", "-v")], ids=["run", "check"])
def test_second_run_changes_nothing_and_prints_no_secret(fleet: Fleet, options: tuple[str, ...]) -> None:
    password = fleet.run(fleet.group("jobs_database")[0], "cat /etc/javacluster-database/password")
    output = fleet.playbook("site", *options)
    assert changes(output) == []
    assert password not in output
    assert "PRIVATE KEY" not in output


@pytest.mark.usefixtures("address")
def test_database_admits_only_its_hosts_and_the_gateways(fleet: Fleet) -> None:
    host = fleet.group("jobs_database")[0]
    target = fleet.address(host)
    gateway = fleet.on(fleet.group("gateways")[0])
    for port in DATABASE_PORTS:
        with pytest.raises(TimeoutError):
            socket.create_connection((target, port), timeout=1)
        connect = f"import socket; socket.create_connection(('{target}', {port}), 2)"
        assert gateway.run("python3 -c %s", connect).succeeded == (port in {5432, 8009})


@pytest.mark.usefixtures("address")
def test_user_of_programs_gets_nothing_on_a_host_of_the_database(fleet: Fleet) -> None:
    """A program that left its sandbox would pass the firewall, but has no certificate."""
    name = fleet.group("jobs_database")[0]
    target = fleet.address(name)
    read = (
        "import ssl, sys, urllib.request as r; c = ssl._create_unverified_context();"
        " sys.argv[2:] and c.load_cert_chain(*sys.argv[2:]); r.urlopen(sys.argv[1], context=c, timeout=9)"
    )
    own = "/etc/javacluster-database/host.pem /etc/javacluster-database/host.key"
    commands = [
        "cat /etc/javacluster-database/password",
        "ls /var/lib/javacluster-database",
        "ls /run/javacluster-database",
    ]
    for url in (f"https://{target}:2379/version", f"https://{target}:8008/cluster"):
        request = f"python3 -c {shlex.quote(read)} {url}"
        fleet.run(name, f"{request} {own}")
        commands += [request, f"{request} /etc/javacluster/node.pem /etc/javacluster/node.key"]
    for user in ("postgres", "replicator", "javacluster"):
        commands += [f"psql -w 'host={target} user={user} dbname=javacluster' -c 'SELECT 1'"]
    for command in commands:
        assert fleet.on(name).run(f"runuser -u javacluster -- {command}").rc in {1, 2}, command


def test_gateways_connect_with_tls(fleet: Fleet, address: Address) -> None:
    wait_until_whole(fleet)
    address.run_stored_job()
    sessions = "pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE client_addr IS NOT NULL"
    assert query(fleet, f"SELECT DISTINCT ssl FROM {sessions}") == ["t"]


# --- faults -----------------------------------------------------------------------------------------------


def test_power_loss_of_each_host_loses_nothing(
    fleet: Fleet, address: Address, clients: Clients, machine: str
) -> None:
    """The primary and the active gateway keep their roles until their turn, so both are among the hosts."""
    role = "active gateway" if machine in find_holders(fleet, address) else find_roles(fleet).get(machine)
    fault = f"power loss of {machine} ({role or 'no role'})"
    with clients() as traffic, ThreadPoolExecutor(1) as threads:
        # The host falls silent first, or the shared kernel would close its connections.
        fleet.run(machine, ISOLATE)
        recovery = threads.submit(check_recovery, address, fault)
        with fleet.powered_off(machine):
            recovery.result()
            traffic.wait_for_progress()
        wait_until_whole(fleet)
    assert len(find_holders(fleet, address)) == 1


@pytest.mark.parametrize("peers", ["all hosts", "its standbys"])
def test_isolated_primary_loses_nothing(fleet: Fleet, address: Address, clients: Clients, peers: str) -> None:
    primary = find_primary(fleet)
    standbys = ", ".join(fleet.address(host) for host in fleet.group("jobs_database") if host != primary)
    with clients() as traffic:
        with isolated(fleet, primary, ISOLATE if peers == "all hosts" else ISOLATE_FROM.format(standbys)):
            check_recovery(address, f"isolation of the primary from {peers}")
            traffic.wait_for_progress()
        wait_until_whole(fleet)
    assert find_primary(fleet) != primary


def test_isolated_gateway_loses_nothing_although_it_holds_the_lock(
    fleet: Fleet, address: Address, clients: Clients
) -> None:
    (active,) = find_holders(fleet, address)
    holder = f"/opt/javacluster/current/bin/python -c {shlex.quote(HOLD_LOCK)}"
    with clients() as traffic:
        fleet.run(active, f"systemd-run --unit=lock-holder --collect --uid=javacluster {holder}")
        eventually(lambda: fleet.on(active).file("/tmp/holds-lock").exists, "the gateway holds the lock")
        with isolated(fleet, active):
            check_recovery(address, "isolation of the active gateway")
            traffic.wait_for_progress()
            # With the higher priority too, the isolated one would take the address back in some runs.
            for gateway in find_holders(fleet, address):
                assert fleet.on(gateway).run(CHECK_REPLACING).succeeded == (gateway != active)
            fleet.run(active, "systemctl stop lock-holder && rm /tmp/holds-lock")
        wait_until_whole(fleet)
    (holder,) = find_holders(fleet, address)
    assert holder != active


def test_address_leaves_a_stopped_gateway(fleet: Fleet, address: Address, clients: Clients) -> None:
    (active,) = find_holders(fleet, address)
    with clients():
        fleet.run(active, "systemctl kill --signal=KILL javacluster && systemctl stop javacluster")
        try:
            check_recovery(address, "the end of the active gateway's process")
        finally:
            fleet.run(active, "systemctl start javacluster")


# --- maintenance ------------------------------------------------------------------------------------------


def test_rolling_restart_loses_nothing(fleet: Fleet, address: Address, clients: Clients) -> None:
    def read_starts() -> set[str]:
        command = "systemctl show --value -p InvocationID javacluster-database"
        return {fleet.run(host, command) for host in fleet.group("jobs_database")}

    starts = read_starts()
    with clients():
        fleet.playbook("rolling_update", "-e", "database_restart=true javacluster_restart=true")
    assert starts.isdisjoint(read_starts())
    assert len(find_holders(fleet, address)) == 1


def test_reboot_of_all_hosts_loses_nothing(fleet: Fleet, clients: Clients) -> None:
    def read_boots() -> set[str]:
        return {fleet.run(host, "cat /proc/sys/kernel/random/boot_id") for host in fleet.all}

    boots = read_boots()
    with clients():
        fleet.playbook("reboot")
    assert boots.isdisjoint(read_boots())


def test_playbook_skips_a_dead_host_and_restarts_none_that_the_database_needs(
    fleet: Fleet, clients: Clients
) -> None:
    dead = next(host for host, role in find_roles(fleet).items() if role == "Replica")
    with clients():
        with fleet.powered_off(dead):
            output = fleet.playbook("rolling_update", "-e", "database_restart=true", fails=True)
            assert f"while it lacks {dead}" in " ".join(output.split())
            assert "Run a program" in output
            assert changes(output) == []
        wait_until_whole(fleet)


def test_host_that_has_lost_its_disk_gets_a_new_copy(fleet: Fleet, clients: Clients) -> None:
    primary = find_primary(fleet)
    with clients():
        fleet.run(primary, "systemctl stop javacluster-database javacluster-etcd")
        fleet.run(primary, "rm -r /var/lib/javacluster-database /etc/javacluster-database")
        fleet.playbook("database")
    assert sorted(find_roles(fleet).values()) == ["Leader", "Replica", "Sync Standby"]


def test_reset_removes_the_database_and_the_address(fleet: Fleet, address: Address) -> None:
    fleet.playbook("reset")
    assert find_holders(fleet, address) == []
    for host in fleet.all:
        assert "javacluster" not in fleet.run(host, "nft list ruleset; cat /etc/nftables.conf")
        assert fleet.run(host, "find /etc /var/lib /run /usr/local -name '*javacluster*'") == ""
        assert not fleet.on(host).run("pgrep -x 'etcd|patroni|postgres|keepalived'").succeeded
