"""Each course has its own version, an archived one is frozen, and a copy has shifted times."""

from datetime import datetime, timedelta

import pytest

from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.gradebook_world import DAY, world_fixture  # noqa: F401 (a fixture)
from tests.support.teaching.two_courses import ClassList


@pytest.fixture
def winter(world):
    course = ClassList(world, "winter")
    world.solve(course.credentials[0], "v2=4 v3=1 v4=2")
    return course


def test_publication_for_one_course_leaves_the_others_their_version(world, winter):
    summer = ClassList(world, "summer")
    table = winter.read_table()
    published = world.publish(8, course="summer")
    assert [each["version"] for each in published["courses"]] == [2, 3]
    assert published["outdated"] == 0
    assert winter.read_table() == table
    world.service.catalog.forget(world.id)
    for credential, points in ((winter.credentials[1], 3), (world.first, 3), (summer.credentials[0], 7)):
        world.solve(credential, "v2=3 v3=7")
        assert world.view(credential)["grade"]["points"] == points
    assert world.call("PATCH", f"{world.path}/students/3", "ann", {"points": 5})[0] == 422


def test_publication_for_all_reports_the_scaled_totals(world, winter):
    world.publish(course="summer")
    published = world.publish(8)
    (changed,) = published["changed_grades"]
    assert changed["after"] == {"points": 8, "points_max": 8}
    assert changed["effect"] == "new maximum"
    assert "winter had kept version 2" in published["warnings"][0]
    assert "The maximum in winter changes from 4 to 8" in published["warnings"][1]
    assert winter.list_totals() == [8, 0]
    assert world.query("SELECT number FROM versions") == [(4,)]


def test_regrade_of_all_uses_each_courses_version(world, winter):
    summer = ClassList(world, "summer")
    world.solve(summer.credentials[0], "v2=4 v3=1 v4=2")
    world.publish(course="winter")
    world.publish(course="summer")
    world.regrade()
    assert winter.list_totals() == [1, 0]
    assert summer.list_totals() == [2, 0]


def test_pinned_version_survives_later_versions_until_its_exercise_is_deleted(world, winter):
    world.publish(course="summer")
    world.publish(course="summer")
    world.service.catalog.forget(world.id)
    assert world.view(winter.credentials[0])["version"] == 2
    world.check_quota()
    world.ask("DELETE")
    assert world.query("SELECT number FROM versions") == []


def test_archived_course_is_frozen_and_unarchiving_changes_no_grade(world, winter):
    assert winter.archive()["archived"]
    table = winter.read_table()
    world.publish(8, deadline=world.format_time(-DAY), late_until=world.format_time(DAY), late_penalty=50)
    world.regrade()
    assert winter.read_table() == table
    assert world.hand_in(winter.credentials[1], "v2=4") == 403
    refused = [
        ("PATCH", f"{world.path}/courses/{winter.id}", {"counts": "last"}),
        ("PATCH", f"{world.path}/students/3", {"points": 1}),
        ("POST", f"{world.path}/regrade?course={winter.id}", None),
        ("POST", f"{winter.path}/students", {"students": [{"id": "c"}]}),
        ("POST", "/v1/exercises", describe_publication("other") | {"course": "winter"}),
        ("DELETE", world.path, None),
    ]
    for method, path, body in refused:
        assert world.call(method, path, "ann", body)[0] == 409, path
    winter.archive(archived=False)
    assert winter.list_totals() == [4, 0]
    assert world.ask("GET")["courses"][0]["own_rules"] == ["deadline", "late_until", "late_penalty"]
    assert world.hand_in(winter.credentials[1], "v2=4") == 202


def test_course_with_a_pending_attempt_is_not_archived(world, winter):
    world.hand_in(winter.credentials[1], "v2=4")
    assert world.call("PATCH", winter.path, "ann", {"archived": True})[0] == 409
    world.work()
    assert winter.archive()["archived"]


def test_archived_course_of_a_platform_admits_only_its_students(world):
    world.admit("u1")
    world.ask("PATCH", f"/v1/courses/{world.ask('GET')['courses'][0]['id']}", {"archived": True})
    assert world.view(world.admit("u1"))["refusal"] == "this exercise is closed"
    with pytest.raises(AssertionError, match="is archived"):
        world.admit("u2")
    assert "u2" not in world.list_points()


