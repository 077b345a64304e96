"""Optional APIs that a gateway mounts beside `/v1`: the drop-in APIs and MCP."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Protocol

import attrs

from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.routes.endpoint import Endpoint


class Interface(Protocol):
    """One drop-in interface."""

    def endpoints(self) -> Iterable[tuple[str, str, Endpoint]]:
        """Return the path, the method and the handler of each endpoint."""
        ...

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        """Return the paths at which the interface takes bodies."""
        ...


class WithSlashes:
    """An interface whose paths may have a slash at the end: the other systems respond with and without
    one."""

    def __init__(self, interface: Interface) -> None:
        """Serve the paths of `interface`, none of which ends in a slash."""
        self._interface = interface

    def endpoints(self) -> Iterable[tuple[str, str, Endpoint]]:
        """Return each endpoint twice: with its path, and with a slash after that."""
        for path, method, endpoint in self._interface.endpoints():
            for spelling in _spellings(path):
                yield spelling, method, endpoint

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        """Return the paths at which the interface takes bodies, in both spellings."""
        for route in self._interface.guarded_routes():
            for spelling in _spellings(route.path):
                yield attrs.evolve(route, path=spelling)


def _spellings(path: str) -> tuple[str, ...]:
    return (path,) if path.endswith("/") else (path, f"{path}/")
