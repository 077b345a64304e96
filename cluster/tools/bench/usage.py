"""CPU time, memory and open files of process trees."""

from __future__ import annotations

import contextlib
import os
import re
import resource
from collections.abc import Iterable
from pathlib import Path

import attrs
import psutil

from cluster.limits import MIB


@attrs.frozen
class Process:
    """A snapshot of a process; `cpu_s` includes the children that it has waited for."""

    pid: int
    name: str
    cpu_s: float
    threads: int


def tree(roots: Iterable[int]) -> list[Process]:
    """Return the processes with these ids and all their descendants; any of them may exit meanwhile."""
    processes = list[psutil.Process]()
    found = list[Process]()
    for pid in roots:
        with contextlib.suppress(psutil.Error):
            root = psutil.Process(pid)
            processes += [root, *root.children(recursive=True)]
    for process in processes:
        with contextlib.suppress(psutil.Error), process.oneshot():
            cpu = process.cpu_times()
            cpu_s = cpu.user + cpu.system + cpu.children_user + cpu.children_system
            found.append(Process(process.pid, process.name(), cpu_s, process.num_threads()))
    return found


def cpu_seconds(roots: Iterable[int]) -> float:
    """Return the CPU time of a tree, including its processes that have exited."""
    return sum(process.cpu_s for process in tree(roots))


def children_cpu_seconds() -> float:
    """Return the CPU time of the subprocesses that this process has waited for."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def memory_mib(roots: Iterable[int]) -> float:
    """Return the proportional set size of a tree, in which shared memory counts once."""
    total = 0
    for process in tree(roots):
        with contextlib.suppress(psutil.Error):
            total += psutil.Process(process.pid).memory_full_info().pss
    return total / MIB


def peak_memory_mib(pid: int) -> float:
    """Return the peak resident set size of one process, which psutil does not report on Linux."""
    found = re.search(r"(?m)^VmHWM:\s+(\d+) kB$", Path(f"/proc/{pid}/status").read_text())
    return int(found[1]) / 1024 if found else 0.0


def load() -> float:
    """Return the machine's one-minute load average."""
    return os.getloadavg()[0]
