"""A database of jobs in one SQLite file.

Each job has a number, its turn, and the lowest is next. The turns of a tenant's jobs are `STEP / share`
apart, and the first of them is that of the job that was sent last. So tenants take turns by their shares,
however many jobs one of them has, and the order survives a restart (start-time fair queueing).
"""

from __future__ import annotations

import os
import sqlite3
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from cluster.config import GatewaySettings
from cluster.core.shared.quota import Quota
from cluster.core.shared.sizes import OVERHEAD
from cluster.errors import StorageError
from cluster.gateway.jobs.storage import callbacks, uploads
from cluster.gateway.jobs.storage.callbacks import DueCallbacks
from cluster.gateway.jobs.storage.listing import Cursor, JobFilter, Page, page_of
from cluster.gateway.jobs.storage.records import (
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
    size_of,
    unpack,
)
from cluster.gateway.jobs.storage.schema import APPLICATION, FORMAT, MIGRATIONS

FILE = "jobs.sqlite"
FILE_MODE = 0o600

STEP = 1_000_000
"""Distance of the turns of two jobs of a tenant with a share of one."""

PURGE_MAX = 100
"""Jobs whose time is over that one call deletes: other work of the thread waits meanwhile."""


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


_COLUMNS = ", ".join(_Row._fields)

_WRITABLE = "make the file and its directory writable for the user that runs javacluster"
_DAMAGED = "the file is damaged: restore it, or move it away, and with it the jobs that it holds"
_REMEDIES = (
    ("full", "free some space on its disk"),
    ("no space", "free some space on its disk"),
    ("readonly", _WRITABLE),
    ("read-only", _WRITABLE),
    ("unable to open", _WRITABLE),
    ("permission", _WRITABLE),
    ("locked", "another program uses the file: stop that one"),
    ("disk i/o", "check its disk, and the space that is left"),
    ("malformed", _DAMAGED),
    ("not a database", _DAMAGED),
)
"""Remedies for errors, by a word of SQLite's message."""


