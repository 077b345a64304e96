"""Queries about nodes, for the role's modules. They run on the hosts' own Python, 3.10 or newer."""

from __future__ import annotations

import http.client
import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

TIMEOUT_S = 5.0
FAULT_TOLERANT_PEERS = 3
"""A cluster with fewer peers has no quorum during any restart of a peer, so waiting would not help."""

Member = dict[str, Any]
"""An entry of `members` in node.yml."""


class ProbeError(Exception):
    """A node does not respond, or is not in the wanted state."""


def read_service(service: str) -> dict[str, str]:
    """Return systemd's `ActiveState`, `UnitFileState` and `MainPID` of the node's service."""
    command = ["systemctl", "show", "--property=ActiveState,UnitFileState,MainPID", service]
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return dict(line.split("=", 1) for line in output.splitlines())


def is_running(service: str) -> bool:
    """Whether the node of this service runs."""
    return read_service(service)["ActiveState"] in {"active", "reloading"}


def find_running_python(service: str) -> str:
    """Return the name of the node's interpreter, such as `python3.11`; empty if the node does not run."""
    try:
        program = Path("/proc", read_service(service)["MainPID"], "exe").readlink()
    except OSError:
        return ""
    # dpkg renames a program that it replaces, and the kernel marks it as deleted.
    return program.name.removesuffix(" (deleted)").partition(".dpkg-")[0]


def _get(member: Member, path: str) -> tuple[int, str]:
    connection = http.client.HTTPConnection(member["host"], int(member["http"]), timeout=TIMEOUT_S)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        raise ProbeError(f"{member['host']}:{member['http']} does not respond: {error!r}") from error
    finally:
        connection.close()


def read_cluster(member: Member) -> dict[str, Any]:
    """Return a node's `/cluster-info`."""
    status, text = _get(member, "/cluster-info")
    if status != http.HTTPStatus.OK:
        raise ProbeError(f"/cluster-info: {status} {text.strip()}")
    info: dict[str, Any] = json.loads(text)
    return info


def require_ready(member: Member) -> None:
    """Raise `ProbeError` unless the node does the work of its role; a peer must also have its vote."""
    status, text = _get(member, "/readyz?vote=1" if member["role"] == "peer" else "/readyz")
    # Gateways are updated first, so they miss a new default JDK until the workers follow.
    if status != http.HTTPStatus.OK and "the default JDK is missing" not in text:
        raise ProbeError(f"/readyz: {status} {text.strip()}")


def is_ready(member: Member) -> bool:
    """Whether `require_ready` accepts the node."""
    try:
        require_ready(member)
    except ProbeError:
        return False
    return True


def find_other_votes(me: Member, members: list[Member]) -> list[int]:
    """Return the ids of the other peers that can vote now."""
    others = [each for each in members if each["role"] == "peer" and int(each["id"]) != int(me["id"])]
    with ThreadPoolExecutor() as pool:
        readiness = list(pool.map(is_ready, others))
    return [int(each["id"]) for each, ready in zip(others, readiness, strict=True) if ready]


def count_required_votes(me: Member, members: list[Member]) -> int:
    """Return how many other peers must be able to vote before this node may stop."""
    peers = len([member for member in members if member["role"] == "peer"])
    return peers // 2 + 1 if me["role"] == "peer" and peers >= FAULT_TOLERANT_PEERS else 0
