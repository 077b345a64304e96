"""A change's response has its warnings and changed grades, and a dry run has the same."""

import pytest

from cluster.config import GatewaySettings
from cluster.gateway.store.schema import TABLES
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.gradebook_world import DAY, build_numbered_version, world_fixture  # noqa: F401 (a fixture)
from tests.support.teaching.two_courses import ClassList


def dump(world):
    return {table: sorted(map(repr, world.query(f"SELECT * FROM {table}"))) for table in TABLES}


def test_dry_run_responds_like_the_change_and_stores_nothing(world):
    world.solve(world.admit(), "v2=4")
    late = {"deadline": world.format_time(-DAY), "late_until": world.format_time(DAY), "late_penalty": 25}
    stored = dump(world)
    preview = world.ask("PATCH", "", late | {"dry_run": True})
    assert dump(world) == stored
    assert [each["after"]["points"] for each in preview["changed_grades"]] == [3]
    assert world.ask("PATCH", "", late) == preview


def test_link_of_a_course_gets_the_warnings_without_the_names_of_other_courses(world):
    ClassList(world, "winter").change(deadline=world.format_time(DAY), reveal=world.format_time(DAY))
    summer = ClassList(world, "summer")
    link = world.ask("POST", "/v1/teacher/links", {"course": summer.id})["credential"]
    changed = world.ask("PATCH", f"/courses/{summer.id}", {"deadline": world.format_time(2 * DAY)}, link)
    assert changed["warnings"][0].startswith("another course sees the hidden tests")
    assert "winter" not in str(changed)


@pytest.mark.exhaustive
def test_dry_runs_see_regrades_class_lists_and_the_quota_of_other_tenants(world):
    world.solve(world.first, "v2=4 v3=1")
    world.publish()
    world.ask("POST", "/regrade")
    world.work()
    course = world.ask("POST", "/v1/courses", {"name": "term"})["id"]
    world.ask("POST", f"/v1/courses/{course}/students", {"students": [{"id": "s1"}]})
    world.ask("POST", "/v1/courses", {"name": "other"}, "bob")
    world.query(
        "UPDATE courses SET size = ? WHERE tenant = 'bob'", int(0.905 * GatewaySettings().exercises_bytes)
    )
    publication = describe_publication(version=build_numbered_version(4)) | {"course": "term"}
    for method, path, body in (
        ("PATCH", f"/students/{world.first.split('.')[1]}", {"points": 2}),
        ("POST", "/v1/exercises", publication),
    ):
        preview = world.ask(method, path, body | {"dry_run": True})
        assert world.ask(method, path, body) == preview
    assert "90% full" in preview["warnings"][-1]
