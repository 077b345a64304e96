"""An import into Moodle changes only what the teacher was told."""

from __future__ import annotations

import html
import re
import zipfile

import pytest

from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.scoring.model.submission import Student
from cluster.teaching.scoring.points.grades import Test as Result
from tests.support.class_lists import full_worksheet, moodle, participant
from tests.support.grading_reports import grade, rows

ANN = grade(moodle("Ann Lee", 1), tests=[Result("pays", "pays", "failed", 0, 1, message="can't be <2> & 3")])


def write(folder, *people, grades=(ANN,)):
    return write_results(folder, "Bank", grades, full_worksheet(*people) if people else None, Dialect())


def test_other_rows_and_feedback_columns_are_omitted(tmp_path):
    people = participant(1, other="see link"), participant(2, "Bo Kim", grade="3", comment="See notes")
    warnings = write(tmp_path, *people, {"id": "Total"}, grades=[ANN, grade(moodle("Bo Kim", 2), None)])
    header, ann = rows(tmp_path / "moodle.csv")
    assert (header[-1], ann[0], len(ann)) == ("Feedback comments", "Participant 1", len(header))
    assert warnings == []


@pytest.mark.parametrize(
    ("cells", "replaced"),
    [
        ({"grade": "8,00"}, "the grade 8 with 7.5"),
        ({"grade": "0.00", "comment": "Too  late"}, 'the grade 0 with 7.5, and the comment "Too late"'),
        ({"grade": "7.50", "comment": "x" * 61}, f'the comment "{"x" * 60}..."'),
    ],
)
def test_replaced_grades_and_comments_are_named(tmp_path, cells, replaced):
    assert write(tmp_path, participant(1, **cells)) == [
        f"Ann Lee (Participant 1): moodle.csv replaces {replaced}"
    ]


def test_an_unchanged_import_is_not_reported(tmp_path):
    write(tmp_path, participant(1))
    text = re.sub("<[^>]*>", "", rows(tmp_path / "moodle.csv")[1][-1])
    exported = html.unescape(text).replace("'", "&#x27;")
    assert write(tmp_path, participant(1, grade="7.50", comment=exported)) == []


def test_a_locked_grade_keeps_its_comment(tmp_path):
    (warning,) = write(tmp_path, participant(1, changeable="No"))
    assert warning == "moodle.csv lacks Ann Lee (Participant 1): the grade is locked or overridden in Moodle"
    assert rows(tmp_path / "moodle.csv")[1:] == []


def test_the_feedback_zip_has_a_folder_for_each_graded_id(tmp_path):
    default = grade(Student("Default group", platform="moodle"))
    grades = [ANN, grade(moodle("Why_ 5_b/..", 2)), grade(moodle("Bo Kim", 3), None), default]
    warnings = write(tmp_path, grades=grades)
    with zipfile.ZipFile(tmp_path / "moodle-feedback.zip") as archive:
        ann, other = archive.namelist()
        assert archive.read(ann) == (tmp_path / "Ann Lee/feedback.txt").read_bytes()
    assert ann == "Ann Lee_1_assignsubmission_file/feedback.txt"
    assert other == "Why 5 b_2_assignsubmission_file/feedback.txt"
    assert warnings[-1] == "moodle-feedback.zip lacks Default group, which has no id in the export"
