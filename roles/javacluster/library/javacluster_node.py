"""Ansible module: give a node its files and its release, and restart or reload it if they changed.

In check mode it validates the files and reports what it would do, so a plan and `--check` share their code
with the change. A marker file records a pending restart or reload, so the next run completes an interrupted
one.
"""

from __future__ import annotations

import grp
import os
import pwd
import re
import shlex
import shutil
import stat
import tempfile
import time
from enum import IntEnum
from pathlib import Path
from typing import Any

from ansible.module_utils import javacluster_probes as probes
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.javacluster_files import locate_marker, set_attributes, write
from ansible.module_utils.javacluster_records import grant_vote, store_voter_list

DOCUMENTATION = """
module: javacluster_node
short_description: Update the node
description: Writes everything that the node reads, and then starts, restarts or reloads it.
author: javacluster
options:
  files:
    description: The files, owned by root.
    type: list
    elements: dict
    required: true
    suboptions:
      path: {description: Its place., type: path, required: true}
      when: {description: Whether the node has this file., type: bool, default: true}
      content: {description: Its content if that is secret., type: str}
      text: {description: Its content if a diff may show it., type: str}
      group: {description: Its group., type: str, default: root}
      mode: {description: Its octal mode., type: str, required: true}
      effect: {description: How the node reads it., type: str, choices: [reload, restart], default: restart}
      validate: {description: A command to which the path of a copy is appended., type: list, elements: str}
  release: {description: The name of the release., type: str, required: true}
  releases_kept: {description: How many other releases stay., type: int, required: true}
  prefix: {description: The directory of the releases., type: path, required: true}
  config: {description: The path of node.yml., type: path, required: true}
  service: {description: The name of the node's unit., type: str, default: javacluster}
  user: {description: The service's user and group., type: str, required: true}
  directories: {description: The service's directories with their modes., type: dict, required: true}
  member: {description: The running node's entry of C(members)., type: dict, required: true}
  members: {description: The running node's members., type: list, elements: dict, required: true}
  accept_voters: {description: Whether the record gets the new list of peers., type: bool, default: false}
  rejoin: {description: Whether the record gives up its vote and its list., type: bool, default: false}
  voter_list: {description: A newer list of voters for the record., type: list, elements: raw, default: []}
  record: {description: The path of the durable record., type: path, required: true}
  grant_epoch: {description: A peer that is stopped gets its vote above this epoch., type: int, default: 0}
  restart: {description: Whether to restart an unchanged node., type: bool, default: false}
  stops_first: {description: Whether the node counts as stopped., type: bool, default: false}
"""

FILE = {
    "path": {"type": "path", "required": True},
    "when": {"type": "bool", "default": True},
    "content": {"type": "str", "no_log": True},
    "text": {"type": "str"},
    "group": {"type": "str", "default": "root"},
    "mode": {"type": "str", "required": True},
    "effect": {"type": "str", "choices": ["reload", "restart"], "default": "restart"},
    "validate": {"type": "list", "elements": "str"},
}
ARGUMENTS = {
    "files": {
        "type": "list",
        "elements": "dict",
        "required": True,
        "options": FILE,
        "required_one_of": [("content", "text")],
    },
    "release": {"type": "str", "required": True},
    "releases_kept": {"type": "int", "required": True},
    "prefix": {"type": "path", "required": True},
    "config": {"type": "path", "required": True},
    "service": {"type": "str", "default": "javacluster"},
    "user": {"type": "str", "required": True},
    "directories": {"type": "dict", "required": True},
    "member": {"type": "dict", "required": True},
    "members": {"type": "list", "elements": "dict", "required": True},
    "accept_voters": {"type": "bool", "default": False},
    "rejoin": {"type": "bool", "default": False},
    "voter_list": {"type": "list", "elements": "raw", "default": []},
    "record": {"type": "path", "required": True},
    "grant_epoch": {"type": "int", "default": 0},
    "restart": {"type": "bool", "default": False},
    "stops_first": {"type": "bool", "default": False},
}
ELECTION_S = 8.0
"""A node that knows no leader for this long is not merely in an election."""
POLL_S = 0.5


class Action(IntEnum):
    """The action that a node needs; each includes those before it."""

    NONE = 0
    UPDATE = 1
    RELOAD = 2
    RESTART = 3
    START = 4


def encode(file: dict[str, Any]) -> bytes:
    """Return the wanted content of an entry of `files`."""
    text: str = file["content"] if file["text"] is None else file["text"]
    return text.encode()


def has_attributes(path: Path, user: str, group: str, mode: str) -> bool:
    """Whether the path exists with this owner, group and mode."""
    try:
        status = path.stat()
        wanted = (pwd.getpwnam(user).pw_uid, grp.getgrnam(group).gr_gid, int(mode, 8))
    except (FileNotFoundError, KeyError):
        return False
    return (status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode)) == wanted


