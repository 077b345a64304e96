"""While PostgreSQL stands still, each request waits for its own deadline."""

import queue
import time
from contextlib import ExitStack, closing, contextmanager
from threading import Event
from types import SimpleNamespace

import psycopg
import pytest

from cluster.errors import StorageError
from cluster.gateway.store import watchdog, work_queue
from cluster.gateway.store.engine import ConnectionLost
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.postgres_connection import LOCK
from cluster.gateway.store.thread import StoreThread
from cluster.net.clock import monotonic_seconds
from tests.support.store.job_store import add, add_one, claim, job
from tests.support.store.postgres import needed, pooled, pooler_needed
from tests.support.store.postgres_store import lanes_fixture  # noqa: F401 (fixture)
from tests.support.store.replication import DEADLINE_S, replication_fixture  # noqa: F401 (fixture)
from tests.support.store.stalls import proxy_fixture, short_timeouts_fixture  # noqa: F401 (fixtures)

pytestmark = [pytest.mark.exhaustive, needed]

WAIT_S = 0.5


def test_retry_of_a_job_is_acknowledged_only_after_replication(gateway, replication):
    store = gateway()
    add(store, job("a", key="key"), at_once=True)
    replication.stall()
    retry = replication.threads.submit(add, store, job("b", key="key"), at_once=True)
    replication.find_waiting_commit(retry)
    replication.resume()
    assert retry.result(DEADLINE_S)[0].id == "a"


def test_new_sessions_do_not_pile_up_behind_an_absent_standby(gateway, lanes, replication):
    claim(gateway(1))
    other = lanes(2)
    replication.stall()
    first = replication.threads.submit(other.do, Lane.EXTENSION, repr)
    replication.find_waiting_commit(first)
    other.database.interrupt(0)
    assert isinstance(first.exception(DEADLINE_S), ConnectionLost)
    for lane in Lane:
        with pytest.raises(ConnectionLost):
            other.do(lane, repr)
    assert replication.count_waiting() == 1


@contextmanager
def run_lane(store):
    """Yield a function that returns the result of work, from a thread with its watchdog."""
    calls = queue.SimpleQueue()
    reactor = SimpleNamespace(callFromThread=lambda *call: calls.put(call))

    def perform(work, stalled_s=DEADLINE_S, wait_s=DEADLINE_S):
        results = []
        patch.setattr(work_queue, "STALLED_S", stalled_s)
        thread._wait_s = wait_s
        thread.do(work).addBoth(results.append)
        deliver, completions = calls.get(timeout=DEADLINE_S)
        deliver(completions)
        return results[0]

    thread = StoreThread(reactor, store, monotonic_seconds)
    guard = watchdog.Watchdog(lambda _waited_s: None, thread.expire)
    with pytest.MonkeyPatch.context() as patch, closing(thread), ExitStack() as stack:
        guard.start()
        stack.callback(guard.stop)
        yield perform


def check_deadline(perform, work):
    began = monotonic_seconds()
    assert perform(work, stalled_s=WAIT_S / 2, wait_s=WAIT_S).check(StorageError)
    assert WAIT_S <= monotonic_seconds() - began < WAIT_S + 10


def claim_all(store):
    return store.claim(9, 10**9, {})


def add_at_once(store):
    return add_one(store, job("b"), 0, 9, at_once=True)


@pytest.mark.parametrize(
    "obstacle", ["lock", "silence", "connection", pytest.param("pooler", marks=pooler_needed)]
)
def test_request_fails_at_its_deadline_and_has_no_later_effect(proxy, gateway, server, obstacle):
    with ExitStack() as stack:
        address = stack.enter_context(pooled(server)) if obstacle == "pooler" else proxy.address
        store = gateway(address=address)
        add(store, job("a"))
        if obstacle in {"connection", "pooler"}:
            store.engine._connection.close()
        perform = stack.enter_context(run_lane(store))
        with ExitStack() as stall:
            if obstacle in {"lock", "pooler"}:  # the holder also takes the pooler's only session
                stall.enter_context(psycopg.connect(address)).execute(f"SELECT pg_advisory_xact_lock({LOCK})")
            else:
                resumed = Event()
                proxy.before_request = resumed.wait
                stall.callback(resumed.set)
            check_deadline(perform, add_at_once)
        assert [claimed.record.id for claimed in perform(claim_all).jobs] == ["a"]


@pytest.mark.parametrize("work", [claim_all, add_at_once])
def test_jobs_return_to_the_queue_if_their_request_fails_while_its_commit_waits(gateway, replication, work):
    store = gateway()
    add(store, job("a"))
    with run_lane(store) as perform, ExitStack() as stall:
        replication.stall()
        stall.callback(replication.resume)
        check_deadline(perform, work)
        replication.resume()
        assert len(perform(claim_all).jobs) == store.totals().pending


def test_long_work_has_no_deadline_while_the_database_responds(gateway):
    with run_lane(gateway()) as perform:
        assert perform(lambda store: time.sleep(0.1) or claim_all(store), wait_s=0.01).is_drained
