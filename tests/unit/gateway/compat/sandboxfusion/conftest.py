"""A fake gateway with SandboxFusion's interface."""

from __future__ import annotations

import pytest

from cluster.config import CompatSettings, GatewaySettings
from tests.support.gateway.fake_gateway import Gateway


@pytest.fixture
def gateway() -> Gateway:
    return Gateway(GatewaySettings(compat=CompatSettings(interfaces=("sandboxfusion",))))
