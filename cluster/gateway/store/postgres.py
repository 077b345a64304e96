"""The PostgreSQL engine: the jobs of several gateways.

Transactions of all gateways are serialized, so that they see one queue and one set of quotas.

A gateway holds a *lease* on the jobs that it claimed: one row that it renews for all of them. After `LEASE_S`
without renewal, by the database's clock, another gateway may delete the row. That requeues the jobs, and
results from the previous owner are ignored.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

import psycopg

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store.engine import CommitInDoubt, CommitOutcome
from cluster.gateway.store.postgres_connection import PostgresConnection, is_connection_lost
from cluster.gateway.store.postgres_migration import migrate
from cluster.gateway.store.records import Ownership
from cluster.gateway.store.usage import Usage
from cluster.wire.features import JUDGING, SUPPORT_FILES, UNIT_TESTS, UPLOADS

LEASE_S = 10.0

_LATER = frozenset({UNIT_TESTS, JUDGING, UPLOADS, SUPPORT_FILES})
"""Needs that gateways of earlier formats don't know."""

_STATE = (
    "SELECT version, clock, extract(epoch FROM clock_timestamp())::double precision"
    " FROM javacluster, progress"
)
_TALLIES = (
    "SELECT kind, name, number, size FROM tallies WHERE version > {after}"
    " UNION ALL SELECT 'kind', name, number, 0 FROM later_kinds WHERE version > {after}"
)


