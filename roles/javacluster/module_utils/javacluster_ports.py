"""Finds the ports of other nodes that this host's node needs, and does not reach."""

from __future__ import annotations

import socket
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

CONNECT_S = 2.0
THREADS = 32

Member = dict[str, Any]
"""An entry of `members` in node.yml."""


def accepts(host: str, port: int) -> bool:
    """Whether a TCP connection can be opened."""
    try:
        socket.create_connection((host, port), CONNECT_S).close()
    except OSError:
        return False
    return True


def list_closed(me: Member, alive: set[int], other: Member) -> list[str]:
    """Return the other node's ports that do not respond. Its datagrams would have made it `alive`."""
    closed = [] if int(other["id"]) in alive else [f"UDP {other['udp']}"]
    if other["role"] == "peer":
        # Before a peer stops, it asks the others over HTTP whether they can vote.
        names = ("tcp", "http") if me["role"] == "peer" else ("tcp",)
        ports = [int(other.get(name, 0)) for name in names]
        closed += [f"TCP {port}" for port in ports if port and not accepts(other["host"], port)]
    return closed


def find_closed(me: Member, members: list[Member], alive: set[int]) -> list[dict[str, Any]]:
    """Return the `id`, the `host` and the closed `ports` of each member that has any, the peers first."""
    others = [member for member in members if int(member["id"]) != int(me["id"])]
    others.sort(key=lambda member: member["role"] != "peer")
    with ThreadPoolExecutor(THREADS) as pool:
        closed = list(pool.map(partial(list_closed, me, alive), others))
    return [
        {"id": int(other["id"]), "host": other["host"], "ports": ports}
        for other, ports in zip(others, closed, strict=True)
        if ports
    ]
