"""Reports to systemd and Patroni the two faults that Patroni does not notice. Runs as root on each host.

- Patroni's own loop stalls. Its watchdog device would reboot the host, and containers have none. So this
  service has systemd kill and restart Patroni with its server.
- The primary's disk is full. This service asks Patroni for a switchover, if the standby has space.

Patroni alone decides which host may become the primary.
"""

from __future__ import annotations

import enum
import http.client
import json
import shutil
import subprocess
import sys
import time

from javacluster_database import (
    CONFIGURATION,
    PATRONI_PORT,
    REQUEST_S,
    RUN,
    STATE,
    Database,
    NotReady,
    switch_over,
)

SERVICE = "javacluster-database"
HEALTH_PORT = 8009
POLL_S = 2.0
"""Patroni's `loop_wait`."""
STALLED_POLLS = 3
"""How often a member key that has expired must be missing. It lasts 20 s, and each loop renews it."""
STARTING_POLLS = 30
"""The same after Patroni has started or etcd has returned, when Patroni has yet to write the key."""
FULL_BYTES = 64 * 2**20
"""With less free space, a disk counts as full."""
STANDBY_FREE_BYTES = 256 * 2**20
"""The free space that a standby needs to take over. The margin keeps hosts from taking turns."""


class MemberKey(enum.Enum):
    """The state of the key in etcd by which a host's Patroni shows that it runs."""

    PRESENT = enum.auto()
    MISSING = enum.auto()
    UNKNOWN = enum.auto()
    """etcd has no majority, or Patroni is stopped or has just started."""


class StallDetector:
    """Counts polls instead of seconds, so that neither a clock step nor a frozen host misleads it.

    A key that was never there proves no stall: another release of Patroni may keep it elsewhere.
    """

    def __init__(self) -> None:
        self._polls_left = STARTING_POLLS
        self._has_seen_key = False

    def record(self, key: MemberKey) -> None:
        if key is MemberKey.PRESENT:
            self._polls_left = STALLED_POLLS
            self._has_seen_key = True
        elif key is MemberKey.UNKNOWN:
            self._polls_left = STARTING_POLLS
        else:
            self._polls_left -= 1

    @property
    def is_stalled(self) -> bool:
        return self._has_seen_key and self._polls_left <= 0


def read_start() -> int | None:
    """Return a number that changes with each start of Patroni; None while it is stopped."""
    try:
        return (RUN / SERVICE / "started").stat().st_mtime_ns
    except FileNotFoundError:
        return None


def read_member_key(database: Database, etcd_api: str) -> MemberKey:
    try:
        members = database.list_patroni_members(etcd_api)
    except NotReady:
        return MemberKey.UNKNOWN
    return MemberKey.PRESENT if database.name in members else MemberKey.MISSING


def kill_patroni() -> None:
    """Have systemd restart the service, unless it is stopping: a clean shutdown may take longer."""
    if subprocess.run(["systemctl", "is-active", "--quiet", SERVICE], check=False).returncode == 0:
        print("Patroni has stalled: killing it and its server, so that systemd restarts them")
        subprocess.run(["systemctl", "kill", "--signal=KILL", SERVICE], check=False)


def read_free_bytes(database: Database, name: str) -> int:
    """Return the free disk space in another host's health report."""
    connection = http.client.HTTPConnection(f"{database.hosts[name]}:{HEALTH_PORT}", timeout=REQUEST_S)
    try:
        connection.request("GET", "/")
        return int(json.load(connection.getresponse())["disk_free_bytes"])
    except (OSError, http.client.HTTPException, ValueError, KeyError, TypeError) as error:
        raise NotReady(f"{name} does not report its free disk space: {error!r}") from error
    finally:
        connection.close()


def leave_full_disk(database: Database) -> None:
    """Ask for a switchover if this host is the primary, and its synchronous standby has space."""
    status = json.loads(database.request(database.name, PATRONI_PORT, "/patroni"))
    if status.get("pause") or status.get("role") not in {"master", "primary"}:
        return
    standby = database.read_replication().synchronous
    if not standby or read_free_bytes(database, standby) < STANDBY_FREE_BYTES:
        raise NotReady("no synchronous standby has enough space to take over")
    switch_over(database)


def main(etcd_api: str) -> None:
    detector = StallDetector()
    previous_start = None
    previous_error = ""
    while True:
        time.sleep(POLL_S)
        start = read_start()
        is_same_process = start is not None and start == previous_start
        previous_start = start
        if not is_same_process:
            detector.record(MemberKey.UNKNOWN)
            continue

        database = Database(**json.loads((CONFIGURATION / "hosts.json").read_text()))
        detector.record(read_member_key(database, etcd_api))
        if detector.is_stalled:
            kill_patroni()
        elif shutil.disk_usage(STATE).free >= FULL_BYTES:
            previous_error = ""
        else:
            try:
                leave_full_disk(database)
            except NotReady as error:
                if str(error) != previous_error:
                    print(f"the disk of {STATE} is full: {error}")
                previous_error = str(error)


if __name__ == "__main__":
    main(sys.argv[1])
