"""A database of jobs in PostgreSQL, which several gateways share.

A transaction of one gateway ends before that of another begins, so that all of them see the same turns and
the same room as one gateway with a file of its own (`sqlite`).

A gateway has a *lease* on the jobs that it gave to the core: one row that it renews for all of them. When
that has not happened for `LEASE_S`, by the database's clock, another gateway may delete the row; the jobs
wait again then, and an answer of the gateway that had them does not count any longer.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress

import attrs
import psycopg

from cluster.config import GatewaySettings
from cluster.core.shared.quota import Quota
from cluster.errors import StorageError
from cluster.gateway.jobs.storage.callbacks import DueCallbacks
from cluster.gateway.jobs.storage.listing import Cursor, JobFilter, Page
from cluster.gateway.jobs.storage.postgres_connection import PostgresConnection
from cluster.gateway.jobs.storage.postgres_schema import FORMAT, MIGRATIONS, OLDEST
from cluster.gateway.jobs.storage.records import CallbackState, JobRecord, NewJob, Rejection, StoredResult
from cluster.gateway.jobs.storage.sqlite import PURGE_MAX, SqliteJobs, _Row
from cluster.gateway.jobs.storage.store import Ownership
from cluster.wire.features import JUDGING, SUPPORT_FILES, UNIT_TESTS, UPLOADS

LEASE_S = 10.0

_LATER = frozenset({UNIT_TESTS, JUDGING, UPLOADS, SUPPORT_FILES})
"""Needs that gateways of earlier formats don't know."""

_STATE = (
    "SELECT version, clock, extract(epoch FROM clock_timestamp())::double precision"
    " FROM javacluster, progress"
)


