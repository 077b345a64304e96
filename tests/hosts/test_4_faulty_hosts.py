"""Hosts of the replicated layout that are half broken, or have run for months.

Each test causes one fault under load. Nothing acknowledged may be lost, `status` must name the host in words
that incidents.md explains, and the service must be back soon after the cause has ended.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from http import HTTPStatus
from http.client import HTTPConnection

import pytest
from click.testing import CliRunner

from cluster.cli import main
from tests.hosts.fleet import ROOT, Fleet, eventually
from tests.hosts.replicated import (
    ISOLATE,
    PATRONICTL,
    PSQL,
    Clients,
    find_holders,
    find_primary,
    find_roles,
    isolated,
    query,
    wait_until_whole,
)
from tests.hosts.traffic import GIVE_UP_S, PORT, Address

pytestmark = pytest.mark.lengthy

LIMIT_S = 30
"""For `status` to name a fault, and for the service to return after its end."""
FAILOVER_S = 45
"""For the service to return while the fault lasts: Patroni's lease alone takes 20 s."""
PREEMPTION_S = 15
"""After this time, keepalived would have moved the address."""
MIB = 2**20
DATA = "/var/lib/javacluster-database"
SERVICES = "javacluster-database javacluster-etcd"
INCIDENTS = (ROOT / "docs/operate/incidents.md").read_text()
DROP = """nft -f - <<'END'
table inet cut {{
  chain input {{ type filter hook input priority -10; {0} drop; }}
  chain output {{ type filter hook output priority -10; {0} drop; }}
}}
END"""
# Stops only the main thread, as a step back of the clock does. Patroni's REST API still responds.
STOP_MAIN_THREAD = """
import ctypes, os, sys
SEIZE = 0x4206
INTERRUPT = 0x4207
ptrace = ctypes.CDLL(None).ptrace
pid = int(sys.argv[1])
assert ptrace(SEIZE, pid, None, None) == 0
assert ptrace(INTERRUPT, pid, None, None) == 0
while os.WIFSTOPPED(os.waitpid(pid, 0)[1]):
    pass
"""


class Stopwatch:
    """Checks how long after its creation things happen, and prints each time with the load average."""

    def __init__(self, event: str) -> None:
        self._event = event
        self._since = time.monotonic()

    def expect(self, what: str, step: Callable[[], object], limit_s: float = LIMIT_S) -> None:
        step()
        seconds = time.monotonic() - self._since
        print(f"{self._event}: {what} after {seconds:.1f} s (load {os.getloadavg()[0]:.0f})")
        assert seconds < limit_s, f"{self._event}: {what}"

    def expect_status(self, fleet: Fleet, pattern: str, gateway: str = "") -> None:
        def is_shown() -> object:
            return re.search(pattern, read_status(fleet, gateway), re.MULTILINE)

        self.expect(f"status has /{pattern}/", lambda: eventually(is_shown, pattern, GIVE_UP_S))

    def expect_database_fault(self, fleet: Fleet, host: str, cause: str) -> None:
        assert f"| `{cause}` |" in INCIDENTS.partition("## A host of the database has a fault")[2]
        self.expect_status(fleet, f"^database host {host}: {cause}: ")


def read_status(fleet: Fleet, gateway: str = "") -> str:
    url = f"http://{fleet.address(gateway or fleet.group('gateways')[0])}:{PORT}"
    return CliRunner().invoke(main, ["status", "--gateway", url]).output


def expect_recovery(fleet: Fleet, address: Address, event: str) -> None:
    """Call this when the cause of a fault has ended."""
    Stopwatch(event).expect("a stored job has run", address.run_stored_job)
    for gateway in fleet.group("gateways"):
        eventually(lambda gateway=gateway: "\nhealthy: " in read_status(fleet, gateway), "status is healthy")


def expect_failover(address: Address, event: str) -> None:
    Stopwatch(event).expect("a stored job has run", address.run_stored_job, FAILOVER_S)


def find_host(fleet: Fleet, role: str) -> str:
    return next(host for host, found in find_roles(fleet).items() if found == role)


def find_other_gateway(fleet: Fleet, gateway: str) -> str:
    return next(host for host in fleet.group("gateways") if host != gateway)


