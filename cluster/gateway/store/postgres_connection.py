"""A PostgreSQL connection with timeouts, reconnection and pipelining.

After a failed attempt to connect, the next ones fail fast for a moment, so that queued requests do not each
wait for the same timeout.

No session outlives an error. Its state could fail every later transaction: psycopg, for example, counts a
statement as prepared although an aborted pipeline has skipped it.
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
from psycopg.errors import (
    Diagnostic,
    LockNotAvailable,
    PipelineAborted,
    QueryCanceled,
    ReadOnlySqlTransaction,
)

from cluster.errors import ConfigError, StorageError
from cluster.gateway.store.engine import ConnectionLost

BACKOFF_S = 1.0
"""Seconds after a failed attempt to connect in which no other one is made."""

LOCK = 0x6A636C6A
"""The advisory lock that serializes the transactions of all gateways."""

_DEFAULTS = {
    "application_name": "javacluster",
    "client_encoding": "utf8",
    "connect_timeout": "3",
    "keepalives_idle": "5",
    "keepalives_interval": "2",
    "keepalives_count": "2",
    "target_session_attrs": "read-write",
    "tcp_user_timeout": "8000",
}
"""Defaults for libpq's parameters."""

_BEGIN = f"""BEGIN;
SELECT set_config('lock_timeout', '20s', true), set_config('statement_timeout', '30s', true),
    set_config('idle_in_transaction_session_timeout', '10s', true),
    set_config('tcp_keepalives_idle', '2', true), set_config('tcp_keepalives_interval', '1', true),
    set_config('tcp_keepalives_count', '3', true),
    CASE WHEN current_setting('tcp_user_timeout', true) IS NOT NULL
        THEN set_config('tcp_user_timeout', '5000', true) END,
    set_config('client_min_messages', 'warning', true), set_config('jit', 'off', true),
    set_config('enable_seqscan', 'off', true),
    CASE current_setting('synchronous_commit')
        WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END;
SELECT pg_advisory_xact_lock({LOCK})"""
"""A gateway that hangs in a transaction blocks the others for 10 s; commits are durable.

Within a pipeline, the server does not count a session as idle. So TCP's timeouts end the session of a gateway
whose host is lost, after 5 s.

Queries use indexes even if the planner's statistics date from a nearly empty table. The settings last for one
transaction, because a pooler such as PgBouncer shares the server's sessions.
"""

_CONNECTION_EXCEPTION = "08"
"""The class of SQLSTATEs with which a pooler reports that it has lost the server."""


def is_connection_lost(error: psycopg.Error) -> bool:
    """Whether an error means that the session has ended, or that its server is no longer the primary."""
    if error.sqlstate is None:
        return isinstance(error, psycopg.OperationalError) and not isinstance(error, PipelineAborted)
    return (
        error.diag.severity_nonlocalized in {"FATAL", "PANIC"}
        or error.sqlstate.startswith(_CONNECTION_EXCEPTION)
        or isinstance(error, ReadOnlySqlTransaction)
    )


