"""Students submit, and see only their own attempts and no hidden test."""

import json
from datetime import UTC, datetime
from unittest.mock import Mock

import pytest

from cluster.config import GatewaySettings
from cluster.gateway.problems import HttpProblem
from cluster.teaching.exercise_server.service import attempt_waits
from cluster.teaching.exercise_server.service.credentials import Credential
from cluster.teaching.exercise_server.service.students import DOWNLOADS, PROGRAMS, READS
from tests.support.teaching.exercise_world import (
    FILES,
    SECRET,
    ExerciseWorld,
    build_version,
    describe_publication,
)

ATTEMPTS = "/v1/student/attempts"


def format_time(seconds):
    """Return a time so long after the start of the fake gateway's clock."""
    return datetime.fromtimestamp(1_700_000_000 + seconds, UTC).isoformat()


def test_a_submission_is_stored_before_it_is_acknowledged_and_graded_as_the_teachers_tenant():
    world = ExerciseWorld()
    status, attempt = world.submit(world.first)
    assert (status, attempt["number"], attempt["status"]) == (202, 1, "pending")
    assert {(each.owner, each.use_cache) for each in world.list_waiting()} == {("ann", False)}
    world.respond(passed=1)
    _status, attempt = world.call("GET", f"{ATTEMPTS}/1", world.first)
    assert (attempt["points"], attempt["points_max"], attempt["submission"]["files"]) == (
        1,
        2,
        FILES["files"],
    )


def test_a_request_that_waits_gets_the_result():
    world = ExerciseWorld()
    sent = world.send("POST", f"{ATTEMPTS}?wait=30", world.first, FILES)
    world.respond()
    status, attempt = world.read(sent)
    assert (status, attempt["result"]["feedback"].splitlines()[0]) == (200, "2 of 2 points")


def test_many_waiting_requests_poll_rarely_and_still_get_the_result_at_once(monkeypatch):
    read = Mock(wraps=attempt_waits.attempts.read_all)
    monkeypatch.setattr(attempt_waits.attempts, "read_all", read)
    monkeypatch.setattr(attempt_waits, "POLLS_PER_S", 0.1)
    world = ExerciseWorld()
    sent = world.send("POST", f"{ATTEMPTS}?wait=30", world.first, FILES)
    world.gateway.clock.pump([1] * 11)
    assert read.call_count == 2
    world.respond()
    assert world.read(sent)[0] == 200


def test_a_request_that_waits_gets_the_pending_attempt_when_the_gateway_stops():
    world = ExerciseWorld()
    sent = world.send("POST", f"{ATTEMPTS}?wait=30", world.first, FILES)
    world.gateway.jobs.long_polls.end()
    status, attempt = world.read(sent)
    assert (status, attempt["status"]) == (202, "pending")


def test_a_hidden_test_shows_its_details_only_to_the_teacher_until_it_is_revealed():
    world = ExerciseWorld(reveal=format_time(100))
    world.submit(world.first)
    world.respond(passed=0)
    own = json.dumps([world.call("GET", path, world.first) for path in ("/v1/student", f"{ATTEMPTS}/1")])
    assert ("for 1" in own, f"for {SECRET}" in own, "9422" in own) == (True, False, False)
    assert f"for {SECRET}" in json.dumps(world.call("GET", f"{world.path}/students/1/attempts/1", "ann"))
    world.gateway.clock.advance(100)
    assert f"for {SECRET}" in json.dumps(world.call("GET", f"{ATTEMPTS}/1", world.first))


def test_a_student_cannot_read_the_attempt_of_another():
    world = ExerciseWorld()
    world.submit(world.first)
    assert world.call("GET", f"{ATTEMPTS}/1", world.second)[0] == 404
    assert world.list_statuses(world.second) == []


def test_pending_attempts_count_and_a_retry_does_not():
    world = ExerciseWorld(attempts=2, deadline=format_time(100))
    assert [world.submit(world.first, key)[1]["number"] for key in "aab"] == [1, 1, 2]
    assert world.submit(world.first, "c")[1]["detail"] == "you have no attempts left"
    assert world.submit(world.first, "a", {"files": {"Other.java": ""}})[0] == 409
    world.gateway.clock.advance(101)
    assert world.submit(world.first, "b")[1]["number"] == 2
    assert "the deadline was at 2023-11-14 22:15:00 UTC" in world.submit(world.second)[1]["detail"]


