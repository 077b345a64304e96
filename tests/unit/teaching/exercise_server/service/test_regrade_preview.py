"""The preview of a regrade has the grades that applying it gives, and a late attempt has one score."""

import pytest

from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.exam_world import PARTS, locate, mark, publish_exam, release
from tests.support.teaching.gradebook_world import DAY, world_fixture  # noqa: F401 (a fixture)

FULL = {"Design": 3, "Comments": 1.5}


def list_grades(world):
    return [each["grade"] for each in world.ask("GET", "/students")["students"]]


@pytest.mark.parametrize(("keep_higher", "after"), [(False, "after"), (True, "after_kept")])
def test_the_preview_has_no_grade_that_nobody_will_get(world, keep_higher, after):
    publish_exam(world, manual=PARTS)
    world.solve(world.first, "v3=4 v4=4")
    mark(world, world.first, points=FULL)
    world.solve(world.first, "v3=3 v4=4")
    world.solve(world.second, "v3=1 v4=2")
    before = list_grades(world)
    publish_exam(world, manual=PARTS)
    world.work()
    marked, unmarked = preview = world.ask("GET", "/regrade")["students"]
    assert [each["before"] for each in preview] == before
    assert (marked["before"]["points"], marked[after], unmarked[after]) == (8.5, None, None)
    assert "attempt 2" in marked["remark"]
    assert "2/4 in place of 1/4" in unmarked["remark"]
    world.ask("PATCH", "/regrade", {"version": world.version, "keep_higher": keep_higher})
    assert [each[after] for each in preview] == list_grades(world)


def test_the_change_is_out_of_the_new_maximum_and_a_first_grade_is_no_change(world):
    world.solve(world.first, "v2=3 v3=5")
    world.solve(world.second, "v2=error v3=0")
    world.publish(tests=8)
    world.work()
    lower, first = world.ask("GET", "/regrade")["students"]
    assert (lower["change"], lower["change_kept"], "remark" in lower) == (-1, 0, False)
    assert (first["after"]["points"], "change" in first, "remark" in first) == (0, False, True)


def set_late(world):
    world.ask(
        "PATCH",
        "",
        {"deadline": world.format_time(-60), "late_until": world.format_time(DAY), "late_penalty": 50},
    )


def test_a_late_attempt_has_the_score_of_the_grade_wherever_it_is_shown(world):
    publish_exam(world, out_of=8.89)
    set_late(world)
    world.solve(world.first, "v3=3")
    view = world.view(world.first)
    attempts = (
        view["attempts"][0],
        world.ask("GET", "/v1/student/attempts/1", token=world.first),
        world.ask("GET", locate(world.first))["attempts"][0],
        world.ask("GET", f"{locate(world.first)}/attempts/1"),
    )
    assert {(each["points"], each["after_penalty"]) for each in attempts} == {(6.67, 3.33)}
    assert view["grade"]["points"] == 3.33


def test_the_points_after_a_penalty_are_sealed_with_the_others(world):
    publish_exam(world, manual=PARTS, sealed=True)
    set_late(world)
    world.solve(world.first, "v3=3")
    mark(world, world.first, points=FULL)

    def read():
        attempt = world.ask("GET", "/v1/student/attempts/1", token=world.first)
        listed = world.view(world.first)["attempts"][0]
        return listed.get("after_penalty"), attempt.get("after_penalty"), attempt.get("marks_after_penalty")

    assert read() == (None, None, None)
    world.ask("PATCH", "", {"closed": True})
    release(world)
    assert read() == (1.5, 1.5, {"Design": 1.5, "Comments": 0.75})
