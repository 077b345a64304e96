"""A connection to PostgreSQL that is made again after it was lost, for the thread of the jobs' store.

The connection has bounds in time, so that the thread never waits for a server that is gone. After a failed
attempt the next ones fail at once for a moment: many requests do not wait for the same server one by one.
"""

from __future__ import annotations

import os
import socket
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import lru_cache
from typing import Any

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.errors import LockNotAvailable, QueryCanceled

from cluster.errors import ConfigError, StorageError

PAUSE_S = 1.0
"""Seconds after a failed attempt to connect in which no other one is made."""

LOCK = 0x6A636C6A
"""Number of the lock that a transaction holds, so that those of all gateways come one after another."""

_DEFAULTS = {
    "application_name": "javacluster",
    "client_encoding": "utf8",
    "connect_timeout": "3",
    "keepalives_idle": "5",
    "keepalives_interval": "2",
    "keepalives_count": "2",
    "tcp_user_timeout": "8000",
}
"""Parameters of libpq for an address that does not set them."""

_SESSION = """
SET lock_timeout = '20s';
SET idle_in_transaction_session_timeout = '10s';
SET statement_timeout = '30s';
SET jit = off;
SET enable_seqscan = off;
SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off'
"""
"""A gateway that stops in a transaction holds up the others for 10 s; what is committed is on disk.

Plans are kept, also those that were made for tables with a few rows: they use the indexes all the same.
"""

UNREACHABLE = "the database of jobs does not answer"


class ConnectionLost(StorageError):
    """The connection ended, or there is none."""


class PostgresConnection:
    """The connection, and the statements of `sqlite` in PostgreSQL's words."""

    def __init__(self, address: str, clock: Callable[[], float], report: Callable[[str], None]) -> None:
        """Connect with the first `connect`, not here.

        Args:
            address: where the database is, as libpq has it: `host=... dbname=...` or `postgresql://...`.
            clock: returns monotonic seconds.
            report: tells the operator an error; clients are not told where the database is.

        Raises:
            ConfigError: this is no address.
        """
        try:
            given = conninfo_to_dict(address)
            self._address = make_conninfo("", **{**_DEFAULTS, **given})
        except psycopg.Error:  # its text repeats parts of the address, which may be a password
            given = {}
        if not given:
            raise ConfigError("no address of a database: write `host=... dbname=...` or `postgresql://...`")
        self._clock = clock
        self._report = report
        self._reported = ""
        """The last error that was reported since there was a connection."""
        self._connection: psycopg.Connection[tuple[Any, ...]] | None = None
        self._pipeline = ExitStack()
        """Ends the pipeline in which statements are sent (`begin`)."""
        self._not_before = 0.0
        self.wrote = False
        """Something was changed since the last `begin`."""

    @property
    def connected(self) -> bool:
        """Whether there is a connection, as far as is known."""
        return self._connection is not None and not self._connection.closed

    def connect(self) -> None:
        """Connect.

        Raises:
            Lost: that is not possible now.
        """
        self.close()
        if self._clock() < self._not_before:
            raise ConnectionLost(UNREACHABLE)
        with self.translate_errors():
            try:
                self._connection = psycopg.connect(self._address, autocommit=True)
                self._connection.execute(_SESSION)
                self._reported = ""
            except BaseException:
                self.give_up()
                raise

    def give_up(self) -> None:
        """End the connection, and make no other one for a moment."""
        self.close()
        self._not_before = self._clock() + PAUSE_S

    def close(self) -> None:
        """End the connection; its transaction is undone."""
        if self._connection is not None:
            self._connection.close()
            self._connection = None
        self._pipeline.pop_all()

    def interrupt(self) -> None:
        """End the connection, for which another thread waits."""
        connection = self._connection
        with suppress(psycopg.Error, OSError):
            if connection is not None:
                with socket.socket(fileno=os.dup(connection.fileno())) as same:
                    same.shutdown(socket.SHUT_RDWR)

    @contextmanager
    def translate_errors(self) -> Iterator[None]:
        """Turn an error of the database into one for clients, and report it."""
        try:
            yield
        except psycopg.Error as error:
            text = f"the database of jobs: {str(error).strip() or type(error).__name__}"
            if text != self._reported:
                self._reported = text
                self._report(text)
            if not self.connected:
                raise ConnectionLost(UNREACHABLE) from error
            late = isinstance(error, LockNotAvailable | QueryCanceled)
            raise StorageError(
                f"the database of jobs {'is busy' if late else 'failed: the log of the gateway shows why'}"
            ) from error

    def begin(self, *queries: str) -> list[list[tuple[Any, ...]]]:
        """Begin a transaction when those of other gateways have ended; return the rows of some queries.

        All that goes to the server in one message. So do later statements, up to the next one whose rows are
        read: a statement that fails may raise its error with a later one.
        """
        self.wrote = False
        texts = ("BEGIN", f"SELECT pg_advisory_xact_lock({LOCK})", *queries)
        cursor = self._live.execute("; ".join(texts))
        found = []
        while cursor.nextset():
            found.append(cursor.fetchall())
        self._pipeline.enter_context(self._live.pipeline())
        return found[1:]

    def commit(self) -> None:
        """Make the transaction durable."""
        self._live.execute("COMMIT")
        self._pipeline.close()

    def roll_back(self) -> None:
        """Undo the transaction; where that fails, the server does it, as the connection ends."""
        try:
            with suppress(psycopg.Error):
                self._pipeline.close()
            if self.connected:
                self._live.execute("ROLLBACK")
        except psycopg.Error:
            self.close()

    def execute(self, statement: str, parameters: Sequence[object] = ()) -> psycopg.Cursor[tuple[Any, ...]]:
        """Execute a statement of this program, never one with text of clients in it."""
        if not statement.startswith("SELECT"):
            self.wrote = True
        return self._live.execute(_translated(statement), parameters)

    @property
    def _live(self) -> psycopg.Connection[tuple[Any, ...]]:
        if self._connection is None:
            raise ConnectionLost(UNREACHABLE)
        return self._connection


@lru_cache(maxsize=256)
def _translated(statement: str) -> str:
    return statement.replace("%", "%%").replace("?", "%s")