def switch_over(fleet: Fleet) -> None:
    fleet.run(find_primary(fleet), "javacluster-database hand-over")
    wait_until_whole(fleet)


def assert_address_stays(fleet: Fleet, address: Address, holder: str) -> None:
    deadline = time.monotonic() + PREEMPTION_S
    while time.monotonic() < deadline:
        assert find_holders(fleet, address) == [holder]
        time.sleep(0.5)


# --- the database -----------------------------------------------------------------------------------------


def test_status_tolerates_no_failure_while_a_standby_is_missing(
    fleet: Fleet, address: Address, clients: Clients
) -> None:
    standby = find_host(fleet, "Replica")
    with clients():
        fault = Stopwatch("a standby stops")
        fleet.run(standby, f"systemctl stop {SERVICES}")
        try:
            fault.expect_database_fault(fleet, standby, "postgres")
            assert re.search("^degraded: .*tolerates 0 more", read_status(fleet), re.MULTILINE)
        finally:
            fleet.run(standby, f"systemctl start {SERVICES}")
        expect_recovery(fleet, address, "the standby starts")


@contextmanager
def small_disk(fleet: Fleet, host: str) -> Iterator[None]:
    """Keep a host's database on a file system with 512 MiB of free space."""
    services = f"{SERVICES} javacluster-database-health javacluster-database-watchdog"
    size = int(fleet.run(host, f"du -sb {DATA}").split()[0]) + 512 * MIB
    move_in = (
        f"mv {DATA} {DATA}.old && mkdir {DATA} && mount -t tmpfs -o size={size} tmpfs {DATA}"
        f" && cp -a {DATA}.old/. {DATA} && rm -r {DATA}.old"
    )
    move_out = f"cp -a {DATA} {DATA}.new && umount {DATA} && mv -T {DATA}.new {DATA}"
    fleet.run(host, f"systemctl stop {services} && {move_in} && systemctl start {services}")
    try:
        wait_until_whole(fleet)
        yield
    finally:
        fleet.run(host, f"systemctl stop {services} && {move_out} && systemctl start {services}")


def test_primary_with_a_full_disk_hands_over(fleet: Fleet, address: Address, clients: Clients) -> None:
    host = find_host(fleet, "Replica")
    with small_disk(fleet, host):
        other = find_host(fleet, "Sync Standby")
        if other != host:  # only the synchronous standby can become the primary
            fleet.run(other, "systemctl restart javacluster-database")
            eventually(lambda: find_roles(fleet)[host] == "Sync Standby", f"{host} is synchronous")
        switch_over(fleet)
        assert find_primary(fleet) == host

        with clients() as traffic:
            fleet.run(host, f"cat /dev/zero >{DATA}/filler || true")
            fault = Stopwatch("the primary's disk is full")
            try:
                fault.expect_database_fault(fleet, host, "disk")
                eventually(lambda: find_roles(fleet).get(host) != "Leader", "the primary hands over")
                fault.expect("a stored job has run", address.run_stored_job, FAILOVER_S)
                traffic.wait_for_progress()
            finally:
                fleet.run(host, f"rm {DATA}/filler")
            expect_recovery(fleet, address, "the disk has space")
            for gateway in fleet.group("gateways"):
                Address(fleet.address(gateway)).run_stored_job()


@pytest.mark.parametrize("part", ["process", "main thread"])
def test_stalled_patroni_is_restarted(fleet: Fleet, address: Address, clients: Clients, part: str) -> None:
    primary = find_primary(fleet)
    read_pid = "systemctl show --value -p MainPID javacluster-database"
    pid = int(fleet.run(primary, read_pid))
    stalls = {
        "process": f"kill -STOP {pid}",
        "main thread": f"systemd-run --collect python3 -c {shlex.quote(STOP_MAIN_THREAD)} {pid}",
    }
    with clients():
        fleet.run(primary, stalls[part])
        fault = Stopwatch(f"the {part} of the primary's Patroni stalls")
        fault.expect_database_fault(fleet, primary, "postgres")
        eventually(lambda: int(fleet.run(primary, read_pid)) != pid, "Patroni is killed")
        fault.expect("a stored job has run", address.run_stored_job, FAILOVER_S)
        expect_recovery(fleet, address, "Patroni has restarted")


