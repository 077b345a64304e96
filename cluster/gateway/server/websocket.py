"""A WebSocket on wsproto, with limits and flow control.

Twisted's own buffers messages of any size, in time that is quadratic in the number of fragments, and sends
only whole messages.
"""

# Twisted's interfaces keep their spelling.
# mypy: allow-untyped-calls

from __future__ import annotations

import codecs
import contextlib
from collections import deque
from collections.abc import AsyncIterator, Iterable
from http import HTTPStatus
from typing import Any, cast

import h11
from wsproto.connection import Connection, ConnectionType
from wsproto.events import AcceptConnection, CloseConnection, Event, Message, Ping, TextMessage
from wsproto.frame_protocol import CloseReason
from wsproto.handshake import H11Handshake
from wsproto.utilities import LocalProtocolError, ProtocolError

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.web.server import Request

from cluster.core.shared.quota import Quota
from cluster.gateway.problems import HttpProblem
from cluster.gateway.server.connection import LINGER_S, MEMORY_FULL, STALLED_S, HttpConnection
from cluster.timer import Timer

PING_S = 20.0
"""Interval of pings, which keep proxies from closing a silent connection. No pong is required: a blocking
client responds only while it reads."""
SLICE_BYTES = 8 * 1024
"""Bytes that are parsed in one step of the time budget; they may be a thousand frames."""
BACKLOG_BYTES = 128 * 1024
"""Reading from the network pauses while more than this is not parsed."""
OVERHEAD_BYTES = 256 * 1024
"""Bytes of frame headers and control frames between two messages. This also bounds the unsent pongs."""
FREE_BYTES = 16 * 1024
"""Bytes of a message that no quota counts, so that a full quota blocks no typed line."""

_REASON_BYTES = 123
_log = Logger()


class WebSocket:
    """The server's end of one WebSocket. One coroutine may receive while another one sends.

    Attributes:
        message_bytes: the size limit of the next messages.
        quota, holder: where the bytes of an arriving message are counted.
    """

    def __init__(
        self, channel: HttpConnection, frames: Connection, message_bytes: int, quota: Quota, holder: str
    ) -> None:
        self.message_bytes = message_bytes
        self.quota = quota
        self.holder = holder
        self._channel = channel
        self._clock = channel.site.reactor
        self._frames = frames
        self._backlog = bytearray()
        self._partial = bytearray()
        self._charged = (quota, holder, 0)
        self._overhead = 0
        self._messages: deque[bytes] = deque()
        self._problem: HttpProblem | None = None
        self._receiver: Deferred[None] | None = None
        self._sender: Deferred[None] | None = None
        self._timer = Timer(self._clock)
        self._scheduled = False
        self._reading = True
        self._paused = False
        self._closing = False
        self._parsing = True
        channel.site.table.idle(channel)
        self._timer.set(PING_S, self._ping)

    async def receive(self) -> bytes:
        """Return the next message, text or binary.

        Raises:
            HttpProblem: a message exceeds a limit, or `interrupt` was called.
        """
        while self._problem is None and not self._messages:
            self._receiver = waiter = Deferred[None]()
            self._schedule()
            await waiter
        if self._problem is not None:
            raise self._problem
        return self._messages.popleft()

    def interrupt(self, problem: HttpProblem) -> None:
        """Discard all further messages, and make `receive` raise the problem."""
        self._problem = self._problem or problem
        self._discard()
        self._schedule()
        _wake(self._receiver)

    def time_out(self, problem: HttpProblem) -> None:
        """Interrupt the present `receive`, unless its message only waits for a busy gateway to parse it."""
        receiver = self._receiver

        def interrupt_if_waiting() -> None:
            if receiver is not None and not receiver.called:
                self.interrupt(problem)

        self._channel.site.time_budget.do(interrupt_if_waiting)

    async def send(self, chunks: Iterable[bytes]) -> None:
        """Send the chunks, which together are UTF-8, as one text message, as fast as the client reads."""
        decoder = codecs.getincrementaldecoder("utf-8")()
        previous = ""
        for chunk in chunks:
            if previous:
                await self._send_fragment(previous, last=False)
            previous = decoder.decode(chunk)
        await self._send_fragment(previous, last=True)

    def keep(self) -> None:
        """Protect the connection from eviction; until now it counted as idle."""
        self._channel.site.table.busy(self._channel)

    def close(self, code: int, reason: str = "") -> None:
        """Begin the closing handshake. Reading goes on for a while: unread data would cause a reset."""
        if self._closing:
            return
        self._closing = True
        self._discard()
        self._schedule()
        self._channel.site.table.idle(self._channel)
        self._timer.set(LINGER_S, self._close_transport)
        shortened = reason.encode()[:_REASON_BYTES].decode(errors="ignore")
        self._write(CloseConnection(code, shortened))

    async def _send_fragment(self, text: str, *, last: bool) -> None:
        while self._paused:
            self._sender = waiter = Deferred[None]()
            await waiter
        if not self._closing:
            self._write(TextMessage(text, message_finished=last))

    def _write(self, event: Event) -> None:
        with contextlib.suppress(LocalProtocolError):  # nothing follows a close frame, not even a pong
            self._channel.write(self._frames.send(event))

    # --- called by the HTTP connection ----------------------------------------------------------------

    def dataReceived(self, data: bytes) -> None:
        if self._parsing:
            self._backlog += data
            self._schedule()

    def pauseProducing(self) -> None:
        self._paused = True

    def resumeProducing(self) -> None:
        self._paused = False
        _wake(self._sender)

    def shut_down(self) -> None:
        """Tell the client that the server stops, and close the connection."""
        self.close(CloseReason.GOING_AWAY, "the gateway is stopping")
        self._close_transport()

    def connectionLost(self, reason: Failure) -> None:
        self._closing = True
        self._parsing = False
        self._backlog.clear()
        self._discard()
        self._timer.cancel()

    # --- receiving ----------------------------------------------------------------------------------

    def _schedule(self) -> None:
        """Parse more unless a message waits for `receive`, and apply backpressure to the client."""
        if self._backlog and not self._messages and not self._scheduled:
            self._scheduled = True
            self._channel.site.time_budget.do(self._parse)
        reading = len(self._backlog) <= BACKLOG_BYTES
        if reading != self._reading and self._parsing:
            self._reading = reading
            transport: Any = self._channel.transport
            (transport.resumeProducing if reading else transport.pauseProducing)()

    def _parse(self) -> None:
        data = bytes(self._backlog[:SLICE_BYTES])
        del self._backlog[:SLICE_BYTES]
        self._overhead += len(data)
        if data:
            self._frames.receive_data(data)
            for event in self._frames.events():
                self._handle(event)
        if self._overhead > OVERHEAD_BYTES and self._parsing:
            self.close(CloseReason.POLICY_VIOLATION, "too many frames")
            self._close_transport()
        if self._messages:
            _wake(self._receiver)
        if self._backlog:  # not at once: the recursion would be as deep as the backlog is long
            self._clock.callLater(0, self._continue)
        else:
            self._continue()

    def _handle(self, event: Event) -> None:
        if isinstance(event, Message):
            self._add_fragment(event.data.encode() if isinstance(event.data, str) else event.data)
            if event.message_finished:
                self._complete_message()
        elif isinstance(event, Ping | CloseConnection):  # a malformed frame also yields the latter
            self._write(event.response())
            if isinstance(event, CloseConnection):
                self._close_transport()

    def _complete_message(self) -> None:
        if not self._paused:
            self._overhead = 0
        if self._problem is None and not self._closing:
            self._messages.append(bytes(self._partial))
            self._release()

    def _continue(self) -> None:
        self._scheduled = False
        self._schedule()

    def _add_fragment(self, data: bytes) -> None:
        self._overhead -= len(data)
        if self._problem is not None or self._closing:
            return
        size = len(self._partial) + len(data)
        if size > self.message_bytes:
            text = f"the message is larger than {self.message_bytes} bytes"
            self.interrupt(HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text))
            return
        if size > FREE_BYTES:
            quota, holder, held = self._charged if self._charged[2] else (self.quota, self.holder, 0)
            if not quota.admits(holder, size - held):
                self.interrupt(HttpProblem(HTTPStatus.SERVICE_UNAVAILABLE, MEMORY_FULL, {"Retry-After": "1"}))
                return
            quota.take(holder, size - held)
            self._charged = (quota, holder, size)
        self._partial += data

    def _release(self) -> None:
        quota, holder, held = self._charged
        quota.release(holder, held)
        self._charged = (quota, holder, 0)
        self._partial = bytearray()

    def _discard(self) -> None:
        self._messages.clear()
        self._release()

    # --- timers -------------------------------------------------------------------------------------

    def _ping(self) -> None:
        if not self._paused:
            self._write(Ping())
        self._timer.set(PING_S, self._ping)

    def _close_transport(self) -> None:
        """Close the connection once all is written: the closing handshake is complete, or never will be."""
        if self._parsing:
            self._closing = True
            self._parsing = False
            self._backlog.clear()
            self._discard()
            self._timer.set(STALLED_S, self._channel.disconnect)
            self._channel.close_transport()


