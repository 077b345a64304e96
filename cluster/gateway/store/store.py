"""The job store: queueing, quotas and retention, in SQL that runs on either engine.

Each job has a number, its turn, and the lowest runs next. A tenant's turns are `STEP / share` apart, and
start at the turn of the job that was claimed last. So tenants are served in proportion to their shares,
however many jobs one of them has, and the order survives a restart (start-time fair queuing).

All methods block. They run in one thread (`thread.StoreThread`), many in one transaction. A problem of a
single job is a return value; an exception rolls back the transaction. `now` is the gateway's Unix time.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import NamedTuple

import attrs

from cluster.core.shared.sizes import OVERHEAD
from cluster.errors import StorageError
from cluster.gateway.store import callbacks, listing, uploads
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.records import (
    LARGE,
    CallbackState,
    ClaimedJob,
    JobRecord,
    JobSpec,
    NewJob,
    Rejection,
    StoredResult,
    Totals,
    pack,
    pack_spec,
    size_of,
    unpack,
    unpack_spec,
)
from cluster.limits import MIB

STEP = 1_000_000
"""Distance between the turns of a tenant with a share of one."""

PURGE_MAX = 100
"""Expired jobs or files that one call deletes: other work waits meanwhile."""
PURGE_BYTES = 8 * MIB
"""Bytes of a tenant's data that one call deletes: SQLite overwrites them."""

_NEXT_VICTIM = "ended IS NOT NULL AND tenant = ? AND (ended, seq) > (?, ?) ORDER BY ended, seq LIMIT 1"


class _Row(NamedTuple):
    """A row of the table `jobs`, without the columns that only queries need."""

    seq: int
    id: str
    tenant: str
    key: str | None
    digest: str
    needs: str
    size: int
    created: float
    ended: float | None
    accepted: int
    deleted: int
    label: str


