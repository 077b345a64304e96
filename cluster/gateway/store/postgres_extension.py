"""The PostgreSQL engine of the lane `EXTENSION`, whose lock jobs and uploads do not take."""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import contextmanager

from cluster.config import GatewaySettings
from cluster.gateway.store.engine import CommitOutcome
from cluster.gateway.store.postgres_base import PostgresWriter
from cluster.gateway.store.postgres_connection import Lock, PostgresConnection
from cluster.gateway.store.statements import Query
from cluster.version import LEVEL

_RECORD_COMMIT = (
    "INSERT INTO tallies VALUES ('commit', ?, ?, ?, -1) ON CONFLICT (kind, name)"
    " DO UPDATE SET number = excluded.number, size = excluded.size"
)
_LAST_COMMIT = "SELECT number FROM tallies WHERE kind = 'commit' AND name = ?"


class ExtensionEngine(PostgresWriter):
    """Implements `engine.Engine`. Each commit replaces a random number in this node's row of `tallies`."""

    def __init__(
        self, connection: PostgresConnection, settings: GatewaySettings, cluster: str, node: int
    ) -> None:
        super().__init__(connection, settings, cluster, node)
        self._last_commit = Query(_LAST_COMMIT, (str(node),))
        self._outcomes: dict[int | None, CommitOutcome] = {}
        """The outcome of the last commit, for each number in that row."""

    @contextmanager
    def transaction(self) -> Iterator[None]:
        connection = self._connection
        with connection.translate_errors():
            if not connection.connected:
                connection.connect()
                self._verify_session()
            try:
                connection.begin(Lock.EXTENSION)
                previous = connection.execute(*self._last_commit)
                yield
                if connection.wrote:
                    (number,) = previous.fetchone() or (None,)
                    self._commit_after(number)
                else:
                    connection.commit()
            except BaseException:
                connection.roll_back()
                raise

    def _commit_after(self, previous: int | None) -> None:
        number = secrets.randbits(63)
        self._outcomes = {previous: CommitOutcome.ROLLED_BACK, number: CommitOutcome.COMMITTED}
        self.execute(_RECORD_COMMIT, (str(self._node), number, LEVEL))
        self._commit_once()

    def _look_up_commit(self) -> CommitOutcome:
        rows = self._read_commit_record(Lock.EXTENSION, self._last_commit)
        (number,) = rows[0] if rows else (None,)
        return self._outcomes.get(number, CommitOutcome.UNKNOWN)
