"""The blocking HTTP client of all measurements. It never retries or uses a proxy: both would hide faults."""

from __future__ import annotations

import contextlib
import http.client
import json
from collections.abc import Mapping
from email.message import Message
from urllib.parse import urlsplit

import attrs

from cluster.errors import Unavailable

OK = 200
METRICS_TIMEOUT_S = 90.0

Address = tuple[str, int]


@attrs.frozen
class Response:
    """A response, or a connection error: then `status` is 0 and `text` describes the error."""

    status: int
    text: str
    headers: Message = attrs.Factory(Message)
    connected: bool = True


class Connection:
    """A keep-alive connection, opened by the first request and again after an error."""

    def __init__(self, address: Address, timeout_s: float) -> None:
        self._connection = http.client.HTTPConnection(*address, timeout=timeout_s)
        self._failure: Response | None = None

    def send(self, method: str, path: str, body: str, headers: Mapping[str, str]) -> None:
        """Send a request without waiting for the response; `receive` reports any error."""
        self._failure = None
        connected = False
        try:
            if self._connection.sock is None:
                self._connection.connect()
            connected = True
            self._connection.request(method, path, body, headers)
        except (OSError, http.client.HTTPException) as error:
            self._failure = self._fail(error, connected=connected)

    def send_json(self, path: str, document: object) -> None:
        """Send a POST request with a JSON body."""
        self.send("POST", path, json.dumps(document), {"Content-Type": "application/json"})

    def receive(self) -> Response:
        """Wait for the response to the last request."""
        if self._failure is not None:
            return self._failure
        try:
            response = self._connection.getresponse()
            return Response(response.status, response.read().decode(errors="replace"), response.headers)
        except (OSError, http.client.HTTPException) as error:
            return self._fail(error, connected=True)

    def close(self) -> None:
        """Close the connection, which cancels a pending request."""
        self._connection.close()

    def _fail(self, error: Exception, *, connected: bool) -> Response:
        self.close()
        return Response(0, f"{type(error).__name__}: {error}", connected=connected)


def parse_address(url: str) -> Address:
    """Return the host and port of a URL."""
    parts = urlsplit(url)
    return parts.hostname or "", parts.port or 80


def request(
    address: Address, method: str, path: str, body: str, headers: Mapping[str, str], timeout_s: float
) -> Response:
    """Send one request on a new connection."""
    with contextlib.closing(Connection(address, timeout_s)) as connection:
        connection.send(method, path, body, headers)
        return connection.receive()


def post_json(url: str, document: object, timeout_s: float) -> Response:
    """Post a JSON document on a new connection."""
    with contextlib.closing(Connection(parse_address(url), timeout_s)) as connection:
        connection.send_json(urlsplit(url).path, document)
        return connection.receive()


def read_metric(address: Address, name: str, label: str = "") -> list[float]:
    """Return the samples of a node's metric; with `label`, such as `event="finished"`, only those with it.

    Raises:
        Unavailable: the node does not serve its metrics.
    """
    response = request(address, "GET", "/metrics", "", {}, METRICS_TIMEOUT_S)
    if response.status != OK:
        raise Unavailable(f"no metrics at {address[0]}:{address[1]}: {response.text[:200]}")
    lines = (line for line in response.text.splitlines() if line.startswith((f"{name} ", f"{name}{{")))
    return [float(line.split()[-1]) for line in lines if label in line]
