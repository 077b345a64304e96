"""Listening TCP ports, taken over from the service manager or bound here.

A port of the service manager outlives the process: clients that connect while a gateway is restarted wait in
the socket's queue and are not refused.
"""

from __future__ import annotations

import os
import socket
from contextlib import suppress
from typing import Any, cast

from twisted.internet import tcp
from twisted.internet.interfaces import IListeningPort, IProtocolFactory

from cluster.errors import EnvironmentFault

ACCEPTS_MAX = 32
"""Maximum number of connections that a port accepts in one turn of the event loop.

A connection that is evicted for a new one keeps its descriptor until the next turn. So this many
connections may exist beyond every limit, so the number is far below `fd_limits.RESERVED`. Twisted by
itself accepts ever more connections at once while more are waiting; a process that has no descriptor left
accepts the next client only to reset it.
"""
BACKLOG = 4096
"""Clients that may wait in the port's queue while a gateway is restarted, or while a class connects."""


def listen(
    reactor: Any,
    host: str,
    port: int,
    factory: IProtocolFactory,
    kept_fd: int | None,
) -> tuple[IListeningPort, bool]:
    """Serve on `host` and `port`, on the socket `kept_fd` if that already listens there; close `kept_fd`.

    Returns:
        the port, and whether it uses the socket `kept_fd`.

    Raises:
        EnvironmentFault: the port can't be bound.
    """
    if kept_fd is not None:
        try:
            if (family := _find_family(kept_fd, host, port)) is not None:
                os.set_blocking(kept_fd, False)
                # The reactor duplicates the descriptor, so `kept_fd` is closed below all the same.
                return _pace_clients(reactor.adoptStreamPort(kept_fd, family, factory)), True
            _adopt_waiting_clients(reactor, kept_fd, factory)
            _stop_listening(kept_fd)
        finally:
            os.close(kept_fd)
    try:
        bound = _bind(host, port)
    except OSError as error:
        raise EnvironmentFault(
            f"TCP port {port} of {host} can't be used ({error.strerror or error}); "
            f"stop the program that has it, or correct `host` or `listen` in node.yml"
        ) from error
    with bound:
        return _pace_clients(reactor.adoptStreamPort(bound.fileno(), bound.family, factory)), False


def limit_accepts(port: IListeningPort) -> IListeningPort:
    """Make a Twisted TCP port accept at most `ACCEPTS_MAX` connections at once; return the port."""
    if isinstance(port, tcp.Port):
        tcp_port: Any = port
        accept = tcp_port.doRead

        def accept_batch() -> None:
            tcp_port.numberAccepts = min(tcp_port.numberAccepts, ACCEPTS_MAX)
            accept()

        tcp_port.doRead = accept_batch
    return port


def _pace_clients(port: IListeningPort) -> IListeningPort:
    """Let the port take turns with its connections (`net.reactor`), so new handshakes don't starve those."""
    if isinstance(port, tcp.Port):
        cast(Any, port).is_bulk = True
    return limit_accepts(port)


def _bind(host: str, port: int) -> socket.socket:
    """Bind a socket and listen on it.

    `listenTCP` is not used: when Twisted stops, it shuts down the sockets that it bound itself, and with them
    all of their copies.
    """
    bound = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    try:
        bound.setblocking(False)
        bound.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        bound.bind((host, port))
        bound.listen(BACKLOG)
    except OSError:
        bound.close()
        raise
    return bound


def _adopt_waiting_clients(reactor: Any, descriptor: int, factory: IProtocolFactory) -> None:
    """Serve the clients in the queue of a socket that is given up; its shutdown would reset them."""
    with suppress(OSError), socket.socket(fileno=os.dup(descriptor)) as kept_socket:
        kept_socket.setblocking(False)
        for _ in range(BACKLOG):
            client, _address = kept_socket.accept()  # raises once the queue is empty
            with client, suppress(OSError):  # the client may have left
                client.setblocking(False)
                reactor.adoptStreamConnection(client.fileno(), client.family, factory)


def _stop_listening(descriptor: int) -> None:
    """Free the port of a socket of which systemd has a copy; it would block a bind to all addresses."""
    with suppress(OSError), socket.fromfd(descriptor, socket.AF_INET, socket.SOCK_STREAM) as kept_socket:
        kept_socket.shutdown(socket.SHUT_RDWR)


def _find_family(descriptor: int, host: str, port: int) -> socket.AddressFamily | None:
    """Return the address family of a TCP socket bound to exactly this address; None for any other."""
    try:
        kept_socket = socket.socket(fileno=os.dup(descriptor))
    except OSError:
        return None
    with kept_socket:
        if kept_socket.type != socket.SOCK_STREAM or kept_socket.family not in {
            socket.AF_INET,
            socket.AF_INET6,
        }:
            return None
        return kept_socket.family if kept_socket.getsockname()[:2] == (host, port) else None
