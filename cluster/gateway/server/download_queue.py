"""Downloads of the pages' large files wait for their turn, as a browser does not retry a refused script."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.core.shared.quota import Quota

DOWNLOADS_MAX = 512
"""Downloads in progress, each with its buffers. One client may have half of them (`core.shared.quota`)."""


class DownloadQueue:
    """Clients take turns. A waiting download holds only its connection, so their limit bounds the queue."""

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._places = Quota(DOWNLOADS_MAX)
        self._waiters: dict[str, dict[Deferred[None], None]] = {}

    @contextlib.asynccontextmanager
    async def hold(self, holder: str) -> AsyncIterator[None]:
        """Wait for a place, and hold it while the body of the `with` statement runs."""
        if holder in self._waiters or not self._places.admits(holder):
            await self._wait(holder)
        self._places.take(holder)
        try:
            yield
        finally:
            self._places.release(holder)
            if self._waiters:  # later, as downloads that end at once would otherwise nest without limit
                self._clock.callLater(0, self._admit_waiters)

    async def _wait(self, holder: str) -> None:
        waiter: Deferred[None] = Deferred()
        self._waiters.setdefault(holder, {})[waiter] = None
        try:
            await waiter
        finally:
            others = self._waiters.pop(holder)
            del others[waiter]
            if others:
                self._waiters[holder] = others  # behind all other clients

    def _admit_waiters(self) -> None:
        while self._places.held < DOWNLOADS_MAX:
            holder = next(filter(self._places.admits, self._waiters), None)
            if holder is None:
                return
            next(iter(self._waiters[holder])).callback(None)
