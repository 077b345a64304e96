"""A teacher adjusts single students and late work, and reads the table of students by tests."""

import pytest

from cluster.config import GatewaySettings
from cluster.teaching.exercise_server.store import standings
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.exercise_world import ExerciseWorld
from tests.support.teaching.gradebook_world import DAY, world_fixture  # noqa: F401 (a fixture)


def list_history(world, credential):
    return [(each["points"], each["cause"]) for each in world.view(credential)["history"]]


def shows_hidden_test(world, credential):
    return "wrong at 3" in str(world.ask("GET", "/v1/student/attempts/1", token=credential))


def test_an_extension_applies_to_one_student_and_keeps_the_hidden_tests_hidden_from_them(world):
    world.ask(
        "PATCH", "", {"deadline": world.format_time(10), "reveal": world.format_time(10), "attempts": 1}
    )
    for each in (world.first, world.second):
        world.solve(each, "v2=2")
    (warning,) = world.adjust(world.first, deadline=world.format_time(100), attempts=2)["warnings"]
    assert "the class sees the hidden tests" in warning
    world.gateway.clock.advance(50)
    assert [shows_hidden_test(world, each) for each in (world.first, world.second)] == [False, True]
    assert [world.hand_in(each, "v2=4") for each in (world.first, world.second)] == [202, 403]
    world.gateway.clock.advance(51)
    assert shows_hidden_test(world, world.first)
    assert (
        world.adjust(world.first, deadline=None, attempts=None)["rules"] == world.view(world.second)["rules"]
    )


def test_late_work_loses_the_penalty_until_an_extension_covers_it(world):
    student = world.admit()
    late = {"late_until": world.format_time(DAY // 4), "late_penalty": 25, "reveal": world.format_time(10)}
    world.ask("PATCH", "", {"deadline": world.format_time(10), **late})
    world.gateway.clock.advance(100)
    world.solve(student, "v2=2")
    view = world.view(student)
    assert (view["grade"]["penalty"], view["attempts"][0]["late"]) == (0.5, True)
    assert (world.read_platform(), shows_hidden_test(world, student)) == ({"u1": 1.5}, False)
    world.adjust(student, deadline=world.format_time(10))
    assert world.read_platform() == {"u1": 2}
    assert list_history(world, student) == [(1.5, "attempt"), (2, "own_rules")]
    world.gateway.clock.advance(DAY // 4)
    assert "the period for late work ended" in world.view(world.first)["refusal"]
    assert shows_hidden_test(world, student)


def test_a_reveal_before_the_exercises_own_deadline_applies(world):
    world.ask("PATCH", "", {"deadline": world.format_time(DAY), "reveal": world.format_time(-1)})
    world.solve(world.first, "v2=0")
    assert shows_hidden_test(world, world.first)


def test_manual_points_replace_the_grade_until_they_are_removed(world):
    student = world.admit()
    world.adjust(student, points=1, comment="On paper.\n<b>ok</b>")
    assert (world.read_platform(), world.view(student)["comment"]) == ({"u1": 1}, "On paper.\n<b>ok</b>")
    world.adjust(student, points=None)
    assert world.read_platform() == {"u1": None}
    world.adjust(student, points=0)
    world.solve(student, "v2=4")
    assert (world.read_platform(), world.list_points()["u1"]) == ({"u1": 0}, 0)
    assert world.adjust(student, points=None, comment=None)["student"]["adjustments"]["comment"] == ""
    assert world.read_platform() == {"u1": 4}
    assert list_history(world, student) == [(1, "manual"), (None, "manual"), (0, "manual"), (4, "manual")]


def test_invalid_adjustments_and_late_periods_are_refused(world):
    world.ask("PATCH", "", {"opens": world.format_time(-10)})
    refused = [
        ("/students/1", {"points": 4.5}),
        ("/students/1", {"points": -1}),
        ("/students/1", {"comment": "\x00"}),
        ("/students/1", {"deadline": world.format_time(-20)}),
        ("", {"late_until": world.format_time(20)}),
        ("", {"deadline": world.format_time(30), "late_until": world.format_time(20)}),
        ("", {"late_penalty": 101}),
    ]
    assert {world.call("PATCH", world.path + path, "ann", body)[0] for path, body in refused} == {422}


def test_an_extension_that_does_not_let_the_student_submit_gives_a_warning(world):
    world.ask("PATCH", "", {"attempts": 1})
    world.solve(world.first, "v2=1")
    warnings = world.adjust(world.first, deadline=world.format_time(DAY))["warnings"]
    assert warnings == ["this student can't submit now: no attempts are left"]


def test_the_gradebook_has_the_outcomes_of_the_attempts_that_count(world):
    world.publish(tests=11)
    for credential, text in ((world.first, "v3=10"), (world.first, "v3=1"), (world.admit(), "v3=2")):
        world.solve(credential, text)
    book = world.ask("GET", "/gradebook")
    columns = [(each["name"], each["passed"], each["hidden"]) for each in book["columns"]]
    assert columns == [(f"t{at}", (at < 10) + (at < 2), at == 10) for at in range(11)]
    assert [row["outcomes"] for row in book["rows"]] == ["11111111110", "", "11000000000"]
    assert (book["graded"], [row["student"]["delivery"] for row in book["rows"]][:2]) == (2, ["none"] * 2)


def test_the_history_keeps_the_newest_changes(world, monkeypatch):
    monkeypatch.setattr(standings, "HISTORY_MAX", 2)
    for points in range(4):
        world.adjust(world.first, points=points)
    assert list_history(world, world.first) == [(2, "manual"), (3, "manual")]


@pytest.mark.parametrize(("changes", "status"), [({"comment": "x" * 4000}, 413), ({"points": 1}, 200)])
def test_a_full_quota_refuses_a_comment_but_no_correction(changes, status):
    world = ExerciseWorld(GatewaySettings(exercises_bytes=12_000))
    assert world.call("PATCH", f"{world.path}/students/1", "ann", changes)[0] == status
