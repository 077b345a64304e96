"""The HTTP client of callbacks: no cookies, no redirects, and only addresses that the policy admits.

A host's name is resolved here, and connections go to the very addresses that were checked, so that the name
can't resolve to another address in between.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from io import BytesIO
from typing import Any, cast

import attrs

from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.endpoints import HostnameEndpoint, wrapClientTLS
from twisted.internet.error import ConnectError
from twisted.internet.interfaces import (
    IAddress,
    IHostResolution,
    IProtocol,
    IProtocolFactory,
    IReactorPluggableNameResolver,
    IResolutionReceiver,
    IStreamClientEndpoint,
)
from twisted.internet.protocol import Protocol
from twisted.internet.task import Cooperator
from twisted.web.client import URI, Agent, FileBodyProducer
from twisted.web.http_headers import Headers
from twisted.web.iweb import IAgentEndpointFactory, IResponse
from zope.interface import directlyProvides, implementer

from cluster.gateway.callbacks.allowed_urls import LISTS, Policy
from cluster.gateway.https_policy import HttpsPolicy


@attrs.frozen
class CallbackResponse:
    """A receiver's status, and the text of its `Retry-After` header."""

    status: int
    retry_after: str = ""


Send = Callable[[str, str, bytes, Mapping[str, str]], Deferred[CallbackResponse]]
"""Sends a request, given its method, URL, body and headers."""


def make_sender(reactor: Any, allowed: Sequence[str]) -> Send:
    """Make a `Send` that connects only to addresses that the `Policy` of `allowed` admits."""
    agent = Agent.usingEndpointFactory(reactor, _Endpoints(reactor, Policy(allowed), HttpsPolicy(reactor)))
    steps = Cooperator(scheduler=lambda step: reactor.callLater(0.0, step))

    def send(method: str, url: str, body: bytes, headers: Mapping[str, str]) -> Deferred[CallbackResponse]:
        sent = Headers({name: [value] for name, value in headers.items()})
        response = maybeDeferred(
            agent.request, method.encode(), url.encode(), sent, FileBodyProducer(BytesIO(body), steps)
        )
        return response.addCallback(_read_head)

    return send


def _read_head(response: IResponse) -> CallbackResponse:
    """Close the connection without reading the body, which nothing needs."""
    nobody = Protocol()
    response.deliverBody(nobody)
    cast(Any, nobody.transport).loseConnection()
    retry_after = response.headers.getRawHeaders(b"Retry-After") or [b""]
    return CallbackResponse(response.code, retry_after[0].decode("latin-1"))


@implementer(IAgentEndpointFactory)
@attrs.frozen
class _Endpoints:
    """Makes the endpoints that the agent connects to."""

    _reactor: Any
    _policy: Policy
    _https: HttpsPolicy

    def endpointForURI(self, uri: URI) -> IStreamClientEndpoint:
        """Return an endpoint that checks the address before it connects."""
        host = uri.host.decode("ascii")
        endpoint = _ResolvingEndpoint(self._reactor, self._policy, host, uri.port)
        if uri.scheme == b"https":
            return wrapClientTLS(self._https.creatorForNetloc(uri.host, uri.port), endpoint)
        return endpoint


@implementer(IStreamClientEndpoint)
@attrs.frozen
class _ResolvingEndpoint:
    """Resolves a name, and tries its admitted addresses with a short delay between them (RFC 8305)."""

    _reactor: Any
    _policy: Policy
    _host: str
    _port: int

    def connect(self, protocolFactory: IProtocolFactory) -> Deferred[IProtocol]:
        """Connect; fails with ConnectError when no address is admitted."""
        receiver = _Receiver()
        self._reactor.nameResolver.resolveHostName(receiver, self._host, portNumber=self._port)

        def connect(addresses: list[Any]) -> Deferred[IProtocol]:
            admitted = [address for address in addresses if self._policy.admits(address.host)]
            if not admitted:
                raise ConnectError(string=f"{self._host} has no permitted address: {LISTS}")
            endpoint = HostnameEndpoint(_PinnedReactor(self._reactor, admitted), self._host, self._port)
            return endpoint.connect(protocolFactory)

        return receiver.done.addCallback(connect)


class _PinnedReactor:
    """A reactor that resolves every name to the same addresses; `HostnameEndpoint` takes no resolver."""

    def __init__(self, reactor: Any, addresses: Sequence[IAddress]) -> None:
        self._reactor = reactor
        self._addresses = addresses
        self.nameResolver = self
        directlyProvides(self, IReactorPluggableNameResolver)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._reactor, name)

    def resolveHostName(self, receiver: IResolutionReceiver, *_name: object, **_options: object) -> None:
        for address in self._addresses:
            receiver.addressResolved(address)
        receiver.resolutionComplete()


@implementer(IResolutionReceiver)
class _Receiver:
    """Collects the addresses of a name."""

    def __init__(self) -> None:
        self._addresses: list[IAddress] = []
        self.done: Deferred[Any] = Deferred()

    def resolutionBegan(self, resolutionInProgress: IHostResolution) -> None:
        """Do nothing, as no address is known yet."""

    def addressResolved(self, address: IAddress) -> None:
        self._addresses.append(address)

    def resolutionComplete(self) -> None:
        if not self.done.called:
            self.done.callback(self._addresses)