class PostgresEngine:
    """Implements `engine.SharedEngine`."""

    def __init__(
        self, connection: PostgresConnection, settings: GatewaySettings, cluster: str, node: int
    ) -> None:
        """The first transaction connects. It refuses the database of another cluster."""
        self.settings = settings
        self.usage = Usage(settings)
        self.generation = 0  # lease numbers replace it
        self._connection = connection
        self._cluster = cluster
        self._node = node
        self._now = 0.0
        self._version = -1
        """The last writing transaction that `usage` reflects; they are numbered consecutively."""
        self._wrote = 0
        """This gateway's last committed transaction."""
        self._owner = 0
        """The id of this gateway's lease; 0 before the first."""
        self._in_doubt = 0
        """The transaction that may or may not have been committed, or 0."""

    def execute(self, statement: str, parameters: Sequence[object] = ()) -> Any:
        return self._connection.execute(statement, parameters)

    def now(self, local: float) -> float:
        return self._now

    def scrub(self) -> None:
        """Do nothing: `VACUUM` reclaims deleted rows."""

    # --- transactions -------------------------------------------------------------------------------------

    @contextmanager
    def transaction(self) -> Iterator[None]:
        with self._connection.translate_errors():
            if not self._connection.connected:
                self._connect()
            try:
                self._begin()
                yield
                self._commit()
            except BaseException:
                self.usage.roll_back()
                self._connection.roll_back()
                raise
            self.usage.changed.clear()

    def _begin(self) -> None:
        """Begin, and load the tallies that other gateways changed.

        If the database has lost commits (a restore, or a failover to a standby that lagged), this gateway's
        lease covers jobs that it does not run any longer, and its tallies are wrong. Then it starts afresh.
        """
        state, lease, tallies = self._connection.begin(
            _STATE,
            f"SELECT FROM gateways WHERE (owner, node) = ({self._owner}, {self._node})"
            f" AND wrote >= {self._wrote}",
            _TALLIES.format(after=self._version),
        )
        ((version, self.usage.clock, self._now),) = state
        if afresh := not lease or version < self._version:
            self._owner = 0  # so that the next transaction starts afresh if this one fails
            self.usage.clear()
            tallies = self.execute(_TALLIES.format(after=-1))
        for scope, name, number, size in tallies:
            self.usage.set((scope, name), (number, size))
        self._version = version
        if afresh:
            self.usage.recount(self.execute)
            self._create_lease()

    def _commit(self) -> None:
        if not self._connection.wrote:
            self._connection.commit()
            return
        version = self._version + 1
        self._write_tallies(version)
        self.execute("UPDATE progress SET clock = ?", (self.usage.clock,))
        self.execute("UPDATE javacluster SET version = ?", (version,))
        self.execute("UPDATE gateways SET wrote = ? WHERE owner = ?", (version, self._owner))
        try:
            self._connection.commit()
        except psycopg.Error as error:
            if not is_connection_lost(error):
                raise
            self._in_doubt = version
            outcome = CommitOutcome.UNKNOWN
            with suppress(StorageError):
                outcome = self._look_up_commit()
            if outcome is CommitOutcome.UNKNOWN:
                raise CommitInDoubt(self._look_up_commit) from error
            if outcome is CommitOutcome.ROLLED_BACK:
                raise
        self._version = self._wrote = version

    def _write_tallies(self, version: int) -> None:
        for scope, name in sorted(self.usage.changed):
            number, size = self.usage.get((scope, name))
            if scope == "kind" and not _LATER.isdisjoint(name.split()):
                self.execute(
                    "INSERT INTO later_kinds VALUES (?, ?, ?) ON CONFLICT (name) DO UPDATE"
                    " SET number = excluded.number, version = excluded.version",
                    (name, number, version),
                )
            else:
                self.execute(
                    "INSERT INTO tallies VALUES (?, ?, ?, ?, ?) ON CONFLICT (kind, name) DO UPDATE"
                    " SET number = excluded.number, size = excluded.size, version = excluded.version",
                    (scope, name, number, size, version),
                )

    def _look_up_commit(self) -> CommitOutcome:
        """Return the outcome of the commit that is in doubt. The lease records it, unless it was revoked."""
        with self._connection.translate_errors():
            self._connection.connect()
            self._connection.begin()
            lease = self.execute("SELECT wrote FROM gateways WHERE owner = ?", (self._owner,)).fetchall()
            self._commit_replicated()
        if not lease:
            return CommitOutcome.UNKNOWN
        version = self._in_doubt
        self._in_doubt = 0
        if lease != [(version,)]:
            return CommitOutcome.ROLLED_BACK
        self._wrote = version
        return CommitOutcome.COMMITTED

    def _commit_replicated(self) -> None:
        """Commit a connection's first transaction, and wait until synchronous standbys have all earlier ones.

        A primary shows a commit whose wait for the standby was cut short, and a failover could still lose it.
        Only a transaction that writes waits for the standby.
        """
        self.execute("UPDATE javacluster SET version = version")
        self._connection.commit()

    # --- the connection -----------------------------------------------------------------------------------

    def _connect(self) -> None:
        self._connection.connect()
        try:
            self._migrate()
        except BaseException:
            self._connection.back_off()
            raise

    def _migrate(self) -> None:
        """Create or migrate the tables; of gateways that start together, the first does it."""
        self._connection.begin()
        migrate(self.execute, self._cluster)
        if self._in_doubt:  # the dispatcher never received the jobs that it claimed
            self.execute("DELETE FROM sent WHERE owner = ? AND version = ?", (self._owner, self._in_doubt))
        self._commit_replicated()
        self._in_doubt = 0

    def interrupt(self) -> None:
        self._connection.interrupt()

    def close(self) -> None:
        """Release the lease, so that other gateways take over at once, and disconnect."""
        if self._connection.connected:
            with suppress(StorageError), self.transaction():
                self.execute("DELETE FROM gateways WHERE owner = ?", (self._owner,))
        self._connection.close()

    # --- leases -------------------------------------------------------------------------------------------

    def _create_lease(self) -> None:
        """Replace this node's previous lease, which requeues its jobs."""
        self._wrote = 0
        self.execute("DELETE FROM gateways WHERE node = ?", (self._node,))
        ((self._owner,),) = self.execute(
            "INSERT INTO gateways (node, since, until, wrote) VALUES (?, ?, ?, 0) RETURNING owner",
            (self._node, self._now, self._now + LEASE_S),
        )

    def renew(self) -> None:
        """Revoke other leases only after a full lease period of renewals: in an outage, nobody can renew."""
        now = self._now
        ((since,),) = self.execute(
            "UPDATE gateways SET until = ?, since = CASE WHEN until < ? THEN ? ELSE since END"
            " WHERE owner = ? RETURNING since",
            (now + LEASE_S, now, now, self._owner),
        )
        if now - since >= LEASE_S:
            self.execute("DELETE FROM gateways WHERE until < ?", (now,))

    def locate(self, jobs: Sequence[str]) -> dict[str, Ownership]:
        rows = self.execute(
            "SELECT id, owner = ? FROM jobs LEFT JOIN sent ON job = seq"
            " WHERE id = ANY(?) AND ended IS NULL AND deleted = 0",
            (self._owner, list(jobs)),
        )
        found = {job: Ownership.LOCAL if own else Ownership.ELSEWHERE for job, own in rows}
        return {job: found.get(job, Ownership.ENDED) for job in jobs}

    def acquire(self, seq: int) -> None:
        self.execute("INSERT INTO sent VALUES (?, ?, ?)", (seq, self._owner, self._version + 1))
        self.execute("UPDATE jobs SET lease = lease + 1 WHERE seq = ?", (seq,))

    def owns(self, seq: int) -> bool:
        found = self.execute("SELECT 1 FROM sent WHERE job = ? AND owner = ?", (seq, self._owner))
        return found.fetchone() is not None

    def lease_of(self, seq: int) -> int:
        return int(self.execute("SELECT lease FROM jobs WHERE seq = ?", (seq,)).fetchone()[0])
