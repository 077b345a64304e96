"""One client's connection to a site, byte by byte, without a network."""

# mypy: allow-untyped-calls
# Twisted's StringTransport is not annotated.

from __future__ import annotations

import socket
import sys

from twisted.internet.address import IPv4Address
from twisted.internet.error import ConnectionDone
from twisted.internet.interfaces import IHalfCloseableProtocol
from twisted.internet.testing import StringTransport
from twisted.python.failure import Failure

from cluster.gateway.server.connection import STALL_LOOKS, STALLED_S
from cluster.gateway.server.site import BoundedSite

STALLING = [STALLED_S / STALL_LOOKS] * STALL_LOOKS
"""Clock steps, one for each check, after which a client that takes nothing is disconnected."""


class Transport(StringTransport):
    """A transport in memory that also records an abort, and counts as closing from then on."""

    error = 0
    taken = 0

    def getHandle(self) -> Transport:
        """Return the socket, which is asked for its error and for the bytes that the client has taken."""
        return self

    def getsockopt(self, level: int, _option: int, size: int = 0) -> int | bytes:
        """Return the number of bytes that the client has taken, or the socket's error."""
        if level == socket.IPPROTO_TCP:
            return self.taken.to_bytes(8, sys.byteorder).rjust(size, b"\0")
        return self.error

    def abortConnection(self) -> None:
        """Record that the connection was aborted."""
        self.aborting = True
        self.disconnecting = True


class Connection:
    """One client's connection to a site."""

    def __init__(
        self, site: BoundedSite, transport: Transport | None = None, address: IPv4Address | None = None
    ) -> None:
        self.transport = transport or Transport()
        self.transport.aborting = False
        self.protocol = site.buildProtocol(address)
        self.protocol.makeConnection(self.transport)

    def send(self, data: bytes) -> bytes:
        """Send bytes; return everything received so far."""
        self.protocol.dataReceived(data)
        return bytes(self.transport.value())

    def send_nothing(self) -> bytes:
        """Return everything received so far."""
        return bytes(self.transport.value())

    def close_sending(self) -> None:
        """Close the client's sending side."""
        IHalfCloseableProtocol(self.protocol).readConnectionLost()

    def gone(self) -> None:
        """Close the connection, as when the client is gone."""
        self.protocol.connectionLost(Failure(ConnectionDone()))
