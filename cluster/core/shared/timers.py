"""Many deadlines behind one timer: a part of the core reports only the earliest of them."""

from __future__ import annotations

import heapq
import math
from collections.abc import Hashable
from typing import Generic, TypeVar

K = TypeVar("K", bound=Hashable)

COMPACT_ABOVE = 64
"""The number of obsolete heap entries below which removing them is not worth the time."""


def next_multiple(now: float, period_s: float) -> float:
    """Return the first multiple of the period after `now`, so that all timers with this period coincide."""
    count = math.floor(now / period_s) + 1
    # The quotient of an exact multiple may have been rounded down.
    return count * period_s if count * period_s > now else (count + 1) * period_s


def find_earliest(first: float | None, second: float | None) -> float | None:
    """Return the earlier of two deadlines; None stands for no deadline."""
    if first is None:
        return second
    return first if second is None else min(first, second)


class Timers(Generic[K]):
    """Named deadlines in seconds of the monotonic clock; equal times expire in the order they were set.

    Moving or clearing a deadline leaves an obsolete entry in the heap. The heap is rebuilt once these are in
    the majority, so that it has at most `COMPACT_ABOVE` entries more than twice the number of deadlines.
    """

    def __init__(self) -> None:
        self._deadlines: dict[K, tuple[float, int]] = {}
        self._heap: list[tuple[float, int, K]] = []
        self._sequence = 0

    def set(self, key: K, deadline: float) -> None:
        """Set the deadline of `key` to a new time, in place of an earlier one."""
        self._sequence += 1
        self._deadlines[key] = (deadline, self._sequence)
        heapq.heappush(self._heap, (deadline, self._sequence, key))
        if len(self._heap) > COMPACT_ABOVE + 2 * len(self._deadlines):
            self._heap = [(deadline, number, key) for key, (deadline, number) in self._deadlines.items()]
            heapq.heapify(self._heap)

    def clear(self, key: K) -> None:
        """Remove the deadline of `key`, if it has one."""
        self._deadlines.pop(key, None)

    def __contains__(self, key: object) -> bool:
        return key in self._deadlines

    def pop_due(self, now: float) -> K | None:
        """Remove and return the next key whose deadline has passed; None when there is none."""
        self._drop_obsolete()
        if not self._heap or self._heap[0][0] > now:
            return None
        _, _, key = heapq.heappop(self._heap)
        del self._deadlines[key]
        return key

    def next_deadline(self) -> float | None:
        """Return the earliest deadline."""
        if not self._heap:
            return None
        self._drop_obsolete()
        return self._heap[0][0] if self._heap else None

    def _drop_obsolete(self) -> None:
        while self._heap and self._deadlines.get(self._heap[0][2], (0.0, -1))[1] != self._heap[0][1]:
            heapq.heappop(self._heap)
