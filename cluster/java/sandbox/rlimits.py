"""Priority and resource limits of a new JVM, set from outside while its start is held back (W12).

Two small programs do the same, `nice` outside the sandbox and `prlimit` inside; starting each costs more than
half a millisecond of CPU time, for every program that is run. They are used only where this node lacks
the rights to do it itself. The functions raise OSError if the process is gone, or this node lacks the right.
"""

from __future__ import annotations

import os
import re
import resource
from collections.abc import Mapping
from pathlib import Path

NICE = 5
"""Difference between a program's nice value and the node's, so that the node has priority (W12)."""
_NICE_MAX = 19

_KINDS = {
    "core": resource.RLIMIT_CORE,
    "cpu": resource.RLIMIT_CPU,
    "data": resource.RLIMIT_DATA,
    "fsize": resource.RLIMIT_FSIZE,
    "nofile": resource.RLIMIT_NOFILE,
    "nproc": resource.RLIMIT_NPROC,
}


_SYS_NICE = 23
_SYS_RESOURCE = 24
"""Capabilities to change other users' processes, as bit numbers in the masks that `/proc` shows."""


def may_renice_others() -> bool:
    """Return whether this process may lower the priority of other users' processes."""
    return _may(_SYS_NICE)


def may_bound_others() -> bool:
    """Return whether this process may also set other users' limits; root in a container often may not."""
    return may_renice_others() and _may(_SYS_RESOURCE)


def _may(capability: int) -> bool:
    try:
        status = Path("/proc/self/status").read_text(encoding="ascii", errors="replace")
    except OSError:
        return False
    found = re.search(r"(?m)^CapEff:\s*([0-9a-f]+)$", status)
    return found is not None and bool(int(found[1], 16) >> capability & 1)


def lower_priority(pid: int) -> None:
    """Give a process of one thread, and what it starts from now on, a lower priority than this one (W12)."""
    own = os.getpriority(os.PRIO_PROCESS, 0)
    os.setpriority(os.PRIO_PROCESS, pid, min(own + NICE, _NICE_MAX))


def lower(pid: int, name: str, most: int) -> None:
    """Lower one of a process's limits for good; a limit that is lower already stays."""
    kind = _KINDS[name]
    hard = resource.prlimit(pid, kind)[1]
    value = most if hard == resource.RLIM_INFINITY else min(most, hard)
    resource.prlimit(pid, kind, (value, value))


def bound(pid: int, limits: Mapping[str, int]) -> None:
    """Lower a process's priority and its limits, none of which it can raise again.

    The process must still have only one thread: the priority belongs to a thread, and those that it starts
    inherit it. The process must also be in its own user namespace already: if the limit on the number of
    threads is lowered in there, the kernel counts only the user's threads in that innermost namespace.

    Args:
        limits: by the names that `prlimit` has for them.
    """
    lower_priority(pid)
    for name, most in limits.items():
        lower(pid, name, most)


def as_arguments(limits: Mapping[str, int]) -> list[str]:
    """Return the limits as arguments of the `prlimit` program."""
    return [f"--{name}={most}" for name, most in limits.items()]
