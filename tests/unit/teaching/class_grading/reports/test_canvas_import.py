"""An import into Canvas changes only what the teacher was told."""

from __future__ import annotations

import pytest

from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.scoring.model.submission import Student
from tests.support.grading_reports import GRADEBOOK, grade, rows


def write(folder, gradebook=GRADEBOOK, name="leeann", title="Bank"):
    listed = read_class_list(gradebook.encode(), "gradebook.csv") if gradebook else None
    return write_results(folder, title, [grade(Student(name, "4001", platform="canvas"))], listed, Dialect())


@pytest.mark.parametrize(
    ("old", "warnings"),
    [
        ("7.50", []),
        ("9.00", ["Lee, Ann (4001): canvas.csv replaces the grade 9 with 7.5"]),
        ("EX", ["Lee, Ann (4001): canvas.csv replaces the grade EX with 7.5"]),
        ("N/A", ["Canvas may skip Lee, Ann (4001): the assignment is not assigned, or still anonymous"]),
    ],
)
def test_replaced_grades_are_named(tmp_path, old, warnings):
    assert write(tmp_path, GRADEBOOK.replace("4,,80", f"4,{old},80")) == warnings


def test_two_assignments_of_the_same_name_need_an_id(tmp_path):
    gradebook = GRADEBOOK.replace("Intro (5)", "Bank (5)")
    assert "has `Bank (5)` and `Bank (77)`" in write(tmp_path, gradebook)[0]
    assert not (tmp_path / "canvas.csv").exists()
    assert write(tmp_path, gradebook, title="Bank (77)") == []
    assert rows(tmp_path / "canvas.csv")[0][-1] == "Bank (77)"


def test_identity_columns_are_written_as_canvas_requires(tmp_path):
    assert write(tmp_path, "ID,Bank (77),FirstName,LastName\n,10,,Points Possible\n4001,,Ann,Lee\n") == []
    header, _points, ann = rows(tmp_path / "canvas.csv")
    assert header == ["Student", "ID", "SIS Login ID", "Section", "Bank (77)"]
    assert ann == ["Lee, Ann", "4001", "", "", "7.5"]


@pytest.mark.parametrize(
    ("arguments", "warning"),
    [
        ({"name": "redpandas"}, "also replaces their other members' grades: redpandas"),
        ({"gradebook": ""}, "may replace grades unnoticed"),
        ({"title": "Lab Final Grade"}, "imports no assignment with `Final Grade` in its name"),
    ],
)
def test_effects_that_the_table_does_not_show_are_reported(tmp_path, arguments, warning):
    assert warning in write(tmp_path, **arguments)[0]
