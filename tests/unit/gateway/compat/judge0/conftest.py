"""A fake gateway with Judge0's interface."""

from __future__ import annotations

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from tests.support.drop_in.judge0 import HOST
from tests.support.gateway.fake_gateway import Gateway, a_view


@pytest.fixture
def gateway() -> Gateway:
    compat = CompatSettings(
        interfaces=("judge0",), callback_allow=(HOST, "192.0.2.0/24"), callback_key_file="key"
    )
    gateway = Gateway(GatewaySettings(source_bytes=2000, compat=compat))
    java = {1: "17.0.15", 3: "17.0.15"}
    nodes = tuple(
        attrs.evolve(node, java=java.get(node.id, ""), sandbox="bubblewrap" if node.id in java else "")
        for node in gateway.view.nodes
    )
    gateway.view = a_view(nodes=nodes)
    return gateway
