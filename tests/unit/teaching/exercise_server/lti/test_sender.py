"""Grades reach the platform."""

import pytest

from twisted.internet.defer import Deferred, fail, succeed

from cluster.teaching.exercise_server.lti.gradebook import BACKOFF_MAX_S
from cluster.teaching.exercise_server.lti.sender import HOLD_S
from tests.support.network.lti_platform import GRADES, SCOPE
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.lti_world import LtiWorld


@pytest.fixture
def world():
    return LtiWorld()


def list_scores(world):
    return [each["scoreGiven"] for each in world.platform.scores]


def intercept_scores(world, respond):
    """Let `respond` handle the requests for scores; return the list of their times."""
    times = []

    def call(*request):
        if "/scores" not in request[1]:
            return succeed(world.platform.handle(*request))
        times.append(world.gateway.clock.seconds())
        return respond(request)

    world.gateway.call_platform = call
    return times


@pytest.mark.exhaustive
def test_the_counted_attempt_is_sent_also_when_the_rule_changes(world):
    credential = world.admit()
    for points in (1, 2, 0):
        world.earn(credential, points)
        world.wait(2)
    assert list_scores(world) == [1, 2]
    world.call("PATCH", world.path, "ann", {"counts": "last"})
    world.wait(2)
    world.call("POST", "/v1/exercises", "ann", describe_publication(counts="best"))
    world.wait(2)
    assert list_scores(world) == [1, 2, 0, 2]
    assert (world.platform.grades(world.id), world.list_undelivered()) == ({"u1": 2}, {})
    assert sum(url.endswith("/token") for _method, url in world.platform.requests) == 1


@pytest.mark.exhaustive
def test_a_grade_outlasts_a_long_outage_and_is_shown_meanwhile(world):
    world.earn(world.admit(), 1)
    times = intercept_scores(world, lambda _request: fail(ConnectionRefusedError()))
    world.wait(3600)
    assert (times[1] - times[0], times[-1] - times[-2]) == (2, BACKOFF_MAX_S)
    assert "does not respond" in world.list_undelivered()["u1"]
    assert (
        world.gateway.exercises.monitor.backlog.grades,
        world.gateway.exercises.monitor.backlog.grades_s,
    ) == (1, 3600)
    world.connect()
    world.wait(int(BACKOFF_MAX_S))
    assert (list_scores(world), world.gateway.exercises.monitor.backlog.grades, world.list_undelivered()) == (
        [1],
        0,
        {},
    )


def test_a_late_request_does_not_replace_a_newer_score(world):
    credential, late = world.admit(), []
    times = intercept_scores(world, lambda request: late.append(request) or Deferred())
    world.earn(credential, 1)
    world.wait(2)
    world.earn(credential, 2)
    world.wait(6)
    assert len(times) == 1
    world.connect()
    world.wait(10)
    assert (world.platform.handle(*late[0])[0], list_scores(world)) == (409, [2])


def test_a_lost_response_ends_as_a_delivery(world):
    world.earn(world.admit(), 1)
    intercept_scores(world, lambda request: world.platform.handle(*request) and fail(ConnectionResetError()))
    world.wait(2)
    world.connect()
    world.wait(10)
    assert (world.platform.grades(world.id), world.list_undelivered()) == ({"u1": 1}, {})


def test_a_grade_of_a_stopped_gateway_is_sent_after_its_claim_expires(world):
    world.earn(world.admit(), 1)
    intercept_scores(world, lambda _request: Deferred())
    world.wait(2)
    sender = world.gateway.exercises.lti.sender
    sender.stop()
    world.connect()
    sender.start()
    world.wait(int(HOLD_S))
    assert list_scores(world) == [1]


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("status", "waiting", "refused"), [(404, 0, 1), (412, 0, 1), (302, 1, 0), (500, 1, 0), (503, 1, 0)]
)
def test_a_refused_grade_is_counted_separately_and_retried(world, status, waiting, refused):
    world.earn(world.admit(), 1)
    times = intercept_scores(world, lambda _request: succeed((status, b"")))
    world.wait(10)
    backlog = world.gateway.exercises.monitor.backlog
    assert (backlog.grades, backlog.refused, len(times)) == (waiting, refused, 4)
    assert str(status) in world.list_undelivered()["u1"]


def test_a_line_item_that_appears_later_gets_the_grade(world):
    world.earn(world.admit(changes={GRADES: None}), 1)
    assert world.list_undelivered() == {"u1": "the activity accepts no grades"}
    world.admit()
    world.admit(changes={GRADES: {"scope": [SCOPE], "lineitem": world.platform.locate_line_item("copy")}})
    world.wait(2)
    assert world.platform.grades(world.id) == world.platform.grades("copy") == {"u1": 1}


def test_attempts_without_a_result_are_measured(world):
    world.submit(world.first)
    world.wait(4)
    backlog = world.gateway.exercises.monitor.backlog
    assert (backlog.attempts, backlog.attempts_s) == (1, 4)
