"""A primary of the replicated database that can't go on hands over to a standby."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from tests.hosts.faults import FAILOVER_S, Stopwatch, expect_recovery
from tests.hosts.fleet import Fleet, eventually
from tests.hosts.replicated import (
    SERVICES,
    Clients,
    find_host,
    find_primary,
    find_roles,
    query,
    wait_until_whole,
)
from tests.hosts.traffic import Address

MIB = 2**20
DATA = "/var/lib/javacluster-database"


def switch_over(fleet: Fleet) -> None:
    fleet.run(find_primary(fleet), "javacluster-database hand-over")
    wait_until_whole(fleet)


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


def test_primary_whose_shutdown_hangs_hands_over(fleet: Fleet, address: Address, clients: Clients) -> None:
    primary = find_primary(fleet)
    (writer,) = query(fleet, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'background writer'")
    with clients():
        fleet.run(primary, f"kill -STOP {writer}")
        fault = Stopwatch("the primary's shutdown hangs")
        fleet.run(primary, "javacluster-database hand-over")
        fault.expect("a stored job has run", address.run_stored_job, FAILOVER_S)
        wait_until_whole(fleet)
    assert find_primary(fleet) != primary
