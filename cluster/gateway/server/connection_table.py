"""Table of the open HTTP connections: which are idle, which to close for a new one, when all are gone."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.core.shared.quota import Quota

if TYPE_CHECKING:
    from cluster.gateway.server.connection import HttpConnection

LEAVING_S = 1.0
"""Once the port is closed: how long a connection that is open may still begin a request."""
FLUSH_S = 2.0
"""How long clients have at shutdown to take the last of their responses."""


class ConnectionTable:
    """The open connections of a server, never more than `most`.

    Attributes:
        evicted: connections closed so far to admit new ones.
        leaving: no connection serves another request after the present or the next one.
    """

    def __init__(self, most: int, reactor: IReactorTime) -> None:
        self._most = most
        self._reactor = reactor
        self.evicted = 0
        self.leaving = False
        self._open: dict[HttpConnection, None] = {}
        self._idle: dict[HttpConnection, None] = {}
        """Connections that wait for no response, the longest idle first."""
        self._from = Quota(most)
        """Number of connections, by the address that they come from."""
        self._awaited: list[tuple[Mapping[HttpConnection, None], Deferred[None]]] = []
        """At shutdown: connections that must be gone, and the Deferred that fires when they are."""

    def __len__(self) -> int:
        return len(self._open)

    @property
    def busy_count(self) -> int:
        """Connections that wait for a response."""
        return len(self._open) - len(self._idle)

    def joined(self, channel: HttpConnection) -> None:
        self._open[channel] = None
        self._idle[channel] = None
        self._from.take(channel.address)

    def left(self, channel: HttpConnection) -> None:
        if channel in self._open:
            del self._open[channel]
            self._from.release(channel.address)
        self.busy(channel)

    def busy(self, channel: HttpConnection) -> None:
        """Mark a connection as not idle: it has sent a request and waits for the response."""
        self._idle.pop(channel, None)
        for channels, fires in tuple(self._awaited):
            if not channels and not fires.called:
                fires.callback(None)

    def idle(self, channel: HttpConnection) -> None:
        """Mark a connection as idle: it has its response."""
        if channel in self._open and not self.leaving:
            self._idle[channel] = None

    def leave(self) -> Deferred[None]:
        """Begin the shutdown, after the port was closed: each open connection gets one more response at most.

        A client that connected in time, or that sends its next request on a connection which it could not
        know to be closing, is still served. The returned Deferred fires once no connection may send a request
        any more, after `LEAVING_S` at the latest.
        """
        self.leaving = True
        for channel in self._open:
            channel.last()
        return self._emptied(self._idle, LEAVING_S)

    def flush(self) -> Deferred[None]:
        """Close each connection once its client has taken its response; every response is written already.

        The returned Deferred fires when all are closed, or `FLUSH_S` has passed.
        """
        for channel in list(self._open):
            channel.loseConnection()
        return self._emptied(self._open, FLUSH_S)

    def _emptied(self, channels: Mapping[HttpConnection, None], at_latest_s: float) -> Deferred[None]:
        """Return a Deferred that fires when none of the connections is left, or the time has passed."""
        fires: Deferred[None] = Deferred()
        if channels:
            late = self._reactor.callLater(at_latest_s, fires.callback, None)
            fires.addBoth(lambda _: late.cancel() if late.active() else None)
            self._awaited.append((channels, fires))
        else:
            fires.callback(None)
        return fires

    def evict_idle(self, address: str) -> bool:
        """Free capacity for a connection from this address: close the one that has been idle for longest.

        So connections that are held open, or whose requests arrive slowly, keep no client out. When every
        connection waits for a response, the oldest one of the address that has most is closed, if this
        address has clearly fewer; otherwise there is no capacity.
        """
        if len(self) < self._most:
            return True
        oldest = next(iter(self._idle), None) or self._to_evict_for(address)
        if oldest is None:
            return False
        self.left(oldest)
        self.evicted += 1
        oldest.disconnect()
        return True

    def _to_evict_for(self, address: str) -> HttpConnection | None:
        if max(self._from.holders.values()) <= self._from.get_held(address) + 1:
            return None  # the two addresses would only close each other's connections in turn
        going = self._from.evict_for(address, 1, ((one, one.address, 1) for one in self._open))
        return None if going is None else next(iter(going))