class NodeUpdate:
    """The difference between a host and the module's arguments."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._params = module.params
        self._service: str = module.params["service"]
        self._marker = locate_marker(self._service)
        self._current = Path(module.params["prefix"], "current")
        self._release = Path(module.params["prefix"], "releases", module.params["release"])
        self._files: list[dict[str, Any]] = []
        self.action = Action.NONE
        self.changes: list[str] = []
        self.diffs: list[dict[str, str]] = []
        for file in module.params["files"]:
            if file["when"]:
                self._compare_file(file)
        self._compare_release()
        self._compare_service()

    def _add(self, action: Action, change: str) -> None:
        self.action = max(self.action, action)
        self.changes.append(change)

    def _add_diff(self, path: Path, before: str, after: str) -> None:
        self.diffs.append(
            {"before_header": str(path), "after_header": str(path), "before": before, "after": after}
        )

    def _compare_file(self, file: dict[str, Any]) -> None:
        path = Path(file["path"])
        installed = path.read_bytes() if path.exists() else None
        if installed != encode(file):
            self._files.append(file)
            self._add(Action[file["effect"].upper()], path.name)
            if file["text"] is None:
                self._add_diff(path, "(old content, not shown)\n" if installed else "", "(not shown)\n")
            else:
                self._add_diff(path, (installed or b"").decode(errors="replace"), file["text"])
        elif not has_attributes(path, "root", file["group"], file["mode"]):
            self._files.append(file)
            self._add(Action.UPDATE, f"permissions of {path.name}")

    def _compare_release(self) -> None:
        installed = self._current.readlink().name if self._current.is_symlink() else ""
        if installed != self._release.name:
            self._add(Action.RESTART, f"release {self._release.name}")
            self._add_diff(self._current, f"{installed}\n" if installed else "", f"{self._release.name}\n")
        python = (self._current / "bin/python").resolve().name
        if probes.find_running_python(self._service) not in {"", python}:
            self._add(Action.RESTART, python)
        for release in self._list_old_releases():
            self._add(Action.UPDATE, f"removal of release {release.name}")

    def _compare_service(self) -> None:
        user = self._params["user"]
        for directory, mode in self._params["directories"].items():
            if not has_attributes(Path(directory), user, user, mode):
                self._add(Action.UPDATE, directory)
        if probes.read_service(self._service)["UnitFileState"] != "enabled":
            self._add(Action.UPDATE, "start at boot")
        if self._marker.exists():
            is_reload = self._marker.read_text() == "RELOAD"
            self._add(Action.RELOAD if is_reload else Action.RESTART, "interrupted run")
        if self._params["accept_voters"] or self._params["rejoin"] or self._params["voter_list"]:
            self._add(Action.RESTART, "list of peers")
        if self._params["restart"]:
            self._add(Action.RESTART, "javacluster_restart")
        if not probes.is_running(self._service):
            self._add(Action.START, "not running")
        elif self._params["stops_first"]:
            self._add(Action.START, "after its stop")

    def _list_old_releases(self) -> list[Path]:
        others = [path for path in self._release.parent.glob("*/") if path != self._release]
        # The running release stays longest: it is the one to return to.
        running = self._current.resolve()
        others.sort(key=lambda path: (path.resolve() == running, path.stat().st_mtime), reverse=True)
        return others[self._params["releases_kept"] :]

    def _run(self, *command: str) -> None:
        status, output, errors = self._module.run_command(list(command), expand_user_and_vars=False)
        if status:
            self._module.fail_json(msg=f"`{' '.join(command)}` failed: {errors.strip() or output.strip()}")

    def validate(self) -> None:
        """Fail if the command of a changed file refuses it."""
        for file in self._files:
            if file["validate"]:
                with tempfile.TemporaryDirectory() as directory:
                    copy = Path(directory, Path(file["path"]).name)
                    copy.write_bytes(encode(file))
                    self._run(*file["validate"], str(copy))

    def apply(self) -> None:
        """Make the changes."""
        old_releases = self._list_old_releases()
        if self.action >= Action.RELOAD:
            self._marker.write_text(self.action.name)
        for file in self._files:
            write(Path(file["path"]), encode(file), file["group"], file["mode"])
        user = self._params["user"]
        for directory, mode in self._params["directories"].items():
            Path(directory).mkdir(parents=True, exist_ok=True)
            if Path(directory).stat().st_uid == 0:  # reset.yml gives a store that it keeps to root
                self._run("chown", "-Rh", f"{user}:{user}", f"{directory}/")
            set_attributes(Path(directory), user, user, mode)
        self._run("systemctl", "enable", "--no-reload", self._service)
        if self.action >= Action.RESTART:
            self._restart()
        elif self.action is Action.RELOAD:
            self._run("systemctl", "reload", self._service)
        self._marker.unlink(missing_ok=True)
        for release in old_releases:
            (release / "bin/javacluster").unlink(missing_ok=True)  # first, as it marks a complete release
            shutil.rmtree(release)

    def _list_init(self, option: str) -> list[str]:
        return [str(self._current / "bin/javacluster"), "init", "--config", self._params["config"], option]

    def _init(self, option: str) -> None:
        self._run("systemctl", "stop", self._service)  # also ends systemd's own attempts to start it
        self._run("runuser", "-u", self._params["user"], "--", *self._list_init(option))

    def _restart(self) -> None:
        record = Path(self._params["record"])
        link = self._current.with_name("current.partial")
        link.unlink(missing_ok=True)
        link.symlink_to(Path("releases", self._release.name))
        link.replace(self._current)
        # A stop would release a gateway's port, which systemd keeps open only during a restart.
        keeps_port = self._params["member"]["role"] == "gateway" and self.action is Action.RESTART
        drop_in = Path(f"/run/systemd/system/{self._service}.service.d/accept-voters.conf")
        drop_in.unlink(missing_ok=True)
        if self._params["accept_voters"] and keeps_port:
            drop_in.parent.mkdir(parents=True, exist_ok=True)
            drop_in.write_text(f"[Service]\nExecStartPre={shlex.join(self._list_init('--voters'))}\n")
        self._run("systemctl", "daemon-reload")
        if self._params["rejoin"]:
            self._init("--rejoin")
        elif self._params["voter_list"]:
            self._run("systemctl", "stop", self._service)
            store_voter_list(record, self._params["voter_list"])
        elif self._params["accept_voters"] and not keeps_port:
            self._init("--voters")
        elif self.action is Action.START:
            self._init("--record-only")
        if self._params["grant_epoch"] and not probes.is_running(self._service):
            grant_vote(record, self._params["grant_epoch"])
        # systemd does not start a service that has failed too often. The command fails for an unloaded unit.
        self._module.run_command(["systemctl", "reset-failed", self._service])
        self._run("systemctl", "restart", self._service)
        if drop_in.exists():
            drop_in.unlink()
            self._run("systemctl", "daemon-reload")


def is_leaderless(member: probes.Member) -> bool:
    """Whether the node itself reports no leader for longer than an election takes."""
    deadline = time.monotonic() + ELECTION_S  # noqa: TID251
    while probes.read_cluster(member)["leader"] is None:
        if time.monotonic() > deadline:  # noqa: TID251
            return True
        time.sleep(POLL_S)
    return False


def describe_duty(member: probes.Member, members: list[probes.Member]) -> dict[str, Any]:
    """Return what a running node does for the cluster: the plan's `duty`, and the votes of other peers."""
    try:
        if is_leaderless(member):
            return {"duty": "none"}
        if probes.read_cluster(member)["leader"] == int(member["id"]):
            duty = "leader"
        else:
            duty = "member" if probes.is_ready(member) else "impaired"
    except probes.ProbeError:
        duty = "impaired"  # it may still vote
    required = probes.count_required_votes(member, members)
    votes = probes.find_other_votes(member, members) if required else []
    return {"duty": duty, "required_votes": required, "other_votes": votes}


