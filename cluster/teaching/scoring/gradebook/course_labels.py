"""Names courses in messages and tables, so that two with one name can be told apart."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from cluster.teaching.api.exercises import ExerciseCourse
from cluster.teaching.api.gradebook import Course

SHORT_ID = 8
"""Digits of a course's id that tell it from another of the same name."""


def label_courses(courses: Sequence[Course | ExerciseCourse]) -> dict[str, str]:
    """Return each course's name by its id. A missing or repeated name gets the first digits of the id."""
    counts = Counter(each.name for each in courses)
    unique = {name for name, count in counts.items() if name and count == 1}
    return {
        each.id: each.name if each.name in unique else f"{each.name} [{each.id[:SHORT_ID]}]".lstrip()
        for each in courses
    }
