"""Tables that spreadsheets and learning platforms open, and JUnit's XML."""

from __future__ import annotations

import csv
import io
from collections.abc import Sequence
from pathlib import Path
from xml.etree import ElementTree

import pytest

from cluster.errors import ConfigError
from cluster.grading.model.submission import Student, Submission
from cluster.grading.reports.csv_output import Dialect, as_text, dialect_of_this_machine, encode_rows
from cluster.grading.reports.feedback import feedback, feedback_html, junit_xml
from cluster.grading.reports.results_folder import folder_names, write_results
from cluster.grading.scoring.grades import Grade, Test
from cluster.grading.students.class_list import read_class_list


def grade(student: Student, points: float | None = 7.5, tests: Sequence[Test] = ()) -> Grade:
    return Grade(
        Submission(student, ()), points, 10, tuple(tests), trouble="" if points is not None else "lost"
    )


def table(*arguments) -> bytes:
    return b"".join(encode_rows(*arguments))


def rows(path: Path, separator: str = ",") -> list[list[str]]:
    data = path.read_bytes()
    assert data.startswith(b"\xef\xbb\xbf"), "Excel knows the encoding by its mark"
    return [*csv.reader(io.StringIO(data.decode("utf-8-sig"), newline=""), delimiter=separator)]


@pytest.mark.parametrize(
    "text", ["=1+1", "+A1", "-cmd|x", "@SUM(A1)", "\t=1", '"=1', "' =1", "\uff1d1", "-1-1"]
)
def test_what_begins_like_a_formula_stays_text(text: str) -> None:
    assert as_text(text) == f"'{text}"


@pytest.mark.parametrize("text", ["-1.5", "-2", "Ann-Marie", "", "a=b", "O'Hara", "Jürgen"])
def test_other_cells_stay_as_they_are(text: str) -> None:
    assert as_text(text) == text


def test_numbers_are_written_as_the_spreadsheet_reads_them() -> None:
    assert table([["ü", -1.5, 3.0, None]]).decode("utf-8-sig") == "ü,-1.5,3,\r\n"
    assert table([["a;b", -1.5]], Dialect(";", ",")).decode("utf-8-sig") == '"a;b";-1,5\r\n'


