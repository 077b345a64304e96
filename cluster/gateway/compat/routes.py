"""The drop-in interfaces, of which a gateway serves those that the configuration names."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import attrs

from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.jobe.routes import Jobe
from cluster.gateway.compat.judge0.routes import Judge0
from cluster.gateway.compat.piston.routes import Piston
from cluster.gateway.compat.sandboxfusion.routes import SandboxFusion
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.interfaces import Interface

INTERFACES: Mapping[str, Callable[[CompatContext], Interface[Any]]] = {
    "jobe": Jobe,
    "piston": Piston,
    "judge0": Judge0,
    "sandboxfusion": SandboxFusion,
}

OPEN_TO_PAGES = frozenset({"jobe", "judge0"})
"""Interfaces that any web page may call where a token is needed, as the other system responds to every
page."""


def compat_interfaces(shared: RouteContext) -> dict[str, Interface[Any]]:
    """Create the enabled interfaces, by name."""
    context = CompatContext(**attrs.asdict(shared, recurse=False))
    return {name: INTERFACES[name](context) for name in shared.settings.compat.interfaces}
