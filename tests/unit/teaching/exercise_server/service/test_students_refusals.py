"""A refused student learns whether a new link would help."""

from cluster.teaching.exercise_server.service.sessions import Refusal
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.class_changes import DoubledClass
from tests.support.teaching.gradebook_world import world_fixture  # noqa: F401 (fixture)


def read_refusal(world, path, credential):
    status, problem = world.call("GET", path, credential)[:2]
    assert status == 401
    return Refusal(problem["detail"])


def test_a_dropped_student_is_not_told_to_get_a_new_link(world):
    course = DoubledClass(world)
    course.change("drop", "s1")
    assert read_refusal(world, "/v1/student", course.first) is Refusal.DROPPED
    assert read_refusal(world, "/v1/student/course", course.links[0]) is Refusal.DROPPED


def test_a_revoked_link_does_not_learn_that_its_student_was_dropped(world):
    course = DoubledClass(world)
    world.ask("DELETE", f"/students/{course.first.split('.')[1]}")
    assert read_refusal(world, "/v1/student", course.first) is Refusal.INVALID
    course.change("drop", "s1")
    assert read_refusal(world, "/v1/student", course.first) is Refusal.INVALID
