#!/usr/bin/python3
"""The steps of the role `database` that ask etcd and Patroni. Run as root on a host of the database.

Elections and failover are Patroni's. A step prints what it has changed, and nothing otherwise.
"""

from __future__ import annotations

import argparse
import base64
import http.client
import json
import os
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

CONFIGURATION = Path("/etc/javacluster-database")
STATE = Path("/var/lib/javacluster-database")
UNITS = Path("/etc/systemd/system")
RUN = Path("/run")
PROGRAMS = Path("/usr")
LIBRARY = Path("/usr/local/lib/javacluster-database")
MONITORS = ("javacluster-database-health", "javacluster-database-watchdog")
"""The services that run the modules in `LIBRARY`. Their restart does not disturb the database."""
MEMBER_KEYS = "/service/javacluster/members"
PRELOAD = "shared_preload_libraries"
ETCD_PORT = 2379
ETCD_PEER_PORT = 2380
PATRONI_PORT = 8008
REQUEST_S = 3.0
CHANGE_S = 60.0
"""Seconds for a change of etcd's members, and for a switchover."""
POLL_S = 1.0
MANUAL = "docs/operate/high-availability.md#the-replicated-database"

T = TypeVar("T")


class NotReady(Exception):
    """A service does not respond, or is not in the state that a step needs."""


@dataclass(frozen=True)
class Replication:
    """The primary, and the hosts that stream from it."""

    primary: str
    standbys: frozenset[str]
    synchronous: str
    """The standby that Patroni may promote; empty if there is none."""


class Database:
    """etcd and Patroni on the hosts of the inventory."""

    def __init__(self, name: str, hosts: dict[str, str]) -> None:
        """`name` is this host's; `hosts` has each host's address, as in a URL."""
        self.name = name
        self.hosts = hosts

    def request(
        self,
        name: str,
        port: int,
        path: str,
        body: object = None,
        timeout: float = REQUEST_S,
        method: str = "POST",
    ) -> str:
        """Return the response to a GET, or to a request with `body` and `method`."""
        context = ssl.create_default_context(cafile=CONFIGURATION / "authority.pem")
        context.load_cert_chain(CONFIGURATION / "host.pem", CONFIGURATION / "host.key")
        address = f"{self.hosts[name]}:{port}"
        connection = http.client.HTTPSConnection(address, timeout=timeout, context=context)
        try:
            if body is None:
                connection.request("GET", path)
            else:
                connection.request(method, path, json.dumps(body))
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            raise NotReady(f"{name} ({address}): {error}") from error
        finally:
            connection.close()
        if response.status != http.HTTPStatus.OK:
            raise NotReady(f"{name} ({address}): {path}: {response.status} {text.strip()}")
        return text

    def request_any(self, port: int, path: str, body: object = None) -> Any:
        """Return the JSON of the first host that responds; this host is asked first."""
        errors = []
        for name in sorted(self.hosts, key=lambda name: name != self.name):
            try:
                return json.loads(self.request(name, port, path, body))
            except NotReady as error:
                errors.append(str(error))
        raise NotReady("; ".join(errors))

    def peer_url(self, name: str) -> str:
        return f"https://{self.hosts[name]}:{ETCD_PEER_PORT}"

    def call_members(self, action: str, **arguments: object) -> list[dict[str, Any]]:
        """List, add or remove members of etcd; return the members afterwards."""
        return list(self.request_any(ETCD_PORT, f"/v3/cluster/member/{action}", arguments)["members"])

    def check_etcd(self, name: str) -> None:
        """Raise unless a host's etcd belongs to a majority: a read of a key is linearizable."""
        self.request(name, ETCD_PORT, "/v3/kv/range", {"key": "AA=="})

    def list_patroni_members(self, etcd_api: str) -> set[str]:
        """Return the hosts whose Patroni has a member key, according to a majority of etcd."""
        if etcd_api == "v2":
            directory = self.request_any(ETCD_PORT, f"/v2/keys{MEMBER_KEYS}?quorum=true")["node"]
            keys = [node["key"] for node in directory.get("nodes", [])]
        else:
            # "0" is the character after "/", so the range has the keys with this prefix.
            request = {"key": encode_key(f"{MEMBER_KEYS}/"), "range_end": encode_key(f"{MEMBER_KEYS}0")}
            rows = self.request_any(ETCD_PORT, "/v3/kv/range", request).get("kvs", [])
            keys = [base64.b64decode(row["key"]).decode() for row in rows]
        return {key.removeprefix(f"{MEMBER_KEYS}/") for key in keys}

    def read_replication(self) -> Replication:
        members = self.request_any(PATRONI_PORT, "/cluster")["members"]
        roles = {member["role"]: member["name"] for member in members}
        if roles.get("leader") not in self.hosts:
            raise NotReady("the database has no primary")
        status = json.loads(self.request(roles["leader"], PATRONI_PORT, "/primary"))
        streams = status.get("replication", [])
        standbys = frozenset(row["application_name"] for row in streams if row["state"] == "streaming")
        synchronous = roles["sync_standby"] if roles.get("sync_standby") in standbys else ""
        return Replication(roles["leader"], standbys.intersection(self.hosts), synchronous)


