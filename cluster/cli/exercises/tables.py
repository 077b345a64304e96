"""Prints students and their points, for all of a teacher's tables."""

from __future__ import annotations

from collections.abc import Sequence

from cluster.api.exercises import GradeChange, Student, StudentGrade
from cluster.api.gradebook import RegradedStudent, Score
from cluster.cli.exercises.targets import Target
from cluster.cli.printing import print_table
from cluster.formatting import number
from cluster.teaching.scoring.gradebook.course_labels import label_courses


def print_student_table(
    target: Target, header: Sequence[str], rows: Sequence[tuple[Student | RegradedStudent, Sequence[str]]]
) -> None:
    """Print each student's ID, name and further cells, and the course if the exercise has one."""
    labels = label_courses(target.exercise.courses)
    table = [["ID", "STUDENT", "COURSE", *header]]
    table += ([each.id, each.name, labels.get(each.course, each.course_name), *cells] for each, cells in rows)
    print_table(table if labels else [[*row[:2], *row[3:]] for row in table])


def format_points(grade: Student | StudentGrade | Score | GradeChange | None) -> str:
    """Return points with their maximum; `-` if there are none."""
    if grade is None or grade.points is None:
        return "-"
    remark = " (unmarked)" if isinstance(grade, StudentGrade) and grade.unmarked else ""
    return f"{number(grade.points)}/{number(grade.points_max or 0)}{remark}"
