"""Fixtures for a PostgreSQL that stands still."""

import pytest

from cluster.gateway.store import postgres_connection, watchdog
from tests.support.store.database_proxy import proxied


@pytest.fixture(autouse=True)
def short_timeouts_fixture(monkeypatch):
    monkeypatch.setattr(postgres_connection, "_BEGIN", postgres_connection._BEGIN.replace("20s", "100ms"))
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 0)
    monkeypatch.setattr(watchdog, "CHECK_S", 0.02)


@pytest.fixture(name="proxy")
def proxy_fixture(server):
    with proxied(server) as proxy:
        yield proxy
