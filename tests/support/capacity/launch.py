"""Makes and starts the nodes of a cluster whose workers are simulated."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

from cluster import client
from cluster.errors import ClusterError, RemoteProtocolError, Unavailable
from cluster.local.node_files import make_node
from cluster.local.processes import Process, spawn, wait_until
from tests.support.capacity import WINDOW

ROOT = Path(__file__).resolve().parents[3]
"""The nodes import this package from there, because it is not installed."""

HOST = "127.0.0.1"
GATEWAY = 0
LEADER = 1

READY_S = 60.0
STOP_S = 10.0


def _members(workers: int, base_port: int, gateways: int) -> list[dict[str, Any]]:
    gateway = {"id": GATEWAY, "role": "gateway", "host": HOST, "udp": base_port, "http": base_port + 1}
    port = base_port + 2
    leader = {"id": LEADER, "role": "peer", "host": HOST, "udp": port, "tcp": port, "http": port + 1}
    group = [
        {"id": 2 + number, "role": "worker", "host": HOST, "udp": base_port + 4 + number}
        for number in range(workers)
    ]
    members = [gateway, leader, *group]
    for _further in range(gateways - 1):
        port = base_port + 2 + len(members)
        members.append(gateway | {"id": len(members), "udp": port, "http": port})
    return members


def make_nodes(directory: Path, workers: int, slots: int, base_port: int, gateways: int = 1) -> list[Path]:
    """Make every node's directory; returns the configuration files, by node. Further gateways are last."""
    members = _members(workers, base_port, gateways)
    files = []
    for member in members:
        document = {
            "cluster": "capacity",
            "node": member["id"],
            "members": members,
            "key_file": "../cluster.key",
            "tls": {"authority": "authority.pem", "certificate": "node.pem", "key": "node.key"},
            "profile": "slow",
            "work": {"slots": slots},
        }
        files.append(directory / f"node-{member['id']}" / "node.yml")
        make_node(files[-1], document, directory / "authority")
    return files


def serves(port: int) -> bool:
    """Whether the gateway at this port follows the leader."""
    return _look(port).leader == LEADER


def _look(port: int) -> client.ClusterView:
    try:
        return client.look(f"http://{HOST}:{port}")
    except (Unavailable, RemoteProtocolError):
        return client.ClusterView()


def start_nodes(directory: Path, name: str, files: list[Path], window: int = 0) -> Process:
    """Start nodes in one process; a gateway keeps `window` jobs of its own in flight."""
    command = [sys.executable, "-m", "tests.support.capacity.nodes", *map(str, files)]
    variables = {WINDOW: str(window), "PYTHONPATH": str(ROOT)}
    return spawn(command, directory, directory / f"{name}.log", variables)


def wait_for_workers(base_port: int, workers: int, directory: Path) -> None:
    """Wait until the leader leads and knows every worker's slots."""

    def is_ready() -> bool:
        view = _look(base_port + 3)
        return view.leader == LEADER and sum(node.slots > 0 for node in view.nodes) == workers

    if not wait_until(is_ready, READY_S):
        output = (directory / "workers.log").read_text(errors="replace")[-500:]
        raise ClusterError(f"{workers} workers were not there after {READY_S:g} s: {output}")
