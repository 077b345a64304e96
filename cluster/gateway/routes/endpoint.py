"""The type of an endpoint, the headers of every response, and per-client quotas on open requests."""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable, Iterator
from http import HTTPStatus

from twisted.web.server import Request

from cluster.core.shared.quota import Quota
from cluster.errors import Unavailable
from cluster.gateway.problems import Reply

Endpoint = Callable[..., Awaitable[Reply | None]]
"""An endpoint takes the request and, by name, the variable parts of its path.

It returns None when it has written the response itself.
"""


RETRY_S = 2.0


def begin(request: Request, status: int, content_type: str) -> None:
    """Set the status and the headers that every response has."""
    request.setResponseCode(status, HTTPStatus(status).phrase.encode())  # Twisted knows not all of them
    if status != HTTPStatus.NO_CONTENT:
        request.setHeader("Content-Type", content_type)
    request.setHeader("Cache-Control", "no-store")


def begin_stream(request: Request, content_type: str) -> None:
    """Begin a response that grows while its client reads. nginx holds back parts of all others."""
    begin(request, HTTPStatus.OK, content_type)
    request.setHeader("X-Accel-Buffering", "no")


@contextlib.contextmanager
def within_quota(quota: Quota, holder: str, what: str, setting: str = "") -> Iterator[None]:
    """Hold one place of a quota for the client while the body of the `with` statement runs.

    Raises:
        Unavailable: the client holds as many places as it may, or none is free. The error text names them
            with `what`, and the `setting` that decides their number.
    """
    if not quota.admits(holder):
        if quota.get_held(holder):
            text = f"you have too many open {what}: close one, or try again later"
        else:
            text = f"this node has too many open {what}: try again later"
        raise Unavailable(f"{text} ({setting})" if setting else text, RETRY_S)
    quota.take(holder)
    try:
        yield
    finally:
        quota.release(holder)