def encode_key(key: str) -> str:
    return base64.b64encode(key.encode()).decode()


def retry(step: Callable[[], T], seconds: float, measure_progress: Callable[[], int] = lambda: 0) -> T:
    """Repeat a step until it succeeds, or the progress has had no new maximum for `seconds`."""
    deadline = time.clock_gettime(time.CLOCK_MONOTONIC) + seconds
    maximum = 0
    while True:
        try:
            return step()
        except NotReady:
            now = time.clock_gettime(time.CLOCK_MONOTONIC)
            if (progress := measure_progress()) > maximum:
                maximum = progress
                deadline = now + seconds
            if now >= deadline:
                raise
        time.sleep(POLL_S)


def succeeds(step: Callable[..., object], *arguments: object) -> bool:
    try:
        step(*arguments)
    except NotReady:
        return False
    return True


# --- inspect ----------------------------------------------------------------------------------------------


def has_etcd_data() -> bool:
    return (STATE / "etcd/member/wal").exists()


def is_newer(paths: list[Path], stamp: Path) -> bool:
    """Whether a file has changed since a service touched its stamp; a stopped service has none."""
    try:
        touched = stamp.stat().st_mtime
    except FileNotFoundError:
        return False
    # Not the modification time, which dpkg sets to that of the package's build.
    return any(path.stat().st_ctime > touched for path in paths if path.exists())


def needs_restart() -> bool:
    """Whether a running service has an outdated unit, certificate or program."""
    programs = {
        "javacluster-etcd": [PROGRAMS / "bin/etcd"],
        "javacluster-database": [PROGRAMS / "bin/patroni", *PROGRAMS.glob("lib/postgresql/*/bin/postgres")],
    }
    for service, files in programs.items():
        configuration = [UNITS / f"{service}.service", CONFIGURATION / "host.pem"]
        if is_newer(files + configuration, RUN / service / "started"):
            return True
    return False


def list_outdated_monitors() -> list[str]:
    modules = list(LIBRARY.glob("*.py"))
    return [
        service
        for service in MONITORS
        if is_newer([UNITS / f"{service}.service", *modules], RUN / service / "started")
    ]


def inspect() -> dict[str, Any]:
    """Return this host's state. The files' times also show what an interrupted run has left to do."""
    services = ("javacluster-etcd", "javacluster-database")
    return {
        "has_etcd_data": has_etcd_data(),
        "has_data": (STATE / "postgres/PG_VERSION").exists(),
        "is_standby": (STATE / "postgres/standby.signal").exists(),
        "is_running": any((RUN / service / "started").exists() for service in services),
        "needs_reload": is_newer([CONFIGURATION / "patroni.yml"], RUN / "javacluster-database/loaded"),
        "needs_restart": needs_restart(),
        "outdated_monitors": list_outdated_monitors(),
    }


# --- add-settings -----------------------------------------------------------------------------------------


def split_libraries(text: str) -> list[str]:
    return [name.strip() for name in text.split(",") if name.strip()]


