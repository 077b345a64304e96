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
"""By how many a worker's slow jobs must outnumber the others since it was last without any."""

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
    """

    typical_s: float
    slow_jobs: int = 0


class Latencies:
    """Compares each job with the jobs of the last other worker that finished one, in constant time."""

    def __init__(self) -> None:
        self._latencies: dict[NodeId, _Latency] = {}
        self._last: _Latency | None = None
        self._other: _Latency | None = None

    def add(self, node: NodeId, slot_time_s: float, outcome: JobResult) -> bool:
        """Add a finished job; return whether its worker is slow."""
        slot_time_s = max(slot_time_s, _SHORTEST_S)
        latency = self._latencies.get(node)
        if latency is None:
            latency = self._latencies[node] = _Latency(slot_time_s)
        latency.typical_s *= (slot_time_s / latency.typical_s) ** WEIGHT
        if latency is not self._last:
            self._other = self._last
            self._last = latency
        if self._other is None:
            return False
        excess_s = slot_time_s - self._other.typical_s
        is_usual = excess_s < SLOW_MARGIN_S or slot_time_s < SLOW_FACTOR * self._other.typical_s
        if is_usual or (cpu_s := sum(run.cpu_s for run in outcome.runs)) > slot_time_s / 2:
            latency.slow_jobs = max(0, latency.slow_jobs - 1)
            return False
        latency.slow_jobs += 1
        if latency.slow_jobs < SLOW_JOBS and (excess_s < VERY_SLOW_S or cpu_s < COMPUTING_S):
            return False
        latency.slow_jobs = 0
        return True

    def forget(self, node: NodeId) -> None:
        """Drop the times of a worker that is lost or ejected."""
        latency = self._latencies.pop(node, None)
        if latency is self._other:
            self._other = None
        if latency is self._last:
            self._last = self._other
            self._other = None
