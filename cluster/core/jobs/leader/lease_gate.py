"""The lease check before the leader side (L3): frames are acted on while the lease holds, else buffered.

Gateways and workers still have everything that was in the buffered frames, and send it again to the next
leader. So a leader that resigns simply drops these frames and closes its channels (W2, W7).
"""

from __future__ import annotations

from collections import deque

from cluster.config import WorkSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import CloseChannel, HigherEpochProven, Level, Log, SendFrame, Steps
from cluster.core.events import OWN_CHANNEL, ChannelClosed, ChannelId, FrameArrived
from cluster.core.jobs.connections import Connections
from cluster.core.jobs.handshake import ChannelPeer, Handshake
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.ids import MAX_EPOCH_JUMP, Epoch, NodeId, Role
from cluster.wire.messages import (
    Feed,
    Fenced,
    Finished,
    Hello,
    Ping,
    Pong,
    Progress,
    ResultAck,
    Returned,
    RunClassified,
    RunEnded,
    Slots,
    Submit,
    Withdraw,
)

REFUSAL_LOG_S = 60.0
"""Seconds until the same refusal of a node is logged again. The node says HELLO every second."""


class LeaseGate:
    """Owns a `Scheduler` while this node leads, and passes frames to it only while the lease holds.

    Attributes:
        scheduler: the leader side itself; None while this node does not lead.
        epoch: the epoch that this node leads, or led last.
    """

    def __init__(
        self,
        handshake: Handshake,
        durable_state: DurableState,
        settings: WorkSettings,
        connections: Connections,
    ) -> None:
        self._handshake = handshake
        self._durable_state = durable_state
        self._settings = settings
        self._connections = connections
        self._buffered: deque[FrameArrived | ChannelClosed] = deque()
        self._logged_refusals: dict[NodeId, tuple[str, float]] = {}
        self.scheduler: Scheduler | None = None
        self.epoch = Epoch(0)
        self.refused = 0
        """HELLOs that were refused, and claims of a later epoch by nodes that don't vote."""

    def __len__(self) -> int:
        """Return the number of buffered events."""
        return len(self._buffered)

    def start_leading(self, epoch: Epoch, now: float, awaited: frozenset[NodeId], own_hello: Hello) -> None:
        """Start leading; this node's own HELLO is the first to be counted, once the lease holds (W7)."""
        self.epoch = epoch
        is_only_voter = len(self._handshake.voter_set.voters) == 1
        self.scheduler = Scheduler(
            self._settings, self._handshake.me, epoch, now, awaited=awaited, is_only_voter=is_only_voter
        )
        self._buffered.clear()
        self._buffered.append(FrameArrived(OWN_CHANNEL, own_hello))

    def stop_leading(self) -> Steps:
        """Stop leading: drop the buffered frames and close the channels that others dialled (L3)."""
        self.scheduler = None
        self._buffered.clear()
        return tuple(
            CloseChannel(channel, "no longer the leader") for channel in self._connections.list_inbound()
        )

    def on_frame(self, event: FrameArrived, now: float, *, may_act: bool) -> Steps:
        """Handle a frame for the leader side."""
        if self.scheduler is None:
            return self._refuse_as_non_leader(event)
        if may_act and not self._buffered:
            return self._process_frame(self.scheduler, event, now)
        if isinstance(event.frame, Progress | Feed):
            return ()  # live output may be lost (W13), and the gateway repeats input (D2)
        # This node's own frames are always buffered: there is no other copy, and no more than it has slots.
        if len(self._buffered) < self._settings.held_max or event.channel == OWN_CHANNEL:
            self._hold(self.scheduler, event)
            return ()
        # The sender still has everything that is in the frame, and sends it again on a new channel.
        return (CloseChannel(event.channel, "the leader without its lease holds too many frames"),)

    def on_channel_closed(self, event: ChannelClosed, now: float, *, may_act: bool) -> Steps:
        """Handle the closing of a channel that another node had dialled."""
        if self.scheduler is None:
            return ()
        if may_act and not self._buffered:
            return self.scheduler.on_channel_closed(event.channel, event.reason, now)
        self._hold(self.scheduler, event)
        return ()

    def _hold(self, scheduler: Scheduler, event: FrameArrived | ChannelClosed) -> None:
        if not self._buffered:
            scheduler.on_stalled()
        self._buffered.append(event)

    def release_one(self, now: float) -> Steps:
        """Process the oldest buffered event, now that the lease is back."""
        if self.scheduler is None or not self._buffered:
            return ()
        event = self._buffered.popleft()
        if isinstance(event, ChannelClosed):
            return self.scheduler.on_channel_closed(event.channel, event.reason, now)
        return self._process_frame(self.scheduler, event, now)

    def _refuse_as_non_leader(self, event: FrameArrived) -> Steps:
        if isinstance(event.frame, Hello):
            return (
                SendFrame(event.channel, Fenced(self._durable_state.durable.fence_epoch)),
                CloseChannel(event.channel, "this node does not lead"),
            )
        return ()

    def _process_frame(self, scheduler: Scheduler, event: FrameArrived, now: float) -> Steps:
        frame = event.frame
        match frame:
            case Hello():
                return self._on_hello(scheduler, event.channel, frame, now)
            case Fenced():
                return self._on_higher_epoch_claimed(event.channel, frame.epoch)
            case (
                Submit()
                | Withdraw()
                | Feed()
                | Finished()
                | RunEnded()
                | RunClassified()
                | Progress()
                | Returned()
                | Slots()
                | ResultAck()
                | Ping()
                | Pong()
            ):
                return scheduler.on_frame(event.channel, frame, now)
            case _:
                return ()

    def _on_hello(self, scheduler: Scheduler, channel: ChannelId, hello: Hello, now: float) -> Steps:
        """Welcome a HELLO whose id and role match its certificate, and whose voters and timing match ours."""
        peer = self._connections.get_peer(channel)
        if peer is None and channel != OWN_CHANNEL:
            return ()
        if peer is not None and (problem := self._find_problem(channel, peer, hello)):
            self.refused += 1
            return (*self._log_refusal(peer.node, problem, now), CloseChannel(channel, problem))
        if hello.epoch > self.epoch:
            return self._on_higher_epoch_claimed(channel, hello.epoch)
        if hello.epoch < self.epoch:
            return (SendFrame(channel, Fenced(self.epoch)),)
        return scheduler.on_hello(channel, NodeId(hello.node), hello.role, hello, now)

    def _find_problem(self, channel: ChannelId, peer: ChannelPeer, hello: Hello) -> str:
        return self._handshake.check_hello(peer, hello) or self._connections.check_boot(channel, hello)

    def _log_refusal(self, node: NodeId, problem: str, now: float) -> Steps:
        logged, logged_at = self._logged_refusals.get(node, ("", now))
        if problem == logged and now < logged_at + REFUSAL_LOG_S:
            return ()
        self._logged_refusals[node] = (problem, now)
        return (Log(Level.SUMMARY, f"{self._handshake.me}: refusing node {node}: {problem}"),)

    def _on_higher_epoch_claimed(self, channel: ChannelId, epoch: int) -> Steps:
        """Handle a claim that a later epoch is established: believe it of a voter, of no other node (L5).

        While the lease holds the claim can't be true. But a voter that makes it has a durable record of that
        epoch, so this leader resigns, and the next epoch must be above it.
        """
        if not self.epoch < epoch <= self.epoch + MAX_EPOCH_JUMP:
            return ()
        peer = self._connections.get_peer(channel)
        if peer is None or peer.role is Role.PEER:
            return (HigherEpochProven(Epoch(epoch)),)
        self.refused += 1
        refused = f"{peer.role} {peer.node}: it reports epoch {epoch}, and no peer does"
        text = f"{self._handshake.me}: refusing {refused}"
        return (Log(Level.SUMMARY, text), CloseChannel(channel, "it reports an epoch that no peer reports"))
