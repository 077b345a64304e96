"""Keeps a flood of invalid datagrams from taking the time that heartbeats need (X1, X3).

Refusing a datagram costs a node some tens of microseconds, and meanwhile its socket's buffer overflows:
50,000 a second would lead to elections. Past `FLOOD_THRESHOLD` refusals a second the kernel is given a
filter program. The filter drops datagrams without our header. Of those from sources that are neither
configured nor known from an authentic datagram it keeps only a sample, so that a node that joins or has moved
still gets in. When the flood is over, the filter is removed.
"""

from __future__ import annotations

import socket
from collections import OrderedDict
from collections.abc import Callable, Iterable

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cluster.ids import NodeId
from cluster.net.udp import bpf as packet_filter
from cluster.net.udp.bpf import SOURCES_MAX
from cluster.timer import Timer

FLOOD_THRESHOLD = 1000
"""Refused datagrams in `WINDOW_S` that make a flood; a misconfigured cluster nearby causes some hundred."""

WINDOW_S = 1.0

FILTER_S = 10.0
"""How long the filter stays. It is renewed if it has dropped `FLOOD_THRESHOLD` datagrams a second."""


class FloodGuard:
    """Counts refused datagrams, and has the kernel filter them while there are too many.

    Attributes:
        filtering: whether the kernel filters now.
    """

    def __init__(
        self,
        reactor: IReactorTime,
        cluster: str,
        me: NodeId,
        list_configured: Callable[[], Iterable[tuple[str, int]]] = tuple,
    ) -> None:
        """`list_configured` returns the members' addresses; nothing is guarded before `set_socket`."""
        self.filtering = False
        self._reactor = reactor
        self._cluster = cluster
        self._me = me
        self._list_configured = list_configured
        self._sock: socket.socket | None = None
        self._sources: OrderedDict[NodeId, tuple[str, int]] = OrderedDict()
        self._window_ends = 0.0
        self._refusals = 0
        self._drops_at_review = 0
        self._review_timer = Timer(reactor)
        self._log = Logger(namespace="cluster.net.udp.flood_guard")

    def set_socket(self, sock: socket.socket | None) -> None:
        """Guard this socket from now on, which has no filter yet; None if there is no socket."""
        self._sock = sock
        self.filtering = False
        self._review_timer.cancel()

    @property
    def dropped(self) -> int:
        """Number of datagrams that the kernel dropped, by filter or because we read them too slowly."""
        return 0 if self._sock is None else packet_filter.count_kernel_drops(self._sock)

    def on_authentic_datagram(self, sender: NodeId, source: tuple[str, int]) -> None:
        """Note the source of an authentic datagram, so that the filter lets it pass."""
        if self._sources.get(sender) == source:
            return
        self._sources[sender] = source
        self._sources.move_to_end(sender)
        if len(self._sources) > SOURCES_MAX:
            self._sources.popitem(last=False)
        if self.filtering:
            self._attach()

    def on_refused_datagram(self) -> None:
        """Count a refused datagram; in a flood, turn on the filter."""
        now = self._reactor.seconds()
        if now >= self._window_ends:
            self._window_ends = now + WINDOW_S
            self._refusals = 0
        self._refusals += 1
        if self._refusals >= FLOOD_THRESHOLD and not self.filtering:
            self._log.warn(
                "too many invalid datagrams: for at least {seconds:g} s, the kernel drops datagrams from "
                "unknown senders, except one in {sample}",
                seconds=FILTER_S,
                sample=packet_filter.SAMPLE,
            )
            self._attach()
            self._schedule_review()

    def _attach(self) -> None:
        if self._sock is None:
            return
        try:
            sources = {*self._list_configured(), *self._sources.values()}
            program = packet_filter.build_program(self._sock.family, self._cluster, self._me, sources)
            packet_filter.attach(self._sock, program)
        except (OSError, ValueError):
            self._log.failure("the kernel accepts no packet filter: this node drops invalid datagrams itself")
        else:
            self.filtering = True

    def _schedule_review(self) -> None:
        self._drops_at_review = self.dropped
        self._review_timer.set(FILTER_S, self._review_filter)

    def _review_filter(self) -> None:
        if self._sock is None or not self.filtering:
            return
        new_drops = (self.dropped - self._drops_at_review) % 2**32  # the kernel's counter wraps
        if new_drops >= FLOOD_THRESHOLD * FILTER_S:
            self._schedule_review()
            return
        packet_filter.detach(self._sock)
        self.filtering = False
        self._log.info("few invalid datagrams arrive now: the kernel lets all pass again")