def test_copy_has_the_version_and_shifted_rules_and_is_open(world, winter):
    rules = winter.change(opens=world.format_time(-2 * DAY), deadline=world.format_time(-DAY), attempts=3)
    winter.archive()
    world.publish(8)
    copied = world.ask("POST", f"{winter.path}/copies", {"name": "summer", "days": 7, "zone": "UTC"})
    (exercise,) = copied["exercises"]
    expected = dict(rules["courses"][0]["rules"])
    for name in ("opens", "deadline"):
        shifted = datetime.fromisoformat(expected[name]) + timedelta(days=7)
        expected[name] = shifted.isoformat().replace("+00:00", "Z")
    assert exercise["rules"] == expected
    assert exercise["points_max"] == 4
    assert copied["course"]["students"] == 0
    assert copied["warnings"] == ["twice has version 2, as in winter; the newest is 3"]


@pytest.mark.exhaustive
@pytest.mark.parametrize("zone", ["Mars/Olympus", "Europe", "/etc/passwd", "../UTC"])
def test_copy_refuses_an_unknown_zone(world, winter, zone):
    assert (
        world.call("POST", f"{winter.path}/copies", "ann", {"name": "x", "days": 7, "zone": zone})[0] == 422
    )


def test_copy_beyond_the_calendar_creates_no_course(world, winter):
    winter.change(deadline="9999-12-30T00:00:00Z")
    assert (
        world.call("POST", f"{winter.path}/copies", "ann", {"name": "x", "days": 7, "zone": "UTC"})[0] == 422
    )
    assert len(world.ask("GET", "/v1/courses")["courses"]) == 1


def test_publication_takes_only_the_id_of_a_course_that_has_the_exercise(world, winter):
    publication = describe_publication() | {"course_id": winter.id}
    for token, changes in (("bob", {}), ("ann", {"name": "other"}), ("ann", {"course": "winter"})):
        assert world.call("POST", "/v1/exercises", token, publication | changes)[0] == 422
    assert world.ask("POST", "/v1/exercises", publication)["default_version"] == 2


def preview_archiving(course):
    return course.world.ask("PATCH", course.path, {"archived": True, "dry_run": True}).get("warnings", [])


def test_dry_run_of_archiving_lists_a_regrade_and_keeps_it(world, winter):
    assert preview_archiving(winter) == []
    world.publish()
    world.work()
    assert preview_archiving(winter) == [
        "twice: archiving discards the unconfirmed regrade of 1 student (a)",
        "twice: exports may lack the grades of 1 student (a): regrade first, or keep the old points",
    ]
    assert not winter.read_table()["course"]["archived"]
    assert world.ask("GET", "/regrade")["state"] == "ready"


@pytest.mark.parametrize(("days", "is_running"), [(1, True), (-1, False)])
def test_archiving_lists_only_an_extension_that_still_runs(world, winter, days, is_running):
    winter.change(deadline=world.format_time(-2 * DAY))
    world.adjust(winter.credentials[1], deadline=world.format_time(days * DAY))
    expected = ["twice: archiving ends the running extension of 1 student (b)"] if is_running else []
    assert winter.archive().get("warnings", []) == expected


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("method", "route", "body"),
    [
        ("PATCH", "/students", {"action": "erase", "students": ["a"]}),
        ("PATCH", "/students", {"action": "drop", "students": ["a"]}),
        ("POST", "/students", {"students": [{"id": "c"}]}),
        ("PATCH", "/exercises", None),
        ("PATCH", "", {"archived": True}),
    ],
)
def test_assistants_link_grades_and_only_a_teachers_link_changes_the_course(
    world, winter, method, route, body
):
    def open_link(**fields):
        return world.ask("POST", "/v1/teacher/links", {"course": winter.id, **fields})["credential"]

    assistant = open_link(assistant=True)
    body = body or {"remove": world.id}
    assert world.call(method, winter.path + route, assistant, body)[0] == 403
    world.ask("PATCH", f"/students/{winter.credentials[0].split('.')[1]}", {"points": 1}, assistant)
    assert world.ask("GET", winter.path, token=assistant)["students"][0]["total"] == 1
    assert world.call(method, winter.path + route, open_link(), body)[0] == 200
