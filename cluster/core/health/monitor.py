"""Connects the model of health to the parts of a node's core (G8)."""

from __future__ import annotations

import msgspec

from cluster.core.consensus.consensus import Consensus
from cluster.core.durable_state import DurableState
from cluster.core.effects import Respond, Steps
from cluster.core.events import CapacityChanged, LayoutObserved
from cluster.core.health.faults import has_cause
from cluster.core.health.model import (
    DAMAGE_CAUSES,
    ClusterHealth,
    Observation,
    assess_cluster,
    describe_faults,
    explain_missing_leader,
    has_replacement,
    is_default_java_missing,
)
from cluster.core.health.reporter import HealthReporter
from cluster.core.jobs.router import JobRouter
from cluster.core.latency.monitor import LatencyMonitor
from cluster.core.membership.membership import Membership
from cluster.core.membership.snapshot import MemberView
from cluster.core.snapshots import NodeSettings
from cluster.ids import NodeId, Role, State, Status
from cluster.wire.health import Cause
from cluster.wire.jobs import Refusal, RefusalReason

LINK_GRACE_ROUNDS = 20
"""Gossip rounds for which a channel or heartbeats may be missing before that is a fault."""

STALL_TIMEOUTS = 5
"""Follower timeouts by which the response to a gateway's ping may be late, before its leader is stalled."""

ADDRESS_GRACE_S = 12.0
"""Seconds for which two gateways may seem to hold the virtual address: each checks only every few seconds."""

_WORKER_SHORTAGE_REASONS = frozenset({RefusalReason.NO_WORKER, RefusalReason.QUEUE_TIMEOUT})


