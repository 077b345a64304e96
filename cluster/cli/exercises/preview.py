"""Prints the gateway's preview of a change: the changed grades and the warnings."""

from __future__ import annotations

from collections.abc import Collection
from datetime import UTC, datetime

import click

from cluster.api.exercises import Exercise
from cluster.cli.exercises.tables import format_points
from cluster.cli.grade_output import print_warnings
from cluster.errors import ConfigError
from cluster.formatting import pluralize, shown
from cluster.teaching.scoring.gradebook.change_warnings import ExerciseChange, list_change_warnings
from cluster.teaching.scoring.gradebook.course_labels import label_courses

_GRADES_SHOWN = 20
"""Changed grades that are listed after a change. A dry run lists all."""


def has_previews(exercise: Exercise) -> bool:
    """Whether the gateway that has sent an exercise is newer than release 0.5.0."""
    return bool(exercise.default_version)


def require_previews(exercise: Exercise, option: str) -> None:
    """Refuse an option that the exercise's gateway does not know."""
    if not has_previews(exercise):
        raise ConfigError(
            f"the gateway runs release 0.5.0 or older, which lacks {option}: update the gateway"
        )


def count_changed_grades(exercise: Exercise, *, is_dry_run: bool) -> str:
    """Return the end of a sentence about a change; empty if it changes no grade."""
    verb = "would change" if is_dry_run else "changed"
    return f"; {pluralize(len(exercise.changed_grades), 'grade')} {verb}" if exercise.changed_grades else ""


def print_preview(
    before: Exercise | None, after: Exercise, course: str, rules: Collection[str], *, is_dry_run: bool = False
) -> None:
    """Print to standard error; the arguments are those of `ExerciseChange`."""
    if not has_previews(after):
        print_warnings(list_change_warnings(ExerciseChange(before, after, course, rules, datetime.now(UTC))))
        if after.attempts and {*rules} & {"deadline", "late_penalty", "counts"}:
            print_warnings(
                ["This gateway is too old to tell which grades have changed: see `exercises students`"]
            )
        return
    labels = label_courses(after.courses)
    listed = after.changed_grades if is_dry_run else after.changed_grades[:_GRADES_SHOWN]
    for each in listed:
        student = ", ".join(filter(None, (each.id, each.name, labels.get(each.course))))
        change = f"{format_points(each.before)} to {format_points(each.after)}"
        click.echo(shown(f"  {student}: {change} ({each.effect})"), err=True)
    if omitted := len(after.changed_grades) - len(listed):
        click.echo(f"  and {omitted} more", err=True)
    print_warnings(after.warnings)
