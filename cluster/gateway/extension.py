"""The interface of an optional application that a gateway serves, such as exercises."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from types import MappingProxyType
from typing import Any

from cluster.gateway.auth.audience import TOKENS
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.jobs.jobs import Service
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.endpoint import Endpoint
from cluster.gateway.routes.openapi_parts import STRING, ApiPart
from cluster.gateway.routes.route import Route


class Extension:
    """An application's additions to a gateway. Each is empty unless a subclass supplies it.

    Attributes:
        query_parameters: by method and path, the parameters that an endpoint reads.
        page_packages: the scripts and style sheets in their folders `pages` are served below `/pages/`.
        services: they start and stop with the gateway's jobs.
        disabled_paths: the reason why a path and those below it are not served, which their 404 gives.
    """

    variables: Sequence[tuple[re.Pattern[str], str]] = ()
    query_parameters: Mapping[tuple[str, str], Collection[str]] = MappingProxyType({})
    page_packages: Sequence[str] = ()
    services: Sequence[Service] = ()
    disabled_paths: Mapping[str, str] = MappingProxyType({})

    def endpoints(self) -> Iterable[tuple[str, str, Endpoint]]:
        """Return the paths, methods and handlers."""
        return ()

    def routes(self) -> Iterable[Route]:
        """Return its routes."""
        for path, method, handler in self.endpoints():
            query = self.query_parameters.get((method, path))
            known = None if query is None else dict.fromkeys(query, STRING)
            yield Route(handler, method, path, to=getattr(handler, "audience", TOKENS), query=known)

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        """Return the checks of the paths that take bodies."""
        return ()

    def describe(self) -> ApiPart:
        """Return its part of `/openapi.json`."""
        return ApiPart()

    def list_store_warnings(self) -> Iterable[str]:
        """Return what the operator should correct in its part of the job store."""
        return ()

    def read_metrics(self) -> Iterable[Any]:
        """Return its `telemetry.metrics.Reading`s, a type of a layer that the gateway can't import."""
        return ()


ExtensionFactory = Callable[[RouteContext], Extension]
