"""Renews a gateway's lease in a shared store, and polls the jobs that other gateways run."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TypeVar

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.jobs.shared_jobs import SharedJobs
from cluster.gateway.store.engine import SharedEngine, Topic
from cluster.gateway.store.lanes import AsyncStore

RENEW_S = 2.0
"""Seconds between two renewals; a lease lasts five times as long."""

HEAD_START_S = 0.05
"""Seconds for which a new job is left to the gateway that accepted it, where its client gets live output."""

POLL_S = 1.0
"""Seconds between two queries for the jobs that somebody waits for here."""

T = TypeVar("T")


class Leases:
    """The timers; one query polls all jobs that a client waits for."""

    _log = Logger()

    def __init__(
        self, store: AsyncStore, engine: SharedEngine, jobs: SharedJobs, clock: IReactorTime
    ) -> None:
        self._store = store
        self._engine = engine
        self._jobs = jobs
        self._clock = clock
        self._timers: dict[Callable[[], None], IDelayedCall] = {}
        self._stopped = False

    def start(self) -> None:
        self._store.subscribe(Topic.QUEUED, self._on_queued_elsewhere)
        self._renew()
        self._poll()

    def stop(self) -> None:
        """Stop renewing: when the lease expires, other gateways take over the remaining jobs."""
        self._stopped = True
        for call in self._timers.values():
            if call.active():
                call.cancel()

    def _renew(self) -> None:
        renewed = self._store.do(lambda _database: self._engine.renew())
        # Renewing may have requeued the jobs of a dead gateway.
        self._then(renewed, lambda _done: self._jobs.wake(), self._renew, RENEW_S)

    def _on_queued_elsewhere(self, _names: Sequence[str]) -> None:
        timer = self._timers.get(self._jobs.wake)
        if not self._stopped and (timer is None or not timer.active()):
            self._timers[self._jobs.wake] = self._clock.callLater(HEAD_START_S, self._jobs.wake)

    def _poll(self) -> None:
        if not (waited_for := self._jobs.pending()):
            self._timers[self._poll] = self._clock.callLater(POLL_S, self._poll)
            return
        owners = self._store.do(lambda _database: self._engine.locate(waited_for))
        self._then(owners, self._jobs.update_ownership, self._poll, POLL_S)

    def _then(
        self, done: Deferred[T], handle: Callable[[T], None], again: Callable[[], None], after_s: float
    ) -> None:
        """Handle the result, and repeat later, also after a failure."""

        def failed(failure: Failure) -> None:
            if not failure.check(StorageError):  # which the database reports itself
                self._log.failure("the jobs of other gateways are not known", failure)

        def later(_done: None) -> None:
            if not self._stopped:
                self._timers[again] = self._clock.callLater(after_s, again)

        done.addCallback(handle).addErrback(failed).addCallback(later)
