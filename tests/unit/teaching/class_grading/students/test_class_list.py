"""Class lists are read however they were saved."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.matching import add_statuses, match_rows
from cluster.teaching.scoring.model.submission import Student, Submission
from tests.support.teaching.class_lists import (
    UNKNOWN_LANGUAGE,
    full_worksheet,
    moodle,
    participant,
    worksheet,
)
from tests.support.teaching.grading_reports import GRADEBOOK, grade, rows

CHINESE = "标识符|全名|小组|成绩|最高成绩|最后修改\uff08成绩\uff09|反馈评语"


@pytest.mark.parametrize(
    "saved",
    [{}, {"step": -1}, {"separator": ";"}, {"separator": "\t", "encoding": "utf-16"}, {"header": CHINESE}],
)
def test_a_worksheet_is_filled_however_it_was_saved(tmp_path, saved):
    write_results(tmp_path, "Bank", [grade(moodle("Bo Kim", 12))], worksheet(**saved), Dialect())
    _header, bo = (row[:: saved.get("step", 1)] for row in rows(tmp_path / "moodle.csv"))
    assert (bo[0], bo[3], bo[6][:10]) == ("Participant 12", "7.5", "<pre>Bank:")


def test_the_parts_of_a_name_may_be_in_any_columns():
    text = "First name,Room,Enrolled,Tutor,Last name\nAnn,1,2025,Bo,Lee\nCy,1,2025,Ann,Kim\n"
    found, _warnings = match_rows(
        read_class_list(text.encode(), "list"), [Student("Ann Lee"), Student("Ann Kim")]
    )
    assert found == {0: 0}


@pytest.mark.parametrize(
    "cells",
    [
        {},
        {"grade": "10,00", "maximum": "10,00", "graded": "1. 6. 2026, 10.15", "text": "7"},
        {"name": None, "email": None, "group": "Red", "marker": "", "workflow": "Not marked", "other": ""},
    ],
)
def test_columns_are_found_by_their_cells_in_any_language(cells):
    listed = full_worksheet(participant(11, **cells), headings=UNKNOWN_LANGUAGE)
    columns = listed.worksheet
    found = (columns.status, columns.grade, columns.maximum, columns.changeable, columns.feedback)
    expected = ("status", "grade", "maximum", "changeable", "comment")
    assert [listed.header[at] for at in found] == [UNKNOWN_LANGUAGE[key] for key in expected]
    assert not columns.has_scale


def test_a_scale_is_recognised_in_any_language():
    listed = full_worksheet(participant(11, grade="good", maximum="bad   good"), headings=UNKNOWN_LANGUAGE)
    assert listed.worksheet.has_scale


def test_titles_and_totals_are_not_participants():
    listed = full_worksheet(participant(11), participant(12), {"id": "Total"}, above="Student,,,Result\n")
    assert (listed.header[0], len(listed.rows)) == ("Identifier", 2)
    assert [each.partition(")")[0] for each in listed.warnings] == [
        "worksheet.csv: line 1 (Student, Result",
        "worksheet.csv: line 5 (Total",
    ]


def describe(text, id_label=""):
    listed = read_class_list(text.encode(), "class.csv", id_label)
    return (
        listed.platform,
        listed.read_id(listed.rows[-1], listed.id_column),
        listed.read_name(listed.rows[-1]),
    )


@pytest.mark.parametrize(
    ("text", "identifier", "name"),
    [
        ("Email\na@x.test", "a@x.test", ""),
        ("student_id,name\n7001,Ann Lee", "7001", "Ann Lee"),
        ("REGISTRATION_NUMBER,FIRST_NAME,LAST_NAME\n7001,Ann,Lee", "7001", "Ann Lee"),
        ("Number,Name,Login\n7,Ann Lee,ann", "ann", "Ann Lee"),
        ("ID,Name,NetID\n2,Bo Kim,bo\n1,Ann Lee,ann", "ann", "Ann Lee"),
        ("Course ID,Course name,Student name,Contact\n7,CS1,Ann Lee,a@x.test", "a@x.test", "Ann Lee"),
        (
            "First name,Last name,ID number,Email address\nBo,Kim,7,b@x.test\nAnn,Lee,,a@x.test",
            "a@x.test",
            "Ann Lee",
        ),
        ("Benutzername;Name;Vorname\nann;Lee;Ann", "ann", "Ann Lee"),
        ("Name;Vorname;Matr.-Nr.\nLee;Ann;77", "77", "Ann Lee"),
        ("Nom;Prénom;N° étudiant\nLee;Ann;77", "77", "Ann Lee"),
        ("Apellidos;Nombre;DNI\nLee;Ann;77Z", "77Z", "Ann Lee"),
        ("Email,Last name,First name,Student ID\nann@example.org,Lee,Ann,7", "ann@example.org", "Ann Lee"),
        ("Name,First Name,Last Name,SID,Email\nAnn Lee,Ann,Lee,7001,a@x.test", "a@x.test", "Ann Lee"),
        ("identifier,github_username,github_id,name\nlee01,,,", "lee01", ""),
        ("OrgDefinedId,Username,End-of-Line Indicator\n#7001,#ann,#", "#ann", ""),
        ("Schüler/in\tLogin\nRoe, Dan\tdroe", "droe", "Roe, Dan"),
        ("Roe, Dan\tdan@x.test\nPoe, Eva\teva@x.test", "eva@x.test", "Poe, Eva"),
        ("Campus ID,Name\n7001,Ann Lee", "7001", "Ann Lee"),
        ("ID,Student\nA17,Ann Lee", "A17", "Ann Lee"),
        ("ID,FirstName,LastName,Section\n7001,Ann,Lee,A", "7001", "Ann Lee"),
        ("Login,Name,Grade,Maximum grade\ns21,Bo Kim,,10\ns22,Ann Lee,,10", "s22", "Ann Lee"),
        ("Login,Name,Quiz,Bonus (Quiz)\ns21,Ann Lee,3,1", "s21", "Ann Lee"),
    ],
)
def test_plain_list_has_its_ids_as_written(text, identifier, name):
    assert describe(text) == ("", identifier, name)


@pytest.mark.parametrize(
    ("text", "label", "first"),
    [
        ("Ann Lee,1001", "2", "Ann Lee"),
        ("Ann Lee,ann\nBo Kim,bo2", "2", "Ann Lee"),
        ("Ann Lee,s1,Student\nBo Kim,s2,Student", "2", "Ann Lee"),
        ("Ann Lee,s1,absent\nBo Kim,s2,12\nCy Do,s3,14", "2", "Ann Lee"),
        ("Ann Lee,s1,none\nBo Kim,s2,bo@x.org", "2", "Ann Lee"),
        ("Ann,guest\nBo,1002\nCy,1003", "2", "Ann"),
        ("sid,Sid Lee\nann,Ann Kim", "1", "sid"),
        ("sid,Sid McDonald\nAB12,Ann Kim", "1", "sid"),
        ("Sid,Sid van Dyk\nAnn,Ann Kim", "1", "Sid"),
        ("sid,Siddharth Rao\nab12,Ann Lee", "1", "sid"),
        ("17,Lee,Sid\n18,Kim,Ann", "1", "17"),
        ("17,Last,James\n18,Kim,Ann", "1", "17"),
        ("ann,Kim,Ann\nsid,Lee,Sid\nbo,Do,Bo", "1", "ann"),
        ("ann\nsid\nbo", "1", "ann"),
        ("sid,name\nann,Ann Kim", "1", "ann"),
        ("login,Lab Group\nann,Red Team", "1", "ann"),
        ("sid,Lab Group\n1002,Red Team", "1", "1002"),
        ("Nimi,Osoite\nAnn Lee,ann@x.org", "2", "Ann Lee"),
        ("Nimi,Tunnus\nAnn Lee,ann", "Tunnus", "Ann Lee"),
        ("Column 1,Column 2\nAnn Lee,ann", "2", "Ann Lee"),
    ],
)
def test_first_row_is_a_student_unless_it_is_known_to_have_headings(text, label, first):
    assert read_class_list(text.encode(), "class.csv", label).rows[0][0] == first


@pytest.mark.parametrize(
    ("first", "label", "count"),
    [("SID,Siddharth Rao", "", 1), ("SID,Lab Group", "SID", 0), ("SID,Full Name", "", 0), ("SID,Lab", "", 0)],
)
def test_headings_that_may_be_a_student_are_reported(first, label, count):
    listed = read_class_list(f"{first}\nAB12,Ann Lee".encode(), "class.csv", label)
    assert (len(listed.rows), len(listed.warnings)) == (1, count)


def test_first_row_without_a_known_heading_is_reported():
    listed = read_class_list(b"Nimi,Tunnus\nBo Kim,1002\nCy Do,1003", "class.csv", "2")
    assert "line 1 (Nimi, Tunnus) is read as a student" in listed.warnings[0]


@pytest.mark.parametrize(("label", "identifier"), [("", "canvas:4002"), ("sis_login_id", "jg"), ("3", "s2")])
def test_id_option_chooses_a_column_by_heading_or_position(label, identifier):
    assert describe(GRADEBOOK, label) == ("canvas", identifier, "Groß, Jürgen")


@pytest.mark.parametrize(
    ("label", "words"), [("Login", "the columns are `Mail`, `Mail`"), ("Mail", "--id 1")]
)
def test_id_option_must_name_one_column(label, words):
    with pytest.raises(ConfigError, match=words):
        describe("Mail,Mail\na,b", label)


@pytest.mark.parametrize(
    ("text", "label", "student", "row"),
    [
        ("ID,Group\n7,8\n8,9\n", "", Student("8"), 1),
        ("Username,Name\n#ANN,Ann Lee\n", "", Student("Ann Lee", login="ann"), 0),
        ("ID,Name,Group\n7,Bo Kim,8\n", "ID", Student("8"), None),
        ("Login,Name\nann2,Ann Lee\n", "Login", Student("Ann Lee", login="ann"), None),
        ("Number,Name\n1,Ada Aho\n2,Ida Berg\n", "Number", Student("Ida Berg", login="1"), 1),
        ("Seat,Name,Email\n1,Ada Aho,a@x.test\n", "", Student("Ida Berg", login="1"), None),
    ],
)
def test_submission_is_not_matched_with_the_row_of_another_student(text, label, student, row):
    found, _warnings = match_rows(read_class_list(text.encode(), "class.csv", label), [student])
    assert next(iter(found), None) == row


@pytest.mark.parametrize(("name", "label", "count"), [("cy", "", 1), ("cy", "Partner", 0), ("bo", "", 0)])
def test_match_in_an_unknown_column_is_a_doubt(name, label, count):
    listed = read_class_list(b"Login,Name,Partner\nbo,Bo Kim,cy\n", "class.csv", label)
    assert len(add_statuses(listed, [Submission(Student(name), ())])[0].doubts) == count


@pytest.mark.parametrize(("name", "count"), [("Ann Lee", 1), ("Bo Lee", 0), ("ann", 0)])
def test_known_id_with_another_name_is_a_doubt(name, count):
    listed = read_class_list(b"Login,Name\nann,Bo Kim\n", "class.csv")
    (submission,) = add_statuses(listed, [Submission(Student(name, login="ann"), ())])
    assert len(submission.doubts) == count


@pytest.mark.parametrize(
    ("separator", "dialect", "line"),
    [
        (";", Dialect(is_guessed=True), "ann;A;7,5"),
        (",", Dialect(";", ",", is_guessed=True), "ann,A,7.5"),
        ("\t", Dialect(is_guessed=True), "ann\tA\t7.5"),
        (";", Dialect(), "ann;A;7.5"),
        (",", Dialect(";", ","), "ann;A;7,5"),
    ],
)
def test_class_csv_keeps_the_separator_unless_a_decimal_comma_is_chosen(tmp_path, separator, dialect, line):
    listed = read_class_list("Login,Room\nann,A\n".replace(",", separator).encode(), "class.csv")
    write_results(tmp_path, "Bank", [grade(Student("ann"))], listed, dialect)
    assert (tmp_path / "class.csv").read_text().splitlines()[1] == line


def test_canvas_id_that_was_saved_as_a_decimal_number_is_restored():
    assert describe(GRADEBOOK.replace("4001", "4001.0").replace("4002", "4002.0"))[:2] == (
        "canvas",
        "canvas:4002",
    )
