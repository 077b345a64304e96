"""Purges expired jobs and uploads, also on an idle gateway, and erases them from the disk."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.gateway.store.lanes import AsyncStore
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.waits import Wait, shorten_waits
from cluster.timer import Timer

EVERY_S = 60.0


class Cleaner:
    """Runs every minute, in small batches that do not block other work."""

    _log = Logger()

    def __init__(
        self, store: AsyncStore, clock: IReactorTime, utc: Callable[[], float], waits: Sequence[Wait] = ()
    ) -> None:
        """`utc` returns Unix time. Each round also shortens the `waits` that a clock has stranded."""
        self._store = store
        self._utc = utc
        self._waits = waits
        self._next = Timer(clock)

    def start(self) -> None:
        """Purge one batch, and schedule the next."""
        now = self._utc()

        def clean(database: JobStore) -> int:
            database.engine.scrub()
            purged = database.purge_expired(now) + database.purge_files(now)
            if not purged:  # once in each round, after its last batch
                shorten_waits(database.engine, self._waits, now)
            return purged

        self._store.do(clean).addCallbacks(self._done, self._failed)

    def stop(self) -> None:
        self._next.close()

    def _done(self, number: int) -> None:
        self._next.set(0.0 if number else EVERY_S, self.start)

    def _failed(self, failure: Failure) -> None:
        self._log.error("old jobs can't be deleted: {why}", why=failure.getErrorMessage())
        self._done(0)
