"""Finds the roles in a fleet with a replicated database and a virtual address, and cuts its links."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

from tests.hosts.fleet import Fleet, eventually
from tests.hosts.traffic import GIVE_UP_S, Address, Traffic

PSQL = "runuser -u postgres -- psql -h /run/javacluster-database -At javacluster"
PATRONICTL = "patronictl -c /etc/javacluster-database/patroni.yml"
SERVICES = "javacluster-database javacluster-etcd"
# ssh stays open, for the test.
ISOLATE = """nft -f - <<'END'
table inet cut {
  chain input { type filter hook input priority -10; tcp dport 22 accept; iifname != lo drop; }
  chain output { type filter hook output priority -10; tcp sport 22 accept; oifname != lo drop; }
}
END"""

Clients = Callable[..., AbstractContextManager[Traffic]]


def wait_until_whole(fleet: Fleet) -> None:
    for host in fleet.all:
        eventually(lambda host=host: fleet.on(host).service("javacluster").is_running, f"{host} starts")
    fleet.healthy()
    for host in fleet.group("jobs_database"):
        fleet.run(host, f"javacluster-database wait --timeout {GIVE_UP_S}")


def find_roles(fleet: Fleet) -> dict[str, str]:
    """Return the role of each host of the database: Leader, Sync Standby or Replica."""
    members = json.loads(fleet.run(fleet.group("jobs_database")[0], f"{PATRONICTL} list --format json"))
    return {member["Member"]: member["Role"] for member in members}


def find_primary(fleet: Fleet) -> str:
    (primary,) = (host for host, role in find_roles(fleet).items() if role == "Leader")
    return primary


def query(fleet: Fleet, statement: str) -> list[str]:
    return fleet.run(find_primary(fleet), f"{PSQL} -c {shlex.quote(statement)}").splitlines()


def find_holders(fleet: Fleet, address: Address) -> list[str]:
    """Return the gateways that have the virtual address."""
    return [host for host in fleet.group("gateways") if fleet.run(host, f"ip address show to {address.host}")]


@contextmanager
def isolated(fleet: Fleet, host: str, rules: str = ISOLATE) -> Iterator[None]:
    fleet.run(host, rules)
    try:
        yield
    finally:
        fleet.run(host, "nft delete table inet cut")


def find_host(fleet: Fleet, role: str) -> str:
    return next(host for host, found in find_roles(fleet).items() if found == role)
