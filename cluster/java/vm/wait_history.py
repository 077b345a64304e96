"""Estimates how long a unit test has waited for a CPU, so that a busy host does not fail the test. Pure.

When a test with its own timeout fails, `timer_failures` asks whether the program or the host was slow. The
kernel's counters can't answer that directly for a short test: a starved node reads them late, and the
counters of the test's thread vanish when that thread ends. The JVM's CPU time is exact, though, so the
estimate scales a sample to that time:

- Any two readings of the counters form a sample: the JVM's CPU time between them, and its wait for a CPU.
- A sample is evidence only if it ended during the test or shortly before, and if the JVM's own earlier work
  can't explain its wait. Otherwise a program could starve itself, and have its failure excused.
- The test is assumed to have waited as long for each second of CPU time as in the worst such sample.
- The estimate is at most `EXTRAPOLATION_MAX` times the sample's wait, so one stall excuses no long test.

For example, a sample has 0.02 s of CPU time and a wait of 0.10 s. A test with 0.04 s of CPU time has then
waited for about 0.20 s.
"""

from __future__ import annotations

from collections import deque

import attrs

from cluster.java.vm.starvation import Accounting, measure_demands, measure_wait

SAMPLE_WAIT_MIN_S = 0.03
"""A shorter wait also occurs on a healthy host, so it is no evidence."""
EXTRAPOLATION_MAX = 4
RECENT_S = 0.5
"""A sample that ended up to this long before a test is still evidence for the test."""
_QUOTA_PERIOD_S = 0.1
"""The period of a cgroup's CPU quota. A JVM that uses up its quota waits until the period ends."""
_BUSY_SHARE = 0.9
"""A JVM counts as busy if its CPU time is at least this share of the elapsed time."""
_READINGS_KEPT = 12


@attrs.frozen
class Reading:
    """The kernel's counters for a JVM at one time."""

    time: float
    accounting: Accounting


@attrs.frozen
class _Sample:
    """The JVM's wait for a CPU and its CPU time, between two readings."""

    waited_s: float
    cpu_s: float

    def extrapolate_wait(self, cpu_s: float) -> float:
        """Return the wait that this much CPU time would bring under the sample's load."""
        if cpu_s >= EXTRAPOLATION_MAX * self.cpu_s:
            return EXTRAPOLATION_MAX * self.waited_s
        return self.waited_s * cpu_s / self.cpu_s


@attrs.define
class _Entry:
    """A reading in the history.

    Attributes:
        self_inflicted_s: the longest wait after this reading that the JVM's earlier work can explain.
        cached_samples: the evidence that ends with this reading. Only a failed test needs it, so
            `_list_samples` computes it on first use.
    """

    reading: Reading
    self_inflicted_s: float
    cached_samples: list[_Sample] | None = None


class WaitHistory:
    """The last readings of one JVM. The first reading must be taken before any code of the program runs."""

    def __init__(self) -> None:
        self._entries: deque[_Entry] = deque(maxlen=_READINGS_KEPT)

    def add(self, reading: Reading) -> None:
        """Add the newest reading, and forget the oldest if the history is full."""
        self._entries.append(_Entry(reading, self._bound_self_inflicted_wait(reading)))

    def estimate_wait(self, test_began_at: float, test_cpu_s: float) -> float:
        """Return the seconds for which a test has waited for a CPU; 0 without evidence."""
        recent = (entry for entry in self._entries if entry.reading.time >= test_began_at - RECENT_S)
        samples = (sample for entry in recent for sample in self._list_samples(entry))
        return max((sample.extrapolate_wait(test_cpu_s) for sample in samples), default=0.0)

    def find_busiest_new_thread(self, test_began_at: float) -> int | None:
        """Return the thread that was runnable for longest, among those that started after a test began."""
        before = self._find_reading_until(test_began_at).accounting
        demands = measure_demands(before, self._entries[-1].reading.accounting)
        new_threads = [thread for thread in demands if thread not in before.threads]
        return max(new_threads, key=demands.__getitem__, default=None)

    def _find_reading_until(self, time: float) -> Reading:
        """Return the last reading that is not later than this time, or else the oldest reading."""
        for entry in reversed(self._entries):
            if entry.reading.time <= time:
                return entry.reading
        return self._entries[0].reading

    def _bound_self_inflicted_wait(self, reading: Reading) -> float:
        """Return the longest wait that the JVM's work before a reading can cause after that reading.

        Such a wait arises in two ways. A quota throttles the JVM after it has used its CPU time. And if a
        thread waits for the JVM's other threads, the kernel counts that wait only when the thread runs again.
        """
        if not self._entries:
            return 0.0
        earlier = self._find_reading_until(reading.time - _QUOTA_PERIOD_S)
        recent_cpu_s = reading.accounting.cpu_s - earlier.accounting.cpu_s
        is_busy = recent_cpu_s >= _BUSY_SHARE * (reading.time - earlier.time)
        # In a busy JVM, a thread may have been waiting for the others since the JVM started.
        return reading.accounting.cpu_s if is_busy else recent_cpu_s

    def _list_samples(self, last: _Entry) -> list[_Sample]:
        """Return the samples that end with this entry, and that are evidence of a slow host."""
        if last.cached_samples is None:
            last.cached_samples = []
            end = last.reading
            for first in self._entries:
                if first is last:
                    break
                start = first.reading
                waited_s = measure_wait(start.accounting, end.accounting, end.time - start.time)
                if waited_s - first.self_inflicted_s >= SAMPLE_WAIT_MIN_S:
                    cpu_s = end.accounting.cpu_s - start.accounting.cpu_s
                    last.cached_samples.append(_Sample(waited_s, cpu_s))
        return last.cached_samples
