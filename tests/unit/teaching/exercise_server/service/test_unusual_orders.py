"""Grades stay right when teachers publish, adopt, copy and archive in an unusual order."""

import pytest

from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.class_changes import DoubledClass
from tests.support.teaching.exam_world import build_exam, locate, mark, publish_exam, release
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.gradebook_world import DAY, world_fixture  # noqa: F401 (a fixture)
from tests.support.teaching.two_courses import ClassList

EQUAL_PARTS = {"Design": 10.0, "Style": 10.0}
SWAPPED_PARTS = {"Style": 10.0, "Design": 10.0}
SWAP = {"Design": "Style", "Style": "Design"}


def republish(world, tests_of, fields=None, **settings):
    """Publish the tests of an earlier version again."""
    publication = describe_publication(version=build_exam(tests_of, **settings)) | (fields or {})
    return world.ask("POST", "/v1/exercises", publication)


def read_marks(world, credential):
    return world.ask("GET", locate(credential, 1)).get("marks", {}).get("points", {})


def export(course):
    """Return each student's cell and total."""
    return [row[3:] for row in course.world.ask("GET", f"{course.path}?export=1")["export"][1:]]


@pytest.mark.parametrize(
    ("manual", "parts", "status"),
    [
        ({"Design": 20.0, "Style": 10.0}, {}, 409),
        (SWAPPED_PARTS, SWAP, 409),
        ({"Class design": 10.0, "Style": 10.0}, {}, 409),
        ({"Design": 10.0, "Style": 5.0, "Layout": 1.0}, {}, 200),
    ],
)
def test_points_are_saved_only_for_the_part_that_the_marker_saw(world, manual, parts, status):
    publish_exam(world, manual=EQUAL_PARTS)
    world.solve(world.first, "v3=2")
    republish(world, 3, {"parts": parts}, manual=manual)
    asked = {"revision": 0, "points": {"Design": 10}, "maximums": EQUAL_PARTS}
    assert world.call("PATCH", f"{world.path}{locate(world.first, 1)}/marks", "ann", asked)[0] == status
    assert read_marks(world, world.first) == ({"Design": 10} if status == 200 else {})


def test_a_browser_may_reorder_parts_whose_names_are_numbers(world):
    publish_exam(world, manual={"Style": 3.0, "2": 2.0, "1": 1.0})
    world.solve(world.first, "v3=2")
    points = {"1": 1, "2": 2, "Style": 3}
    assert mark(world, world.first, points=points, maximums=points)["student"]["points"] == 8


def test_a_repeated_command_does_not_swap_marks_back(world):
    publish_exam(world, manual=EQUAL_PARTS)
    world.solve(world.first, "v3=2")
    mark(world, world.first, points={"Design": 9, "Style": 2})
    for newest in (3, 4):
        republish(world, 3, {"parts": SWAP, "parts_version": newest}, manual=SWAPPED_PARTS)
        assert read_marks(world, world.first) == {"Style": 9, "Design": 2}
    republish(world, 3, {"parts": SWAP}, manual=EQUAL_PARTS)
    assert read_marks(world, world.first) == {"Design": 9, "Style": 2}


def test_a_later_answer_restores_adopted_marks_but_replaces_no_newer_mark(world):
    publish_exam(world, manual={"Style": 2.0})
    for student in (world.first, world.second):
        world.solve(student, "v3=3")
        mark(world, student, points={"Style": 1})
    course = DoubledClass(world)
    republish(world, 3, {"course": "cs101"}, manual={"Layout": 4.0})
    course.change("adopt")
    assert export(course) == [["unmarked", None]] * 2
    mark(world, world.second, points={"Layout": 4})
    for _repetition in range(2):
        republish(world, 3, {"parts": {"Style": "Layout"}}, manual={"Layout": 4.0})
        assert export(course) == [[5, 5], [7, 7]]


def test_the_history_names_a_removed_part(world):
    publish_exam(world, manual=EQUAL_PARTS)
    world.solve(world.first, "v3=2")
    mark(world, world.first, points={"Design": 9, "Style": 2})
    republish(world, 3, {"parts": {"Style": None}}, manual={"Design": 10.0})
    last = world.ask("GET", locate(world.first))["history"][-1]
    assert (last["points"], [each for each in EQUAL_PARTS if each in last["description"]]) == (11, ["Style"])


def test_a_preview_shows_that_a_new_part_clears_the_platforms_grade(world):
    world.solve(world.admit(), "v2=3")
    assert world.read_platform() == {"u1": 3}
    preview = republish(world, 2, {"dry_run": True}, manual={"Design": 4.0})
    assert [(each["before"]["points"], each["after"]) for each in preview["changed_grades"]] == [(3, None)]
    assert any("platform" in each for each in preview["warnings"])


