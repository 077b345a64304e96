"""The common part of all lanes' engines for PostgreSQL (`lanes`)."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Any

import psycopg

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store import postgres_notifications
from cluster.gateway.store.clock_offset import Moment
from cluster.gateway.store.engine import CommitInDoubt, CommitOutcome, Topic, WriteRefused
from cluster.gateway.store.postgres_connection import Lock, PostgresConnection, is_connection_lost
from cluster.gateway.store.statements import Parameters, Query, Row
from cluster.gateway.store.usage import Usage
from cluster.migrations.store.postgres import is_current, is_locked_out, lock_out, migrate


class PostgresBase:
    """An `engine.Engine` without its transactions. It holds no lease, so it owns no job."""

    is_shared = True

    def __init__(self, connection: PostgresConnection, settings: GatewaySettings, cluster: str) -> None:
        """The first transaction connects. It refuses the database of another cluster."""
        self.settings = settings
        self.usage = Usage(settings)
        self.generation = 0  # lease numbers replace it
        self._connection = connection
        self._cluster = cluster

    def execute(self, statement: str, parameters: Parameters = ()) -> Any:
        return self._connection.execute(statement, parameters)

    def fetch(self, *queries: Query) -> list[list[Row]]:
        results = [self._connection.execute(*query) for query in queries]
        return [result.fetchall() for result in results]

    def now(self, local: float) -> float:
        return self._connection.read_clock()

    def convert_time(self, moment: Moment) -> float:
        return self._connection.convert_time(moment.monotonic)

    def measure_silence(self) -> float:
        return self._connection.measure_silence()

    def require_replication(self) -> None:
        raise WriteRefused

    def acquire(self, jobs: Sequence[str]) -> None:
        raise WriteRefused

    def owns(self, owner: int | None) -> bool:
        return False

    def lock_queue(self) -> None:
        raise WriteRefused

    def lock_out_last_release(self) -> None:
        raise WriteRefused

    def notify(self, topic: Topic, names: Iterable[str] = ()) -> None:
        raise WriteRefused

    def scrub(self) -> None:
        """Do nothing: `VACUUM` reclaims deleted rows."""

    def interrupt(self) -> None:
        self._connection.interrupt()

    def close(self) -> None:
        self._connection.close()

    def _verify_session(self) -> None:
        """Create or migrate the tables; of gateways that start together, the first does it."""
        connection = self._connection
        try:
            connection.begin(Lock.NONE)
            if not is_current(connection.execute, self._cluster):
                connection.commit()
                connection.begin(Lock.EVERYTHING)
                migrate(connection.execute, self._cluster)
            self._commit_replicated()
        except BaseException:
            connection.back_off()
            raise

    def _commit_replicated(self) -> None:
        """Commit a session's first transaction, and wait until synchronous standbys have all earlier ones.

        A primary shows a commit whose wait for the standby was cut short, and a failover could still lose it.
        A commit waits for the standby only after a write to the log, such as this lock, which blocks nobody.

        The server keeps a session that waits for a standby even after its client has left. Only one can do so
        here: the others wait for `Lock.REPLICATION`, which has a timeout.
        """
        self._connection.execute("SELECT 1 FROM javacluster FOR KEY SHARE")
        self._connection.lock(Lock.REPLICATION)
        self._connection.commit()


class PostgresWriter(PostgresBase, ABC):
    """An engine whose commits leave a record, by which it learns their outcome after a lost connection."""

    def __init__(
        self, connection: PostgresConnection, settings: GatewaySettings, cluster: str, node: int
    ) -> None:
        super().__init__(connection, settings, cluster)
        self._node = node

    def require_replication(self) -> None:
        self._connection.wrote = True  # so the commit writes its record

    def lock_queue(self) -> None:
        self._connection.lock(Lock.QUEUE)

    def lock_out_last_release(self) -> None:
        if not is_locked_out(self.execute):
            self.lock_queue()
            lock_out(self.execute)

    def notify(self, topic: Topic, names: Iterable[str] = ()) -> None:
        for query in postgres_notifications.build_queries(self._node, topic, list(names)):
            self._connection.execute(*query)

    def _commit_once(self) -> None:
        """Commit. The lock must have been granted, or a look-up could overtake the transaction."""
        try:
            self._connection.commit()
        except psycopg.Error as error:
            if not is_connection_lost(error):
                raise
            outcome = CommitOutcome.UNKNOWN
            with suppress(StorageError):
                outcome = self._look_up_commit()
            if outcome is CommitOutcome.UNKNOWN:
                raise CommitInDoubt(self._look_up_commit) from error
            if outcome is CommitOutcome.ROLLED_BACK:
                raise

    @abstractmethod
    def _look_up_commit(self) -> CommitOutcome:
        """Return the outcome of the last commit, with `_read_commit_record`."""

    def _read_commit_record(self, lock: Lock, query: Query) -> list[Row]:
        """Reconnect, and return a query's rows once the lost session has released its lock."""
        with self._connection.translate_errors():
            self._connection.connect()
            self._connection.begin(lock)
            record = self._connection.execute(*query)
            self._commit_replicated()
            return record.fetchall()
