"""A fake gateway with several JDKs, and requests to its drop-in interfaces."""

from __future__ import annotations

import json
from typing import Any

import attrs

from cluster.config import CompatSettings, GatewaySettings
from cluster.wire.jobs import Program
from tests.support.gateway.fake_gateway import Gateway, a_view

SOURCE = "public class Main { public static void main(String[] a) { } }"
JOBE = "/jobe/index.php/restapi"
JSON = {"Content-Type": "application/json"}


def a_gateway(default_java: int = 17, **java: str) -> Gateway:
    """Make a gateway whose node 1 has 17 and 25, and node 3 21."""
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=("jobe", "piston", "judge0"))))
    jdks = {1: ("17.0.15", "25.0.1"), 3: ("21.0.5",)}
    nodes = tuple(
        attrs.evolve(node, jdks=jdks[node.id], java=jdks[node.id][0]) if node.id in jdks else node
        for node in gateway.view.nodes
    )
    gateway.view = a_view(nodes=nodes, default_java=default_java)
    return gateway


def send(gateway: Gateway, path: str, value: Any) -> tuple[Program, Any]:
    sent = gateway.send("POST", path, data=json.dumps(value).encode(), headers=JSON)
    return gateway.arrived().program, sent
