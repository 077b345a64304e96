"""A regrade changes no grade before it is confirmed, and then all attempts of a student at once."""

import pytest

from cluster.teaching.exercise_server.service.queue import HOLD_S
from cluster.wire.jobs import Verdict
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.gradebook_world import DAY, world_fixture  # noqa: F401 (a fixture)


@pytest.fixture
def students(world):
    """Two students of a platform, after the wrong test of version 2 was corrected."""
    world.ask("PATCH", "", {"attempts": 2})
    right, wrong = world.admit("right"), world.admit("wrong")
    for credential, text in ((right, "v2=1 v3=1"), (right, "v2=3 v3=4"), (wrong, "v2=4 v3=3")):
        world.solve(credential, text)
    assert world.publish()["outdated"] == 3
    return right, wrong


def summarize(regrade):
    return {
        each["id"]: tuple(each[name]["points"] for name in ("before", "after", "after_kept"))
        for each in regrade["students"]
    }


@pytest.mark.exhaustive
def test_the_preview_changes_nothing_and_the_confirmation_reaches_students_and_the_platform(world, students):
    assert world.ask("POST", "/regrade")["state"] == "running"
    world.work()
    preview = world.ask("POST", "/regrade")
    assert (preview["state"], summarize(preview)) == ("ready", {"right": (3, 4, 4), "wrong": (4, 3, 4)})
    assert world.read_platform() == {"right": 3, "wrong": 4}
    assert world.ask("PATCH", "/regrade", {"version": 3})["state"] == "none"
    assert (world.read_platform(), world.ask("GET")["outdated"]) == ({"right": 4, "wrong": 3}, 0)
    view = world.view(students[0])
    assert (view["history"][-1]["description"], view["attempts_left"]) == ("regraded with version 3", 0)
    attempt = world.ask("GET", "/v1/student/attempts/2", token=students[0])
    assert (attempt["version"], attempt["result"]["points"]) == (3, 4)
    assert [row["outcomes"] for row in world.ask("GET", "/gradebook")["rows"][2:]] == ["1111", "1110"]
    assert world.ask("POST", "/regrade")["state"] == "none"


def test_all_attempts_run_again_without_the_cache_although_the_version_is_the_same(world):
    student = world.admit("unlucky")
    world.hand_in(student, "v2=4")
    first = [each.program for each in world.list_waiting()]
    world.work(fault=Verdict.TIME_LIMIT)
    assert world.read_platform() == {"unlucky": 0}
    assert world.ask("POST", "/regrade")["state"] == "none"

    assert world.ask("POST", "/regrade?all=1")["attempts"] == 1
    assert [each.program for each in world.list_waiting()] == first
    assert not any(each.use_cache for each in world.list_waiting())
    world.work()
    world.ask("PATCH", "/regrade", {"version": 2})
    assert world.read_platform() == {"unlucky": 4}
    assert world.ask("GET", "/gradebook")["rows"][-1]["outcomes"] == "1111"
    world.check_quota()


def test_a_regrade_of_all_attempts_leaves_out_those_that_wait_for_their_first_result(world):
    world.hand_in(world.admit("new"), "v2=4")
    assert world.ask("POST", "/regrade?all=1")["state"] == "none"


@pytest.mark.exhaustive
def test_higher_grades_are_kept_and_attempts_given_back_if_the_teacher_asks(world, students):
    world.regrade(keep_higher=True, give_back=True)
    assert world.read_platform() == {"right": 4, "wrong": 4}
    views = [world.view(each) for each in students]
    assert [(each["grade"]["kept"], each["attempts_left"]) for each in views] == [(False, 2), (True, 2)]


@pytest.mark.exhaustive
def test_kept_points_follow_a_new_maximum(world, students):
    world.publish(tests=8)
    world.regrade(keep_higher=True)
    assert world.read_platform() == {"right": 6, "wrong": 8}


@pytest.mark.exhaustive
def test_manual_points_stay(world, students):
    world.adjust(students[1], points=2)
    world.regrade()
    assert world.read_platform() == {"right": 4, "wrong": 2}


def test_a_confirmed_regrade_waits_for_all_attempts_of_a_student_and_survives_the_gateway(world, students):
    world.ask("POST", "/regrade")
    assert world.ask("PATCH", "/regrade", {"version": 3})["state"] == "applying"
    while world.ask("GET", "/regrade")["pending"] == 3:
        world.work(programs=1)
    assert [each["version"] for each in world.view(students[0])["attempts"]] == [2, 2]
    world.service.queue.stop()
    world.service.queue.start()
    world.wait(int(HOLD_S) + 4)
    world.work()
    assert world.read_platform() == {"right": 4, "wrong": 3}


def test_a_new_submission_does_not_wait_for_the_regrade(world):
    def list_running():
        return {each.program.sources[0].text.partition("// ")[2] for each in world.list_waiting()}

    slots = world.gateway.view.slots
    for number in range(4 * slots):
        world.solve(world.first, f"old {number}")
    world.publish()
    world.ask("POST", "/regrade")
    assert len(list_running()) == slots
    assert world.hand_in(world.second, "new") == 202
    assert list_running() == {"new", *(f"old {number}" for number in range(slots))}


def test_a_student_whose_attempt_gets_no_points_is_named_and_keeps_all_results(world):
    for text in ("v2=1 v3=4", "v2=2 v3=error"):
        world.solve(world.first, text)
    world.solve(world.second, "v2=error v3=3")
    world.publish()
    world.ask("POST", "/regrade")
    world.work()
    failures = [each["failure"] for each in world.ask("GET", "/regrade")["students"]]
    assert failures == ["attempt 2 could not be graded with version 3", ""]
    world.regrade()
    assert (world.list_points(), world.ask("GET")["outdated"]) == ({"s1": 2, "s2": 3}, 2)


def test_an_attempt_that_is_pending_with_the_old_version_is_regraded_too(world):
    world.hand_in(world.first, "v2=1 v3=4")
    world.publish()
    world.ask("POST", "/regrade")
    world.ask("PATCH", "/regrade", {"version": 3})
    world.work()
    assert world.list_points()["s1"] == 4


@pytest.mark.exhaustive
def test_a_new_version_or_a_deletion_discards_the_results(world, students):
    world.ask("POST", "/regrade")
    world.work(programs=3)
    assert world.ask("DELETE", "/regrade")["state"] == "none"
    world.ask("POST", "/regrade")
    world.publish()
    world.work()
    assert world.call("PATCH", f"{world.path}/regrade", "ann", {"version": 3})[0] == 409
    assert {each["after"]["points"] for each in world.ask("GET", "/regrade")["students"]} == {0}
    assert world.read_platform() == {"right": 3, "wrong": 4}


def test_a_regrade_of_one_course_leaves_the_others(world):
    for course in ("c1", "c2"):
        world.solve(world.admit(course=course), "v2=1 v3=4")
    second = world.publish()["courses"][1]["id"]
    world.regrade(f"?course={second}")
    assert [world.read_platform(each) for each in ("c1", "c2")] == [{"u1": 1}, {"u1": 4}]
