"""Room for bytes in memory, for which others wait until it is given back."""

from __future__ import annotations

from collections import OrderedDict

from twisted.internet.defer import Deferred, succeed


class Room:
    """A number of bytes; who needs more than is left waits, the first one first."""

    def __init__(self, size: int) -> None:
        """Start with `size` free bytes."""
        self._free = size
        self._size = size
        self._waiting: OrderedDict[Deferred[None], int] = OrderedDict()

    def take(self, size: int) -> Deferred[None]:
        """Return a Deferred that fires once the bytes are the caller's; cancel it to stop waiting.

        More than there are at all are as many as there are.
        """
        if not self._waiting and self._fits(size):
            self._free -= min(size, self._size)
            return succeed(None)
        turn: Deferred[None] = Deferred(self._leave)
        self._waiting[turn] = size
        return turn

    def give_back(self, size: int) -> None:
        """Free bytes that were taken."""
        self._free += min(size, self._size)
        while self._waiting:
            turn, wanted = next(iter(self._waiting.items()))
            if not self._fits(wanted):
                return
            del self._waiting[turn]
            self._free -= min(wanted, self._size)
            turn.callback(None)

    def _leave(self, turn: Deferred[None]) -> None:
        del self._waiting[turn]

    def _fits(self, size: int) -> bool:
        return min(size, self._size) <= self._free
