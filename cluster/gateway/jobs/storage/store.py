"""The interface of a database of jobs. `sqlite` is the one in the gateway's state directory.

All methods block. They are called in one thread beside the reactor (`thread.StoreThread`), many of them in
one transaction. What can go wrong for one job alone is a value that is returned; an exception undoes the
whole transaction.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from enum import Enum
from typing import Protocol

from cluster.gateway.jobs.storage.callbacks import DueCallbacks
from cluster.gateway.jobs.storage.listing import Cursor, JobFilter, Page
from cluster.gateway.jobs.storage.records import (
    CallbackState,
    ClaimedJob,
    JobRecord,
    NewJob,
    Rejection,
    StoredResult,
    Totals,
)


class JobStore(Protocol):
    """A database of jobs; the times are seconds since 1970.

    Attributes:
        life: how often the database was opened before; the numbers of events depend on it.
    """

    generation: int

    def totals(self) -> Totals:
        """Return how many jobs there are. This method does not block, and any thread may call it."""

    def transaction(self) -> AbstractContextManager[None]:
        """Make everything in the body of the `with` statement durable at its end, or nothing.

        Raises:
            StorageError: that was not possible; the text says which file it is about and what to do.
        """

    def add(self, job: NewJob, now: float, ahead_max: float, *, at_once: bool) -> JobRecord | Rejection:
        """Add a job, or return the one that its key stands for.

        Args:
            job: the job.
            now: the time.
            ahead_max: how many others may go before it at most.
            at_once: the job is given to the core at once: `take` does not return it, and `refuse` may delete
                it, until the same job is added again without this.
        """

    def claim(self, number: int, size: int, most: Mapping[str, int]) -> list[ClaimedJob]:
        """Return the next jobs to run; tenants take turns. They are not returned again before `requeue`.

        Args:
            number: how many jobs to return at most.
            size: how many bytes to return at most; the first job is returned whatever its size.
            most: how many jobs of a kind (`NewJob.needs`) to return, where that is less.
        """

    def requeue(self, job: str, behind: int) -> None:
        """Let a job wait again, with up to `behind` other jobs of each tenant before it."""

    def refuse(self, job: str) -> bool:
        """Forget a job that was added `at_once` and return True, or let it wait if it was accepted since."""

    def end(self, job: str, ending: StoredResult, now: float) -> bool:
        """Keep a job's outcome; return whether the job was still there and had none."""

    def find(self, job: str, now: float, *, whole: bool = False) -> JobRecord | None:
        """Return the job with that id, unless it was deleted or its time is over.

        A job larger than `records.LARGE` is `whole` only on request.
        """

    def delete(self, job: str, now: float) -> None:
        """Delete a job for its client; its key goes on standing for a deleted job."""

    def forget(self, job: str) -> None:
        """Delete a job and its key, as if the job had never been sent."""

    def purge_expired(self, now: float) -> int:
        """Delete some of the jobs whose time is over; return how many."""

    def put_file(self, tenant: str, sha256: str, data: bytes, now: float) -> bool | None:
        """Keep an uploaded file; return whether it is new, or None if the tenant has no room for it."""

    def file_sizes(self, tenant: str, hashes: Iterable[str], now: float) -> Mapping[str, int]:
        """Return the bytes of those files that the tenant has, and note that they are used."""

    def read_files(self, hashes: Sequence[str]) -> Sequence[bytes]:
        """Return the bytes of uploaded files, whoever has them.

        Raises:
            StorageError: one of them is not there.
        """

    def purge_files(self, now: float) -> int:
        """Delete some of the files that were not used for a week; return how many."""

    def scrub(self) -> None:
        """Let the disk hold nothing of the jobs that were deleted, from the end of this transaction on."""

    def list_page(self, wanted: JobFilter, after: Cursor, number: int, now: float) -> Page:
        """Return up to `number` jobs behind `after`, the newest first; see `listing.page_of`."""

    def claim_callbacks(self, number: int, now: float, hold_s: float) -> DueCallbacks:
        """Return up to `number` call-backs that are due now, and let them be due again in `hold_s`."""

    def record_callback(
        self, job: str, state: CallbackState, now: float, again_s: float | None = None
    ) -> None:
        """Set how far a job's call-back is; it is tried again in `again_s` seconds, if at all."""

    def close(self) -> None:
        """Close the database."""


class Ownership(Enum):
    """Where a job is, as seen by one of several gateways."""

    LOCAL = "here"
    """This gateway gave it to the core."""
    ELSEWHERE = "elsewhere"
    """The job waits, or another gateway gave it to the core."""
    ENDED = "over"
    """The job has ended, or is gone."""


class Shared(JobStore, Protocol):
    """A database that several gateways share.

    A gateway has a lease on the jobs that it got from `take`, or added `at_once`. Once another gateway has
    ended that lease, `requeue`, `refuse` and `end` of the first one change nothing.
    """

    def renew(self) -> None:
        """Renew this gateway's lease, and end those that were not renewed in time."""

    def interrupt(self) -> None:
        """Let the present transaction fail, as the server does not answer; any thread may call this."""

    def look(self, jobs: Sequence[str]) -> Mapping[str, Ownership]:
        """Return where these jobs are."""