def test_a_submission_without_a_source_uses_no_attempt():
    world = ExerciseWorld(attempts=1)
    _status, attempt = world.submit(world.first, files={"files": {"notes.txt": ""}})
    assert (attempt["status"], "no Java source" in attempt["result"]["message"]) == ("ungraded", True)
    assert world.submit(world.first)[0] == 202


def test_before_it_opens_an_exercise_shows_only_its_title():
    world = ExerciseWorld(opens=format_time(100))
    _status, view = world.call("GET", "/v1/student", world.first)
    assert (view["title"], view["statement"], view["files"]) == ("Twice", "", [])
    assert world.submit(world.first)[0] == 403
    world.gateway.clock.advance(100)
    _status, view = world.call("GET", "/v1/student", world.first)
    assert (view["statement"], [file["name"] for file in view["files"]]) == (
        "<h1>Twice</h1>\n",
        ["Main.java"],
    )


def test_html_and_scripts_in_a_statement_stay_text():
    world = ExerciseWorld()
    statement = "<script>a</script> [x](javascript:alert(1)) ![y](https://example.org/y.png)"
    world.call("POST", "/v1/exercises", "ann", describe_publication(version=build_version(statement)))
    html = world.call("GET", "/v1/student", world.first)[1]["statement"]
    assert not [each for each in ("<script", 'href="javascript', "<img") if each in html]


def test_practice_is_graded_and_not_stored():
    world = ExerciseWorld(practice=True)
    credential = world.exercise["practice_credential"]
    sent = world.send("POST", ATTEMPTS, credential, FILES)
    world.respond()
    assert world.read(sent)[1]["points"] == 2
    assert world.call("GET", world.path, "ann")[1]["attempts"] == 0
    world.call("PATCH", world.path, "ann", {"practice": False})
    assert world.submit(credential)[0] == 401


def test_2000_students_at_one_address_open_the_practice_link_and_share_a_rate_of_programs():
    world = ExerciseWorld(practice=True)
    header = f"Bearer {world.exercise['practice_credential']}"
    admit = world.service.students.admit
    for kind in 2000 * [READS, READS, DOWNLOADS, DOWNLOADS] + 100 * [PROGRAMS]:
        admit(header, "192.0.2.1", kind)
    with pytest.raises(HttpProblem, match="practice links at your address together may send 5 programs"):
        admit(header, "192.0.2.1", PROGRAMS)
    admit(f"Bearer {world.first}", "192.0.2.1", PROGRAMS)


def test_forged_expired_and_revoked_credentials_are_refused():
    world = ExerciseWorld()
    exercise, sign = world.exercise["id"], world.service.students.sign
    refused = [
        "ann",
        world.first.replace(".1.", ".2.", 1),
        Credential(exercise, 1).sign(b"another key"),
        sign(Credential(exercise, 1, expires=1_600_000_000)),
        sign(Credential(exercise)),
        sign(Credential("0" * 32, 1)),
        world.second,
    ]
    world.call("DELETE", f"{world.path}/students/2", "ann")
    renewed = world.enrol("s2")[1]["credential"]
    assert {world.call("GET", "/v1/student", each)[0] for each in refused} == {401}
    assert {world.call("GET", "/v1/student", each)[0] for each in (world.first, renewed)} == {200}
    world.gateway.access.replace([])
    assert world.call("GET", "/v1/student", world.first)[0] == 401


@pytest.mark.parametrize("name", ["../Main.java", "/Main.java", "a//Main.java", "project.zip", "C:Main.java"])
def test_a_submission_has_only_relative_paths_and_no_archive(name):
    world = ExerciseWorld()
    assert world.submit(world.first, files={"files": {name: ""}})[0] == 422


def test_a_student_has_a_rate_of_their_own():
    world = ExerciseWorld()
    statuses = [world.submit(world.first, "same")[0] for _each in range(11)]
    assert statuses == [202] * 10 + [429]
    assert world.submit(world.second)[0] == 202


def test_a_full_quota_refuses_submissions():
    world = ExerciseWorld(GatewaySettings(exercises_bytes=100_000))
    assert world.submit(world.first, files={"files": {"Main.java": " " * 70_000}})[0] == 413
