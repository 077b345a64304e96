"""The pages of students and teachers. Each is the same for all exercises and courses."""

from __future__ import annotations

import re
from http import HTTPStatus

from twisted.web.server import Request

from cluster.api.exercises import ID_DIGITS, PAGE
from cluster.api.gradebook import COURSE_PAGE, TEACHER_PAGE
from cluster.gateway.auth.audience import PUBLIC
from cluster.gateway.problems import HttpProblem, Reply
from cluster.gateway.routes.assets import WEB_PAGE, prepare_page, read_pages
from cluster.gateway.routes.route import route

PACKAGE = "cluster.teaching.exercise_server"

EXERCISE_PAGE = f"{PAGE}/<exercise>"
OWN_COURSE_PAGE = f"{COURSE_PAGE}/<course>"

_ANY_FRAME = "*"
"""Every site may frame a page that can do nothing without the credential in the frame's own address."""


class PageRoutes:
    """The endpoints."""

    def __init__(self) -> None:
        self._files = read_pages(PACKAGE)

    @route("GET", EXERCISE_PAGE, "exercisePage", WEB_PAGE, to=PUBLIC, errors=(404,))
    async def exercise(self, _request: Request, exercise: str) -> Reply:
        """Show the students' page. It reads the credential from the link's fragment."""
        _require_id(exercise, "an exercise")
        return prepare_page(self._files["exercise.html"], _ANY_FRAME)

    @route("GET", OWN_COURSE_PAGE, "coursePage", WEB_PAGE, to=PUBLIC, errors=(404,))
    async def course(self, _request: Request, course: str) -> Reply:
        """Show a student's course page. It reads the credential from the link's fragment."""
        _require_id(course, "a course")
        return prepare_page(self._files["course.html"], _ANY_FRAME)

    @route(
        "GET",
        TEACHER_PAGE,
        "teacherPage",
        WEB_PAGE,
        to=PUBLIC,
        summary="Show the teacher's page. It reads the credential from the link's fragment. "
        "Without one, it asks for the token.",
    )
    async def teacher(self, _request: Request) -> Reply:
        """Return the teacher's page."""
        return prepare_page(self._files["teach.html"], _ANY_FRAME)


def _require_id(text: str, what: str) -> None:
    if not re.fullmatch(f"[0-9a-f]{{{ID_DIGITS}}}", text):
        raise HttpProblem(HTTPStatus.NOT_FOUND, f"this is no link of {what}: check that it is complete")
