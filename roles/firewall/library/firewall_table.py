"""Ansible module: load and store one of javacluster's nftables tables, or remove it."""

from __future__ import annotations

import fcntl
import os
import shutil
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.firewall_migration import leave_host_rules

DOCUMENTATION = """
module: firewall_table
short_description: Manage a table of javacluster
description: Changes no other table, and never starts or stops C(nftables.service).
author: javacluster
options:
  name: {description: The table's name in the family C(inet)., type: str, required: true}
  rules: {description: A script that replaces the table. Empty removes the table., type: str, default: ""}
  loader: {description: The texts of the C(script), the C(unit) and the C(drop_in)., type: dict, default: {}}
"""

ARGUMENTS = {
    "name": {"type": "str", "required": True},
    "rules": {"type": "str", "default": ""},
    "loader": {"type": "dict", "default": {}},
}
UNIT = "javacluster-firewall.service"
DIRECTORY = Path("/etc/javacluster-firewall")
DROP_IN = Path("/etc/systemd/system/nftables.service.d/javacluster.conf")
LOADER = {
    "script": (DIRECTORY / "load", 0o755),
    "unit": (Path("/etc/systemd/system", UNIT), 0o644),
    "drop_in": (DROP_IN, 0o644),
}


class Table:
    """One table on this host. In check mode, its methods only note what they would change."""

    def __init__(self, module: AnsibleModule) -> None:
        self.module = module
        self._name = module.params["name"]
        self.path = DIRECTORY / f"{self._name.replace('_', '-')}.nft"
        self.is_changed = False
        self.diffs: list[dict[str, str]] = []

    @staticmethod
    def read(path: Path) -> str:
        """Return a file's text; empty if it is missing. Carriage returns stay, as nft tells them apart."""
        return path.read_bytes().decode(errors="surrogateescape") if path.exists() else ""

    def run(self, *command: str, script: str | None = None) -> None:
        """Run a command that changes the host."""
        if self.module.check_mode:
            return
        status, _, errors = self.module.run_command(list(command), data=script)
        if status:
            self.module.fail_json(msg=f"`{' '.join(command)}` failed: {errors.strip()}")

    def _query(self, *command: str) -> str:
        """Return a command's output; empty if the host lacks the program."""
        if not shutil.which(command[0]):
            return ""
        output: str = self.module.run_command(list(command))[1]
        return output.strip()

    def _list_rules(self) -> str:
        return self._query("nft", "--stateless", "list", "table", "inet", self._name)

    def read_property(self, unit: str, name: str) -> str:
        """Return a property of a systemd unit."""
        return self._query("systemctl", "show", "--value", "--property", name, unit)

    def _note(self, path: Path, text: str) -> bool:
        """Return whether the file's text changes."""
        before = self.read(path)
        if before != text:
            self.is_changed = True
            self.diffs.append(
                {"before_header": str(path), "after_header": str(path), "before": before, "after": text}
            )
        return before != text

    def write(self, path: Path, text: str, mode: int | None = None) -> None:
        """Replace a file atomically and durably. It keeps its owner, and without `mode` its mode."""
        if self._note(path, text) and not self.module.check_mode:
            self._replace(path, text)
        if mode is not None and path.exists():  # also after a run that was interrupted just before
            self.is_changed = self.module.set_mode_if_different(str(path), mode, self.is_changed)

    def _replace(self, path: Path, text: str) -> None:
        path.parent.mkdir(exist_ok=True)
        partial = path.with_name(f".{path.name}.partial")
        with partial.open("w", encoding="utf-8", errors="surrogateescape") as stream:
            stream.write(text)
            stream.flush()
            os.fsync(stream.fileno())
        self.module.atomic_move(str(partial), str(path))

    def _delete(self, path: Path) -> None:
        if self._note(path, "") and not self.module.check_mode:
            path.unlink()
            if not any(path.parent.iterdir()):
                path.parent.rmdir()

    def install(self, rules: str, loader: dict[str, str]) -> None:
        """Load the table, which validates it and replaces the old one atomically. Then store it."""
        before = self._list_rules()
        self.run("nft", "--file", "-", script=rules)
        self.is_changed |= not before or self._list_rules() != before
        self.write(self.path, rules, 0o644)
        for part, (path, mode) in LOADER.items():
            self.write(path, loader[part], mode)
        if self.is_changed or self.read_property(UNIT, "NeedDaemonReload") == "yes":
            self.run("systemctl", "daemon-reload")
        states = [self.read_property(UNIT, name) for name in ("UnitFileState", "ActiveState")]
        if states != ["enabled", "active"]:
            self.is_changed = True
            self.run("systemctl", "enable", "--now", UNIT)

    def remove(self) -> None:
        """Remove the table, and the loader with the last table."""
        if self._list_rules():
            self.is_changed = True
            self.run("nft", "delete", "table", "inet", self._name)
        self._delete(self.path)
        paths = [path for path, _ in LOADER.values()]
        if set(DIRECTORY.glob("*.nft")) - {self.path} or not any(map(Path.exists, paths)):
            return
        if self.read_property(UNIT, "LoadState") == "loaded":
            self.run("systemctl", "disable", "--now", UNIT)
        for path in paths:
            self._delete(path)
        self.run("systemctl", "daemon-reload")


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    os.umask(0o022)
    # Two nodes of one machine share the loader. The lock ends with this process.
    fcntl.flock(os.open(DIRECTORY.parent, os.O_RDONLY), fcntl.LOCK_EX)
    table = Table(module)
    if module.params["rules"]:
        table.install(module.params["rules"], module.params["loader"])
        leave_host_rules(table, DROP_IN)
    else:
        leave_host_rules(table, DROP_IN)
        table.remove()
    module.exit_json(changed=table.is_changed, diff=table.diffs)


if __name__ == "__main__":
    main()
