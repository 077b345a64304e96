"""The files that Moodle and Canvas import."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.errors import ConfigError
from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.scoring.model.submission import Student
from tests.support.grading_reports import ANN, GRADEBOOK, grade, rows

BO = Student("Jürgen Groß", "102", platform="moodle")


def test_moodles_worksheet_is_made_of_the_names_in_its_export(tmp_path: Path) -> None:
    (warning,) = write_results(tmp_path, "Bank", [grade(ANN), grade(BO, None)], None, Dialect())
    assert "suits only individual assignments" in warning
    header, ann = rows(tmp_path / "moodle.csv")  # a row without a grade would replace the feedback
    assert header == ["Identifier", "Full name", "Grade", "Last modified (grade)", "Feedback comments"]
    assert ann[:4] == ["Participant 101", "Ann Lee", "7.5", "-"]
    assert not (tmp_path / "canvas.csv").exists()


WORKSHEETS = {
    "english": (
        "Identifier,Full name,Email address,Status,Grade,Maximum grade,Grade can be changed,"
        "Last modified (submission),Last modified (grade),Feedback comments\n"
        'Participant 102,Jürgen Groß,jg@example.org,Submitted,,10.00,Yes,"Monday, 1 June",-,\n'
        "Participant 101,Ann Lee,ann@example.org,Submitted,,10.00,Yes,-,-,\n"
        "Participant 103,Cy,cy@example.org,No submission,3,10.00,Yes,-,-,\n"
    ),
    "german": (
        'ID,"Vollständiger Name",E-Mail-Adresse,Status,Bewertung,Bestwertung,'
        '"Bewertung kann geändert werden","Zuletzt geändert (Abgabe)","Zuletzt geändert (Bewertung)",'
        '"Feedback als Kommentar"\n'
        "Teilnehmer/in102,Jürgen Groß,jg@example.org,Abgegeben,,10.00,Ja,-,-,\n"
        "Teilnehmer/in101,Ann Lee,ann@example.org,Abgegeben,,10.00,Ja,-,-,\n"
        "Teilnehmer/in103,Cy,cy@example.org,-,3,10.00,Ja,-,-,\n"
    ),
}


@pytest.mark.parametrize("language", WORKSHEETS)
def test_moodles_worksheet_is_filled_in_in_any_language(tmp_path: Path, language: str) -> None:
    listed = read_class_list(WORKSHEETS[language].encode("utf-8-sig"), "grades.csv")
    assert listed.platform == "moodle"
    notes = write_results(tmp_path, "Bank", [grade(ANN), grade(BO, 2)], listed, Dialect())
    header, bo, ann = rows(tmp_path / "moodle.csv")
    assert header == listed.header
    assert (bo[4], ann[4]) == ("2", "7.5")
    assert ann[9].startswith("<pre>Bank: Ann Lee<br>7.5 of 10 points")
    assert notes == []


def test_a_grade_that_moodle_would_pass_over_is_reported(tmp_path: Path) -> None:
    listed = read_class_list(WORKSHEETS["english"].encode(), "grades.csv")
    assert write_results(tmp_path, "Bank", [grade(ANN, 11)], listed, Dialect()) == [
        "Moodle accepts no grade above 10: set `out_of: 10` in assignment.yml"
    ]


def test_a_maximum_grade_that_the_tests_do_not_reach_is_reported_once(tmp_path: Path) -> None:
    worksheet = WORKSHEETS["german"].replace("10.00", "100,00".join('""'))
    listed = read_class_list(worksheet.encode(), "grades.csv")
    assert write_results(tmp_path, "Bank", [grade(ANN), grade(BO, 10)], listed, Dialect()) == [
        "the maximum grade in Moodle is 100, and the tests are worth 10: set `out_of: 100` in assignment.yml"
    ]
    assert rows(tmp_path / "moodle.csv")[1][4] == "10", "the grade stays as it is"


def test_canvas_gradebook_has_the_columns_that_it_imports(tmp_path: Path) -> None:
    listed = read_class_list(GRADEBOOK.encode(), "canvas.csv")
    assert listed.platform == "canvas"
    students = [Student("leeann", "4001", platform="canvas"), Student("Jürgen Groß"), Student("nobody")]
    notes = write_results(tmp_path, "Bank", [*map(grade, students)], listed, Dialect())
    header, points, ann, bo = rows(tmp_path / "canvas.csv")
    assert header == ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", "Bank (77)"]
    assert (points[0].strip(), points[-1]) == ("Points Possible", "10")
    assert (ann[1], ann[-1], bo[1], bo[-1]) == ("4001", "7.5", "4002", "7.5")
    assert notes == [
        "not in the class list, or there several times: nobody",
        "Groß, Jürgen (4002): canvas.csv replaces the grade 1 with 7.5",
    ]


def test_other_points_in_canvas_are_reported(tmp_path: Path) -> None:
    listed = read_class_list(GRADEBOOK.replace(",10,(", ",50,(").encode(), "canvas.csv")
    assert write_results(tmp_path, "Bank", [grade(Student("Ann Lee"))], listed, Dialect()) == [
        "the maximum grade in Canvas is 50, and the tests are worth 10: set `out_of: 50` in assignment.yml"
    ]


@pytest.mark.parametrize(("old", "new"), [("Points Possible", "Points"), (",10,(", ",,(")])
def test_an_unknown_maximum_in_canvas_is_reported(tmp_path, old, new):
    listed = read_class_list(GRADEBOOK.replace(old, new).encode(), "canvas.csv")
    assert write_results(tmp_path, "Bank", [grade(Student("Ann Lee"))], listed, Dialect()) == [
        "the gradebook has no `Points Possible` for `Bank`: check that its maximum grade in Canvas is 10"
    ]
    assert [row[-1] for row in rows(tmp_path / "canvas.csv")] == ["Bank (77)", "7.5"]


def test_a_maximum_in_canvas_that_is_not_a_number_is_reported(tmp_path):
    listed = read_class_list(GRADEBOOK.replace(",10,(", ",ten,(").encode(), "canvas.csv")
    (warning,) = write_results(tmp_path, "Bank", [grade(Student("Ann Lee"))], listed, Dialect())
    assert "check that its maximum grade in Canvas is 10" in warning


def test_without_a_platform_both_tables_are_written(tmp_path: Path) -> None:
    write_results(tmp_path, "Bank", [grade(Student("ann"))], None, Dialect())
    assert rows(tmp_path / "canvas.csv")[0] == ["Student", "ID", "SIS Login ID", "Section", "Bank"]
    assert rows(tmp_path / "moodle.csv")[1][:3] == ["ann", "ann", "7.5"]


def test_a_plain_list_is_filled_in(tmp_path: Path) -> None:
    listed = read_class_list(
        "Name;Mail\nGroß Jürgen;jg@example.org\nLee;ann@example.org\n".encode("cp1252"), "c.csv"
    )
    write_results(
        tmp_path, "Bank", [grade(Student("jürgen gross")), grade(Student("ann"))], listed, Dialect(";", ",")
    )
    assert rows(tmp_path / "class.csv", ";") == [
        ["Name", "Mail", "Bank"],
        ["Groß Jürgen", "jg@example.org", "7,5"],
        ["Lee", "ann@example.org", "7,5"],
    ]


def test_a_spreadsheet_is_no_table() -> None:
    with pytest.raises(ConfigError, match="save it as CSV"):
        read_class_list(b"PK\3\4", "class.xlsx")
