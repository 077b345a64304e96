"""The web page: files of the package, sent with headers that keep foreign content out."""

from __future__ import annotations

from collections.abc import Iterable
from http import HTTPStatus
from importlib.resources import files
from pathlib import PurePath

from werkzeug.datastructures import MIMEAccept
from werkzeug.http import parse_accept_header

from twisted.web.server import Request

from cluster.gateway.problems import TEXT, HttpProblem, Reply
from cluster.gateway.routes.endpoint import Endpoint

POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)
"""This policy forbids content from other sites and inline code, so that a program's output can't become part
of the page.
"""

_HTML = "text/html"

_POINTER = (
    "This is a javacluster gateway. To compile and run Java, POST JSON to /v1/run, or source to "
    "/compileandrun (Content-Type: text/x-java-source). GET /openapi.json describes all endpoints. A browser "
    "shows a web page at this address.\n"
)


_TYPES = {".css": "text/css", ".js": "text/javascript"}


class Page:
    """The endpoints of the web page: `/`, and below `/pages/` its style sheets and scripts."""

    def __init__(self) -> None:
        folder = files("cluster.gateway").joinpath("pages")
        self._files = {file.name: file.read_bytes() for file in folder.iterdir() if file.is_file()}

    def endpoints(self) -> Iterable[tuple[str, str, Endpoint]]:
        return (("/", "GET", self.index), ("/pages/<name>", "GET", self.asset))

    async def index(self, request: Request) -> Reply:
        """Return the page to clients that ask for HTML, and a line of text to all others."""
        accept = parse_accept_header(request.getHeader("Accept"), MIMEAccept)
        if accept.best_match(["text/plain", _HTML], "text/plain") != _HTML:
            return Reply(HTTPStatus.OK, _POINTER.encode(), TEXT, {"Vary": "Accept"})
        return self._file("index.html", _HTML, {"Vary": "Accept"})

    async def asset(self, _request: Request, name: str) -> Reply:
        """Return a style sheet or a script of the page."""
        kind = _TYPES.get(PurePath(name).suffix)
        if kind is None or name not in self._files:
            raise HttpProblem(HTTPStatus.NOT_FOUND, "the web page has no such file")
        return self._file(name, kind)

    def _file(self, name: str, kind: str, headers: dict[str, str] | None = None) -> Reply:
        policy = {"Content-Security-Policy": POLICY, "Referrer-Policy": "no-referrer", **(headers or {})}
        return Reply(HTTPStatus.OK, self._files[name], f"{kind}; charset=utf-8", policy)
