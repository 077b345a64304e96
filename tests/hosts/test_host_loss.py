"""Any one host may be lost: two gateways with a virtual address, and a replicated database."""

from __future__ import annotations

import asyncio
import shlex
import time
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.hosts import promised_times
from tests.hosts.fleet import Fleet, eventually, read_owner_token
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
from tests.hosts.traffic import GIVE_UP_S, PORT, Address
from tests.support.teaching.store_load import survive

CURL_S = 5
STORED_JOB_S = 45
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
from cluster.gateway.store.postgres_connection import Lock, PostgresConnection
connection = PostgresConnection(pathlib.Path("/etc/javacluster/jobs-database").read_text(), time.time, print)
connection.connect()
connection.begin(Lock.EVERYTHING)
# As within a pipeline, only TCP's timeouts can end this session.
connection.execute("SET LOCAL idle_in_transaction_session_timeout = 0").fetchall()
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
    promised_times.check(f"curl after {fault}", curl_s, CURL_S)
    promised_times.check(f"a stored job after {fault}", stored_job_s, STORED_JOB_S)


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


def test_power_loss_of_the_primary_during_an_exam_fails_no_request(fleet: Fleet) -> None:
    """The clients repeat no request and send no idempotency key, so nothing hides a loss or a duplicate."""
    wait_until_whole(fleet)
    primary = find_primary(fleet)
    gateways = [(fleet.address(host), PORT) for host in fleet.group("gateways") if host != primary]
    label = uuid.uuid4().hex

    def power_off(wait_for_progress: Callable[[], None]) -> None:
        fleet.run(primary, ISOLATE)
        with fleet.powered_off(primary):
            wait_for_progress()

    load = {"students": 500, "job_clients": 32, "period_s": 5}
    jobs = asyncio.run(survive(gateways, power_off, **load, label=label, token=read_owner_token()))
    wait_until_whole(fleet)
    assert find_primary(fleet) != primary
    assert sorted(query(fleet, f"SELECT id FROM jobs WHERE label = '{label}'")) == sorted(jobs)


@pytest.mark.parametrize("peers", ["all hosts", "its standbys"])
def test_isolated_primary_loses_nothing(fleet: Fleet, address: Address, clients: Clients, peers: str) -> None:
    """With Debian 12's Patroni, a former primary that returns could take over again and lose commits."""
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
