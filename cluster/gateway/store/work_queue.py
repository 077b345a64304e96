"""Groups the store's work into transactions, and keeps it waiting while the database is unreachable.

Work is retried only if it is known to have changed nothing. A commit that is in doubt is looked up instead.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import Any, Generic, TypeVar

import attrs

from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.store.engine import CommitInDoubt, CommitOutcome, ConnectionLost
from cluster.gateway.store.store import JobStore

BATCH_MAX = 64
"""Requests in one transaction; the reactor handles all their results in one step."""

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
    """When the database became unreachable. Lanes share it, because an idle one would notice that late."""

    began_at: float = math.inf


@attrs.frozen
class StoreRequest:
    """Work, and how long it may wait.

    Attributes:
        submitted_at: monotonic seconds.
        wait_s: how long it may wait for a database that is unreachable.
        on_result: gets the work's result, or a `Failure`.
    """

    work: Work
    submitted_at: float
    wait_s: float
    on_result: Callable[[Any], object]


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


class WorkQueue:
    """Performs requests in their order. All methods block, and belong to one thread.

    A request waits at most `wait_s` from its submission, and from the beginning of the outage. Later in a
    long outage, requests therefore fail at once.
    """

    def __init__(
        self,
        database: JobStore,
        clock: Callable[[], float],
        deliver: Callable[[Sequence[Completion]], None],
        outage: Outage | None = None,
    ) -> None:
        """`clock` returns monotonic seconds; `deliver` gets the requests that have ended together."""
        self._database = database
        self._clock = clock
        self._deliver = deliver
        self._queued: list[StoreRequest] = []
        self._unconfirmed: _UnconfirmedBatch | None = None
        self._outage = outage or Outage()
        self.is_waiting = False
        """Whether `run` has left requests for a later call. Other threads may read this."""

    def run(self, requests: Sequence[StoreRequest]) -> None:
        """Perform the waiting requests and these, until the database turns out to be unreachable."""
        self._queued += requests
        if self._confirm() and self._perform_queued():
            self.is_waiting = False
            return
        now = self._clock()
        self._outage.began_at = min(self._outage.began_at, now)
        self._expire(now)

    def abort(self) -> None:
        """Fail all waiting requests."""
        self._expire(math.inf)

    def _perform_queued(self) -> bool:
        """Return whether the database was reachable for all queued requests."""
        while self._queued:
            if not self._perform_next(min(BATCH_MAX, len(self._queued))):
                return False
        return True

    def _perform_next(self, count: int) -> bool:
        """Perform requests in one transaction, or one by one if it fails. Return as `_perform_queued`."""
        batch = self._queued[:count]
        try:
            with self._database.transaction():
                self._database.began_at = self._clock()
                completions = _perform_together(self._database, batch)
        except ConnectionLost:
            return False
        except CommitInDoubt as error:
            self._unconfirmed = _UnconfirmedBatch(error, completions)
            del self._queued[:count]
            return False
        except Exception:  # any error is passed on to the caller
            if count > 1:
                return all(self._perform_next(1) for _request in batch)
            completions = [(batch[0], Failure())]
        else:
            self._outage.began_at = math.inf
        del self._queued[:count]
        self._deliver(completions)
        return True

    def _confirm(self) -> bool:
        """Look up the commit that is in doubt, if there is one; return whether the database was reachable."""
        batch = self._unconfirmed
        if batch is None:
            return True
        try:
            outcome = batch.error.look_up()
        except StorageError:
            return False
        self._unconfirmed = None
        self._outage.began_at = math.inf
        if outcome is CommitOutcome.COMMITTED:
            self._deliver(batch.completions)
        elif outcome is CommitOutcome.ROLLED_BACK:
            self._queued = batch.requests + self._queued
        else:
            self._fail(batch.requests, batch.error)
        return True

    def _expire(self, now: float) -> None:
        """Fail the requests that may wait no longer. Those of one commit end together."""

        def has_expired(request: StoreRequest) -> bool:
            return now >= min(request.submitted_at, self._outage.began_at) + request.wait_s

        batch = self._unconfirmed
        if batch is not None and all(map(has_expired, batch.requests)):
            self._unconfirmed = None
            self._fail(batch.requests, batch.error)
        expired = [request for request in self._queued if has_expired(request)]
        self._queued = [request for request in self._queued if not has_expired(request)]
        self.is_waiting = bool(self._queued) or self._unconfirmed is not None
        self._fail(expired, ConnectionLost())

    def _fail(self, requests: Sequence[StoreRequest], error: StorageError) -> None:
        if requests:
            self._deliver([(request, Failure(error)) for request in requests])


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
