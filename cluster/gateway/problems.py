"""HTTP replies and errors as plain values, and the status of each error class."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from http import HTTPStatus

import attrs
import msgspec

from cluster.api.doubts import Doubt
from cluster.api.schemas import Problem, Unconfirmed
from cluster.errors import (
    ClusterError,
    JobError,
    ProblemCode,
    RemoteProtocolError,
    Unavailable,
    UpdateIncomplete,
)

TEXT = "text/plain; charset=utf-8"
JSON = "application/json"
PROBLEM = "application/problem+json"
RETRY_AFTER_MAX_S = 60
STATUS_OF_ERROR: tuple[tuple[type[ClusterError], HTTPStatus], ...] = (
    (JobError, HTTPStatus.BAD_REQUEST),
    (UpdateIncomplete, HTTPStatus.CONFLICT),
    (Unavailable, HTTPStatus.SERVICE_UNAVAILABLE),
    (RemoteProtocolError, HTTPStatus.BAD_GATEWAY),
    (ClusterError, HTTPStatus.INTERNAL_SERVER_ERROR),
)
"""First match wins."""


@attrs.frozen
class Reply:
    """One HTTP response; its `Content-Length` is that of `body`, unless it is sent in `chunks`.

    Attributes:
        cause: why the request failed, for the log; empty if the body says it.
        is_static: the body is a file of the pages, which is in memory anyway.
    """

    status: int
    body: bytes = b""
    content_type: str = TEXT
    headers: Mapping[str, str] = attrs.field(factory=dict)
    chunks: BodyChunks | None = None
    cause: str = attrs.field(default="", eq=False)
    is_static: bool = False


def encode_reply(
    value: object, status: int = HTTPStatus.OK, headers: Mapping[str, str] | None = None
) -> Reply:
    """Return JSON without a final newline, as the servers that the drop-in interfaces replace send it."""
    return Reply(status, msgspec.json.encode(value), JSON, headers or {})


def encode_line(value: object) -> bytes:
    """Return JSON with a final newline, so that a shell's prompt begins its own line after `curl`."""
    return msgspec.json.encode(value) + b"\n"


def line_reply(value: object, status: int = HTTPStatus.OK, headers: Mapping[str, str] | None = None) -> Reply:
    """Return a response of javacluster's own API."""
    return Reply(status, encode_line(value), JSON, headers or {})


class HttpProblem(ClusterError):
    """An error that ends a request; `detail` says what to do about it.

    Attributes:
        status: the HTTP status.
        headers: further headers of the response, such as `Allow`.
        path: the place of the error in the request's JSON, or empty.
        code: a `ProblemCode`, or empty.
        unconfirmed: the question that a refused enrolment raises.
        doubts: the questions that a refused folder raises.
    """

    def __init__(
        self,
        status: int,
        detail: str,
        headers: Mapping[str, str] | None = None,
        path: str = "",
        *,
        code: str = "",
        unconfirmed: Unconfirmed | None = None,
        doubts: tuple[Doubt, ...] = (),
    ) -> None:
        super().__init__(detail)
        self.status = HTTPStatus(status)
        self.detail = detail
        self.headers = headers or {}
        self.path = path
        self.code = code
        self.unconfirmed = unconfirmed
        self.doubts = doubts


class BadRequest(HttpProblem):
    """A request that is refused with 400."""

    def __init__(self, detail: str) -> None:
        super().__init__(HTTPStatus.BAD_REQUEST, detail)


def invalid(path: str, message: str, code: str = "") -> HttpProblem:
    """Return the refusal of a JSON request for the value at a path, such as `$.limits.wall_s`."""
    return HttpProblem(HTTPStatus.UNPROCESSABLE_ENTITY, f"{path}: {message}", path=path, code=code)


def problem_of(error: ClusterError) -> HttpProblem:
    """Turn one of our errors into a response; clients do not see the text of an unexpected error."""
    if isinstance(error, HttpProblem):
        return error
    status = next(status for kind, status in STATUS_OF_ERROR if isinstance(error, kind))
    if isinstance(error, Unavailable):
        headers = {"Retry-After": format_retry_after(error.retry_after_s)}
        return HttpProblem(status, str(error), headers, code=error.code)
    hidden = status == HTTPStatus.INTERNAL_SERVER_ERROR
    return HttpProblem(status, "internal error: this node's log shows the details" if hidden else str(error))


def problem_reply(problem: HttpProblem, plain: bool = False) -> Reply:
    """Encode an error: if `plain`, as a line of text for `/compileandrun`, else as problem JSON."""
    if plain:
        return Reply(problem.status, f"{problem.detail}\n".encode(), TEXT, problem.headers)
    body = encode_line(problem_document(problem))
    return Reply(problem.status, body, PROBLEM, problem.headers, cause=problem.detail)


def problem_document(problem: HttpProblem) -> Problem:
    return Problem(
        title=problem.status.phrase,
        status=problem.status,
        detail=problem.detail,
        path=problem.path,
        code=problem.code,
        unconfirmed=problem.unconfirmed,
        doubts=problem.doubts,
    )


def format_retry_after(seconds: float) -> str:
    """Return whole seconds, at least one: a client that retries at once only adds to the load."""
    return str(max(1, min(RETRY_AFTER_MAX_S, math.ceil(seconds))))


@attrs.frozen
class BodyChunks:
    """A body in chunks.

    Attributes:
        iterator: the chunks; they can be iterated over only once.
        source: the data that the chunks are made from; it stays in memory until the last of them is made.
        size: the bytes of that data.
    """

    iterator: Iterator[bytes]
    source: object
    size: int


def store_unavailable(cause: object, retry_after_s: float) -> Unavailable:
    """Return the error for a request that needs the job store while the store fails."""
    return Unavailable(
        f"jobs can't be stored now: {cause}", retry_after_s, code=ProblemCode.STORE_UNAVAILABLE
    )


def not_uploaded(path: str, sha256: str) -> HttpProblem:
    """Return the error for a file that the store lacks; clients upload the file that it names."""
    return invalid(
        path, f"this file was not uploaded: send it with PUT /v1/files/{sha256}", ProblemCode.NOT_UPLOADED
    )
