"""Hosts of the replicated database that are half broken, or have run for months."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from tests.hosts.faults import DROP, FAILOVER_S, INCIDENTS, Stopwatch, expect_recovery, read_status
from tests.hosts.fleet import Fleet, eventually
from tests.hosts.replicated import (
    ISOLATE,
    PATRONICTL,
    PSQL,
    SERVICES,
    Clients,
    find_host,
    find_primary,
    find_roles,
    isolated,
    query,
    wait_until_whole,
)
from tests.hosts.traffic import Address

MIB = 2**20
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


def expect_failover(address: Address, event: str) -> None:
    Stopwatch(event).expect("a stored job has run", address.run_stored_job, FAILOVER_S)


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
    """Containers get a time daemon only on request, and can't run it."""
    hosts = fleet.group("jobs_database")
    parameters = {
        "max_slot_wal_keep_size": "1GB",
        "shared_preload_libraries": "plpgsql,libpqwalreceiver",
        "jit": "off",
    }
    settings = {"maximum_lag_on_failover": 2**50, "primary_stop_timeout": 15}
    removals = [f"--pg {name}=null" for name in parameters]
    removals += [f"--set {name}=null" for name in settings]
    wait_until_whole(fleet)
    fleet.run(hosts[0], f"{PATRONICTL} edit-config --force --quiet {' '.join(removals)}")
    eventually(lambda: query(fleet, "SHOW max_slot_wal_keep_size") == ["-1"], "the WAL has no limit")
    for host in hosts:
        fleet.run(host, "systemctl mask systemd-timesyncd")

    fleet.playbook("database", "-e", "base_time_package=systemd-timesyncd")

    configuration = fleet.run(hosts[0], f"{PATRONICTL} show-config")
    for name, value in settings.items():
        assert f"{name}: {value}" in configuration
    for host in hosts:
        assert fleet.on(host).package("systemd-timesyncd").is_installed
        for name, value in parameters.items():
            assert fleet.run(host, f"{PSQL} -c 'SHOW {name}'").strip() == value
    assert query(fleet, "SELECT name FROM pg_settings WHERE pending_restart") == []
