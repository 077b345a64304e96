"""Configuration of a node: `node.yml`, and the list of tokens that a gateway accepts."""

from cluster.config.gateway import CacheSettings, CompatSettings, GatewaySettings
from cluster.config.node import (
    PROFILES,
    GossipSettings,
    JavaSettings,
    LogSettings,
    Member,
    NodeConfig,
    SandboxSettings,
    TimingSettings,
    TlsFiles,
    WorkSettings,
    config_of,
    load,
    parse,
    poor_number,
    resolve_paths,
)

__all__ = (
    "PROFILES",
    "CacheSettings",
    "CompatSettings",
    "GatewaySettings",
    "GossipSettings",
    "JavaSettings",
    "LogSettings",
    "Member",
    "NodeConfig",
    "SandboxSettings",
    "TimingSettings",
    "TlsFiles",
    "WorkSettings",
    "config_of",
    "load",
    "parse",
    "poor_number",
    "resolve_paths",
)
