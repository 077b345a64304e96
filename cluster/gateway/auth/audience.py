"""Access control for routes. A route needs a token, unless one of these functions wraps its endpoint.

`NodeSite.admit` enforces that before the endpoint runs. The other credentials differ in their form and in
their refusals, so the endpoint verifies the one that it has declared.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from enum import Enum, auto
from functools import partial, update_wrapper
from typing import TypeVar

T = TypeVar("T")

_Handler = Callable[..., Awaitable[T]]


class Audience(Enum):
    """The callers of a route."""

    TOKENS = auto()
    PROGRAMS = auto()
    LINKS = auto()
    OPERATORS = auto()
    PUBLIC = auto()


def audience_of(endpoint: _Handler[T]) -> Audience:
    """Return the callers that an endpoint has declared."""
    return getattr(endpoint, "audience", Audience.TOKENS)


def public(endpoint: _Handler[T]) -> _Handler[T]:
    """Admit everybody. The endpoint names no job, tenant or person to a caller without a credential."""
    return _declare(endpoint, Audience.PUBLIC)


def for_programs(endpoint: _Handler[T]) -> _Handler[T]:
    """Admit whoever may run programs, also without a token. The endpoint calls `caller_of`."""
    return _declare(endpoint, Audience.PROGRAMS)


def for_links(endpoint: _Handler[T]) -> _Handler[T]:
    """Admit the holders of links. The endpoint verifies the link, or a token in its place."""
    return _declare(endpoint, Audience.LINKS)


def for_operators(endpoint: _Handler[T]) -> _Handler[T]:
    """Admit operators. The endpoint verifies the signature, or a token in its place."""
    return _declare(endpoint, Audience.OPERATORS)


def _declare(endpoint: _Handler[T], audience: Audience) -> _Handler[T]:
    declared = update_wrapper(partial(endpoint), endpoint)
    vars(declared)["audience"] = audience
    return declared
