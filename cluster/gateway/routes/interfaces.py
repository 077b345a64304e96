"""Optional APIs that a gateway mounts beside `/v1`: the drop-in APIs and MCP.

Their requests and responses are defined by the systems whose clients they serve, so `/openapi.json` has only
their paths and tokens.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import wraps
from typing import Any, Generic, TypeVar

import attrs

from twisted.web.server import Request

from cluster.gateway.auth.access import Access
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.auth.tokens import Caller, Header
from cluster.gateway.problems import JSON, HttpProblem, Reply
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.endpoint import Endpoint
from cluster.gateway.routes.route import Route, routes_of

C = TypeVar("C", bound=RouteContext)

_PAGES = {"mcp": "docs/use/assistants.md"}
"""Pages about interfaces that replace no other system."""

_ANY_BODY = {"content": {JSON: {"schema": {"type": "object"}}}}


class Interface(ABC, Generic[C]):
    """One drop-in interface. Its handlers raise `HttpProblem`, and `refuse` puts that into its own format.

    Attributes:
        body_paths: the paths at which it takes bodies, each with the rate that a request counts towards.
    """

    body_paths: Mapping[str, Callable[[Access, Caller], None]]

    def __init__(self, context: C) -> None:
        self._context = context

    @abstractmethod
    def refuse(self, problem: HttpProblem) -> Reply:
        """Return a refusal as the interface's clients expect it."""

    def read_token(self, header: Header) -> str | None:
        """Return a request's token in the form of an `Authorization` header."""
        return self._context.authorization(header)

    def routes(self) -> Iterable[Route]:
        """Return the routes, none of whose paths ends in a slash."""
        return (attrs.evolve(each, handler=self._catch_problems(each.handler)) for each in routes_of(self))

    def _catch_problems(self, handler: Endpoint) -> Endpoint:
        @wraps(handler)
        async def respond(request: Request, **variables: str) -> Reply | None:
            try:
                return await handler(request, **variables)
            except HttpProblem as problem:
                return self.refuse(problem)

        return respond


def mount_routes(name: str, interface: Interface[Any]) -> Iterator[Route]:
    """Yield each route described, and again with a slash at the end: the other systems take both paths."""
    page = _PAGES.get(name, f"docs/use/drop-in/{name}.md")
    used = Counter[Endpoint]()
    for each in interface.routes():
        used[each.handler] += 1
        number = f"_{used[each.handler]}" if used[each.handler] > 1 else ""  # the handler at another path
        yield attrs.evolve(
            each,
            name=f"{name}_{each.handler.__name__}{number}",
            interface=name,
            response={"default": {"description": f"As clients of {name} expect it: {page}."}},
            body=_ANY_BODY if each.method in {"POST", "PUT"} else None,
        )
        yield attrs.evolve(each, path=f"{each.path}/")


def mount_guards(interface: Interface[Any]) -> Iterator[GuardedRoute]:
    """Yield the paths at which the interface takes bodies, in both spellings."""
    for path, spend in interface.body_paths.items():
        for spelling in {path, f"{path.removesuffix('/')}/"}:
            yield GuardedRoute(spelling, interface.read_token, interface.refuse, spend)
