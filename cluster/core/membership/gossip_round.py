"""A gossip round: the choice of its targets (G1), and the division of the table into datagrams (G6)."""

from __future__ import annotations

import random
from collections.abc import Collection, Sequence

from cluster.core.membership.node_metadata import ENVELOPE_MAX
from cluster.ids import NodeId
from cluster.limits import DATAGRAM_PAYLOAD_MAX
from cluster.wire.messages import Gossip, GossipEntry
from cluster.wire.rows import split_rows


class TargetCycle:
    """Draws gossip targets round-robin in shuffled order, so that bad luck omits no member (G1)."""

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
        """Return the next `count` different targets; those that are no longer candidates lose their turn."""
        eligible = set(candidates)
        chosen: list[NodeId] = []
        while len(chosen) < min(count, len(eligible)):
            if not self._cycle:
                order = sorted(eligible)
                self._rng.shuffle(order)
                # Targets are drawn from the end: those already chosen come last in the new cycle.
                self._cycle = [node for node in order if node in chosen]
                self._cycle += [node for node in order if node not in chosen]
            target = self._cycle.pop()
            if target in eligible:
                chosen.append(target)
        return tuple(chosen)


class DatagramWindow:
    """Selects the part of a large table's datagrams for each target: one begins where the last one ended."""

    def __init__(self) -> None:
        """Begin with the first datagram."""
        self._start = 0

    def take_next(self, datagrams: Sequence[Gossip], count_max: int) -> Sequence[Gossip]:
        """Return the next `count_max` of the datagrams, cyclically, so that all are sent equally often."""
        if len(datagrams) <= count_max:
            return datagrams
        start = self._start % len(datagrams)
        self._start = start + count_max
        return [datagrams[index % len(datagrams)] for index in range(start, start + count_max)]


def build_datagrams(
    own_entry: GossipEntry,
    entries: Sequence[GossipEntry],
    interval_s: float,
    *,
    ask: bool = False,
    reply: bool = False,
) -> list[Gossip]:
    """Put all of these entries into datagrams, ascending by node, with `own_entry` first in each (G6)."""
    interval_ms = max(1, round(interval_s * 1000))
    room = DATAGRAM_PAYLOAD_MAX - ENVELOPE_MAX
    return [
        Gossip(part, ask, reply, interval_ms) for part in split_rows(own_entry, entries, interval_ms, room)
    ]
