"""Counts the round trips to PostgreSQL."""

from collections import Counter
from contextlib import contextmanager

import pytest

from cluster.gateway.store.postgres_session import PostgresSession


class RoundTrips:
    """Counts those of named steps, but not those that a reader's new session needs."""

    def __init__(self):
        self.counts = Counter()
        self.name = None

    @contextmanager
    def of(self, name):
        self.name = name
        yield
        self.name = None


@pytest.fixture(name="trips")
def trips_fixture(monkeypatch):
    trips = RoundTrips()
    exchange = PostgresSession.exchange

    def count(session, queries):
        is_new_reader = getattr(session, "_pool", None) is not None and session.verified_at is None
        if trips.name and not is_new_reader:
            trips.counts[trips.name] += 1
        return exchange(session, queries)

    monkeypatch.setattr(PostgresSession, "exchange", count)
    return trips
