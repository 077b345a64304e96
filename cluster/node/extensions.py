"""Selects the extensions of a gateway by its settings."""

from __future__ import annotations

from typing import Any

from cluster.config import GatewaySettings
from cluster.extensions import load_plugins
from cluster.gateway.extension import ExtensionFactory


def select_extensions(settings: GatewaySettings, reactor: Any) -> list[ExtensionFactory]:
    return [plugin.select_extension(settings, reactor) for plugin in load_plugins("gateway")]
