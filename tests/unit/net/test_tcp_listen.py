"""A port is taken over only when it is the one that the configuration names."""

from __future__ import annotations

import os
import socket
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any

import attrs
import pytest

from twisted.internet.protocol import Factory, Protocol
from twisted.internet.selectreactor import SelectReactor
from twisted.protocols.wire import Echo

from cluster.errors import EnvironmentFault
from cluster.net.fd_limits import RESERVED
from cluster.net.tcp_listen import ACCEPTS_MAX, listen


@attrs.define
class Reactor:
    """A stand-in reactor that records the addresses of the ports that it is given."""

    asked: list[Any] = attrs.Factory(list)

    def adoptStreamPort(self, descriptor: int, family: int, factory: Factory) -> object:
        del factory
        with socket.socket(fileno=os.dup(descriptor)) as port:
            self.asked.append(port.getsockname())
        assert family == socket.AF_INET
        return object()


@pytest.fixture
def inherited() -> Iterator[socket.socket]:
    with socket.socket() as port:
        port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port.bind(("127.0.0.1", 0))
        port.listen()
        yield port


def test_the_kept_port_is_taken_over_and_its_descriptor_closed(inherited: socket.socket) -> None:
    reactor = Reactor()
    host, port = inherited.getsockname()
    descriptor = os.dup(inherited.fileno())
    assert listen(reactor, host, port, Factory(), descriptor)[1]
    assert reactor.asked == [(host, port)]
    with pytest.raises(OSError, match="Bad file descriptor"):
        os.fstat(descriptor)


def test_a_new_socket_is_bound_if_the_kept_one_has_another_address(inherited: socket.socket) -> None:
    reactor = Reactor()
    assert not listen(reactor, "127.0.0.1", 0, Factory(), os.dup(inherited.fileno()))[1]
    ((host, port),) = reactor.asked
    assert host == "127.0.0.1"
    assert port != 0


@pytest.mark.skipif(sys.platform != "linux", reason="only systemd keeps a port")
def test_kept_port_of_another_address_stops_listening(inherited: socket.socket) -> None:
    """Otherwise a gateway could not change from one address to all, while systemd holds its port."""
    listen(Reactor(), "127.0.0.1", 0, Factory(), os.dup(inherited.fileno()))
    assert not inherited.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN)


def test_clients_that_wait_at_the_kept_port_of_another_address_are_served(inherited: socket.socket) -> None:
    reactor = SelectReactor()
    with socket.create_connection(inherited.getsockname(), timeout=5) as client:
        client.sendall(b"waited")
        listen(reactor, "127.0.0.1", 0, Factory.forProtocol(Echo), os.dup(inherited.fileno()))
        reactor.doIteration(5)  # reads
        reactor.doIteration(5)  # writes
        assert client.recv(100) == b"waited"
    reactor.disconnectAll()


def test_a_descriptor_that_is_not_a_socket_is_not_taken_over() -> None:
    read, write = os.pipe()
    os.close(write)
    assert not listen(Reactor(), "127.0.0.1", 0, Factory(), read)[1]


def test_clients_queue_at_a_stopped_port_while_a_copy_of_its_socket_is_open() -> None:
    """Twisted shuts down a port that it bound itself, and with it all copies: clients are then refused."""
    reactor = SelectReactor()
    listening, kept_already = listen(reactor, "127.0.0.1", 0, Factory(), None)
    assert not kept_already
    with socket.socket(fileno=os.dup(listening.fileno())) as held:
        listening.stopListening()
        reactor.runUntilCurrent()
        assert listening.fileno() == -1
        socket.create_connection(held.getsockname(), timeout=5).close()


def test_many_connections_are_accepted_in_small_batches() -> None:
    """Only a few clients are accepted in one turn, however many wait.

    A connection that is closed to make room for a new one keeps its descriptor until the turn ends.
    """
    made: list[object] = []

    class Counted(Factory):
        def buildProtocol(self, addr: object) -> Protocol:
            made.append(addr)
            return Protocol()

    reactor = SelectReactor()
    listening: Any
    listening, _ = listen(reactor, "127.0.0.1", 0, Counted(), None)
    address = listening.getHost()
    with ExitStack() as stack:
        for _ in range(5 * ACCEPTS_MAX):
            stack.enter_context(socket.create_connection((address.host, address.port), timeout=5))
        for turn in range(1, 6):
            listening.doRead()
            assert len(made) == turn * ACCEPTS_MAX
    reactor.disconnectAll()
    assert ACCEPTS_MAX < RESERVED // 2


def test_a_port_in_use_is_reported_in_one_line(inherited: socket.socket) -> None:
    host, port = inherited.getsockname()
    with pytest.raises(EnvironmentFault, match=rf"TCP port {port} of 127.0.0.1 can't be used"):
        listen(Reactor(), host, port, Factory(), None)
