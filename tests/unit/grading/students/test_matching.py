"""Each grade reaches the right row of a class list."""

from __future__ import annotations

import pytest

from cluster.grading.model.submission import Student
from cluster.grading.reports.csv_output import Dialect, encode_rows
from cluster.grading.reports.results_folder import write_results
from cluster.grading.students.class_list import read_class_list
from cluster.grading.students.matching import match_rows
from tests.support.grading_reports import GRADEBOOK, grade, rows

HEADER = "Identifier|Full name|Group|Grade|Maximum grade|Last modified (grade)|Feedback comments"


CHINESE = "标识符|全名|小组|成绩|最高成绩|最后修改\uff08成绩\uff09|反馈评语"


PEOPLE = [(11, "Ann Mary Lee", "Red"), (12, "Bo Kim", "Blue"), (13, "Cy Roe", "Red")]


def worksheet(header=HEADER, step=1, separator=",", encoding="utf-8", feedback="a; b; &lt;" * 50):
    cells = [
        header.split("|"),
        *([f"Participant {n}", *rest, "", "10", "-", feedback] for n, *rest in PEOPLE),
    ]
    text = b"".join(encode_rows([row[::step] for row in cells], Dialect(separator))).decode("utf-8-sig")
    return read_class_list(text.replace("'", "").encode(encoding), "worksheet.csv")


def moodle(name, number):
    return Student(name, str(number), platform="moodle")


@pytest.mark.parametrize(
    ("students", "matches"),
    [
        ([moodle("Red", 12), moodle("Blue", 11)], {0: 0, 1: 1, 2: 0}),
        ([moodle("Ann Mary Lee", 11), moodle("Mary Lee", 52)], {0: 0}),
        ([moodle("Participant", 12)], {1: 0}),
        ([moodle("Green", 12)], {}),
        ([Student("Mary Lee"), Student("kim bo")], {1: 1}),
        ([Student("Bo Kim"), Student("Bo Kim (2)")], {}),
    ],
)
def test_rows_are_matched_by_id_group_or_unique_name(students, matches):
    found, warnings = match_rows(worksheet(), students)
    assert found == matches
    assert bool(warnings) == (len(set(matches.values())) < len(students))


@pytest.mark.parametrize(
    "saved",
    [{}, {"step": -1}, {"separator": ";"}, {"separator": "\t", "encoding": "utf-16"}, {"header": CHINESE}],
)
def test_a_worksheet_is_filled_however_it_was_saved(tmp_path, saved):
    write_results(tmp_path, "Bank", [grade(moodle("Bo Kim", 12))], worksheet(**saved), Dialect())
    _header, ann, bo, _cy = (row[:: saved.get("step", 1)] for row in rows(tmp_path / "moodle.csv"))
    assert (bo[3], bo[6][:5], ann[3], ann[6]) == ("7.5", "Bank:", "", "a; b; &lt;" * 50)


def test_a_row_that_escaping_would_change_is_omitted(tmp_path):
    write_results(tmp_path, "Bank", [grade(moodle("Bo Kim", 12))], worksheet(feedback="- late"), Dialect())
    assert [row[1] for row in rows(tmp_path / "moodle.csv")[1:]] == ["Bo Kim"]


@pytest.mark.parametrize("listed", [None, worksheet(HEADER.replace("Maximum grade", "Scale"))])
def test_groups_without_a_worksheet_and_scales_get_no_import_file(tmp_path, listed):
    grades = [grade(moodle("Red", 12)), grade(moodle("Blue", 11))]
    assert write_results(tmp_path, "Bank", grades, listed, Dialect())[0].startswith("no moodle.csv")
    assert not (tmp_path / "moodle.csv").exists()


def test_canvas_keeps_its_maximum_and_manual_grades(tmp_path):
    listed = read_class_list(GRADEBOOK.replace(",10,(", ",50,(").encode(), "canvas.csv")
    grades = [
        grade(Student("a", "4001", platform="canvas")),
        grade(Student("b", "4002", platform="canvas"), None),
    ]
    write_results(tmp_path, "Bank", grades, listed, Dialect())
    assert [(row[1], row[-1]) for row in rows(tmp_path / "canvas.csv")[1:]] == [("", "50"), ("4001", "7.5")]


def test_the_parts_of_a_name_may_be_in_any_columns():
    text = "First name,Room,Enrolled,Tutor,Last name\nAnn,1,2025,Bo,Lee\nCy,1,2025,Ann,Kim\n"
    found, _warnings = match_rows(
        read_class_list(text.encode(), "list"), [Student("Ann Lee"), Student("Ann Kim")]
    )
    assert found == {0: 0}
