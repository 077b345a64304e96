"""Divides the store's work into lanes, so that one kind of work does not queue behind another.

With PostgreSQL, each lane has a thread and a session. SQLite has one writer and no round trips, so only
`REPORTS` has its own there. Work sees all work that had returned before it was submitted, in any lane.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Mapping, Sequence
from typing import TypeVar

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cluster.gateway.store.engine import Topic, WriteRefused
from cluster.gateway.store.records import Totals
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.thread import StoreThread

T = TypeVar("T")

Subscriber = Callable[[Sequence[str]], None]


class Lane(enum.Enum):
    """A kind of work."""

    QUEUE = enum.auto()
    """Changes jobs, callbacks and uploads."""
    EXTENSION = enum.auto()
    """Changes the tables of the gateway's extensions, such as exercises and grades."""
    LOOKUPS = enum.auto()
    """Reads jobs and uploads. Two queries may see different states."""
    VIEWS = enum.auto()
    """Reads a few rows from one snapshot."""
    REPORTS = enum.auto()
    """Reads many rows from one snapshot."""


READING_LANES = frozenset({Lane.LOOKUPS, Lane.VIEWS, Lane.REPORTS})


class AsyncStore:
    """The reactor's interface to a `JobStore`. A lane without a thread uses that of `QUEUE`.

    Attributes:
        on_error: gets the failure of each work, and returns it.
    """

    def __init__(self, threads: Mapping[Lane, StoreThread]) -> None:
        self._threads = threads
        self._queue = threads[Lane.QUEUE]
        self._subscribers: dict[str, list[Subscriber]] = {}
        self.generation = self._queue.generation
        self.on_error: Callable[[Failure], Failure] = lambda failure: failure

    def totals(self) -> Totals:
        """Return how many jobs there are."""
        return self._queue.totals()

    def do_in(self, lane: Lane, work: Callable[[JobStore], T]) -> Deferred[T]:
        """Return the result of the work once it is durable.

        A lane works in the order of the calls, except for `Batched` work, and also if the Deferred is
        cancelled. The Deferred fails with `StorageError` if the work was rolled back, or if its commit stays
        in doubt. While a shared database is unreachable or stalled, the work waits for `store_wait_s`.
        """
        return self._threads.get(lane, self._queue).do(work).addErrback(self.on_error)

    def do(self, work: Callable[[JobStore], T]) -> Deferred[T]:
        """Do work in the lane `QUEUE`."""
        return self._queue.do(work).addErrback(self.on_error)

    def do_without_waiting(self, work: Callable[[JobStore], T]) -> Deferred[T]:
        """Like `do`, but fail at once while the database is unreachable."""
        return self._queue.do_without_waiting(work).addErrback(self.on_error)

    def subscribe(self, topic: Topic, subscriber: Subscriber) -> None:
        """Pass on the names that other gateways give to `Engine.notify`. Some may be lost."""
        self._subscribers.setdefault(topic, []).append(subscriber)

    def publish(self, topic: str, names: Sequence[str]) -> None:
        """Deliver a notification. A newer release may send topics that this one does not know."""
        for subscriber in self._subscribers.get(topic, ()):
            subscriber(names)

    def expire(self) -> None:
        """Fail the requests of all lanes that may wait no longer. Thread-safe."""
        for thread in self._threads.values():
            thread.expire()

    def close(self) -> None:
        """Finish the queued work. `QUEUE` is last, so that SQLite's writer removes the write-ahead log."""
        for thread in self._threads.values():
            thread.stop()
        for thread in self._threads.values():
            if thread is not self._queue:
                thread.close()
        self._queue.close()


def read_mostly(store: AsyncStore, work: Callable[[JobStore], T]) -> Deferred[T]:
    """Do work in the lane `LOOKUPS`, and again in `QUEUE` if it turns out to write."""

    def read(database: JobStore) -> T | WriteRefused:
        try:
            return work(database)
        except WriteRefused as refusal:
            return refusal

    def write_if_refused(result: T | WriteRefused) -> T | Deferred[T]:
        return store.do(work) if isinstance(result, WriteRefused) else result

    return store.do_in(Lane.LOOKUPS, read).addCallback(write_if_refused)
