"""One work channel: frames over TLS over TCP, both ways, bounded in every direction (W2, X2, X3)."""

from __future__ import annotations

import socket
from collections import deque
from typing import Protocol as Seam
from typing import cast

from twisted.internet.interfaces import IDelayedCall, IHandshakeListener, IPushProducer, IReactorTime
from twisted.internet.protocol import Protocol, connectionDone
from twisted.internet.tcp import Connection
from twisted.protocols.tls import TLSMemoryBIOProtocol
from twisted.python.failure import Failure
from zope.interface import implementer

from cluster.core.events import ChannelId
from cluster.errors import RemoteProtocolError
from cluster.ids import NodeId
from cluster.limits import MIB
from cluster.net.tls.identity import Identity, identity_of
from cluster.wire.codec import decode_frame, encode_frame
from cluster.wire.framing import FrameDecoder, encode_length_prefix
from cluster.wire.messages import Frame, Progress, Progressed

IDLE_S = 2
"""Silence after which the kernel sends a keepalive probe; if the other end is gone, a reset comes back."""

INTERVAL_S = 1
"""Time between two keepalive probes."""

PATIENCE_S = 8
"""How long probes, or sent bytes, may stay unacknowledged before the connection ends."""

OPTIONS = (
    (socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1),
    (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, IDLE_S),
    (socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, INTERVAL_S),
    (socket.IPPROTO_TCP, socket.TCP_KEEPCNT, PATIENCE_S // INTERVAL_S),
    (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, PATIENCE_S * 1000),
)


def keep_alive(transport: object) -> None:
    """Turn on the kernel's keepalive for a Twisted TCP connection; do nothing for one in memory."""
    if isinstance(transport, Connection):
        for level, option, value in OPTIONS:
            transport.getHandle().setsockopt(level, option, value)


HANDSHAKE_S = 5.0
"""A connection whose TLS handshake takes longer is closed."""

FIRST_FRAME_S = 5.0
"""A peer that dialled us must send HELLO within this time after the handshake, or its channel is closed."""

CLOSE_S = 2.0
"""Time allowed for sending what is still queued when a channel is closed."""

STALL_S = 5.0
"""A channel is closed when its peer has read none of the waiting bytes for this long."""

WAITING_MAX = 512 * MIB
"""Maximum bytes that may wait on one channel, however fast its peer reads."""

MOVED_S = 0.5
"""How often the owner is notified that bytes arrive or leave while no whole frame arrives."""

DROPPABLE = (Progress, Progressed)
"""Frames that may be dropped, because nothing depends on them (W13)."""

DROPPED_PAST = MIB
"""Bytes waiting on a channel past which a droppable frame is dropped instead of queued."""

PIECE = 65536
"""Bytes handed to TLS at once, so that a large frame does not keep heartbeats waiting."""


class ChannelOwner(Seam):
    """A channel's owner: notified once of its opening, then of each frame, then once of its end."""

    def channel_opened(self, channel: Channel, identity: Identity) -> None:
        """The handshake is done and the certificate names a node; the owner may still refuse that node."""

    def channel_frame(self, channel: Channel, frame: Frame) -> None:
        """A frame arrived."""

    def channel_moved(self, channel: Channel) -> None:
        """The peer sent, or received, part of a frame that is under way."""

    def channel_dropped(self, frame: Frame) -> None:
        """A frame was not sent, because too many bytes wait already and nothing depends on it."""

    def channel_broken(self, channel: Channel, reason: str, fault: str) -> None:
        """The channel broke, or was never opened; `fault` names the peer's error, empty if there is none."""


@implementer(IHandshakeListener, IPushProducer)
class Channel(Protocol):
    """One TCP connection through its states: connected, TLS handshake, open, closed.

    Attributes:
        number: its identifier in events (`ChannelId`).
        dialled: the node that we dialled; None if the peer dialled us.
        address: the address that the peer dialled from; empty if we dialled.
        peer: the node that its certificate names, once open.
        heard: whether a frame has arrived.
        answered: whether a frame was sent.
        queued: bytes that wait to be sent.
    """

    transport: TLSMemoryBIOProtocol  # set by Twisted before `connectionMade`

    def __init__(
        self,
        number: ChannelId,
        owner: ChannelOwner,
        reactor: IReactorTime,
        dialled: NodeId | None,
        address: str = "",
    ) -> None:
        """Nothing happens before the connection is made."""
        self.number = number
        self.dialled = dialled
        self.address = address
        self.peer: NodeId | None = None
        self.heard = False
        self.answered = False
        self.queued = 0
        self._owner: ChannelOwner | None = owner
        self._reactor = reactor
        self._decoder = FrameDecoder()
        self._queue: deque[bytes] = deque()
        self._paused = False
        self._closing = False
        self._timer: IDelayedCall | None = None
        self._stall: IDelayedCall | None = None
        self._told_moving = 0.0

    # --- connection and handshake ------------------------------------------------------------------

    def connectionMade(self) -> None:
        """Wait for the TLS handshake, for a limited time."""
        self.transport.setTcpNoDelay(True)
        keep_alive(self.transport.transport)
        self._set_timer(HANDSHAKE_S, "no TLS handshake in time", "handshake_timeout")

    def handshakeCompleted(self) -> None:
        """Read the peer's identity from its certificate; no frame reaches the owner before (X2)."""
        try:
            identity = identity_of(self.transport.getPeerCertificate().to_cryptography())
        except RemoteProtocolError as error:
            self.abort(str(error), error.reason)
            return
        self._clear_timer()
        if self.dialled is None:
            self._set_timer(FIRST_FRAME_S, "no HELLO in time", "hello_timeout")
        self.peer = identity.node
        self.transport.registerProducer(self, True)
        if self._owner is not None:
            self._owner.channel_opened(self, identity)

    # --- receiving ---------------------------------------------------------------------------------

    def dataReceived(self, data: bytes) -> None:
        """Decode the frames and pass them to the owner; bytes that are no frame end the channel (X3)."""
        try:
            bodies = self._decoder.feed(data)
            if not bodies and self.heard:
                self._moved()
            for body in bodies:
                owner = self._owner
                if owner is None:  # closed, perhaps by what the last frame caused
                    return
                frame = decode_frame(body)
                if not self.heard:
                    self.heard = True
                    self._clear_timer()
                owner.channel_frame(self, frame)
        except RemoteProtocolError as error:
            self.abort(str(error), error.reason)

    def connectionLost(self, reason: Failure = connectionDone) -> None:
        """Clean up after the connection's end, whichever side ended it."""
        self._clear_timers()
        self._queue.clear()
        self.queued = 0
        self._report(reason.getErrorMessage(), "" if self.peer is not None else "handshake")

    # --- sending -----------------------------------------------------------------------------------

    def send(self, frame: Frame) -> None:
        """Queue a frame; it is dropped if the channel is closing.

        Raises:
            LocalProtocolError: the frame is larger than a frame may be.
        """
        if self.queued > DROPPED_PAST and isinstance(frame, DROPPABLE):
            if self._owner is not None:
                self._owner.channel_dropped(frame)
            return
        body = encode_frame(frame)
        if self._owner is None:
            return
        self.answered = True
        self.queued += len(body) + 4
        if self.queued > WAITING_MAX:
            self.abort("too many bytes wait for it", "unread")
            return
        self._queue.append(encode_length_prefix(body) + body[:PIECE])
        self._queue.extend(body[at : at + PIECE] for at in range(PIECE, len(body), PIECE))
        self._pump()

    def pauseProducing(self) -> None:
        """Pause sending: the transport's buffer is full, until the peer has read some of it."""
        self._paused = True
        if self._stall is None:
            self._stall = self._reactor.callLater(STALL_S, self._stalled)

    def resumeProducing(self) -> None:
        """Resume sending: the transport's buffer has drained."""
        if cast(Connection, self.transport.transport).disconnecting and not self._closing:
            # The peer has ended TLS. Twisted resumes a paused producer instead of closing, and then drops
            # its writes, so that the connection would stay for ever.
            self.abort("it closed the connection", "")
            return
        self._paused = False
        self._clear_stall()
        self._moved()
        self._pump()

    def stopProducing(self) -> None:
        """Stop sending for good: the transport takes no more bytes."""
        self._paused = True
        self._clear_stall()

    def _stalled(self) -> None:
        self._stall = None
        self.abort(f"it has read nothing for {STALL_S:g} s", "unread")

    def _moved(self) -> None:
        """Notify the owner that bytes move: even an unfinished long frame shows that the peer is alive."""
        now = self._reactor.seconds()
        if self._owner is not None and self.peer is not None and now - self._told_moving >= MOVED_S:
            self._told_moving = now
            self._owner.channel_moved(self)

    def _pump(self) -> None:
        """Pass queued bytes to the transport until its buffer is full."""
        while self._queue and not self._paused:
            piece = self._queue.popleft()
            self.queued -= len(piece)
            self.transport.write(piece)
        if self._closing and not self._queue:
            self._finish()

    # --- ending ------------------------------------------------------------------------------------

    def close(self) -> None:
        """Send what is queued, then close; the owner hears no more of this channel."""
        if self._closing:
            return
        self._owner = None
        self._closing = True
        self._set_timer(CLOSE_S, "", "")
        self._pump()

    def abort(self, reason: str, fault: str) -> None:
        """Close now; the owner is notified, once."""
        self._clear_timers()
        self._queue.clear()
        self.transport.abortConnection()
        self._report(reason, fault)

    def _finish(self) -> None:
        if self.peer is not None:
            self.transport.unregisterProducer()
        self.transport.loseConnection()

    def _report(self, reason: str, fault: str) -> None:
        owner = self._owner
        self._owner = None
        if owner is not None:
            owner.channel_broken(self, reason, fault)

    def _set_timer(self, seconds: float, reason: str, fault: str) -> None:
        self._clear_timer()
        self._timer = self._reactor.callLater(seconds, self.abort, reason, fault)

    def _clear_timers(self) -> None:
        self._clear_timer()
        self._clear_stall()

    def _clear_stall(self) -> None:
        if self._stall is not None and self._stall.active():
            self._stall.cancel()
        self._stall = None

    def _clear_timer(self) -> None:
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        self._timer = None