class SqliteJobs:
    """The jobs of one gateway; see `database.JobStore`.

    Invariants: at most `jobs_max` jobs of `jobs_bytes` together; quotas and `_kinds` agree with the table.
    """

    def __init__(self, path: Path, settings: GatewaySettings) -> None:
        """Open the file, or make it; an older format becomes the present one.

        Raises:
            StorageError: the file is damaged, of a newer release, or can't be written.
        """
        self._path = path
        self._where = str(path)
        self._settings = settings
        self._count, self._bytes = Quota(settings.jobs_max), Quota(settings.jobs_bytes)
        """Number and bytes of all jobs, by tenant."""
        self._pending = Quota(settings.jobs_max), Quota(settings.jobs_bytes)
        """Number and bytes of the pending jobs, by tenant; these jobs can't be deleted to make room."""
        self._kinds: Counter[str] = Counter()
        """Number of pending jobs, by what they need."""
        self._changes: list[Callable[[], None]] = []
        """Undo what the present transaction changed in these numbers."""
        self._scrub = False
        with self._translate_errors():
            if str(path) != ":memory:":
                os.close(os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW, FILE_MODE))
            self._db = sqlite3.connect(path, isolation_level=None, check_same_thread=False, timeout=1.0)
            try:
                self.generation = self._open()
            except BaseException:
                self._db.close()
                raise
        self._where = path.name  # clients are told of later errors, without the place

    def _open(self) -> int:
        for pragma in (
            "journal_mode = WAL",
            "synchronous = FULL",
            "foreign_keys = ON",
            "secure_delete = ON",
            "temp_store = MEMORY",
            "trusted_schema = OFF",
        ):
            self._db.execute(f"PRAGMA {pragma}")
        self._migrate()
        for table in ("jobs", "orders"):  # the outcomes are checked when they are read: they are many
            found = self._db.execute(f"PRAGMA quick_check('{table}')").fetchone()[0]
            if found != "ok":
                raise sqlite3.DatabaseError(f"malformed: {found}")
        # The jobs that the core has are in a temporary table: after a restart all of them wait again.
        self._db.execute("CREATE TEMP TABLE sent (job INTEGER PRIMARY KEY)")
        with self.transaction():
            self._db.execute("UPDATE progress SET life = life + 1")
            life, self._clock = self._db.execute("SELECT life, clock FROM progress").fetchone()
        self._count_all()
        return int(life)

    def _migrate(self) -> None:
        known = self._db.execute("PRAGMA user_version").fetchone()[0]
        if known > FORMAT:
            raise StorageError(
                f"{self._path}: written by a newer release (format {known}, this one knows {FORMAT}): "
                "use that release, or move the file away, and with it the jobs that it holds"
            )
        for number, statements in enumerate(MIGRATIONS[known:], known + 1):
            with self.transaction():
                for statement in statements:
                    self._db.execute(statement)
                self._db.execute(f"PRAGMA user_version = {number}")
                self._db.execute(f"PRAGMA application_id = {APPLICATION}")

    def _count_all(self) -> None:
        """Count the jobs of each tenant, and the pending ones of each kind."""
        rows = self._db.execute(
            "SELECT tenant, ended IS NULL, count(*), sum(size) FROM jobs GROUP BY tenant, ended IS NULL"
        )
        for tenant, pending, number, size in rows:
            self._update_usage(tenant, number, size, pending=bool(pending))
        rows = self._db.execute("SELECT needs, count(*) FROM jobs WHERE ended IS NULL GROUP BY needs")
        for kind, number in rows:
            self._count_kind(kind, number)
        self._changes.clear()

    def _recount(self) -> None:
        """Take back the numbers of a transaction that failed."""
        changes, self._changes = self._changes, []
        for undo in reversed(changes):
            undo()

    def totals(self) -> Totals:
        """See `JobStore`."""
        pending = self._pending[0].held
        return Totals(pending, max(0, self._count.held - pending), self._bytes.held)

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """See `JobStore`."""
        with self._translate_errors():
            self._db.execute("BEGIN IMMEDIATE")
            try:
                yield
                self._db.execute("COMMIT")
            except BaseException:
                if self._db.in_transaction:
                    self._db.execute("ROLLBACK")
                self._recount()
                raise
            finally:
                self._changes.clear()
        if self._scrub:
            self._scrub = False
            with suppress(sqlite3.Error):  # the transaction is durable; the next minute has another try
                self._db.execute("PRAGMA wal_checkpoint(TRUNCATE)")

    @contextmanager
    def _translate_errors(self) -> Iterator[None]:
        """Turn an error of SQLite or of the system into one that says what to do."""
        try:
            yield
        except (sqlite3.Error, OSError) as error:
            text = getattr(error, "strerror", None) or str(error)
            remedies = (remedy for word, remedy in _REMEDIES if word in text.lower())
            remedy = next(remedies, "check the file and its disk")
            raise StorageError(f"{self._where}: {text}: {remedy}") from error

    # --- jobs -----------------------------------------------------------------------------------------

    def add(self, job: NewJob, now: float, ahead_max: float, *, at_once: bool) -> JobRecord | Rejection:
        """See `JobStore`."""
        self.purge_expired(now)
        if job.key and (row := self._row("key", job.key)) is not None:
            if not self._is_over(row, now):
                if not at_once and row.ended is None and row.digest == job.digest:
                    self._db.execute("UPDATE jobs SET accepted = 1 WHERE seq = ?", (row.seq,))
                return self._known(row, whole=row.size <= LARGE)
            self._drop(row)
        size = job.size
        ahead = 0 if at_once else self._ahead(job, ahead_max)
        if ahead > ahead_max:
            return Rejection(self._count.held, ahead)
        if not self._make_room(job.tenant, size, 1):
            return Rejection(self._count.held)
        last = self._db.execute(
            "SELECT turn FROM jobs WHERE ended IS NULL AND tenant = ? ORDER BY turn DESC LIMIT 1",
            (job.tenant,),
        ).fetchone()
        turn = self._clock if last is None else max(self._clock, last[0] + STEP // job.share)
        seq = self._db.execute(
            "INSERT INTO jobs (id, tenant, share, key, digest, needs, turn, size, created, accepted, label)"
            " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) RETURNING seq",
            (
                job.id,
                job.tenant,
                job.share,
                job.key or None,
                job.digest,
                job.needs,
                turn,
                size,
                job.created,
                int(not at_once),
                job.label,
            ),
        ).fetchone()[0]
        self._db.execute("INSERT INTO orders VALUES (?, ?)", (seq, pack(job.spec)))
        uploads.name(self._db.execute, seq, (upload.sha256 for upload in job.spec.program.uploads))
        if job.note:
            self._db.execute("INSERT INTO notes VALUES (?, ?)", (seq, job.note))
        if job.callback:
            callbacks.add(self._db.execute, seq, job.callback)
        if at_once:
            self._send(seq)
        self._update_usage(job.tenant, 1, size, pending=True)
        self._count_kind(job.needs, 1)
        return JobRecord(
            job.id,
            job.tenant,
            job.digest,
            job.created,
            size,
            job.note,
            accepted=not at_once,
            new=True,
            label=job.label,
            callback_state=CallbackState.PENDING if job.callback else None,
        )

    def claim(self, number: int, size: int, most: Mapping[str, int]) -> list[ClaimedJob]:
        """See `JobStore`."""
        heads: list[tuple[int, int, int, str]] = []
        for kind, count in self._kinds.items():
            wanted = min(number, count, most.get(kind, number))
            if wanted > 0:
                heads.extend(
                    self._db.execute(
                        "SELECT turn, seq, size, needs FROM jobs WHERE ended IS NULL AND needs = ?"
                        " AND NOT EXISTS (SELECT 1 FROM sent WHERE job = seq) ORDER BY turn, seq LIMIT ?",
                        (kind, wanted),
                    )
                )
        due: list[ClaimedJob] = []
        for turn, seq, its_size, kind in sorted(heads)[:number]:
            size -= its_size
            if due and size < 0:
                break
            self._send(seq)
            self._clock = max(self._clock, turn)
            row = self._row("seq", seq)
            assert row is not None  # noqa: S101 (for the type checker: its turn has just been read)
            due.append(ClaimedJob(self._known(row, whole=True), kind, self._order(seq)))
        return due

    def requeue(self, job: str, behind: int) -> None:
        """See `JobStore`."""
        if (row := self._row("id", job)) is not None:
            turn = self._clock + behind * STEP
            self._db.execute("DELETE FROM sent WHERE job = ?", (row.seq,))
            self._db.execute("UPDATE jobs SET turn = ? WHERE seq = ? AND turn < ?", (turn, row.seq, turn))

    def refuse(self, job: str) -> bool:
        """See `JobStore`."""
        row = self._row("id", job)
        if row is None:
            return True
        if row.accepted:
            self.requeue(job, 0)
            return False
        self._drop(row)
        return True

    def end(self, job: str, ending: StoredResult, now: float) -> bool:
        """See `JobStore`."""
        row = self._row("id", job)
        if row is None or row.ended is not None:
            return False
        size = size_of(ending, self._more_bytes(row.seq))
        self._end(row, size, now, ending.outcome.verdict.value)
        self._db.execute("INSERT INTO endings VALUES (?, ?)", (row.seq, pack(ending)))
        self._db.execute("UPDATE calls SET due = ? WHERE job = ?", (now, row.seq))
        self._db.execute("UPDATE progress SET clock = ?", (self._clock,))
        self._make_room(row.tenant, 0, 0)
        self.purge_expired(now)
        return True

    def find(self, job: str, now: float, *, whole: bool = False) -> JobRecord | None:
        """See `JobStore`."""
        row = self._row("id", job)
        if row is None or row.deleted or self._is_over(row, now):
            return None
        return self._known(row, whole=whole or row.size <= LARGE)

    def delete(self, job: str, now: float) -> None:
        """See `JobStore`."""
        row = self._row("id", job)
        if row is None:
            return
        if row.key is None:
            self._drop(row)
            return
        if row.ended is None:
            self._end(row, OVERHEAD, now, "")
        else:
            self._update_usage(row.tenant, 0, OVERHEAD - row.size, pending=False)
        self._db.execute(
            "UPDATE jobs SET deleted = 1, size = ?, label = '' WHERE seq = ?", (OVERHEAD, row.seq)
        )
        for table in ("endings", "notes", "calls"):
            self._db.execute(f"DELETE FROM {table} WHERE job = ?", (row.seq,))  # noqa: S608 (constant names)

    def forget(self, job: str) -> None:
        """See `JobStore`."""
        if (row := self._row("id", job)) is not None:
            self._drop(row)

    def purge_expired(self, now: float) -> int:
        """See `JobStore`."""
        rows = self._db.execute(
            f"SELECT {_COLUMNS} FROM jobs WHERE ended IS NOT NULL AND ended <= ?"  # noqa: S608 (constant names)
            " ORDER BY ended LIMIT ?",
            (now - self._settings.jobs_s, PURGE_MAX),
        ).fetchall()
        for row in rows:
            self._drop(_Row._make(row))
        return len(rows)

    def put_file(self, tenant: str, sha256: str, data: bytes, now: float) -> bool | None:
        """See `JobStore`."""
        return uploads.keep(self._db.execute, tenant, sha256, data, now)

    def file_sizes(self, tenant: str, hashes: Iterable[str], now: float) -> Mapping[str, int]:
        """See `JobStore`."""
        return uploads.sizes(self._db.execute, tenant, hashes, now)

    def read_files(self, hashes: Sequence[str]) -> Sequence[bytes]:
        """See `JobStore`."""
        return uploads.read(self._db.execute, hashes)

    def purge_files(self, now: float) -> int:
        """See `JobStore`."""
        return uploads.purge_expired(self._db.execute, now, PURGE_MAX)

    def scrub(self) -> None:
        """See `JobStore`.

        What is deleted is overwritten (`secure_delete`), but first in the log of writes, and the file itself
        gets it from there.
        """
        self._scrub = True

    def list_page(self, wanted: JobFilter, after: Cursor, number: int, now: float) -> Page:
        """See `JobStore`."""
        return page_of(self._db.execute, wanted, after, number, now - self._settings.jobs_s)

    def claim_callbacks(self, number: int, now: float, hold_s: float) -> DueCallbacks:
        """See `JobStore`."""
        return callbacks.claim(self._db.execute, number, now, hold_s)

    def record_callback(
        self, job: str, state: CallbackState, now: float, again_s: float | None = None
    ) -> None:
        """See `JobStore`."""
        callbacks.note(self._db.execute, job, state, None if again_s is None else now + again_s)

    def close(self) -> None:
        """See `JobStore`."""
        self._db.close()

    def validate(self) -> None:
        """Assert the invariants of the class."""
        fresh = SqliteJobs.__new__(SqliteJobs)
        fresh._db, fresh._changes, fresh._kinds = self._db, [], Counter()
        fresh._count, fresh._bytes = Quota(self._settings.jobs_max), Quota(self._settings.jobs_bytes)
        fresh._pending = Quota(self._settings.jobs_max), Quota(self._settings.jobs_bytes)
        fresh._count_all()
        mine, counted = (
            [room.holders for room in (one._count, one._bytes, *one._pending)] for one in (self, fresh)
        )
        assert mine == counted  # noqa: S101
        assert self._kinds == fresh._kinds  # noqa: S101
        assert self._count.held <= self._settings.jobs_max  # noqa: S101
        assert self._bytes.held <= self._settings.jobs_bytes  # noqa: S101

    # --- rows -----------------------------------------------------------------------------------------

    def _send(self, seq: int) -> None:
        """Note that the core has a job."""
        self._db.execute("INSERT INTO sent VALUES (?)", (seq,))

    def _ended(self, weight: str) -> Iterator[tuple[int, str, int]]:
        """Yield the ended jobs with their tenants and a column, the earliest end first."""
        yield from self._db.execute(
            f"SELECT seq, tenant, {weight} FROM jobs WHERE ended IS NOT NULL ORDER BY ended, seq"  # noqa: S608
        )

    def _row(self, column: str, value: str | int) -> _Row | None:
        found = self._db.execute(
            f"SELECT {_COLUMNS} FROM jobs WHERE {column} = ?",  # noqa: S608 (constant names)
            (value,),
        ).fetchone()
        return None if found is None else _Row._make(found)

    def _is_over(self, row: _Row, now: float) -> bool:
        return row.ended is not None and row.ended + self._settings.jobs_s <= now

    def _known(self, row: _Row, *, whole: bool) -> JobRecord:
        note = (whole and self._data("notes", row.seq)) or b""
        stored = self._data("endings", row.seq) if whole and row.ended is not None else None
        return JobRecord(
            row.id,
            row.tenant,
            row.digest,
            row.created,
            row.size,
            note,
            accepted=bool(row.accepted),
            deleted=bool(row.deleted),
            ended=row.ended,
            result=None if stored is None else unpack(stored, StoredResult),
            whole=whole,
            label=row.label,
            callback_state=callbacks.state_of(self._db.execute, row.seq),
        )

    def _order(self, seq: int) -> JobSpec | None:
        try:
            return unpack(self._data("orders", seq) or b"", JobSpec)
        except StorageError:
            return None

    def _data(self, table: str, seq: int) -> bytes | None:
        found = self._db.execute(
            f"SELECT data FROM {table} WHERE job = ?",  # noqa: S608 (constant names)
            (seq,),
        ).fetchone()
        return None if found is None else found[0]

    def _more_bytes(self, seq: int) -> int:
        """Return the bytes that a job has besides its program or its outcome."""
        found = self._db.execute(
            "SELECT coalesce((SELECT length(data) FROM notes WHERE job = ?), 0)"
            " + coalesce((SELECT length(url) FROM calls WHERE job = ?), 0)"
            " + (SELECT length(label) FROM jobs WHERE seq = ?)",
            (seq, seq, seq),
        ).fetchone()
        return int(found[0])

    def _end(self, row: _Row, size: int, now: float, verdict: str) -> None:
        """Make a pending job one that has ended, and delete its program."""
        self._db.execute(
            "UPDATE jobs SET ended = ?, verdict = ?, size = ? WHERE seq = ?", (now, verdict, size, row.seq)
        )
        self._db.execute("DELETE FROM orders WHERE job = ?", (row.seq,))
        self._db.execute("DELETE FROM sent WHERE job = ?", (row.seq,))
        self._count_kind(row.needs, -1)
        self._update_usage(row.tenant, -1, -row.size, pending=True)
        self._update_usage(row.tenant, 1, size, pending=False)

    def _drop(self, row: _Row) -> None:
        if row.ended is None:
            self._count_kind(row.needs, -1)
            self._db.execute("DELETE FROM sent WHERE job = ?", (row.seq,))
        self._db.execute("DELETE FROM jobs WHERE seq = ?", (row.seq,))
        self._update_usage(row.tenant, -1, -row.size, pending=row.ended is None)

    # --- room -----------------------------------------------------------------------------------------

    def _update_usage(self, tenant: str, number: int, size: int, *, pending: bool) -> None:
        """Count some more jobs of a tenant, or fewer."""
        for count, weight in ((self._count, self._bytes), *([self._pending] if pending else [])):
            count.take(tenant, number)
            weight.take(tenant, size)
        self._changes.append(lambda: self._update_usage(tenant, -number, -size, pending=pending))

    def _count_kind(self, kind: str, number: int) -> None:
        """Count some more pending jobs of a kind, or fewer."""
        self._kinds[kind] += number
        if not self._kinds[kind]:
            del self._kinds[kind]
        self._changes.append(lambda: self._count_kind(kind, -number))

    def _ahead(self, job: NewJob, ahead_max: float) -> float:
        """Estimate how many jobs go before a new one; exactly only where that may be too many."""
        pending = self._pending[0]
        if pending.held <= ahead_max:
            return pending.held
        mine = pending.of(job.tenant)
        turns = mine // job.share + 1
        return mine + sum(min(many, turns) for other, many in pending.holders.items() if other != job.tenant)

    def _make_room(self, tenant: str, size: int, number: int) -> bool:
        """Delete ended jobs until `size` more bytes and `number` more jobs of this tenant fit.

        The jobs are those of the tenant that has most, the earliest end first. Return False, and delete none,
        if that does not make enough room.
        """
        pending_number, pending_bytes = self._pending
        if (number and not pending_number.admits(tenant, number)) or (
            size and not pending_bytes.admits(tenant, size)
        ):
            return False
        going: set[int] = set()
        for room, more, weight in ((self._count, number, "1"), (self._bytes, size, "size")):
            if room.held + more <= room.room and not going:
                continue
            found = room.evict_for(tenant, more, self._ended(weight), going)
            if found is None:
                return False
            going = found
        for seq in going:
            row = self._row("seq", seq)
            assert row is not None  # noqa: S101 (for the type checker: it has just been read)
            self._drop(row)
        return True
