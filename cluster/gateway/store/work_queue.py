"""Groups work into transactions, and keeps it waiting while the database is unreachable or stalled.

Work is retried only if it is known to have changed nothing. A commit that is in doubt is looked up instead.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from itertools import islice
from threading import Lock
from typing import Any, Generic, TypeVar

import attrs

from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.store.claims import list_acquired
from cluster.gateway.store.engine import UNREACHABLE, CommitInDoubt, CommitOutcome, ConnectionLost
from cluster.gateway.store.store import JobStore

BATCH_MAX = 64
"""Requests in one transaction; the reactor handles all their results in one step."""

STALLED_S = 5.0
"""Seconds without a response after which a database counts as stalled, and no longer as working."""

Work = Callable[[JobStore], Any]
"""Must have no effect outside the store: it is retried after a failed transaction."""


ItemT = TypeVar("ItemT")
ResultT = TypeVar("ResultT")


@attrs.frozen
class Batched(Generic[ItemT, ResultT]):
    """`Work` on one item. All items of a transaction with an equal function share one call of it.

    That call has the place of the first item, so the later ones overtake other work.

    Attributes:
        function: returns a result for each item.
    """

    function: Callable[[JobStore, Sequence[ItemT]], Sequence[ResultT]]
    item: ItemT

    def __call__(self, store: JobStore) -> ResultT:
        (result,) = self.function(store, [self.item])
        return result


@attrs.define
class Outage:
    """When the database ceased to work. The queue's lane records it for all, as it writes every 2 s."""

    began_at: float = math.inf


@attrs.frozen(eq=False)
class StoreRequest:
    """Work, and how long it may wait.

    Attributes:
        submitted_at: monotonic seconds.
        wait_s: how long it may wait for a database that is unreachable or stalled.
        on_result: gets the work's result, or a `Failure`.
        is_retried: it also waits after a lost connection.
    """

    work: Work
    submitted_at: float
    wait_s: float
    on_result: Callable[[Any], object]
    is_retried: bool = True


Completion = tuple[StoreRequest, Any]
"""A request with its result, or with a `Failure`."""


@attrs.frozen
class _UnconfirmedBatch:
    """The results of a transaction whose commit is in doubt."""

    error: CommitInDoubt
    completions: Sequence[Completion]

    @property
    def requests(self) -> list[StoreRequest]:
        return [request for request, _result in self.completions]


class _RequestExpired(Exception):
    """Rolls back a transaction with the work of a request that has failed meanwhile."""


