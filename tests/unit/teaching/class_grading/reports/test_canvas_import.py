"""An import into Canvas changes only grades that an earlier import has written."""

from __future__ import annotations

import pytest

from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.scoring.model.submission import Student
from tests.support.teaching.grading_reports import GRADEBOOK, grade, rows


def write(folder, gradebook=GRADEBOOK, name="leeann", title="Bank", points=7.5):
    listed = read_class_list(gradebook.encode(), "gradebook.csv")
    grades = [grade(Student(name, "4001", platform="canvas"), points)]
    return write_results(folder, title, grades, listed, Dialect())


def list_imported(folder):
    return [row[-1] for row in rows(folder / "canvas.csv")[2:]]


@pytest.mark.parametrize(
    ("old", "imported", "note"),
    [
        ("7.50", ["7.5"], ""),
        ("9.00", [], "the import file lacks Lee, Ann (4001)"),
        ("EX", [], "the import file lacks Lee, Ann (4001)"),
        ("N/A", ["7.5"], "Canvas may skip Lee, Ann (4001)"),
    ],
)
def test_a_row_with_a_persons_grade_is_left_out_and_named(tmp_path, old, imported, note):
    notes = write(tmp_path, GRADEBOOK.replace("4,,80", f"4,{old},80"))
    assert ("".join(notes).partition(":")[0], list_imported(tmp_path)) == (note, imported)


def test_a_regrade_replaces_an_earlier_import(tmp_path):
    write(tmp_path)
    assert write(tmp_path, GRADEBOOK.replace("4,,80", "4,7.50,80"), points=9) == []
    assert list_imported(tmp_path) == ["9"]


def test_an_older_import_is_replaced_only_in_the_export_of_the_last_one(tmp_path):
    write(tmp_path)
    imported = GRADEBOOK.replace("4,,80", "4,7.50,80")
    for _again in range(2):
        assert write(tmp_path, imported, points=5) == []
    write(tmp_path, imported.replace(",5,1,", ",5,2,"), points=5)
    assert list_imported(tmp_path) == []


def test_a_group_is_left_out_while_a_possible_member_has_a_persons_grade(tmp_path):
    (note,) = write(tmp_path, name="redpandas")
    assert (note.startswith("canvas.csv lacks redpandas"), list_imported(tmp_path)) == (True, [])
    assert write(tmp_path, GRADEBOOK.replace(",5,1,", ",5,,"), name="redpandas") == []
    imported = GRADEBOOK.replace(",5,1,", ",5,7.5,").replace("4,,80", "4,7.5,80")
    assert write(tmp_path, imported, name="redpandas", points=9) == []
    assert list_imported(tmp_path) == ["9"]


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


def test_a_title_that_canvas_takes_for_a_total_is_reported(tmp_path):
    assert "no assignment with `Final Grade` in its name" in write(tmp_path, title="Lab Final Grade")[0]
