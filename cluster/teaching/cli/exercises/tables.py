"""Prints students with their points, and the grades that a change affects, for a teacher's commands."""

from __future__ import annotations

from collections.abc import Sequence

import click

from cluster.formatting import number, pluralize, shown
from cluster.teaching.api.exercises import Exercise, GradeChange, Student, StudentGrade
from cluster.teaching.api.gradebook import RegradedStudent, Score
from cluster.teaching.cli.exercises.targets import Target
from cluster.teaching.cli.printing import print_table, print_warnings
from cluster.teaching.scoring.gradebook.course_labels import label_courses

_GRADES_SHOWN = 20
"""Changed grades that are listed after a change. A dry run lists all."""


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


def count_changed_grades(exercise: Exercise, *, is_dry_run: bool) -> str:
    """Return the end of a sentence about a change; empty if it changes no grade."""
    verb = "would change" if is_dry_run else "changed"
    return f"; {pluralize(len(exercise.changed_grades), 'grade')} {verb}" if exercise.changed_grades else ""


def print_preview(after: Exercise, *, is_dry_run: bool = False) -> None:
    """Print the changed grades and the warnings to standard error."""
    labels = label_courses(after.courses)
    listed = after.changed_grades if is_dry_run else after.changed_grades[:_GRADES_SHOWN]
    for each in listed:
        student = ", ".join(filter(None, (each.id, each.name, labels.get(each.course))))
        change = f"{format_points(each.before)} to {format_points(each.after)}"
        click.echo(shown(f"  {student}: {change} ({each.effect})"), err=True)
    if omitted := len(after.changed_grades) - len(listed):
        click.echo(f"  and {omitted} more", err=True)
    print_warnings(after.warnings)
