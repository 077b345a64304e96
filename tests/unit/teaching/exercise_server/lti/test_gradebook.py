"""Grades reach platforms that behave as Canvas, Sakai and Open edX do, also when they throttle."""

import json

import pytest

from twisted.internet.defer import Deferred, fail, succeed

from cluster.teaching.exercise_server.lti.gradebook import BACKOFF_MAX_S, RENEWAL_S
from cluster.teaching.exercise_server.lti.messages import LEEWAY_S
from tests.support.network.lti_platform import RESULT_SCOPE, LearningPlatform
from tests.support.teaching.lti_vendors import Canvas, OpenEdx, Sakai
from tests.support.teaching.lti_world import LtiWorld


def intercept(world, path, respond):
    """Let `respond` handle the requests whose URL has `path`; return the list of these requests."""
    requests = []

    def call(*request):
        if path not in request[1]:
            return succeed(world.platform.handle(*request))
        requests.append(request)
        return respond(request)

    world.gateway.call_platform = call
    return requests


def earn_each(world, credential, *points):
    for each in points:
        world.earn(credential, each)
        world.wait(2)


def count_tokens(world):
    return sum(url.endswith("/token") for _method, url in world.platform.requests)


def measure_backlog(world):
    backlog = world.gateway.exercises.monitor.backlog
    return backlog.grades, backlog.refused


@pytest.mark.exhaustive
def test_canvas_records_the_time_of_the_attempt_and_not_that_of_the_delivery():
    world = LtiWorld(vendor=Canvas)
    credential, submitted = world.admit(), world.gateway.utc()
    intercept(world, "/scores", lambda _request: succeed((503, b"")))
    world.earn(credential, 1)
    world.wait(60)
    world.connect()
    world.wait(int(BACKOFF_MAX_S))
    assert world.platform.submissions == {"u1": [pytest.approx(submitted, abs=0.01)]}


@pytest.mark.exhaustive
def test_canvas_gets_a_better_grade_at_its_own_limit_of_attempts():
    world = LtiWorld(vendor=Canvas)
    world.platform.attempts_max = 2
    earn_each(world, world.admit(), 0, 1, 2)
    assert (world.platform.grades(world.id), len(world.platform.submissions["u1"])) == ({"u1": 2}, 2)
    assert world.list_undelivered() == {}


def delay(world, credential, points, path="/scores", status=503):
    intercept(world, path, lambda _request: succeed((status, b"")))
    earn_each(world, credential, points)


def resume(world):
    world.connect()
    world.wait(20)
    return world.platform.grades(world.id)["u1"]


@pytest.mark.exhaustive
@pytest.mark.parametrize("vendor", [Canvas, Sakai, LearningPlatform])
@pytest.mark.parametrize(("delivered", "correction"), [((), 1.5), ((0,), 1.5), ((0, 1), 0)])
def test_a_retry_keeps_a_teachers_correction_until_manual_points_decide(vendor, delivered, correction):
    world = LtiWorld(vendor=vendor)
    credential = world.admit()
    earn_each(world, credential, *delivered)
    delay(world, credential, 2)
    world.platform.grade_by_hand(world.id, "u1", correction)
    assert (resume(world), measure_backlog(world)) == (correction, (0, 1))
    assert "may be a teacher's correction" in world.list_undelivered()["u1"]
    assert world.call("PATCH", f"{world.path}/students/3", "ann", {"points": 2})[0] == 200
    assert (resume(world), world.list_undelivered()) == (2, {})


@pytest.mark.exhaustive
def test_a_correction_survives_a_time_in_which_the_platform_refuses_all_tokens():
    world = LtiWorld(vendor=Sakai)
    delay(world, world.admit(), 2, "/token", 400)
    assert "`token_audience`" in world.list_undelivered()["u1"]
    world.platform.grade_by_hand(world.id, "u1", 1)
    assert resume(world) == 1


@pytest.mark.exhaustive
def test_a_correction_survives_the_retry_for_a_gateway_that_has_died():
    world = LtiWorld(vendor=Sakai)
    intercept(world, "/scores", lambda _request: Deferred())
    earn_each(world, world.admit(), 2)
    world.gateway.exercises.lti.sender.stop()
    world.platform.grade_by_hand(world.id, "u1", 1)
    world.gateway.exercises.lti.sender.start()
    resume(world)
    assert (resume(world), measure_backlog(world)) == (1, (0, 1))


@pytest.mark.exhaustive
def test_a_cell_that_the_teacher_clears_again_gets_the_grade():
    world = LtiWorld(vendor=Canvas)
    delay(world, world.admit(), 2)
    for points in (1, None):
        world.platform.grade_by_hand(world.id, "u1", points)
        resume(world)
    assert (resume(world), world.list_undelivered()) == (2, {})


@pytest.mark.exhaustive
@pytest.mark.parametrize("has_arrived", [False, True])
def test_a_retry_replaces_the_tools_own_scores_even_those_without_a_response(has_arrived):
    world = LtiWorld(vendor=Canvas)
    credential = world.admit()
    earn_each(world, credential, 0)
    intercept(
        world,
        "/scores",
        lambda request: (has_arrived and world.platform.handle(*request), fail(OSError()))[1],
    )
    earn_each(world, credential, 1)
    delay(world, credential, 2)
    assert (resume(world), world.list_undelivered()) == (2, {})


@pytest.mark.exhaustive
def test_a_retry_waits_while_reading_the_cell_fails():
    world = LtiWorld()
    delay(world, world.admit(), 2)
    intercept(world, "/results", lambda _request: succeed((500, b"")))
    world.wait(10)
    assert (len(world.platform.scores), resume(world)) == (0, 2)


