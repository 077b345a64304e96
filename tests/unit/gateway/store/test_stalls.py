"""A PostgreSQL that stands still makes nobody late, and each request waits for its own deadline."""

import queue
import time
from contextlib import ExitStack, closing, contextmanager
from datetime import UTC, datetime
from itertools import count
from threading import Event
from types import SimpleNamespace

import psycopg
import pytest

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store import postgres_connection, watchdog, work_queue
from cluster.gateway.store.engine import ConnectionLost
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.postgres_connection import LOCK
from cluster.gateway.store.thread import StoreThread
from cluster.net.clock import monotonic_seconds, unix_seconds
from cluster.teaching.api.exercises import Rules
from cluster.teaching.exercise_server.store import exercises
from tests.support.store.database_proxy import proxied
from tests.support.store.job_store import add, add_one, claim, job
from tests.support.store.postgres import needed, pooled, pooler_needed
from tests.support.store.postgres_store import lanes_fixture  # noqa: F401 (fixture)
from tests.support.store.replication import DEADLINE_S, replication_fixture  # noqa: F401 (fixture)
from tests.support.teaching.exercise_world import FILES
from tests.support.teaching.lane_world import LaneWorld

pytestmark = [pytest.mark.exhaustive, needed]

MARGIN_S = 0.04
WAIT_S = 0.5
ATTEMPTS = "/v1/student/attempts"


@pytest.fixture(autouse=True)
def _with_short_timeouts(monkeypatch):
    monkeypatch.setattr(postgres_connection, "_BEGIN", postgres_connection._BEGIN.replace("20s", "100ms"))
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 0)
    monkeypatch.setattr(watchdog, "CHECK_S", 0.02)


@pytest.fixture
def proxy(server):
    with proxied(server) as proxy:
        yield proxy


class Exam(LaneWorld):
    """Arrivals and the writing lane have their real clocks. Nothing is graded."""

    def __init__(self, stores, proxy):
        super().__init__(stores)
        self.engine = stores[Lane.EXERCISES].engine
        del self.engine.now, self.engine.convert_time
        self.service.students._clock = SimpleNamespace(seconds=monotonic_seconds)
        self.service.queue.stop()
        self._proxy = proxy
        self.has_stalled = False

    def set_deadline(self, deadline, **rules):
        with self.engine.transaction():
            self.engine.execute("DELETE FROM attempts")
            changed = Rules(deadline=datetime.fromtimestamp(deadline, UTC), **rules)
            exercises.set_rules(self.engine, self.id, changed)

    def stall(self, direction, round_trip, until):
        """Hold back the request or the response of a later round trip."""
        wanted = self._proxy.round_trips + round_trip
        self.has_stalled = False

        def wait():
            if self._proxy.round_trips == wanted:
                self.has_stalled = True
                time.sleep(max(0, until - unix_seconds()))

        setattr(self._proxy, f"before_{direction}", wait)

    def post_across_deadline(self, path, body, direction, round_trip, **rules):
        """Return the response to a punctual request that needs a new session, and its deadline."""
        with self.batched():
            sent = self.send("POST", path, self.first, body)
            deadline = unix_seconds() + MARGIN_S
            self.set_deadline(deadline, **rules)
            self.engine.close()
            self.stall(direction, round_trip, deadline + MARGIN_S)
        return self.read(sent), deadline


@pytest.fixture
def exam(proxy, lanes):
    return Exam(lanes(address=proxy.address, settings=GatewaySettings()).stores, proxy)


@pytest.mark.parametrize("direction", ["request", "response"])
def test_punctual_submission_is_accepted_whichever_round_trip_stalls_across_the_deadline(exam, direction):
    for round_trip in count(1):
        (status, attempt), deadline = exam.post_across_deadline(ATTEMPTS, FILES, direction, round_trip)
        assert status == 202, round_trip
        assert datetime.fromisoformat(attempt["created"]).timestamp() < deadline
        if not exam.has_stalled:
            break
    assert round_trip > 10


def test_stall_causes_no_penalty_and_no_late_draft_also_at_a_gateway_that_starts(exam):
    late = {"late_until": datetime(2999, 1, 1, tzinfo=UTC), "late_penalty": 50}
    exam.service.students.key = b""
    (status, attempt), _deadline = exam.post_across_deadline(ATTEMPTS, FILES, "request", 1, **late)
    assert status == 202
    assert not attempt.get("late")
    draft = {"draft": {"revision": "a", **FILES}}
    (_status, stored), deadline = exam.post_across_deadline("/v1/student/draft", draft, "request", 1)
    assert datetime.fromisoformat(stored["saved"]).timestamp() < deadline


def test_late_submission_stays_late_if_the_clocks_reading_is_delayed(exam):
    exam.set_deadline(unix_seconds() - WAIT_S)
    exam.stall("response", 1, unix_seconds() + 2 * WAIT_S)
    assert exam.submit(exam.first)[0] == 403
    assert exam.has_stalled


def test_retry_of_an_attempt_is_acknowledged_only_after_replication(exam, replication):
    assert exam.submit(exam.first, "key")[0] == 202
    replication.stall()
    retry = replication.threads.submit(exam.submit, exam.first, "key")
    replication.find_waiting_commit(retry)
    replication.resume()
    assert retry.result(DEADLINE_S)[1]["number"] == 1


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
    first = replication.threads.submit(other.do, Lane.EXERCISES, repr)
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
