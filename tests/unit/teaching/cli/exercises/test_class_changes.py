"""The commands that change a class, and `exercises draft`."""

import pytest

from tests.support.teaching.teacher_commands import Teacher


@pytest.fixture
def teacher(monkeypatch, tmp_path):
    """The student s1 has a point with a link of the exercise, and is in the course cs101 too."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "class.csv").write_text("ID\ns1\ns2\n")
    teacher = Teacher(monkeypatch)
    teacher.submit(teacher.world.first, 1)
    teacher.command("courses", "add", "cs101", "twice")
    teacher.enrolment = teacher.command("courses", "links", "cs101", "class.csv")
    return teacher


def list_totals(teacher):
    (course,) = teacher.courses.list()
    return {each.id: each.total for each in teacher.courses.table(course.id).students}


def test_links_name_adopt_which_asks_first(teacher):
    assert "javacluster courses adopt cs101" in teacher.enrolment.stderr
    assert (
        "2 students: s1, s2, with 1 attempt"
        in teacher.command("courses", "adopt", "cs101", "--dry-run").stdout
    )
    teacher.command("courses", "adopt", "cs101", answers="n\n", status=1)
    assert list_totals(teacher) == {"s1": 0, "s2": 0}
    teacher.command("courses", "adopt", "cs101", answers="y\n")
    assert list_totals(teacher) == {"s1": 1, "s2": 0}
    assert "Nobody" in teacher.command("courses", "adopt", "cs101").stdout


def test_dropped_student_returns_by_readmit_or_by_a_confirmed_class_list(teacher):
    teacher.command("courses", "drop", "cs101", "S1", "s2")
    assert "Dropped: s1, s2" in teacher.command("courses", "grades", "cs101").stderr
    teacher.command("courses", "readmit", "cs101", "s2")
    assert [*list_totals(teacher)] == ["s2"]
    links = ("courses", "links", "cs101", "class.csv")
    refused = teacher.command(*links, "--changed", "same", status=78)
    assert ("s1,," in refused.stdout.splitlines(), "courses readmit" in refused.stderr) == (True, True)
    teacher.use_terminal()
    teacher.command(*links, answers="n\n")
    assert [*list_totals(teacher)] == ["s2"]
    teacher.command(*links, answers="y\n")
    assert [*list_totals(teacher)] == ["s1", "s2"]


def test_erase_needs_known_ids_or_a_link(teacher):
    teacher.command("courses", "erase", "cs101", "--yes", status=2)
    teacher.command("courses", "erase", "cs101", "s1", "nobody", "--yes", status=78)
    teacher.command("courses", "erase", "cs101", "s1", "--yes", "--dry-run")
    teacher.command("exercises", "erase", f"{teacher.link}#{teacher.world.second}", "--yes")
    assert [each.id for each in teacher.list_students()] == ["s1", "s1", "s2"]
    teacher.command("courses", "erase", "cs101", "s1", "--yes")
    assert [each.id for each in teacher.list_students()] == ["s2"]


def test_remove_asks_also_without_attempts(teacher):
    teacher.command("courses", "remove", "cs101", "twice", answers="y\n")
    assert teacher.courses.list()[0].exercises == 0


def test_punctual_draft_is_accepted_in_place_of_a_late_one(teacher):
    world = teacher.world
    teacher.command("courses", "adopt", "cs101", "--yes")
    saved = []
    for code in ("// punctual", "// late"):
        draft = {"revision": "a", "files": {"Main.java": code}}
        saved.append(world.call("POST", "/v1/student/draft", world.second, {"draft": draft})[1]["saved"])
        world.call("PATCH", world.path, "ann", {"deadline": saved[0]})
        world.gateway.clock.advance(5)
    command = ("exercises", "draft", "twice", "s2", "--punctual")
    assert "// punctual" in teacher.command(*command).stdout
    teacher.command(*command, "--accept", "--yes")
    assert world.call("GET", "/v1/student", world.second)[1]["attempts"][0]["created"] == saved[0]


def test_draft_is_listed_printed_and_accepted(teacher):
    teacher.command("courses", "adopt", "cs101", "--yes")
    draft = {"revision": "a", "files": {"Main.java": "class Main { } // \x1b[2J"}}
    teacher.world.call("POST", "/v1/student/draft", teacher.world.second, {"draft": draft})
    assert "draft not submitted" in teacher.command("exercises", "students", "twice").stdout
    assert "class Main { } // \ufffd[2J" in teacher.command("exercises", "draft", "twice", "s2").stdout
    assert "attempt 1" in teacher.command("exercises", "draft", "twice", "s2", "--accept", "--yes").stdout
    teacher.world.respond(passed=2)
    assert list_totals(teacher)["s2"] == 2
