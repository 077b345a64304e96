"""A filling quota for exercises warns operators and teachers, and keeps a reserve for students."""

import pytest

from cluster.config import GatewaySettings
from cluster.core.health.faults import Fault, encode_trouble
from cluster.teaching.api.drafts import DRAFT
from cluster.teaching.api.gradebook import TEACHER_LINKS
from cluster.teaching.exercise_server.service.monitor import POLL_S
from cluster.teaching.exercise_server.store.quota import REMEDY
from cluster.wire.health import Cause
from tests.support.teaching.exercise_world import FILES, ExerciseWorld, describe_publication
from tests.support.teaching.lti_world import LtiWorld


def fill(world, share):
    size = int(share * GatewaySettings().exercises_bytes / 2)
    world.gateway.store.do(lambda store: store.engine.execute("UPDATE exercises SET size = ?", (size,)))
    world.gateway.clock.advance(POLL_S)


def publish(world, tenant="ann"):
    return world.call("POST", "/v1/exercises", tenant, describe_publication("next"))


def save_draft(world, credential):
    return world.call("POST", DRAFT, credential, {"draft": {"revision": "a", **FILES}})[0]


@pytest.mark.parametrize(("share", "states"), [(0.79, []), (0.855, [f"is 85% full: {REMEDY}"])])
def test_status_publication_and_teachers_page_warn_from_80_percent(share, states):
    world = ExerciseWorld()
    fill(world, share)
    link = world.call("POST", TEACHER_LINKS, "ann", {"exercise": world.exercise["id"]})[1]
    expected = [f"Your quota for exercises {state}" for state in states]
    assert world.call("GET", "/v1/teacher", link["credential"])[1].get("warnings", []) == expected
    assert publish(world)[1]["warnings"] == expected
    assert publish(world, "bob")[1]["warnings"] == []
    assert [*world.service.list_store_warnings()] == [f"the quota for exercises {state}" for state in states]
    assert world.gateway.faults == {}


def test_a_full_quota_is_a_fault_until_an_exercise_is_deleted():
    world = ExerciseWorld()
    fill(world, 1.1)
    gossiped = encode_trouble([Fault(Cause.QUOTA, world.gateway.faults[Cause.QUOTA])])
    assert gossiped.endswith(f"reserve: 40% used): {REMEDY}")
    world.send("DELETE", world.path, "ann")
    world.gateway.clock.advance(POLL_S)
    assert world.gateway.faults[Cause.QUOTA] == ""


def test_a_full_quota_refuses_exercises_but_students_work_until_their_reserve_ends():
    world = ExerciseWorld()
    fill(world, 1.24)
    assert publish(world)[0] == 413
    assert (save_draft(world, world.first), world.submit(world.first)[0]) == (200, 202)
    fill(world, 1.25)
    assert (save_draft(world, world.second), world.submit(world.second)[0]) == (413, 413)


def test_a_platforms_student_can_begin_an_exercise_in_the_reserve():
    world = LtiWorld()
    fill(world, 1.1)
    assert world.submit(world.admit())[0] == 202


def test_metrics_have_the_share_and_the_bytes_of_each_tenant():
    world = ExerciseWorld()
    fill(world, 0.5)
    readings = {reading.name: reading for reading in world.service.read_metrics()}
    assert readings["javacluster_exercises_quota_ratio"].value == 0.5
    stored = readings["javacluster_stored_exercises_bytes"]
    assert (stored.value, dict(stored.labels)) == (2**30, {"tenant": "ann"})
