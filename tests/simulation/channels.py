"""Channels between simulated nodes: ordered and reliable until they break."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator

import attrs

from cluster.ids import NodeId
from tests.simulation.chance import Stream
from tests.simulation.host import Incarnation

FRAMES_MAX = 5000
"""Frames that wait in one direction; one more breaks the channel."""


@attrs.define(eq=False)
class End:
    """One side of a channel: its node, the node's incarnation, and the frames that wait to arrive there.

    Attributes:
        awaits_ack: bytes that this side sent have arrived, and their acknowledgement has not come back yet.
    """

    node: NodeId
    incarnation: Incarnation
    channel: int
    stream: Stream
    open: bool = True
    last_at: int = 0
    stalled: deque[bytes] = attrs.Factory(deque)
    stalled_since: int = 0
    awaits_ack: bool = False


@attrs.define(eq=False)
class Link:
    """One connection; `ends[0]` dialled."""

    ends: tuple[End, End]

    def other(self, end: End) -> End:
        """The far side."""
        return self.ends[1] if end is self.ends[0] else self.ends[0]

    def end_of(self, node: int) -> End:
        """This node's side."""
        return self.ends[0] if self.ends[0].node == node else self.ends[1]


class Links:
    """Every open channel, by each of its ends."""

    def __init__(self) -> None:
        self._ends: dict[tuple[int, int], Link] = {}
        self._last = 0

    def add(
        self, dialler: tuple[NodeId, Incarnation, Stream], listener: tuple[NodeId, Incarnation, Stream]
    ) -> Link:
        """Open a channel between two incarnations of nodes."""
        ends = []
        for node, incarnation, stream in (dialler, listener):
            ends.append(End(node, incarnation, self.next_number(), stream))
        link = Link((ends[0], ends[1]))
        for end in link.ends:
            self._ends[end.node, end.channel] = link
        return link

    def next_number(self) -> int:
        """Return a channel number that no side has had."""
        self._last += 1
        return self._last

    def find(self, node: int, channel: int) -> Link | None:
        """Return the channel that has this number at this node."""
        return self._ends.get((node, channel))

    def drop(self, end: End) -> None:
        """Mark this side as closed and forget it."""
        end.open = False
        self._ends.pop((end.node, end.channel), None)

    def list_of_node(self, node: int) -> Iterator[Link]:
        """Every channel that has a live side at this node."""
        return iter([link for (owner, _), link in list(self._ends.items()) if owner == node])

    def list_between(self, node: int, other: int) -> list[Link]:
        """Every channel between two nodes."""
        return [link for link in self.list_of_node(node) if {end.node for end in link.ends} == {node, other}]

    def has_dialled(self, node: int, to: int, incarnation: Incarnation) -> bool:
        """Whether this incarnation dialled a channel to node `to` that is still open."""
        return any(
            link.ends[0].incarnation is incarnation and link.ends[0].open and link.ends[1].node == to
            for link in self.list_of_node(node)
        )
