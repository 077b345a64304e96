"""Routing of frames between a node's channels and its worker, gateway and leader sides (W2, L3, L6).

A node that follows dials its leader and says HELLO with the epoch that it follows; the leader, holding its
lease, responds with WELCOME. From then on the worker side (`worker/executor.py`) or the gateway side
(`gateway/requests.py`) talks to the leader side (`leader/scheduler.py`) over that channel. A leader's own
jobs and results go the same way over `OWN_CHANNEL`, which is no network connection, so that a new leader
counts them too (W7).

A leader without its lease acts on nothing: frames that arrive are held back, in order, until the lease is
back, or dropped when the leader resigns. Gateways and workers still have everything that was in them (L3).
"""

from __future__ import annotations

import attrs
import msgspec

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import (
    LeaderChannelBroke,
    Level,
    Log,
    SendFrame,
    Steps,
)
from cluster.core.events import (
    OWN_CHANNEL,
    CapacityChanged,
    ChannelClosed,
    ChannelId,
    ChannelOpened,
    ChannelProgressed,
    FrameArrived,
    InputArrived,
    QuantumEnded,
    RequestAbandoned,
    RequestArrived,
    RunDelayed,
    RunFinished,
    RunnerOfferChanged,
    RunNotStarted,
    RunProgressed,
    RunsOversized,
    ScreenInputArrived,
    YieldOffered,
)
from cluster.core.jobs.connections import Connections
from cluster.core.jobs.gateway.requests import ClientRequests, RequestsSnapshot
from cluster.core.jobs.handshake import NO_WORKER, Handshake
from cluster.core.jobs.leader.lease_gate import LeaseGate
from cluster.core.jobs.leader.scheduler import Scheduler, SchedulerSnapshot
from cluster.core.jobs.worker.executor import Executor, ExecutorSnapshot
from cluster.core.quorum import VoterSet
from cluster.core.shared.timers import find_earliest
from cluster.ids import Boot, Epoch, NodeId, Role
from cluster.wire.features import check_release
from cluster.wire.messages import (
    Assign,
    CancelRun,
    Feed,
    Fenced,
    Frame,
    Hello,
    LossCounted,
    Offers,
    Ping,
    Placed,
    Pong,
    Progressed,
    Prolonged,
    Recount,
    Refused,
    Release,
    Result,
    Resume,
    Welcome,
)
from cluster.wire.runtimes import NO_OFFER

LocalEvent = (
    RunFinished
    | RunNotStarted
    | RunProgressed
    | QuantumEnded
    | YieldOffered
    | RunDelayed
    | RunsOversized
    | CapacityChanged
    | RunnerOfferChanged
    | RequestArrived
    | InputArrived
    | ScreenInputArrived
    | RequestAbandoned
    | ChannelProgressed
)

FROM_LEADER = (Welcome, Assign, CancelRun, Recount, Feed, Resume, Release)
"""Frames that go to this node's own worker side when they are sent on `OWN_CHANNEL`."""


class NodeLoad(msgspec.Struct, frozen=True):
    """A node's slots, its busy slots, its queued jobs if it leads, and its runs that hold no slot."""

    slots: int
    running: int
    queued: int
    waiting: int


@attrs.frozen
class JobsSnapshot:
    """Figures for status, metrics and logs; None for a side that this node does not have.

    Attributes:
        held: frames that wait for the leader's lease.
        refused: HELLOs that were refused, and claims of a later epoch by nodes that don't vote (X2, L5).
    """

    welcomed: bool
    channels: int
    held: int
    scheduler: SchedulerSnapshot | None
    executor: ExecutorSnapshot | None
    client_requests: RequestsSnapshot | None
    refused: int = 0


