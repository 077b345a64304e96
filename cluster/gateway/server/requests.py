"""Reads a request's client address, authenticated caller, own ids and body."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.interfaces import IAddress
from twisted.web.server import Request

from cluster.api.job_log import NO_CORRELATION, Correlation, clean_text
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.tokens import Caller, Header, bearer


def from_address(address: IAddress | None) -> str:
    """Return the name under which quotas count a client without a token; no tenant's name has an `@`."""
    return f"@{getattr(address, 'host', '')}"


def address_of(request: Request) -> str:
    """Return the client's address as the name under which quotas count it (`core.shared.quota`)."""
    return from_address(request.getClientAddress())


def caller_of(
    request: Request, access: Access, authorization: Callable[[Header], str | None] = bearer
) -> Caller:
    """Return the sender of a request; its token is checked once, unless the tokens change meanwhile.

    Raises:
        HttpProblem: 401.
    """
    known: Caller | None = getattr(request, "caller", None)
    if known is None or known.is_student or known.checked != access.generation:
        known = access.caller(authorization(request.getHeader), address_of(request))
        request.caller = known  # type: ignore[attr-defined]  # `BoundedRequest` has it
    return known


def sender_of(
    request: Request,
    access: Access,
    authorization: Callable[[Header], str | None] = bearer,
    spend: Callable[[Access, Caller], None] = Access.spend,
) -> Caller:
    """Return the sender of a program, and count the request towards its rate with `spend`.

    `EarlyCheck` has done both before the body was read, if there is one.

    Raises:
        HttpProblem: 401; or 429, the sender is over its rate.
    """
    known = getattr(request, "caller", None) is not None
    caller = caller_of(request, access, authorization)
    if not known:
        spend(access, caller)
    return caller


def correlation_of(request: Request) -> Correlation:
    """Return the client's own ids of a request, for the job log."""
    request_id = request.getHeader("X-Request-Id")
    traceparent = request.getHeader("traceparent")
    if not request_id and not traceparent:
        return NO_CORRELATION
    return Correlation(clean_text(request_id or ""), clean_text(traceparent or ""))


def body_of(request: Request) -> bytes:
    """Return the whole body; `server.site` has limited its size."""
    assert request.content is not None  # noqa: S101 (for the type checker: set before any handler runs)
    body: bytes = request.content.read()
    return body
