"""Starves one node of a local cluster of CPU time, while the other nodes keep theirs.

One core is set aside. The victim shares it with busy processes; all other nodes, and the clients in this
process, run on the remaining cores.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from collections.abc import Callable, Collection, Iterable, Iterator

import psutil

BUSY_PROCESSES = 10
"""A program on the busy core takes eleven times as long. The node itself still sends its heartbeats."""

_LOOP = "import os, sys\nparent = int(sys.argv[1])\nwhile os.getppid() == parent: sum(range(100_000))"
"""The process ends with its parent, even if that is killed."""


def describe_missing() -> str:
    """Return why no core can be set aside; empty if one can."""
    return "" if len(os.sched_getaffinity(0)) > 1 else "it needs two CPU cores"


@contextlib.contextmanager
def occupy_core(nodes: Collection[int]) -> Iterator[Callable[[int], None]]:
    """Keep one core busy, and keep this process and the nodes with these process ids away from it.

    Yields a function that moves the node with a process id, and its JVMs, to the busy core.
    """
    cores = os.sched_getaffinity(0)
    busy = {max(cores)}
    roots = [os.getpid(), *nodes]
    with contextlib.ExitStack() as stack:
        stack.callback(_pin_trees, roots, cores)
        _pin_trees(roots, cores - busy)
        for _ in range(BUSY_PROCESSES):
            # With the kernel's autogroups, each session gets an equal share of the core.
            command = [sys.executable, "-I", "-S", "-c", _LOOP, str(os.getpid())]
            process = stack.enter_context(subprocess.Popen(command, start_new_session=True))
            stack.callback(process.kill)
            os.sched_setaffinity(process.pid, busy)
        yield lambda node: _pin_trees([node], busy)


def _pin_trees(roots: Iterable[int], cores: Collection[int]) -> None:
    for root in roots:
        # A parent comes first, so that the children which it starts meanwhile inherit its cores.
        with contextlib.suppress(psutil.NoSuchProcess):
            process = psutil.Process(root)
            for thread in process.threads():
                with contextlib.suppress(ProcessLookupError):
                    os.sched_setaffinity(thread.id, cores)
            _pin_trees([child.pid for child in process.children()], cores)