def test_lagging_synchronous_standby_is_promoted(fleet: Fleet, address: Address, clients: Clients) -> None:
    primary = find_primary(fleet)
    standby = find_host(fleet, "Sync Standby")
    standbys = ", ".join(fleet.address(host) for host in fleet.group("jobs_database") if host != primary)
    cut_replication = DROP.format(f"ip daddr {{ {standbys} }} tcp sport 5432")
    write_wal = f"{PSQL} -c \"SELECT pg_logical_emit_message(false, 'test', repeat('x', {8 * MIB}))\""
    with clients() as traffic:
        # Patroni publishes the primary's position within 2 s, and drops a silent standby after 10 s.
        fleet.run(primary, f"{cut_replication}\n{write_wal} && sleep 4")
        with fleet.powered_off(primary):
            expect_failover(address, "the primary loses power ahead of its standbys")
            traffic.wait_for_progress()
        wait_until_whole(fleet)
    assert find_primary(fleet) == standby


@contextmanager
def small_wal_limits(fleet: Fleet) -> Iterator[None]:
    """Lower the limits of 1 GB, so that a test exceeds them soon."""
    names = ("max_slot_wal_keep_size", "wal_keep_size", "max_wal_size")
    for name in names:
        assert query(fleet, f"SHOW {name}") == ["1GB"]

    def set_limits(size: str) -> None:
        options = " ".join(f"--pg {name}={size}" for name in names)
        fleet.run(find_primary(fleet), f"{PATRONICTL} edit-config --force --quiet {options}")
        eventually(lambda: query(fleet, "SHOW wal_keep_size") == [size], "the primary has the limits")

    set_limits("96MB")
    try:
        yield
    finally:
        set_limits("1GB")


def test_stale_standby_does_not_fill_the_primarys_disk(
    fleet: Fleet, address: Address, clients: Clients
) -> None:
    primary = find_primary(fleet)
    standby = find_host(fleet, "Replica")
    write_segment = "-c 'SELECT txid_current()' -c 'SELECT pg_switch_wal()' -c CHECKPOINT"
    with clients(), small_wal_limits(fleet):
        with isolated(fleet, standby, DROP.format("tcp dport 5432")):
            Stopwatch("a standby stops replicating").expect_database_fault(fleet, standby, "replication")
            fleet.run(primary, f"for _ in $(seq 24); do {PSQL} {write_segment}; done")
            (size,) = query(fleet, "SELECT sum(size) FROM pg_ls_waldir()")
            print(f"WAL after 384 MiB were written: {int(size) // MIB} MiB")
            assert int(size) <= 2 * 96 * MIB + 16 * MIB
        assert "reinit javacluster HOST" in INCIDENTS
        fleet.run(standby, f"{PATRONICTL} reinit javacluster {standby} --force")
        expect_recovery(fleet, address, "the standby gets a new copy")


def install_postgresql(fleet: Fleet, choose: str) -> None:
    """Install the newest (`head`) or oldest (`tail`) version of the packages on all hosts."""
    command = f"""set -e
        major=$(ls /usr/lib/postgresql)
        version=$(apt-cache madison postgresql-$major | {choose} -n 1 | cut -d '|' -f 2 | tr -d ' ')
        DEBIAN_FRONTEND=noninteractive apt-get -qq install --reinstall --allow-downgrades \\
          postgresql-$major=$version postgresql-client-$major=$version libpq5=$version"""
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda host: fleet.run(host, command), fleet.group("jobs_database")))


