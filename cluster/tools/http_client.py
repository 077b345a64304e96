"""The blocking HTTP client of all measurements. It never retries or uses a proxy: both would hide faults."""

from __future__ import annotations

import contextlib
import json
import re
import selectors
import socket
import time
from collections.abc import Generator, Mapping
from typing import Any
from urllib.parse import urlsplit

import attrs
import msgspec
import urllib3
from urllib3.exceptions import ConnectTimeoutError, HTTPError

from cluster.api.schemas import Problem
from cluster.errors import RemoteProtocolError, Unavailable

OK = 200
JSON = {"Content-Type": "application/json"}
TIMEOUT_S = 300.0
"""How long a response may take, also on a slow or busy host."""
SILENCE_S = 30.0
"""How long `repeat_post` waits while no data comes at all."""

_READ_BYTES = 64 * 1024
_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)\r\n", re.IGNORECASE)
_END = b"\r\n\r\n"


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


def connect(url: str) -> socket.socket:
    """Open a connection for `build_post`. Raises `Unavailable`."""
    parts = urlsplit(url)
    try:
        return socket.create_connection((parts.hostname, parts.port or 80), SILENCE_S)
    except OSError as error:
        raise Unavailable(f"no gateway at {parts.netloc}: {error}") from error


def build_post(url: str, headers: Mapping[str, str], body: bytes) -> bytes:
    """Return the bytes of a POST request; the connection stays open."""
    fields = {"Host": "gateway", **headers, "Content-Length": len(body)}
    lines = [f"POST {urlsplit(url).path} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
    return "\r\n".join(lines).encode() + _END + body


def repeat_post(
    url: str, headers: Mapping[str, str], body: bytes, connections: int
) -> Generator[tuple[bytes, float]]:
    """Send a request again on each connection as soon as it is answered; yield each response and its seconds.

    A client that costs as much as the gateway would measure itself, so this one only finds a response's end.

    Raises:
        Unavailable: no gateway is there, or it closes a connection.
        RemoteProtocolError: the data received is no response.
    """
    post = build_post(url, headers, body)
    sent: dict[socket.socket, float] = {}
    received: dict[socket.socket, bytes] = {}

    def send(connection: socket.socket) -> None:
        sent[connection], received[connection] = time.perf_counter(), b""
        connection.sendall(post)

    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as selector:
        try:
            for connection in [stack.enter_context(connect(url)) for _ in range(connections)]:
                selector.register(connection, selectors.EVENT_READ, connection)
                send(connection)
            while ready := selector.select(SILENCE_S):
                for connection in (key.data for key, _events in ready):
                    if not (data := connection.recv(_READ_BYTES)):
                        raise Unavailable(f"{url} closed a connection")
                    received[connection] += data
                    if is_complete(received[connection]):
                        yield received[connection], time.perf_counter() - sent[connection]
                        send(connection)
        except OSError as error:
            raise Unavailable(f"the gateway at {url} went away: {error}") from error
    raise Unavailable(f"{url} answered nothing for {SILENCE_S:g} s")


def is_complete(received: bytes) -> bool:
    """Return whether all of a response has been received.

    Raises:
        RemoteProtocolError: the response does not report its length, or more than one came for one request.
    """
    head, end, body = received.partition(_END)
    if not end:
        return False
    length = _LENGTH.search(head + b"\r\n")
    if length is None or len(body) > int(length[1]):
        raise RemoteProtocolError("not a response", repr(head[:200]))
    return len(body) == int(length[1])
