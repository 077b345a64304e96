"""The node's UDP socket: encrypts and decrypts datagrams, and survives every error of the network."""

from __future__ import annotations

import errno
from collections import Counter
from collections.abc import Callable, Mapping

from twisted.internet.defer import Deferred, succeed
from twisted.internet.error import CannotListenError, MessageLengthError
from twisted.internet.interfaces import IListeningPort, IReactorTime, IReactorUDP
from twisted.internet.protocol import DatagramProtocol
from twisted.logger import Logger

from cluster.core.events import Address, DatagramArrived, IdClaimed
from cluster.errors import EnvironmentFault, LocalProtocolError, RemoteProtocolError
from cluster.ids import Boot, NodeId
from cluster.net.throttled_log import ThrottledLog
from cluster.net.udp.addresses import Addresses
from cluster.net.udp.flood_guard import FloodGuard
from cluster.timer import Timer
from cluster.wire.keyring import Keyring
from cluster.wire.messages import Datagram
from cluster.wire.sealing import DATAGRAM_MAX, ClaimedId, Opener, Sealer

PACKET_MAX = DATAGRAM_MAX + 1
"""Bytes read of a datagram: one more than the longest of ours, so that a longer one is noticed."""

REBIND_S = 0.2
"""Delay until the socket is bound again after the reactor closed it because a read failed."""

TrafficObserver = Callable[[str, NodeId, Datagram], None]
"""Called for every message: `"sent"` or `"received"`, the other node, the message."""

IsClaim = Callable[[NodeId, Boot, Address], bool]
"""Whether a datagram of this sender and boot, from this source, uses the id of a node elsewhere (G9)."""


