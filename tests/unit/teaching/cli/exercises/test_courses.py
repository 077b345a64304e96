"""`javacluster courses`: the links and the table of a term."""

import csv
from pathlib import Path

import attrs
import pytest

from cluster.teaching.api.gradebook import Course
from tests.support.teaching.teacher_commands import GATEWAY


def read_rows(name):
    return list(csv.reader(Path(name).read_text("utf-8-sig").splitlines()))


def give_links(teacher, text="Login,Name\nida,Ida Berg\njon,=1+1\n"):
    Path("class.csv").write_text(text)
    teacher.command("courses", "links", "winter", "class.csv", "--output", "links.csv")
    return {row[0]: row[-1] for row in read_rows("links.csv")[1:]}


def open_link(teacher, link):
    return teacher.world.call("GET", "/v1/student/course", link.partition("#")[2])


@pytest.fixture
def links(teacher):
    teacher.command("publish", ".", "--name", "week1", "--course", "winter")
    return give_links(teacher)


def test_one_link_opens_later_exercises_and_survives_a_new_list(teacher, links):
    teacher.command("courses", "add", "winter", "twice")
    assert len(open_link(teacher, links["ida"])[1]["exercises"]) == 2
    assert give_links(teacher, "Login,Name\nada,Ada Aho\nIDA,Ida Berg\n")["IDA"] == links["ida"]


def test_table_scales_older_grades_and_keeps_names_as_text(teacher, links):
    teacher.submit(open_link(teacher, links["ida"])[1]["exercises"][0]["credential"], passed=1)
    teacher.exercises.publish("week1", attrs.evolve(teacher.version, points_max=10))
    teacher.command("courses", "add", "winter", "twice")
    teacher.command("exercises", "change", "twice", "--student", "ida", "--points", "0.5")
    teacher.command("courses", "grades", "winter", "--output", "term.csv", "--decimal", "point", status=78)
    assert read_rows("term.csv")[1][3:] == ["to regrade", "0.5", ""]
    teacher.command("exercises", "regrade", "week1", "--keep-old")
    teacher.command("courses", "grades", "winter", "--output", "term.csv", "--decimal", "point")
    assert read_rows("term.csv") == [
        ["ID", "Name", "Course", "week1 (10)", "twice (2)", "Total"],
        ["ida", "Ida Berg", "winter", "5", "0.5", "5.5"],
        ["jon", "'=1+1", "winter", "", "", "0"],
    ]


def test_students_link_revokes_its_owner_and_deletes_nothing(teacher, links):
    teacher.command("courses", "delete", "--yes", links["ida"], status=78)
    assert teacher.command("courses", "revoke", links["ida"]).stdout == "revoked Ida Berg (ida)\n"
    assert [open_link(teacher, each)[0] for each in links.values()] == [401, 200]
    assert open_link(teacher, give_links(teacher)["ida"])[0] == 200


@pytest.mark.usefixtures("links")
def test_exercises_own_list_is_separate_from_the_courses_and_says_so(teacher):
    ran = teacher.command("exercises", "links", "week1", "class.csv")
    assert ("`courses links`" in ran.stderr, "Students: 2 new, 0 known" in ran.stderr) == (True, True)


@pytest.mark.usefixtures("links")
@pytest.mark.parametrize("command", ["courses open winter", "exercises open week1 --course winter"])
def test_teachers_link_opens_its_course(teacher, command):
    page, credential = teacher.command(*command.split(), "--hours", "1").stdout.strip().split("#")
    view = teacher.world.call("GET", "/v1/teacher", credential)[1]
    assert (page, view["course"]["name"]) == (f"{GATEWAY}/teach", "winter")


@pytest.mark.usefixtures("links")
def test_deleted_course_leaves_its_exercises(teacher):
    assert teacher.command("courses", "list").stdout.splitlines()[1].split()[1:4] == ["winter", "2", "1"]
    teacher.command("courses", "delete", "winter", answers="y\n")
    assert (teacher.courses.list(), teacher.exercises.find("week1").students) == ((), 0)