class JobRouter:
    """Routes frames between channels and the worker, gateway and leader sides that this node has.

    Attributes:
        leader_problem: why this node has refused the leader that it follows (V2); empty if it has not.
    """

    def __init__(
        self,
        *,
        handshake: Handshake,
        durable_state: DurableState,
        settings: WorkSettings,
        gateway: GatewaySettings,
        cache: CacheSettings,
        default_java: int,
    ) -> None:
        me = handshake.me
        role = handshake.role
        self._handshake = handshake
        self._me = me
        self._durable_state = durable_state
        self.java = ""
        self.executor = Executor(settings, me, durable_state) if role is not Role.GATEWAY else None
        self.client_requests = (
            ClientRequests(settings, gateway, cache, me, default_java) if role is Role.GATEWAY else None
        )
        self._connections = Connections()
        self._lease_gate = LeaseGate(handshake, durable_state, settings, self._connections)
        self._leader_boot = Boot(0)
        self._is_welcomed = False
        self.leader_problem = ""

    @property
    def scheduler(self) -> Scheduler | None:
        """The leader side; None while this node does not lead."""
        return self._lease_gate.scheduler

    # --- leadership -----------------------------------------------------------------------------------

    def follow(self, leader: NodeId, boot: Boot, epoch: Epoch, now: float) -> Steps:
        """Dial the leader that this node follows now; on an open channel to it, say HELLO again (W2)."""
        self._leader_boot = boot
        if self.client_requests is not None:
            self.client_requests.on_epoch_changed(epoch)
        steps = (*self._on_disconnected(now), *self._connections.follow(leader, epoch))
        if self._connections.dialled is not None:
            steps = (*steps, *self._send_hello(self._connections.dialled, epoch))
        return steps

    def lead(self, epoch: Epoch, now: float, awaited: frozenset[NodeId]) -> Steps:
        """Start dispatching jobs; this node's own jobs and results are the first to be counted (W7)."""
        steps = (*self._on_disconnected(now), *self._connections.stop_dialling("this node leads"))
        self._leader_boot = Boot(self._durable_state.record.boot)
        self._lease_gate.start_leading(epoch, now, awaited, self._build_hello(epoch))
        return steps

    def stop_leading(self, now: float) -> Steps:
        """Drop the buffer and close the channels: gateways and workers still have everything (L3)."""
        return (*self._on_disconnected(now), *self._lease_gate.stop_leading())

    def set_voters(self, voter_set: VoterSet) -> None:
        """Use these voters for HELLO, and for the leader's own share of the jobs (W3)."""
        self._handshake.voter_set = voter_set
        if self.scheduler is not None:
            self.scheduler.set_only_voter(is_only_voter=len(voter_set.voters) == 1)

    def on_leader_lost(self, now: float) -> Steps:
        """Handle a lost leader: a worker keeps its jobs, results and channel (W2), clients wait (W11)."""
        return self.client_requests.on_disconnected(now) if self.client_requests is not None else ()

    def _on_disconnected(self, now: float) -> Steps:
        self._is_welcomed = False
        self.leader_problem = ""
        steps: Steps = ()
        if self.executor is not None:
            steps = self.executor.on_disconnected(now)
        if self.client_requests is not None:
            steps = (*steps, *self.client_requests.on_disconnected(now))
        return steps

    # --- channels -------------------------------------------------------------------------------------

    def on_channel_opened(self, event: ChannelOpened) -> Steps:
        """Handle a new channel; on the one to the leader, say HELLO."""
        steps = self._connections.on_opened(event)
        if event.channel != self._connections.dialled or self._connections.target is None:
            return steps
        return (*steps, *self._send_hello(event.channel, self._connections.target.epoch))

    def on_channel_closed(self, event: ChannelClosed, now: float, *, may_act: bool) -> Steps:
        """Handle the closing of a channel."""
        peer, was_leader_channel = self._connections.on_closed(event.channel)
        if peer is None:
            return ()
        if was_leader_channel:
            return (*self._on_disconnected(now), LeaderChannelBroke(peer.node, event.reason))
        if peer.dialled:
            return ()
        return self._deliver_own_frames(
            self._lease_gate.on_channel_closed(event, now, may_act=may_act), now, may_act=may_act
        )

    def get_peer_node(self, channel: ChannelId) -> NodeId | None:
        """Return the node at the other end; None when the channel is unknown."""
        peer = self._connections.get_peer(channel)
        return peer.node if peer else None

    def find_channel_to(self, node: NodeId) -> ChannelId | None:
        """Return an open channel to this node, if there is one."""
        return self._connections.find_channel_to(node)

    # --- frames ---------------------------------------------------------------------------------------

    def on_frame(self, event: FrameArrived, now: float, *, may_act: bool) -> Steps:
        """Handle a frame that arrived on an open channel, or on `OWN_CHANNEL`."""
        if event.channel == OWN_CHANNEL:
            return self._deliver_own_frames(
                self._lease_gate.on_frame(event, now, may_act=may_act), now, may_act=may_act
            )
        peer = self._connections.get_peer(event.channel)
        if peer is None or (peer.dialled and self.leader_problem):
            return ()
        if peer.dialled:
            steps = self._on_leader_frame(event.channel, peer.node, event.frame, now)
        else:
            steps = self._lease_gate.on_frame(event, now, may_act=may_act)
        return self._deliver_own_frames(steps, now, may_act=may_act)

    def _on_leader_frame(self, channel: ChannelId, leader: NodeId, frame: Frame, now: float) -> Steps:
        match frame:
            case Welcome():
                return self._on_welcome(channel, frame, now)
            case Assign() | CancelRun() | Recount() | Feed() | Resume() | Release() if (
                self.executor is not None
            ):
                return self.executor.on_frame(channel, leader, self._leader_boot, frame, now)
            case (
                Result()
                | Refused()
                | LossCounted()
                | Placed()
                | Progressed()
                | Prolonged()
                | Pong()
                | Offers()
            ) if self.client_requests is not None:
                return self.client_requests.on_frame(channel, frame, now)
            case Pong() if self.executor is not None:
                return self.executor.on_pong(frame.nonce)
            case Ping():
                return (SendFrame(channel, Pong(frame.nonce)),)
            case Fenced():
                text = f"{self._me}: node {leader} answers that it has accepted epoch {frame.epoch}"
                return (Log(Level.VERBOSE, text),)
            case _:
                return ()

    def _on_welcome(self, channel: ChannelId, frame: Welcome, now: float) -> Steps:
        if channel == OWN_CHANNEL:
            assert self.executor is not None, "gateways never lead"
            return self.executor.on_welcome(channel, Epoch(frame.epoch), now)
        target = self._connections.target
        if target is None or frame.epoch != target.epoch or channel != self._connections.dialled:
            return ()
        leader, epoch = target
        if problem := check_release(frame.features):
            # The release of a running leader can't change, so `follow` makes the next attempt.
            self.leader_problem = problem
            log = Log(Level.SUMMARY, f"{self._me}: refusing leader {leader}: {problem}")
            return (log, *self._connections.stop_dialling(problem))
        self._is_welcomed = True
        if self.executor is not None:
            return self.executor.on_welcome(channel, epoch, now)
        assert self.client_requests is not None
        return self.client_requests.on_welcome(channel, leader, epoch, now, frozenset(frame.features))

    def release_buffered(self, now: float) -> Steps:
        """Act on the buffered frames, in order, now that the lease is back (L3)."""
        steps: Steps = ()
        while self.has_held_frames and self.scheduler is not None:
            steps = (*steps, *self._deliver_own_frames(self._lease_gate.release_one(now), now, may_act=True))
        return steps

    # --- HELLO ----------------------------------------------------------------------------------------

    def _build_hello(self, epoch: Epoch) -> Hello:
        worker = self.executor.prepare_hello() if self.executor else NO_WORKER
        return self._handshake.build_hello(
            boot=self._durable_state.record.boot,
            epoch=epoch,
            slots=worker.slots,
            java=self.java,
            running=worker.running,
            kept=worker.kept,
            draining=worker.draining,
            offer=self.executor.offer if self.executor else NO_OFFER,
        )

    def _send_hello(self, channel: ChannelId, epoch: Epoch) -> Steps:
        return (SendFrame(channel, self._build_hello(epoch)),)

    # --- frames to this node itself -------------------------------------------------------------------

    def _deliver_own_frames(self, steps: Steps, now: float, *, may_act: bool) -> Steps:
        """Deliver the frames sent on `OWN_CHANNEL`; return all other steps."""
        if not any(isinstance(step, SendFrame) and step.channel == OWN_CHANNEL for step in steps):
            return steps
        effects: Steps = ()
        for step in steps:
            if not isinstance(step, SendFrame) or step.channel != OWN_CHANNEL:
                effects = (*effects, step)
                continue
            frame = step.frame
            if isinstance(frame, Ping):
                frame = Pong(frame.nonce)
            if isinstance(frame, FROM_LEADER):
                replies = self._on_leader_frame(OWN_CHANNEL, self._me, frame, now)
            else:
                replies = self._lease_gate.on_frame(FrameArrived(OWN_CHANNEL, frame), now, may_act=may_act)
            effects = (*effects, *self._deliver_own_frames(replies, now, may_act=may_act))
        return effects

    def on_member_failed(self, node: NodeId, now: float, *, may_act: bool) -> Steps:
        """Treat a node that gossip declared failed as lost. Without the lease, pings detect it later."""
        if self.scheduler is None or not may_act:
            return ()
        return self._deliver_own_frames(self.scheduler.on_member_failed(node, now), now, may_act=may_act)

    def on_persist_failed(self, token: int, now: float) -> Steps:
        """Handle a failed write: the runs that waited for it never start (N4)."""
        if self.executor is None:
            return ()
        return self._deliver_own_frames(self.executor.on_persist_failed(token, now), now, may_act=False)

    def hand_back_unstarted(self, now: float) -> Steps:
        """Hand back the jobs whose start waits for a disk that stalls (G10)."""
        if self.executor is None:
            return ()
        return self._deliver_own_frames(self.executor.hand_back_unstarted(), now, may_act=False)

    def on_local_event(self, event: LocalEvent, now: float, *, may_act: bool) -> Steps:
        """Handle an event of this node itself: a run's end, a client's request, part of a long frame."""
        steps: Steps = ()
        match event:
            case ChannelProgressed() if self.scheduler is not None:
                self.scheduler.on_channel_progressed(event.channel, now)
            case ChannelProgressed() if self.client_requests is not None:
                self.client_requests.on_channel_progressed(now)
            case RunNotStarted() if self.executor is not None:
                steps = self.executor.on_run_not_started(event.job, now)
            case RunFinished() if self.executor is not None:
                steps = self.executor.on_run_finished(event.job, event.outcome, now)
            case RunProgressed() if self.executor is not None:
                steps = self.executor.on_run_progressed(event, now)
            case QuantumEnded() if self.executor is not None:
                steps = self.executor.on_quantum_ended(event.job, now)
            case YieldOffered() if self.executor is not None:
                steps = self.executor.on_yield_offered(event.job, now)
            case RunDelayed() if self.executor is not None:
                steps = self.executor.on_run_delayed(event.job, event.seconds, now)
            case RunsOversized() if self.executor is not None:
                steps = self.executor.on_runs_oversized(event.jobs, now)
            case CapacityChanged() if self.executor is not None:
                steps = self.executor.on_capacity_changed(event.slots, now)
            case RunnerOfferChanged() if self.executor is not None:
                self.java = event.java
                offer = msgspec.structs.replace(event.offer, java=event.offer.java or (event.java,))
                steps = self.executor.on_offer_changed(offer)
            case RequestArrived() if self.client_requests is not None:
                steps = self.client_requests.on_request(event, now)
            case InputArrived() | ScreenInputArrived() if self.client_requests is not None:
                steps = self.client_requests.on_input(event, now)
            case RequestAbandoned() if self.client_requests is not None:
                steps = self.client_requests.on_request_abandoned(event.request, now)
            case _:
                pass
        return self._deliver_own_frames(steps, now, may_act=may_act)

    # --- time -----------------------------------------------------------------------------------------

    def tick(self, now: float, *, may_act: bool) -> Steps:
        """Let each side act on its deadlines; the leader side only while it may act (L3)."""
        steps: Steps = ()
        if may_act and self.scheduler is not None:
            steps = self._deliver_own_frames(self.scheduler.tick(now), now, may_act=may_act)
        if self.executor is not None:
            steps = (*steps, *self._deliver_own_frames(self.executor.tick(now), now, may_act=may_act))
        if self.client_requests is not None:
            steps = (*steps, *self.client_requests.tick(now))
        return steps

    def next_deadline(self, *, may_act: bool) -> float | None:
        """Return when `tick` has something to do."""
        earliest = None
        if may_act and self.scheduler is not None:
            earliest = self.scheduler.next_deadline()
        if self.executor is not None:
            earliest = find_earliest(earliest, self.executor.next_deadline())
        if self.client_requests is not None:
            earliest = find_earliest(earliest, self.client_requests.next_deadline())
        return earliest

    @property
    def is_welcomed(self) -> bool:
        """Whether the leader has accepted this node's HELLO on a channel that is still open (W2)."""
        return self._is_welcomed

    @property
    def has_held_frames(self) -> bool:
        """Whether frames wait for the lease."""
        return len(self._lease_gate) > 0

    @property
    def is_idle(self) -> bool:
        """Whether this node owes no client a response and no leader a result (W10)."""
        execution_idle = self.executor is None or self.executor.is_idle
        return execution_idle and (self.client_requests is None or self.client_requests.is_idle)

    def begin_shutdown(self, now: float) -> Steps:
        """Accept no new jobs from now on (W10); a leader has resigned before."""
        steps: Steps = ()
        if self.executor is not None:
            steps = self._deliver_own_frames(self.executor.begin_shutdown(now), now, may_act=False)
        if self.client_requests is not None:
            steps = (*steps, *self.client_requests.begin_shutdown(now))
        return steps

    def set_drained(self, now: float, *, drained: bool, may_act: bool) -> Steps:
        """Let this node's worker side take no new jobs, or take jobs again, as an operator has ordered."""
        if self.executor is None:
            return ()
        return self._deliver_own_frames(self.executor.set_drained(drained=drained), now, may_act=may_act)

    def measure_load(self) -> NodeLoad:
        """Return capacity and queue length, for the node metadata in gossip (G5)."""
        queued = self.scheduler.queued if self.scheduler else 0
        executor = self.executor
        if executor is None:
            return NodeLoad(slots=0, running=0, queued=queued, waiting=0)
        return NodeLoad(
            slots=executor.slots, running=executor.busy_slots, queued=queued, waiting=executor.waiting_runs
        )

    def snapshot(self) -> JobsSnapshot:
        """Return the figures for status and metrics."""
        return JobsSnapshot(
            welcomed=self._is_welcomed,
            channels=len(self._connections),
            held=len(self._lease_gate),
            scheduler=self.scheduler.snapshot() if self.scheduler else None,
            executor=self.executor.snapshot() if self.executor else None,
            client_requests=self.client_requests.snapshot() if self.client_requests else None,
            refused=self._lease_gate.refused,
        )

    def validate(self) -> None:
        """Assert the invariants of every side."""
        for side in (self.scheduler, self.executor, self.client_requests):
            if side is not None:
                side.validate()
        self._connections.validate()
