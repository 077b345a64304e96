"""Refuses to start a node of the embedded cluster beside those of a release that is not adjacent."""

from __future__ import annotations

import msgspec

from cluster.client.cli_requests import look_raw
from cluster.errors import ConfigError, RemoteProtocolError, Unavailable
from cluster.local.cluster import LocalCluster
from cluster.version import LEVEL, read_level


class _Node(msgspec.Struct):
    id: int
    software: str = ""


class _View(msgspec.Struct):
    """The part of `/cluster-info` that every release has."""

    nodes: list[_Node]


def require_adjacent_release(cluster: LocalCluster) -> None:
    """Ask the first node that responds for the releases of all that run.

    Raises:
        ConfigError: one of them is more than one release older or newer.
    """
    running = cluster.pids() if cluster.exists else {}
    for asked in running:
        try:
            view = msgspec.json.decode(look_raw(cluster.http_url(asked)), type=_View)
        except (Unavailable, RemoteProtocolError, msgspec.DecodeError):
            continue
        for node in view.nodes:
            if node.id in running and node.software and abs(read_level(node.software) - LEVEL) > 1:
                raise ConfigError(
                    f"{cluster.layout.name(node.id)} runs release {node.software}, which can't share a "
                    f"cluster with 0.{LEVEL}: `javacluster down` first"
                )
        return
