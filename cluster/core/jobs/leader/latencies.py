"""Finds the workers whose jobs take much longer than those of other workers (W17).

Round robin gives all workers the same mix of jobs. Chance still makes a healthy worker slow for some jobs, so
this only starts a probe.
"""

from __future__ import annotations

import attrs

from cluster.ids import NodeId
from cluster.wire.jobs import JobResult

SLOW_FACTOR = 3.0
SLOW_MARGIN_S = 0.05
"""A slow job takes `SLOW_FACTOR` times as long as is typical of another worker, and this much more."""

SLOW_JOBS = 3
"""The count at which a worker is slow. Each slow job raises it by one, and each other job lowers it."""

VERY_SLOW_S = 5.0
COMPUTING_S = 0.1
"""One job suffices if it is late by `VERY_SLOW_S`, and its CPU time shows that it did not just sleep."""

WEIGHT = 0.2
"""The weight of the newest job in a worker's typical time."""

_SHORTEST_S = 0.001


@attrs.define(eq=False)
class _Latency:
    """The jobs of one worker.

    Attributes:
        typical_s: a moving geometric mean of the times for which they held a slot.
        slow_jobs: see `SLOW_JOBS`.
    """

    typical_s: float
    slow_jobs: int = 0


class Latencies:
    """Compares each job with a control, in constant time: the last other worker that has finished a job."""

    def __init__(self) -> None:
        self._latencies: dict[NodeId, _Latency] = {}
        self._latest: _Latency | None = None
        self._control: _Latency | None = None

    def add(self, node: NodeId, slot_time_s: float, result: JobResult) -> bool:
        """Add a finished job; return whether its worker is slow."""
        slot_time_s = max(slot_time_s, _SHORTEST_S)
        latency = self._latencies.get(node)
        if latency is None:
            latency = _Latency(slot_time_s)
            self._latencies[node] = latency
        latency.typical_s *= (slot_time_s / latency.typical_s) ** WEIGHT
        if latency is not self._latest:
            self._control = self._latest
            self._latest = latency
        if self._control is None:
            return False
        excess_s = slot_time_s - self._control.typical_s
        cpu_s = sum(run.cpu_s for run in result.runs)
        is_slow = excess_s >= SLOW_MARGIN_S and slot_time_s >= SLOW_FACTOR * self._control.typical_s
        had_enough_cpu = cpu_s > slot_time_s / 2
        if not is_slow or had_enough_cpu:
            latency.slow_jobs = max(0, latency.slow_jobs - 1)
            return False
        latency.slow_jobs += 1
        is_often_slow = latency.slow_jobs >= SLOW_JOBS
        is_very_slow = excess_s >= VERY_SLOW_S and cpu_s >= COMPUTING_S
        if not (is_often_slow or is_very_slow):
            return False
        latency.slow_jobs = 0
        return True

    def forget(self, node: NodeId) -> None:
        """Drop the times of a worker that is lost or ejected."""
        latency = self._latencies.pop(node, None)
        if latency is self._control:
            self._control = None
        if latency is self._latest:
            self._latest = self._control
            self._control = None
