"""How many processes of a pool of compilers or analyzers serve at once."""

from __future__ import annotations

import math
from collections.abc import Callable

import attrs

from twisted.internet.interfaces import IReactorTime

from cluster.timer import Timer

SLOTS_PER_PROCESS = 2
"""Compiling takes less than half of an ordinary job's CPU time."""
GROW_AFTER_S = 1.0
"""A pool grows when its requests have recently waited this long in sum: about the cost of a start."""
RECENT_S = 10.0
"""The time constant with which earlier waits are forgotten."""
SHRINK_AFTER_S = 60.0
"""A pool shrinks to the most processes that were busy at once during such a period."""


@attrs.define
class GrowthBudget:
    """Bounds the pools of one worker. The default allows no growth.

    Attributes:
        free_bytes: the memory that neither the slots nor the pools may need.
    """

    slots: int = 1
    free_bytes: int = 0


class PoolWidth:
    """Grows with waiting work, and shrinks when processes are idle.

    Args:
        clock: a reactor's timers.
        budget: shared with the worker's other pools.
        process_bytes: the most memory that a process may use.

    Attributes:
        value: at least 1.
        on_shrunk: called when `value` may have fallen.
    """

    def __init__(self, clock: IReactorTime, budget: GrowthBudget, process_bytes: int) -> None:
        self._clock = clock
        self._budget = budget
        self._process_bytes = process_bytes
        self._timer = Timer(clock)
        self._recorded_at = clock.seconds()
        self._waited_s = 0.0
        self._waiting = self._busy = self._peak = 0
        self.value = 1
        self.on_shrunk: Callable[[], None] = lambda: None

    def record(self, *, busy: int, waiting: int) -> None:
        """Note how many processes work and how many requests wait from now on; `value` may rise."""
        now = self._clock.seconds()
        elapsed_s = max(now - self._recorded_at, 0)
        self._recorded_at = now
        self._waited_s *= math.exp(-elapsed_s / RECENT_S)
        if self._busy >= self.value:  # otherwise they have waited for a start, which growth would only delay
            self._waited_s += self._waiting * elapsed_s
        self._waiting = waiting
        self._busy = busy
        self._peak = max(self._peak, busy)
        if waiting and self._waited_s >= GROW_AFTER_S and self._may_grow():
            self._resize(self.value + 1)

    def release(self) -> None:
        """Return the memory to the budget, because the pool stops."""
        self._resize(1)

    def _may_grow(self) -> bool:
        has_slots = self.value < self._budget.slots // SLOTS_PER_PROCESS
        return has_slots and self._budget.free_bytes >= self._process_bytes

    def _shrink(self) -> None:
        needed = max(self._peak, 1)
        self._resize(min(self.value, needed))
        self.on_shrunk()

    def _resize(self, value: int) -> None:
        self._budget.free_bytes -= (value - self.value) * self._process_bytes
        self.value = value
        self._waited_s = 0.0
        self._peak = self._busy
        self._timer.cancel()
        if value > 1:
            self._timer.set(SHRINK_AFTER_S, self._shrink)
