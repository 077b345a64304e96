"""Finds the students of a course who also have a link for the exercise alone, outside any course. Pure."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from cluster.teaching.exercise_server.store.exercises import NO_COURSE, StudentRecord
from cluster.teaching.scoring.gradebook.student_identity import Entry, match_unchanged


class Twins(NamedTuple):
    """Two rows of an exercise with one id."""

    member: StudentRecord
    outside: StudentRecord


def find_twins(
    students: Sequence[StudentRecord], course: str, confirmed: Collection[str] = ()
) -> list[Twins]:
    """Return the pairs among an exercise's students whose ids and names match.

    Args:
        course: the id of a course with a class list.
        confirmed: the ids of the members whose names need not match.
    """
    outside = {each.external: each for each in students if each.course_key == NO_COURSE}
    members = [each for each in students if each.course_key == ("", course)] if outside else []
    entries = [Entry(each.external, "" if each.external in confirmed else each.name) for each in members]
    matches = match_unchanged(entries, {external: each.name for external, each in outside.items()})
    return [Twins(members[at], outside[external]) for at, external in sorted(matches.items())]
