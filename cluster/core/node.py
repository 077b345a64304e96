"""`NodeCore` makes all decisions of one node.

It composes three independent parts: who leads (`consensus/`), who is alive (`membership/`), and the jobs
(`jobs/`). `links/`, `latency/` and `health/` observe them. Each part returns *steps* for an event. Effects
among them go out to the driver in order; the decisions are handled here, in the one place that knows what a
new leader or a failed member means for the other parts.

No Twisted, no clock, no I/O: a whole cluster of these runs in one process under a simulated network.
"""

from __future__ import annotations

import random
from typing import cast

from cluster.config import poor_number
from cluster.core import events
from cluster.core.consensus.consensus import Consensus
from cluster.core.consensus.voter_plan import VoterStep, plan_voter_step
from cluster.core.durable_state import DurableState
from cluster.core.effects import (
    DECISIONS,
    BecameFollower,
    BecameLeader,
    Decision,
    Effect,
    Effects,
    ElectionDecided,
    FetchMetadata,
    HigherEpochProven,
    LeaderChannelBroke,
    LeaseLost,
    Level,
    Log,
    LostLeader,
    LostLeadership,
    MemberFailed,
    Persist,
    ProposalTimedOut,
    Respond,
    SendFrame,
    Steps,
    Stopped,
    VotersChanged,
)
from cluster.core.events import ProgramScan
from cluster.core.health.monitor import HealthMonitor
from cluster.core.health.reporter import HealthReporter
from cluster.core.jobs.handshake import Handshake
from cluster.core.jobs.router import JobRouter
from cluster.core.latency.monitor import LatencyMonitor
from cluster.core.links.duplicate_ids import DuplicateIdDetector
from cluster.core.links.link_monitor import LinkMonitor, find_unreached
from cluster.core.membership.membership import Membership
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.core.snapshots import NodeSettings, NodeSnapshot
from cluster.ids import Boot, NodeId, Role, Status, voters_hash
from cluster.wire.health import Cause
from cluster.wire.jobs import Program
from cluster.wire.messages import (
    FactsDelta,
    FactsReply,
    FactsRequest,
    FactsWanted,
    Gossip,
    HeartbeatAck,
    NodeMetadata,
    ProbeReply,
)

RESIGN_LINGER_PERIODS = 3
"""Heartbeat periods for which a stopping leader keeps running, in order to repeat its RESIGN (W10)."""

AWAITED_STATUSES = frozenset({Status.ALIVE, Status.SUSPECT})
"""A new leader waits for the reports of workers with these statuses (W7). A suspected worker may only be
short of CPU time, and still run jobs."""


