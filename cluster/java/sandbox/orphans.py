"""Kill children orphaned when bubblewrap dies during setup: they would wait for ever to be let in.

Between creating its child and reporting the child's process id, bubblewrap sets up the child's user mapping;
only then does the child ask the kernel to be killed with its parent. If bubblewrap is killed in between, no
node knows the child's process id, and the child holds every pipe of the JVM open, so that the end of the JVM
is never reported. A node kills the orphans of its own bubblewraps at once (`end_holders`), and at its start
those of nodes that were killed (`end_abandoned`).
"""

from __future__ import annotations

import contextlib
import os
import re
import signal
from collections.abc import Callable, Iterable
from pathlib import Path

from cluster.java.sandbox.syscalls import pidfd_open, pidfd_send_signal

_NAME = b"bwrap\n"
"""Name of the child in `/proc` until it executes its command, which is after its process id was reported."""


def end_holders(descriptors: Iterable[int]) -> int:
    """Kill the orphans that hold the other end of one of these pipes; return how many.

    Searching `/proc` takes a few milliseconds, but is needed only when a process of this node was killed.

    Args:
        descriptors: this node's ends of pipes to a JVM.
    """
    pipes = {f"pipe:[{os.fstat(descriptor).st_ino}]" for descriptor in descriptors}
    return _end_all(lambda process: _holds(process, pipes))


def end_abandoned(directory: Path) -> int:
    """Kill the orphans of nodes that are gone; return how many.

    An orphan is the first process of its namespace, and its parent is not a bubblewrap any more, so nothing
    will ever let it in. Children of running nodes, including others that share the directory, still have
    their parents.

    Args:
        directory: contains the files that JVMs start from, and appears in the arguments of their bubblewraps.
    """
    return _end_all(lambda process: _abandoned(process, f"{directory}/".encode()))


def _end_all(unwanted: Callable[[Path], bool]) -> int:
    return sum(_end(entry, unwanted) for entry in Path("/proc").iterdir() if entry.name.isdecimal())


def _end(process: Path, unwanted: Callable[[Path], bool]) -> bool:
    """Kill a process if it is an unwanted orphan; by a pidfd, as its id may be reused meanwhile."""
    with contextlib.suppress(OSError):
        if not _is_in_setup(process):
            return False
        pidfd = pidfd_open(int(process.name))
        try:
            if _is_in_setup(process) and unwanted(process):
                pidfd_send_signal(pidfd, signal.SIGKILL)
                return True
        finally:
            os.close(pidfd)
    return False


def _is_in_setup(process: Path) -> bool:
    return (process / "comm").read_bytes() == _NAME


def _holds(process: Path, pipes: set[str]) -> bool:
    return any(str(held.readlink()) in pipes for held in (process / "fd").iterdir())


def _abandoned(process: Path, directory: bytes) -> bool:
    status = (process / "status").read_bytes()
    parent = re.search(rb"(?m)^PPid:\t([1-9]\d*)$", status)
    if parent is None or not re.search(rb"(?m)^NSpid:(\t\d+)+\t1$", status):
        return False
    if not any(word.startswith(directory) for word in (process / "cmdline").read_bytes().split(b"\0")):
        return False
    return not _is_in_setup(process.with_name(parent[1].decode()))
