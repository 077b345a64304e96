"""Work on the database that is done in the end, however often the disk fails: the end of a job, above all."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.gateway.jobs.storage.store import JobStore
from cluster.gateway.jobs.storage.thread import AsyncStore

PAUSE_S = 5.0
"""Seconds until the next try."""

T = TypeVar("T")


class RetryingWriter:
    """The work that has to be tried again."""

    _log = Logger()

    def __init__(self, store: AsyncStore, clock: IReactorTime) -> None:
        self._store = store
        self._clock = clock
        self._later: set[IDelayedCall] = set()
        self._stopped = False

    def do(self, work: Callable[[JobStore], T], failed: Callable[[], None] = lambda: None) -> Deferred[T]:
        """Return the result of the work once it is durable; `failed` is called after each try that failed."""
        done: Deferred[T] = Deferred()

        def again(failure: Failure) -> None:
            self._log.error("jobs can't be stored: {why}", why=failure.getErrorMessage())
            failed()
            if not self._stopped:
                later = self._clock.callLater(PAUSE_S, lambda: attempt(later))
                self._later.add(later)

        def attempt(later: IDelayedCall | None = None) -> None:
            if later is not None:
                self._later.discard(later)
            self._store.do(work).addCallbacks(done.callback, again)

        attempt()
        return done

    def stop(self) -> None:
        """Try nothing again: what is not durable is done after the next start."""
        self._stopped = True
        for later in self._later:
            later.cancel()
        self._later.clear()
