"""Extra minutes for several students at once."""

from datetime import datetime

from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.exam_world import locate
from tests.support.teaching.gradebook_world import DAY, world_fixture  # noqa: F401 (a fixture)


def extend(world, *credentials, minutes=5, token="ann", **more):
    students = [{"number": int(each.split(".")[1])} for each in credentials]
    body = {"minutes": minutes, "students": students, **more}
    return world.call("PATCH", f"{world.path}/extensions", token, body)


def list_extra_minutes(world):
    usual = datetime.fromisoformat(world.ask("GET")["rules"]["deadline"])
    own = (world.ask("GET", locate(each))["rules"]["deadline"] for each in (world.first, world.second))
    return [(datetime.fromisoformat(each) - usual).total_seconds() / 60 for each in own]


def test_time_before_the_opening_needs_no_warning_and_a_retry_adds_none(world):
    world.ask("PATCH", "", {"opens": world.format_time(DAY), "deadline": world.format_time(2 * DAY)})
    assert extend(world, world.first, dry_run=True) == (200, {"warnings": [], "changed_grades": []})
    assert (extend(world)[0], list_extra_minutes(world)) == (200, [0, 0])
    assert [extend(world, world.first)[0] for _each in range(2)] == [200, 200]
    assert list_extra_minutes(world) == [5, 0]
    assert world.ask("GET", locate(world.first))["student"]["adjustments"]["is_extension"]


def test_a_warning_is_listed_once_and_late_work_becomes_punctual(world):
    rules = {"deadline": world.format_time(-9), "late_until": world.format_time(9), "late_penalty": 50}
    world.ask("PATCH", "", rules | {"reveal": world.format_time(0)})
    world.solve(world.first, "v2=4")
    _status, effects = extend(world, world.first, world.second)
    assert (len(effects["warnings"]), [each["id"] for each in effects["changed_grades"]]) == (1, ["s1"])
    assert world.list_points()["s1"] == 4


def test_nobody_gets_time_if_one_student_is_refused(world):
    assert extend(world, world.first)[0] == 422, "there is no deadline"
    world.ask("PATCH", "", {"deadline": world.format_time(0)})
    world.adjust(world.second, deadline=world.format_time(60))
    assert extend(world, world.first, world.second)[0] == 409
    assert extend(world, world.first, "x.999")[0] == 404
    assert list_extra_minutes(world) == [0, 1]


def test_the_link_of_a_course_reaches_no_other_student(world):
    course = world.ask("POST", "/v1/courses", {"name": "Fall"})["id"]
    world.ask("PATCH", f"/courses/{course}", {})
    world.ask("PATCH", "", {"deadline": world.format_time(DAY)})
    link = world.ask("POST", "/v1/teacher/links", {"course": course})["credential"]
    assert extend(world, world.first, token=link)[0] == 404