class JobStore:
    """Jobs, their results and callbacks, and uploads.

    Invariants: at most `jobs_max` jobs of `jobs_bytes` in total; the engine's `usage` matches the table.
    """

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self._execute = engine.execute
        self._usage = engine.usage
        self._retention_s = engine.settings.jobs_s
        self._purged_at: float | None = None
        """The time for which this transaction has purged all expired jobs."""

    def totals(self) -> Totals:
        """Return the job counts. Thread-safe, and does not block."""
        count, size = self._usage.stored
        pending = self._usage.pending[0].held
        return Totals(pending, max(0, count.held - pending), size.held)

    def transaction(self) -> AbstractContextManager[None]:
        """See `Engine.transaction`."""
        self._purged_at = None
        return self.engine.transaction()

    def validate(self) -> None:
        """Assert the invariants of the class."""
        with self.transaction():
            self._usage.recount(self._execute)
            assert not self._usage.changed  # noqa: S101
        assert all(quota.held <= quota.capacity for quota in self._usage.stored)  # noqa: S101

    # --- jobs -----------------------------------------------------------------------------------------

    def add(self, job: NewJob, now: float, ahead_max: float, *, at_once: bool) -> JobRecord | Rejection:
        """Add a job unless more than `ahead_max` would run before it, or return the job that has its key.

        `at_once` adds it as already claimed, and `refuse` may delete it, until it is added again without.
        """
        self.purge_expired(now)
        if job.key and (row := self._row("key", job.key)) is not None:
            if not self._is_expired(row, now):
                if not at_once and row.ended is None and job.is_retry_of(row.digest):
                    self._execute("UPDATE jobs SET accepted = 1 WHERE seq = ?", (row.seq,))
                return self._load_record(row, whole=row.size <= LARGE)
            self._drop(row)
        size = job.size
        ahead = 0 if at_once else self._estimate_ahead(job, ahead_max)
        if ahead > ahead_max:
            return Rejection(self._usage.stored[0].held, ahead)
        if not self._evict_for(job.tenant, 1, size):
            return Rejection(self._usage.stored[0].held)
        last = self._execute(
            "SELECT turn FROM jobs WHERE ended IS NULL AND tenant = ? ORDER BY turn DESC LIMIT 1",
            (job.tenant,),
        ).fetchone()
        turn = max(self._usage.clock, 0 if last is None else last[0] + STEP // job.share)
        identity = job.id, job.tenant, job.share, job.key or None, job.digest
        self._execute(
            "INSERT INTO jobs (id, tenant, share, key, digest, needs, turn, size, created, accepted, label)"
            " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
            (*identity, job.needs, turn, size, job.created, int(not at_once), job.label),
        )
        (seq,) = self._execute("SELECT seq FROM jobs WHERE id = ?", (job.id,)).fetchone()
        self._execute("INSERT INTO orders VALUES (?, ?)", (seq, pack_spec(job.spec)))
        uploads.pin(self._execute, seq, (upload.sha256 for upload in job.spec.program.uploads))
        if job.note:
            self._execute("INSERT INTO notes VALUES (?, ?)", (seq, job.note))
        if job.callback:
            callbacks.add(self._execute, seq, job.callback, job.callback_method)
        self._update_usage(job.tenant, 1, size, job.needs)
        record = JobRecord(
            id=job.id,
            tenant=job.tenant,
            digest=job.digest,
            created=job.created,
            size=size,
            note=job.note,
            accepted=not at_once,
            new=True,
            label=job.label,
            callback_state=CallbackState.PENDING if job.callback else None,
        )
        if not at_once:
            return record
        self.engine.acquire(seq)
        return attrs.evolve(record, lease=self.engine.lease_of(seq))

    def claim(self, number: int, size: int, kind_max: Mapping[str, int]) -> list[ClaimedJob]:
        """Return the next jobs to run; they are not returned again before `requeue`.

        Args:
            number: the maximum number of jobs.
            size: their maximum bytes; the first job is returned whatever its size.
            kind_max: lower maxima for some kinds of jobs (`NewJob.needs`).
        """
        heads: list[tuple[int, int, int]] = []
        for kind, count in self._usage.kinds.items():
            if (limit := min(number, count, kind_max.get(kind, number))) > 0:
                heads += self._execute(
                    "SELECT turn, seq, size FROM jobs WHERE ended IS NULL AND needs = ?"
                    " AND NOT EXISTS (SELECT 1 FROM sent WHERE job = seq) ORDER BY turn, seq LIMIT ?",
                    (kind, limit),
                )
        claimed: list[ClaimedJob] = []
        for turn, seq, job_size in sorted(heads)[:number]:
            size -= job_size
            if claimed and size < 0:
                break
            self.engine.acquire(seq)
            self._usage.clock = max(self._usage.clock, turn)
            (row,) = self._select("seq = ?", seq)
            claimed.append(ClaimedJob(self._load_record(row, whole=True), row.needs, self._load_spec(seq)))
        return claimed

    def requeue(self, job: str, behind: int) -> None:
        """Return a claimed job to the queue, behind up to `behind` jobs of each tenant."""
        if (row := self._row("id", job)) is not None and self.engine.owns(row.seq):
            turn = self._usage.clock + behind * STEP
            self._execute("DELETE FROM sent WHERE job = ?", (row.seq,))
            self._execute("UPDATE jobs SET turn = ? WHERE seq = ? AND turn < ?", (turn, row.seq, turn))

    def refuse(self, job: str) -> bool:
        """Delete a job that was added `at_once` and return True, or requeue it if it was accepted since."""
        row = self._row("id", job)
        if row is None:
            return True
        if row.accepted or not self.engine.owns(row.seq):
            self.requeue(job, 0)
            return False
        self._drop(row)
        return True

    def end(self, job: str, result: StoredResult, now: float) -> bool:
        """Store a job's result; return False unless the job is pending and this gateway owns it."""
        row = self._row("id", job)
        if row is None or row.ended is not None or not self.engine.owns(row.seq):
            return False
        (extra_bytes,) = self._execute(
            "SELECT coalesce((SELECT length(data) FROM notes WHERE job = ?), 0)"
            " + coalesce((SELECT length(url) FROM calls WHERE job = ?), 0)",
            (row.seq, row.seq),
        ).fetchone()
        self._mark_ended(
            row, size_of(result, extra_bytes + len(row.label)), now, result.outcome.verdict.value
        )
        self._execute("INSERT INTO endings VALUES (?, ?)", (row.seq, pack(result)))
        self._execute("UPDATE calls SET due = ? WHERE job = ?", (self.engine.now(now), row.seq))
        self._execute("UPDATE progress SET clock = ?", (self._usage.clock,))
        self._evict_for(row.tenant, 0, 0)
        self.purge_expired(now)
        return True

    def find(self, job: str, now: float, *, whole: bool = False) -> JobRecord | None:
        """Return a job unless it is deleted or expired. One above `LARGE` is `whole` only on request."""
        row = self._row("id", job) if job.isprintable() else None  # PostgreSQL refuses NUL in text
        if row is None or row.deleted or self._is_expired(row, now):
            return None
        return self._load_record(row, whole=whole or row.size <= LARGE)

    def delete(self, job: str, now: float) -> None:
        """Delete a job; one with an idempotency key leaves a tombstone."""
        row = self._row("id", job)
        if row is None:
            return
        if row.key is None:
            self._drop(row)
            return
        if row.ended is None:
            self._mark_ended(row, OVERHEAD, now, "")
        else:
            self._update_usage(row.tenant, 0, OVERHEAD - row.size)
        self._execute("UPDATE jobs SET deleted = 1, size = ?, label = '' WHERE seq = ?", (OVERHEAD, row.seq))
        for table in ("endings", "notes", "calls"):
            self._execute(f"DELETE FROM {table} WHERE job = ?", (row.seq,))  # noqa: S608 (constant names)

    def purge_expired(self, now: float) -> int:
        """Delete up to `PURGE_MAX` expired jobs; return how many."""
        now = self.engine.now(now)
        if now == self._purged_at:
            return 0
        rows = self._select(
            "ended IS NOT NULL AND ended <= ? ORDER BY ended LIMIT ?", now - self._retention_s, PURGE_MAX
        )
        for row in rows:
            self._drop(row)
        self._purged_at = now if len(rows) < PURGE_MAX else None
        return len(rows)

    def purge_tenant(self, tenant: str) -> Counter[str]:
        """Delete a batch of a tenant's jobs, pending ones first, then its uploads.

        Return their numbers. No tombstone stays. Callbacks are deleted with their jobs.
        """
        rows = self._select("ended IS NULL AND tenant = ? LIMIT ?", tenant, PURGE_MAX)
        rows = rows or self._select("tenant = ? LIMIT ?", tenant, PURGE_MAX)
        files = "SELECT id, size FROM files WHERE tenant = ? LIMIT ?"
        deleted: Counter[str] = Counter()
        size = 0
        for row in rows:
            deleted["jobs"] += 1
            if callbacks.read_state(self._execute, row.seq) is CallbackState.PENDING:
                deleted["callbacks"] += 1
            self._drop(row)
            if (size := size + row.size) > PURGE_BYTES:
                break
        for file, file_size in () if rows else self._execute(files, (tenant, PURGE_MAX)).fetchall():
            deleted["uploads"] += 1
            self._execute("DELETE FROM files WHERE id = ?", (file,))
            if (size := size + file_size) > PURGE_BYTES:
                break
        return deleted

    def list_page(
        self, wanted: listing.JobFilter, after: listing.Cursor, number: int, now: float
    ) -> listing.Page:
        """See `listing.read_page`."""
        expired = self.engine.now(now) - self._retention_s
        return listing.read_page(self._execute, wanted, after, number, expired)

    # --- uploads and callbacks ------------------------------------------------------------------------

    def put_file(self, tenant: str, sha256: str, data: bytes, now: float) -> bool | None:
        """See `uploads.put`."""
        bytes_max = self.engine.settings.uploads_bytes
        return uploads.put(self._execute, tenant, sha256, data, self.engine.now(now), bytes_max=bytes_max)

    def measure_files(self, tenant: str) -> tuple[int, int, int]:
        """See `uploads.measure`."""
        return uploads.measure(self._execute, tenant, self.engine.settings.uploads_bytes)

    def list_files(self, tenant: str) -> Sequence[str]:
        """See `uploads.list_hashes`."""
        return uploads.list_hashes(self._execute, tenant)

    def delete_files(
        self, tenant: str, hashes: Iterable[str], in_use: frozenset[str]
    ) -> Mapping[str, int | None]:
        """See `uploads.delete`."""
        self.engine.scrub()
        return uploads.delete(self._execute, tenant, hashes, in_use)

    def file_sizes(self, tenant: str, hashes: Iterable[str], now: float) -> Mapping[str, int]:
        """See `uploads.touch`."""
        return uploads.touch(self._execute, tenant, hashes, self.engine.now(now))

    def read_files(self, hashes: Sequence[str]) -> Sequence[bytes | None]:
        """See `uploads.read`."""
        return [uploads.read(self._execute, sha256) for sha256 in hashes]

    def purge_files(self, now: float) -> int:
        """See `uploads.purge_expired`."""
        return uploads.purge_expired(self._execute, self.engine.now(now), PURGE_MAX)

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

    def _select(self, condition: str, *values: object) -> list[_Row]:
        statement = f"SELECT {', '.join(_Row._fields)} FROM jobs WHERE {condition}"  # noqa: S608 (constants)
        return [_Row._make(row) for row in self._execute(statement, values)]

    def _row(self, column: str, value: str) -> _Row | None:
        return next(iter(self._select(f"{column} = ?", value)), None)

    def _is_expired(self, row: _Row, now: float) -> bool:
        return row.ended is not None and row.ended + self._retention_s <= self.engine.now(now)

    def _load_record(self, row: _Row, *, whole: bool) -> JobRecord:
        note = (whole and self._load_blob("notes", row.seq)) or b""
        stored = self._load_blob("endings", row.seq) if whole and row.ended is not None else None
        return JobRecord(
            id=row.id,
            tenant=row.tenant,
            digest=row.digest,
            created=row.created,
            size=row.size,
            note=note,
            accepted=bool(row.accepted),
            deleted=bool(row.deleted),
            ended=row.ended,
            result=None if stored is None else unpack(stored, StoredResult),
            whole=whole,
            label=row.label,
            callback_state=callbacks.read_state(self._execute, row.seq),
            lease=self.engine.lease_of(row.seq),
        )

    def _load_spec(self, seq: int) -> JobSpec | None:
        data = self._load_blob("orders", seq)
        try:
            return unpack_spec(data or b"")
        except StorageError:
            return None

    def _load_blob(self, table: str, seq: int) -> bytes | None:
        found = self._execute(f"SELECT data FROM {table} WHERE job = ?", (seq,)).fetchone()  # noqa: S608
        return None if found is None else found[0]

    def _mark_ended(self, row: _Row, size: int, now: float, verdict: str) -> None:
        """End a pending job, and delete its program."""
        values = self.engine.now(now), verdict, size, row.seq
        self._execute("UPDATE jobs SET ended = ?, verdict = ?, size = ? WHERE seq = ?", values)
        self._execute("DELETE FROM orders WHERE job = ?", (row.seq,))
        self._execute("DELETE FROM sent WHERE job = ?", (row.seq,))
        self._update_usage(row.tenant, -1, -row.size, row.needs)
        self._update_usage(row.tenant, 1, size)

    def _drop(self, row: _Row) -> None:
        if row.ended is None:
            self._execute("DELETE FROM sent WHERE job = ?", (row.seq,))
        self._execute("DELETE FROM jobs WHERE seq = ?", (row.seq,))
        self._update_usage(row.tenant, -1, -row.size, row.needs if row.ended is None else None)

    # --- capacity -------------------------------------------------------------------------------------

    def _update_usage(self, tenant: str, number: int, size: int, pending_kind: str | None = None) -> None:
        self._usage.add(("jobs", tenant), number, size)
        if pending_kind is not None:
            self._usage.add(("pending", tenant), number, size)
            self._usage.add(("kind", pending_kind), number)

    def _estimate_ahead(self, job: NewJob, ahead_max: float) -> float:
        """Return how many jobs run before a new one; an upper bound, unless that exceeds `ahead_max`."""
        pending = self._usage.pending[0]
        if pending.held <= ahead_max:
            return pending.held
        own = pending.get_held(job.tenant)
        turns = own // job.share + 1
        return own + sum(min(count, turns) for other, count in pending.holders.items() if other != job.tenant)

    def _evict_for(self, tenant: str, number: int, size: int) -> bool:
        """Evict ended jobs until `number` more jobs and `size` more bytes of this tenant fit.

        The tenant that uses most loses its oldest results, but never to one that would then use more.
        If that does not free enough, evict none and return False.
        """
        wanted = zip(self._usage.pending, (number, size), strict=True)
        if any(more and not quota.admits(tenant, more) for quota, more in wanted):
            return False
        victims: list[_Row] = []
        latest: dict[str, tuple[float | None, int]] = {}
        weights: list[Callable[[_Row], int]] = [lambda _row: 1, lambda row: row.size]
        for quota, more, weigh in zip(self._usage.stored, (number, size), weights, strict=True):
            if (excess := quota.held + more - quota.capacity - sum(map(weigh, victims))) <= 0:
                continue
            used = Counter(quota.holders)
            used[tenant] += more
            for row in victims:
                used[row.tenant] -= weigh(row)
            candidates = list(used)
            while excess > 0:
                largest = max(candidates, key=used.__getitem__, default=None)
                if largest is None or used[largest] < used[tenant]:
                    return False
                if not (rows := self._select(_NEXT_VICTIM, largest, *latest.get(largest, (-1.0, 0)))):
                    candidates.remove(largest)
                for row in rows:
                    victims.append(row)
                    latest[largest] = row.ended, row.seq
                    used[largest] -= weigh(row)
                    excess -= weigh(row)
        for row in victims:
            self._drop(row)
        return True
