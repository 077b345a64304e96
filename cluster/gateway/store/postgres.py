"""The PostgreSQL engine of the queue: the jobs of several gateways.

Its transactions are serialized among all gateways, so that they see one queue and one set of quotas.

A gateway holds a *lease* on the jobs that it claimed: one row that it renews for all of them. After `LEASE_S`
without renewal, by the database's clock, another gateway may delete the row. That requeues the jobs, and
results from the previous owner are ignored.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any, NamedTuple

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store import postgres_tuning
from cluster.gateway.store.engine import CommitOutcome, Topic
from cluster.gateway.store.postgres_base import PostgresWriter
from cluster.gateway.store.postgres_connection import Lock, PostgresConnection, Result
from cluster.gateway.store.postgres_schema import LATER_NEEDS
from cluster.gateway.store.records import Ownership
from cluster.gateway.store.statements import Parameters, Query, Row, Rows
from cluster.version import LEVEL

LEASE_S = 10.0

TUNING_RENEWALS = 30
"""Renewals of the lease between two attempts at `postgres_tuning`: about a minute."""

_CLOCK = "extract(epoch FROM clock_timestamp())"
SHORTEN_LEASES = (
    f"UPDATE gateways SET since = {_CLOCK}, until = {_CLOCK} + {LEASE_S} WHERE until > {_CLOCK} + {LEASE_S}"  # noqa: S608 (constants)
)
"""Begins those leases again that were renewed before the database's clock was set back."""

# The conditions with `>= ''` and `>= -1` hold for all rows. They select an index, which skips empty pages.
_STATE = (
    "SELECT version, clock, EXISTS (SELECT FROM gateways WHERE owner = ? AND node = ? AND wrote >= ?)"
    " FROM javacluster, progress WHERE cluster >= '' AND life >= -1"
)
_TALLIES = (
    "SELECT kind, name, number, size FROM tallies WHERE kind >= '' AND version > ?"
    " UNION ALL SELECT 'kind', name, number, 0 FROM later_kinds WHERE name >= '' AND version > ?"
)
_WRITE_STATE = (
    "WITH queue AS (UPDATE progress SET clock = ? WHERE life >= -1 AND clock <> ?),"
    " store AS (UPDATE javacluster SET version = ? WHERE cluster >= '')"
    " UPDATE gateways SET wrote = ? WHERE owner = ?"
)


class _Beginning(NamedTuple):
    """The results of a transaction's first queries."""

    state: Result
    tallies: Result


