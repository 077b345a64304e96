"""The commits that a gateway's connection confirms while synchronous replication or the network fails."""

from __future__ import annotations

import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import psycopg
import pytest

from cluster.errors import StorageError
from cluster.gateway.store import postgres_connection
from cluster.gateway.store.engine import UNREACHABLE
from cluster.gateway.store.lanes import Lane
from cluster.net.clock import monotonic_seconds
from tests.support.job_store import add, claim, job, perform
from tests.support.postgres import Server, needed
from tests.support.postgres_store import (  # noqa: F401 (fixtures)
    Open,
    gateway_fixture,
    lanes_fixture,
    server_fixture,
)

pytestmark = [pytest.mark.exhaustive, needed]

DEADLINE_S = 60


class Replication:
    """Makes the server's commits wait for a standby that does not exist."""

    def __init__(self, admin: psycopg.Connection) -> None:
        self._admin = admin
        self.threads = ThreadPoolExecutor(1)

    def _require_standby(self, name: str) -> None:
        self._admin.execute(f"ALTER SYSTEM SET synchronous_standby_names = '{name}'")
        self._admin.execute("SELECT pg_reload_conf()")

    def stall(self) -> None:
        """Return once commits wait: the checkpointer applies the setting, before its next checkpoint."""
        self._require_standby("absent")
        while self._admin.execute("SHOW synchronous_standby_names").fetchone() != ("absent",):
            time.sleep(0.01)
        self._admin.execute("CHECKPOINT")

    def resume(self) -> None:
        self._require_standby("")

    def find_waiting_commit(self, request: Future, *, other_than: int = 0) -> int:
        """Return the process whose commit waits for the standby; the request must not end meanwhile."""
        query = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND pid <> %s"
        deadline = monotonic_seconds() + DEADLINE_S
        while not (row := self._admin.execute(query, (other_than,)).fetchone()):
            assert not request.done(), "the gateway has confirmed a commit that no standby has"
            assert monotonic_seconds() < deadline
            time.sleep(0.01)
        return row[0]

    def end_wait(self, function: str, process: int) -> None:
        self._admin.execute(f"SELECT {function}(%s)", (process,))


@pytest.fixture
def replication(server: Server, gateway: Open) -> Iterator[Replication]:
    del gateway  # its stores close after the commits have resumed
    with psycopg.connect(server.address, autocommit=True) as admin:
        replication = Replication(admin)
        yield replication
        replication.resume()
        replication.threads.shutdown()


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


@pytest.mark.parametrize("lane", [Lane.EXERCISES, Lane.LOOKUPS, Lane.STUDENTS])
def test_first_read_of_each_lane_waits_for_replication(lanes, replication, lane):
    stores = lanes().stores
    add(stores[Lane.QUEUE], job("a"))
    replication.stall()
    request = replication.threads.submit(perform, stores[lane], [lambda store: store.find("a", 0)])
    replication.find_waiting_commit(request)
    replication.resume()
    assert request.result(DEADLINE_S)[0].id == "a"


def test_change_of_exercises_whose_wait_is_cancelled_is_confirmed_once_after_replication(lanes, replication):
    def add_key(store):
        store.engine.execute("INSERT INTO exercise_key VALUES (?)", (b"key",))
        return len(store.engine.execute("SELECT 1 FROM exercise_key").fetchall())

    store = lanes().stores[Lane.EXERCISES]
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
