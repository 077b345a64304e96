"""Chooses the largest heap that programs may ask for in a cluster on this host."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

from cluster.limits import MIB

HEAP_SIZES = (2048 * MIB, 1024 * MIB)
"""The usual memory limits of contest problems."""
HOST_FACTOR = 3.5
"""A host needs this many times a heap's size: a nominal 8 GiB, of which the kernel takes some, has 2 GiB."""

_CONTAINER_LIMIT = Path("/sys/fs/cgroup/memory.max")


def choose_memory_max(host_bytes: int) -> int:
    """Return the default of `limits_max.memory_bytes` for a host; 0 if it is too small to raise it."""
    return next((size for size in HEAP_SIZES if host_bytes >= HOST_FACTOR * size), 0)


def measure_host_memory() -> int:
    """Return the bytes of this host's memory, or the limit of its container."""
    total = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    with suppress(OSError, ValueError):  # no container, or no limit
        return min(total, int(_CONTAINER_LIMIT.read_text(encoding="ascii")))
    return total
