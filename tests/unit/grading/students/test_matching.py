"""Each grade reaches the right row of a class list."""

from __future__ import annotations

import pytest

from cluster.grading.model.submission import Student
from cluster.grading.reports.csv_output import Dialect
from cluster.grading.reports.results_folder import write_results
from cluster.grading.students.class_list import read_class_list
from cluster.grading.students.matching import match_rows
from tests.support.class_lists import HEADER, moodle, worksheet
from tests.support.grading_reports import GRADEBOOK, grade, rows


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
