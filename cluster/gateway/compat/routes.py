"""The drop-in interfaces, of which a gateway serves those that the configuration names."""

from __future__ import annotations

from collections.abc import Callable, Mapping

import attrs

from cluster.gateway.compat.dependencies import CompatDependencies
from cluster.gateway.compat.jobe.routes import Jobe
from cluster.gateway.compat.judge0.routes import Judge0
from cluster.gateway.compat.piston.routes import Piston
from cluster.gateway.compat.sandboxfusion.routes import SandboxFusion
from cluster.gateway.routes.dependencies import RouteDependencies
from cluster.gateway.routes.interfaces import Interface, WithSlashes

INTERFACES: Mapping[str, Callable[[CompatDependencies], Interface]] = {
    "jobe": Jobe,
    "piston": Piston,
    "judge0": Judge0,
    "sandboxfusion": SandboxFusion,
}

OPEN_TO_PAGES = frozenset({"jobe", "judge0"})
"""Interfaces that any web page may call where a token is needed, as the other system responds to every
page."""


def compat_interfaces(shared: RouteDependencies) -> dict[str, Interface]:
    """Create the enabled interfaces, by name."""
    dependencies = CompatDependencies(**attrs.asdict(shared, recurse=False))
    return {name: WithSlashes(INTERFACES[name](dependencies)) for name in shared.settings.compat.interfaces}
