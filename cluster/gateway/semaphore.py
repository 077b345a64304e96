"""Weighted semaphores whose waiters are cancellable Deferreds."""

from __future__ import annotations

import itertools
from collections.abc import Callable

from twisted.internet.defer import Deferred, succeed

from cluster.core.shared.fair_queue import FairQueue


class _WeightedSemaphore:
    """Admits waiters in fair-queue order; none overtakes the head, so that a heavy one does not starve.

    Invariant: a waiter is in `_queue` exactly while it is in `_waiters`.
    """

    def __init__(self, capacity: Callable[[], int]) -> None:
        self._capacity = capacity
        self._queue = FairQueue()
        self._waiters: dict[str, tuple[Deferred[None], int]] = {}
        self._ids = itertools.count()
        self.held = 0

    def _acquire(self, weight: int, tenant: str = "", share: int = 1) -> Deferred[None]:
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
        self._release(0)  # the waiter behind a cancelled head may fit

    def _release(self, weight: int) -> None:
        self.held -= weight
        while (key := self._queue.peek()) is not None:
            waiter, needed = self._waiters[key]
            if self.held + needed > self._capacity():
                return
            self._queue.take(key)
            del self._waiters[key]
            self.held += needed
            waiter.callback(None)


class ByteSemaphore(_WeightedSemaphore):
    """A budget of bytes, granted in FIFO order. Requests above the capacity are clamped to it."""

    def __init__(self, capacity: int) -> None:
        super().__init__(lambda: capacity)

    def acquire(self, size: int) -> Deferred[None]:
        return self._acquire(min(size, self._capacity()))

    def release(self, size: int) -> None:
        self._release(min(size, self._capacity()))


class FairSemaphore(_WeightedSemaphore):
    """A varying number of permits, granted by weighted fair queuing between tenants."""

    def acquire(self, tenant: str, share: int) -> Deferred[None]:
        return self._acquire(1, tenant, share)

    def release(self) -> None:
        self._release(1)
