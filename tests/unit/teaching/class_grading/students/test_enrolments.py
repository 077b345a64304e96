"""The students of a class list get personal links, and are found again for the import files."""

import pytest

from cluster.errors import ConfigError
from cluster.teaching.api.exercises import Student as Enrolled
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


@pytest.mark.parametrize("rounded", ["2.02401E+11", "2,02401E+11", "2E+11", "2.02401e+11"])
def test_an_id_that_a_spreadsheet_has_rounded_is_refused_unless_it_is_enrolled(rounded):
    listed = read_class_list(f"Name;Student ID\nAnn Lee;{rounded}\nBo Kim;2E11\n".encode(), "class.csv")
    with pytest.raises(ConfigError, match="line 2"):
        plan_enrolments(listed, {}, pytest.fail)
    known = {rounded: Enrolled(1, rounded, "Ann Lee", "", False, 1, 0, 1, 1, 1)}
    plan = plan_enrolments(listed, known, pytest.fail)
    assert ([each.id for each in plan.enrolments], plan.added) == ([rounded, "2E11"], 1)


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


@pytest.mark.parametrize(
    ("text", "ids", "lines"),
    [
        ("ID,Name,Fee\n401,Ida,5\n517,Pia,7\nTotal,,12", "401 517", [4]),
        ("Login,Name\na,Ann\nb,Bo\nTotal: 2", "a b", [4]),
        ("ID,Name,Fee\n401,Ida,5\n517,Pia,7\nYhteensä,,12", "401 517 Yhteensä", [4]),
        ("Email\na@x.test\nb@x.test\nTotal:2", "a@x.test b@x.test Total:2", [4]),
        ("ID,Name,Fee\n401,Ida,5\n517,Pia,7\n600,,12", "401 517 600", []),
        ("Login,Name\nann,Ann Lee\nsum,Sum Wong", "ann sum", []),
    ],
)
def test_row_of_totals_gets_no_link_and_a_row_that_may_be_a_note_is_named(text, ids, lines):
    plan = plan_enrolments(read_class_list(text.encode(), "class.csv"), {}, pytest.fail)
    assert [each.id for each in plan.enrolments] == ids.split()
    assert [int(each.split()[2]) for each in plan.warnings] == lines


@pytest.mark.parametrize(
    "text",
    [
        "Name,ID\nLee, Ann,1001\nLee, Ann,1003",
        "Name,Login\nBo Kim,bo\nLee,Ann,alee",
        "Name,Room,ID\nLee, Ann,12,1001",
        "Login,Name\nlee,Lee, Ann\nlee,Lee, Bo",
    ],
)
def test_comma_without_quotes_gives_no_wrong_or_shared_link(text):
    with pytest.raises(ConfigError, match="line"):
        read(text)


@pytest.mark.parametrize("text", ["Name,ID\nAnn Lee,1001,joined late", "ID,Name\n1001,Ann Lee,2nd try"])
def test_surplus_cell_that_cannot_have_moved_the_id_is_accepted(text):
    assert [(each.id, each.name) for each in read(text)[1]] == [("1001", "Ann Lee")]


@pytest.mark.parametrize(
    ("text", "labels", "name", "count"),
    [
        ("Roe,Dan,droe", None, "", 1),
        ("Roe,Dan,droe", ["2", "1"], "Dan Roe", 0),
        ("Roe,Dan,droe", [], "", 0),
        ("Oppilas,Room,Login\nDan Roe,1,droe", None, "", 1),
        ("Oppilas,Room,Tunnus\nDan Roe,1,droe", ["Oppilas"], "Dan Roe", 0),
        ("Room,Seat,Login\n1,2,droe", None, "", 0),
    ],
)
def test_names_come_from_the_chosen_columns_and_are_not_dropped_silently(text, labels, name, count):
    plan = plan_enrolments(read_class_list(text.encode(), "class.csv", "3", "", labels), {}, pytest.fail)
    assert (plan.enrolments[0].name, len(plan.warnings)) == (name, count)


@pytest.mark.parametrize(
    ("stored", "cell", "name"),
    [("Mül ler", "Mül\u00adler", "Müller"), ("\u06a9 \u0646", "\u06a9\u200c\u0646", "\u06a9\u200c\u0646")],
)
def test_name_that_was_stored_with_a_space_is_corrected_without_a_question(stored, cell, name):
    known = {"a": Enrolled(1, "a", stored, "", False, 1, 0, 1, 1, 1)}
    plan = plan_enrolments(read_class_list(f"Login,Name\na,{cell}".encode(), "class.csv"), known, pytest.fail)
    assert [(each.number, each.name) for each in plan.enrolments] == [(1, name)]


def test_list_with_other_ids_and_no_names_to_compare_needs_its_id_column_chosen():
    known = {"ann": Enrolled(1, "ann", "Ann Lee", "", False, 1, 0, 1, 1, 1)}

    def plan(text, label=""):
        listed = adopt_id_column(read_class_list(text.encode(), "class.csv", label), "Login", known)
        return plan_enrolments(listed, known, pytest.fail, remembered="Login")

    with pytest.raises(ConfigError, match=r"could get a second link.* with --id COLUMN"):
        plan("Email\nlee@x.test\n")
    assert plan("Email\nbo@x.test\n", "Email").added == plan("Email,Name\nbo@x.test,Bo Kim\n").added == 1
