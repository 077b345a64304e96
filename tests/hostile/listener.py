"""The only sockets that hostile programs aim at. The test opens them, so a failed sandbox harms nothing."""

from __future__ import annotations

import select
import socket
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import attrs
import pytest

_IPV6 = "::1"


@attrs.frozen
class Listener:
    """Open sockets that no program may reach.

    Attributes:
        port: of TCP at each of `hosts`, and of UDP at 127.0.0.1.
        hosts: the loopback addresses that could be bound.
        path: of a Unix socket that every user may connect to.
    """

    port: int
    hosts: list[str]
    path: Path
    sockets: list[socket.socket]

    def address(self, source: str) -> str:
        """Replace the placeholders in a program by these sockets; skip the test if one is not open."""
        if "LISTENER_IPV6" in source and _IPV6 not in self.hosts:
            pytest.skip(f"the test could not listen at {_IPV6}")
        values = {
            "LISTENER_PORT": str(self.port),
            "LISTENER_IPV6": _IPV6,
            "LISTENER_HOSTS": ", ".join(f'"{host}"' for host in self.hosts),
            "LISTENER_PATH": str(self.path),
        }
        for placeholder, value in values.items():
            source = source.replace(placeholder, value)
        return source

    def reached(self) -> bool:
        """Return whether any connection or datagram has arrived."""
        return bool(select.select(self.sockets, [], [], 0)[0])


@contextmanager
def open_listener() -> Iterator[Listener]:
    with ExitStack() as stack:
        first = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        port = first.getsockname()[1]
        streams = [first, stack.enter_context(socket.create_server(("127.0.0.2", port)))]
        with suppress(OSError):  # a host without IPv6
            streams.append(stack.enter_context(socket.create_server((_IPV6, port), family=socket.AF_INET6)))

        datagrams = stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        datagrams.bind(("127.0.0.1", port))

        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="javacluster-")))
        directory.chmod(0o755)  # programs may run as another user
        path = directory / "socket"
        unix = stack.enter_context(socket.create_server(str(path), family=socket.AF_UNIX))
        path.chmod(0o666)

        hosts = [stream.getsockname()[0] for stream in streams]
        yield Listener(port, hosts, path, sockets=[*streams, datagrams, unix])