def read_view(member: probes.Member) -> dict[str, Any]:
    """Return the leader, the voters and the live nodes that the node knows; nothing without a leader."""
    try:
        info = probes.read_cluster(member)
    except probes.ProbeError:
        return {}
    if info["leader"] is None:
        return {}
    alive = [row["id"] for row in info["nodes"] if row["status"] == "ALIVE"]
    return {"leader": info["leader"], "voters": info["voters"], "alive": alive}


def read_offers(member: probes.Member) -> list[str]:
    """Return the JDKs and libraries with which the node takes jobs now."""
    try:
        rows = probes.read_cluster(member)["nodes"]
    except probes.ProbeError:
        return []
    offers = []
    for row in rows:
        if row["id"] == int(member["id"]) and row["slots"] and not row.get("draining"):
            offers += [f"Java {re.split(r'[.+-]', version)[0]}" for version in row.get("jdks", ())]
            offers += row.get("libraries", ())
    return offers


def is_settled(params: dict[str, Any], view: dict[str, Any]) -> bool:
    """Whether the node serves, and sees all its members."""
    members = {int(member["id"]) for member in params["members"]}
    return bool(view) and members <= set(view["alive"]) and probes.is_ready(params["member"])


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    os.umask(0o022)
    update = NodeUpdate(module)
    result: dict[str, Any] = {"action": update.action.name.lower(), "changes": update.changes}
    if module.check_mode:
        update.validate()
        if update.action in {Action.RELOAD, Action.RESTART}:
            result |= describe_duty(module.params["member"], module.params["members"])
        else:
            result["duty"] = "none" if update.action is Action.START else "member"
        result["view"] = {} if result["duty"] == "none" else read_view(module.params["member"])
        result["offers"] = read_offers(module.params["member"]) if result["view"] else []
        if update.action is Action.NONE and is_settled(module.params, result["view"]):
            result["settled_under"] = result["view"]["leader"]
    elif update.action is not Action.NONE:
        update.apply()
    module.exit_json(changed=update.action is not Action.NONE, diff=update.diffs, **result)


if __name__ == "__main__":
    main()
