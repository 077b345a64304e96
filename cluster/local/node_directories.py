"""Fits the directories of a stopped embedded cluster to a new layout, and deletes no data.

Data moves only by renaming, and each directory's `node.yml` says whose data it holds. So after a kill at any
point, the next call arrives at its own layout, whichever that is.
"""

from __future__ import annotations

import itertools
import os
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from cluster.config import NodeConfig, config_of, load
from cluster.errors import ConfigError, EnvironmentFault
from cluster.gateway.store.sqlite import FILE
from cluster.ids import Role
from cluster.local.node_files import forget_membership, write_config
from cluster.local.provision import provision
from cluster.net.disk.atomic_write import Disk, make_directory
from cluster.net.tls.ca import create_authority

UNUSED = "unused"
"""The directory, next to those of the nodes, with what the present layout has no use for."""

CONFIG = "node.yml"
NEXT_CONFIG = "node.yml.next"
"""Replaces `node.yml` when the job store is in the state directory that it names."""

STORE_FILES = (f"{FILE}-wal", f"{FILE}-shm", f"{FILE}-journal", FILE)
"""The database is the last: its presence shows that a move is complete."""

Documents = Mapping[Path, dict[str, Any]]
"""The content of each `node.yml`, by its node's directory."""


class NodeDirectories:
    """One change of layout. The caller holds the cluster's lock."""

    def __init__(self, directory: Path, authority: Path, report: Callable[[str], object]) -> None:
        self._directory = directory
        self._authority = authority
        self._unused = directory / UNUSED
        self._report = report
        self._moved_aside: list[Path] = []

    def arrange(self, documents: Documents, *, keeps_records: bool) -> None:
        """Give each node its directory, with the data that it had under an earlier layout.

        Args:
            documents: the new layout.
            keeps_records: the nodes and their roles are the same, so their votes and epochs still hold.
        """
        owners = {path: _name_owner(config_of(document)) for path, document in documents.items()}
        for path in list_directories(self._directory).values():
            self._finish_config(path)
            self._vacate(path, owners.get(path, ""))
        has_returned = [self._occupy(path, owner) for path, owner in owners.items()]
        for path, document in documents.items():
            write_config(path / NEXT_CONFIG, document)
            self._finish_config(path)
        configs = [load(path / CONFIG) for path in documents]
        self._vacate_unusable_authority(configs[0].cluster)
        if self._moved_aside:
            names = ", ".join(path.name for path in self._moved_aside)
            self._report(f"moved the files that these options do not use to {self._unused}: {names}")
        if any(has_returned) or not keeps_records:
            # Epochs begin again, so a worker that still runs with the former ones must stay outside.
            (self._directory / "cluster.key").unlink(missing_ok=True)
            for config in configs:
                forget_membership(config)
        for config in configs:
            provision(config, self._authority)

    def _vacate(self, path: Path, new_owner: str) -> None:
        """Move a node's directory aside, unless it keeps its owner."""
        config = _load_if_valid(path / CONFIG)
        if config is None:
            # The directory may hold a job store, which only a gateway would find.
            if not new_owner.startswith(Role.GATEWAY.value):
                self._move_aside(path, path.name)
        elif _name_owner(config) != new_owner:
            self._move_aside(path, _name_owner(config))

    def _occupy(self, path: Path, owner: str) -> bool:
        """Make sure that a node has a directory; return whether it got one that was moved aside."""
        kept = self._unused / owner
        if not kept.exists() or _load_if_valid(path / CONFIG) is not None:
            path.mkdir(exist_ok=True)
            return False
        if path.exists():
            self._move_aside(path, path.name)
        _rename(kept, path)
        if kept in self._moved_aside:
            self._moved_aside.remove(kept)
        else:
            self._report(f"moved {kept} back to {path}")
        return True

    def _vacate_unusable_authority(self, cluster: str) -> None:
        try:
            create_authority(self._authority, cluster)
        except EnvironmentFault:  # such as that of the cluster's former name
            self._move_aside(self._authority, self._authority.name)

    def _move_aside(self, path: Path, name: str) -> None:
        self._unused.mkdir(exist_ok=True)
        target = self._unused / name
        if os.path.lexists(target):
            numbered = (self._unused / f"{name}.{number}" for number in itertools.count(1))
            _rename(target, next(each for each in numbered if not os.path.lexists(each)))
        _rename(path, target)
        self._moved_aside.append(target)

    def _finish_config(self, path: Path) -> None:
        new = _load_if_valid(path / NEXT_CONFIG)
        if new is None:
            return
        old = _load_if_valid(path / CONFIG)
        if old is not None:
            self._move_store(Path(old.state_directory), Path(new.state_directory))
        _rename(path / NEXT_CONFIG, path / CONFIG)

    def _move_store(self, source: Path, target: Path) -> None:
        if source.resolve() == target.resolve() or not (source / FILE).exists():
            return
        if not _can_receive_store(target, source):
            self._report(f"the former job store stays in {source}: the gateway now uses {target}")
            return
        for name in STORE_FILES:
            if (source / name).exists():
                _rename(source / name, target / name)


def list_directories(directory: Path) -> dict[int, Path]:
    """Return the directories of present and former nodes by id, without copies such as `node-0.old`."""
    paths = {path.name.removeprefix("node-"): path for path in sorted(directory.glob("node-*"))}
    return {int(node): path for node, path in paths.items() if node.isdecimal()}


def _can_receive_store(target: Path, source: Path) -> bool:
    """Make the directory `target`; return whether renaming can move a store there, and would replace none."""
    try:
        make_directory(target)
    except EnvironmentFault:  # which `provision` reports
        return False
    return not (target / FILE).exists() and target.stat().st_dev == source.stat().st_dev


def _name_owner(config: NodeConfig) -> str:
    """Name a node as in every layout. Gateways count from 1, as their ids depend on the number of peers."""
    role = config.me.role
    if role is not Role.GATEWAY:
        return f"{role.value}-{config.node}"
    gateways = sorted(member.id for member in config.members if member.role is role)
    return f"{role.value}-{gateways.index(config.node) + 1}"


def _load_if_valid(file: Path) -> NodeConfig | None:
    try:
        return load(file)
    except ConfigError:
        return None


def _rename(source: Path, target: Path) -> None:
    """Rename durably, so that the steps keep their order in a power cut."""
    disk = Disk()
    disk.rename(source, target)
    for parent in {source.parent, target.parent}:
        disk.sync_directory(parent)
