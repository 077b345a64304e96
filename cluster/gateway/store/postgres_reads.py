"""The PostgreSQL engines that only read. They take no lock, and borrow their sessions from a pool."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

import psycopg
from psycopg_pool import ConnectionPool, PoolTimeout

from cluster.config import GatewaySettings
from cluster.gateway.store.engine import WriteRefused
from cluster.gateway.store.postgres_base import PostgresBase
from cluster.gateway.store.postgres_connection import PostgresConnection, Result
from cluster.gateway.store.postgres_session import PostgresSession
from cluster.gateway.store.statements import Parameters, Query, Row, is_write

IDLE_S = 60.0
"""Seconds after which the pool closes a session that it has not needed."""

BORROW_S = 15.0
_BORROW_STEP_S = 0.05


class SessionPool:
    """psycopg's pool, with errors that reach the borrower, and without sessions from before an outage.

    When a writer loses its session, the server may no longer be the primary, or may show a commit that no
    standby has. So the readers' sessions end too.
    """

    def __init__(self, address: str, size: int, count_losses: Callable[[], int]) -> None:
        """`count_losses` returns how many sessions the gateway's writers have lost."""
        logging.getLogger("psycopg.pool").setLevel(logging.CRITICAL)  # the borrower reports each error once
        self.count_losses = count_losses
        self._last_failure: psycopg.Error | None = None
        self._pool = ConnectionPool(
            address,
            connection_class=PostgresSession,
            kwargs={"on_failure": self._record_failure},
            min_size=0,
            max_size=size,
            max_idle=IDLE_S,
            reconnect_timeout=0,  # its exponential backoff would prolong a failover
            num_workers=1,
            open=False,
        )

    def borrow(self) -> PostgresSession:
        """Return a session, or raise the error of an attempt to open one."""
        self._pool.open()  # starts its threads at the first call
        earlier_failure = self._last_failure
        for _step in range(round(BORROW_S / _BORROW_STEP_S)):
            with suppress(PoolTimeout):
                session = self._pool.getconn(_BORROW_STEP_S)
                if session.verified_at in {None, self.count_losses()}:
                    return session
                session.close()
                self.give_back(session)
            if self._last_failure is not earlier_failure:
                raise psycopg.OperationalError(str(self._last_failure))
        raise PoolTimeout(f"no connection after {BORROW_S:g} s")

    def give_back(self, session: PostgresSession) -> None:
        """Return a session, also a closed one."""
        self._pool.putconn(session)

    def close(self) -> None:
        self._pool.close(timeout=0)

    def _record_failure(self, error: psycopg.Error) -> None:
        self._last_failure = error


class SnapshotEngine(PostgresBase):
    """Implements `engine.Engine`. All queries of a transaction see the same state."""

    def __init__(
        self, connection: PostgresConnection, settings: GatewaySettings, cluster: str, pool: SessionPool
    ) -> None:
        super().__init__(connection, settings, cluster)
        self._pool = pool

    @contextmanager
    def transaction(self) -> Iterator[None]:
        with self._borrow_session():
            self._connection.begin_snapshot()
            yield
            self._connection.commit()

    def execute(self, statement: str, parameters: Parameters = ()) -> Any:
        if is_write(statement):
            raise WriteRefused
        return self._read(statement, parameters)

    def _read(self, statement: str, parameters: Parameters) -> Result:
        return self._connection.execute(statement, parameters)

    @contextmanager
    def _borrow_session(self) -> Iterator[None]:
        connection = self._connection
        with connection.translate_errors():
            losses = self._pool.count_losses()
            session = connection.connect(self._pool.borrow)
            try:
                if session.verified_at is None:
                    self._verify_session()
                    session.verified_at = losses
                yield
            finally:
                connection.roll_back()
                connection.detach()
                self._pool.give_back(session)


class LookupEngine(SnapshotEngine):
    """Each call has a snapshot of its own, and so needs no second round trip to end it."""

    _has_read_clock = False

    @contextmanager
    def transaction(self) -> Iterator[None]:
        self._has_read_clock = False
        with self._borrow_session():
            yield

    def fetch(self, *queries: Query) -> list[list[Row]]:
        with self._snapshot():
            results = [self._connection.execute(*query) for query in queries]
        return [result.fetchall() for result in results]

    def now(self, local: float) -> float:
        if not self._has_read_clock:
            self.fetch()
        return super().now(local)

    def _read(self, statement: str, parameters: Parameters) -> Result:
        with self._snapshot():
            return self._connection.execute(statement, parameters)

    @contextmanager
    def _snapshot(self) -> Iterator[None]:
        self._connection.begin_snapshot()
        yield
        self._connection.commit()
        self._has_read_clock = True
