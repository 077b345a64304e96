"""Many jobs at once: batches, lists, and deleting all of one label."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TypeVar

from twisted.internet.defer import CancelledError, Deferred, DeferredLock

from cluster.errors import Unavailable
from cluster.gateway.jobs.jobs import Jobs, KeyConflict, require_accepted, shielded, unavailable
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.listing import START, Cursor, JobFilter, JobSummary, Page
from cluster.gateway.store.records import Addition, JobRecord, NewJob, Rejection
from cluster.gateway.store.store import JobStore

STEPS_MAX = 50
"""Queries (of `listing.ROWS` rows) for one request; a page that is not full by then is returned as it is."""

T = TypeVar("T")

DELETE_BATCH = 100
"""Jobs that are deleted in one transaction."""


class JobBatches:
    """Bulk operations on jobs; they run one at a time, so that other requests wait for at most one."""

    def __init__(self, jobs: Jobs) -> None:
        self._jobs = jobs
        self._store = jobs.store
        self._lock = DeferredLock()
        self._listing = DeferredLock()

    async def send(self, new: Sequence[NewJob]) -> list[JobRecord | KeyConflict | Unavailable]:
        """Accept jobs as `Jobs.send` does; all that are accepted become durable in one transaction.

        `new` comes from `Jobs.new_job`, which takes a moment for each.

        Raises:
            Unavailable: the database failed, and has none of them.
        """
        ahead_max = self._jobs.ahead_max()
        additions = [Addition(job, job.created, ahead_max) for job in new]
        added = self._do(lambda database: database.add_all(additions))
        try:
            found = await shielded(added)
        except CancelledError:
            added.addCallback(self._drop, new)
            raise
        self._jobs.wake()
        results: list[JobRecord | KeyConflict | Unavailable] = []
        for job, one in zip(new, found, strict=True):
            try:
                results.append(require_accepted(one, job))
            except (KeyConflict, Unavailable) as error:
                results.append(error)
        return results

    def _drop(self, found: Sequence[JobRecord | Rejection] | None, new: Sequence[NewJob]) -> None:
        """Delete the jobs of a client that disconnected before it knew their ids, except for those with keys.

        `found` is None if none was stored.
        """
        if found is None:
            return
        self._jobs.wake()
        gone = [
            record.id
            for record, job in zip(found, new, strict=True)
            if isinstance(record, JobRecord) and not job.key
        ]
        self._delete(gone)

    async def page(self, wanted: JobFilter, after: Cursor, number: int) -> Page:
        """Return a page of jobs; it is shorter than `number` if that took too many steps."""
        jobs: list[JobSummary] = []
        cursor: Cursor | None = after
        for _step in range(STEPS_MAX):
            page = await self._step(wanted, cursor or START, number - len(jobs))
            jobs.extend(page.jobs)
            cursor = page.next
            if cursor is None or len(jobs) >= number:
                break
        return Page(jobs, cursor)

    async def delete(self, wanted: JobFilter) -> int:
        """Delete all these jobs, pending ones included, and return how many; later ones stay.

        This continues if the client disconnects.
        """
        return await shielded(Deferred.fromCoroutine(self._delete_all(wanted)))

    async def _delete_all(self, wanted: JobFilter) -> int:
        number = 0
        cursor = START
        while True:
            page = await self._step(wanted, cursor, DELETE_BATCH)
            in_memory = frozenset(self._jobs.pending())
            await self._delete([job.id for job in page.jobs])
            self._jobs.report_deleted(job for job in page.jobs if not job.verdict and job.id not in in_memory)
            number += len(page.jobs)
            if page.next is None:
                return number
            cursor = page.next

    def _step(self, wanted: JobFilter, after: Cursor, number: int) -> Deferred[Page]:
        now = self._jobs.now()
        page = self._listing.run(
            self._store.do_in, Lane.LOOKUPS, lambda database: database.list_page(wanted, after, number, now)
        )
        return shielded(page.addErrback(unavailable))

    def _delete(self, jobs: Sequence[str]) -> Deferred[None]:
        now = self._jobs.now()
        deleted = self._do(lambda database: database.delete_all(jobs, now))
        return deleted.addCallback(lambda _done: self._jobs.deleted(jobs))

    def _do(self, work: Callable[[JobStore], T]) -> Deferred[T]:
        return self._lock.run(self._store.do, work).addErrback(unavailable)
