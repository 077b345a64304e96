"""Finds the workers that pass probes, but fail far more jobs than another worker does (W17).

A full disk is such a fault. Any count of failures is reached by chance if there are enough jobs, so two
workers' rates are compared, and the difference must be too large for chance.
"""

from __future__ import annotations

from collections import defaultdict, deque
from math import comb

import attrs

from cluster.ids import NodeId

WINDOW = 50
"""The number of a worker's latest jobs from which its failure rate is computed."""

OUTLIER_RATIO = 3
"""How many times the other worker's failure rate an outlier has at least."""

SIGNIFICANCE = 0.001
"""The highest probability with which two equal workers would differ as much as an outlier does."""


@attrs.frozen
class FailureRate:
    """How many of its latest jobs a worker has failed."""

    failures: int
    jobs: int


def is_outlier(suspect: FailureRate, control: FailureRate) -> bool:
    """Return whether the suspect fails far more jobs than the control, by Fisher's one-sided exact test."""
    if suspect.failures * control.jobs < OUTLIER_RATIO * control.failures * suspect.jobs:
        return False
    all_failures = suspect.failures + control.failures
    ways_as_uneven = sum(
        comb(suspect.jobs, failures) * comb(control.jobs, all_failures - failures)
        for failures in range(suspect.failures, all_failures + 1)
    )
    return ways_as_uneven <= SIGNIFICANCE * comb(suspect.jobs + control.jobs, all_failures)


class FailureRates:
    """Which of each worker's latest jobs it has failed."""

    def __init__(self) -> None:
        self._windows: defaultdict[NodeId, deque[bool]] = defaultdict(lambda: deque(maxlen=WINDOW))

    def add(self, node: NodeId, *, failed: bool) -> None:
        """Add a job to a worker's window."""
        self._windows[node].append(failed)

    def measure(self, node: NodeId) -> FailureRate:
        """Return a worker's present failure rate."""
        window = self._windows[node]
        return FailureRate(failures=window.count(True), jobs=len(window))

    def forget(self, node: NodeId) -> None:
        """Drop the jobs of a worker that is lost or ejected."""
        self._windows.pop(node, None)
