"""The virtual address and the backups of the replicated layout, with half-broken or retired hosts."""

from __future__ import annotations

import json
import subprocess
import time
from contextlib import closing, suppress
from http import HTTPStatus
from http.client import HTTPConnection

import pytest

from tests.hosts.faults import DROP, FAILOVER_S, INCIDENTS, Stopwatch, expect_recovery
from tests.hosts.fleet import Fleet, eventually
from tests.hosts.replicated import Clients, find_holders, isolated, wait_until_whole
from tests.hosts.traffic import PORT, Address

PREEMPTION_S = 15
"""After this time, keepalived would have moved the address."""


def find_other_gateway(fleet: Fleet, gateway: str) -> str:
    return next(host for host in fleet.group("gateways") if host != gateway)


def assert_address_stays(fleet: Fleet, address: Address, holder: str) -> None:
    deadline = time.monotonic() + PREEMPTION_S
    while time.monotonic() < deadline:
        assert find_holders(fleet, address) == [holder]
        time.sleep(0.5)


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

    fleet.playbook("schedule_backups", "--limit", gateway)
