"""The kernel ends a half-open connection within seconds (W2)."""

from __future__ import annotations

import select
import socket
from collections.abc import Iterator

import pytest

from twisted.internet.protocol import Protocol
from twisted.internet.selectreactor import SelectReactor
from twisted.internet.tcp import Connection

from cluster.net.tls.connection import (
    KEEPALIVE_OPTIONS,
    SOCKET_BACKLOG_BYTES,
    enable_keepalive,
    limit_backlog,
)

TCP_REPAIR = 19
"""Not in Python's `socket`: closing a socket with this option sends nothing, as if the reset were lost."""

LONG_S = 60.0


@pytest.fixture
def pair() -> Iterator[tuple[socket.socket, socket.socket]]:
    """Two ends of a connection."""
    with socket.create_server(("127.0.0.1", 0)) as port, socket.create_connection(port.getsockname()) as one:
        other, _address = port.accept()
        with other:
            yield one, other


@pytest.mark.exhaustive
def test_w2_keepalive_detects_a_lost_peer_on_an_idle_connection(
    pair: tuple[socket.socket, socket.socket],
) -> None:
    one, other = pair
    enable_keepalive(Connection(one, Protocol(), SelectReactor()))
    try:
        other.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
    except PermissionError:
        pytest.skip("closing a socket without a word needs CAP_NET_ADMIN")
    other.close()
    assert select.select([one], [], [], LONG_S)[0], "the kernel should ask after two seconds"
    with pytest.raises(ConnectionResetError):
        one.recv(1)


def test_w2_keepalive_times_out_within_seconds(pair: tuple[socket.socket, socket.socket]) -> None:
    """Sent bytes that stay unacknowledged end the connection, too: TCP's default is a quarter of an hour."""
    one, _other = pair
    enable_keepalive(Connection(one, Protocol(), SelectReactor()))
    assert [one.getsockopt(level, option) for level, option, _ in KEEPALIVE_OPTIONS] == [
        value for *_, value in KEEPALIVE_OPTIONS
    ]
    assert one.getsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT) <= 10_000


def test_w19_the_socket_keeps_few_unsent_bytes_even_if_python_lacks_the_options_name(pair, monkeypatch):
    option = getattr(socket, "TCP_NOTSENT_LOWAT", 25)
    monkeypatch.delattr(socket, "TCP_NOTSENT_LOWAT", raising=False)
    sender, _receiver = pair
    limit_backlog(Connection(sender, Protocol(), SelectReactor()))
    assert sender.getsockopt(socket.IPPROTO_TCP, option) == SOCKET_BACKLOG_BYTES