class DatagramPort(DatagramProtocol):
    """Sends and receives sealed datagrams; an error of any kind is counted, never fatal.

    Attributes:
        sent, received: number of datagrams, by the message's type.
        dropped: number of datagrams that arrived and were refused, by the reason of `Opener.open`.
        failed: number of datagrams not sent, by the name of the errno, or `unresolved`, `too_large`.
    """

    noisy = False

    def __init__(
        self,
        reactor: IReactorTime,
        me: NodeId,
        ports: Mapping[NodeId, int],
        addresses: Addresses,
        sealer: Sealer,
        opener: Opener,
        guard: FloodGuard,
        feed: Callable[[DatagramArrived | IdClaimed], None],
        on_traffic: TrafficObserver | None = None,
        is_claim: IsClaim = lambda _sender, _boot, _source: False,
    ) -> None:
        """`ports` are the members' UDP ports; `feed` is the driver's, and `is_claim` the core's."""
        self.sent: Counter[str] = Counter()
        self.received: Counter[str] = Counter()
        self.dropped: Counter[str] = Counter()
        self.failed: Counter[str] = Counter()
        self._reactor = reactor
        self._me = me
        self._ports = dict(ports)
        self._joined_addresses: dict[NodeId, Address] = {}
        self._addresses = addresses
        self._sealer = sealer
        self._opener = opener
        self._guard = guard
        self._feed = feed
        self._on_traffic = on_traffic
        self._is_claim = is_claim
        self._logger = Logger(namespace="cluster.net.udp.socket")
        self._log = ThrottledLog(reactor, self._logger)
        self._bind_address: Address | None = None
        self._port: IListeningPort | None = None
        self._rebinding = Timer(reactor)

    def listen(self, interface: str, port: int) -> None:
        """Bind; `interface` is an IP address.

        Raises:
            EnvironmentFault: the port is taken, or the address is not this machine's.
        """
        self._bind_address = (interface, port)
        try:
            self._bind()
        except CannotListenError as error:
            self._bind_address = None
            raise EnvironmentFault(
                f"UDP port {port} of {interface} can't be used ({error.socketError}); "
                f"stop the program that has it, or correct `host` or `listen` in node.yml"
            ) from error

    def stop(self) -> Deferred[None]:
        """Close the socket."""
        self._bind_address = None
        self._addresses.stop()
        self._rebinding.cancel()
        port = self._port
        self._port = None
        return succeed(None) if port is None else port.stopListening() or succeed(None)

    def rekey(self, keyring: Keyring) -> None:
        """Accept this ring's keys, and send with its newest, from now on (X1)."""
        self._sealer.rekey(keyring)
        self._opener.rekey(keyring)

    def set_members(self, ports: Mapping[NodeId, int]) -> None:
        """Use the UDP ports of a reloaded `members`."""
        self._ports = dict(ports)
        self._opener.set_members(ports)

    def count_drops(self) -> Counter[str]:
        """Count refused datagrams by reason; `kernel`: dropped by the kernel, in a flood or a full buffer."""
        return self.dropped + Counter(kernel=self._guard.dropped)

    def send(self, to: NodeId, message: Datagram) -> None:
        """Encrypt and send a message; one to this node itself is ignored, and failures are never raised."""
        if to == self._me:
            return
        address = self._find_address(to)
        if address is None:
            self._count_failure("unresolved", to)
            return
        self.send_to_address(to, address, message)

    def send_to_address(self, to: NodeId, address: Address, message: Datagram) -> None:
        """Encrypt a message for node `to`, and send it to this address; failures are never raised."""
        if self.transport is None:
            self._count_failure("unbound", to)
            return
        try:
            datagram = self._sealer.seal(to, message)
        except LocalProtocolError:
            self.failed["too_large"] += 1
            self._logger.failure("a message to node {to} is not sent", to=to)
            return
        try:
            self.transport.write(datagram, address)
        except MessageLengthError:
            self._count_failure("EMSGSIZE", to)
        except OSError as error:
            self._count_failure(errno.errorcode.get(error.errno or 0, "unknown"), to)
        except Exception as error:  # an address that this socket can't use
            self._count_failure(type(error).__name__, to)
        else:
            self.sent[type(message).__name__] += 1
            self._report_traffic("sent", to, message)

    def datagramReceived(self, datagram: bytes, addr: tuple[str, int]) -> None:
        """Decrypt and count a datagram, and pass its message to the core."""

        def is_claim(sender: NodeId, boot: Boot) -> bool:
            return addr != self._find_address(sender) and self._is_claim(sender, boot, addr)

        try:
            opened = self._opener.open(datagram, is_claim)
        except ClaimedId as claim:
            self.dropped[claim.reason] += 1
            self._guard.on_refused_datagram()
            self._feed(IdClaimed(claim.sender, addr))
            return
        except RemoteProtocolError as error:
            self.dropped[error.reason] += 1
            self._guard.on_refused_datagram()
            self._log.warning(
                f"dropped {error.reason}",
                "dropped a datagram from {host}:{port}: {reason}",
                host=addr[0],
                port=addr[1],
                reason=str(error),
            )
            return
        self._guard.on_authentic_datagram(opened.sender, addr)
        self._addresses.on_authentic_datagram(opened.sender, addr[0])
        if opened.sender not in self._ports:  # a worker that joined: keep its latest address
            self._joined_addresses[opened.sender] = addr
        self.received[type(opened.message).__name__] += 1
        self._report_traffic("received", opened.sender, opened.message)
        self._feed(DatagramArrived(opened.sender, opened.boot, opened.sequence, opened.message, addr))

    def _find_address(self, node: NodeId) -> Address | None:
        """Return a member's configured address, or the one that another node last sent from."""
        if node not in self._ports:
            return self._joined_addresses.get(node)
        host = self._addresses.get(node)
        return None if host is None else (host, self._ports[node])

    def stopProtocol(self) -> None:
        """Bind the socket again if the reactor closed it because a read failed."""
        self._guard.set_socket(None)
        if self._bind_address is None:
            return
        self._port = None
        self.failed["port_lost"] += 1
        self._log.warning("port lost", "the UDP socket failed: opening it again")
        self._rebinding.set(REBIND_S, self._rebind)

    def _rebind(self) -> None:
        try:
            self._bind()
        except Exception as error:  # whatever it is, the next try may work
            self._log.warning("rebind", "the UDP socket can't be opened: {reason}", reason=str(error))
            self._rebinding.set(REBIND_S, self._rebind)

    def _bind(self) -> None:
        if self._bind_address is None:
            return
        interface, port = self._bind_address
        udp = IReactorUDP(self._reactor)
        self._port = udp.listenUDP(port, self, interface=interface, maxPacketSize=PACKET_MAX)
        self._guard.set_socket(getattr(self._port, "socket", None))  # Twisted's own port has one

    def _count_failure(self, name: str, to: NodeId) -> None:
        self.failed[name] += 1
        self._log.warning(
            f"failed {name} {to}", "a datagram to node {to} was not sent: {name}", to=to, name=name
        )

    def _report_traffic(self, direction: str, peer: NodeId, message: Datagram) -> None:
        if self._on_traffic is None:
            return
        try:
            self._on_traffic(direction, peer, message)
        except Exception:  # a log must not stop the traffic
            self._logger.failure("the observer of traffic failed")
