"""Requests wait for a bounded time while PostgreSQL is unreachable, and none is performed twice."""

from __future__ import annotations

import math

import psycopg
import pytest

from cluster.errors import StorageError
from cluster.gateway.store import postgres_connection, work_queue
from cluster.gateway.store.work_queue import StoreRequest, WorkQueue
from tests.support.store.job_store import add, add_one, claim, job
from tests.support.store.postgres import needed, pooled, pooler_needed, running
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)

pytestmark = [pytest.mark.exhaustive, needed]

WAIT_S = 15


@pytest.fixture(autouse=True)
def _without_backoff(monkeypatch):
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 0)


class Requests:
    """A work queue with a manual clock. Each request increments a counter, which reveals a repetition."""

    def __init__(self, store, **options):
        self.store = store
        self.now = 0
        self.results = {}
        self.queue = WorkQueue(store, lambda: self.now, self._deliver, **options)
        add(store, job("a"))

    def _deliver(self, completions):
        for request, result in completions:
            request.on_result(result)

    def submit(self, name, work=None, is_retried=True):
        def record(result):
            assert name not in self.results
            self.results[name] = getattr(result, "type", result)

        self.queue.add([StoreRequest(work or increment, self.now, WAIT_S, record, is_retried)])
        self.queue.run()

    def retry_at(self, now):
        self.now = now
        self.queue.run()


def increment(store):
    store.engine.execute("UPDATE jobs SET share = share + 1 WHERE id = 'a'")
    return store.engine.execute("SELECT share - 1 FROM jobs WHERE id = 'a'").fetchone()[0]


class Outage:
    """Ends a store's connection, and refuses new ones until `end`."""

    def __init__(self, store):
        self._connection = store.engine._connection
        self._address = self._connection._address
        self._commit = self._connection.commit

    def begin(self):
        self._connection.close()
        self._connection._address = self._address + " dbname=absent"

    def begin_during_commit(self, *, is_committed):
        def commit():
            self._connection.commit = self._commit
            if is_committed:
                self._commit()
            self.begin()
            raise psycopg.OperationalError("the connection is lost")

        self._connection.commit = commit

    def end(self):
        self._connection._address = self._address


@pytest.fixture
def requests(gateway):
    return Requests(gateway(1))


@pytest.fixture
def outage(requests):
    return Outage(requests.store)


def test_requests_wait_through_a_switchover_and_keep_their_order(gateway):
    with running() as primary, running(primary) as standby:
        primary.run("psql", "-c", "ALTER SYSTEM SET synchronous_standby_names = '*'")
        primary.run("psql", "-c", "SELECT pg_reload_conf()")
        requests = Requests(
            gateway(address=f"host={primary.folder},{standby.folder} dbname=postgres user=jobs")
        )
        requests.submit("before")
        primary.stop()
        requests.submit("first")
        requests.submit("second")
        requests.retry_at(WAIT_S - 1)
        assert requests.results == {"before": 1}
        standby.run("psql", "-c", "SELECT pg_promote()")
        requests.retry_at(WAIT_S - 1)
        assert requests.results == {"before": 1, "first": 2, "second": 3}
        assert not requests.queue.is_waiting


@pooler_needed
def test_request_is_retried_if_pgbouncer_loses_its_server(gateway, server):
    with pooled(server) as address:
        requests = Requests(gateway(address=address))
        attempts = []

        def lose_the_session_once(store):
            attempts.append(increment(store))
            if len(attempts) == 1:
                store.engine.execute("SELECT pg_terminate_backend(pg_backend_pid())").fetchall()
            return attempts[-1]

        requests.submit("request", lose_the_session_once)
        requests.retry_at(1)
        assert attempts == [1, 1]
        assert requests.results == {"request": 1}


def test_each_request_has_its_whole_wait_until_the_outage_has_lasted_that_long(requests, outage):
    outage.begin()
    requests.submit("first")
    requests.now = WAIT_S - 1
    requests.submit("second")
    requests.submit("impatient", is_retried=False)
    assert requests.results == {"impatient": StorageError}
    requests.retry_at(WAIT_S)
    requests.submit("late")
    assert requests.results == dict.fromkeys(["impatient", "first", "late"], StorageError)
    requests.retry_at(2 * WAIT_S - 1)
    assert requests.results["second"] is StorageError
    assert not requests.queue.is_waiting


def test_requests_wait_again_in_the_next_outage(requests, outage):
    for number in (1, 2):
        outage.begin()
        requests.submit(number)
        outage.end()
        requests.retry_at(number * 100)
    assert requests.results == {1: 1, 2: 2}


def test_error_of_a_reachable_database_fails_its_request_at_once(requests):
    requests.submit("wrong", lambda store: store.engine.execute("UPDATE jobs SET share = 1 / 0"))
    requests.submit("right")
    assert requests.results == {"wrong": StorageError, "right": 1}


@pytest.mark.parametrize("is_committed", [True, False])
def test_request_whose_commit_is_in_doubt_takes_effect_once(requests, outage, is_committed):
    outage.begin_during_commit(is_committed=is_committed)
    requests.submit("in doubt")
    requests.submit("next")
    assert requests.results == {}
    outage.end()
    requests.retry_at(1)
    assert requests.results == {"in doubt": 1, "next": 2}


def test_confirmed_commit_keeps_its_claims_and_counters(requests, outage):
    def add_and_claim(store):
        add_one(store, job("b"), 0, 9, at_once=False)
        return [claimed.record.id for claimed in store.claim(9, 10**9, {}).jobs]

    outage.begin_during_commit(is_committed=True)
    requests.submit("claim", add_and_claim)
    outage.end()
    requests.retry_at(1)
    assert requests.results == {"claim": ["a", "b"]}
    assert claim(requests.store) == []
    assert requests.store.totals().pending == 2
    requests.store.validate()


def test_commit_that_stays_in_doubt_is_not_repeated(requests, outage):
    outage.begin_during_commit(is_committed=True)
    requests.submit("in doubt")
    requests.retry_at(WAIT_S)
    outage.end()
    requests.submit("next")
    assert requests.results == {"in doubt": StorageError, "next": 2}


def test_commit_is_not_repeated_if_its_lease_was_revoked_meanwhile(requests, outage, server):
    outage.begin_during_commit(is_committed=True)
    requests.submit("in doubt")
    requests.submit("next")
    server.run("psql", "-c", "DELETE FROM gateways")
    outage.end()
    requests.retry_at(1)
    assert requests.results == {"in doubt": StorageError, "next": 2}


@pytest.mark.parametrize(("silent_s", "result"), [(WAIT_S - 1, 1), (WAIT_S, StorageError)])
def test_only_the_stall_counts_towards_the_deadline_of_long_work(requests, silent_s, result):
    def export(store):
        requests.now = 10 * WAIT_S
        store.engine.measure_silence = lambda: silent_s
        requests.queue.expire()
        return increment(store)

    requests.submit("export", export)
    assert requests.results == {"export": result}


@pytest.mark.parametrize(("outage_began_at", "result"), [(math.inf, 1), (0, StorageError)])
def test_allowed_slow_query_fails_only_while_the_followed_lane_stalls(gateway, outage_began_at, result):
    requests = Requests(gateway(), outage=work_queue.Outage(outage_began_at), allows_slow_queries=True)

    def export(store):
        requests.now = 2 * WAIT_S
        store.engine.measure_silence = lambda: 2 * WAIT_S
        requests.queue.expire()
        return increment(store)

    requests.submit("export", export)
    assert requests.results == {"export": result}
