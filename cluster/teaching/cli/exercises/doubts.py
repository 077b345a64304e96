"""Prints the doubts of a stored exercise and of its students, each with its answers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from cluster.api.doubts import Doubt
from cluster.errors import DetailedConfigError
from cluster.formatting import abbreviate
from cluster.teaching.api.exercises import Exercise, Student
from cluster.teaching.scoring.model.offers import offer


def describe_doubts(exercise: Exercise, students: Sequence[Student]) -> Iterator[str]:
    """Yield the lines about each doubt once, and then the steps that end them."""
    found: dict[str, tuple[Doubt, list[str]]] = {each.cause: (each, []) for each in exercise.doubts or ()}
    for student in students:
        for doubt in student.doubts or ():
            found.setdefault(doubt.cause, (doubt, []))[1].append(student.id)
    for number, (doubt, ids) in enumerate(found.values(), 1):
        affected = ["each new attempt"] if doubt in (exercise.doubts or ()) else []
        yield f"{number}. {doubt.cause}"
        yield f"   affects: {abbreviate([*affected, *ids])}"
        for letter, answer in zip("abcdefghij", doubt.answers, strict=False):
            offered = " and ".join(offer(*each) for each in answer.settings.items())
            yield f"   {letter}) {answer.meaning}{offered and ': '}{offered}"
    if found:
        yield (
            "Add an answer to assignment.yml, keeping the other entries of its key. Then `publish`, and run "
            "`exercises regrade`. Or set a student's points with `exercises change --student ID --points N`"
        )


def require_decisions(exercise: Exercise, students: Sequence[Student]) -> None:
    """End a command that has written grades.

    Raises:
        ConfigError: there are doubts.
    """
    if lines := [*describe_doubts(exercise, students)]:
        raise DetailedConfigError(
            "points may be wrong, so grades in doubt are empty until you decide", *lines
        )
