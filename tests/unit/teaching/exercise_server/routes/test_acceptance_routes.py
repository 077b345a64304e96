"""Drafts that were not submitted: who sees them, and how a teacher accepts one."""

from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.class_changes import DoubledClass, save_draft
from tests.support.teaching.gradebook_world import world_fixture  # noqa: F401 (fixture)


def locate(credential):
    return f"/students/{credential.split('.')[1]}"


def is_unsubmitted(world):
    details = world.ask("GET", locate(world.first))["student"]
    assert details == world.ask("GET", "/gradebook")["rows"][0]["student"]
    return "unsubmitted" in details


def test_draft_is_unsubmitted_until_it_is_submitted_and_again_after_an_edit(world):
    assert not is_unsubmitted(world)
    save_draft(world, world.first, "v2=3")
    assert is_unsubmitted(world)
    world.wait(2)
    world.solve(world.first, "v2=3")
    assert not is_unsubmitted(world)
    world.wait(2)
    save_draft(world, world.first, "v2=4", "r2")
    assert is_unsubmitted(world)
    world.wait(2)
    save_draft(world, world.first, "v2=3", "r3")
    assert not is_unsubmitted(world)


def test_starter_code_is_no_unsubmitted_work(world):
    save_draft(world, world.first, "", stdin="5")
    assert not is_unsubmitted(world)


def test_course_shows_unsubmitted_work_to_the_student_and_the_teacher(world):
    course = DoubledClass(world)
    saved = save_draft(world, course.first, "v2=3")["saved"]
    assert (
        world.ask("GET", "/v1/student/course", token=course.links[0])["exercises"][0]["unsubmitted"] == saved
    )
    assert [each["unsubmitted"] for each in course.read_table()["students"]] == [[True], [False]]


def test_punctual_draft_is_accepted_after_the_deadline_once_and_without_penalty(world):
    world.ask("PATCH", "", {"deadline": world.format_time(5), "late_penalty": 50})
    saved = save_draft(world, world.first, "v2=3")["saved"]
    world.wait(10)
    save_draft(world, world.first, "v2=3", "r2", stdin="only the input changes")
    draft = world.ask("GET", f"{locate(world.first)}/draft")
    assert draft == {
        "revision": "r2",
        "saved": saved,
        "files": {"Main.java": "class Main { } // v2=3"},
        "warnings": [],
    }
    for _retry in range(2):
        assert world.ask("POST", f"{locate(world.first)}/draft", {"revision": "r2"})["number"] == 1
    world.work()
    view = world.view(world.first)
    assert view["grade"]["points"] == 3
    assert view["attempts"][0]["created"] == saved
    assert view["attempts"][0]["accepted"]
    assert not is_unsubmitted(world)


def edit_past_deadline(world):
    """Save a draft worth 3 points in time, and a better one late; return the time of the first."""
    world.ask("PATCH", "", {"deadline": world.format_time(5), "late_penalty": 50})
    saved = save_draft(world, world.first, "v2=3")["saved"]
    world.wait(10)
    save_draft(world, world.first, "v2=4", "r2")
    return saved


def test_punctual_draft_outlasts_late_edits_and_is_accepted_without_penalty(world):
    saved = edit_past_deadline(world)
    save_draft(world, world.first, "v2=1", "r3")
    student = locate(world.first)
    latest = world.ask("GET", f"{student}/draft")
    assert latest["revision"] == "r3"
    assert "punctual draft" in latest["warnings"][1]
    assert world.call("POST", f"{world.path}{student}/draft", "ann", {"revision": "r1"})[0] == 409
    assert world.ask("GET", student)["punctual_draft"] == saved
    assert world.ask("GET", f"{student}/draft/punctual")["warnings"] == []
    for _retry in range(2):
        assert world.ask("POST", f"{student}/draft/punctual", {"revision": "r1"})["number"] == 1
    world.work()
    assert world.list_points()["s1"] == 3
    assert "punctual_draft" not in world.ask("GET", student)
    assert world.ask("GET", "/v1/student/draft", token=world.first)["draft"]["revision"] == "r3"


def test_punctual_draft_follows_an_extension(world):
    edit_past_deadline(world)
    student = locate(world.first)
    world.adjust(world.first, deadline=world.format_time(5))
    assert "punctual_draft" not in world.ask("GET", student)
    assert world.ask("GET", f"{student}/draft/punctual")["revision"] == "r2"
    world.wait(10)
    save_draft(world, world.first, "v2=1", "r3")
    assert world.ask("GET", f"{student}/draft/punctual")["revision"] == "r2"


def test_punctual_draft_is_still_offered_after_a_late_attempt(world):
    saved = edit_past_deadline(world)
    world.ask("POST", f"{locate(world.first)}/draft", {"revision": "r2"})
    assert world.ask("GET", locate(world.first))["punctual_draft"] == saved


def test_kept_draft_is_not_punctual_for_an_earlier_deadline(world):
    edit_past_deadline(world)
    world.ask("PATCH", "", {"deadline": world.format_time(-60)})
    assert "punctual_draft" not in world.ask("GET", locate(world.first))
    assert world.call("GET", f"{world.path}{locate(world.first)}/draft/punctual", "ann")[0] == 404


def test_late_draft_beyond_the_limit_has_warnings_and_a_penalty(world):
    world.solve(world.first, "v2=1")
    world.ask(
        "PATCH", "", {"deadline": world.format_time(1), "late_penalty": 50, "attempts": 1, "counts": "last"}
    )
    world.wait(5)
    save_draft(world, world.first, "v2=4")
    assert len(world.ask("GET", f"{locate(world.first)}/draft")["warnings"]) == 3
    world.ask("POST", f"{locate(world.first)}/draft", {"revision": "r1"})
    world.work()
    assert world.list_points()["s1"] == 2


def test_accepted_draft_is_graded_with_the_version_of_its_course(world):
    course = DoubledClass(world)
    world.publish(course="another")
    save_draft(world, course.first, "v2=1 v3=4")
    world.ask("POST", f"{locate(course.first)}/draft", {"revision": "r1"}, course.teacher)
    world.work()
    assert course.list_totals()["s1"] == 1


def test_missing_changed_unusable_and_archived_drafts_are_refused(world):
    course = DoubledClass(world)
    path = f"{world.path}{locate(course.first)}/draft"
    assert world.call("GET", path, "ann")[0] == 404
    save_draft(world, course.first, "", files={"../Main.java": ""})
    assert world.call("POST", path, "ann", {"revision": "r1"})[0] == 409
    save_draft(world, course.first, "v2=3", "r2")
    assert world.call("POST", path, "ann", {"revision": "r1"})[0] == 409
    world.ask("PATCH", course.path, {"archived": True})
    assert world.call("POST", path, "ann", {"revision": "r2"})[0] == 409
    assert world.list_statuses(course.first) == []
