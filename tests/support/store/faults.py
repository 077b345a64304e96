"""Makes a store's database fail in each transaction of a list."""

from __future__ import annotations

from contextlib import suppress

import pytest

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store.probe import read_backlog
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from tests.support.store.job_store import add, claim, job
from tests.support.store.postgres import needed, pooled, pooler_needed

EXECUTIONS = 3
"""A session prepares a statement at its first execution, and each error ends the session."""

POSTGRES_FAULT = "DO $$ BEGIN PERFORM pg_sleep(0.01); RAISE disk_full; END $$"
"""Fails after the gateway has pipelined the next statements, which the server then skips."""


class FaultInjector:
    """Makes the database fail at a transaction's first write, or at its first statement if it only reads."""

    def __init__(self, store):
        self._engine = store.engine
        self._is_sqlite = isinstance(store.engine, SqliteEngine)
        self._execute = store.engine.execute
        self._is_armed = False
        self._store = store
        store.engine.execute = self._execute_with_fault
        store._execute = self._execute_with_fault

    def _inject(self):
        self._is_armed = False
        self._execute("INSERT INTO progress SELECT * FROM absent" if self._is_sqlite else POSTGRES_FAULT)

    def _execute_with_fault(self, statement, parameters=()):
        if self._is_armed and statement.startswith(("INSERT", "UPDATE", "DELETE")):
            self._inject()
        return self._execute(statement, parameters)

    def fail(self, work, name):
        with pytest.raises(StorageError), self._store.transaction():
            self._is_armed = True
            work(self._store, name)
            if self._is_armed:
                self._inject()


@pytest.fixture(
    name="store",
    params=[
        "sqlite",
        pytest.param("postgres", marks=[pytest.mark.exhaustive, needed]),
        pytest.param("pgbouncer", marks=[pytest.mark.exhaustive, needed, pooler_needed]),
    ],
)
def store_fixture(request, tmp_path):
    """Needs the fixtures of `postgres_store`."""
    settings = GatewaySettings()
    if request.param == "sqlite":
        store = JobStore(SqliteEngine(tmp_path / "jobs", settings))
        store.engine.execute("PRAGMA synchronous = OFF")
        yield store
        store.engine.close()
    elif request.param == "postgres":
        yield request.getfixturevalue("gateway")(settings=settings)
    else:
        with pooled(request.getfixturevalue("server")) as address:
            yield request.getfixturevalue("gateway")(address=address, settings=settings)


def check_recovery(store, transactions):
    """Fail each of the first executions of each transaction, and check that the store works afterwards."""
    injector = FaultInjector(store)
    for failing in range(EXECUTIONS):
        names = [f"{failing}-{number}" for number in range(failing + 1)]
        for work in transactions:
            with suppress(LookupError), store.transaction():
                read_backlog(store)
                raise LookupError
            for name in names:
                if name == names[-1]:
                    injector.fail(work, name)
                with store.transaction():
                    work(store, name)
    add(store, job("last"))
    assert claim(store) == ["last"]
    assert store.totals().pending == 1
    assert store.list_files("") == []
    store.validate()
