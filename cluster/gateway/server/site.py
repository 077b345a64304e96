"""The HTTP server around a resource: every size, count and time bounded before a handler is reached.

A body above the limit is refused as soon as its length is known, or its chunks exceed it: the 413 is on its
way while the rest is still coming, and that rest is thrown away, not stored. The connection is then closed,
after a pause in which the client can read the answer: closing at once, with bytes unread, would reset it.
"""

# Overridden methods and attributes keep Twisted's spelling.
# mypy: allow-untyped-calls
# Twisted's base classes are not annotated.

from __future__ import annotations

from collections.abc import Callable
from http import HTTPStatus

from twisted.internet.interfaces import IAddress, IProtocol, IReactorTime
from twisted.internet.protocol import Protocol
from twisted.web.http import Request as PlainRequest
from twisted.web.resource import IResource
from twisted.web.server import Site

from cluster.config import GatewaySettings
from cluster.core.shared.quota import Quota
from cluster.gateway.auth.origins import Origins
from cluster.gateway.auth.proxies import Proxies
from cluster.gateway.auth.tokens import Caller, Header
from cluster.gateway.problems import Reply
from cluster.gateway.server.connection import OTHER, HttpConnection
from cluster.gateway.server.connection_table import ConnectionTable
from cluster.gateway.server.requests import from_address
from cluster.gateway.server.time_budget import TimeBudget

SPARE_BELOW = 0.25
"""Half of what one client may use (`Quota`), so that its waiting requests leave room for its others."""

_FULL_TEXT = b"too many connections are open here; try later (gateway.connections_max)\n"
_FULL = (
    b"HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\nCached-Response: false\r\n"
    b"Content-Type: text/plain; charset=utf-8\r\nContent-Length: %d\r\n" % len(_FULL_TEXT)
)

CountResponse = Callable[[str, int], None]


CheckEarly = Callable[[bytes, Header, str], Reply | Caller | None]
"""Takes a path as it was sent, the headers and the client's address.

Gives the response to a request whose body need not be read. If the body is to be read, gives its sender,
whose rate has counted it; None where no sender is asked for.
"""


RefuseBody = Callable[[bytes], Reply | None]
"""Takes a path as it was sent; gives the response to a body of more than `IGNORED_BODY_BYTES` there.

None: the path accepts bodies.
"""


class _Full(Protocol):
    """A connection above the limit: it gets a refusal, and is closed."""

    def __init__(self, refusal: bytes) -> None:
        self._refusal = refusal

    def connectionMade(self) -> None:
        assert self.transport is not None  # noqa: S101 (for the type checker: set before this call)
        self.transport.write(self._refusal)
        self.transport.loseConnection()


class BoundedSite(Site):
    """A `Site` that bounds its connections and the bytes of their bodies.

    There is no access log: the metrics count requests, and the core logs jobs.

    Attributes:
        table: the open connections.
        bodies: bytes of the bodies that are arriving or wait for their responses, by tenant or address.
        time_budget: the time that requests may take in each turn of the reactor.
        origins: the web pages that may call.
        proxies: those whose word about a client's address counts.
        tls_options: returns the TLS options for a new connection; None: the port has no HTTPS.
        log_reply: gets the route and each refusal that no endpoint has seen.
    """

    def __init__(
        self,
        resource: IResource,
        settings: GatewaySettings,
        reactor: IReactorTime,
        count_response: CountResponse = lambda _endpoint, _status: None,
        check_early: CheckEarly = lambda _path, _header, _address: None,
        refuse_body: RefuseBody = lambda _path: None,
        origins: Origins | None = None,
    ) -> None:
        """`origins` may be left out where no token is needed: then they are those of the settings."""
        super().__init__(
            resource, timeout=settings.idle_timeout_s, reactor=reactor, parsePOSTFormSubmission=False
        )
        self.settings = settings
        self.count_response = count_response
        self.check_early = check_early
        self.refuse_body = refuse_body
        self.origins = origins or Origins(
            settings.cors_origins, lambda: False, local_only=settings.local_only
        )
        self.proxies = Proxies(settings.trusted_proxies)
        self.time_budget = TimeBudget(reactor)
        self.table = ConnectionTable(settings.connections_max, reactor)
        self.bodies = Quota(settings.pending_bytes)
        self.tls_options: Callable[[], object] | None = None
        self.log_reply: Callable[[str, Reply], None] = lambda _route, _reply: None

    @property
    def body_bytes(self) -> int:
        return self.bodies.held

    @property
    def connections(self) -> int:
        return len(self.table)

    def has_spare_capacity(self) -> bool:
        """Whether requests hold less than `SPARE_BELOW` of the connections, and of the memory for bodies."""
        return (
            self.table.busy_count < self.settings.connections_max * SPARE_BELOW
            and self.body_bytes < self.settings.pending_bytes * SPARE_BELOW
        )

    def startFactory(self) -> None:
        """Open no access log."""

    def stopFactory(self) -> None:
        """Close no access log, as none is open."""

    def log(self, request: PlainRequest) -> None:
        """Write no access log."""

    def buildProtocol(self, addr: IAddress | None) -> IProtocol:  # type: ignore[override]
        """Accept a connection; if there are too many, close another one for it or refuse it."""
        address = from_address(addr)
        if not self.table.evict_idle(address):
            self.count_response(OTHER, HTTPStatus.SERVICE_UNAVAILABLE)
            self.log_reply(OTHER, Reply(HTTPStatus.SERVICE_UNAVAILABLE, _FULL_TEXT))
            refusal = b"%b%b\r\n%b" % (_FULL, self.origins.full_headers, _FULL_TEXT)
            return _Full(b"" if self.tls_options else refusal)  # a TLS client can't read plain text
        channel = HttpConnection(self, address)
        channel.timeOut = self.timeOut  # type: ignore[assignment]  # a float will do
        channel.callLater = self.reactor.callLater  # type: ignore[assignment,method-assign]  # as Site does
        return channel
