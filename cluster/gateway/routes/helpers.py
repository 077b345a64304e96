"""Helpers that the endpoints of all modules share: their type, quotas, and functions that read a request."""

# mypy: allow-untyped-calls
# Twisted's web requests are not annotated.

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable, Iterator
from functools import lru_cache
from http import HTTPStatus

from werkzeug.datastructures import MIMEAccept
from werkzeug.http import parse_accept_header

from twisted.web.server import Request

from cluster.core.shared.quota import Quota
from cluster.errors import Unavailable
from cluster.gateway.parsing.headers import HEADER_CACHE_SIZE
from cluster.gateway.problems import HttpProblem, Reply

Endpoint = Callable[..., Awaitable[Reply | None]]
"""An endpoint takes the request and, by name, the variable parts of its path.

It returns None when it has written the answer itself.
"""


RETRY_S = 2.0


def begin(request: Request, status: int, content_type: str) -> None:
    """Set the status and the headers that every answer has."""
    request.setResponseCode(status, HTTPStatus(status).phrase.encode())  # Twisted knows not all of them
    if status != HTTPStatus.NO_CONTENT:
        request.setHeader("Content-Type", content_type)
    request.setHeader("Cache-Control", "no-store")


def begin_stream(request: Request, content_type: str) -> None:
    """Begin an answer that grows while its client reads. nginx holds back parts of all others."""
    begin(request, HTTPStatus.OK, content_type)
    request.setHeader("X-Accel-Buffering", "no")


@contextlib.contextmanager
def within_quota(quota: Quota, holder: str, what: str) -> Iterator[None]:
    """Hold one place of a quota for the client while the body of the `with` statement runs.

    Raises:
        Unavailable: the client holds as many places as it may; `what` names them in the error text.
    """
    if not quota.admits(holder):
        raise Unavailable(f"you have too many open {what}: close one, or try again later", RETRY_S)
    quota.take(holder)
    try:
        yield
    finally:
        quota.give_back(holder)


def argument(request: Request, name: bytes) -> str | None:
    """A query parameter; the last one, if it was given twice."""
    values = request.args.get(name)
    return None if not values else values[-1].decode(errors="replace")


def preferred(request: Request, *kinds: str) -> str:
    """Return the one of these content types that the client prefers; the first one, if it does not say."""
    return _preferred(request.getHeader("Accept"), kinds)


@lru_cache(maxsize=HEADER_CACHE_SIZE)
def _preferred(accept: str | None, kinds: tuple[str, ...]) -> str:
    return parse_accept_header(accept, MIMEAccept).best_match(kinds, kinds[0]) or kinds[0]


def integer(request: Request, name: bytes, default: int, largest: int) -> int:
    """Return a query parameter that is a whole number: digits only; more than `largest` is an error."""
    text = argument(request, name)
    if text is None:
        return default
    if not (text.isascii() and text.isdigit() and len(text) <= len(str(largest)) and int(text) <= largest):
        raise HttpProblem(
            HTTPStatus.BAD_REQUEST, f"{name.decode()}={text[:40]}: must be a whole number from 0 to {largest}"
        )
    return int(text)