def test_failover_works_after_a_package_update(fleet: Fleet, address: Address, clients: Clients) -> None:
    install_postgresql(fleet, "tail")
    for host in sorted(fleet.group("jobs_database"), key=find_roles(fleet).get, reverse=True):  # Leader last
        fleet.run(host, "systemctl restart javacluster-database")
        wait_until_whole(fleet)
    assert "restart is due" in INCIDENTS
    eventually(lambda: "restart is due" not in read_status(fleet), "no restart is due")
    primary = find_primary(fleet)
    print("running:", query(fleet, "SHOW server_version"))

    with clients() as traffic, ThreadPoolExecutor(1) as threads:
        install_postgresql(fleet, "head")
        print("installed:", fleet.run(primary, "/usr/lib/postgresql/*/bin/postgres --version"))
        update = Stopwatch("the packages are updated")
        for host in fleet.group("jobs_database"):
            update.expect_status(fleet, f"database host {host}: a restart is due")
        query(fleet, "DO 'BEGIN END'")  # a new session can run triggers

        fleet.run(primary, ISOLATE)  # or the shared kernel would close the host's connections
        fault = Stopwatch("the primary loses power after the update")
        failover = threads.submit(fault.expect, "a stored job has run", address.run_stored_job, FAILOVER_S)
        with fleet.powered_off(primary):
            fault.expect_database_fault(fleet, primary, "unreachable")
            failover.result()
            traffic.wait_for_progress()
        wait_until_whole(fleet)

        fleet.playbook("database")
        eventually(lambda: "restart is due" not in read_status(fleet), "no restart is due")


@pytest.mark.usefixtures("address")
def test_existing_database_gets_the_settings_and_a_time_daemon(fleet: Fleet) -> None:
    """Release 0.6.0 installed neither. Containers get a time daemon only on request, and can't run it."""
    hosts = fleet.group("jobs_database")
    parameters = {
        "max_slot_wal_keep_size": "1GB",
        "shared_preload_libraries": "plpgsql,libpqwalreceiver",
        "jit": "off",
    }
    removals = " ".join(f"--pg {name}=null" for name in parameters)
    wait_until_whole(fleet)
    fleet.run(
        hosts[0], f"{PATRONICTL} edit-config --force --quiet --set maximum_lag_on_failover=null {removals}"
    )
    eventually(lambda: query(fleet, "SHOW max_slot_wal_keep_size") == ["-1"], "the WAL has no limit")
    for host in hosts:
        fleet.run(host, "systemctl mask systemd-timesyncd")

    fleet.playbook("database", "-e", "base_time_package=systemd-timesyncd")

    assert f"maximum_lag_on_failover: {2**50}" in fleet.run(hosts[0], f"{PATRONICTL} show-config")
    for host in hosts:
        assert fleet.on(host).package("systemd-timesyncd").is_installed
        for name, value in parameters.items():
            assert fleet.run(host, f"{PSQL} -c 'SHOW {name}'").strip() == value
    assert query(fleet, "SELECT name FROM pg_settings WHERE pending_restart") == []


# --- the address ------------------------------------------------------------------------------------------


def test_address_leaves_a_gateway_whose_store_fails(fleet: Fleet, address: Address, clients: Clients) -> None:
    (active,) = find_holders(fleet, address)
    other = find_other_gateway(fleet, active)
    with clients() as traffic:
        with isolated(fleet, active, DROP.format("tcp dport 5432")):
            fault = Stopwatch("the active gateway loses the database")
            fault.expect_status(fleet, f"^gateway {fleet.node_id(active)}: store: ", other)
            fault.expect("a stored job has run", address.run_stored_job, FAILOVER_S)
            traffic.wait_for_progress()
        expect_recovery(fleet, Address(fleet.address(active)), "the gateway reaches the database")
        assert_address_stays(fleet, address, other)


def test_address_stays_while_all_stores_fail(fleet: Fleet, address: Address, clients: Clients) -> None:
    (active,) = find_holders(fleet, address)
    other = find_other_gateway(fleet, active)
    cut = DROP.format("tcp dport 5432")
    with clients():
        with isolated(fleet, active, cut), isolated(fleet, other, cut):
            Stopwatch("all gateways lose the database").expect_status(fleet, "the job store fails")
            assert_address_stays(fleet, address, active)
        expect_recovery(fleet, address, "the gateways reach the database")
        assert_address_stays(fleet, address, active)


