"""Reads the query parameters of a request, and negotiates the content type of its response."""

from __future__ import annotations

from functools import lru_cache

from werkzeug.datastructures import MIMEAccept
from werkzeug.http import parse_accept_header

from twisted.web.server import Request

from cluster.gateway.parsing.headers import HEADER_CACHE_SIZE
from cluster.gateway.problems import BadRequest

NODE_MAX = 2**31 - 1
"""The largest id of a node."""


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
        raise BadRequest(f"{name.decode()}={text[:40]}: must be a whole number from 0 to {largest}")
    return int(text)
