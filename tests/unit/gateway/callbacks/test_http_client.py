"""The HTTP client of callbacks."""

from __future__ import annotations

from typing import Any

import attrs
import pytest

from twisted.internet.address import IPv4Address
from twisted.internet.error import ConnectError
from twisted.internet.interfaces import IHostnameResolver
from twisted.internet.protocol import Factory, Protocol
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure
from zope.interface import implementer

from cluster.gateway.callbacks.allowed_urls import Policy
from cluster.gateway.callbacks.http_client import CallbackResponse, _ResolvingEndpoint, make_sender
from tests.support.deferreds import failure_result_of, success_result_of
from tests.support.gateway.callbacks import ALLOWED, URL


@implementer(IHostnameResolver)
@attrs.define
class _Names:
    """Resolves every name to these addresses."""

    addresses: list[str]

    def resolveHostName(
        self,
        resolutionReceiver: Any,
        hostName: str,
        portNumber: int = 0,
        addressTypes: Any = None,
        transportSemantics: str = "TCP",
    ) -> Any:
        del hostName, addressTypes, transportSemantics
        for address in self.addresses:
            resolutionReceiver.addressResolved(IPv4Address("TCP", address, portNumber))
        resolutionReceiver.resolutionComplete()
        return resolutionReceiver


def test_a_connection_goes_to_the_address_that_was_looked_at() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["127.0.0.1", "10.1.0.5"])
    endpoint = _ResolvingEndpoint(reactor, Policy(ALLOWED), "grader.example.org", 80)
    endpoint.connect(Factory.forProtocol(Protocol))
    assert [(host, port) for host, port, *_rest in reactor.tcpClients] == [("10.1.0.5", 80)]


def test_without_such_an_address_there_is_no_connection() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["127.0.0.1", "203.0.113.9"])
    endpoint = _ResolvingEndpoint(reactor, Policy(ALLOWED), "grader.example.org", 80)
    failed = failure_result_of(endpoint.connect(Factory.forProtocol(Protocol)))
    assert failed.check(ConnectError)
    assert reactor.tcpClients == []


@pytest.mark.parametrize(
    ("answer", "status"),
    [
        (b"HTTP/1.1 204 No Content\r\n\r\n", 204),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", 200),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\nx", 200),
        (b"HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1/\r\nContent-Length: 0\r\n\r\n", 302),
        (b"HTTP/1.1 500 Oh\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n", 500),
    ],
)
def test_a_response_is_its_status_and_its_body_is_not_waited_for(answer: bytes, status: int) -> None:
    """Use the real HTTP client on a connection in memory; check its request and how it reads the response."""
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.5"])
    headers = {"Content-Type": "application/json"}
    told = make_sender(reactor, ALLOWED)("PUT", "http://grader.example.org/done?x=1", b"{}", headers)
    ((_host, _port, factory, *_rest),) = reactor.tcpClients
    connection = StringTransport()
    protocol: Any = factory.buildProtocol(IPv4Address("TCP", "10.1.0.5", 80))
    protocol.makeConnection(connection)
    reactor.pump([0.0] * 3)
    sent = connection.value()
    assert sent.startswith(b"PUT /done?x=1 HTTP/1.1\r\n")
    assert sent.endswith(b"\r\n\r\n{}")
    protocol.dataReceived(answer)
    assert success_result_of(told).status == status
    assert connection.disconnecting
    assert len(reactor.tcpClients) == 1
    assert reactor.getDelayedCalls() == []


def receive(reactor: MemoryReactorClock, response: bytes) -> bytes:
    """Accept the latest connection and respond; return the request."""
    host, port, factory, *_rest = reactor.tcpClients[-1]
    connection = StringTransport()
    protocol = factory.buildProtocol(IPv4Address("TCP", host, port))
    protocol.makeConnection(connection)
    reactor.pump([0.0] * 3)
    protocol.dataReceived(response)
    return connection.value()


def test_no_cookie_is_sent_back() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.5"])
    send = make_sender(reactor, ALLOWED)
    for _tenant in range(2):
        status = send("PUT", URL, b"{}", {})
        sent = receive(reactor, b"HTTP/1.1 200 OK\r\nSet-Cookie: session=ann\r\nContent-Length: 0\r\n\r\n")
        assert (success_result_of(status).status, b"cookie" in sent.lower()) == (200, False)


def test_each_admitted_address_is_tried() -> None:
    """The first refuses, the second is not admitted, the third never responds."""
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.1", "127.0.0.1", "10.1.0.3", "10.1.0.4"])
    status = make_sender(reactor, ALLOWED)("PUT", URL, b"{}", {})
    reactor.tcpClients[0][2].clientConnectionFailed(None, Failure(ConnectError()))
    reactor.pump([0.3] * 3)
    receive(reactor, b"HTTP/1.1 204 No Content\r\n\r\n")
    assert success_result_of(status).status == 204
    assert [host for host, *_rest in reactor.tcpClients] == ["10.1.0.1", "10.1.0.3", "10.1.0.4"]


def test_the_http_client_sends_the_method_and_returns_retry_after() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.5"])
    response = make_sender(reactor, ALLOWED)("POST", URL, b"{}", {})
    sent = receive(reactor, b"HTTP/1.1 429 Slow\r\nretry-after: 120\r\nContent-Length: 0\r\n\r\n")
    assert sent.startswith(b"POST /done HTTP/1.1\r\n")
    assert success_result_of(response) == CallbackResponse(429, "120")
