"""The replicated database survives elections in etcd, and one playbook recovers it from two lost hosts."""

from __future__ import annotations

import json
import re
import shlex

from tests.hosts.faults import read_status
from tests.hosts.fleet import Fleet, eventually
from tests.hosts.replicated import PSQL, Clients, find_primary, find_roles, query, wait_until_whole
from tests.hosts.rolls import changes
from tests.hosts.traffic import GIVE_UP_S, Address
from tests.hosts.vagrant import expect_healthy, vagrant

ACCEPT = ("-e", "database_accept_loss=true")
ELECTIONS = 3
READ_ETCD = """
import json
from javacluster_database import CONFIGURATION, ETCD_PORT, Database
database = Database(**json.loads((CONFIGURATION / "hosts.json").read_text()))
print(database.request(database.name, ETCD_PORT, "/v3/maintenance/status", {}))
"""


def find_etcd_leader(fleet: Fleet) -> str | None:
    command = f"cd /usr/local/lib/javacluster-database && python3 -B -c {shlex.quote(READ_ETCD)}"
    for host in fleet.group("jobs_database"):
        status = json.loads(fleet.run(host, command))
        if status.get("leader") == status["header"]["member_id"]:
            return host
    return None


def wait_until_copied(fleet: Fleet, host: str) -> None:
    """Wait until a standby has all commits so far, so that the test may expect each of them."""
    (position,) = query(fleet, "SELECT pg_current_wal_lsn()")
    command = f"{PSQL} -c \"SELECT pg_last_wal_replay_lsn() >= '{position}'\""
    eventually(lambda: fleet.run(host, command).strip() == "t", f"{host} has all commits")


def expect_advice(fleet: Fleet) -> None:
    advice = re.compile(r"no majority of its hosts works: .*Two hosts are lost")
    eventually(lambda: advice.search(read_status(fleet)), "status names the playbook", GIVE_UP_S)


def test_restarts_of_the_leader_of_etcd_lose_nothing(fleet: Fleet, clients: Clients) -> None:
    """Debian 13's Patroni may fail over in such an election, so the primary is only printed."""
    roles = []
    with clients() as traffic:
        for _ in range(ELECTIONS):
            leader = eventually(lambda: find_etcd_leader(fleet), "etcd has a leader")
            primary = find_primary(fleet)
            roles.append("primary" if leader == primary else "standby")
            fleet.run(leader, "systemctl restart javacluster-etcd")
            traffic.wait_for_progress()
            wait_until_whole(fleet)
            print(f"restart of etcd on {leader}: the primary was {primary}, and is {find_primary(fleet)}")
    assert "standby" in roles


def test_recovery_refuses_a_database_that_works(fleet: Fleet) -> None:
    output = fleet.playbook("recover_majority", *ACCEPT, fails=True)
    assert "the majority is not lost" in " ".join(output.split())
    assert changes(output) == []


def test_recovery_of_the_database_alone_needs_a_confirmation_and_restarts_no_node(
    fleet: Fleet, address: Address, clients: Clients
) -> None:
    with clients() as traffic:
        survivor = find_primary(fleet)
    lives = fleet.lives()
    for host in set(fleet.group("jobs_database")) - {survivor}:
        fleet.run(host, "systemctl stop javacluster-database javacluster-etcd")
        fleet.run(host, "rm -r /var/lib/javacluster-database")
    expect_advice(fleet)

    output = fleet.playbook("recover_majority", fails=True)
    assert "database_accept_loss=true" in output
    assert changes(output) == []

    fleet.playbook("recover_majority", *ACCEPT)
    expect_healthy()
    traffic.verify()
    address.run_stored_job()
    assert fleet.lives() == lives


def test_one_playbook_recovers_from_two_destroyed_machines(
    fleet: Fleet, address: Address, clients: Clients
) -> None:
    """The survivor is the host that Patroni would never promote."""
    with clients() as traffic:
        (survivor,) = (host for host, role in find_roles(fleet).items() if role == "Replica")
    wait_until_copied(fleet, survivor)
    vagrant("destroy", "--force", "--parallel", *(set(fleet.group("jobs_database")) - {survivor}))
    expect_advice(fleet)
    vagrant("up", "--no-provision")

    fleet.playbook("recover_majority", *ACCEPT)
    recovered = expect_healthy()
    assert sorted(find_roles(recovered).values()) == ["Leader", "Replica", "Sync Standby"]
    traffic.verify()
    address.run_stored_job()