class PostgresConnection:
    """Executes the store's SQL with psycopg."""

    def __init__(self, address: str, clock: Callable[[], float], report: Callable[[str], None]) -> None:
        """Connect with the first `connect`, not here.

        Args:
            address: a libpq connection string: `host=... dbname=...` or `postgresql://...`.
            clock: returns monotonic seconds.
            report: logs an error for the operator; clients must not see the database's address.

        Raises:
            ConfigError: the connection string is invalid.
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
        """The last error that was reported since the last commit of a change."""
        self._connection: psycopg.Connection[tuple[Any, ...]] | None = None
        self._pipeline = ExitStack()
        """Ends the pipeline in which statements are sent (`begin`)."""
        self._commits = 0
        """Transactions that this session has committed. The first only prepares it for the others."""
        self._is_pooled = False
        self._not_before = 0.0
        self._is_unreplicated = False
        """The server has ended this transaction's commit before a synchronous standby had it."""
        self.wrote = False
        """Something was changed since the last `begin`."""

    @property
    def address(self) -> str:
        """The connection string with its defaults. It may contain a password."""
        return self._address

    @property
    def connected(self) -> bool:
        """Whether there is a connection, as far as is known."""
        return self._connection is not None and not self._connection.closed

    def connect(self) -> None:
        """Connect, or raise `ConnectionLost`."""
        self.close()
        self._commits = 0
        if self._clock() < self._not_before:
            raise ConnectionLost
        with self.translate_errors():
            try:
                self._connection = psycopg.connect(self._address, autocommit=True, prepare_threshold=None)
                self._connection.add_notice_handler(self._handle_notice)
                pid = self._connection.execute("SELECT pg_backend_pid()").fetchone()
                self._is_pooled = pid != (self._connection.info.backend_pid,)  # a pooler has its own pids
                if not self._is_pooled:
                    self._connection.prepare_threshold = 5
            except BaseException:
                self.back_off()
                raise

    def _handle_notice(self, notice: Diagnostic) -> None:
        # A cancelled wait for the standby ends with this warning, which has no SQLSTATE, and with success.
        if notice.source_function == "SyncRepWaitForLSN":
            self._is_unreplicated = True

    def back_off(self) -> None:
        """Disconnect, and do not reconnect for `BACKOFF_S`."""
        self.close()
        self._not_before = self._clock() + BACKOFF_S

    def close(self) -> None:
        """Disconnect, which rolls back the transaction."""
        if self._connection is not None:
            self._connection.close()
            self._connection = None
        self._pipeline.pop_all()

    def interrupt(self) -> None:
        """Shut down the socket on which another thread blocks."""
        connection = self._connection
        with suppress(psycopg.Error, OSError):
            if connection is not None:
                with socket.socket(fileno=os.dup(connection.fileno())) as same:
                    same.shutdown(socket.SHUT_RDWR)

    @contextmanager
    def translate_errors(self) -> Iterator[None]:
        """Log a database error, disconnect, and raise a `StorageError` that clients may see."""
        try:
            yield
        except psycopg.Error as error:
            text = f"the database of jobs: {str(error).strip() or type(error).__name__}"
            if text != self._reported:
                self._reported = text
                self._report(text)
            self.close()
            # Without a backoff, each queued request would try the former primary, or wait for the lock.
            if isinstance(error, ReadOnlySqlTransaction | LockNotAvailable):
                self.back_off()
            if is_connection_lost(error):
                raise ConnectionLost from error
            timed_out = isinstance(error, LockNotAvailable | QueryCanceled)
            state = "is busy" if timed_out else "failed: the log of the gateway shows why"
            raise StorageError(f"the database of jobs {state}") from error

    def begin(self, *queries: str) -> list[list[tuple[Any, ...]]]:
        """Begin a transaction, take the lock and return the rows of some queries, in one round trip.

        Later statements are pipelined, so a statement may raise an earlier one's error.
        """
        self.wrote = False
        self._is_unreplicated = False
        cursor = self._live.execute("; ".join((_BEGIN, *queries)))
        found = []
        while cursor.nextset():
            found.append(cursor.fetchall())
        self._pipeline.enter_context(self._live.pipeline())
        return found[2:]

    def commit(self) -> None:
        """Make the transaction durable. If the connection is lost meanwhile, the outcome is unknown."""
        if self._is_pooled:
            # psycopg ends a pipeline with Flush, which has no response. After the transaction, PgBouncer
            # would assign a session for that message, and withhold it from other clients.
            self._pipeline.close()
        self._live.execute("COMMIT")
        self._pipeline.close()
        if self._is_unreplicated:
            self.close()
            raise psycopg.OperationalError("a commit's wait for the synchronous standby was cancelled")
        if self.wrote and self._commits:
            self._reported = ""
        self._commits += 1

    def roll_back(self) -> None:
        """Roll back the transaction. Disconnect if that fails, or if a pipelined statement has failed."""
        try:
            self._pipeline.close()
            if self.connected:
                self._live.execute("ROLLBACK")
        except psycopg.Error:
            self.close()

    def execute(self, statement: str, parameters: Sequence[object] = ()) -> psycopg.Cursor[tuple[Any, ...]]:
        """Execute a statement; clients' text belongs in `parameters` only."""
        if not statement.startswith("SELECT"):
            self.wrote = True
        return self._live.execute(convert_placeholders(statement), parameters)

    @property
    def _live(self) -> psycopg.Connection[tuple[Any, ...]]:
        if self._connection is None:
            raise ConnectionLost
        return self._connection


@lru_cache(maxsize=256)
def convert_placeholders(statement: str) -> str:
    """Return a statement with psycopg's placeholders in place of `?`."""
    return statement.replace("%", "%%").replace("?", "%s")
