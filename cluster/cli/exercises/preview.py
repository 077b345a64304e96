"""Prints the gateway's preview of a change: the changed grades and the warnings."""

from __future__ import annotations

import click

from cluster.api.exercises import Exercise
from cluster.cli.exercises.tables import format_points
from cluster.cli.printing import print_warnings
from cluster.formatting import pluralize, shown
from cluster.teaching.scoring.gradebook.course_labels import label_courses

_GRADES_SHOWN = 20
"""Changed grades that are listed after a change. A dry run lists all."""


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
