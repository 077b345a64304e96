"""The connections of one student's browser. Thousands of them share one event loop."""

from __future__ import annotations

import asyncio
import contextlib
import ssl
from asyncio.sslproto import SSLProtocol
from collections.abc import AsyncIterator, Mapping
from urllib.parse import urlsplit

import attrs
import h11
import msgspec
import wsproto
from wsproto import events
from wsproto.utilities import ProtocolError

from cluster.client.errors import Response
from cluster.client.trust import ssl_context

CONNECTIONS_MAX = 6
"""Connections that browsers open to one host, beside their WebSockets."""

HANDSHAKES_MAX = 128
"""Connections that all students open at once. More would stall this process until the gateway's timeouts."""

READ_BYTES = 32 * 1024

NETWORK_ERRORS = (OSError, h11.ProtocolError, ProtocolError)


@attrs.frozen
class Connection:
    """A TCP connection, with or without TLS."""

    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter

    def close(self) -> None:
        self.writer.transport.abort()


class Site:
    """The gateway's address; its URL has a path if a proxy adds one."""

    def __init__(self, url: str) -> None:
        self.url = urlsplit(url.rstrip("/"))
        self._handshakes = asyncio.Semaphore(HANDSHAKES_MAX)
        self._tls = None
        if self.url.scheme == "https":
            self._tls = ssl_context() or ssl.create_default_context()
            # By default asyncio takes 256 KiB for each connection, which is gigabytes for a large class.
            SSLProtocol.max_size = READ_BYTES

    async def connect(self) -> Connection:
        port = self.url.port or (443 if self._tls else 80)
        async with self._handshakes:
            return Connection(*await asyncio.open_connection(self.url.hostname, port, ssl=self._tls))


class WebSocket:
    """The client's end of a WebSocket with JSON messages."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._protocol = wsproto.WSConnection(wsproto.ConnectionType.CLIENT)

    async def shake_hands(self, host: str, path: str) -> None:
        self._write(events.Request(host, path))
        event = await self._read()
        if isinstance(event, events.RejectConnection):
            raise ConnectionError(f"the WebSocket was refused with status {event.status_code}")

    def send(self, message: object) -> None:
        self._write(events.TextMessage(msgspec.json.encode(message).decode()))

    async def receive(self) -> str:
        parts = []
        while True:
            match event := await self._read():
                case events.Ping():
                    self._write(event.response())
                case events.CloseConnection():
                    raise ConnectionError("the WebSocket was closed")
                case events.TextMessage():
                    parts.append(event.data)
                    if event.message_finished:
                        return "".join(parts)

    def _write(self, event: events.Event) -> None:
        self._connection.writer.write(self._protocol.send(event))

    async def _read(self) -> events.Event:
        while (event := next(self._protocol.events(), None)) is None:
            data = await self._connection.reader.read(READ_BYTES)
            if not data:
                raise ConnectionError("the connection was lost")
            self._protocol.receive_data(data)
        return event


class Browser:
    """Keeps its connections open, and reuses the latest one first. Its methods raise `NETWORK_ERRORS`."""

    def __init__(self, site: Site) -> None:
        self._site = site
        self._idle: list[Connection] = []
        self._places = asyncio.Semaphore(CONNECTIONS_MAX)

    async def fetch(self, path: str, headers: Mapping[str, str], body: bytes = b"") -> Response:
        """Send a GET, or with a body a POST."""
        url = self._site.url
        fields = [("Host", url.netloc), ("Accept-Language", "en"), *headers.items()]
        if body:
            fields += [("Content-Type", "application/json"), ("Content-Length", str(len(body)))]
        request = h11.Request(method="POST" if body else "GET", target=url.path + path, headers=fields)
        async with self._places:
            while self._idle:
                with contextlib.suppress(*NETWORK_ERRORS):  # the server may close an idle connection
                    return await self._exchange(self._idle.pop(), request, body)
            return await self._exchange(await self._site.connect(), request, body)

    @contextlib.asynccontextmanager
    async def open_socket(self, path: str) -> AsyncIterator[WebSocket]:
        url = self._site.url
        with contextlib.closing(await self._site.connect()) as connection:
            socket = WebSocket(connection)
            await socket.shake_hands(url.netloc, url.path + path)
            yield socket

    def close(self) -> None:
        while self._idle:
            self._idle.pop().close()

    async def _exchange(self, connection: Connection, request: h11.Request, body: bytes) -> Response:
        protocol = h11.Connection(h11.CLIENT)
        try:
            connection.writer.write(protocol.send(request) + body)
            return await _read_response(connection, protocol)
        finally:
            if protocol.their_state is h11.DONE:
                self._idle.append(connection)
            else:
                connection.close()


async def _read_response(connection: Connection, protocol: h11.Connection) -> Response:
    status = 0
    headers = {}
    chunks = []
    while True:
        match event := protocol.next_event():
            case h11.Response():
                status = event.status_code
                headers = {name.decode(): value.decode("latin-1") for name, value in event.headers}
            case h11.Data():
                chunks.append(event.data)
            case h11.EndOfMessage():
                return Response(status, headers, b"".join(chunks))
            case h11.NEED_DATA:
                protocol.receive_data(await connection.reader.read(READ_BYTES))
