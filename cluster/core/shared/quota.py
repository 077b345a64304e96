"""Quotas for shared places or bytes: a holder may take at most as much as stays free afterwards.

The same rule holds for every table in which clients take places or bytes: after each grant, its holder has
no more than is still free. So a single holder gets half of the table and the next one half of the rest.
However much the others want, a new holder gets a share, and no holder needs to be known beforehand. An empty
table takes anything that fits.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterable, Mapping
from typing import TypeVar

Name = TypeVar("Name", bound=Hashable)


CAPACITY_FACTOR = 2
"""Places of a table, as a multiple of those that one holder alone may take (`admits`)."""


def admits(capacity: int, held: int, own: int, size: int = 1) -> bool:
    """Whether a holder that has `own` of `held` may take `size` more of `capacity`.

    A holder that has nothing may take the last place: small tables fit several holders, too.
    """
    if not held or (not own and size == 1):
        return held + size <= capacity
    return own + size <= capacity - held - size


class Quota:
    """A number of places or bytes, and how many of them each holder has.

    Invariants: every listed holder has something; together they have `held`.
    """

    def __init__(self, capacity: int) -> None:
        """Start with `capacity` free places or bytes."""
        self.capacity = capacity
        self.held = 0
        self._held_by: dict[str, int] = {}

    @property
    def holders(self) -> Mapping[str, int]:
        """How much each holder has."""
        return self._held_by

    def get_held(self, holder: str) -> int:
        """Return how much this holder has."""
        return self._held_by.get(holder, 0)

    def admits(self, holder: str, size: int = 1) -> bool:
        """Whether this holder may take `size` more."""
        return admits(self.capacity, self.held, self.get_held(holder), size)

    def take(self, holder: str, size: int = 1) -> None:
        """Give this holder `size` more without a check; where the rule applies, ask `admits` before."""
        self.held += size
        self._held_by[holder] = self.get_held(holder) + size
        if not self._held_by[holder]:
            del self._held_by[holder]

    def release(self, holder: str, size: int = 1) -> None:
        """Release `size` of what this holder has."""
        self.take(holder, -size)

    def evict_for(self, holder: str, needed: int, items: Iterable[tuple[Name, str, int]]) -> set[Name] | None:
        """Choose the items to remove so that this holder can have `needed`.

        The holder that has most loses the first of its items, and so on; of several that have equally much,
        any. No holder loses something to one that would then have more than it. None if that does not make
        enough capacity.

        Args:
            holder: the one that needs capacity; whether it may take that much is not checked here (`admits`).
            needed: how much capacity it needs.
            items: the items that may be removed, each with its name, its holder and its size; the first are
                removed first. Only as many are looked at as necessary: seldom many, because the holder that
                has most tends to have one of the first.
        """
        evicted: set[Name] = set()
        excess = self.held + needed - self.capacity
        if excess <= 0:
            return evicted
        usage = {**self._held_by, holder: self.get_held(holder) + needed}
        candidates: dict[str, deque[tuple[Name, int]]] = {}
        remaining = iter(items)

        def read_next_item() -> str | None:
            """Look at the next item and return its holder; None after the last."""
            name, other, size = next(remaining, (None, "", 0))
            if name is None:
                return None
            candidates.setdefault(other, deque()).append((name, size))
            return other

        while excess > 0:
            highest_usage = max(usage.values())
            has_candidate = any(usage[other] == highest_usage for other in candidates)
            while not has_candidate and (next_holder := read_next_item()) is not None:
                has_candidate = usage[next_holder] == highest_usage
            victim = max(candidates, key=usage.__getitem__, default=holder)
            if victim not in candidates or usage[victim] < usage[holder]:
                return None
            name, size = candidates[victim].popleft()
            if not candidates[victim]:
                del candidates[victim]
            usage[victim] -= size
            excess -= size
            evicted.add(name)
        return evicted

    def validate(self) -> None:
        """Assert the invariants of the class."""
        assert all(held > 0 for held in self._held_by.values())
        assert self.held == sum(self._held_by.values())