class PostgresJobs(SqliteJobs):
    """The jobs of all gateways; see `database.Shared`. The times are the database's, not the callers'."""

    def __init__(self, link: PostgresConnection, settings: GatewaySettings, cluster: str, node: int) -> None:
        """Connect with the first transaction, not here.

        Args:
            link: the connection.
            settings: the bounds of the store.
            cluster: the cluster's name; another one's database is refused.
            node: this gateway.
        """
        self._settings = settings
        self._link = link
        self._db = link  # type: ignore[assignment]  # (it has the methods that are used)
        self._cluster = cluster
        self._node = node
        self.generation = 0  # a job's lease stands for it
        self._changes = []
        self._clock = 0
        self._now = 0.0
        self._swept = False
        """The present transaction has deleted the jobs whose time is over."""
        self._version = -1
        """Number of the last transaction that is known here; each that changes something has the next one."""
        self._touched: set[tuple[str, str]] = set()
        """The tallies that the present transaction changes."""
        self._owner = 0
        """Number of this gateway's lease; 0 before the first."""
        self._doubt = 0
        """Number of a transaction of which it is not known whether it was committed; 0: there is none."""
        self._forget_tallies()

    # --- transactions -------------------------------------------------------------------------------------

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """See `JobStore`."""
        with self._link.translate_errors():
            if not self._link.connected:
                self._connect()
            try:
                self._begin()
                yield
                self._commit()
            except BaseException:
                self._forget_tallies()
                self._link.roll_back()
                raise
            finally:
                self._changes.clear()
                self._touched.clear()

    def _begin(self) -> None:
        """Begin, and learn what other gateways have changed."""
        lease = f"SELECT FROM gateways WHERE owner = {self._owner}"
        tallies = (
            f"SELECT kind, name, number, size FROM tallies WHERE version > {self._version}"  # noqa: S608 (a number)
            f" UNION ALL SELECT 'kind', name, number, 0 FROM later_kinds WHERE version > {self._version}"
        )
        found = self._link.begin(_STATE, lease, tallies)
        ((self._version, self._clock, self._now),) = found[0]
        self._learn(found[2])
        self._swept = False
        if not found[1]:
            self._make_lease()

    def _commit(self) -> None:
        if not self._link.wrote:
            self._link.commit()
            return
        version = self._version + 1
        self._write_tallies(version)
        self._link.execute("UPDATE progress SET clock = ?", (self._clock,))
        self._link.execute("UPDATE javacluster SET version = ?", (version,))
        self._link.execute("UPDATE gateways SET wrote = ? WHERE owner = ?", (version, self._owner))
        try:
            self._link.commit()
        except psycopg.Error:
            if self._link.connected or not self._is_committed(version):
                raise
        self._version = version

    def _is_committed(self, version: int) -> bool:
        """Find out whether a transaction is durable whose connection was lost at its end."""
        self._doubt = version
        self._link.connect()
        (found,) = self._link.begin(f"SELECT FROM gateways WHERE owner = {self._owner} AND wrote = {version}")
        self._link.commit()
        self._doubt = 0
        return bool(found)

    # --- the connection -----------------------------------------------------------------------------------

    def _connect(self) -> None:
        """Connect, and make or migrate the tables."""
        self._link.connect()
        try:
            self._migrate()
        except BaseException:
            self._link.give_up()
            raise
        self._forget_tallies()

    def _migrate(self) -> None:
        """Make the tables those of this release; of gateways that start at once, one does it."""
        ((there,),) = self._link.begin("SELECT to_regclass('javacluster') IS NOT NULL")[0]
        known = oldest = 0
        cluster = self._cluster
        if there:
            row = self._link.execute("SELECT cluster, format, oldest FROM javacluster").fetchone()
            assert row is not None  # noqa: S101 (for the type checker: the table has one row)
            cluster, known, oldest = row
        if cluster != self._cluster:
            raise StorageError(f"the database of jobs belongs to cluster `{cluster}`: give each one its own")
        if oldest > FORMAT:
            raise StorageError(
                f"the database of jobs is of a newer release (format {known}, this one knows {FORMAT}): "
                "update this gateway"
            )
        for statements in MIGRATIONS[known:]:
            for statement in statements:
                self._link.execute(statement)
        if not there:
            self._link.execute("INSERT INTO javacluster VALUES (?, ?, ?, 0)", (cluster, FORMAT, OLDEST))
        elif known < FORMAT:
            self._link.execute("UPDATE javacluster SET format = ?, oldest = ?", (FORMAT, OLDEST))
        if self._doubt:  # nobody was told that these jobs were taken
            self._link.execute("DELETE FROM sent WHERE owner = ? AND version = ?", (self._owner, self._doubt))
        self._link.commit()
        self._doubt = 0

    def close(self) -> None:
        """Let other gateways have the jobs that this one did not finish, and end the connection."""
        if self._link.connected:
            with suppress(StorageError), self.transaction():
                self._db.execute("DELETE FROM gateways WHERE owner = ?", (self._owner,))
        self._link.close()

    # --- leases -------------------------------------------------------------------------------------------

    def _make_lease(self) -> None:
        """Have a new lease: another gateway has ended the last one, or there was none in this life."""
        self._link.execute("DELETE FROM gateways WHERE node = ?", (self._node,))
        ((self._owner,),) = self._link.execute(
            "INSERT INTO gateways (node, since, until, wrote) VALUES (?, ?, ?, 0) RETURNING owner",
            (self._node, self._now, self._now + LEASE_S),
        )

    def renew(self) -> None:
        """See `Shared`.

        Where the database was away, no gateway could renew its lease. So a gateway ends none before it could
        renew its own for as long as a lease lasts: until then the others were there, too, or are gone.
        """
        now = self._now
        since = self._db.execute(
            "UPDATE gateways SET until = ?, since = CASE WHEN until < ? THEN ? ELSE since END"
            " WHERE owner = ? RETURNING since",
            (now + LEASE_S, now, now, self._owner),
        ).fetchone()[0]
        if now - since >= LEASE_S:
            self._db.execute("DELETE FROM gateways WHERE until < ?", (now,))

    def interrupt(self) -> None:
        """See `Shared`."""
        self._link.interrupt()

    def look(self, jobs: Sequence[str]) -> dict[str, Ownership]:
        """See `Shared`."""
        rows = self._db.execute(
            "SELECT id, owner = ? FROM jobs LEFT JOIN sent ON job = seq"
            " WHERE id = ANY(?) AND ended IS NULL AND deleted = 0",
            (self._owner, list(jobs)),
        )
        found = {job: Ownership.LOCAL if mine else Ownership.ELSEWHERE for job, mine in rows}
        return {job: found.get(job, Ownership.ENDED) for job in jobs}

    def _send(self, seq: int) -> None:
        self._db.execute("INSERT INTO sent VALUES (?, ?, ?)", (seq, self._owner, self._version + 1))
        self._db.execute("UPDATE jobs SET lease = lease + 1 WHERE seq = ?", (seq,))

    def _known(self, row: _Row, *, whole: bool) -> JobRecord:
        ((lease,),) = self._db.execute("SELECT lease FROM jobs WHERE seq = ?", (row.seq,))
        return attrs.evolve(super()._known(row, whole=whole), lease=lease)

    def _is_mine(self, job: str) -> bool:
        """Whether this gateway has the job under its lease, so that its word about it counts."""
        found = self._db.execute(
            "SELECT 1 FROM jobs JOIN sent ON job = seq WHERE id = ? AND owner = ?", (job, self._owner)
        )
        return found.fetchone() is not None

    # --- jobs ---------------------------------------------------------------------------------------------

    def add(self, job: NewJob, now: float, ahead_max: float, *, at_once: bool) -> JobRecord | Rejection:
        """See `JobStore`."""
        known = super().add(job, self._now, ahead_max, at_once=at_once)
        if isinstance(known, JobRecord) and known.new:
            return attrs.evolve(known, lease=int(at_once))
        return known

    def requeue(self, job: str, behind: int) -> None:
        """See `JobStore`."""
        if self._is_mine(job):
            super().requeue(job, behind)

    def refuse(self, job: str) -> bool:
        """See `JobStore`."""
        return super().refuse(job) if self._is_mine(job) else self._row("id", job) is None

    def end(self, job: str, ending: StoredResult, now: float) -> bool:
        """See `JobStore`."""
        return self._is_mine(job) and super().end(job, ending, self._now)

    def find(self, job: str, now: float, *, whole: bool = False) -> JobRecord | None:
        """See `JobStore`."""
        return super().find(job, self._now, whole=whole)

    def delete(self, job: str, now: float) -> None:
        """See `JobStore`."""
        super().delete(job, self._now)

    def list_page(self, wanted: JobFilter, after: Cursor, number: int, now: float) -> Page:
        """See `JobStore`."""
        return super().list_page(wanted, after, number, self._now)

    def claim_callbacks(self, number: int, now: float, hold_s: float) -> DueCallbacks:
        """See `JobStore`."""
        return super().claim_callbacks(number, self._now, hold_s)

    def record_callback(
        self, job: str, state: CallbackState, now: float, again_s: float | None = None
    ) -> None:
        """See `JobStore`."""
        super().record_callback(job, state, self._now, again_s)

    def scrub(self) -> None:
        """Do nothing: PostgreSQL itself reuses the room of what was deleted (`VACUUM`)."""

    def purge_expired(self, now: float) -> int:
        """See `JobStore`. The times of a transaction are the same, so that once is enough."""
        if self._swept:
            return 0
        number = super().purge_expired(self._now)
        self._swept = number < PURGE_MAX
        return number

    def put_file(self, tenant: str, sha256: str, data: bytes, now: float) -> bool | None:
        """See `JobStore`."""
        return super().put_file(tenant, sha256, data, self._now)

    def file_sizes(self, tenant: str, hashes: Iterable[str], now: float) -> Mapping[str, int]:
        """See `JobStore`."""
        return super().file_sizes(tenant, hashes, self._now)

    def purge_files(self, now: float) -> int:
        """See `JobStore`."""
        return super().purge_files(self._now)

    def _ended(self, weight: str) -> Iterator[tuple[int, str, int]]:
        after = (-1.0, 0)
        while rows := self._link.execute(
            f"SELECT seq, tenant, {weight}, ended FROM jobs"  # noqa: S608 (constant names)
            " WHERE ended IS NOT NULL AND (ended, seq) > (?, ?) ORDER BY ended, seq LIMIT 200",
            after,
        ).fetchall():
            yield from (row[:3] for row in rows)
            after = rows[-1][3], rows[-1][0]

    # --- room ---------------------------------------------------------------------------------------------

    def _forget_tallies(self) -> None:
        """Know no numbers, so that the next transaction reads them."""
        settings = self._settings
        self._count, self._bytes = Quota(settings.jobs_max), Quota(settings.jobs_bytes)
        self._pending = Quota(settings.jobs_max), Quota(settings.jobs_bytes)
        self._kinds = Counter()
        self._version = -1
        self._touched.clear()

    def _learn(self, tallies: Iterable[tuple[str, str, int, int]]) -> None:
        for kind, name, number, size in tallies:
            if kind == "kind":
                self._kinds[name] = number
            else:
                count, weight = self._pending if kind == "pending" else (self._count, self._bytes)
                count.take(name, number - count.of(name))
                weight.take(name, size - weight.of(name))
        self._kinds += Counter()  # drops what is zero

    def _write_tallies(self, version: int) -> None:
        for kind, name in sorted(self._touched):
            if kind == "kind" and not _LATER.isdisjoint(name.split()):
                self._link.execute(
                    "INSERT INTO later_kinds VALUES (?, ?, ?) ON CONFLICT (name) DO UPDATE"
                    " SET number = excluded.number, version = excluded.version",
                    (name, self._kinds[name], version),
                )
                continue
            count, weight = self._pending if kind == "pending" else (self._count, self._bytes)
            values = (self._kinds[name], 0) if kind == "kind" else (count.of(name), weight.of(name))
            self._link.execute(
                "INSERT INTO tallies VALUES (?, ?, ?, ?, ?) ON CONFLICT (kind, name) DO UPDATE"
                " SET number = excluded.number, size = excluded.size, version = excluded.version",
                (kind, name, *values, version),
            )

    def _update_usage(self, tenant: str, number: int, size: int, *, pending: bool) -> None:
        super()._update_usage(tenant, number, size, pending=pending)
        self._touched.add(("jobs", tenant))
        if pending:
            self._touched.add(("pending", tenant))

    def _count_kind(self, kind: str, number: int) -> None:
        super()._count_kind(kind, number)
        self._touched.add(("kind", kind))