@pytest.mark.exhaustive
@pytest.mark.parametrize("correction", [None, 1])
def test_without_the_scope_for_results_a_retry_relies_on_its_timestamp(correction):
    world = LtiWorld(vendor=Canvas)
    world.platform.scopes.remove(RESULT_SCOPE)
    delay(world, world.admit(), 2)
    if correction:
        world.platform.grade_by_hand(world.id, "u1", correction)
    assert resume(world) == (correction or 2)


def test_the_teacher_sees_why_canvas_refuses_a_grade():
    world = LtiWorld(vendor=Canvas)
    world.platform.dropped.add("u1")
    earn_each(world, world.admit(), 1)
    assert world.list_undelivered()["u1"].endswith("status 422: This user is not a student of the course")


@pytest.mark.exhaustive
@pytest.mark.parametrize(("vendor", "rejection"), [(Sakai, 403), (Sakai, 400), (LearningPlatform, 401)])
def test_a_rejected_token_is_renewed_within_the_delivery(vendor, rejection):
    world = LtiWorld(vendor=vendor)
    world.platform.rejection = rejection
    credential = world.admit()
    earn_each(world, credential, 1)
    world.platform.tokens.clear()
    earn_each(world, credential, 2)
    assert (world.platform.grades(world.id), count_tokens(world)) == ({"u1": 2}, 2)


@pytest.mark.exhaustive
def test_grades_that_a_new_token_does_not_help_are_refused_and_share_one_renewal():
    world = LtiWorld()
    intercept(world, "/scores", lambda _request: succeed((401, b"")))
    for user in range(10):
        world.earn(world.admit(f"u{user}"), 1)
    world.wait(int(RENEWAL_S) - 10)
    assert (measure_backlog(world), count_tokens(world)) == ((0, 10), 2)


@pytest.mark.exhaustive
@pytest.mark.parametrize("vendor", [OpenEdx, Canvas, Sakai, LearningPlatform])
def test_a_retry_after_a_lost_response_has_a_later_timestamp_and_ends_as_a_delivery(vendor):
    world = LtiWorld(vendor=vendor)
    world.platform.scopes.remove(RESULT_SCOPE)
    credential = world.admit()
    lost = intercept(world, "/scores", lambda request: world.platform.handle(*request) and fail(OSError()))
    earn_each(world, credential, 1)
    retries = intercept(world, "/scores", lambda request: succeed(world.platform.handle(*request)))
    world.wait(10)
    stamps = [json.loads(request[3])["timestamp"] for request in lost + retries]
    assert lost
    assert stamps == sorted(set(stamps))
    assert (world.platform.grades(world.id), world.list_undelivered()) == ({"u1": 1}, {})


@pytest.mark.exhaustive
@pytest.mark.parametrize("skew_s", [1 - LEEWAY_S, LEEWAY_S - 1])
def test_a_grade_arrives_when_the_clocks_differ_as_much_as_a_launch_tolerates(skew_s):
    world = LtiWorld(vendor=OpenEdx)
    world.platform.now = lambda: world.gateway.utc() + skew_s
    earn_each(world, world.admit(), 1)
    assert world.platform.grades(world.id) == {"u1": 1}


@pytest.mark.exhaustive
@pytest.mark.parametrize("path", ["/token", "/scores"])
def test_retry_after_pauses_all_grades_of_the_platform(path):
    world = LtiWorld()
    credentials = [world.admit(f"u{user}") for user in range(10)]
    throttled = (429, b'{"error": "Slow down"}', {"retry-after": "60"})
    requests = intercept(world, path, lambda _request: succeed(throttled))
    for credential in credentials:
        earn_each(world, credential, 1)
    world.wait(38)
    assert (len(requests), measure_backlog(world)) == (1, (10, 0))
    assert [each.endswith("status 429: Slow down") for each in world.list_undelivered().values()] == [
        True
    ] * 10
    world.connect()
    world.wait(6)
    assert len(world.platform.grades(world.id)) == 10


@pytest.mark.exhaustive
def test_an_outage_gets_one_request_for_each_step_of_the_backoff():
    world = LtiWorld()
    credentials = [world.admit(f"u{user}") for user in range(10)]
    requests = intercept(world, "/scores", lambda _request: fail(ConnectionRefusedError()))
    for credential in credentials:
        world.earn(credential, 1)
    world.wait(120)
    assert len(requests) == 7  # after 0, 1, 3, 7, 15, 31 and 63 s


@pytest.mark.exhaustive
@pytest.mark.parametrize(("remaining", "backlog"), [("0.0", (1, 0)), ("699.5", (0, 1))])
def test_a_403_with_an_exhausted_rate_limit_is_no_refusal(remaining, backlog):
    world = LtiWorld(vendor=Canvas)
    intercept(world, "/scores", lambda _request: succeed((403, b"", {"x-rate-limit-remaining": remaining})))
    world.earn(world.admit(), 1)
    world.wait(4)
    assert measure_backlog(world) == backlog


def test_an_error_for_one_grade_delays_no_other():
    world = LtiWorld()

    def respond(request):
        return succeed((500, b"") if b'"u1"' in request[3] else world.platform.handle(*request))

    intercept(world, "/scores", respond)
    world.earn(world.admit("u1"), 1)
    world.wait(100)
    earn_each(world, world.admit("u2"), 1)
    assert world.platform.grades(world.id) == {"u2": 1}
