"""An attacker with a cluster's secrets: a former member, or a node that never was one (X1, X2)."""

from __future__ import annotations

import contextlib
import socket
import ssl
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Self

from cluster.config import NodeConfig, load
from cluster.ids import Boot, NodeId, Role, voters_hash
from cluster.net.tls.identity import load_keyring
from cluster.version import PROTOCOL_VERSION
from cluster.wire.codec import encode_frame
from cluster.wire.features import FEATURES
from cluster.wire.framing import FrameDecoder, encode_length_prefix
from cluster.wire.keyring import Keyring
from cluster.wire.messages import Datagram, Frame, Hello
from cluster.wire.sealing import DATAGRAM_MAX, Sealer

HOST = "127.0.0.1"
AHEAD_S = 1000
"""Seconds added to the clock for a boot number above any of the real node's."""


class Outsider:
    """Sends messages as a node of a cluster, with the files of that node and from its UDP port."""

    def __init__(self, directory: Path, node: int, *, life: int = AHEAD_S) -> None:
        """Pretend to a boot whose number is the clock plus `life` seconds."""
        self.config: NodeConfig = load(directory / f"node-{node}" / "node.yml")
        self.keyring = load_keyring(Path(self.config.key_file))
        self.me = NodeId(node)
        self.boot = Boot(int(time.time()) + life)
        self.sealer = self.sealing()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

    def __enter__(self) -> Self:
        self.socket.bind((HOST, self.config.me.udp))
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def sealing(
        self,
        *,
        keyring: Keyring | None = None,
        me: int | None = None,
        boot: int | None = None,
        cluster: str = "",
    ) -> Sealer:
        """Make a sealer for this node, or for any other identity or key."""
        return Sealer(
            keyring or self.keyring,
            cluster or self.config.cluster,
            self.me if me is None else NodeId(me),
            self.boot if boot is None else Boot(boot),
        )

    def where(self, node: int) -> tuple[str, int]:
        """A node's UDP address."""
        return HOST, next(member.udp for member in self.config.members if member.id == node)

    def send(self, to: int, datagrams: Iterable[bytes]) -> None:
        """Send datagrams unchanged, slowly enough to be no flood."""
        for datagram in datagrams:
            self.socket.sendto(datagram, self.where(to))
            time.sleep(0.002)

    def say(self, to: int, *messages: Datagram) -> None:
        """Send messages that are sealed correctly."""
        self.send(to, [self.sealer.seal(NodeId(to), message) for message in messages])

    def overheard(self, count: int, seconds: float = 20.0) -> list[tuple[bytes, int]]:
        """Receive datagrams that other nodes send to this one; return each with its sender."""
        self.socket.settimeout(seconds)
        ports = {member.udp: member.id for member in self.config.members}
        found: list[tuple[bytes, int]] = []
        while len(found) < count:
            data, (_, port) = self.socket.recvfrom(DATAGRAM_MAX)
            if port in ports:
                found.append((data, ports[port]))
        return found

    @contextlib.contextmanager
    def channel(self, to: int) -> Iterator[ssl.SSLSocket]:
        """A work channel to a peer, with this node's certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(self.config.tls.authority)
        context.load_cert_chain(self.config.tls.certificate, self.config.tls.key)
        port = next(member.tcp for member in self.config.members if member.id == to)
        with (
            socket.create_connection((HOST, port), timeout=20) as plain,
            context.wrap_socket(plain) as secure,
        ):
            yield secure

    def receive_greetings(self, listener: socket.socket, seconds: float) -> list[bytes]:
        """Accept work channels for some time, and return the first bytes of each that sends any.

        A follower starts with HELLO. A gateway's link check (L9) sends nothing after the handshake.
        """
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.config.tls.certificate, self.config.tls.key)
        greetings = []
        deadline = time.monotonic() + seconds
        while (remaining := deadline - time.monotonic()) > 0:
            listener.settimeout(remaining)
            with contextlib.suppress(OSError), listener.accept()[0] as plain:
                plain.settimeout(seconds)
                with context.wrap_socket(plain, server_side=True) as secure:
                    greetings.append(secure.recv(65536))
        return [greeting for greeting in greetings if greeting]

    def hello(self, epoch: int, *, node: int | None = None, role: Role | None = None) -> Hello:
        """Make a channel's first message, for this node or any other."""
        return Hello(
            protocol=PROTOCOL_VERSION,
            cluster=self.config.cluster,
            node=self.me if node is None else node,
            boot=self.boot,
            role=role or self.config.me.role,
            epoch=epoch,
            voters=voters_hash(self.config.cluster, self.config.voters),
            timing=self.config.timing_digest(),
            slots=4,
            features=FEATURES,
        )


def talk(channel: ssl.SSLSocket, *frames: Frame, most: int = 1000) -> list[bytes]:
    """Send frames; return the bodies of the answers once there are `most`, or the other side closes."""
    decoder = FrameDecoder()
    bodies: list[bytes] = []
    with contextlib.suppress(ConnectionResetError, BrokenPipeError, ssl.SSLError):
        for frame in frames:
            body = encode_frame(frame)
            channel.sendall(encode_length_prefix(body) + body)
        while len(bodies) < most and (data := channel.recv(65536)):
            bodies += decoder.feed(data)
    return bodies
