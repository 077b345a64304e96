"""The exceptions of the clients, and how error responses are read."""

from __future__ import annotations

import contextlib
from http import HTTPStatus
from typing import Any

import msgspec

from cluster.errors import JobError, Unavailable
from cluster.gateway.routes.schemas import Problem, ProgramResult

UNAVAILABLE = frozenset({429, 502, 503, 504})
RETRYABLE = frozenset({429, 503})
"""The part of `UNAVAILABLE` after which the same request may be sent again: the cluster did not run it."""


class Refused(Unavailable):
    """The cluster did not take a request, or its answer was lost: the same request may be sent again.

    If the answer was lost, the request may have arrived; its `Idempotency-Key` prevents a second run.
    """


class Rejected(JobError):
    """The gateway refuses a request.

    Attributes:
        status: of the answer, such as 422.
    """

    def __init__(self, status: int, detail: str) -> None:
        hint = (
            ": set JAVACLUSTER_TOKEN or JAVACLUSTER_TOKEN_FILE" if status == HTTPStatus.UNAUTHORIZED else ""
        )
        super().__init__(f"refused ({status}): {detail}{hint}")
        self.status = status
        self.detail = detail


class Unfinished(Unavailable):
    """The cluster did not finish a program, such as one that reached its deadline.

    Attributes:
        result: the result with the runs that were done.
    """

    def __init__(self, message: str, result: ProgramResult) -> None:
        super().__init__(message)
        self.result = result


def partial_result(body: bytes) -> ProgramResult | None:
    """Return the result in a problem, if it has one."""
    try:
        return msgspec.json.decode(body, type=Problem).result
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None


def error_detail(text: str) -> str:
    """Return the line of an error that users need: the first of plain text, the detail of problem+json."""
    with contextlib.suppress(msgspec.DecodeError):
        problem: Any = msgspec.json.decode(text)
        if isinstance(problem, dict):
            return str(problem.get("detail") or problem.get("title") or "")
    return text.strip().partition("\n")[0]


def parse_retry_after(retry_after: str) -> float:
    """Return the seconds in a `Retry-After` header; one second if it holds no number."""
    return float(retry_after) if retry_after.isascii() and retry_after.isdigit() else 1.0