def find_missing_settings(current: dict[str, Any], wanted: dict[str, Any]) -> dict[str, Any]:
    """Return the patch that adds what `current` lacks. The operator's own values and libraries stay."""
    patch: dict[str, Any] = {}
    for name, value in wanted.items():
        if current.get(name) is None:
            patch[name] = value
        elif isinstance(value, dict):
            if section := find_missing_settings(current[name], value):
                patch[name] = section
        elif name == PRELOAD:
            loaded = split_libraries(current[name])
            if missing := [library for library in split_libraries(value) if library not in loaded]:
                patch[name] = ",".join(loaded + missing)
    return patch


def add_settings(database: Database, wanted: dict[str, Any]) -> dict[str, Any]:
    """Complete the settings that Patroni keeps in etcd; return the patch."""
    current = json.loads(database.request(database.name, PATRONI_PORT, "/config"))
    patch = find_missing_settings(current, wanted)
    if patch:
        database.request(database.name, PATRONI_PORT, "/config", patch, CHANGE_S, method="PATCH")
    return patch


# --- join -------------------------------------------------------------------------------------------------


def remove_former_members(database: Database) -> None:
    """Remove the members that the inventory lacks, and this host's own if it has lost its data."""
    wanted = {database.peer_url(name) for name in database.hosts}
    for member in database.call_members("list"):
        (url,) = member["peerURLs"]
        has_started = "clientURLs" in member
        is_lost = url == database.peer_url(database.name) and has_started and not has_etcd_data()
        if url not in wanted or is_lost:
            database.call_members("remove", ID=member["ID"])
            print(f"removed {url} from etcd")


def add_member(database: Database) -> list[str]:
    """Add this host, unless an interrupted run has; return the names of all members."""
    members = database.call_members("list")
    url = database.peer_url(database.name)
    if all(member["peerURLs"] != [url] for member in members):
        members = database.call_members("add", peerURLs=[url])
    urls = {member["peerURLs"][0] for member in members}
    return [name for name in database.hosts if database.peer_url(name) in urls]


def start_etcd(database: Database, names: list[str], state: str) -> None:
    members = ",".join(f"{name}={database.peer_url(name)}" for name in names)
    environment = f"ETCD_INITIAL_CLUSTER={members}\nETCD_INITIAL_CLUSTER_STATE={state}\n"
    (CONFIGURATION / "etcd-members.env").write_text(environment)
    subprocess.run(["systemctl", "restart", "javacluster-etcd"], check=True)
    print(f"started etcd as a member of the {state} cluster")


def join(database: Database, *, may_create: bool) -> None:
    """Make etcd's members those of the inventory, as far as this host can."""
    if may_create and not succeeds(database.call_members, "list"):
        if not has_etcd_data():
            start_etcd(database, list(database.hosts), "new")
        return
    try:
        retry(lambda: remove_former_members(database), CHANGE_S)
    except NotReady as error:
        remedy = (
            "If the database's other hosts run, a firewall may block TCP 2379 and 2380 between them and this "
            "host. If they are lost, see 'Two hosts are lost' in the manual."
        )
        raise NotReady(f"{error}\n{remedy}") from error
    if not has_etcd_data():
        start_etcd(database, retry(lambda: add_member(database), CHANGE_S), "existing")
        retry(lambda: database.check_etcd(database.name), CHANGE_S)


# --- wait and hand-over -----------------------------------------------------------------------------------


def check_settled(database: Database) -> None:
    database.check_etcd(database.name)
    replication = database.read_replication()
    if database.name != replication.primary and database.name not in replication.standbys:
        raise NotReady(f"{database.name} does not replicate from {replication.primary}")
    if not replication.synchronous:
        raise NotReady(f"{replication.primary} has no synchronous standby, so it confirms no commit")


def measure_copy() -> int:
    """Return the bytes that this host has copied from the primary; 0 once its own server runs."""
    directory = STATE / "postgres"
    if (directory / "postmaster.pid").exists():
        return 0
    try:
        return sum(path.stat().st_size for path in directory.rglob("*"))
    except OSError:  # Patroni deletes a copy that has failed
        return 0


