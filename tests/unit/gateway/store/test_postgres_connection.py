"""The commits that a gateway's connection confirms while synchronous replication or the network fails."""

from __future__ import annotations

import pytest

from cluster.errors import StorageError
from cluster.gateway.store import postgres_connection
from cluster.gateway.store.engine import UNREACHABLE
from cluster.gateway.store.lanes import Lane
from tests.support.store.job_store import add, claim, job, perform
from tests.support.store.postgres import needed
from tests.support.store.postgres_store import (  # noqa: F401 (fixtures)
    Open,
    gateway_fixture,
    lanes_fixture,
    server_fixture,
)
from tests.support.store.replication import DEADLINE_S, Replication, replication_fixture  # noqa: F401 (fixture)

pytestmark = [pytest.mark.exhaustive, needed]


@pytest.mark.parametrize("function", ["pg_cancel_backend", "pg_terminate_backend"])
def test_commit_whose_wait_is_ended_is_confirmed_only_after_replication(
    gateway: Open, replication: Replication, function: str
) -> None:
    one = gateway(1)
    add(one, job("a"))
    replication.stall()
    request = replication.threads.submit(add, one, job("b"))
    first = replication.find_waiting_commit(request)
    replication.end_wait(function, first)
    replication.find_waiting_commit(request, other_than=first)
    replication.resume()
    request.result(DEADLINE_S)
    assert claim(one) == ["a", "b"]


def test_new_connection_reads_only_replicated_commits(gateway: Open, replication: Replication) -> None:
    """A restarted primary shows commits that no standby has."""
    one = gateway(1)
    add(one, job("a"))
    one.engine._connection.close()
    replication.stall()
    request = replication.threads.submit(perform, one, [lambda store: store.find("a", 0)])
    replication.find_waiting_commit(request)
    replication.resume()
    assert request.result(DEADLINE_S)[0].id == "a"


@pytest.mark.parametrize("lane", [Lane.EXTENSION, Lane.LOOKUPS, Lane.VIEWS])
def test_first_read_of_each_lane_waits_for_replication(lanes, replication, lane):
    stores = lanes().stores
    add(stores[Lane.QUEUE], job("a"))
    replication.stall()
    request = replication.threads.submit(perform, stores[lane], [lambda store: store.find("a", 0)])
    replication.find_waiting_commit(request)
    replication.resume()
    assert request.result(DEADLINE_S)[0].id == "a"


def test_extensions_change_whose_wait_is_cancelled_is_confirmed_once_after_replication(lanes, replication):
    def add_key(store):
        store.engine.execute("INSERT INTO keys VALUES (?)", (b"key",))
        return len(store.engine.execute("SELECT 1 FROM keys").fetchall())

    store = lanes().stores[Lane.EXTENSION]
    perform(store, [lambda store: store.engine.execute("CREATE TABLE keys (data BYTEA)")])
    perform(store, [add_key])
    replication.stall()
    request = replication.threads.submit(perform, store, [add_key])
    first = replication.find_waiting_commit(request)
    replication.end_wait("pg_cancel_backend", first)
    replication.find_waiting_commit(request, other_than=first)
    replication.resume()
    assert request.result(DEADLINE_S) + perform(store, [add_key]) == [2, 3]


def test_queued_requests_fail_fast_after_a_lock_timeout(
    gateway: Open, monkeypatch: pytest.MonkeyPatch
) -> None:
    holder = gateway(1)
    other = gateway(2)
    add(holder, job("a"))
    add(other, job("b"))
    monkeypatch.setattr(postgres_connection, "_BEGIN", postgres_connection._BEGIN.replace("20s", "50ms"))
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 3600)
    with holder.transaction():
        holder.find("a", 0)
        with pytest.raises(StorageError, match="is busy"):
            add(other, job("c"))
        with pytest.raises(StorageError, match=UNREACHABLE):
            add(other, job("d"))
