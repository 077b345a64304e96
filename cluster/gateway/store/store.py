"""The job store: queueing, quotas and retention, in SQL that runs on either engine.

All methods block. They run in a lane's thread (`lanes`), many in one transaction. A problem of a single job
is a return value; an exception rolls back the transaction. `now` is the gateway's Unix time. A method that
takes a sequence needs a fixed number of round trips.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from typing import NamedTuple

from cluster.core.shared.sizes import OVERHEAD
from cluster.gateway.store import admission, callbacks, claims, job_rows, listing, retention
from cluster.gateway.store.engine import Engine, Topic
from cluster.gateway.store.eviction import Evictor
from cluster.gateway.store.job_rows import ANY_SIZE, JobRow
from cluster.gateway.store.records import (
    LARGE,
    Addition,
    CallbackState,
    Ending,
    JobRecord,
    Lookup,
    Rejection,
    Totals,
    abbreviate_id,
    pack,
    size_of,
)
from cluster.gateway.store.statements import Rows
from cluster.gateway.store.uploads import UploadTables


class _EndedJob(NamedTuple):
    """A pending job's row, and its new values."""

    row: JobRow
    now: float
    verdict: str
    size: int


class JobStore(UploadTables):
    """Jobs, their results and callbacks, and uploads.

    Invariants: at most `jobs_max` jobs of `jobs_bytes` in total; the engine's `usage` matches the table.
    """

    def __init__(self, engine: Engine) -> None:
        super().__init__(engine)
        self._usage = engine.usage
        self._retention_s = engine.settings.jobs_s

    def totals(self) -> Totals:
        """Return the job counts. Thread-safe, and does not block."""
        stored = self._usage.stored
        pending = self._usage.pending.jobs.held
        return Totals(pending, max(0, stored.jobs.held - pending), stored.bytes.held)

    def transaction(self) -> AbstractContextManager[None]:
        """See `Engine.transaction`."""
        return self.engine.transaction()

    def validate(self) -> None:
        """Assert the invariants of the class."""
        with self.transaction():
            self.engine.fetch()
            self._usage.recount(self._execute)
            assert not self._usage.changed  # noqa: S101
        assert all(quota.held <= quota.capacity for quota in self._usage.stored)  # noqa: S101

    # --- jobs -----------------------------------------------------------------------------------------

    def add_all(self, additions: Sequence[Addition]) -> list[JobRecord | Rejection]:
        """See `admission.add_jobs`."""
        return admission.add_jobs(self.engine, additions)

    def claim(
        self,
        number: int,
        size: int,
        kind_max: Mapping[str, int],
        rooms: Mapping[str, claims.Room] | None = None,
    ) -> claims.ClaimedJobs:
        """See `claims.claim_jobs`."""
        return claims.claim_jobs(self.engine, number, size, kind_max, rooms or {})

    def requeue(self, job: str, behind: int) -> None:
        """Return a claimed job to the queue, behind up to `behind` jobs of each tenant."""
        if (row := self._find_row(job)) is not None:
            self._requeue(row, behind)

    def refuse(self, job: str) -> bool:
        """Delete a job that was added `at_once` and return True, or requeue it if it was accepted since."""
        row = self._find_row(job)
        if row is None:
            return True
        if row.accepted or not self.engine.owns(row.owner):
            self._requeue(row, 0)
            return False
        job_rows.drop(self.engine, [row])
        self._notify_ended([row])
        return True

    def end_all(self, endings: Sequence[Ending]) -> list[bool]:
        """Store results; return False for each job that is not pending, or that this gateway does not own."""
        engine = self.engine
        query = job_rows.build_query(engine, "id IN ?", [ending.job for ending in endings])
        (found,) = retention.fetch_after_purge(engine, max(ending.now for ending in endings), [query])
        running = {
            row.id: row for row in job_rows.parse(found) if row.ended is None and engine.owns(row.owner)
        }
        is_stored = []
        ended = []
        results = []
        for ending in endings:
            row = running.pop(ending.job, None)
            is_stored.append(row is not None)
            if row is not None:
                size = size_of(ending.result, row.extra_bytes + len(row.label))
                ended.append(
                    _EndedJob(row, engine.now(ending.now), ending.result.outcome.verdict.value, size)
                )
                results.append((row.seq, pack(ending.result)))
        self._mark_ended(ended)
        self._execute("INSERT INTO endings SELECT * FROM given", Rows("job INTEGER, data BLOB", results))
        callbacks.schedule(self._execute, {job.row.seq: job.now for job in ended if job.row.callback_state})
        evictor = Evictor(engine, len(ended))
        for tenant in dict.fromkeys(job.row.tenant for job in ended):
            evictor.make_room(tenant, 0, 0)
        evictor.flush()
        return is_stored

    def find_all(self, lookups: Sequence[Lookup], *, whole: bool = False) -> list[JobRecord | None]:
        """Return each job unless it is deleted or expired. One above `LARGE` is `whole` only on request."""
        ids = [lookup.job for lookup in lookups if lookup.job.isprintable()]  # PostgreSQL refuses NUL in text
        rows = job_rows.select(self.engine, "id IN ?", ids, whole_bytes=ANY_SIZE if whole else LARGE)
        by_id = {row.id: row for row in rows if not row.deleted}
        records: list[JobRecord | None] = []
        for lookup in lookups:
            row = by_id.get(lookup.job)
            if row is None or job_rows.is_expired(self.engine, row.ended, lookup.now):
                records.append(None)
            else:
                records.append(row.to_record())
        return records

    def find(self, job: str, now: float, *, whole: bool = False) -> JobRecord | None:
        """Return one job; see `find_all`."""
        (record,) = self.find_all([Lookup(job, now)], whole=whole)
        return record

    def delete_all(self, jobs: Sequence[str], now: float) -> None:
        """Delete jobs; each with an idempotency key leaves a tombstone."""
        rows = job_rows.select(self.engine, "id IN ?", list(jobs))
        without_key = [row for row in rows if row.key is None]
        job_rows.drop(self.engine, without_key)
        self._notify_ended(without_key)
        if with_key := [row for row in rows if row.key is not None]:
            self._leave_tombstones(with_key, self.engine.now(now))

    def purge_expired(self, now: float) -> int:
        """See `retention.purge_expired`."""
        return retention.purge_expired(self.engine, now)

    def purge_tenant(self, tenant: str) -> Counter[str]:
        """See `retention.purge_tenant`."""
        return retention.purge_tenant(self.engine, tenant)

    def list_page(
        self, wanted: listing.JobFilter, after: listing.Cursor, number: int, now: float
    ) -> listing.Page:
        """See `listing.read_page`."""
        expired = self.engine.now(now) - self._retention_s
        return listing.read_page(self._execute, wanted, after, number, expired)

    # --- callbacks ------------------------------------------------------------------------------------

    def claim_callbacks(self, number: int, now: float, hold_s: float) -> callbacks.DueCallbacks:
        """See `callbacks.claim`."""
        return callbacks.claim(self._execute, number, self.engine.now(now), hold_s)

    def record_callback(
        self, job: str, state: CallbackState, now: float, retry_s: float | None = None
    ) -> None:
        """Record a delivery attempt; the next is due in `retry_s` seconds, if at all."""
        callbacks.record(
            self._execute, job, state, None if retry_s is None else self.engine.now(now) + retry_s
        )

    # --- rows -----------------------------------------------------------------------------------------

    def _find_row(self, job: str) -> JobRow | None:
        return next(iter(job_rows.select(self.engine, "id = ?", job)), None)

    def _requeue(self, row: JobRow, behind: int) -> None:
        if not self.engine.owns(row.owner):
            return
        turn = self._usage.clock + behind * admission.STEP
        self._execute("DELETE FROM sent WHERE job = ?", (row.seq,))
        self._execute("UPDATE jobs SET turn = ? WHERE seq = ? AND turn < ?", (turn, row.seq, turn))
        self.engine.notify(Topic.QUEUED)

    def _mark_ended(self, jobs: Sequence[_EndedJob]) -> None:
        """End pending jobs, and delete their programs."""
        if not jobs:
            return
        for job in jobs:  # a join with `Rows` scans the table if its plan dates from an empty store
            values = (job.now, job.verdict, job.size, job.row.seq)
            self._execute("UPDATE jobs SET ended = ?, verdict = ?, size = ? WHERE seq = ?", values)
        numbers = [job.row.seq for job in jobs]
        self._execute("DELETE FROM orders WHERE job IN ?", (numbers,))
        self._execute("DELETE FROM sent WHERE job IN ?", (numbers,))
        if not self.engine.is_shared:  # a shared engine stores the clock with each commit
            self._execute("UPDATE progress SET clock = ?", (self._usage.clock,))
        for job in jobs:
            job_rows.release_usage(self._usage, job.row)
            self._usage.count_jobs(job.row.tenant, 1, job.size)
        self._notify_ended([job.row for job in jobs])

    def _leave_tombstones(self, rows: Sequence[JobRow], now: float) -> None:
        self._mark_ended([_EndedJob(row, now, "", OVERHEAD) for row in rows if row.ended is None])
        for row in rows:
            if row.ended is not None:
                self._usage.count_jobs(row.tenant, 0, OVERHEAD - row.size)
        numbers = [row.seq for row in rows]
        self._execute("UPDATE jobs SET deleted = 1, size = ?, label = '' WHERE seq IN ?", (OVERHEAD, numbers))
        for table in ("endings", "notes", "calls"):
            self._execute(f"DELETE FROM {table} WHERE job IN ?", (numbers,))  # noqa: S608 (constant names)

    def _notify_ended(self, rows: Sequence[JobRow]) -> None:
        if pending := [abbreviate_id(row.id) for row in rows if row.ended is None]:
            self.engine.notify(Topic.ENDED, pending)
