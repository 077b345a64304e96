"""The lease of a gateway that shares a database of jobs, and what becomes of jobs that others have."""

from __future__ import annotations

from collections.abc import Callable
from threading import Timer
from typing import TypeVar

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.jobs.shared_jobs import SharedJobs
from cluster.gateway.jobs.storage.store import Shared
from cluster.gateway.jobs.storage.thread import AsyncStore

RENEW_S = 2.0
"""Seconds between two renewals; a lease lasts five times as long."""

LAST_S = 5.0
"""Seconds that the store's work may take when the gateway ends."""

STUCK_S = 30.0
"""Seconds after which a server that has not renewed the lease is taken to be stuck."""

LOOK_S = 1.0
"""Seconds between two queries for the jobs that somebody waits for here."""

T = TypeVar("T")


class Leases:
    """Renews the lease, and asks for all jobs together that somebody waits for, while there are any."""

    _log = Logger()

    def __init__(self, store: AsyncStore, database: Shared, jobs: SharedJobs, clock: IReactorTime) -> None:
        """`store` performs work on `database`."""
        self._store = store
        self._database = database
        self._jobs = jobs
        self._clock = clock
        self._calls: dict[Callable[[], None], IDelayedCall] = {}
        self._stopped = False

    def start(self) -> None:
        """Begin."""
        self._renew()
        self._look()

    def stop(self) -> None:
        """Renew no longer: when the lease is over, other gateways take the jobs that this one still has."""
        self._stopped = True
        # The reactor waits for the store's thread when the gateway ends.
        last = Timer(LAST_S, self._database.interrupt)
        last.daemon = True
        last.start()
        for call in self._calls.values():
            if call.active():
                call.cancel()

    def _renew(self) -> None:
        renewed = self._store.do(lambda _database: self._database.renew())
        stuck = self._clock.callLater(STUCK_S, self._database.interrupt)
        renewed.addBoth(_cancel, stuck)
        # Jobs that wait may be those of a gateway that is gone.
        self._then(renewed, lambda _done: self._jobs.wake(), self._renew, RENEW_S)

    def _look(self) -> None:
        if not (waited_for := self._jobs.pending()):
            self._calls[self._look] = self._clock.callLater(LOOK_S, self._look)
            return
        places = self._store.do(lambda _database: self._database.look(waited_for))
        self._then(places, self._jobs.moved, self._look, LOOK_S)

    def _then(
        self, done: Deferred[T], tell: Callable[[T], None], again: Callable[[], None], after_s: float
    ) -> None:
        """Tell the result, and do the same again later, whatever has happened."""

        def failed(failure: Failure) -> None:
            if not failure.check(StorageError):  # which the database reports itself
                self._log.failure("the jobs of other gateways are not known", failure)

        def later(_done: None) -> None:
            if not self._stopped:
                self._calls[again] = self._clock.callLater(after_s, again)

        done.addCallback(tell).addErrback(failed).addCallback(later)


def _cancel(result: T, call: IDelayedCall) -> T:
    if call.active():
        call.cancel()
    return result
