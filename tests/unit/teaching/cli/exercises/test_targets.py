"""The exercise, course and student that a command's arguments name."""

from pathlib import Path

import pytest

from cluster.errors import ConfigError
from cluster.teaching.api.exercises import Rules
from cluster.teaching.api.gradebook import Course
from cluster.teaching.cli.exercises.targets import select_course
from cluster.teaching.scoring.gradebook.course_labels import label_courses


def test_name_and_link_select_the_same_exercise(teacher):
    by_name, by_link = (teacher.command("exercises", "students", each) for each in ("twice", teacher.link))
    assert by_name.stdout == by_link.stdout
    assert by_name.stdout.splitlines()[1].split() == ["s1", "0", "-"]
    assert "no exercise has the name tw" in teacher.command("exercises", "students", "tw", status=78).stderr


def test_error_does_not_repeat_the_credential_of_a_damaged_link(teacher):
    link = f"{teacher.link}#{teacher.world.first}".removeprefix("http://")
    assert teacher.world.first not in teacher.command("exercises", "students", link, status=78).output


def test_link_for_a_course_is_refused_with_the_way_to_the_link_for_an_exercise(teacher):
    link = f"{teacher.link.replace('/exercises/', '/courses/')}#{teacher.world.first}"
    assert (
        "this link is for a whole course" in teacher.command("exercises", "students", link, status=78).stderr
    )


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "command", ["close", "reopen", "change", "change --counts last", "regrade --yes", "open"]
)
def test_personal_link_names_its_exercise_with_a_warning(teacher, command):
    ran = teacher.command("exercises", *command.split(), f"{teacher.link}#{teacher.world.first}")
    assert "one student's link, but the command applies to the whole exercise" in ran.stderr


def test_personal_link_deletes_no_exercise_without_a_question(teacher):
    ran = teacher.command("exercises", "delete", "--yes", f"{teacher.link}#{teacher.world.first}", status=78)
    assert "`exercises erase`" in ran.stderr
    assert len(teacher.list_students()) == 2


@pytest.mark.exhaustive
@pytest.mark.parametrize("own", ["--attempts 2", "--deadline none", "--points 1"])
def test_personal_link_with_options_for_the_student_and_the_class_is_refused(teacher, own):
    link = f"{teacher.link}#{teacher.world.first}"
    ran = teacher.command("exercises", "change", link, *own.split(), "--counts", "last", status=2)
    assert "is for that student, but --counts is for the whole class" in ran.stderr
    assert teacher.exercises.find("twice").rules == Rules()


def test_question_before_a_deletion_names_the_whole_class(teacher):
    link = f"{teacher.link}#{teacher.world.first}"
    ran = teacher.command("exercises", "delete", link, answers="n\n", status=1)
    assert "for the whole class (2 students)?" in ran.output


def test_practice_link_stands_for_the_whole_exercise(teacher):
    practice = teacher.command("exercises", "change", "twice", "--practice").stdout.splitlines()[-1]
    assert "#" in practice
    assert "for all students" in teacher.command("exercises", "close", practice).stderr


def test_personal_link_revokes_its_owner_and_then_names_nobody(teacher):
    link = f"{teacher.link}#{teacher.world.second}"
    assert teacher.command("exercises", "revoke", link).stdout == "revoked s2\n"
    assert [each.revoked for each in teacher.list_students()] == [False, True]
    ran = teacher.command("exercises", "change", link, "--points", "1", status=78)
    assert "no student's current link" in ran.stderr


def test_link_with_a_students_number_but_another_random_value_names_nobody(teacher):
    exercise, number, _random, *rest = teacher.world.first.split(".")
    link = f"{teacher.link}#{'.'.join([exercise, number, '7', *rest])}"
    teacher.command("exercises", "change", link, "--points", "1", status=78)


def test_personal_link_and_another_id_are_refused(teacher):
    link = f"{teacher.link}#{teacher.world.first}"
    ran = teacher.command("exercises", "change", link, "--student", "s2", "--points", "1", status=78)
    assert "the link of s1, not of s2" in ran.stderr


def test_id_in_two_courses_needs_the_course(teacher):
    Path("class.csv").write_text("Login,Name\nida,Ida Berg\n")
    for course in ("winter", "summer"):
        teacher.command("courses", "add", course, "twice")
        teacher.command("courses", "links", course, "class.csv")
    change = ("exercises", "change", "twice", "--points", "1", "--student")
    assert "pass --course" in teacher.command(*change, "IDA", status=78).stderr
    assert "this name has the ID ida" in teacher.command(*change, "Ida Berg", status=78).stderr
    assert "Ida Berg (ida, summer)" in teacher.command(*change, "IDA", "--course", "summer").stdout
    graded = {each.course_name: each.points for each in teacher.list_students() if each.course}
    assert graded == {"winter": None, "summer": 1}


def test_courses_of_one_name_are_selected_by_id():
    courses = [
        Course(digit * 32, name, "lms", 0, 0) for digit, name in zip("abc", ("X", "X", ""), strict=True)
    ]
    assert [*label_courses(courses).values()] == ["X [aaaaaaaa]", "X [bbbbbbbb]", "[cccccccc]"]
    assert select_course(courses, "bbbbbbbb", "it") is courses[1]
    with pytest.raises(ConfigError, match="several courses"):
        select_course(courses, "X", "it")
