"""Students download a statement's files, and nothing else."""

import hashlib
from datetime import UTC, datetime

import attrs
import pytest

from cluster.teaching.exercise_server.routes.student_routes import BYTES_PER_DOWNLOAD
from tests.support.teaching.exercise_world import (
    PLAN,
    PLAN_ID,
    SECRET,
    ExerciseWorld,
    build_version,
    describe_publication,
)


def download(world, attachment=PLAN_ID):
    sent = world.send("GET", f"/v1/student/attachments/{attachment}", world.first)
    world.gateway.clock.advance(0)
    return world.gateway.result(sent)


def test_an_attachment_is_a_download_that_no_browser_renders():
    response, content = download(ExerciseWorld())
    names = ("Content-Type", "Content-Disposition", "Content-Security-Policy")
    headers = [response.headers.getRawHeaders(name)[0] for name in names]
    assert (content, headers[:2]) == (PLAN, ["application/octet-stream", "attachment"])
    assert headers[2].startswith("sandbox;")


def test_only_the_attachments_of_an_exercise_that_has_opened_are_served():
    world = ExerciseWorld(opens=datetime.fromtimestamp(1_700_000_100, UTC).isoformat())
    assert download(world)[0].code == 404
    world.gateway.clock.advance(100)
    names = (PLAN_ID, "plan.png", hashlib.sha256(SECRET.encode()).hexdigest())
    assert [download(world, name)[0].code for name in names] == [200, 404, 404]


def test_the_opening_time_of_the_students_course_applies():
    world = ExerciseWorld()
    course = world.call("POST", "/v1/courses", "ann", {"name": "cs1"})[1]["id"]
    world.call("PATCH", f"{world.path}/courses/{course}", "ann", {"opens": "2120-01-01T00:00:00Z"})
    table = world.call("POST", f"/v1/courses/{course}/students", "ann", {"students": [{"id": "cy"}]})[1]
    own = world.call("GET", "/v1/student/course", table["students"][0]["credential"])[1]
    world.first = own["exercises"][0]["credential"]
    assert download(world)[0].code == 404


@pytest.mark.exhaustive
def test_large_downloads_are_limited_and_leave_the_other_requests_alone():
    world, content = ExerciseWorld(), bytes(10 * BYTES_PER_DOWNLOAD)
    version = attrs.evolve(build_version(), attachments=(("a.pdf", content),))
    world.call("POST", "/v1/exercises", "ann", describe_publication(version=version))
    statuses = [download(world, hashlib.sha256(content).hexdigest())[0].code for _each in range(29)]
    assert (statuses[-2:], world.call("GET", "/v1/student", world.first)[0]) == ([200, 429], 200)
