"""The HTTP client for platforms."""

from twisted.internet.error import ConnectionDone
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure

from cluster.teaching.exercise_server.lti.http_client import RESPONSE_BYTES_MAX, create_fetch
from tests.support.deferreds import success_result_of


def exchange(response):
    reactor, transport = MemoryReactorClock(), StringTransport(lenient=True)
    result = create_fetch(reactor)("GET", "http://127.0.0.1:1/keys", {}, b"")
    protocol = reactor.tcpClients[0][2].buildProtocol(None)
    protocol.makeConnection(transport)
    protocol.dataReceived(response)
    state = transport.disconnecting
    protocol.connectionLost(Failure(ConnectionDone()))
    return success_result_of(result), len(reactor.tcpClients), state


def test_a_redirect_is_not_followed():
    response = b"HTTP/1.1 307 Moved\r\nLocation: http://127.0.0.1:2/\r\nContent-Length: 0\r\n\r\n"
    received, connections, _state = exchange(response)
    assert (received.status, received.phrase, received.body, connections) == (307, "Moved", b"", 1)
    assert received.headers["location"] == "http://127.0.0.1:2/"


def test_an_endless_body_is_cut_off():
    received, _connections, state = exchange(b"HTTP/1.1 200 OK\r\n\r\n" + bytes(2 * RESPONSE_BYTES_MAX))
    assert (len(received.body), state) == (RESPONSE_BYTES_MAX, True)
