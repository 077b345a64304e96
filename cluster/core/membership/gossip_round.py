"""A gossip round: the choice of its peers (G1), and the division of the table into datagrams (G6)."""

from __future__ import annotations

import random
from collections.abc import Collection, Sequence

from cluster.core.membership.node_metadata import ENVELOPE_MAX
from cluster.ids import NodeId
from cluster.limits import DATAGRAM_PAYLOAD_MAX
from cluster.wire.messages import Gossip, GossipEntry
from cluster.wire.rows import split_rows


class PeerCycle:
    """Draws every peer once, in shuffled order, then every peer again: none is missed by bad luck (G1)."""

    def __init__(self, rng: random.Random) -> None:
        """Draw from `rng` alone, so that the same seed makes the same choices."""
        self._rng = rng
        self._cycle: list[NodeId] = []

    def __contains__(self, node: object) -> bool:
        return node in self._cycle

    def insert(self, node: NodeId) -> None:
        """Give a new node a turn in the current cycle."""
        if node not in self._cycle:
            self._cycle.insert(self._rng.randint(0, len(self._cycle)), node)

    def draw(self, count: int, candidates: Collection[NodeId]) -> tuple[NodeId, ...]:
        """The next `count` different peers; those that are no longer candidates lose their turn."""
        eligible = set(candidates)
        chosen: list[NodeId] = []
        while len(chosen) < min(count, len(eligible)):
            if not self._cycle:
                order = sorted(eligible)
                self._rng.shuffle(order)
                # Peers are drawn from the end: those already chosen come last in the new cycle.
                self._cycle = [n for n in order if n in chosen] + [n for n in order if n not in chosen]
            peer = self._cycle.pop()
            if peer in eligible:
                chosen.append(peer)
        return tuple(chosen)


class DatagramWindow:
    """Selects the part of a large table's datagrams for each peer: one begins where the last one ended."""

    def __init__(self) -> None:
        """Begin with the first datagram."""
        self._start = 0

    def take_next(self, datagrams: Sequence[Gossip], count_max: int) -> Sequence[Gossip]:
        """At most `count_max` of a whole table's datagrams, in turn, so that every row is sent equally often."""
        if len(datagrams) <= count_max:
            return datagrams
        start = self._start % len(datagrams)
        self._start = start + count_max
        return [datagrams[at % len(datagrams)] for at in range(start, start + count_max)]


def build_datagrams(
    own: GossipEntry,
    rows: Sequence[GossipEntry],
    interval_s: float,
    *,
    ask: bool = False,
    reply: bool = False,
) -> list[Gossip]:
    """Put all of these rows into datagrams, ascending by node, with `own` first in each (G6)."""
    interval_ms = max(1, round(interval_s * 1000))
    room = DATAGRAM_PAYLOAD_MAX - ENVELOPE_MAX
    return [Gossip(part, ask, reply, interval_ms) for part in split_rows(own, rows, interval_ms, room)]
