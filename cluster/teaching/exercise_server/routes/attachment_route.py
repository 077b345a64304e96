"""The endpoint for the images and handouts of a statement."""

from __future__ import annotations

from collections.abc import Iterable
from http import HTTPStatus

from twisted.web.server import Request

from cluster.api.exercises import ATTACHMENTS
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.problems import HttpProblem, Reply
from cluster.gateway.routes.openapi_parts import BYTES, describe_response
from cluster.gateway.routes.route import route
from cluster.teaching.exercise_server.routes.declarations import STUDENT_LINKS
from cluster.teaching.exercise_server.service import rules
from cluster.teaching.exercise_server.service.catalog import Catalog
from cluster.teaching.exercise_server.service.students import DOWNLOADS, Students

ATTACHMENT = f"{ATTACHMENTS}/<attachment>"

BYTES_PER_DOWNLOAD = 256 * 1024
"""A larger file counts as several towards the student's rate."""

_HEADERS = {
    # An SVG may have a script, so no browser may open it as a document of the gateway's origin.
    "Content-Disposition": "attachment",
    "Content-Security-Policy": "sandbox; default-src 'none'",
    "Cache-Control": "private, max-age=86400",  # the path names the content
    "Vary": "Authorization",
}


class AttachmentRoute:
    """Serves only the files that `publish` has listed, and only once the statement is visible."""

    def __init__(self, students: Students, catalog: Catalog) -> None:
        self._students = students
        self._catalog = catalog

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        return ()

    @route("GET", ATTACHMENT, "getAttachment", describe_response("The file.", BYTES), to=STUDENT_LINKS)
    async def download(self, request: Request, attachment: str) -> Reply:
        """Download an image or a handout of the statement, by its `data-attachment`."""
        credential = self._students.authenticate(request, DOWNLOADS)
        session = await self._students.open_session(credential)
        exercise = session.exercise
        if rules.has_opened(session.rules, session.now):
            loaded = await self._catalog.get(exercise.id, exercise.version)
            if (content := loaded.attachments.get(attachment)) is not None:
                self._students.charge(request, DOWNLOADS, len(content) // BYTES_PER_DOWNLOAD)
                return Reply(HTTPStatus.OK, content, BYTES, _HEADERS)
        raise HttpProblem(HTTPStatus.NOT_FOUND, "the statement has no such file: reload the page")