def test_archiving_does_not_count_unadopted_work_as_zero(world):
    world.solve(world.first, "v2=3")
    course = DoubledClass(world)
    world.ask("PATCH", course.path, {"archived": True})
    assert export(course) == [["to adopt", None], [None, 0]]


def test_archiving_does_not_decide_about_a_regrade(world):
    course = ClassList(world, "Fall")
    world.solve(course.credentials[0], "v2=3 v3=4")
    world.publish()
    world.solve(course.credentials[1], "v2=3 v3=4")
    course.archive()
    assert export(course) == [["to regrade", None], [4, 4]]
    course.archive(archived=False)
    world.regrade()
    assert export(course) == [[4, 4], [4, 4]]


def test_a_dropped_student_is_regraded_without_being_listed(world):
    course = DoubledClass(world)
    for student in (course.first, course.second):
        world.solve(student, "v2=3 v3=4")
    course.change("drop", "s2")
    world.publish()
    world.work()
    regrade = world.ask("GET", "/regrade")
    assert ([each["id"] for each in regrade["students"]], regrade["attempts"]) == (["s1"], 1)
    assert regrade["outdated"] == world.ask("GET")["outdated"] == 1
    world.regrade()
    course.change("readmit", "s2")
    assert export(course) == [[4, 4], [4, 4]]


def test_adopted_work_of_a_version_with_the_same_tests_is_final(world):
    publish_exam(world)
    course = DoubledClass(world)
    republish(world, 3, {"course": "cs101"})
    world.solve(world.first, "v3=3")
    course.change("adopt")
    assert (export(course)[0], world.ask("GET", "/regrade")["state"]) == ([3, 3], "none")


def test_undoing_a_publication_holds_only_the_attempts_that_it_has_graded(world):
    publish_exam(world)
    course = DoubledClass(world)
    world.solve(course.first, "v3=3 v4=1")
    publish_exam(world)
    world.solve(course.second, "v3=3 v4=1")
    republish(world, 3)
    world.work()
    assert export(course) == [[3, 3], ["to regrade", None]]
    assert [each["id"] for each in world.ask("GET", "/regrade")["students"]] == ["s2"]


@pytest.mark.parametrize("has_deadline", [False, True])
def test_adoption_does_not_reopen_an_exam_for_a_student_who_has_results(world, has_deadline):
    publish_exam(world, sealed=True)
    world.solve(world.first, "v3=3")
    release(world)
    times = {"deadline": world.format_time(DAY), "late_until": world.format_time(2 * DAY)}
    course = DoubledClass(world, **times if has_deadline else {})
    course.change("adopt")
    links = (world.first, course.first, course.second)
    assert [world.hand_in(each, "v3=4") for each in links] == [403, 403, 202]
    world.adjust(world.first, comment="Well done", attempts=5)
    newest_link = next(each["credential"] for each in world.enrol("s1") if not each["course"])
    assert course.change("adopt")["students"]
    assert world.hand_in(world.first, "v3=4") == 403
    world.adjust(newest_link, deadline=world.format_time(DAY))
    assert world.hand_in(world.first, "v3=4") == 202


def test_adoption_before_the_release_leaves_an_exam_open(world):
    publish_exam(world, sealed=True)
    world.solve(world.first, "v3=3")
    DoubledClass(world).change("adopt")
    assert world.hand_in(world.first, "v3=4") == 202


def test_a_released_exam_stays_closed_without_its_seal(world):
    publish_exam(world, sealed=True)
    released, running = ClassList(world, "Fall"), ClassList(world, "Spring")
    released.change(release=world.format_time(0))
    for _version in range(2):
        republish(world, 3)
        assert [world.hand_in(each.credentials[0], "v3=4") for each in (released, running)] == [403, 202]
        world.work()
    released.change(release=None)
    assert world.hand_in(released.credentials[0], "v3=4") == 202


@pytest.mark.parametrize("has_deadline", [False, True])
def test_a_past_release_moves_to_the_copy_only_with_a_deadline(world, has_deadline):
    publish_exam(world, sealed=True)
    course = ClassList(world, "Fall")
    course.change(release=world.format_time(2), deadline=world.format_time(1) if has_deadline else None)
    later = world.format_time(2 + 100 * DAY).replace("+00:00", "Z")
    world.wait(3)
    copy = world.ask("POST", f"{course.path}/copies", {"name": "Spring", "days": 100, "zone": "UTC"})
    rules = copy["exercises"][0]["rules"]
    assert (rules["release"], "closes" in rules) == (later if has_deadline else None, False)
