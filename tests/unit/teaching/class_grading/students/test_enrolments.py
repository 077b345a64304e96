"""The students of a class list get personal links, and are found again for the import files."""

import pytest

from cluster.api.exercises import Student as Enrolled
from cluster.errors import ConfigError
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.enrolments import (
    adopt_id_column,
    identify,
    list_current_ids,
    plan_enrolments,
)
from cluster.teaching.class_grading.students.matching import match_rows
from cluster.teaching.scoring.model.submission import Student


def read(text):
    listed = read_class_list(text.encode(), "class.csv")
    return listed, plan_enrolments(listed, {}, pytest.fail).enrolments


@pytest.mark.parametrize(
    ("text", "ids"),
    [
        (
            "First name;Last name;Email\nAnn;Lee;a@example.org\nAnn;Lee;b@example.org\n",
            ["a@example.org", "b@example.org"],
        ),
        ("Student,ID,Section\nPoints Possible,,\nAnn Lee,5,A\nAnn Lee,6,A\n", ["canvas:5", "canvas:6"]),
        (
            "Identifier,Full name,Status,Grade,Maximum grade\n"
            "Participant 7,Ann Lee,,,100\nParticipant 8,Ann Lee,,,100\n",
            ["moodle:7", "moodle:8"],
        ),
    ],
)
def test_students_with_one_name_are_matched_with_their_own_rows(text, ids):
    listed, enrolments = read(text)
    assert [(each.id, each.name) for each in enrolments] == [(each, "Ann Lee") for each in ids]
    students = [
        identify(Enrolled(1, each.id, each.name, "", False, 1, 0, 1, 1, 1), {}) for each in enrolments
    ]
    rows, warnings = match_rows(listed, students)
    assert ([rows[row] for row in sorted(rows)], warnings) == ([0, 1], [])


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("Name,Group\nAnn,A\n", "one column must identify"),
        ("Name,Login\nAnn,\n", "one column must identify"),
        ("Name,Login\nAnn,a\nBo,a\n", "lines 2 and 3 have the same ID a"),
        ("Name,Login,Email\nAnn,a,x\nAnn,A,x\nBo,b,x\nCy,B,x\n", "lines 4 and 5"),
    ],
)
def test_a_list_without_unique_ids_is_refused(text, reason):
    with pytest.raises(ConfigError, match=reason):
        read(text)


def test_regrade_uses_the_written_id_of_a_student_whom_0_4_0_took_for_one_of_canvas():
    known = {"canvas:05": Enrolled(1, "canvas:05", "Ida Berg", "", False, 1, 0, 1, 1, 1)}
    listed = adopt_id_column(read_class_list(b"ID,Student\n24CS05,Ida Berg\n", "class.csv"), "", known)
    assert identify(known["canvas:05"], list_current_ids(listed, known)) == Student(
        "Ida Berg", login="24CS05"
    )


@pytest.mark.parametrize(
    ("text", "students"),
    [
        ("ID,Name,Group\n71,Ann,1\n72,Bo,1\n73,Cy,2\n", {"1": "Ann", "2": "Bo", "3": "Cy"}),
        ("ID,Partner\ncy,ann\ndi,bo\n", {"ann": "", "bo": ""}),
    ],
)
def test_column_that_has_known_ids_by_chance_is_not_adopted(text, students):
    known = {each: Enrolled(1, each, name, "", False, 1, 0, 1, 1, 1) for each, name in students.items()}
    assert adopt_id_column(read_class_list(text.encode(), "class.csv"), "ID", known).id_column == 0


@pytest.mark.parametrize("text", ["Login,Name\na,Ann\nb,Bo\nTotal: 2", "Email\na@x.test\nb@x.test\nTotal: 2"])
def test_row_that_may_be_a_note_is_named(text):
    plan = plan_enrolments(read_class_list(text.encode(), "class.csv"), {}, pytest.fail)
    assert plan.warnings == ("class.csv: line 4 (Total: 2) gets a link, but may be a note and no student",)


def test_list_with_other_ids_and_no_names_to_compare_needs_its_id_column_chosen():
    known = {"ann": Enrolled(1, "ann", "Ann Lee", "", False, 1, 0, 1, 1, 1)}

    def plan(text, label=""):
        listed = adopt_id_column(read_class_list(text.encode(), "class.csv", label), "Login", known)
        return plan_enrolments(listed, known, pytest.fail, remembered="Login")

    with pytest.raises(ConfigError, match=r"could get a second link.* with --id COLUMN"):
        plan("Email\nlee@x.test\n")
    assert plan("Email\nbo@x.test\n", "Email").added == plan("Email,Name\nbo@x.test,Bo Kim\n").added == 1
