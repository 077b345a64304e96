"""Fixtures that open job stores on a PostgreSQL server of the test module."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing

import psycopg
import pytest

from cluster.gateway.store.postgres import PostgresEngine
from cluster.gateway.store.postgres_connection import PostgresConnection
from cluster.gateway.store.postgres_database import PostgresDatabase
from cluster.gateway.store.store import JobStore
from cluster.net.clock import monotonic_seconds
from tests.support.store.job_store import SETTINGS
from tests.support.store.postgres import Server, running

Open = Callable[..., JobStore]


@pytest.fixture(name="server", scope="module")
def server_fixture() -> Iterator[Server]:
    with running() as server:
        yield server


@pytest.fixture(name="gateway")
def gateway_fixture(server: Server) -> Iterator[Open]:
    """Opens an empty database, as a gateway with that id."""
    with psycopg.connect(server.address, autocommit=True) as admin:
        admin.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    opened: list[JobStore] = []

    def open_as(node: int = 0, cluster: str = "demo", address: str = "", settings=SETTINGS) -> JobStore:
        connection = PostgresConnection(address or server.address, monotonic_seconds, lambda _text: None)
        opened.append(store := JobStore(PostgresEngine(connection, settings, cluster, node)))
        return store

    yield open_as
    for one in opened:
        one.engine.close()


class Lanes:
    """One gateway's database, with a store for each lane."""

    def __init__(self, node, address, settings):
        connection = PostgresConnection(address, monotonic_seconds, lambda _text: None)
        self.database = PostgresDatabase(connection, settings, "demo", node)
        self.stores = {lane: JobStore(engine) for lane, engine in self.database.engines.items()}

    def do(self, lane, work):
        store = self.stores[lane]
        with store.transaction():
            return work(store)

    def close(self):
        for store in self.stores.values():
            store.engine.close()
        self.database.close()


@pytest.fixture(name="lanes")
def lanes_fixture(server, gateway):
    """Opens the empty database with all lanes of a gateway."""
    del gateway  # it empties the database
    with ExitStack() as stack:

        def open_as(node=0, address="", settings=SETTINGS):
            return stack.enter_context(closing(Lanes(node, address or server.address, settings)))

        yield open_as