def _wake(waiter: Deferred[None] | None) -> None:
    if waiter is not None and not waiter.called:
        waiter.callback(None)


@contextlib.asynccontextmanager
async def accept(request: Request, message_bytes: int, quota: Quota, holder: str) -> AsyncIterator[WebSocket]:
    """Upgrade a request to a WebSocket, which is closed at the end of the `with` statement.

    The statement ends only by cancellation, when the connection is lost: if the endpoint returned, Klein
    would write an HTTP response into the WebSocket.

    Raises:
        HttpProblem: 426 or 400, the request is no valid handshake.
    """
    frames, response = _shake_hands(request)
    channel = cast(HttpConnection, request.channel)
    socket = WebSocket(channel, frames, message_bytes, quota, holder)
    channel.upgrade(socket)
    channel.write(response)
    try:
        yield socket
    except CancelledError:
        raise
    except Exception:
        _log.failure("a WebSocket failed")
        socket.close(CloseReason.INTERNAL_ERROR, "internal error: this node's log shows the details")
    socket.close(CloseReason.NORMAL_CLOSURE)
    await Deferred[None]()


def _shake_hands(request: Request) -> tuple[Connection, bytes]:
    """Return the state of a new WebSocket, and the response to its request."""
    upgrade = {"Upgrade": "websocket", "Sec-WebSocket-Version": "13"}
    if request.method != b"GET" or request.clientproto != b"HTTP/1.1" or not request.getHeader("Upgrade"):
        text = "this path takes only WebSockets: a proxy must forward the headers Upgrade and Connection"
        raise HttpProblem(HTTPStatus.UPGRADE_REQUIRED, text, upgrade)
    headers = [
        (name, value) for name, values in request.requestHeaders.getAllRawHeaders() for value in values
    ]
    handshake = H11Handshake(ConnectionType.SERVER)
    try:
        handshake.initiate_upgrade_connection(headers, request.path)
    except (ProtocolError, h11.ProtocolError, ValueError) as error:
        text = f"invalid WebSocket handshake: {str(error)[:200]}"
        raise HttpProblem(HTTPStatus.BAD_REQUEST, text, upgrade) from error
    response = handshake.send(AcceptConnection())
    return cast(Connection, handshake.connection), response
