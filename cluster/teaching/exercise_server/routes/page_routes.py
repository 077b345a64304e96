"""The pages of students and teachers. Each is the same for all exercises and courses."""

from __future__ import annotations

import re
from collections.abc import Iterable
from http import HTTPStatus

from twisted.web.server import Request

from cluster.api.exercises import ID_DIGITS, PAGE
from cluster.api.gradebook import COURSE_PAGE, TEACHER_PAGE
from cluster.gateway.auth.audience import public
from cluster.gateway.problems import HttpProblem, Reply
from cluster.gateway.routes.assets import prepare_page, read_pages
from cluster.gateway.routes.endpoint import Endpoint

PACKAGE = "cluster.teaching.exercise_server"

EXERCISE_PAGE = f"{PAGE}/<exercise>"
OWN_COURSE_PAGE = f"{COURSE_PAGE}/<course>"

_ANY_FRAME = "*"
"""Every site may frame a page that can do nothing without the credential in the frame's own address."""


class PageRoutes:
    """The endpoints."""

    def __init__(self) -> None:
        self._files = read_pages(PACKAGE)

    def endpoints(self) -> Iterable[tuple[str, str, Endpoint]]:
        return (
            (EXERCISE_PAGE, "GET", public(self.exercise)),
            (OWN_COURSE_PAGE, "GET", public(self.course)),
            (TEACHER_PAGE, "GET", public(self.teacher)),
        )

    async def exercise(self, _request: Request, exercise: str) -> Reply:
        """Return the students' page of an exercise."""
        _require_id(exercise, "an exercise")
        return prepare_page(self._files["exercise.html"], _ANY_FRAME)

    async def course(self, _request: Request, course: str) -> Reply:
        """Return the students' list of exercises."""
        _require_id(course, "a course")
        return prepare_page(self._files["course.html"], _ANY_FRAME)

    async def teacher(self, _request: Request) -> Reply:
        """Return the teacher's page."""
        return prepare_page(self._files["teach.html"], _ANY_FRAME)


def _require_id(text: str, what: str) -> None:
    if not re.fullmatch(f"[0-9a-f]{{{ID_DIGITS}}}", text):
        raise HttpProblem(HTTPStatus.NOT_FOUND, f"this is no link of {what}: check that it is complete")
