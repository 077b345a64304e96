"""Renews a gateway's lease in a shared store, and polls the jobs that other gateways run."""

from __future__ import annotations

from collections.abc import Sequence

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.jobs.shared_jobs import SharedJobs
from cluster.gateway.store.engine import SharedEngine, Topic
from cluster.gateway.store.lanes import AsyncStore
from cluster.timer import Timer

RENEW_S = 2.0
"""Seconds between two renewals; a lease lasts five times as long."""

HEAD_START_S = 0.05
"""Seconds for which a new job is left to the gateway that accepted it, where its client gets live output."""

POLL_S = 1.0
"""Seconds between two queries for the jobs that somebody waits for here."""


class Leases:
    """The timers; one query polls all jobs that a client waits for."""

    _log = Logger()

    def __init__(
        self, store: AsyncStore, engine: SharedEngine, jobs: SharedJobs, clock: IReactorTime
    ) -> None:
        self._store = store
        self._engine = engine
        self._jobs = jobs
        self._renewals = Timer(clock)
        self._polls = Timer(clock)
        self._head_start = Timer(clock)

    def start(self) -> None:
        self._store.subscribe(Topic.QUEUED, self._on_queued_elsewhere)
        self._renewals.repeat(RENEW_S, self._renew)
        self._polls.repeat(POLL_S, self._poll)

    def stop(self) -> None:
        """Stop renewing: when the lease expires, other gateways take over the remaining jobs."""
        for timer in (self._renewals, self._polls, self._head_start):
            timer.close()

    def _renew(self) -> Deferred[None]:
        renewed = self._store.do(lambda _database: self._engine.renew())
        # Renewing may have requeued the jobs of a dead gateway.
        return renewed.addCallback(lambda _done: self._jobs.wake()).addErrback(self._report)

    def _on_queued_elsewhere(self, _names: Sequence[str]) -> None:
        if not self._head_start.is_set:
            self._head_start.set(HEAD_START_S, self._jobs.wake)

    def _poll(self) -> Deferred[None] | None:
        if not (waited_for := self._jobs.pending()):
            return None
        owners = self._store.do(lambda _database: self._engine.locate(waited_for))
        return owners.addCallback(self._jobs.update_ownership).addErrback(self._report)

    def _report(self, failure: Failure) -> None:
        if not failure.check(StorageError):  # which the database reports itself
            self._log.failure("the jobs of other gateways are not known", failure)