def test_thawed_gateway_does_not_take_the_address_back(
    fleet: Fleet, address: Address, clients: Clients
) -> None:
    frozen = max(fleet.group("gateways"), key=fleet.address)  # VRRP prefers it among equals
    other = find_other_gateway(fleet, frozen)
    fleet.run(other, "systemctl stop javacluster-address")
    eventually(lambda: find_holders(fleet, address) == [frozen], f"{frozen} has the address")
    fleet.run(other, "systemctl start javacluster-address")
    node = fleet.node_id(frozen)
    container = fleet.find_container(frozen)
    count_moves = "journalctl -u javacluster-address | grep -c 'Entering BACKUP STATE'"
    with clients() as traffic:
        moves = fleet.run(other, count_moves)
        subprocess.run(["lxc-freeze", "--name", container], check=True)
        try:
            fault = Stopwatch("the active gateway freezes")
            fault.expect_status(fleet, rf"^{node} +gateway .* FAILED", other)
            traffic.wait_for_progress()
            time.sleep(PREEMPTION_S)
        finally:
            subprocess.run(["lxc-unfreeze", "--name", container], check=True)
        expect_recovery(fleet, address, "the gateway thaws")
        assert_address_stays(fleet, address, other)
        assert fleet.run(other, count_moves) == moves


def test_status_reports_two_holders(fleet: Fleet, address: Address, clients: Clients) -> None:
    assert "| `duplicate_address` |" in INCIDENTS
    with clients():
        with isolated(fleet, fleet.group("gateways")[0], DROP.format("meta l4proto 112")):
            Stopwatch("VRRP is cut").expect_status(fleet, r"^gateway \d+: duplicate_address: ")
            assert find_holders(fleet, address) == fleet.group("gateways")
        expect_recovery(fleet, address, "VRRP passes")
    assert len(find_holders(fleet, address)) == 1


def test_address_gives_the_reason_if_no_gateway_has_been_ready(fleet: Fleet, address: Address) -> None:
    """As after a power cut, while too few peers have started."""
    gateways = fleet.group("gateways")

    def read_reason() -> str:
        with suppress(OSError), closing(HTTPConnection(address.host, PORT, timeout=2)) as connection:
            connection.request("GET", "/readyz")
            response = connection.getresponse()
            if response.status == HTTPStatus.SERVICE_UNAVAILABLE:
                return response.read().decode()
        return ""

    wait_until_whole(fleet)
    try:
        for peer in fleet.peers[1:]:
            fleet.run(peer, "systemctl stop javacluster")
        eventually(read_reason, "the cluster has no leader")
        for gateway in gateways:
            fleet.run(gateway, "systemctl stop javacluster-address")
        for gateway in gateways:
            fleet.run(gateway, "systemctl start javacluster-address")
        start = Stopwatch("keepalived starts without a quorum")
        start.expect("the address responds", lambda: eventually(lambda: "quorum" in read_reason(), "a 503"))
    finally:
        for peer in fleet.peers[1:]:
            fleet.run(peer, "systemctl start javacluster")
    wait_until_whole(fleet)


# --- backups ----------------------------------------------------------------------------------------------


@pytest.mark.usefixtures("address")
def test_retired_host_gets_no_backup_and_its_copies_are_named(fleet: Fleet) -> None:
    gateway = fleet.group("gateways")[0]
    leaving = fleet.peers[0]
    staying = fleet.peers[1]
    variables = json.dumps({"backup_schedule": "weekly", "backup_copy_hosts": [leaving, staying]})
    options = ("--limit", gateway, "-e", variables)
    retired = f"retired: {{hosts: {{{leaving}: {{}}}}}}"

    def list_copies(host: str) -> list[str]:
        return fleet.run(host, f"ls /var/backups/javacluster/{gateway}/*").split()

    fleet.playbook("schedule_backups", *options)
    copies = list_copies(leaving)
    assert f"{leaving} is retired" in fleet.playbook("schedule_backups", *options, extra=retired)
    assert list_copies(leaving) == copies
    assert list_copies(staying)[-1] > copies[-1]
    assert copies[-1] in fleet.playbook("retire", "--check", extra=retired)

    fleet.playbook("schedule_backups", "--limit", gateway, "-e", "backup_schedule=never")
    for host in (gateway, leaving, staying):
        fleet.run(host, "rm -r /var/backups/javacluster")
