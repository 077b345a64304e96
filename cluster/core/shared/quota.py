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


PLACES_FACTOR = 2
"""Places of a table, as a multiple of those that one holder alone may take (`admits`)."""


def admits(room: int, held: int, mine: int, size: int = 1) -> bool:
    """Whether a holder that has `mine` of `held` may take `size` more of `room`.

    A holder that has nothing may take the last place: small tables fit several holders, too.
    """
    if not held or (not mine and size == 1):
        return held + size <= room
    return mine + size <= room - held - size


class Quota:
    """A number of places or bytes, and how many of them each holder has.

    Invariants: every listed holder has something; together they have `held`.
    """

    def __init__(self, room: int) -> None:
        """Start with `room` free places or bytes."""
        self.room = room
        self.held = 0
        self._held_by: dict[str, int] = {}

    @property
    def holders(self) -> Mapping[str, int]:
        """How much each holder has."""
        return self._held_by

    def of(self, holder: str) -> int:
        """How much this holder has."""
        return self._held_by.get(holder, 0)

    def admits(self, holder: str, size: int = 1) -> bool:
        """Whether this holder may take `size` more."""
        return admits(self.room, self.held, self.of(holder), size)

    def take(self, holder: str, size: int = 1) -> None:
        """Give this holder `size` more without a check; where the rule applies, ask `admits` before."""
        self.held += size
        self._held_by[holder] = self.of(holder) + size
        if not self._held_by[holder]:
            del self._held_by[holder]

    def give_back(self, holder: str, size: int = 1) -> None:
        """Take `size` back from this holder."""
        self.take(holder, -size)

    def evict_for(self, holder: str, more: int, things: Iterable[tuple[Name, str, int]]) -> set[Name] | None:
        """Choose the things to remove so that this holder can have `more`.

        The holder that has most loses the first of its things, and so on; of several that have equally much,
        any. No holder loses something to one that would then have more than it. None if that does not make
        enough capacity.

        Args:
            holder: the one that needs capacity; whether it may take that much is not checked here (`admits`).
            more: how much capacity it needs.
            things: the things that may be removed, each with its name, its holder and its size; the first are
                removed first. Only as many are looked at as necessary: seldom many, because the holder that
                has most tends to have one of the first.
        """
        evicted: set[Name] = set()
        over = self.held + more - self.room
        if over <= 0:
            return evicted
        has = {**self._held_by, holder: self.of(holder) + more}
        left: dict[str, deque[tuple[Name, int]]] = {}
        source = iter(things)

        def look() -> str | None:
            """Look at the next thing and return its holder; None after the last."""
            name, other, size = next(source, (None, "", 0))
            if name is None:
                return None
            left.setdefault(other, deque()).append((name, size))
            return other

        while over > 0:
            top = max(has.values())
            found = any(has[other] == top for other in left)
            while not found and (seen := look()) is not None:
                found = has[seen] == top
            most = max(left, key=has.__getitem__, default=holder)
            if most not in left or has[most] < has[holder]:
                return None
            name, size = left[most].popleft()
            if not left[most]:
                del left[most]
            has[most] -= size
            over -= size
            evicted.add(name)
        return evicted

    def validate(self) -> None:
        """Assert the invariants of the class."""
        assert all(held > 0 for held in self._held_by.values())
        assert self.held == sum(self._held_by.values())
