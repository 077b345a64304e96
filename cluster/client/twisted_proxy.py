"""A Twisted agent that obeys the proxy variables. Twisted itself has no CONNECT tunnel for HTTPS."""

from __future__ import annotations

from functools import cached_property
from pathlib import Path
from typing import Any

from twisted.internet.defer import Deferred
from twisted.internet.endpoints import HostnameEndpoint, connectProtocol, wrapClientTLS
from twisted.internet.error import ConnectError
from twisted.internet.protocol import Protocol, connectionDone
from twisted.internet.ssl import Certificate, optionsForClientTLS, trustRootFromCertificates
from twisted.python.failure import Failure
from twisted.web.client import URI, Agent, HTTPConnectionPool, ProxyAgent
from twisted.web.http_headers import Headers
from twisted.web.iweb import IAgent, IAgentEndpointFactory, IPolicyForHTTPS, IResponse
from zope.interface import implementer

from cluster.client.address import split_address
from cluster.client.calls import CONNECT_S
from cluster.client.proxy import Proxy, find_proxy
from cluster.client.trust import read_authorities

_HEAD_MAX = 64 * 1024


@implementer(IAgent, IAgentEndpointFactory, IPolicyForHTTPS)
class EnvironmentAgent:
    """Sends each request directly, or through the proxy that the environment sets for it."""

    def __init__(self, reactor: Any, pool: HTTPConnectionPool, ca_file: str | Path = "") -> None:
        self._ca_file = ca_file
        self._reactor = reactor
        self._pool = pool
        self._direct = Agent(reactor, self, connectTimeout=CONNECT_S, pool=pool)
        self._tunneled = Agent.usingEndpointFactory(reactor, self, pool)
        self._forwarders: dict[str, ProxyAgent] = {}  # reused, because the pool's key is their endpoint

    def request(
        self, method: bytes, uri: bytes, headers: Headers | None = None, bodyProducer: Any = None
    ) -> Deferred[IResponse]:
        proxy = find_proxy(uri.decode())
        agent = self._direct if proxy is None else self._tunneled
        if proxy is not None and uri.startswith(b"http:"):
            if proxy.url not in self._forwarders:
                self._forwarders[proxy.url] = ProxyAgent(self._endpoint(proxy), self._reactor, self._pool)
            agent = self._forwarders[proxy.url]
            headers = (headers or Headers()).copy()
            for name, value in proxy.headers.items():
                headers.addRawHeader(name, value)
        response: Deferred[IResponse] = agent.request(method, uri, headers, bodyProducer)
        return response

    def endpointForURI(self, uri: URI) -> Any:
        """Return an endpoint for a byte stream to the gateway: through a tunnel, if there is a proxy."""
        proxy = find_proxy(uri.toBytes().decode())
        host = uri.host.decode()
        endpoint: Any
        if proxy is None:
            endpoint = HostnameEndpoint(self._reactor, host, uri.port, CONNECT_S)
        else:
            endpoint = _Tunnel(self._reactor, self._endpoint(proxy), proxy.tunnel_request(host, uri.port))
        if uri.scheme == b"https":
            return wrapClientTLS(self.creatorForNetloc(uri.host, uri.port), endpoint)
        return endpoint

    def creatorForNetloc(self, hostname: bytes, port: int) -> Any:
        """Return the TLS options that verify a gateway."""
        return optionsForClientTLS(hostname.decode(), self._trust_root)

    @cached_property
    def _trust_root(self) -> Any:
        authorities = [Certificate.loadPEM(each.encode()) for each in read_authorities(self._ca_file)]
        return trustRootFromCertificates(authorities) if authorities else None

    def _endpoint(self, proxy: Proxy) -> Any:
        host, port = split_address(proxy.url)
        endpoint = HostnameEndpoint(self._reactor, host, port, CONNECT_S)
        return (
            wrapClientTLS(optionsForClientTLS(host), endpoint) if proxy.url.startswith("https:") else endpoint
        )


class _Tunnel(Protocol):
    """An endpoint for one connection: sends CONNECT, then passes all data to the factory's protocol."""

    transport: Any

    def __init__(self, reactor: Any, proxy: Any, request: bytes) -> None:
        self._reactor = reactor
        self._proxy = proxy
        self._request = request
        self._head = b""
        self._inner: Any = None
        self._established: Deferred[Any] = Deferred(lambda _: self.transport.abortConnection())

    def connect(self, factory: Any) -> Deferred[Any]:
        self._inner_factory = factory
        connected: Deferred[Any] = connectProtocol(self._proxy, self)
        return connected.addCallback(lambda _: self._established).addTimeout(CONNECT_S, self._reactor)

    def connectionMade(self) -> None:
        self.transport.write(self._request)

    def dataReceived(self, data: bytes) -> None:
        if self._inner is not None:
            self._inner.dataReceived(data)
            return
        self._head += data
        if self._head.split(maxsplit=2)[1:2] == [b"200"] and self._head.endswith(b"\r\n\r\n"):
            self._inner = self._inner_factory.buildProtocol(self.transport.getPeer())
            self._inner.makeConnection(self.transport)
            self._established.callback(self._inner)
        elif b"\r\n\r\n" in self._head or len(self._head) > _HEAD_MAX:
            self.transport.abortConnection()

    def connectionLost(self, reason: Failure = connectionDone) -> None:
        if self._inner is not None:
            self._inner.connectionLost(reason)
        elif not self._established.called:
            status = self._head.partition(b"\r\n")[0][:80].decode(errors="replace")
            self._established.errback(ConnectError(string=f"the proxy opened no tunnel: {status}"))