class HealthMonitor:
    """Finds the faults that only the core sees, and evaluates the model with this node's knowledge.

    Attributes:
        channel_error: why the last channel to the leader failed; empty if that is unknown.
    """

    def __init__(
        self,
        settings: NodeSettings,
        reporter: HealthReporter,
        *,
        durable_state: DurableState,
        consensus: Consensus,
        membership: Membership,
        work: JobRouter,
        latency: LatencyMonitor,
        now: float,
    ) -> None:
        self._settings = settings
        self._reporter = reporter
        self._durable_state = durable_state
        self._consensus = consensus
        self._membership = membership
        self._work = work
        self._latency = latency
        self._stall_s = settings.work.ping_s + STALL_TIMEOUTS * settings.timing.follower_timeout_s
        self._traffic_at = now
        self._roles = _collect_roles(settings)
        self._next_check_at = now
        self._grace_s = LINK_GRACE_ROUNDS * settings.gossip.interval_s
        self._channel_ok_at = now
        self._heartbeats_ok_at = now
        self._following_since = dict.fromkeys(settings.peers, now)
        self._runner_slots = 0
        self._is_withdrawn = False
        self._cached_health: ClusterHealth | None = None
        self._cached_at = now
        self._layout: LayoutObserved | None = None
        self._address_ok_at = now
        self._duplicate_holders: tuple[NodeId, ...] = ()
        self.channel_error = ""

    def set_members(self, settings: NodeSettings, now: float) -> None:
        """Use a reloaded `members`."""
        self._settings = settings
        self._roles = _collect_roles(settings)
        self._following_since = {peer: self._following_since.get(peer, now) for peer in settings.peers}

    def tick(self, now: float) -> Steps:
        """Update this node's faults, and a gateway's reason for a 503 (W11), once in each gossip round."""
        if now < self._next_check_at:
            return ()
        self._next_check_at = now + self._settings.gossip.interval_s
        steps = list(self._reporter.set_fault(Cause.NO_CHANNEL, self._check_channel(now)))
        steps += self._reporter.set_fault(Cause.NO_HEARTBEATS, self._check_heartbeats(now))
        steps += self.update_slots(now)
        if self._is_withdrawn and self._reporter.has_fault(Cause.SLOW_DISK):
            steps += self._work.hand_back_unstarted(now)
        self._reporter.set_observed_faults(Cause.NO_HEARTBEATS, self._find_silent_voters(now))
        self._publish_leader_state(now)
        if self._layout is not None:
            self._check_address(now)
        requests = self._work.client_requests
        if requests is not None and not self._is_connected():
            voters = self._membership.views((self._settings.me, *self._settings.peers), now)
            requests.set_no_leader_reason(
                RefusalReason.NO_LEADER, explain_missing_leader(self._observe(voters, now))
            )
        return tuple(steps)

    def on_channel_traffic(self, now: float) -> None:
        """Note that a gateway's leader has sent a frame, or that a long frame is moving."""
        self._traffic_at = now

    def on_loop_lag(self, seconds: float, now: float) -> None:
        """Do not count this node's own pause as its leader's silence (G4)."""
        self._traffic_at = min(now, self._traffic_at + seconds)

    def on_layout_observed(self, event: LayoutObserved, now: float) -> Steps:
        """Keep the health of the database, and publish whether this gateway holds the virtual address."""
        if self._layout is None:
            self._address_ok_at = now
        self._layout = event
        return self._membership.update_metadata(now, holds_address=event.holds_address or msgspec.UNSET)

    def _check_address(self, now: float) -> None:
        holders = [
            member.node
            for member in self._membership.snapshot(now).members
            if member.status is Status.ALIVE
            and member.metadata is not None
            and member.metadata.holds_address is True
        ]
        if len(holders) <= 1:
            self._address_ok_at = now
        is_lasting = now - self._address_ok_at >= ADDRESS_GRACE_S
        self._duplicate_holders = tuple(sorted(holders)) if is_lasting else ()

    def set_runner_slots(self, slots: int, now: float) -> Steps:
        """Offer the slots that the runner has now, unless they are withdrawn."""
        self._runner_slots = slots
        return self._offer_slots(now)

    def update_slots(self, now: float) -> Steps:
        """Withdraw the slots of a damaged or very slow host while another worker replaces it."""
        executor = self._work.executor
        is_withdrawn = False
        is_impaired = self._latency.delays_jobs or any(map(self._reporter.has_fault, DAMAGE_CAUSES))
        if executor is not None and is_impaired:
            members = self._membership.snapshot(now).members
            is_withdrawn = has_replacement(self._observe(members, now), executor.offer)
        if is_withdrawn == self._is_withdrawn:
            return ()
        self._is_withdrawn = is_withdrawn
        return self._offer_slots(now)

    def _offer_slots(self, now: float) -> Steps:
        offered = CapacityChanged(0 if self._is_withdrawn else self._runner_slots)
        return self._work.on_local_event(offered, now, may_act=self._consensus.may_act(now))

    def _check_heartbeats(self, now: float) -> str:
        """Return the fault of a peer that has missed the heartbeats of a live leader for too long."""
        is_looking = self._consensus.state is State.LOOKING
        leader = self._find_leader() if is_looking else None
        if leader is None:
            self._heartbeats_ok_at = now
        if now - self._heartbeats_ok_at < self._grace_s:
            return ""
        return f"it gets no datagrams (UDP) from leader {leader}"

    def _find_silent_voters(self, now: float) -> dict[NodeId, str]:
        """Return this leader's followers whose acknowledgements have been missing for too long."""
        leadership = self._consensus.leadership
        silent = {}
        for voter in self._settings.peers:
            metadata = self._membership.metadata(voter)
            is_follower = (
                metadata and metadata.state is State.FOLLOWING and metadata.leader == self._settings.me
            )
            is_alive = self._membership.status(voter) is Status.ALIVE
            is_writing = metadata and has_cause(metadata.trouble, Cause.SLOW_DISK)
            if is_writing or not (leadership.leading and is_follower and is_alive):
                self._following_since[voter] = now
            elif now - max(self._following_since[voter], leadership.acknowledged_at(voter)) >= self._grace_s:
                silent[voter] = "the leader gets no datagrams (UDP) from it"
        return silent

    def _publish_leader_state(self, now: float) -> None:
        """Publish this leader's ejected workers (W17), how many own slots it uses (W3), and its load."""
        scheduler = self._work.scheduler
        ejections = () if scheduler is None else scheduler.ejections
        self._reporter.set_observed_faults(
            Cause.EJECTED, {ejection.node: ejection.detail for ejection in ejections}
        )
        self._membership.update_metadata(
            now,
            leader_slots=0 if scheduler is None else scheduler.leader_slots,
            load=msgspec.UNSET if scheduler is None else scheduler.sample_load(now),
        )

    def _check_channel(self, now: float) -> str:
        """Return the fault of a node that has had no channel for too long, although there is a leader."""
        leader = None if self._is_connected() or self._consensus.leadership.leading else self._find_leader()
        if leader is None:
            self._channel_ok_at = now
            self.channel_error = ""
        if now - self._channel_ok_at < self._grace_s:
            return ""
        hears_leader = self._consensus.follower.leader is not None
        silence = "TCP gets no response" if hears_leader else "its heartbeats (UDP) do not arrive"
        reason = self._work.leader_problem or self.channel_error or silence
        return f"it is not connected to leader {leader}: {reason}"

    def _is_connected(self) -> bool:
        """Whether this node can exchange jobs with the leader. Only a gateway also needs heartbeats (W2)."""
        hears_leader = self._consensus.follower.leader is not None
        return self._work.is_welcomed and (hears_leader or self._work.executor is not None)

    def _find_leader(self) -> NodeId | None:
        """Return the leader that this node follows, or else one that gossip reports."""
        if self._consensus.follower.leader is not None:
            return self._consensus.follower.leader
        for voter in self._settings.peers:
            metadata = self._membership.metadata(voter)
            if (
                metadata
                and metadata.state is State.LEADING
                and self._membership.status(voter) is Status.ALIVE
            ):
                return voter
        return None

    def assess(self, members: tuple[MemberView, ...], now: float) -> ClusterHealth:
        """Return the health of the cluster; `members` are those of the membership's snapshot."""
        return assess_cluster(self._observe(members, now))

    def _observe(self, members: tuple[MemberView, ...], now: float) -> Observation:
        leader, _epoch = self._consensus.get_known_leader(now)
        requests = self._work.client_requests
        offers = () if requests is None else requests.offers
        return Observation(
            me=self._settings.me,
            leader=leader,
            roles=self._roles,
            members=members,
            own_faults=self._reporter.faults,
            epoch_mismatch=self._explain_epoch_mismatch(now),
            has_shared_store=self._layout is not None,
            database=None if self._layout is None else self._layout.database,
            duplicate_holders=self._duplicate_holders,
            voters=self._consensus.voter_set.voters,
            limits=self._latency.limits,
            is_welcomed=self._work.is_welcomed,
            is_leader_stalled=self._settings.role is Role.GATEWAY and now - self._traffic_at > self._stall_s,
            lacks_default_java=is_default_java_missing(self._settings.default_java, offers),
        )

    def _explain_epoch_mismatch(self, now: float) -> str:
        """Return why this node refuses a leader whose epoch is below its own; empty if there is none."""
        refused = self._consensus.follower.find_stale_leader(now)
        if not refused:
            return ""
        leader, epoch = refused
        return (
            f"node {leader} leads epoch {epoch}, and this node has accepted "
            f"{self._durable_state.record.accepted}: if the cluster was installed again, move "
            "`record.json` out of this node's state_directory, and run `javacluster init --record-only`"
        )

    def explain_refusal(self, response: Respond, now: float) -> Respond:
        """Add the faults of the workers to a refusal for lack of workers (W11)."""
        refusal = response.result
        if not isinstance(refusal, Refusal) or refusal.reason not in _WORKER_SHORTAGE_REASONS:
            return response
        if self._cached_health is None or now >= self._cached_at + self._settings.gossip.interval_s:
            self._cached_health = self.assess(self._membership.snapshot(now).listed, now)
            self._cached_at = now
        workers = [node for node in self._cached_health.nodes.values() if node.role is not Role.GATEWAY]
        causes = describe_faults(worker for worker in workers if not worker.offered_slots)
        if not causes:
            return response
        explained = msgspec.structs.replace(refusal, message=f"{refusal.message} ({causes})")
        return msgspec.structs.replace(response, result=explained)


def _collect_roles(settings: NodeSettings) -> dict[NodeId, Role]:
    return (
        dict.fromkeys(settings.members, Role.GATEWAY)
        | dict.fromkeys(settings.workers, Role.WORKER)
        | dict.fromkeys(settings.peers, Role.PEER)
        | {settings.me: settings.role}
    )
