"""The blocking HTTP client of all measurements. It never retries or uses a proxy: both would hide faults."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

import attrs
import msgspec
import urllib3
from urllib3.exceptions import ConnectTimeoutError, HTTPError

from cluster.api.schemas import Problem
from cluster.errors import Unavailable

OK = 200
JSON = {"Content-Type": "application/json"}
TIMEOUT_S = 300.0
"""How long a response may take, also on a slow or busy host."""


@attrs.frozen
class Response:
    """A response, or a connection error: then `status` is 0 and `text` describes the error."""

    status: int
    text: str
    headers: Mapping[str, str] = attrs.Factory(dict)
    connected: bool = True

    def read_result(self) -> dict[str, Any]:
        """Return the document of a response with status 200, and an empty one for any other."""
        return json.loads(self.text) if self.status == OK else {}


def request(
    method: str,
    url: str,
    body: str,
    headers: Mapping[str, str],
    timeout_s: float,
    pool: urllib3.PoolManager | None = None,
) -> Response:
    """Send one request on a new connection, or on one that `pool` keeps open."""
    if pool is None:
        with urllib3.PoolManager() as pool:
            return request(method, url, body, headers, timeout_s, pool)
    try:
        got = pool.request(method, url, body=body, headers=headers, timeout=timeout_s, retries=False)
    except HTTPError as error:
        connected = not isinstance(error, ConnectTimeoutError)  # also the class of a refused connection
        return Response(0, f"{type(error).__name__}: {error}", connected=connected)
    return Response(got.status, got.data.decode(errors="replace"), got.headers)


def post_json(
    url: str, document: object, timeout_s: float = TIMEOUT_S, pool: urllib3.PoolManager | None = None
) -> Response:
    """Post a JSON document; see `request`."""
    return request("POST", url, json.dumps(document), JSON, timeout_s, pool)


def run_program(gateway: str, document: object) -> dict[str, Any]:
    """Return the result of a request to `/v1/run`. Raises `Unavailable` if the response has none."""
    response = post_json(f"{gateway}/v1/run", document)
    if not (result := response.read_result()):
        raise Unavailable(f"a program failed on the cluster: {response.text[:300]}")
    return result


def read_problem(body: str | bytes) -> Problem | None:
    """Return the problem in the body of an error; None if it has none, as that of a proxy."""
    try:
        return msgspec.json.decode(body, type=Problem)
    except msgspec.DecodeError:
        return None


def read_metric(node_url: str, name: str, label: str = "") -> list[float]:
    """Return the samples of a node's metric; with `label`, such as `event="finished"`, only those with it.

    Raises:
        Unavailable: the node does not serve its metrics.
    """
    response = request("GET", f"{node_url}/metrics", "", {}, TIMEOUT_S)
    if response.status != OK:
        raise Unavailable(f"no metrics at {node_url}: {response.text[:200]}")
    lines = (line for line in response.text.splitlines() if line.startswith((f"{name} ", f"{name}{{")))
    return [float(line.split()[-1]) for line in lines if label in line]
