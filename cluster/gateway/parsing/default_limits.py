"""Default limits that depend on the limits which a request does set."""

from __future__ import annotations

from cluster.limits import Limits

WALL_PER_CPU = 2.0
"""Wall-clock seconds for each CPU second, which leaves a program on a busy host time to use them."""


def default_wall_s(cpu_s: float, default: Limits, maximum: Limits) -> float:
    """Return the wall-clock limit of a request that sets only a CPU time limit."""
    if cpu_s <= default.cpu_s:
        return default.wall_s
    return min(max(default.wall_s, WALL_PER_CPU * cpu_s), maximum.wall_s)
