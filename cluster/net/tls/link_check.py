"""One check of the link to a peer: a TLS handshake on a connection of its own, closed at once (L9)."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IProtocol, IReactorTime

from cluster.ids import NodeId
from cluster.net.tls.connection import Channel
from cluster.net.tls.identity import Identity
from cluster.wire.messages import Frame


class LinkCheck:
    """Owns the connection of a check. Only success is reported: the core has the timeout.

    Attributes:
        attempt: fires when TCP has connected or failed.
    """

    def __init__(self, reactor: IReactorTime, peer: NodeId, on_reached: Callable[[], None]) -> None:
        self._reactor = reactor
        self._peer = peer
        self._on_reached = on_reached
        self._handshaking: Channel | None = None
        self.attempt: Deferred[IProtocol | None] | None = None

    @property
    def is_handshaking(self) -> bool:
        """Whether TCP has connected, and TLS has neither succeeded nor timed out."""
        return self._handshaking is not None

    def build_channel(self, _address: str) -> Channel:
        """Make the channel for the connection; the core never learns of it."""
        self._handshaking = Channel(number=0, owner=self, reactor=self._reactor, dialled=self._peer)
        return self._handshaking

    def cancel(self) -> None:
        """End the check, unless it is over."""
        if self.attempt is not None:
            self.attempt.cancel()
        if self._handshaking is not None:
            self._handshaking.abort("the check is over", fault="")

    def on_channel_opened(self, channel: Channel, identity: Identity) -> None:
        """Close the connection, and report success if the expected peer has answered."""
        self._handshaking = None
        channel.close()
        if identity.node == self._peer:
            self._on_reached()

    def on_channel_broken(self, channel: Channel, reason: str, fault: str) -> None:
        """Note that the handshake failed."""
        del channel, reason, fault
        self._handshaking = None

    def on_frame(self, channel: Channel, frame: Frame) -> None:
        """A check carries no frames."""

    def on_progress(self, channel: Channel) -> None:
        """A check carries no frames."""

    def on_frame_dropped(self, frame: Frame) -> None:
        """A check carries no frames."""
