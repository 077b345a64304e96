"""A student's draft on the gateway."""

import msgspec
import pytest

from cluster.config import GatewaySettings
from cluster.limits import MIB
from cluster.teaching.api.drafts import DRAFT
from cluster.teaching.exercise_server.routes.draft_routes import COUNTED_BYTES
from tests.support.teaching.exercise_world import ExerciseWorld
from tests.support.teaching.lti_world import LtiWorld


@pytest.fixture
def world():
    return ExerciseWorld(attempts=1, practice=True)


def save(world, credential, revision, *replaces, text="", **fields):
    draft = {"revision": revision, "files": {"Main.java": text or revision}, **fields}
    return world.call("POST", DRAFT, credential, {"draft": draft, "replaces": replaces})


def read_revision(world, credential):
    return (world.call("GET", DRAFT, credential)[1]["draft"] or {}).get("revision")


def test_a_draft_is_returned_to_its_student_and_uses_no_attempt(world):
    fields = {"args": "a 'b c'", "stdin": "é\x00", "attempt": 1, "version": 2, "starter": {"Main.java": "d"}}
    status, confirmed = save(world, world.first, "a", **fields)
    draft = {"revision": "a", "files": {"Main.java": "a"}, **fields}
    assert (status, world.call("GET", DRAFT, world.first)[1]) == (200, confirmed | {"draft": draft})
    assert world.call("GET", DRAFT, world.second)[1] == {"saved": None, "draft": None}
    assert world.call("GET", "/v1/student", world.first)[1]["attempts_left"] == 1


def test_a_draft_replaces_only_a_revision_that_its_request_names(world):
    requests = [("a", "lost"), ("b",), ("b", "x"), ("b", "x", "a"), ("b", "a"), ("c", "a")]
    assert [save(world, world.first, *each)[0] for each in requests] == [200, 409, 409, 200, 200, 409]
    assert read_revision(world, world.first) == "b"


def test_a_closed_exercise_still_keeps_drafts(world):
    world.call("PATCH", world.path, "ann", {"closed": True, "deadline": "2020-01-01T00:00:00Z"})
    assert save(world, world.first, "a")[0] == 200


def test_a_draft_follows_a_student_to_the_next_launch():
    world = LtiWorld()
    save(world, world.admit(), "a")
    world.wait(2)
    assert [read_revision(world, world.admit(course=each)) for each in ("c1", "c2")] == ["a", None]


def test_the_practice_link_has_no_draft(world):
    credential = world.exercise["practice_credential"]
    assert (save(world, credential, "a")[0], world.call("GET", DRAFT, credential)[0]) == (403, 403)


def test_a_draft_beyond_the_quota_is_refused_and_the_previous_one_stays():
    world = ExerciseWorld(msgspec.convert({"exercises_bytes": MIB}, GatewaySettings))
    save(world, world.first, "a")
    status, problem = save(world, world.first, "b", "a", text="x" * (MIB - 1000))
    assert (status, "quota" in problem["detail"], read_revision(world, world.first)) == (413, True, "a")


def test_an_invalid_draft_is_refused(world):
    assert save(world, world.first, "a b")[0] == save(world, world.first, "a", unknown=1)[0] == 422


def test_large_drafts_reach_the_rate_limit_sooner_and_delay_no_submission(world):
    statuses = [save(world, world.first, "a", text="x" * 15 * COUNTED_BYTES)[0] for _ in range(4)]
    assert (statuses[0], statuses[-1], world.submit(world.first)[0]) == (200, 429, 202)
