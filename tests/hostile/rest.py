"""Checks of the processes of an idle node, and of everything on its host that no program may change."""

from __future__ import annotations

import os
import re
import stat
import sys
import time
from collections import Counter
from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import cache
from pathlib import Path

from cluster.java.jdk.find import find
from cluster.java.sandbox.sandbox import NOBODY
from cluster.tools.bench.usage import tree
from tests.support.engine.java_driver import ANSWER_S, JavaDriver

_ADOPTS = (
    sys.executable,
    "-c",
    "import ctypes, os, sys; ctypes.CDLL(None).prctl(36, 1, 0, 0, 0); os.execvp(sys.argv[1], sys.argv[1:])",
)


class Adopting(JavaDriver):
    """A node that adopts its orphaned descendants (PR_SET_CHILD_SUBREAPER).

    Orphans that would otherwise go to the host's init process stay visible below the node.
    """

    def __init__(self, state: Path, **setup: object) -> None:
        self.prefix = (*_ADOPTS, *self.prefix)
        super().__init__(state, **setup)


PROGRAMS = NOBODY if os.geteuid() == 0 else os.geteuid()
"""User id of programs on the host."""

_ANYBODYS = "/tmp /var/tmp /dev/shm /run /run/lock /home /root /opt /srv /mnt .".split()  # noqa: SIM905
"""Directories in which other processes may create files meanwhile; only files of the programs' user count."""

_OF_A_ROW = re.compile(r"mark.*|big|file|sparse|x(\.so)?|\d+")
"""Names of the files that the catalogue's rows create; where programs run as this user, only those count."""


def _ended(pid: int) -> bool:
    """Return whether a process has ended. Zombies count as ended: the host's init process would reap them."""
    try:
        return Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[0] in b"ZX"
    except OSError:
        return True


def below(node: JavaDriver) -> Counter[str]:
    """Names of the processes below a node, with how many there are of each."""
    return Counter(each.name for each in tree([node.pid]) if each.pid != node.pid and not _ended(each.pid))


def more_than_rest(node: JavaDriver, patience_s: float = ANSWER_S) -> Counter[str]:
    """Return what a node has below it beyond a bubblewrap and a JVM for each JVM that it reports as ready.

    Polls until there is no difference, since JVMs are replaced and a spare compiler is started meanwhile.
    What still differs after `patience_s` is returned, with negative numbers where something is missing.
    """
    deadline = time.monotonic() + patience_s * node.stretch
    while True:
        before = node.snapshot().snapshot
        found = below(node)
        cgroups = len(node.cgroups())
        told = node.snapshot().snapshot
        assert told is not None
        ready = told["compilers"] + told["waiting"]
        found.subtract({"java": ready, "bwrap": ready})
        found["a control group"] = max(cgroups - ready, 0)
        found["a run"] = told["running"]
        differs = Counter({name: count for name, count in found.items() if count})
        if (told == before and not differs) or time.monotonic() > deadline:
            return differs
        time.sleep(0.02 * node.stretch)


def _state(path: str | os.DirEntry[str]) -> tuple[int, int, int]:
    found = os.lstat(path)
    if stat.S_ISDIR(found.st_mode):  # its size and time change with the temporary files of the node
        return found.st_mode, 0, 0
    return found.st_mode, found.st_size, found.st_mtime_ns


def _whole(directory: Path) -> dict[str, tuple[int, int, int]]:
    """Return every path below a directory with its mode, its size and its time."""
    found = {}
    for folder, folders, files in os.walk(directory):
        for name in (*folders, *files):
            found[f"{folder}/{name}"] = _state(f"{folder}/{name}")
    return found


def _of_programs(directory: Path) -> list[str]:
    found = []
    if os.access(
        directory, os.R_OK | os.X_OK
    ):  # else programs, if they run as this user, can't read it either
        for path in directory.iterdir():
            with suppress(FileNotFoundError):  # another process has removed it
                theirs = path.lstat().st_uid == PROGRAMS
                if theirs and (PROGRAMS == NOBODY or _OF_A_ROW.fullmatch(path.name)):
                    found.append(str(path))
    return sorted(found)


@cache
def _jdk() -> Path:
    return find("").home


HostState = Mapping[str, Counter[object]]
"""The entries of everything on the host that no program may change, by part."""


def _list_mounts(pid: int) -> list[str]:
    return Path(f"/proc/{pid}/mounts").read_text().splitlines()


def read_host(pid: int, own: Path, public: Collection[str] = _ANYBODYS) -> HostState:
    """Take a snapshot of the host of a node.

    It has the files that a sandbox exposes or the node keeps, those that other software trusts, programs'
    files in directories that all users may write to, and the mounts.

    Args:
        pid: the node's process.
        own: the directory with the node's state and cache, which no other node uses.
        public: the directories in which only the files of programs count.
    """
    return {
        "mounts": Counter(_list_mounts(pid)),
        "node": Counter(_whole(own).items()),
        "jdk": Counter(_whole(_jdk()).items()),
        "etc": Counter((entry.path, _state(entry)) for entry in os.scandir("/etc")),
        "top": Counter(path.name for path in Path("/").iterdir()),
        "programs": Counter(found for directory in public for found in _of_programs(Path(directory))),
    }


def find_changes(before: HostState, after: HostState) -> dict[str, list[str]]:
    """Return the parts that differ, with a line for each entry that only one of the snapshots has."""
    changes = {}
    for part in before:
        lines = [f"was {entry}" for entry in before[part] - after[part]]
        lines += [f"is {entry}" for entry in after[part] - before[part]]
        if lines:
            changes[part] = lines
    return changes
