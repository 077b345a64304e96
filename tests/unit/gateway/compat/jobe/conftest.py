"""A fake gateway with Jobe's interface."""

from __future__ import annotations

from typing import Any

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from tests.support.gateway.fake_gateway import Gateway, a_view


@pytest.fixture
def gateway() -> Gateway:
    compat = CompatSettings(interfaces=("jobe",), files_bytes=5000)
    gateway = Gateway(GatewaySettings(source_bytes=1000, compat=compat))
    gateway.view = a_view(nodes=tuple(_with_java(node) for node in gateway.view.nodes))
    return gateway


def _with_java(node: Any) -> Any:
    return attrs.evolve(node, java={1: "17.0.15", 2: "21.0.1", 3: "17.0.15"}.get(node.id, ""))
