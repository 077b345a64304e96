"""Requests for a job's event stream, and the events in a response."""

from __future__ import annotations

import json
from typing import Any

import attrs

from tests.support.gateway.http_connection import Connection

SOURCE = b'{"source": "class A {}", "progress": true}'


@attrs.frozen
class Event:
    """One event of a stream."""

    id: int
    name: str
    data: Any


def events_of(raw: bytes) -> list[Event]:
    """Return the events of a chunked response."""
    _head, _, body = raw.partition(b"\r\n\r\n")
    text = b""
    while body:
        size, _, rest = body.partition(b"\r\n")
        text += rest[: int(size, 16)]
        body = rest[int(size, 16) + 2 :]
    found = []
    for block in text.decode().split("\n\n"):
        lines = dict(line.split(": ", 1) for line in block.splitlines() if not line.startswith(":"))
        if lines:
            found.append(Event(int(lines["id"]), lines["event"], json.loads(lines["data"])))
    return found


def post(connection: Connection, path: str = "/v1/jobs", body: bytes = SOURCE, extra: bytes = b"") -> bytes:
    head = b"POST %b HTTP/1.1\r\nHost: g\r\nContent-Type: application/json\r\n" % path.encode()
    return connection.send(head + extra + b"Content-Length: %d\r\n\r\n" % len(body) + body)
