"""An import into Moodle changes only grades and comments that an earlier import has written."""

from __future__ import annotations

import html
import re
import zipfile

import attrs
import pytest

from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.gradebooks import ImportRecord
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.scoring.model.submission import Student
from cluster.teaching.scoring.points.grades import Test as Result
from tests.support.teaching.class_lists import full_worksheet, moodle, participant
from tests.support.teaching.grading_reports import grade, rows

ANN = grade(moodle("Ann Lee", 1), tests=[Result("pays", "pays", "failed", 0, 1, message="can't be <2> & 3")])


def write(folder, *people, grades=(ANN,)):
    return write_results(folder, "Bank", grades, full_worksheet(*people) if people else None, Dialect())


def test_other_rows_and_feedback_columns_are_omitted(tmp_path):
    people = participant(1, other="see link"), participant(2, "Bo Kim", grade="3", comment="See notes")
    warnings = write(tmp_path, *people, {"id": "Total"}, grades=[ANN, grade(moodle("Bo Kim", 2), None)])
    header, ann = rows(tmp_path / "moodle.csv")
    assert (header[-1], ann[0], len(ann)) == ("Feedback comments", "Participant 1", len(header))
    assert warnings == []


def export_comment(folder, row=1):
    """Return the imported comment as Moodle's next worksheet has it."""
    text = re.sub("<[^>]*>", "", rows(folder / "moodle.csv")[row][-1])
    return html.unescape(text).replace("'", "&#x27;")


@pytest.mark.parametrize(
    "cells",
    [{"grade": "8,00"}, {"grade": "0.00"}, {"comment": "See me"}, {"grade": "7.50", "comment": "Late"}],
)
def test_a_row_with_a_persons_grade_or_comment_is_left_out_and_named(tmp_path, cells):
    (note,) = write(tmp_path, participant(1, **cells))
    assert note.startswith("the import file lacks Ann Lee (Participant 1): a person")
    assert rows(tmp_path / "moodle.csv")[1:] == []


def test_an_unchanged_import_needs_no_record_of_the_earlier_one(tmp_path):
    write(tmp_path, participant(1))
    assert write(tmp_path / "other", participant(1, grade="7.50", comment=export_comment(tmp_path))) == []


def test_a_regrade_replaces_the_last_import_but_no_edit_of_it(tmp_path):
    write(tmp_path, participant(1))
    imported = {"grade": "7,50", "comment": export_comment(tmp_path)}
    for points in (8, 9):
        assert write(tmp_path, participant(1, **imported), grades=[attrs.evolve(ANN, points=points)]) == []
        assert str(points) in rows(tmp_path / "moodle.csv")[1]
    for edit in ({"grade": "6"}, {"comment": imported["comment"] + " Well done"}):
        write(tmp_path, participant(1, **imported | edit))
        assert rows(tmp_path / "moodle.csv")[1:] == []


def test_a_grade_that_a_person_has_restored_is_kept_and_gets_no_feedback_file(tmp_path):
    regraded = [attrs.evolve(ANN, points=5)]
    write(tmp_path, participant(1))
    write(tmp_path, participant(1, grade="7.5", comment=export_comment(tmp_path)), grades=regraded)
    assert (tmp_path / "moodle-feedback.zip").exists()
    write(tmp_path, participant(1, grade="7.5", comment=export_comment(tmp_path)), grades=regraded)
    assert rows(tmp_path / "moodle.csv")[1:] == []
    assert not (tmp_path / "moodle-feedback.zip").exists()


def test_one_students_imported_grade_says_nothing_about_anothers(tmp_path):
    write(tmp_path, participant(1))
    write(tmp_path, participant(2, "Bo Kim", grade="7.5"), grades=[grade(moodle("Bo Kim", 2), 3)])
    assert rows(tmp_path / "moodle.csv")[1:] == []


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


def list_points(folder):
    header, *students = rows(folder / "moodle.csv")
    return [row[header.index("Grade")] for row in students]


@pytest.mark.parametrize("points", [0, 0.001])
def test_a_zero_is_true_for_moodle_but_is_stored_as_zero_and_can_be_corrected(tmp_path, points):
    write(tmp_path, participant(1), grades=[attrs.evolve(ANN, points=points)])
    (zero,) = map(float, list_points(tmp_path))
    assert (bool(zero), round(zero, 5)) == (True, 0)
    assert write(tmp_path, participant(1, grade="0.00", comment=export_comment(tmp_path))) == []
    assert list_points(tmp_path) == ["7.5"]


IMPORTED, LATER = "Monday, 8 June 2026, 9:30 AM", "Monday, 8 June 2026, 9:45 AM"


def regrade_zero(folder, bo, *, ann=("7.50", IMPORTED), is_earlier_release=True):
    """Import Ann's grade, and 0 for Bo. Then give both 9, with these grades and times in the worksheet."""
    grades = [attrs.evolve(ANN, points=float(ann[0])), grade(moodle("Bo Kim", 2), 0)]
    with pytest.MonkeyPatch.context() as patch:
        if is_earlier_release:  # its record did not say that a zero arrives
            patch.setattr(ImportRecord, "add", lambda *_entry: None)
        write(folder, participant(1), participant(2, "Bo Kim"), grades=grades)
    people = [
        participant(
            number, name, grade=points, graded=time, comment=export_comment(folder, number) + "".join(note)
        )
        for number, name, (points, time, *note) in ((1, "Ann Lee", ann), (2, "Bo Kim", bo))
    ]
    return write(folder, *people, grades=[attrs.evolve(each, points=9) for each in grades])


@pytest.mark.parametrize("bo", [("", IMPORTED), ("", LATER), ("10.00", IMPORTED)])
def test_a_student_whose_zero_moodle_has_ignored_gets_the_next_correction(tmp_path, bo):
    warnings = regrade_zero(tmp_path, bo)
    assert (list_points(tmp_path), len(warnings)) == (["9", "9"], 1 if bo[0] else 0)


def test_where_another_zero_has_arrived_a_person_has_changed_the_grade(tmp_path):
    warnings = regrade_zero(tmp_path, ("4.00", IMPORTED), ann=("0.00", IMPORTED))
    assert (list_points(tmp_path), len(warnings)) == (["9"], 1)


@pytest.mark.parametrize(
    ("bo", "ann", "is_earlier_release", "is_unclear"),
    [
        pytest.param(("4.00", LATER), ("7.50", IMPORTED), True, True, id="changed later"),
        pytest.param(("4.00", "-"), ("7.50", "-"), True, True, id="no times"),
        pytest.param(("4.00", IMPORTED, "Late"), ("7.50", IMPORTED), True, False, id="another comment"),
        pytest.param(("4.00", IMPORTED), ("7.50", IMPORTED), False, False, id="the zero has arrived"),
    ],
)
def test_a_grade_that_a_person_may_have_given_for_a_zero_is_kept(
    tmp_path, bo, ann, is_earlier_release, is_unclear
):
    warnings = regrade_zero(tmp_path, bo, ann=ann, is_earlier_release=is_earlier_release)
    assert (list_points(tmp_path), len(warnings)) == (["9"], 1 + is_unclear)
