"""A flood of junk is refused by the kernel, and members are heard through it (X1, X3)."""

from __future__ import annotations

import socket
from collections.abc import Iterator

import pytest

from twisted.internet.task import Clock

from cluster.ids import Boot, NodeId
from cluster.net.udp import bpf as packet_filter
from cluster.net.udp.flood_guard import FILTER_S, FLOOD_THRESHOLD, WINDOW_S, FloodGuard
from cluster.wire.keyring import Keyring
from cluster.wire.messages import Resign
from cluster.wire.sealing import DATAGRAM_MAX, HEADER, TAG_BYTES, Sealer

ME = NodeId(1)
WAIT_S = 10.0
MANY = 40 * packet_filter.SAMPLE
"""Number of strangers' datagrams of which some pass the filter, in all but one of e^40 runs."""

sealer = Sealer(Keyring({1: bytes(32)}), "c", NodeId(2), Boot(7))


class Loopback:
    """Our socket, whose filter knows one source, and the sockets of a member and a stranger to send from."""

    def __init__(self, host: str) -> None:
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self.ours, self.member, self.stranger = (socket.socket(family, socket.SOCK_DGRAM) for _ in range(3))
        for sock in (self.ours, self.member, self.stranger):
            sock.bind((host, 0))
        self.ours.settimeout(WAIT_S)
        self.where = self.ours.getsockname()
        self.source: tuple[str, int] = self.member.getsockname()[:2]

    def attach(self, cluster: str = "c", me: NodeId = ME) -> None:
        made = packet_filter.build_program(self.ours.family, cluster, me, [self.source])
        packet_filter.attach(self.ours, made)

    def passes(self, sock: socket.socket, *datagrams: bytes) -> int:
        """Return how many of these the kernel delivers; after each, a datagram that surely passes is sent."""
        end = sealer.seal(ME, Resign(0))
        found = 0
        for data in datagrams:  # one after another: they must not fill the buffer
            sock.sendto(data, self.where)
            self.member.sendto(end, self.where)
            while self.ours.recv(DATAGRAM_MAX + 1) != end:
                found += 1
        return found

    def close(self) -> None:
        for sock in (self.ours, self.member, self.stranger):
            sock.close()


@pytest.fixture(params=["127.0.0.1", "::1"])
def loopback(request: pytest.FixtureRequest) -> Iterator[Loopback]:
    made = Loopback(request.param)
    yield made
    made.close()


def test_a_foreign_header_is_dropped_from_any_source(loopback: Loopback) -> None:
    loopback.attach()
    good = sealer.seal(ME, Resign(1))
    junk = [
        b"",
        b"x" * 100,
        good[: HEADER.size + TAG_BYTES - 1],
        good + bytes(DATAGRAM_MAX),
        b"JC" + good[2:],
        good[:2] + b"\xff" + good[3:],
        Sealer(Keyring({1: bytes(32)}), "another", NodeId(2), Boot(7)).seal(ME, Resign(1)),
        sealer.seal(NodeId(3), Resign(1)),
    ]
    before = packet_filter.count_kernel_drops(loopback.ours)
    assert loopback.passes(loopback.member, *junk) == 0
    assert packet_filter.count_kernel_drops(loopback.ours) - before == len(junk)
    assert loopback.passes(loopback.member, good) == 1


def test_filter_passes_all_known_sources_and_samples_unknown_ones(loopback: Loopback) -> None:
    loopback.attach()
    assert loopback.passes(loopback.member, *[sealer.seal(ME, Resign(1))] * 50) == 50
    assert 0 < loopback.passes(loopback.stranger, *[sealer.seal(ME, Resign(1))] * MANY) < MANY / 4


def test_a_source_of_another_address_family_is_ignored(loopback: Loopback) -> None:
    other = ("127.0.0.1", 1) if loopback.ours.family == socket.AF_INET6 else ("::1", 1)
    with_it = packet_filter.build_program(loopback.ours.family, "c", ME, [other, loopback.source])
    assert with_it == packet_filter.build_program(loopback.ours.family, "c", ME, [loopback.source])


def test_the_kernel_accepts_the_largest_program(loopback: Loopback) -> None:
    host = loopback.source[0]
    sources = [(host, port) for port in range(1, packet_filter.SOURCES_MAX + 100)]
    packet_filter.attach(loopback.ours, packet_filter.build_program(loopback.ours.family, "c", ME, sources))


def test_without_a_filter_everything_passes_again(loopback: Loopback) -> None:
    loopback.attach()
    packet_filter.detach(loopback.ours)
    packet_filter.detach(loopback.ours)
    assert loopback.passes(loopback.stranger, b"x") == 1


class TestGuard:
    """When the kernel is given the filter, and for how long."""

    @pytest.fixture(autouse=True)
    def _world(self, loopback: Loopback) -> None:
        self.loopback = loopback
        self.clock = Clock()
        self.guard = FloodGuard(self.clock, "c", ME, lambda: [loopback.source])
        self.guard.set_socket(loopback.ours)

    def refuse(self, times: int) -> None:
        for _ in range(times):
            self.guard.on_refused_datagram()

    def test_some_junk_is_no_flood(self) -> None:
        for _ in range(5):
            self.refuse(FLOOD_THRESHOLD - 1)
            self.clock.advance(WINDOW_S)
        assert not self.guard.filtering
        assert self.loopback.passes(self.loopback.stranger, b"x") == 1

    def test_a_flood_is_dropped_and_members_datagrams_pass(self) -> None:
        self.refuse(FLOOD_THRESHOLD)
        assert self.guard.filtering
        assert self.loopback.passes(self.loopback.stranger, b"x") == 0
        assert self.loopback.passes(self.loopback.member, sealer.seal(ME, Resign(1))) == 1

    def test_the_new_source_of_an_authentic_datagram_passes_the_filter(self) -> None:
        self.refuse(FLOOD_THRESHOLD)
        self.guard.on_authentic_datagram(NodeId(50), self.loopback.stranger.getsockname()[:2])
        assert self.loopback.passes(self.loopback.stranger, *[sealer.seal(ME, Resign(1))] * 50) == 50

    def test_the_filter_is_removed_only_when_the_flood_is_over(self) -> None:
        self.refuse(FLOOD_THRESHOLD)
        junk = [b"x"] * int(FLOOD_THRESHOLD * FILTER_S)
        assert self.loopback.passes(self.loopback.stranger, *junk) == 0
        self.clock.advance(FILTER_S)
        assert self.loopback.passes(self.loopback.stranger, b"x") == 0
        self.clock.advance(FILTER_S)
        assert self.loopback.passes(self.loopback.stranger, b"x") == 1

    def test_filtering_ends_with_the_socket(self) -> None:
        self.refuse(FLOOD_THRESHOLD)
        self.guard.set_socket(None)
        assert not self.guard.filtering
        assert self.guard.dropped == 0
        self.clock.advance(2 * FILTER_S)
        assert self.clock.getDelayedCalls() == []
