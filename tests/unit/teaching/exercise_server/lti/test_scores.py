"""Scores, and the messages in the responses of platforms."""

import json

import pytest

from cluster.teaching.exercise_server.lti.http_client import FetchResponse
from cluster.teaching.exercise_server.lti.scores import (
    CANVAS_SUBMISSION,
    MESSAGE_MAX,
    Result,
    compare_result,
    describe_response,
    encode_score,
    parse_result,
)
from cluster.teaching.exercise_server.store.lti import ClaimedGrade, OwnScore

PLAIN = {"content-type": "text/plain; charset=utf-8"}


@pytest.mark.parametrize(
    ("body", "headers", "expected"),
    [
        pytest.param(
            b'{"errors": {"type": "bad_request", "message": "Too old"}}', {}, "Too old", id="Canvas"
        ),
        pytest.param(b'{"errors": [{"message": "Not found"}]}', {}, "Not found", id="Canvas' list"),
        pytest.param(b'{"error": "signature_error"}', {}, "signature_error", id="Sakai"),
        pytest.param(b'{"timestamp": ["Not later"]}', {}, "Not later", id="Open edX"),
        pytest.param(b'{"reason": "No item", "request": {"url": "/a"}}', {}, "No item", id="Moodle"),
        pytest.param(b"[]", {}, "Phrase", id="Moodle's status line"),
        pytest.param(b'{"error": "invalid_client", "error_description": "No key"}', {}, "No key", id="OAuth"),
        pytest.param(b"Rate\r\n\x1b\x00 limit \xff", PLAIN, "Rate limit \ufffd", id="text"),
        pytest.param(b"<html>Bad gateway</html>", {"content-type": "text/html"}, "Phrase", id="HTML"),
        pytest.param(b"[" * 100_000, {}, "Phrase", id="deep"),
        pytest.param(b"x" * 100_000, PLAIN, "x" * (MESSAGE_MAX - 1) + "…", id="long"),
    ],
)
def test_a_response_is_described_with_the_message_of_the_platform(body, headers, expected):
    assert describe_response(FetchResponse(400, body, headers, "Phrase")) == f"status 400: {expected}"


def test_a_score_without_points_clears_the_cell():
    grade = ClaimedGrade(1, "item", "issuer", "tool", "ann", "u1", None, 2.0, 0.0, 5.0, None, 0, 0.0)
    assert json.loads(encode_score(grade, 1.5, is_new_submission=grade.is_new_submission)) == {
        "userId": "u1",
        "timestamp": "1970-01-01T00:00:01.500+00:00",
        "activityProgress": "Initialized",
        "gradingProgress": "NotReady",
        CANVAS_SUBMISSION: {"new_submission": False},
    }


def test_only_the_users_own_result_counts():
    column = b'[{"userId": "6", "resultScore": 1}, {"userId": 7, "resultScore": "2", "resultMaximum": 3}]'
    assert (parse_result(column, "7"), parse_result(b"[]", "7")) == (Result(7, 2, 3), Result("7"))
    assert parse_result(column, "8").is_refused
    assert parse_result(b"<html>", "7").is_refused


@pytest.mark.parametrize(("reported", "is_sent"), [(None, False), (40.0, False), (60.0, True)])
def test_equal_points_are_sent_again_only_for_an_earlier_submission(reported, is_sent):
    grade = ClaimedGrade(1, "item", "issuer", "tool", "", "u", 1.0, 3.0, 99.0, 50.0, reported, 1, 0.0)
    assert compare_result(grade, Result("u", 33.33, 100)) is is_sent


@pytest.mark.parametrize(
    ("result", "is_own"),
    [
        pytest.param(Result("u", 3.33, 10), True, id="rounded"),
        pytest.param(Result("u", 0.33, 1), True, id="rounded on a small scale"),
        pytest.param(Result("u", 0.3333), True, id="a share"),
        pytest.param(Result("u", 0.335), False, id="half a point more"),
        pytest.param(Result("u", 0, 100), False, id="zero"),
        pytest.param(Result("u", 43.33, 100, "1970-01-01T01:00:50+01:00"), True, id="Moodle's offset"),
        pytest.param(Result("u", 43.33, 100, "1970-01-01T01:00:51+01:00"), False, id="Moodle's override"),
        pytest.param(Result("u", 43.33, 100, 50), False, id="no time"),
    ],
)
def test_only_the_tools_own_score_is_replaced(result, is_own):
    earlier = (OwnScore(33.33, 100.0, 50.5),)
    grade = ClaimedGrade(
        1, "item", "issuer", "tool", "", "u", 70.0, 100.0, 99.0, 60.0, 50.0, 0, 0.0, None, earlier
    )
    assert (compare_result(grade, result) is True) == is_own


def test_a_change_by_a_hundredth_is_sent():
    earlier = (OwnScore(7.5, 10.0, 50.0),)
    grade = ClaimedGrade(
        1, "item", "issuer", "tool", "", "u", 7.51, 10.0, 99.0, 50.0, 50.0, 0, 0.0, None, earlier
    )
    assert compare_result(grade, Result("u", 7.5, 10)) is True