def test_a_computer_with_a_decimal_comma_gets_its_own_table(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its Excel separates cells by semicolons, and takes 7.5 for a date."""
    monkeypatch.setattr("locale.setlocale", lambda _kind, _name=None: "German_Germany.1252")
    monkeypatch.setattr("locale.localeconv", lambda: {"decimal_point": ","})
    assert dialect_of_this_machine() == Dialect(";", ",")


ANN = Student("Ann Lee", "101", platform="moodle")
BO = Student("Jürgen Groß", "102", platform="moodle")


def test_moodles_worksheet_is_made_of_the_names_in_its_export(tmp_path: Path) -> None:
    assert write_results(tmp_path, "Bank", [grade(ANN), grade(BO, None)], None, Dialect()) == []
    header, ann = rows(tmp_path / "moodle.csv")  # a row without a grade would replace the feedback
    assert header == ["Identifier", "Full name", "Grade", "Last modified (grade)", "Feedback comments"]
    assert ann[:4] == ["Participant 101", "Ann Lee", "7.5", "-"]
    assert not (tmp_path / "canvas.csv").exists()


def test_a_table_of_an_earlier_grading_is_reported(tmp_path: Path) -> None:
    write_results(tmp_path, "Bank", [grade(Student("Ann"))], None, Dialect())
    notes = write_results(tmp_path, "Bank", [grade(ANN)], None, Dialect())
    assert notes == ["canvas.csv has the points of an earlier grading: it is now canvas.csv.outdated"]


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
    header, bo, ann, cy = rows(tmp_path / "moodle.csv")
    assert header == listed.header
    assert (bo[4], ann[4], cy[4]) == ("2", "7.5", "3")
    assert (ann[9], cy[9]) == ("Bank: Ann Lee<br>7.5 of 10 points", "")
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


GRADEBOOK = """Student,ID,SIS User ID,SIS Login ID,Section,Intro (5),Bank (77),Final Score
    Points Possible,,,,,5,10,(read only)
"Lee, Ann",4001,s1,ann01,Monday,4,,80
"Groß, Jürgen",4002,s2,jg,Monday,5,1,90
"""


def test_canvas_gradebook_has_the_columns_that_it_imports(tmp_path: Path) -> None:
    listed = read_class_list(GRADEBOOK.encode(), "canvas.csv")
    assert listed.platform == "canvas"
    students = [Student("leeann", "4001", platform="canvas"), Student("Jürgen Groß"), Student("nobody")]
    notes = write_results(tmp_path, "Bank", [*map(grade, students)], listed, Dialect())
    header, points, ann, bo = rows(tmp_path / "canvas.csv")
    assert header == ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", "Bank (77)"]
    assert (points[0].strip(), points[-1]) == ("Points Possible", "10")
    assert (ann[1], ann[-1], bo[1], bo[-1]) == ("4001", "7.5", "4002", "7.5")
    assert notes == ["not in the class list, or there several times: nobody"]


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


TESTS = (
    Test("pays", "BankTest.pays", "passed", 1, 1, "BankTest", stdout="\x1b[0m"),
    Test("refuses", "BankTest.refuses", "failed", 0, 2, "BankTest", "expected: <1>", trace="at Bank"),
    Test("loops", "BankTest.loops", "time_limit", 0, 2, "BankTest"),
    Test("later", "BankTest.later", "skipped", 0, 0, "BankTest"),
)


def test_junit_xml_counts_as_junit_does() -> None:
    root = ElementTree.fromstring(junit_xml(grade(ANN, tests=TESTS)))
    suite = root[0]
    assert [suite.get(name) for name in ("tests", "failures", "errors", "skipped")] == ["4", "1", "1", "1"]
    assert [[child.tag for child in case] for case in suite] == [
        ["system-out"],
        ["failure"],
        ["error"],
        ["skipped"],
    ]
    assert suite[1][0].get("message") == "expected: <1>"


def test_feedback_names_the_class_of_a_test_and_the_line_that_failed() -> None:
    trace = (
        "java.lang.ArithmeticException: / by zero\n\tat bank.Bank.<init>(Bank.java:7)\n\tat T.x(T.java:1)\n"
    )
    tests = [
        Test("pays", "BankTest.pays", "passed", 1, 1, "BankTest"),
        Test("adds", "CartTest.adds", "error", 0, 1, "CartTest", "/ by zero", trace=trace),
        Test("counts", "CartTest.counts", "compile_error", 0, 1, "CartTest", "Bank.java:5: no", trace=trace),
    ]
    assert feedback(grade(ANN, tests=tests), "Bank").splitlines()[2:] == [
        *("", "BankTest:", "passed (1 of 1)  pays"),
        *("", "CartTest:", "error (0 of 1)  adds", "    / by zero", "    at Bank.java:7"),
        *("compile error (0 of 1)  counts", "    Bank.java:5: no"),
    ]
    assert "BankTest:" not in feedback(grade(ANN, tests=tests[:1]), "Bank")


def test_a_programs_output_is_no_markup_in_feedback() -> None:
    test = Test("<b>", "T.b", "failed", 0, 1, "T", "<script>alert(1)</script>")
    shown = feedback_html(grade(ANN, tests=[test]), "Bank")
    assert "&lt;script&gt;" in shown
    assert "<script" not in shown


def test_a_students_text_controls_no_terminal(tmp_path: Path) -> None:
    test = Test("t", "T.t", "failed", 0, 1, "T", "\x1b]0;gotcha\x07 \u202eabc\tü 👩\u200d🎓")
    told = feedback(grade(ANN, tests=[test]), "Bank")
    assert "\ufffd]0;gotcha\ufffd \ufffdabc\tü 👩\u200d🎓" in told
    write_results(tmp_path, "Bank", [grade(Student("\x1b[2JAnn"))], None, Dialect())
    assert rows(tmp_path / "results.csv")[1][0] == "\ufffd[2JAnn"


def test_folders_have_names_that_windows_allows() -> None:
    names = ["a/b:c", "CON", "con.txt", "x. ", "Ann", "ANN", "..", "é" * 300]
    found = [name for name, _grade in folder_names(grade(Student(name)) for name in names)]
    assert found[:7] == ["a_b_c", "_CON", "_con.txt", "x", "Ann", "ANN 2", "_"]
    assert len(found[7]) <= 80
