"""The declaration of a route, which stands at its handler.

The router, the check of tokens, the report of unknown query parameters, the routes' names in metrics and
`/openapi.json` all follow from it.
"""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, TypeVar

import attrs

from cluster.gateway.auth.audience import TOKENS, Audience
from cluster.gateway.routes.endpoint import Endpoint
from cluster.gateway.routes.openapi_parts import Description

E = TypeVar("E", bound=Endpoint)

VARIABLE = re.compile(r"<(\w+)>")
"""A variable part of a path. The handler gets it as the argument of this name."""


@attrs.frozen
class Route:
    """A method at a path, with its handler. Wherever a description needs a schema, a type may stand.

    Attributes:
        name: the operation's id. A route without one is not described: another specification does that.
        response: the type of the JSON in a 200, or the responses by status (`describe_response`).
        body: the type of the request's JSON, or the body's description (`describe_body`).
        to: the callers.
        errors: statuses of problems, beyond the 401 of a credential and the refusals of a JSON body.
        query, headers: the parameters' schemas by name. With `query`, `X-Ignored` lists all others.
        required: names of the parameters that must be given.
        summary: by default the first line of the handler's docstring.
        interface: the name of its drop-in interface, if any.
    """

    handler: Endpoint
    method: str
    path: str
    name: str = ""
    response: type | Description = attrs.field(factory=dict)
    body: type | Description | None = None
    to: Audience = TOKENS
    errors: Sequence[int] = ()
    query: Mapping[str, Description] | None = None
    headers: Mapping[str, Description] = attrs.field(factory=dict)
    required: Sequence[str] = ()
    summary: str = ""
    interface: str = ""


def route(*arguments: Any, **keywords: Any) -> Callable[[E], E]:
    """Declare a route of a method, with the attributes of `Route` after `handler`. It may have several."""

    def declare(handler: E) -> E:
        summary = (inspect.getdoc(handler) or "").partition("\n")[0]
        declared = Route(handler, *arguments, **{"summary": summary, **keywords})
        vars(handler).setdefault("routes", []).insert(0, declared)  # the lowest decorator runs first
        return handler

    return declare


def routes_of(*owners: object) -> Iterator[Route]:
    """Yield the routes that the methods of these objects declare, in their order and with bound handlers."""
    for owner in owners:
        methods = {name: each for kind in reversed(type(owner).__mro__) for name, each in vars(kind).items()}
        for name, method in methods.items():
            for declared in getattr(method, "routes", ()):
                yield attrs.evolve(declared, handler=getattr(owner, name))
