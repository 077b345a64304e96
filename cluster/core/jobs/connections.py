"""The channels of a node: the peer at the other end of each, and the one that it keeps to its leader (W2)."""

from __future__ import annotations

from typing import NamedTuple

from cluster.core.effects import CloseChannel, Dial, Steps, StopDialling
from cluster.core.events import ChannelId, ChannelOpened
from cluster.core.jobs.handshake import ChannelPeer
from cluster.ids import Epoch, NodeId
from cluster.wire.messages import Hello


class DialTarget(NamedTuple):
    """The leader to dial, and the epoch for the HELLO."""

    leader: NodeId
    epoch: Epoch


class Connections:
    """A table of open channels, and the leader to dial.

    Attributes:
        target: the leader that this node follows; None while it leads itself.
        dialled: the open channel to that leader, if there is one.
    """

    def __init__(self) -> None:
        self.target: DialTarget | None = None
        self.dialled: ChannelId | None = None
        self._peers: dict[ChannelId, ChannelPeer] = {}
        self._hellos: dict[ChannelId, Hello] = {}

    def __len__(self) -> int:
        """How many channels are open."""
        return len(self._peers)

    def follow(self, leader: NodeId, epoch: Epoch) -> Steps:
        """Dial this leader, unless that is being done already."""
        previous = self.target
        self.target = DialTarget(leader, epoch)
        if previous is not None and previous.leader == leader:
            return ()
        self.dialled = None
        stop_dialling = () if previous is None else (StopDialling(f"node {leader} leads"),)
        return (*stop_dialling, Dial(leader))

    def stop_dialling(self, reason: str) -> Steps:
        """Stop dialling the leader, and close its channel: this node leads itself."""
        previous = self.target
        self.target = None
        self.dialled = None
        return () if previous is None else (StopDialling(reason),)

    def on_opened(self, event: ChannelOpened) -> Steps:
        """Add a channel. A dialled one replaces an older one at once, an inbound one only with its HELLO."""
        steps: Steps = tuple(
            CloseChannel(channel, "replaced by a newer channel")
            for channel, peer in self._peers.items()
            if peer.node == event.peer and peer.dialled and event.dialled
        )
        self._peers[event.channel] = ChannelPeer(event.peer, event.role, event.dialled)
        if not event.dialled:
            return steps
        if self.target is None or self.target.leader != event.peer:
            return (*steps, CloseChannel(event.channel, "no longer the leader"))
        self.dialled = event.channel
        return steps

    def check_boot(self, channel: ChannelId, hello: Hello) -> str:
        """Record a HELLO; return a reason to refuse it if a later boot is connected (G9)."""
        for other, earlier in self._hellos.items():
            if earlier.boot > hello.boot and self._peers[other].node == hello.node:
                return "a process that started later is connected with its id"
        self._hellos[channel] = hello
        return ""

    def on_closed(self, channel: ChannelId) -> tuple[ChannelPeer | None, bool]:
        """Remove a closed channel; return its peer, and whether it was the channel to the leader."""
        is_leader_channel = channel == self.dialled
        if is_leader_channel:
            self.dialled = None
        self._hellos.pop(channel, None)
        return self._peers.pop(channel, None), is_leader_channel

    def get_peer(self, channel: ChannelId) -> ChannelPeer | None:
        """Return the peer at the other end; None when the channel is unknown."""
        return self._peers.get(channel)

    def find_channel_to(self, node: NodeId) -> ChannelId | None:
        """Return an open channel to this node, if there is one."""
        return next((channel for channel, peer in self._peers.items() if peer.node == node), None)

    def list_inbound(self) -> list[ChannelId]:
        """Return the channels that others dialled."""
        return [channel for channel, peer in self._peers.items() if not peer.dialled]

    def validate(self) -> None:
        """Assert what must hold between events."""
        assert self.dialled is None or self._peers[self.dialled].dialled
        assert self.dialled is None or self.target is not None