class WorkQueue:
    """Performs requests in their order. `run` blocks, and belongs to one thread; the rest is thread-safe.

    A request fails after `wait_s` of an outage. Once the outage itself has lasted that long,
    new requests do not wait. A failed request has no effect, unless its commit was under way.
    """

    def __init__(
        self,
        database: JobStore,
        clock: Callable[[], float],
        deliver: Callable[[Sequence[Completion]], None],
        outage: Outage | None = None,
        *,
        allows_slow_queries: bool = False,
    ) -> None:
        """Create an empty queue.

        Args:
            clock: returns monotonic seconds.
            deliver: gets the requests that have ended together.
            outage: that of another queue, to follow in place of its own.
            allows_slow_queries: silence counts as a stall only during the followed outage.
        """
        self._database = database
        self._clock = clock
        self._deliver = deliver
        self._allows_slow_queries = allows_slow_queries
        self._lock = Lock()
        self._pending: dict[StoreRequest, None] = {}
        """The requests without a result, in order. The thread that removes one delivers its result."""
        self._unconfirmed: _UnconfirmedBatch | None = None
        self._unreceived: list[str] = []
        """Jobs that were acquired for requests that had failed. The next transaction requeues them."""
        self.outage = Outage()
        self._followed_outage = outage or self.outage
        self.is_waiting = False
        """Whether `run` has left requests for a later call."""

    @property
    def is_blocked(self) -> bool:
        """Whether a new request would have to wait for the database to return."""
        if self.is_waiting:
            return True
        if self._allows_slow_queries and self._followed_outage.began_at == math.inf:
            return False
        return self._database.engine.measure_silence() >= STALLED_S

    def add(self, requests: Sequence[StoreRequest]) -> None:
        """Queue requests for `run`."""
        with self._lock:
            self._pending.update(dict.fromkeys(requests))

    def run(self) -> None:
        """Perform the queued requests, until the database turns out to be unreachable."""
        if not (self._confirm() and self._perform_queued()):
            self.is_waiting = True
            self.expire()

    def expire(self) -> None:
        """Fail the requests that may wait no longer, also while `run` waits for the database."""
        with self._lock:
            if not self.is_blocked:
                return
            now = self._clock()
            silent_since = now - self._database.engine.measure_silence()
            self.outage.began_at = min(self.outage.began_at, silent_since)
            expired = [request for request in self._pending if self._has_expired(request, now)]
            if len(expired) == len(self._pending):
                self.is_waiting = False
        self._fail(expired)

    def abort(self) -> None:
        """Fail all waiting requests."""
        with self._lock:
            requests = list(self._pending)
        self._fail(requests)

    def _has_expired(self, request: StoreRequest, now: float) -> bool:
        if self.is_waiting and not request.is_retried:
            return True
        is_long_outage = request.submitted_at >= self._followed_outage.began_at + request.wait_s
        waiting_since = request.submitted_at
        if not self.is_waiting:  # one slow statement must not fail a long export, and all requests behind it
            waiting_since = max(waiting_since, self.outage.began_at)
        return is_long_outage or now >= waiting_since + request.wait_s

    def _perform_queued(self) -> bool:
        """Return whether the database was reachable for all queued requests."""
        while batch := self._list_next():
            if not self._perform(batch):
                return False
        return True

    def _list_next(self) -> list[StoreRequest]:
        with self._lock:
            return list(islice(self._pending, BATCH_MAX))

    def _perform(self, batch: Sequence[StoreRequest]) -> bool:
        """Perform requests in one transaction, or one by one if it fails. Return as `_perform_queued`."""
        try:
            with self._database.transaction():
                for job in self._unreceived:
                    self._database.requeue(job, 0)
                completions = _perform_together(self._database, batch)
                self._require_pending(batch)
        except _RequestExpired:
            self._end_outage()
        except ConnectionLost:
            return False
        except CommitInDoubt as error:
            self._unconfirmed = _UnconfirmedBatch(error, completions)
            return False
        except Exception:  # any error is passed on to the caller
            if len(batch) > 1:
                return all(self._perform([request]) for request in batch)
            self.is_waiting = False
            self._complete([(batch[0], Failure())])
        else:
            self._end_outage()
            self._complete_committed(completions)
        return True

    def _require_pending(self, batch: Sequence[StoreRequest]) -> None:
        if any(request not in self._pending for request in batch):
            raise _RequestExpired

    def _confirm(self) -> bool:
        """Look up the commit that is in doubt, if there is one; return whether the database was reachable."""
        batch = self._unconfirmed
        if batch is None:
            return True
        try:
            outcome = batch.error.look_up()
        except ConnectionLost:
            return False
        except StorageError:
            if any(request in self._pending for request in batch.requests):
                return False
            outcome = CommitOutcome.UNKNOWN  # a lasting error must not block the lane
        self._end_outage()
        if outcome is CommitOutcome.COMMITTED:
            self._complete_committed(batch.completions)
        elif outcome is CommitOutcome.UNKNOWN:
            self._fail(batch.requests)
        self._unconfirmed = None
        return True

    def _end_outage(self) -> None:
        with self._lock:
            self.is_waiting = False
            self.outage.began_at = math.inf

    def _complete_committed(self, completions: Sequence[Completion]) -> None:
        self._unreceived = []
        for result in self._complete(completions):
            self._unreceived += list_acquired(result)

    def _fail(self, requests: Sequence[StoreRequest]) -> None:
        self._complete([(request, Failure(StorageError(UNREACHABLE))) for request in requests])

    def _complete(self, completions: Sequence[Completion]) -> list[Any]:
        """Deliver results; return those whose requests had ended already."""
        delivered = []
        too_late = []
        with self._lock:
            for request, result in completions:
                if request in self._pending:
                    del self._pending[request]
                    delivered.append((request, result))
                else:
                    too_late.append(result)
        if delivered:
            self._deliver(delivered)
        return too_late


def _perform_together(database: JobStore, requests: Sequence[StoreRequest]) -> list[Completion]:
    """Return the results in the order in which the work was done."""
    groups: dict[object, list[StoreRequest]] = {}
    for position, request in enumerate(requests):
        key = request.work.function if isinstance(request.work, Batched) else position
        groups.setdefault(key, []).append(request)
    completions: list[Completion] = []
    for group in groups.values():
        work = group[0].work
        if isinstance(work, Batched):
            items = [request.work.item for request in group if isinstance(request.work, Batched)]
            results = work.function(database, items)
        else:
            results = [work(database)]
        completions += zip(group, results, strict=True)
    return completions
