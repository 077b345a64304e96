"""Optional APIs that a gateway mounts beside `/v1`: the drop-in APIs and MCP.

Their requests and responses are defined by the systems whose clients they serve, so `/openapi.json` has only
their paths and tokens.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

import attrs

from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.problems import JSON
from cluster.gateway.routes.endpoint import Endpoint
from cluster.gateway.routes.route import Route, routes_of

_PAGES = {"mcp": "docs/use/assistants.md"}
"""Pages about interfaces that replace no other system."""

_ANY_BODY = {"content": {JSON: {"schema": {"type": "object"}}}}


class Interface:
    """One drop-in interface."""

    def routes(self) -> Iterable[Route]:
        """Return the routes, none of whose paths ends in a slash."""
        return routes_of(self)

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        """Return the paths at which the interface takes bodies."""
        return ()


def mount_routes(name: str, interface: Interface) -> Iterator[Route]:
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


def mount_guards(interface: Interface) -> Iterator[GuardedRoute]:
    """Yield the paths at which the interface takes bodies, in both spellings."""
    for each in interface.guarded_routes():
        yield each
        if not each.path.endswith("/"):
            yield attrs.evolve(each, path=f"{each.path}/")
