"""Ansible module: the steps of upgrade_database.yml that read or move a host's files."""

from __future__ import annotations

import json
import os
import shutil
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: database_upgrade
short_description: Move a host of the database to a new PostgreSQL
description: Returns C(found), the host's state after the step. Each step can be repeated.
author: javacluster
options:
  step: {description: The step., type: str, choices: [inspect, mark, switch, unmark], required: true}
  mark: {description: "The versions C(old) and C(new), C(is_source) and C(stopped_at).", type: dict}
"""

ARGUMENTS = {
    "step": {"type": "str", "choices": ["inspect", "mark", "switch", "unmark"], "required": True},
    "mark": {"type": "dict"},
}


def read_json(path: Path) -> dict[str, Any]:
    """Return a file's object; empty if the file does not exist."""
    return json.loads(path.read_text()) if path.exists() else {}


def sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def rename(source: Path, target: Path) -> None:
    source.rename(target)
    sync(target.parent)


def write_json(path: Path, content: dict[str, Any]) -> None:
    partial = path.with_suffix(".partial")
    partial.touch(mode=0o600)
    partial.write_text(json.dumps(content, sort_keys=True))
    sync(partial)
    rename(partial, path)


def measure(directory: Path) -> int:
    size = 0
    for path in directory.glob("*/*"):
        with suppress(FileNotFoundError):  # the server runs
            size += path.stat().st_size
    return size


@dataclass(frozen=True)
class HostFiles:
    """The files of one host of the database."""

    configuration: Path = Path("/etc/javacluster-database")
    state: Path = Path("/var/lib/javacluster-database")
    boot_link: Path = Path("/etc/systemd/system/multi-user.target.wants/javacluster-database.service")

    @property
    def _data(self) -> Path:
        return self.state / "postgres"

    @property
    def _converted(self) -> Path:
        return self.state / "converted"

    @property
    def _mark(self) -> Path:
        return self.configuration / "upgrade.json"

    def _read_version(self) -> int:
        file = self._data / "PG_VERSION"
        return int(file.read_text()) if file.exists() else 0

    def _measure_free_space(self) -> int:
        """Include the copy of an interrupted conversion, which the next one deletes first."""
        leftovers = measure(self._converted / "base") + measure(self.state / "converting/data/base")
        return shutil.disk_usage(self.state).free + leftovers

    def inspect(self) -> dict[str, Any]:
        """Return the fields of `Host` in filter_plugins/upgrade_plan.py."""
        version = self._read_version()
        return {
            "version": version,
            "mark": read_json(self._mark),
            "has_converted": self._converted.exists(),
            "is_enabled": self.boot_link.is_symlink(),
            "is_standby": (self._data / "standby.signal").exists(),
            "is_paused": bool(read_json(self._data / "patroni.dynamic.json").get("pause")),
            "kept": sorted(str(path) for path in self.state.glob("postgres-*")),
            "data_bytes": measure(self._data / "base"),
            "free_bytes": self._measure_free_space() if version else 0,
        }

    def mark(self, mark: dict[str, Any]) -> None:
        """Keep other playbooks from starting the old data."""
        os.sync()  # the disabled service and the converted data must outlast a power loss
        write_json(self._mark, mark)

    def switch(self) -> None:
        """Move the old data aside. The source gets the converted data, and a standby none."""
        mark = read_json(self._mark)
        if self._read_version() == mark["old"]:
            rename(self._data, self.state / f"postgres-{mark['old']}")
        if mark["is_source"] and not self._data.exists():
            rename(self._converted, self._data)
        secrets = self.configuration / "secrets.json"
        write_json(secrets, read_json(secrets) | {"version": mark["new"]})

    def unmark(self) -> None:
        """End the upgrade, or abandon one in which no host has switched."""
        if self._mark.exists():
            self._mark.unlink()
            sync(self.configuration)
        for leftover in (self._converted, self.state / "converting"):
            if leftover.exists():
                shutil.rmtree(leftover)


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    os.umask(0o022)
    files = HostFiles()
    step = "inspect" if module.check_mode else module.params["step"]
    before = files.inspect()
    if step == "mark":
        files.mark(module.params["mark"])
    elif step == "switch":
        files.switch()
    elif step == "unmark":
        files.unmark()
    found = files.inspect()
    is_changed = any(found[key] != before[key] for key in ("version", "mark", "has_converted"))
    module.exit_json(changed=is_changed, found=found)


if __name__ == "__main__":
    main()
