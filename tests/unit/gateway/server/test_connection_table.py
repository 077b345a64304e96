"""The open HTTP connections: which gives way to a new one, and how they end at shutdown."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.address import IPv4Address
from twisted.internet.task import Clock

from cluster.gateway.server.connection_table import FLUSH_S, LEAVING_S
from cluster.gateway.server.site import BoundedSite
from tests.support.gateway.fake_gateway import Gateway, returned
from tests.support.gateway.http_connection import Connection

HEAD = b"POST /compileandrun HTTP/1.1\r\nHost: g\r\nContent-Type: text/x-java-source\r\n"


Connect = Callable[[], Connection]


def test_connections_that_are_held_open_keep_nobody_out(connect: Connect, site: BoundedSite) -> None:
    """The connection that has been idle for longest is closed; one that waits for a response stays."""
    silent, owed, trickling = connect(), connect(), connect()
    owed.send(HEAD + b"Content-Length: 10\r\n\r\nclass A {}")
    trickling.send(b"POST / HT")
    assert connect().send(b"GET /livez HTTP/1.1\r\nHost: g\r\n\r\n").endswith(b"alive\n")
    assert (silent.transport.aborting, trickling.transport.aborting) == (True, False)
    connect()
    assert trickling.transport.aborting
    assert not owed.transport.aborting
    assert (site.connections, site.table.evicted) == (3, 2)
    silent.gone()
    assert site.connections == 3


def test_connections_are_bounded(connect: Connect, site: BoundedSite, gateway: Gateway) -> None:
    """While every connection waits for a response, a new one gets 503."""
    open_ones = [connect() for _ in range(3)]
    for one in open_ones:
        one.send(HEAD + b"Content-Length: 10\r\n\r\nclass A {}")
    one_too_many = connect()
    answer = bytes(one_too_many.transport.value())
    assert answer.startswith(b"HTTP/1.1 503 ")
    assert b"Cached-Response: false" in answer
    head, _, body = answer.partition(b"\r\n\r\n")
    assert b"Content-Length: %d" % len(body) in head
    assert gateway.observer.responses == [("other", 503)]
    open_ones[0].gone()
    assert site.connections == 2
    assert connect().transport.value() == b""


def test_an_address_that_has_most_connections_gives_way(site: BoundedSite, gateway: Gateway) -> None:
    """Even connections that wait for responses are closed, but only for an address with clearly fewer."""
    first, second = (IPv4Address("TCP", f"192.0.2.{number}", 1) for number in (1, 2))
    greedy = [Connection(site, address=first) for _ in range(3)]
    for one in greedy:
        one.send(HEAD + b"Content-Length: 10\r\n\r\nclass A {}")
    assert Connection(site, address=first).send_nothing().startswith(b"HTTP/1.1 503 ")
    honest = Connection(site, address=second)
    assert [one.transport.aborting for one in greedy] == [True, False, False]
    honest.send(HEAD + b"Content-Length: 10\r\n\r\nclass A {}")
    assert Connection(site, address=second).send_nothing().startswith(b"HTTP/1.1 503 ")
    gateway.answer(returned(b"done"))
    assert honest.send_nothing().endswith(b"done")
    greedy[0].gone()
    assert (site.connections, site.table.evicted) == (3, 1)


def test_nothing_is_left_when_clients_are_gone(connect: Connect, clock: Clock, site: BoundedSite) -> None:
    heads = (
        b"",
        b"POST",
        HEAD + b"Content-Length: 9000\r\n\r\n",
        HEAD + b"Content-Length: 10\r\n\r\nclass A {}",
    )
    for head in heads:
        connection = connect()
        connection.send(head)
        connection.gone()
    assert (site.connections, site.body_bytes, clock.getDelayedCalls()) == (0, 0, [])


WHOLE = HEAD + b"Content-Length: 10\r\n\r\nclass A {}"


def test_a_client_that_is_connected_when_the_gateway_leaves_still_gets_a_response(
    connect: Connect, gateway: Gateway, site: BoundedSite
) -> None:
    """A connection that has served a request serves one more: its client can't know of the shutdown yet."""
    new, used, trickling = connect(), connect(), connect()
    used.send(WHOLE)
    gateway.answer(returned(b"before"))
    trickling.send(WHOLE[:-5])
    asked = site.table.leave()
    assert not asked.called
    for connection, rest in ((new, WHOLE), (used, WHOLE), (trickling, WHOLE[-5:])):
        assert not connection.transport.disconnecting
        before = len(connection.send_nothing())
        connection.send(rest)
        gateway.answer(returned(b"after"))
        answer = connection.send_nothing()[before:]
        assert answer.startswith(b"HTTP/1.1 200 ")
        assert b"Connection: close\r\n" in answer
        assert connection.transport.disconnecting
    assert asked.called


def test_a_response_that_is_owed_says_that_it_is_the_last(
    connect: Connect, gateway: Gateway, site: BoundedSite
) -> None:
    connection = connect()
    connection.send(WHOLE)
    assert site.table.leave().called, "nobody else may ask"
    gateway.answer(returned(b"done"))
    assert b"Connection: close\r\n" in connection.send_nothing()
    assert connection.transport.disconnecting


def test_a_gateway_that_leaves_does_not_wait_for_a_client_that_asks_nothing(
    connect: Connect, site: BoundedSite, clock: Clock
) -> None:
    idle = connect()
    asked = site.table.leave()
    clock.advance(LEAVING_S)
    assert asked.called
    flushed = site.table.flush()
    assert idle.transport.disconnecting
    assert not flushed.called
    idle.gone()
    assert flushed.called


def test_a_client_that_does_not_take_its_response_holds_up_nothing(
    connect: Connect, site: BoundedSite, clock: Clock
) -> None:
    connect()
    flushed = site.table.flush()
    clock.advance(FLUSH_S)
    assert flushed.called


def test_a_gateway_without_clients_leaves_at_once(site: BoundedSite) -> None:
    assert site.table.leave().called
    assert site.table.flush().called
