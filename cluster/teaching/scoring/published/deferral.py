"""Finds the restrictions that a student may learn of, and correct, without using an attempt.

That response is free, so it must tell nothing about the hidden tests, not even by its time. It therefore
comes from a grading in which no hidden test runs.
"""

from __future__ import annotations

from collections.abc import Iterator

import attrs

from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.restrictions import Kind, Restriction, Touch
from cluster.teaching.scoring.plain_run.questions import read_decisions
from cluster.teaching.scoring.points.grades import Grade

_WORDING = {
    Kind.READ: "programs may not read {}",
    Kind.WRITE: "programs may not change {}",
    Kind.OWN: "the exercise does not use your version of {}",
}
"""The restrictions for which the worker has no message of its own."""


@attrs.frozen
class Deferral:
    """The result of a submission that a restriction has stopped in a visible test.

    Attributes:
        lines: each restriction with its place, its reason and its remedy.
    """

    points_max: float
    lines: tuple[str, ...]


def find_deferral(grade: Grade, assignment: Assignment) -> Deferral | None:
    """Return None unless a visible test has failed at a restriction that the teacher has not confirmed."""
    if not any(test.is_failure and not test.hidden for test in (grade.unsealed or grade).tests):
        return None
    # Only a file that differs counts as replaced, so a student could guess a secret file's content for free.
    unseen = (file for file in assignment.data if not file.is_shown(assignment.shown))
    secret = {Restriction(Kind.OWN, path) for file in unseen for path in file.paths}
    decisions = read_decisions(grade.submission, assignment.settings)
    visible = (touch for touch in grade.touches if touch.is_visible and touch.restriction not in secret)
    touches = [touch for touch in visible if not decisions.refuses(touch.restriction)]
    lines = tuple(dict.fromkeys(line for touch in touches for line in _describe(touch)))
    return Deferral(grade.points_max, lines) if lines else None


def _describe(touch: Touch) -> Iterator[str]:
    kind, subject = touch.restriction
    if reason := touch.message or _WORDING.get(kind, "").format(subject):
        places = [f"{line.file}:{line.number}: " for line in touch.visible_lines if line.number]
        yield from (place + reason for place in places or [""])
