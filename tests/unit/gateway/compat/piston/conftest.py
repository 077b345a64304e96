"""A fake gateway with Piston's interface."""

from __future__ import annotations

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from tests.support.gateway.fake_gateway import Gateway, a_view


@pytest.fixture
def gateway() -> Gateway:
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=("piston",))))
    java = {1: "17.0.15", 2: "11.0.1", 3: "21.0.1"}
    nodes = tuple(attrs.evolve(node, java=java.get(node.id, "")) for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    return gateway
