"""The files that Moodle and Canvas import."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.errors import ConfigError
from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.scoring.model.submission import Student
from tests.support.teaching.grading_reports import ANN, GRADEBOOK, grade, rows

BO = Student("Jürgen Groß", "102", platform="moodle")


@pytest.mark.parametrize(
    ("student", "notes"),
    [
        (ANN, ["for a file that Moodle imports, pass its grading worksheet with --grades"]),
        (
            Student("leeann", "4001", platform="canvas"),
            ["for a file that Canvas imports, pass its exported gradebook with --grades"],
        ),
        (Student("ann"), []),
    ],
)
def test_no_table_is_written_for_a_platform_whose_present_grades_are_unknown(tmp_path, student, notes):
    assert write_results(tmp_path, "Bank", [grade(student)], None, Dialect()) == notes
    assert [each.name for each in tmp_path.glob("*.csv")] == ["results.csv"]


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


def test_canvas_gradebook_has_the_columns_that_it_imports(tmp_path: Path) -> None:
    listed = read_class_list(GRADEBOOK.replace(",5,1,", ",5,,").encode(), "canvas.csv")
    assert listed.platform == "canvas"
    students = [Student("leeann", "4001", platform="canvas"), Student("Jürgen Groß"), Student("nobody")]
    notes = write_results(tmp_path, "Bank", [*map(grade, students)], listed, Dialect())
    header, points, ann, bo = rows(tmp_path / "canvas.csv")
    assert header == ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", "Bank (77)"]
    assert (points[0].strip(), points[-1]) == ("Points Possible", "10")
    assert (ann[1], ann[-1], bo[1], bo[-1]) == ("4001", "7.5", "4002", "7.5")
    (note,) = notes
    assert "nobody" in note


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
