"""A weighted semaphore whose waiters are cancellable Deferreds."""

from __future__ import annotations

import itertools
from collections.abc import Callable

from twisted.internet.defer import Deferred, succeed

from cluster.core.shared.fair_queue import FairQueue


class FairSemaphore:
    """Admits waiters in fair-queue order; none overtakes the head, so that a heavy one does not starve.

    Invariant: a waiter is in `_queue` exactly while it is in `_waiters`.
    """

    def __init__(self, capacity: Callable[[], int]) -> None:
        self._capacity = capacity
        self._queue = FairQueue()
        self._waiters: dict[str, tuple[Deferred[None], int]] = {}
        self._ids = itertools.count()
        self.held = 0

    def acquire(self, tenant: str = "", share: int = 1, *, weight: int = 1) -> Deferred[None]:
        """Wait for `weight` permits, such as bytes. More than the capacity count as all of it."""
        weight = min(weight, self._capacity())
        if not self._waiters and self.held + weight <= self._capacity():
            self.held += weight
            return succeed(None)
        key = str(next(self._ids))
        waiter: Deferred[None] = Deferred(lambda _waiter: self._cancel(key))
        self._waiters[key] = waiter, weight
        self._queue.push(key, tenant, share)
        return waiter

    def _cancel(self, key: str) -> None:
        self._queue.discard(key)
        del self._waiters[key]
        self.release(0)  # the waiter behind a cancelled head may fit

    def release(self, weight: int = 1) -> None:
        self.held -= min(weight, self._capacity())
        while (key := self._queue.peek()) is not None:
            waiter, needed = self._waiters[key]
            if self.held + needed > self._capacity():
                return
            self._queue.take(key)
            del self._waiters[key]
            self.held += needed
            waiter.callback(None)
