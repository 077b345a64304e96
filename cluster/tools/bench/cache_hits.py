"""Measures responses from the cache: how many per second, and what one costs the gateway's process.

A client that costs as much as the gateway would measure itself. This one keeps a few connections open, sends
the same bytes again on each as soon as it is answered, and parses no more of a response than it must.
"""

from __future__ import annotations

import re
import selectors
import socket
import time
from collections.abc import Callable
from typing import Self, cast

import msgspec

from cluster.errors import RemoteProtocolError, Unavailable
from cluster.tools.bench import Percentiles

REQUESTS = 10_000
WARM_UP_REQUESTS = 500
"""Responses before the measured ones: a process that has just started is slower."""

TIMEOUT_S = 30.0
"""How long the client waits while no data comes at all."""

_READ = 64 * 1024
_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)\r\n", re.IGNORECASE)
_END = b"\r\n\r\n"
_CACHED = b"\r\nCached-Response: true\r\n"


class Hits(msgspec.Struct, frozen=True):
    """Measurements of one request that is sent again and again.

    Attributes:
        path: the path that the request was posted to.
        per_s: responses per second, over all connections.
        connections: how many requests were in flight at any time.
        waited: from sending a request to its response's last byte.
        cpu_ms: CPU time of the gateway for one response.
        wrong: responses that were not cached, or not correct.
    """

    path: str
    connections: int
    per_s: float
    waited: Percentiles
    cpu_ms: float
    wrong: int


def build_post(path: str, content_type: str, body: bytes) -> bytes:
    """Return the bytes of a POST request; the connection stays open."""
    headers = f"Host: gateway\r\nContent-Type: {content_type}\r\nContent-Length: {len(body)}"
    return f"POST {path} HTTP/1.1\r\n{headers}".encode() + _END + body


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


def is_correct(response: bytes, expected: bytes) -> bool:
    """Return whether the response contains `expected`, and came from the cache."""
    head, _end, body = response.partition(_END)
    return head.startswith(b"HTTP/1.1 200 ") and _CACHED in head + b"\r\n" and expected in body


def measure(
    address: tuple[str, int],
    connections: int,
    path: str,
    request: bytes,
    expected: bytes,
    cpu_s: Callable[[], float],
) -> Hits:
    """Send a request whose response is in the cache, again and again.

    Args:
        address: the gateway's.
        connections: how many requests are in flight at any time.
        path: for the report.
        request: the request's bytes.
        expected: text that the body of a correct response contains.
        cpu_s: returns the CPU seconds that the gateway has used until now.

    Raises:
        Unavailable: no gateway is there, or it closes a connection.
        RemoteProtocolError: the data received is no response.
    """
    with _Client(address, connections, request, expected) as client:
        client.send(WARM_UP_REQUESTS)
        used = cpu_s()
        begin = time.perf_counter()
        seconds, wrong = client.send(REQUESTS)
        took = time.perf_counter() - begin
        cpu_ms = (cpu_s() - used) / REQUESTS * 1000
    return Hits(
        path, connections, round(REQUESTS / took, 1), Percentiles.of(seconds), round(cpu_ms, 3), wrong
    )


class _Client:
    """A client with several connections, which all send the same request."""

    def __init__(self, address: tuple[str, int], connections: int, request: bytes, expected: bytes) -> None:
        self._request = request
        self._told = expected
        self._name = f"{address[0]}:{address[1]}"
        self._selector = selectors.DefaultSelector()
        self._open: list[socket.socket] = []
        try:
            for _ in range(connections):
                connection = socket.create_connection(address, TIMEOUT_S)
                self._open.append(connection)
                self._selector.register(connection, selectors.EVENT_READ)
        except OSError as error:
            self.__exit__()
            raise Unavailable(f"no gateway at {self._name}: {error}") from error

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_raised: object) -> None:
        self._selector.close()
        for connection in self._open:
            connection.close()

    def send(self, times: int) -> tuple[list[float], int]:
        """Send the request this many times; returns the seconds of each response, and how many were wrong."""
        try:
            return self._send(times)
        except OSError as error:
            raise Unavailable(f"the gateway at {self._name} went away: {error}") from error

    def _send(self, times: int) -> tuple[list[float], int]:
        seconds: list[float] = []
        received = dict.fromkeys(self._open, b"")
        sent = dict.fromkeys(self._open, 0.0)
        wrong = 0
        for connection in self._open:
            sent[connection] = time.perf_counter()
            connection.sendall(self._request)
        left = times - len(self._open)
        while len(seconds) < times:
            ready = self._selector.select(TIMEOUT_S)
            if not ready:
                raise Unavailable(f"{self._name} answered nothing for {TIMEOUT_S:g} s")
            for key, _events in ready:
                connection = cast(socket.socket, key.fileobj)
                data = connection.recv(_READ)
                if not data:
                    raise Unavailable(f"{self._name} closed a connection")
                received[connection] += data
                if not is_complete(received[connection]):
                    continue
                now = time.perf_counter()
                seconds.append(now - sent[connection])
                response = received[connection]
                received[connection] = b""
                if not is_correct(response, self._told):
                    wrong += 1
                if left > 0:
                    left -= 1
                    sent[connection] = now
                    connection.sendall(self._request)
        return seconds, wrong
