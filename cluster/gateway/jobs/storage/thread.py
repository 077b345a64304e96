"""One thread that works for the reactor on a database of jobs, so that the reactor never waits for a disk.

Everything that was asked for while the thread was busy goes into one transaction: the disk is waited for
once, however many jobs came meanwhile.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from queue import SimpleQueue
from threading import Thread
from typing import Any, Protocol, TypeVar

from twisted.internet.defer import Deferred, fail
from twisted.internet.interfaces import IReactorFromThreads
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.jobs.storage.records import Totals
from cluster.gateway.jobs.storage.store import JobStore

T = TypeVar("T")

BATCH_MAX = 64
"""Most requests in one transaction: the reactor is told of all of them in one step."""

Work = Callable[[JobStore], Any]
"""Works on the database and nothing else: after a failed transaction it is called again."""


class AsyncStore(Protocol):
    """Performs work on a database of jobs."""

    generation: int

    def totals(self) -> Totals:
        """Return how many jobs there are."""

    def do(self, work: Callable[[JobStore], T]) -> Deferred[T]:
        """Return the result of the work once it is durable.

        The work is done in the order of the calls, and done also if the Deferred is cancelled. The Deferred
        fails with `StorageError` when the work could not be made durable, and nothing of it was done then.
        """


def perform(database: JobStore, works: Sequence[Work]) -> list[Any]:
    """Do some work in one transaction, or one by one if that fails; a failure stands for its result."""
    try:
        with database.transaction():
            return [work(database) for work in works]
    except Exception:  # any error is passed on to the one that asked for the work
        if len(works) == 1:
            return [Failure()]
    return [perform(database, [work])[0] for work in works]


class StoreThread:
    """The thread; it starts with the first request."""

    def __init__(self, reactor: IReactorFromThreads, database: JobStore) -> None:
        """The database belongs to this object from now on."""
        self.generation = database.generation
        self._reactor = reactor
        self._database = database
        self._asked: SimpleQueue[tuple[Work, Deferred[Any]] | None] = SimpleQueue()
        self._thread: Thread | None = None
        self._closed = False

    def totals(self) -> Totals:
        """See `AsyncStore`."""
        return self._database.totals()

    def do(self, work: Callable[[JobStore], T]) -> Deferred[T]:
        """See `AsyncStore`."""
        if self._closed:
            return fail(StorageError("this gateway is stopping: use another one"))
        if self._thread is None:
            self._thread = Thread(target=self._run, name="jobs", daemon=True)
            self._thread.start()
        done: Deferred[T] = Deferred()
        self._asked.put((work, done))
        return done

    def close(self) -> None:
        """Finish what was asked for, and close the database. Blocks on the disk."""
        if self._closed:
            return
        self._closed = True
        if self._thread is not None:
            self._asked.put(None)
            self._thread.join()
        self._database.close()

    def _run(self) -> None:
        going = True
        while going:
            batch = [self._asked.get()]
            while len(batch) < BATCH_MAX and not self._asked.empty():
                batch.append(self._asked.get())
            asked = [one for one in batch if one is not None]
            going = len(asked) == len(batch)  # nothing is asked for after `close`
            results = perform(self._database, [work for work, _done in asked])
            self._reactor.callFromThread(_tell, [done for _work, done in asked], results)


def _tell(asked: list[Deferred[Any]], results: list[Any]) -> None:
    for done, result in zip(asked, results, strict=True):
        done.callback(result)  # a `Failure` makes the Deferred fail
