"""Estimates how long a unit test has waited for a CPU, from the last readings of its JVM's counters. Pure.

The readings alone miss much of a short test: a starved node takes them late, and the counters of the test's
thread end with it. The JVM's CPU time is exact, though. So the readings only have to prove how long the JVM
waited for each second of CPU time, in or shortly before the test.
"""

from __future__ import annotations

from collections import deque

import attrs

from cluster.java.vm.starvation import Accounting, measure_demands, measure_wait

PROOF_MIN_S = 0.03
"""A shorter wait between two readings says nothing about the host."""
EXTRAPOLATION_MAX = 4
"""An estimate is at most this multiple of the proven wait, so that one stall excuses no long test."""
RECENT_S = 0.5
"""A wait that ended this long before a test still counts as evidence."""
_BACKLOG_S = 0.1
"""The period of a cgroup's CPU quota. Its own CPU time within this period can make a JVM wait afterwards."""
_BUSY_SHARE = 0.9
_READINGS_KEPT = 12


@attrs.frozen
class Reading:
    """The counters of a JVM at one time."""

    time: float
    accounting: Accounting


@attrs.frozen
class _ProvenWait:
    """A wait between two readings that the JVM can't have caused, and its CPU time between them."""

    waited_s: float
    cpu_s: float

    def scale(self, cpu_s: float) -> float:
        """Return the wait for this CPU time under the same load."""
        if cpu_s >= EXTRAPOLATION_MAX * self.cpu_s:
            return EXTRAPOLATION_MAX * self.waited_s
        return self.waited_s * cpu_s / self.cpu_s


@attrs.define
class _Entry:
    """A reading in the history.

    Attributes:
        backlog_s: how much of the wait after it the JVM may have caused itself.
        waits: those that end with it. They are computed only after a failure, and only once.
    """

    reading: Reading
    backlog_s: float
    waits: list[_ProvenWait] | None = None


class WaitHistory:
    """The last readings of one JVM. The first precedes all code of the program."""

    def __init__(self) -> None:
        self._entries: deque[_Entry] = deque(maxlen=_READINGS_KEPT)

    def add(self, reading: Reading) -> None:
        """Keep the newest reading."""
        self._entries.append(_Entry(reading, self._bound_backlog(reading)))

    def estimate_wait(self, since: float, cpu_s: float) -> float:
        """Return the CPU wait of a test that began at this time, and in which the JVM has used `cpu_s`."""
        estimates = []
        for entry in self._entries:
            if entry.reading.time < since - RECENT_S:
                continue
            if entry.waits is None:
                entry.waits = self._prove_waits(entry.reading)
            estimates += [wait.scale(cpu_s) for wait in entry.waits]
        return max(estimates, default=0.0)

    def find_busiest_new_thread(self, since: float) -> int | None:
        """Return the thread that was runnable for longest among those that began after this time."""
        before = self._find_reading(since).accounting
        demands = measure_demands(before, self._entries[-1].reading.accounting)
        new_threads = [thread for thread in demands if thread not in before.threads]
        return max(new_threads, key=demands.__getitem__, default=None)

    def _find_reading(self, time: float) -> Reading:
        """Return the last reading until this time, or else the oldest."""
        for entry in reversed(self._entries):
            if entry.reading.time <= time:
                return entry.reading
        return self._entries[0].reading

    def _bound_backlog(self, reading: Reading) -> float:
        """Return the longest wait that the JVM's earlier work can cause after a reading.

        The kernel counts a thread's wait for its siblings only at its end, and a quota throttles afterwards.
        """
        if not self._entries:
            return 0.0
        earlier = self._find_reading(reading.time - _BACKLOG_S)
        cpu_s = reading.accounting.cpu_s - earlier.accounting.cpu_s
        if cpu_s < _BUSY_SHARE * (reading.time - earlier.time):
            return cpu_s
        return reading.accounting.cpu_s  # a thread may have waited for its siblings since long before

    def _prove_waits(self, end: Reading) -> list[_ProvenWait]:
        waits = []
        for entry in self._entries:
            start = entry.reading
            if start is end:
                break
            waited_s = measure_wait(start.accounting, end.accounting, end.time - start.time)
            if waited_s - entry.backlog_s >= PROOF_MIN_S:
                waits.append(_ProvenWait(waited_s, end.accounting.cpu_s - start.accounting.cpu_s))
        return waits
