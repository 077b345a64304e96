"""Decides where upgrade_database.yml continues, from the state of all hosts of the database.

Until the first host has moved its old data aside, that data counts: it may have got commits since an
interruption, so a run converts it again. From then on, only the converted data counts.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Literal

MIB = 2**20
RESERVE_BYTES = 512 * MIB
"""Space beside the second copy of the tables, for its write-ahead log."""


@dataclass(frozen=True)
class Host:
    """One host of the database.

    Attributes:
        offered: the major version of PostgreSQL in its distribution.
        version: the major version of its data; 0 if it has none.
        mark: empty unless an upgrade has converted the data, and has not ended.
        is_enabled: its Patroni starts at boot.
        kept: the directories with the data of earlier versions.
    """

    name: str
    offered: int
    version: int
    mark: Mapping[str, Any]
    has_converted: bool
    is_enabled: bool
    is_standby: bool
    is_paused: bool
    kept: Sequence[str]
    data_bytes: int
    free_bytes: int

    @property
    def has_switched(self) -> bool:
        return bool(self.mark) and self.version != self.mark["old"]

    @property
    def has_new_data(self) -> bool:
        is_source = self.mark.get("is_source", False)
        return self.version == self.offered or (is_source and self.has_converted)


@dataclass(frozen=True)
class Plan:
    """The first stage that is left to do, and why it can't begin; `refusal` is usually empty."""

    stage: Literal["convert", "switch", "start", "done"]
    refusal: str = ""


def _find_obstacle(host: Host) -> str:
    """Return why a host is not ready for the conversion; empty if it is."""
    if not host.version:
        return f"{host.name} has no copy of the database: run site.yml"
    if host.is_paused:
        return "Patroni is paused: run `patronictl resume`"
    for path in host.kept:
        if path.endswith(f"/postgres-{host.version}"):
            return f"{host.name} has {path} already: move it elsewhere"
    needed = host.data_bytes + RESERVE_BYTES
    if host.free_bytes < needed:
        return f"{host.name} needs {needed // MIB} MiB of free disk space, and has {host.free_bytes // MIB}"
    return ""


def _plan_rest(hosts: Sequence[Host]) -> Plan:
    if not any(host.has_new_data for host in hosts):
        return Plan("switch", "no host has the converted data: bring the former primary's disk back")
    # The role enables Patroni once the new etcd is complete. That etcd knows who has the last commits.
    has_started = any(host.is_enabled and host.version == host.offered for host in hosts)
    return Plan("start" if has_started else "switch")


def make_plan(hosts: Sequence[Host]) -> Plan:
    """Return the plan for all hosts of the database."""
    newest = max(host.offered for host in hosts)
    if behind := [host.name for host in hosts if host.offered < newest]:
        return Plan("done", f"upgrade the distribution of {', '.join(behind)} first")
    if any(host.has_switched for host in hosts):
        return _plan_rest(hosts)
    if all(host.version == newest for host in hosts):
        return Plan("done")
    obstacles = filter(None, map(_find_obstacle, hosts))
    return Plan("convert", next(obstacles, ""))


def plan_upgrade(hosts: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """`make_plan` for plain data."""
    return asdict(make_plan([Host(**host) for host in hosts]))


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"database_plan_upgrade": plan_upgrade}