@pytest.mark.exhaustive
@pytest.mark.parametrize("name", ["Java", "aaaaaaaa", "bbbbbbbb", ""])
def test_name_or_id_of_another_course_creates_no_class_list(teacher, monkeypatch, name):
    known = (Course("a" * 32, "Java", "https://lms.test", 0, 0), Course("b" * 32, "winter", "", 0, 0))
    monkeypatch.setattr(teacher.courses, "list", lambda: known)
    teacher.command("publish", ".", "--course", name, status=78)
    teacher.command("courses", "add", name, "twice", status=78)


@pytest.mark.usefixtures("links")
def test_archived_course_refuses_changes_until_it_is_unarchived(teacher):
    change = ("exercises", "change", "week1", "--student", "ida", "--points", "1")
    teacher.command("courses", "archive", "winter")
    assert "class list, archived" in teacher.command("courses", "list").stdout
    assert "`javacluster courses unarchive`" in teacher.command(*change, status=65).stderr
    teacher.command("courses", "unarchive", "winter")
    teacher.command(*change)


@pytest.mark.usefixtures("links")
def test_copy_keeps_the_time_of_day_across_daylight_saving_time(teacher):
    teacher.command("exercises", "change", "week1", "--deadline", "2030-01-15 23:59 Europe/Berlin")
    copy = ("courses", "copy", "winter", "summer", "--days", "182", "--zone")
    assert "did you mean Europe/Berlin" in teacher.command(*copy, "Berlin", status=2).stderr
    for options in (["--dry-run"], []):
        ran = teacher.command(*copy, "europe/berlin", *options)
        assert "week1, version 1: deadline 2030-07-16 23:59:00 +0200" in ran.stdout
    assert "choose another name" in teacher.command(*copy, "UTC", status=65).stderr


def test_new_course_is_told_which_times_it_inherits(teacher):
    past = [
        f"--{rule}={year}-01-15 10:00 Z"
        for rule, year in (("opens", 1960), ("deadline", 1961), ("reveal", 1962))
    ]
    teacher.command("publish", ".", "--name", "exam", "--course", "winter", *past)
    assert (
        "summer inherits from the exercise the opening"
        in teacher.command("courses", "add", "summer", "exam").stderr
    )
    ran = teacher.command(
        "exercises", "change", "exam", "--course", "summer", "--deadline", "2120-01-15 10:00 Z"
    )
    assert "can read the task at once" in ran.stderr
    assert "may have seen" not in ran.stderr
    assert "are revealed while" not in ran.stderr


def save_draft(teacher, link):
    credential = open_link(teacher, link)[1]["exercises"][0]["credential"]
    draft = {"draft": {"revision": "r1", "files": {"Main.java": "class Main { int unfinished; }"}}}
    assert teacher.world.call("POST", "/v1/student/draft", credential, draft)[0] < 300


def test_archive_warns_a_script_of_unfinished_work(teacher, links):
    save_draft(teacher, links["ida"])
    assert "unsubmitted draft of 1 student (ida)" in teacher.command("courses", "archive", "winter").stderr
    assert teacher.courses.list()[0].archived


def test_archive_asks_about_unfinished_work_in_a_terminal(teacher, links):
    teacher.use_terminal()
    save_draft(teacher, links["ida"])
    assert (
        "Archive winter anyway?"
        in teacher.command("courses", "archive", "winter", answers="n\n", status=1).output
    )
    assert not teacher.courses.list()[0].archived
    teacher.command("courses", "archive", "winter", "--yes")
    assert teacher.courses.list()[0].archived


def test_archived_course_prints_its_links_and_makes_no_new_ones(teacher, links):
    teacher.command("courses", "archive", "winter")
    assert give_links(teacher) == links
    teacher.command("courses", "revoke", "winter", "jon")
    assert give_links(teacher) == {**links, "jon": ""}
    Path("class.csv").write_text("Login,Name\nkai,Kai Lund\n")
    assert "is archived" in teacher.command("courses", "links", "winter", "class.csv", status=65).stderr


@pytest.mark.usefixtures("links")
@pytest.mark.parametrize(("options", "rights"), [((), "can also erase"), (("--assistant",), "can't erase")])
def test_link_for_a_course_says_whether_it_erases(teacher, options, rights):
    ran = teacher.command("courses", "open", "winter", *options)
    assert f"It {rights}" in ran.stderr
    view = teacher.world.call("GET", "/v1/teacher", ran.stdout.strip().partition("#")[2])[1]
    assert view.get("assistant", False) == bool(options)
