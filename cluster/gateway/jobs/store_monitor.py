"""Watches the job store's health and backlog, so that a scrape never waits for the database."""

from __future__ import annotations

import math
from collections.abc import Callable

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.api.job_store import JobStoreStatus, ReplicationStatus
from cluster.errors import StorageError
from cluster.gateway.store.lanes import AsyncStore
from cluster.gateway.store.probe import check_writable, read_backlog, read_replication
from cluster.gateway.store.store import JobStore
from cluster.timer import Timer

PROBE_S = 2.0
WRITE_S = 10.0
"""Seconds between two probes that write, as each costs an fsync; only a write detects a full disk."""
RECOVERY_S = 5.0
"""Seconds without an error until the store counts as healthy again: on a full disk, small writes may succeed
while jobs fail."""
HUNG_S = 15.0
"""Seconds after which a store that has not completed a probe counts as failed."""

_Findings = tuple[tuple[int, float | None], ReplicationStatus | None]


class StoreMonitor:
    """Records the errors of all work on the store, and probes it periodically."""

    _log = Logger()

    def __init__(
        self, store: AsyncStore, clock: IReactorTime, utc: Callable[[], float], *, shared: bool
    ) -> None:
        """`utc` returns Unix time; `shared`: several gateways use the store."""
        store.on_error = self._record_error
        self._store = store
        self._clock = clock
        self._utc = utc
        self._shared = shared
        self._error = ""
        self._failed_at = self._wrote_at = -math.inf
        self._probing_since = math.inf
        self._backlog = 0
        self._oldest: float | None = None
        self._replication: ReplicationStatus | None = None
        self._timer = Timer(clock)

    def status(self) -> JobStoreStatus:
        """Return the state as of the last probe."""
        hung = self._clock.seconds() - self._probing_since >= HUNG_S
        error = self._error or (f"the job store has not responded for {HUNG_S:g} s" if hung else "")
        oldest_s = 0.0 if self._oldest is None else max(0.0, round(self._utc() - self._oldest, 3))
        return JobStoreStatus(not error, error, self._shared, self._backlog, oldest_s, self._replication)

    def start(self) -> None:
        self._timer.repeat(PROBE_S, self._probe)

    def stop(self) -> None:
        self._timer.close()

    def _probe(self) -> Deferred[None]:
        self._probing_since = began = self._clock.seconds()
        writes = bool(self._error) or began - self._wrote_at >= WRITE_S

        def probe(database: JobStore) -> _Findings:
            if writes:
                check_writable(database)
            return read_backlog(database), read_replication(database) if self._shared else None

        def succeeded(findings: _Findings) -> None:
            (self._backlog, self._oldest), self._replication = findings
            if writes:
                self._wrote_at = began
                if self._error and began - self._failed_at >= RECOVERY_S:
                    self._error = ""
                    self._log.warn("the job store works again")

        probed = self._store.do_without_waiting(probe)
        return probed.addCallbacks(succeeded, self._probe_failed).addCallback(self._end_probe)

    def _probe_failed(self, failure: Failure) -> None:
        if not failure.check(StorageError):
            self._log.failure("the job store can't be probed", failure)

    def _end_probe(self, _result: None) -> None:
        self._probing_since = math.inf

    def _record_error(self, failure: Failure) -> Failure:
        if failure.check(StorageError) and not self._timer.is_closed:
            if not self._error:
                self._log.error("the job store fails: {why}", why=failure.getErrorMessage())
            self._error = failure.getErrorMessage()
            self._failed_at = self._clock.seconds()
        return failure