class PostgresEngine(PostgresWriter):
    """Implements `engine.SharedEngine`."""

    def __init__(
        self,
        connection: PostgresConnection,
        settings: GatewaySettings,
        cluster: str,
        node: int,
        lock: Lock = Lock.QUEUE,
    ) -> None:
        """With `Lock.EVERYTHING`, its transactions may also change the tables of extensions."""
        super().__init__(connection, settings, cluster, node)
        self._lock = lock
        self._beginning: _Beginning | None = None
        """None once `_load_state` has read it."""
        self._version = -1
        """The last writing transaction that `usage` reflects; they are numbered consecutively."""
        self._wrote = 0
        """This gateway's last committed transaction."""
        self._owner = 0
        """The id of this gateway's lease; 0 before the first."""
        self._in_doubt = 0
        """The transaction that may or may not have been committed, or 0."""
        self._renewals_until_tuning = 0.0
        self._pending_tuning: list[str] = []

    def execute(self, statement: str, parameters: Parameters = ()) -> Any:
        self._load_state()
        return super().execute(statement, parameters)

    def fetch(self, *queries: Query) -> list[list[Row]]:
        results = super().fetch(*queries)
        owner = self._owner
        self._load_state()
        if self._owner != owner:  # a new lease has requeued jobs
            return super().fetch(*queries)
        return results

    # --- transactions -------------------------------------------------------------------------------------

    @contextmanager
    def transaction(self) -> Iterator[None]:
        with self._connection.translate_errors():
            if not self._connection.connected:
                self._connection.connect()
                self._verify_session()
            if self._renewals_until_tuning <= 0:
                self._tune()
            try:
                self._begin()
                yield
                self._commit()
            except BaseException:
                self._beginning = None
                self.usage.roll_back()
                self._connection.roll_back()
                raise
            self.usage.changed.clear()

    def _tune(self) -> None:
        self._renewals_until_tuning = TUNING_RENEWALS
        pending = postgres_tuning.try_pending(self._connection)
        if not pending:
            self._renewals_until_tuning = math.inf
        elif pending != self._pending_tuning:
            self._connection.report(
                "optional changes wait for their tables, as during a backup, and are retried each minute. "
                f"If the gateway's role does not own the tables, run as their owner: {'; '.join(pending)}"
            )
        self._pending_tuning = pending

    def _begin(self) -> None:
        """Begin without a round trip, so that the work's first queries share it."""
        execute = self._connection.execute
        self._connection.begin(self._lock)
        if self._in_doubt:
            self._release_unconfirmed_claims()
        self._beginning = _Beginning(
            state=execute(_STATE, (self._owner, self._node, self._wrote)),
            tallies=execute(_TALLIES, (self._version, self._version)),
        )

    def _release_unconfirmed_claims(self) -> None:
        """Requeue the jobs that a commit in doubt has claimed: the dispatcher never received them."""
        self.execute("DELETE FROM sent WHERE owner = ? AND version = ?", (self._owner, self._in_doubt))
        self._connection.read_clock()  # waits for the lock, so that no delayed copy of this can commit
        self._connection.commit()
        self._in_doubt = 0
        self._connection.begin(self._lock)

    def _load_state(self) -> None:
        """Load the tallies that other gateways changed, once in each transaction.

        If the database has lost commits (a restore, or a failover to a standby that lagged), this gateway's
        lease covers jobs that it does not run any longer, and its tallies are wrong. Then it starts afresh.
        """
        if self._beginning is None:
            return
        state, tallies = self._beginning
        self._beginning = None
        ((version, self.usage.clock, has_lease),) = state
        if afresh := not has_lease or version < self._version:
            self._owner = 0  # so that the next transaction starts afresh if this one fails
            self.usage.clear()
            tallies = self.execute(_TALLIES, (-1, -1))
        for scope, name, number, size in tallies:
            self.usage.set((scope, name), (number, size))
        self._version = version
        if afresh:
            self.usage.recount(self.execute)
            self._create_lease()

    def _commit(self) -> None:
        self._load_state()
        if not self._connection.wrote:
            self._connection.commit()
            return
        version = self._version + 1
        self._write_tallies(version)
        clock = self.usage.clock
        self.execute(_WRITE_STATE, (clock, clock, version, version, self._owner))
        self._in_doubt = version
        self._commit_once()
        self._in_doubt = 0
        self._version = self._wrote = version

    def _write_tallies(self, version: int) -> None:
        tallies = []
        later_kinds = []
        for scope, name in sorted(self.usage.changed):
            number, size = self.usage.get((scope, name))
            if scope == "kind" and not LATER_NEEDS.isdisjoint(name.split()):
                later_kinds.append((name, number, version))
            else:
                tallies.append((scope, name, number, size, version))
        self.execute(
            "INSERT INTO later_kinds SELECT * FROM given ON CONFLICT (name) DO UPDATE"
            " SET number = excluded.number, version = excluded.version",
            Rows("name TEXT, number INTEGER, version INTEGER", later_kinds),
        )
        self.execute(
            "INSERT INTO tallies SELECT * FROM given ON CONFLICT (kind, name) DO UPDATE"
            " SET number = excluded.number, size = excluded.size, version = excluded.version",
            Rows("kind TEXT, name TEXT, number INTEGER, size INTEGER, version INTEGER", tallies),
        )

    def _look_up_commit(self) -> CommitOutcome:
        """Return the outcome of the commit that is in doubt. The lease records it, unless it was revoked."""
        query = Query("SELECT wrote FROM gateways WHERE owner = ?", (self._owner,))
        lease = self._read_commit_record(self._lock, query)
        if not lease:
            return CommitOutcome.UNKNOWN
        version = self._in_doubt
        self._in_doubt = 0
        if lease != [(version,)]:
            return CommitOutcome.ROLLED_BACK
        self._wrote = version
        return CommitOutcome.COMMITTED

    def close(self) -> None:
        """Release the lease, so that other gateways take over at once, and disconnect."""
        if self._connection.connected:
            with suppress(StorageError), self.transaction():
                self._load_state()
                self.execute("DELETE FROM gateways WHERE owner = ?", (self._owner,))
                self.notify(Topic.QUEUED)
        self._connection.close()

    # --- leases -------------------------------------------------------------------------------------------

    def _create_lease(self) -> None:
        """Replace this node's previous lease, which requeues its jobs."""
        now = self._connection.read_clock()
        self._wrote = 0
        self.execute("DELETE FROM gateways WHERE node = ?", (self._node,))
        ((self._owner,),) = self.execute(
            "INSERT INTO gateways (node, since, until, wrote, level) VALUES (?, ?, ?, 0, ?) RETURNING owner",
            (self._node, now, now + LEASE_S, LEVEL),
        )

    def renew(self) -> None:
        """Revoke other leases only after a full lease period of renewals: in an outage, nobody can renew."""
        self._renewals_until_tuning -= 1
        self._load_state()
        now = self._connection.read_clock()
        self.execute(SHORTEN_LEASES)
        ((since,),) = self.execute(
            "UPDATE gateways SET until = ?, since = CASE WHEN until < ? THEN ? ELSE since END"
            " WHERE owner = ? RETURNING since",
            (now + LEASE_S, now, now, self._owner),
        )
        if now - since >= LEASE_S:
            self.execute("DELETE FROM gateways WHERE until < ?", (now,))

    def locate(self, jobs: Sequence[str]) -> dict[str, Ownership]:
        query = "SELECT id, (SELECT owner FROM sent WHERE job = seq), ended FROM jobs WHERE id IN ?"
        (rows,) = self.fetch(Query(query, (list(jobs),)))
        found = {}
        for job, owner, ended in rows:
            if ended is None:
                found[job] = Ownership.LOCAL if self.owns(owner) else Ownership.ELSEWHERE
        return {job: found.get(job, Ownership.ENDED) for job in jobs}

    def acquire(self, jobs: Sequence[str]) -> None:
        self._load_state()
        self.execute(
            "WITH leased AS (UPDATE jobs SET lease = lease + 1 WHERE id IN ? RETURNING seq)"
            " INSERT INTO sent SELECT seq, ?, ? FROM leased",
            (list(jobs), self._owner, self._version + 1),
        )

    def owns(self, owner: int | None) -> bool:
        return owner == self._owner
