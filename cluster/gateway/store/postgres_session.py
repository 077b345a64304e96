"""A session of PostgreSQL that sends any number of statements in one round trip."""

from __future__ import annotations

import select
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from typing import Any, Self

import psycopg
from psycopg.adapt import PyFormat, Transformer
from psycopg.errors import Diagnostic, error_from_result
from psycopg.pq import ExecStatus, Format
from psycopg.pq.abc import PGresult

from cluster.gateway.store.statements import Query, Row, number_placeholders

PREPARED_MAX = 1000
"""Statements that a session prepares; further ones are parsed each time."""

_PROCESS_ID = "SELECT pg_backend_pid()"


def is_behind_pooler(connection: psycopg.Connection[Row]) -> bool:
    """Whether a pooler such as PgBouncer shares the server's sessions: it has process ids of its own."""
    return connection.execute(_PROCESS_ID).fetchone() != (connection.info.backend_pid,)


class PostgresSession(psycopg.Connection[Row]):
    """Stays in pipeline mode, and ends each round trip with the message Sync.

    It uses psycopg's wrapper of libpq, because cursors write each statement to the socket separately, and
    wait with the message Flush. After that message, the server does not count a hanging gateway as idle, and
    PgBouncer withholds a session from other clients.

    Attributes:
        is_unreplicated: the server has ended a commit before a synchronous standby had it.
        verified_at: for `postgres_reads`.
        on_progress: called whenever bytes were sent or received.
    """

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.is_unreplicated = False
        self.verified_at: int | None = None
        self.on_progress: Callable[[], None] = lambda: None
        self._is_new = True
        self._statement_names: dict[object, bytes] = {}
        """The names of statements, by their texts and the types of their parameters."""
        self._names_max = 0
        self._transformer = Transformer(self)

    @classmethod
    def connect(cls, conninfo: str = "", **options: Any) -> Self:
        """Connect. The option `on_failure` gets the error, which a pool would only log."""
        on_failure = options.pop("on_failure", lambda _error: None)
        with ExitStack() as cleanup:
            try:
                session = super().connect(conninfo, autocommit=True, prepare_threshold=None, **options)
                cleanup.callback(session.close)
                session.configure()
            except psycopg.Error as error:
                on_failure(error)
                raise
            cleanup.pop_all()
        return session

    def configure(self) -> None:
        """Prepare a new session for `exchange`. It sends nothing, as no timeout covers it."""
        self.add_notice_handler(self._handle_notice)
        self.pgconn.enter_pipeline_mode()

    def exchange(self, queries: Sequence[Query]) -> list[list[Row]]:
        """Return the rows of each statement. After an error, the session must be closed."""
        if self._is_new:
            self._is_new = False
            (rows,) = self._exchange([Query(_PROCESS_ID)])
            if rows == [(self.info.backend_pid,)]:  # see `is_behind_pooler`
                self._names_max = PREPARED_MAX
        return self._exchange(queries)

    def _exchange(self, queries: Sequence[Query]) -> list[list[Row]]:
        result_counts = [self._enqueue(query) for query in queries]
        self.pgconn.pipeline_sync()
        while self.pgconn.flush():
            self._wait_for(select.POLLIN | select.POLLOUT)
        responses = []
        for count in result_counts:
            results = [self._receive() for _result in range(count)]
            responses.append(self._load_rows(results[-1]))
        self._receive()  # the response to Sync
        return responses

    def _enqueue(self, query: Query) -> int:
        """Add a statement to libpq's buffer; return the number of its results."""
        transformer = self._transformer
        wanted = [
            PyFormat.BINARY if isinstance(value, list) and value else PyFormat.AUTO
            for value in query.parameters
        ]
        values = transformer.dump_sequence(query.parameters, wanted)
        key = (query.statement, transformer.types)
        is_new = key not in self._statement_names
        if is_new and len(self._statement_names) >= self._names_max:
            self.pgconn.send_query_params(
                _encode(query.statement), values, transformer.types, transformer.formats, Format.BINARY
            )
            return 1
        if is_new:
            self._statement_names[key] = b"statement%d" % len(self._statement_names)
            self.pgconn.send_prepare(self._statement_names[key], _encode(query.statement), transformer.types)
        self.pgconn.send_query_prepared(
            self._statement_names[key], values, transformer.formats, Format.BINARY
        )
        return 2 if is_new else 1

    def _receive(self) -> PGresult:
        result = self._read_result() or self._read_result()  # None separates the results of two statements
        if result is None:
            raise psycopg.OperationalError("the connection is lost")
        if result.status == ExecStatus.FATAL_ERROR:
            error = error_from_result(result)
            # libpq's own errors, such as a lost connection, have no SQLSTATE.
            raise error if error.sqlstate else psycopg.OperationalError(str(error))
        return result

    def _read_result(self) -> PGresult | None:
        while self.pgconn.is_busy():
            self._wait_for(select.POLLIN)
        return self.pgconn.get_result()

    def _wait_for(self, events: int) -> None:
        poll = select.poll()
        poll.register(self.pgconn.socket, events)
        poll.poll()
        self.pgconn.consume_input()
        self.on_progress()

    def _load_rows(self, result: PGresult) -> list[Row]:
        if not result.ntuples:
            return []
        self._transformer.set_pgresult(result)
        rows: list[Row] = self._transformer.load_rows(0, result.ntuples, tuple)
        result.clear()  # the transformer would keep a large one in memory
        return rows

    def _handle_notice(self, notice: Diagnostic) -> None:
        # A cancelled wait for the standby ends with this warning, which has no SQLSTATE, and with success.
        if notice.source_function == "SyncRepWaitForLSN":
            self.is_unreplicated = True


def _encode(statement: str) -> bytes:
    return number_placeholders(statement).encode()
