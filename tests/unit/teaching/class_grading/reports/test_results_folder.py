"""The folder of results."""

from __future__ import annotations

from pathlib import Path

from cluster.teaching.class_grading.reports.csv_output import Dialect
from cluster.teaching.class_grading.reports.results_folder import folder_names, write_results
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.scoring.model.submission import Student
from tests.support.teaching.grading_reports import ANN, GRADEBOOK, grade


def test_a_table_of_an_earlier_grading_is_reported(tmp_path: Path) -> None:
    listed = read_class_list(GRADEBOOK.encode(), "gradebook.csv")
    write_results(tmp_path, "Bank", [grade(Student("Ann Lee"))], listed, Dialect())
    notes = write_results(tmp_path, "Bank", [grade(ANN)], None, Dialect())
    assert notes[-1] == "canvas.csv has the points of an earlier grading: it is now canvas.csv.outdated"
    write_results(tmp_path, "Bank", [grade(Student("Ann"))], None, Dialect())
    assert [path.name for path in tmp_path.glob("*.zip*")] == ["moodle-feedback.zip.outdated"]


def test_folders_have_names_that_windows_allows() -> None:
    names = ["a/b:c", "CON", "con.txt", "x. ", "Ann", "ANN", "..", "é" * 300]
    found = [name for name, _grade in folder_names(grade(Student(name)) for name in names)]
    assert found[:7] == ["a_b_c", "_CON", "_con.txt", "x", "Ann", "ANN 2", "_"]
    assert len(found[7]) <= 80
