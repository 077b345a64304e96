"""The refusals of the routes of exercises."""

from __future__ import annotations

from functools import partial
from http import HTTPStatus

from cluster.gateway.problems import HttpProblem
from cluster.teaching.api.exercises import STUDENTS_MAX
from cluster.teaching.exercise_server.store.courses import CourseRecord

Forbidden = partial(HttpProblem, HTTPStatus.FORBIDDEN)
NotFound = partial(HttpProblem, HTTPStatus.NOT_FOUND)
Conflict = partial(HttpProblem, HTTPStatus.CONFLICT)
TooLarge = partial(HttpProblem, HTTPStatus.REQUEST_ENTITY_TOO_LARGE)


class QuotaFull(HttpProblem):
    """A teacher's change exceeds the quota, or else the number of students that its `holder` may have."""

    def __init__(self, holder: str = "") -> None:
        limit = holder and f"{holder} may have {STUDENTS_MAX} students, or "
        remedy = "delete old ones, or raise the setting `gateway.exercises_bytes`"
        super().__init__(
            HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"{limit}your quota for exercises is full: {remedy}"
        )


def refuse_archived(course: CourseRecord | None) -> None:
    if course and course.is_archived:
        raise Conflict(
            f"the course {course.name} is archived: to change it, run `javacluster courses unarchive` first"
        )
