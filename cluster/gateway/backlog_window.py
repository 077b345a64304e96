"""Limits how much of a backlog the core has at once: stored jobs, attempts or waiting calls.

The leader can only prefer a job that has reached it. So each tenant has a window of its own, and a job that
is known to be long (T1) does not count.
"""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Callable

import attrs

from twisted.internet.defer import Deferred

from cluster.core.shared.fair_queue import FairQueue
from cluster.core.shared.quota import CAPACITY_FACTOR, Quota
from cluster.limits import MIB, WAIT_MAX_S

LONG_MAX = 200
LONG_BYTES_MAX = 16 * MIB
"""Long jobs of one tenant that do not count, and their bytes. All tenants together may have twice as much."""

SHARED_PLACES = 400
"""Places that many tenants divide, unless two windows have more. They must not fill the leader's queue."""

PATIENCE_S = WAIT_MAX_S / 2
"""How much longer a delayed job of a backlog may wait at the leader (T5). A refusal would lose its place."""

EVERYONE = "@all"
"""The holder of the only window, if tenants have none of their own."""


@attrs.define(eq=False)
class Place:
    """A job in a window. Its `size` is in bytes; it `is_exempt` while it does not count."""

    holder: str
    size: int
    kind: str
    is_exempt: bool = False
    is_released: bool = False


class BacklogWindow:
    """Counts the jobs in progress.

    Invariant: each place is either in `_counted` or in both quotas. `_surplus` has the long ones that count.
    """

    def __init__(self, capacity: Callable[[], int], *, per_tenant: bool) -> None:
        self._capacity = capacity
        self.per_tenant = per_tenant
        self._counted: dict[str, Counter[str]] = {}
        self._long = Quota(CAPACITY_FACTOR * LONG_MAX)
        self._long_bytes = Quota(CAPACITY_FACTOR * LONG_BYTES_MAX)
        self._surplus: dict[Place, None] = {}

    @property
    def width(self) -> int:
        """How many jobs of one holder may count."""
        capacity = self._capacity()
        places = max(SHARED_PLACES, CAPACITY_FACTOR * capacity)
        portion = places // max(len(self._counted), 1)
        return max(min(capacity, portion), 1)

    def find_holder(self, tenant: str) -> str:
        """Return whose window a tenant's jobs take."""
        return tenant if self.per_tenant else EVERYONE

    def count_by_holder(self) -> Counter[str]:
        """Return each holder's jobs that count."""
        return Counter({holder: kinds.total() for holder, kinds in self._counted.items()})

    def count_kinds(self, holder: str) -> Counter[str]:
        """Return a holder's jobs that count, by kind."""
        return Counter(self._counted.get(holder))

    def count_free(self, holder: str) -> int:
        return max(self.width - self.count_kinds(holder).total(), 0)

    def take(self, tenant: str, size: int, kind: str = "") -> Place:
        """Add a job, also to a full window."""
        place = Place(self.find_holder(tenant), size, kind)
        self._counted.setdefault(place.holder, Counter())[kind] += 1
        return place

    def mark_long(self, place: Place) -> bool:
        """Stop counting a job as soon as the quotas allow it. Return whether this call has made room."""
        if place.is_exempt or place.is_released:
            return False
        self._surplus[place] = None
        self._exempt(place)
        return place.is_exempt

    def release(self, place: Place) -> None:
        place.is_released = True
        if not place.is_exempt:
            self._uncount(place)
            return
        self._long.release(place.holder)
        self._long_bytes.release(place.holder, place.size)
        for other in list(self._surplus):
            self._exempt(other)

    def _exempt(self, place: Place) -> None:
        if self._long.admits(place.holder) and self._long_bytes.admits(place.holder, place.size):
            self._long.take(place.holder)
            self._long_bytes.take(place.holder, place.size)
            self._uncount(place)
            place.is_exempt = True

    def _uncount(self, place: Place) -> None:
        self._surplus.pop(place, None)
        kinds = self._counted[place.holder]
        kinds[place.kind] -= 1
        if not kinds[place.kind]:
            del kinds[place.kind]
        if not kinds:
            del self._counted[place.holder]


class WindowSemaphore:
    """Lets a backlog in memory wait for places. Tenants that share a window take turns."""

    def __init__(self, window: BacklogWindow) -> None:
        self._window = window
        self._queue = FairQueue()
        self._grants: dict[str, Callable[[], None]] = {}
        self._ids = itertools.count()

    def acquire(self, tenant: str, share: int, size: int) -> Deferred[Place]:
        """Wait for a place; cancel the Deferred to leave the queue."""
        key = str(next(self._ids))
        waiter: Deferred[Place] = Deferred(lambda _waiter: self._cancel(key))
        self._grants[key] = lambda: waiter.callback(self._window.take(tenant, size))
        self._queue.push(key, tenant, share, kind=(self._window.find_holder(tenant),))
        self._admit()
        return waiter

    def mark_long(self, place: Place) -> None:
        if self._window.mark_long(place):
            self._admit()

    def release(self, place: Place) -> None:
        self._window.release(place)
        self._admit()

    def _cancel(self, key: str) -> None:
        self._queue.discard(key)
        del self._grants[key]

    def _admit(self) -> None:
        while (key := self._queue.peek(lambda kind: self._window.count_free(kind[0]) > 0)) is not None:
            self._queue.take(key)
            grant = self._grants.pop(key)
            grant()
