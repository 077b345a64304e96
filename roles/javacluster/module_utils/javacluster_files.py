"""Writes the files that a node reads."""

from __future__ import annotations

import os
import re
import shutil
from pathlib import Path

_MEMBERS = re.compile(r"^members:.*\n(?:[ -].*\n)*", re.MULTILINE)


def locate_marker(service: str) -> Path:
    """Return the file that names the action which changed files still need. A reboot removes both."""
    return Path(f"/run/{service}.pending")


def set_attributes(path: Path, user: str, group: str, mode: str) -> None:
    """Set owner, group and mode."""
    shutil.chown(path, user, group)
    path.chmod(int(mode, 8))


def write(path: Path, content: bytes, group: str, mode: str) -> None:
    """Replace a file of root atomically and durably."""
    partial = path.with_name(f".{path.name}.partial")
    partial.touch(mode=0o600)
    with partial.open("wb") as stream:
        stream.write(content)
        stream.flush()
        os.fsync(stream.fileno())
    set_attributes(partial, "root", group, mode)
    partial.replace(path)


def replace_members(config: str, section: str) -> str:
    """Return a node.yml of this role with another section `members`. The host's Python may lack PyYAML."""
    text, count = _MEMBERS.subn(lambda _: section, config)
    if count != 1:
        raise ValueError("it has no section `members` as this role writes it")
    return text