class NodeCore:
    """The core of one node: events in, effects out."""

    def __init__(
        self, settings: NodeSettings, record: Record, metadata: NodeMetadata, rng: random.Random, now: float
    ) -> None:
        me = settings.me
        self._settings = settings
        self._me = me
        self._durable_state = DurableState(record)
        self.consensus = Consensus(
            timing=settings.timing,
            me=me,
            voter_set=VoterSet.of(settings.cluster, settings.peers),
            durable_state=self._durable_state,
            heartbeat_receivers=settings.members,
            rng=rng,
            now=now,
            aligned=settings.aligned,
        )
        self.membership = Membership(
            settings.gossip, metadata, frozenset(settings.members), rng, now, aligned=settings.aligned
        )
        self.work = JobRouter(
            handshake=Handshake(
                settings.cluster, me, settings.role, settings.timing_digest, self.consensus.voter_set
            ),
            durable_state=self._durable_state,
            settings=settings.work,
            gateway=settings.gateway,
            cache=settings.cache,
            default_java=settings.default_java,
        )
        self._now = now
        self._last_leader: NodeId | None = None
        self._stopping_since: float | None = None
        self._linger_until = now
        self._drain_deadline = now
        self._undelivered: tuple[str, ...] | None = None  # set while the only voter delays its resignation
        self._stopped = False
        self._next_worker_update_at = now
        self._next_jdk_update_at = now
        self._published: object = None
        self.health = HealthReporter(me)
        self._latency = LatencyMonitor(settings.timing, me, self.consensus, self.membership, self.health)
        self._health_monitor = HealthMonitor(
            settings,
            self.health,
            durable_state=self._durable_state,
            consensus=self.consensus,
            membership=self.membership,
            work=self.work,
            latency=self._latency,
            now=now,
        )
        self._gateways = settings.gateways
        self._duplicate_ids = DuplicateIdDetector(settings, self.membership, self.health)
        self._link_monitor = LinkMonitor(settings, self.membership, self.health, now)

    # --- entry points ---------------------------------------------------------------------------------

    def start(self, now: float) -> Effects:
        """Start the node; must be the first call."""
        text = f"{self._me}: started as {self._settings.role}, boot {self._durable_state.record.boot}"
        steps = [Log(Level.SUMMARY, text)]
        if warning := poor_number(len(self.consensus.voter_set.voters)):
            steps.append(Log(Level.SUMMARY, f"{self._me}: WARNING: {warning}"))
        return self._process_steps(tuple(steps), now)

    def receive(self, event: events.Event, now: float) -> Effects:
        """Process one event at `now` (monotonic seconds, read when the event is handed in)."""
        return self._process_steps(self._on_event(event, now), now)

    def tick(self, now: float) -> Effects:
        """Do what is due; called when the time of `next_deadline` has come."""
        effects = list(self._process_steps((*self.consensus.tick(now), *self.membership.tick(now)), now))
        # Check the lease again here: the steps above may have ended it (L3).
        effects += self._process_steps(self.work.tick(now, may_act=self.consensus.may_act(now)), now)
        self._update_workers(now)
        if steps := self._tick_links(now):
            effects += self._process_steps(steps, now)
        if steps := self._latency.tick(now):
            effects += self._process_steps(steps, now)
        if steps := self._health_monitor.tick(now):
            effects += self._process_steps(steps, now)
        self._update_jdks(now)
        return tuple(effects)

    def next_deadline(self) -> float | None:
        """The time at which `tick` must be called next, if no event arrives before."""
        earliest = self.membership.next_deadline()
        for deadline in (
            self.consensus.next_deadline(),
            self.work.next_deadline(may_act=self.consensus.may_act(self._now)),
            None if self._stopping_since is None else self._get_stop_deadline(),
        ):
            if deadline is not None and deadline < earliest:
                earliest = deadline
        return earliest

    def _process_steps(self, steps: Steps, now: float) -> Effects:
        """Replace each decision by its consequences, in order, until only effects are left."""
        self._now = now
        effects: list[Effect] = []
        self._resolve_decisions(steps, effects, now)
        if self.work.has_held_frames and self.consensus.may_act(now):
            self._resolve_decisions(self.work.release_buffered(now), effects, now)
        if changed := self.consensus.apply_state_change(now):
            self._resolve_decisions(changed, effects, now)
        self._publish_metadata(now)
        if self._stopping_since is not None:
            self._resolve_decisions(self._finish_stopping(now), effects, now)
        return tuple(effects)

    def _resolve_decisions(self, steps: Steps, effects: list[Effect], now: float) -> None:
        for step in steps:
            if type(step) in DECISIONS:
                self._resolve_decisions(self._on_decision(cast("Decision", step), now), effects, now)
            elif type(step) is Respond:
                effects.append(self._health_monitor.explain_refusal(step, now))
            elif type(step) is Persist:
                self._latency.writes.on_write_requested(now)
                effects.append(step)
            else:
                effects.append(cast("Effect", step))

    # --- events ---------------------------------------------------------------------------------------

    def _on_event(self, event: events.Event, now: float) -> Steps:
        may_act = self.consensus.may_act(now)
        match event:
            case events.DatagramArrived():
                return self._on_datagram(event, now)
            case events.FrameArrived():
                return self._on_frame(event, now, may_act=may_act)
            case events.ChannelOpened():
                return self.work.on_channel_opened(event)
            case events.IdClaimed():
                return self._duplicate_ids.on_claim(event, now) if may_act else ()
            case events.PeerReached():
                self._link_monitor.on_tls_handshake(event.peer)
                return ()
            case events.ChannelClosed():
                self._link_monitor.on_channel_closed(event.channel)
                return self.work.on_channel_closed(event, now, may_act=may_act)
            case events.DialFailed():
                self._health_monitor.channel_error = event.reason
                text = f"{self._me}: can't connect to node {event.peer}: {event.reason}"
                return (Log(Level.VERBOSE, text),)
            case events.Persisted() | events.PersistFailed():
                return self._on_write_ended(event, now)
            case events.DiskTimed():
                self._latency.writes.add_sample(event.seconds)
                return ()
            case events.ChannelProgressed():
                self._health_monitor.on_channel_traffic(now)
                return self.work.on_local_event(event, now, may_act=may_act)
            case events.LoopLagged():
                self.membership.on_loop_lag(event.seconds, now)
                self._link_monitor.on_loop_lag(event.seconds)
                self._health_monitor.on_loop_lag(event.seconds, now)
                return self._latency.on_loop_lag(event.seconds, now)
            case events.RunnerOfferChanged():
                return self._on_offer_changed(event, now, may_act=may_act)
            case events.HostFaultChanged():
                return self.health.set_fault(Cause.HOST, event.detail)
            case events.RunnerPreparing():
                return self.health.set_fault(Cause.PREPARING, event.step)
            case events.FaultChanged():
                logged = self.health.set_fault(event.cause, event.detail)
                return (*logged, *self._health_monitor.update_slots(now))
            case events.LayoutObserved():
                return self._health_monitor.on_layout_observed(event, now)
            case events.CapacityChanged():
                return self._health_monitor.set_runner_slots(event.slots, now)
            case events.DrainChanged():
                return self._on_drain_changed(event, now, may_act=may_act)
            case events.MembersChanged():
                return self._on_members_changed(event, now)
            case events.VotersRequested():
                step = self.plan_voter_step(event.target, now)
                return () if step is None else self.consensus.perform_voter_step(step)
            case events.StopRequested():
                return self._on_stop_requested(now, drain=event.drain)
            case _:
                return self.work.on_local_event(event, now, may_act=may_act)

    def _on_write_ended(self, event: events.Persisted | events.PersistFailed, now: float) -> Steps:
        if isinstance(event, events.Persisted):
            steps = self.consensus.on_persisted(event.token, now)
        else:
            steps = self.consensus.on_persist_failed(event.token, event.reason, now)
            steps = (*steps, *self.work.on_persist_failed(event.token, now))
        self._latency.writes.on_write_ended(now, has_queued=self._durable_state.is_writing())
        return steps

    def _on_offer_changed(self, event: events.RunnerOfferChanged, now: float, *, may_act: bool) -> Steps:
        """Publish this worker's JDKs and libraries in gossip, and report them to the leader (G5, W2)."""
        steps = self.membership.update_metadata(
            now,
            java=event.java,
            sandbox=event.sandbox,
            jdks=event.offer.java,
            libraries=tuple(library.name for library in event.offer.libraries),
        )
        return (*steps, *self.work.on_local_event(event, now, may_act=may_act))

    def _on_drain_changed(self, event: events.DrainChanged, now: float, *, may_act: bool) -> Steps:
        """Take no new jobs and avoid leadership (E7, L8), or do both again; the node votes as before."""
        self.consensus.set_drained(drained=event.drained)
        fault = self.health.set_fault(Cause.DRAINED, "an operator has drained it" if event.drained else "")
        return (*fault, *self.work.set_drained(now, drained=event.drained, may_act=may_act))

    def _on_members_changed(self, event: events.MembersChanged, now: float) -> Steps:
        """Give a reloaded `members` to each part, and publish which peers it has (R1)."""
        settings = self._settings.with_members(event.roles)
        self._settings = settings
        self._gateways = settings.gateways
        self.membership.set_configured(frozenset(settings.members), now)
        self._health_monitor.set_members(settings, now)
        self._duplicate_ids.set_members(settings)
        self._link_monitor.set_members(settings)
        self.consensus.leadership.heartbeat_receivers = (*settings.members, *self._list_joined_workers())
        published = self.membership.update_metadata(now, peers=voters_hash(settings.cluster, settings.peers))
        return (*published, *self.consensus.set_peers(settings.peers, now))

    def _on_datagram(self, event: events.DatagramArrived, now: float) -> Steps:
        message = event.message
        self._link_monitor.on_datagram(event.sender)
        steps = self._duplicate_ids.on_datagram(event, now)
        if isinstance(message, Gossip | FactsWanted | FactsDelta):
            return (*steps, *self.membership.on_gossip_datagram(event.sender, event.boot, message, now))
        if isinstance(message, HeartbeatAck | ProbeReply):
            self._latency.links.on_reply(event.sender, message, now)
        membership_steps = self.membership.on_direct_contact(event.sender, event.boot, now)
        return (*steps, *membership_steps, *self.consensus.on_datagram(event, now))

    def _on_frame(self, event: events.FrameArrived, now: float, *, may_act: bool) -> Steps:
        frame = event.frame
        peer = self.work.get_peer_node(event.channel)
        if peer is None:
            return ()
        if isinstance(frame, FactsRequest):
            reply = FactsReply(self.membership.metadata_newer_than(frame.known))
            return (SendFrame(event.channel, reply),)
        if isinstance(frame, FactsReply):
            return self.membership.merge_metadata(frame.facts)
        steps = self.work.on_frame(event, now, may_act=may_act)
        if self._settings.role is Role.GATEWAY and peer == self.consensus.follower.leader:
            self._health_monitor.on_channel_traffic(now)
            return (*steps, *self._link_monitor.on_leader_frame(event.channel, peer, frame, now))
        return steps

    # --- decisions ------------------------------------------------------------------------------------

    def _on_decision(self, decision: Decision, now: float) -> Steps:
        match decision:
            case ElectionDecided():
                return self.consensus.on_election_decided(decision, now)
            case ProposalTimedOut():
                return self.consensus.on_proposal_timed_out(decision, now)
            case LeaseLost():
                self.consensus.on_lease_lost(now)
                return self._latency.explain_lost_lease()
            case BecameLeader():
                return self._on_became_leader(decision, now)
            case LostLeadership():
                text = f"{self._me}: no longer leading epoch {decision.epoch}: {decision.reason}"
                return (*self.work.stop_leading(now), Log(Level.SUMMARY, text))
            case BecameFollower():
                return self._on_following(decision, now)
            case LostLeader():
                lost = f"lost leader {decision.leader} of epoch {decision.epoch}: {decision.reason}"
                return (Log(Level.SUMMARY, f"{self._me}: {lost}"), *self.work.on_leader_lost(now))
            case LeaderChannelBroke():
                self._health_monitor.channel_error = decision.reason
                reason = f"its channel broke ({decision.reason})"
                return self.consensus.abandon_leader(decision.leader, reason)
            case HigherEpochProven():
                return self.consensus.on_higher_epoch(decision.epoch)
            case VotersChanged():
                self.work.set_voters(self.consensus.voter_set)
                return ()
            case MemberFailed():
                lost_leader = self.consensus.abandon_leader(decision.node, "gossip declared it failed")
                may_act = self.consensus.may_act(now)
                return (*lost_leader, *self.work.on_member_failed(decision.node, now, may_act=may_act))
            case FetchMetadata():
                channel = self.work.find_channel_to(decision.peer)
                return () if channel is None else (SendFrame(channel, FactsRequest(decision.known)),)
            case _:
                return ()  # MemberRecovered: membership has logged it, and other parts ask it for the status

    def _on_following(self, decision: BecameFollower, now: float) -> Steps:
        leader = decision.leader
        epoch = decision.epoch
        self._last_leader = leader
        text = f"{self._me}: following node {leader} in epoch {epoch}"
        boot = self.consensus.follower.leader_boot
        return (
            Log(Level.SUMMARY, text),
            *self.consensus.leadership.cancel_handshake(),
            *self.work.follow(leader, boot, epoch, now),
        )

    def _on_became_leader(self, decision: BecameLeader, now: float) -> Steps:
        """Stop following, and start to collect which worker has which jobs (W7)."""
        previous_leader = self._last_leader
        self._last_leader = self._me
        self.consensus.follower.leader = None
        awaited = frozenset(
            node
            for node in (*self._settings.workers, *self._list_joined_workers())
            if node != previous_leader and self.membership.status(node) in AWAITED_STATUSES
        )
        self._next_worker_update_at = (
            now  # the next tick also looks for workers that joined under the last leader
        )
        text = f"{self._me}: leading epoch {decision.epoch}"
        return (Log(Level.SUMMARY, text), *self.work.lead(decision.epoch, now, awaited))

    def _tick_links(self, now: float) -> Steps:
        """Let a gateway check its links, and a peer act on the gateways' reports (L9); expire claims (G9)."""
        if self._settings.role is Role.GATEWAY:
            return self._link_monitor.tick(now)
        if self._settings.role is Role.PEER:
            self.consensus.set_unreached(find_unreached(self.membership, self._gateways), now)
        return self._duplicate_ids.tick(now)

    def _update_workers(self, now: float) -> None:
        """Report to the scheduler which workers are suspected, as round robin skips them (W3).

        Also adds workers that joined to the receivers of heartbeats.
        """
        if self.work.scheduler is None or now < self._next_worker_update_at:
            return
        self._next_worker_update_at = now + self._settings.gossip.interval_s
        joined = self._list_joined_workers()
        self.consensus.leadership.heartbeat_receivers = (*self._settings.members, *joined)
        workers = (*self._settings.workers, *joined)
        suspects = frozenset(node for node in workers if self.membership.status(node) is Status.SUSPECT)
        self.work.scheduler.set_suspects(suspects)

    def _list_joined_workers(self) -> tuple[NodeId, ...]:
        """Return the live workers that joined by gossip alone: they add capacity and never vote."""
        return tuple(
            node
            for node in self.membership.list_unconfigured()
            if self.membership.status(node) is not Status.FAILED
            and (metadata := self.membership.metadata(node)) is not None
            and metadata.role is Role.WORKER
        )

    def _update_jdks(self, now: float) -> None:
        """Give a gateway the workers' JDKs: its cache keeps the outcomes of each set apart (C1)."""
        client_requests = self.work.client_requests
        if client_requests is None or now < self._next_jdk_update_at:
            return
        self._next_jdk_update_at = now + self._settings.gossip.interval_s
        alive = (
            self.membership.metadata(node)
            for node in (*self._settings.workers, *self._list_joined_workers())
            if self.membership.status(node) is Status.ALIVE
        )
        jdks = {metadata.java for metadata in alive if metadata is not None and metadata.java}
        if jdks:
            client_requests.java = ", ".join(sorted(jdks))

    def _publish_metadata(self, now: float) -> None:
        """Publish this node's current state and load in gossip; never LEADING without the lease (G5, I11)."""
        load = self.work.measure_load()
        draining = self._stopping_since is not None
        state, leader, epoch = self.consensus.get_public_view(now)
        published = (state, leader, epoch, load, draining, self.health.trouble, self.health.findings)
        if published == self._published:
            return  # nothing changed, as after most events
        self._published = published
        self.membership.update_metadata(
            now,
            state=state,
            leader=-1 if leader is None else leader,
            epoch=epoch,
            slots=load.slots,
            running=load.running,
            queued=load.queued,
            waiting=load.waiting,
            draining=draining,
            trouble=self.health.trouble,
            findings=self.health.findings,
        )

    # --- stopping -------------------------------------------------------------------------------------

    def _on_stop_requested(self, now: float, *, drain: bool) -> Steps:
        """Resign, finish or hand back the jobs, and stop (W10)."""
        if self._stopping_since is not None:
            return ()
        self._stopping_since = now
        self._linger_until = now
        log = Log(Level.SUMMARY, f"{self._me}: stopping")
        if drain and self.work.scheduler is not None and len(self.consensus.voter_set.voters) == 1:
            # No successor could deliver the results of the jobs that run.
            self._undelivered = self.work.scheduler.list_undelivered()
        resignation = self._resign(now) if self._undelivered is None else ()
        self._drain_deadline = now + self._settings.work.drain_s if drain else self._linger_until
        return (log, *resignation, *self.work.begin_shutdown(now))

    def _resign(self, now: float) -> Steps:
        self._undelivered = None
        if self.consensus.leadership.leading:
            self._linger_until = now + RESIGN_LINGER_PERIODS * self._settings.timing.heartbeat_s
        return self.consensus.stop("stopping")

    def _get_stop_deadline(self) -> float | None:
        """The time to check again if the node can stop: after the linger, and at the end of the drain."""
        if self._stopping_since is None or self._stopped:
            return None
        return self._drain_deadline if self._now >= self._linger_until else self._linger_until

    def _finish_stopping(self, now: float) -> Steps:
        if self._stopping_since is None or self._stopped or now < self._linger_until:
            return ()
        if self._undelivered is not None:
            scheduler = self.work.scheduler
            has_work = scheduler is not None and (
                not self.work.is_idle or not {*self._undelivered}.isdisjoint(scheduler.list_undelivered())
            )
            return () if has_work and now < self._drain_deadline else self._resign(now)
        if not self.work.is_idle and now < self._drain_deadline:
            return ()
        self._stopped = True
        return (Log(Level.SUMMARY, f"{self._me}: stopped"), *self.membership.leave(), Stopped())

    # --- snapshot and invariants ----------------------------------------------------------------------

    def scan(self, program: Program) -> ProgramScan | None:
        """Return a gateway's scan of a program; nothing is sent or changed. Thread-safe."""
        client_requests = self.work.client_requests
        return None if client_requests is None else client_requests.scan(program)

    def plan_voter_step(self, target: frozenset[NodeId] | None, now: float) -> VoterStep | None:
        """Return what `VotersRequested` would do now; None unless this node may act. Changes nothing."""
        if not self.consensus.may_act(now):
            return None
        view = self.consensus.build_leader_view(now, with_other_peers=self._list_nodes_with_other_peers())
        return plan_voter_step(view, target)

    def _list_nodes_with_other_peers(self) -> frozenset[NodeId]:
        """Return the live members that might not know a peer, and so could not follow it as the leader."""
        own_peers = voters_hash(self._settings.cluster, self._settings.peers)
        return frozenset(
            node
            for node in (*self._settings.members, *self._list_joined_workers())
            if self.membership.status(node) is Status.ALIVE
            and (metadata := self.membership.metadata(node)) is not None
            and isinstance(metadata.peers, str)
            and metadata.peers != own_peers
        )

    def is_claim(self, sender: NodeId, boot: Boot, source: events.Address, now: float) -> bool:
        """Whether a datagram uses the id of a live worker at another address (G9). Changes nothing."""
        return self._duplicate_ids.is_claim(sender, boot, source, now)

    def snapshot(self, now: float) -> NodeSnapshot:
        """Everything that may be shown of this node at `now`."""
        consensus = self.consensus
        leader, epoch = consensus.get_known_leader(now)
        membership = self.membership.snapshot(now)
        return NodeSnapshot(
            me=self._me,
            role=self._settings.role,
            state=consensus.get_public_state(now),
            leader=leader,
            epoch=epoch,
            may_act=consensus.may_act(now),
            storage_ok=not (self._durable_state.is_broken or self.health.has_fault(Cause.DISK)),
            is_record_broken=self._durable_state.is_broken,
            stopping=self._stopping_since is not None,
            record=self._durable_state.record,
            voter_set=consensus.voter_set,
            voter_list_mismatches=consensus.voter_list_mismatches,
            election=consensus.election.snapshot(),
            follower=consensus.follower.snapshot(now),
            leadership=consensus.leadership.snapshot(now),
            rejoin=consensus.rejoin.snapshot(),
            membership=membership,
            work=self.work.snapshot(),
            health=self._health_monitor.assess(membership.listed, now),
            latency=self._latency.snapshot(now),
        )

    def validate(self) -> None:
        """Assert every invariant that one node can see; called after each step of a test."""
        for part in (self.consensus, self.membership, self.work):
            part.validate()
