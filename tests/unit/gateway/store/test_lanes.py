"""Lanes wait only for what they share, and gateways wake each other."""

import queue
from contextlib import closing, suppress

import psycopg
import pytest

from cluster.errors import StorageError
from cluster.gateway.store import postgres_connection, watchdog
from cluster.gateway.store.engine import ConnectionLost, Topic, WriteRefused
from cluster.gateway.store.lanes import READING_LANES, Lane
from cluster.gateway.store.postgres_connection import LOCK
from cluster.gateway.store.postgres_notifications import CHANNEL
from cluster.gateway.store.sqlite import SqliteEngine, SqliteReader
from cluster.gateway.store.store import JobStore
from tests.support.store.job_store import SETTINGS, add, ended, job
from tests.support.store.postgres import needed, pooled, pooler_needed
from tests.support.store.postgres_store import lanes_fixture  # noqa: F401 (fixture)
from tests.support.waiting import eventually

pytestmark = [pytest.mark.exhaustive, needed]

READERS = [lane for lane in Lane if lane in READING_LANES]
DEADLINE_S = 60


@pytest.fixture(autouse=True)
def _without_waits(monkeypatch):
    monkeypatch.setattr(postgres_connection, "_BEGIN", postgres_connection._BEGIN.replace("20s", "200ms"))
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 0)


def count_jobs(store):
    return store.engine.execute("SELECT count(*) FROM jobs").fetchone()[0]


def list_blocked(gateway):
    blocked = set(Lane)
    for lane in Lane:
        with suppress(StorageError):
            gateway.do(lane, count_jobs)
            blocked.remove(lane)
    return blocked


@pytest.mark.parametrize("lane", Lane)
def test_transaction_blocks_only_the_writers_of_its_own_lane(lanes, lane):
    holder = lanes(1).stores[lane]
    with holder.transaction():
        count_jobs(holder)
        assert list_blocked(lanes(2)) == {lane} - READING_LANES


def test_lock_of_the_whole_store_blocks_all_writers_and_no_reader(lanes, server):
    lanes(1).do(Lane.QUEUE, count_jobs)
    with psycopg.connect(server.address) as earlier:
        earlier.execute(f"SELECT pg_advisory_xact_lock({LOCK})")
        assert list_blocked(lanes(2)) == {Lane.QUEUE, Lane.EXTENSION}


def test_change_by_an_extension_can_lock_the_uploads_too(lanes):
    holder = lanes(1).stores[Lane.EXTENSION]
    with holder.transaction():
        holder.engine.lock_queue()
        count_jobs(holder)
        assert list_blocked(lanes(2)) == {Lane.QUEUE, Lane.EXTENSION}


def check_snapshot(reader, writer):
    with reader.transaction():
        assert count_jobs(reader) == 0
        add(writer, job("a"))
        with pytest.raises(WriteRefused):
            reader.engine.execute("DELETE FROM jobs")
        assert count_jobs(reader) == 0
    with reader.transaction():
        assert count_jobs(reader) == 1


def test_report_reads_one_snapshot_while_jobs_are_added(lanes):
    stores = lanes().stores
    check_snapshot(stores[Lane.REPORTS], stores[Lane.QUEUE])


def test_report_reads_one_snapshot_of_sqlite_while_jobs_are_added(tmp_path):
    path = tmp_path / "jobs"
    with closing(SqliteEngine(path, SETTINGS)) as writer, closing(SqliteReader(path, SETTINGS)) as reader:
        check_snapshot(JobStore(reader), JobStore(writer))


@pytest.mark.parametrize("lane", [Lane.EXTENSION, *READERS])
def test_lane_recovers_from_more_errors_than_the_pool_has_sessions(lanes, lane):
    gateway = lanes()
    for _error in range(len(READERS) + 1):
        with pytest.raises(StorageError):
            gateway.do(lane, lambda store: store.engine.execute("SELECT 1 / 0").fetchall())
        with pytest.raises(ZeroDivisionError):
            gateway.do(lane, lambda store: 1 / count_jobs(store))
        assert gateway.do(lane, count_jobs) == 0


def test_readers_report_an_outage_and_return_after_it(lanes, server):
    gateway = lanes()
    gateway.do(Lane.VIEWS, count_jobs)
    server.stop()
    try:
        for lane in READERS:
            with pytest.raises(ConnectionLost):
                gateway.do(lane, count_jobs)
    finally:
        server.start()
    eventually(lambda: not list_blocked(gateway), "all lanes work")


def test_readers_leave_their_server_when_a_writer_has_lost_it(lanes):
    def read_process(store):
        return store.engine.execute("SELECT pg_backend_pid()").fetchone()

    gateway = lanes()
    gateway.do(Lane.QUEUE, count_jobs)
    before = {gateway.do(Lane.VIEWS, read_process) for _read in range(10)}
    assert len(before) <= len(READERS)
    gateway.database.connections[Lane.QUEUE].close()
    assert gateway.do(Lane.VIEWS, read_process) not in before


@pooler_needed
def test_all_lanes_share_one_session_behind_pgbouncer_and_none_listens(lanes, server):
    with pooled(server) as address:
        gateway = lanes(1, address)
        gateway.database.listen(print)
        assert gateway.database._listener._stopped.wait(DEADLINE_S)
        for _execution in range(8):
            assert not list_blocked(gateway)
        with psycopg.connect(address) as other:
            assert other.execute("SELECT pg_listening_channels()").fetchall() == []


def test_gateway_hears_the_commits_of_others_also_after_a_lost_connection(lanes, server):
    heard = queue.SimpleQueue()
    listener = lanes(1)
    other = lanes(2).stores[Lane.QUEUE]
    listener.database.listen(lambda *notification: heard.put(notification))
    query = (
        f"SELECT pid FROM pg_stat_activity WHERE query = 'LISTEN {CHANNEL}' AND state = 'idle' AND pid <> %s"
    )
    with psycopg.connect(server.address, autocommit=True) as admin:
        first = eventually(lambda: admin.execute(query, (0,)).fetchone(), "it listens")
        admin.execute("SELECT pg_terminate_backend(%s)", first)
        eventually(lambda: admin.execute(query, first).fetchone(), "it listens again")
        admin.execute(f"NOTIFY {CHANNEL}")
    ended(listener.stores[Lane.QUEUE], "own")
    ended(other, "a")
    add(other, job("b"))
    assert heard.get(timeout=DEADLINE_S) == (Topic.ENDED, ["a"])
    assert heard.get(timeout=DEADLINE_S) == (Topic.QUEUED, [])


@pytest.mark.parametrize("lane", Lane)
def test_watchdog_ends_the_wait_for_a_hung_server_and_leaves_idle_sessions(lanes, monkeypatch, lane):
    monkeypatch.setattr(watchdog, "CHECK_S", 0.01)
    monkeypatch.setattr(watchdog, "STUCK_S", 0.05)
    gateway = lanes()
    gateway.do(lane, count_jobs)
    gateway.database.interrupt(0)
    gateway.do(lane, count_jobs)
    guard = watchdog.Watchdog(gateway.database.interrupt, lambda: None)
    with psycopg.connect(gateway.database._address) as holder:
        holder.execute("SELECT pg_advisory_xact_lock(1)")
        hang = "SELECT set_config('lock_timeout', '0', true), pg_advisory_xact_lock(1)"
        guard.start()
        try:
            with pytest.raises(ConnectionLost):
                gateway.do(lane, lambda store: store.engine.execute(hang).fetchall())
        finally:
            guard.stop()