def check_dispensable(database: Database, others: set[str], remedy: str) -> None:
    """Raise unless `others` have a majority of etcd and two current copies of the data."""
    voters = {name for name in others if succeeds(database.check_etcd, name)}
    replication = database.read_replication()
    copies = others & (replication.standbys | {replication.primary})
    if len(voters) <= len(database.hosts) // 2 or len(copies) < 2:
        missing = ", ".join(sorted(set(database.hosts) - {database.name} - (voters & copies)))
        raise NotReady(f"the database needs {database.name} while it lacks {missing}. {remedy}")


def switch_over(database: Database) -> None:
    replication = database.read_replication()
    if replication.primary != database.name:
        return
    if not replication.synchronous:
        raise NotReady(f"{database.name} has no synchronous standby that could take over")
    request = {"leader": database.name, "candidate": replication.synchronous}
    database.request(database.name, PATRONI_PORT, "/switchover", request, CHANGE_S)
    print(f"switched over to {replication.synchronous}")
    retry(lambda: check_settled(database), CHANGE_S)


def hand_over(database: Database, *, allow_outage: bool) -> None:
    others = set(database.hosts) - {database.name}
    remedy = "Repair that first, or accept an outage with -e javacluster_allow_outage=true"
    try:
        retry(lambda: check_dispensable(database, others, remedy), 0 if allow_outage else 10)
    except NotReady:
        if allow_outage:
            return
        raise
    retry(lambda: switch_over(database), CHANGE_S)


def leave(database: Database, staying: list[str]) -> None:
    """Prepare the deletion of this host's copy. Only hosts that stay count, and nothing overrides that."""
    others = set(staying).intersection(database.hosts)
    remedy = "Replace one host in each run, and dead ones first"
    retry(lambda: check_dispensable(database, others, remedy), 10)
    retry(lambda: switch_over(database), CHANGE_S)


def check_without(database: Database, name: str) -> None:
    if name in database.hosts:
        raise NotReady(f"{name} still belongs to the database")
    check_settled(database)


def main() -> None:
    os.umask(0o022)
    parser = argparse.ArgumentParser(description=__doc__)
    steps = parser.add_subparsers(dest="step", required=True)
    steps.add_parser("inspect", help="print this host's state as JSON")
    step = steps.add_parser("add-settings", help="add the settings that Patroni lacks, and print them")
    step.add_argument("settings", type=json.loads, metavar="JSON")
    step = steps.add_parser("join", help="make etcd's members those of the inventory")
    step.add_argument("--may-create", action="store_true", help="start a new etcd if none responds")
    step = steps.add_parser("wait", help="wait until this host replicates, and commits are confirmed")
    step.add_argument("--primary", action="store_true", help="wait only for a primary on any host")
    step.add_argument("--timeout", type=float, default=0, metavar="SECONDS")
    step = steps.add_parser("hand-over", help="prepare this host's stop; fail if the database needs it")
    step.add_argument("--allow-outage", action="store_true")
    step = steps.add_parser("leave", help="prepare this host's retirement; fail if the database needs it")
    step.add_argument("staying", nargs="+", metavar="HOST")
    step = steps.add_parser("check-without", help="succeed if the database works, and has removed a host")
    step.add_argument("host")
    arguments = parser.parse_args()
    database = Database(**json.loads((CONFIGURATION / "hosts.json").read_text()))
    try:
        if arguments.step == "inspect":
            print(json.dumps(inspect()))
        elif arguments.step == "add-settings":
            print(json.dumps(retry(lambda: add_settings(database, arguments.settings), CHANGE_S)))
        elif arguments.step == "join":
            join(database, may_create=arguments.may_create)
        elif arguments.step == "hand-over":
            hand_over(database, allow_outage=arguments.allow_outage)
        elif arguments.step == "leave":
            leave(database, arguments.staying)
        elif arguments.step == "check-without":
            check_without(database, arguments.host)
        elif arguments.primary:
            retry(database.read_replication, arguments.timeout)
        else:
            retry(lambda: check_settled(database), arguments.timeout, measure_copy)
    except NotReady as error:
        sys.exit(f"{error}\nSee `journalctl -u javacluster-database -u javacluster-etcd`, and {MANUAL}.")


if __name__ == "__main__":
    main()
