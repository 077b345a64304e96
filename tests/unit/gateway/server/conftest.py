"""An HTTP server with small limits, on a fake clock."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from twisted.internet.task import Clock

from cluster.config import GatewaySettings
from cluster.gateway.server.site import BoundedSite
from tests.support.gateway.fake_gateway import Gateway
from tests.support.gateway.http_connection import Connection

Connect = Callable[[], Connection]


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def settings() -> GatewaySettings:
    return GatewaySettings(source_bytes=1000, pending_bytes=1500, connections_max=3, idle_timeout_s=75)


@pytest.fixture
def site(gateway: Gateway, clock: Clock, settings: GatewaySettings) -> BoundedSite:
    return BoundedSite(gateway.resource, settings, clock, gateway.observer.responded)


@pytest.fixture
def connect(site: BoundedSite) -> Connect:
    return lambda: Connection(site)
