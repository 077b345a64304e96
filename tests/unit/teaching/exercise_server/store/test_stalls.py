"""A PostgreSQL that stands still makes no student late."""

import time
from datetime import UTC, datetime
from itertools import count
from types import SimpleNamespace

import pytest

from cluster.config import GatewaySettings
from cluster.gateway.store.lanes import Lane
from cluster.net.clock import monotonic_seconds, unix_seconds
from cluster.teaching.api.exercises import Rules
from cluster.teaching.exercise_server.store import exercises
from tests.support.store.postgres import needed
from tests.support.store.postgres_store import lanes_fixture  # noqa: F401 (fixture)
from tests.support.store.replication import DEADLINE_S, replication_fixture  # noqa: F401 (fixture)
from tests.support.store.stalls import proxy_fixture, short_timeouts_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.exercise_world import FILES
from tests.support.teaching.lane_world import LaneWorld

pytestmark = [pytest.mark.exhaustive, needed]

MARGIN_S = 0.04
WAIT_S = 0.5
ATTEMPTS = "/v1/student/attempts"


class Exam(LaneWorld):
    """Arrivals and the writing lane have their real clocks. Nothing is graded."""

    def __init__(self, stores, proxy):
        super().__init__(stores)
        self.engine = stores[Lane.EXTENSION].engine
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
