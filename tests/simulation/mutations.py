"""The mutations: replacements of real functions that break a rule, as a careless change might do."""

from __future__ import annotations

import math
from typing import Any

import msgspec

from cluster.config import TimingSettings, WorkSettings
from cluster.core.consensus.consensus import Consensus
from cluster.core.consensus.election import Election
from cluster.core.consensus.follower import Follower
from cluster.core.consensus.leadership import Leadership, LeadershipPhase
from cluster.core.consensus.rejoin import Rejoin
from cluster.core.durable_state import DurableState
from cluster.core.effects import Dial, Effect, Effects, Log, Persist, Respond, SendDatagram, SendFrame, Steps
from cluster.core.jobs.connections import Connections
from cluster.core.jobs.gateway.job_sender import _NEEDS_OFFERS, JobSender
from cluster.core.jobs.gateway.pending_job import PendingJob
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.gateway.timer_keys import SendTimeout
from cluster.core.jobs.leader.job_lifecycle import JobLifecycle
from cluster.core.jobs.leader.job_table import JobTable
from cluster.core.jobs.leader.lease_gate import LeaseGate
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.leader.worker import Worker
from cluster.core.jobs.leader.worker_table import WorkerTable
from cluster.core.jobs.worker.executor import Executor
from cluster.core.membership.failure_detector import FailureDetector
from cluster.core.membership.member_table import HeartbeatUpdate, Member, MemberTable
from cluster.core.node import NodeCore
from cluster.core.quorum import VoterSet, compute_quorum
from cluster.core.shared.fair_queue import FairQueue
from cluster.ids import Boot, Epoch, NodeId, Round, State, Status, voters_hash
from cluster.net.disk.state_file import GroupCommit
from cluster.wire.messages import (
    Assign,
    CancelRun,
    HeartbeatAck,
    Notification,
    Ping,
    Pong,
    Propose,
    Refuse,
    Release,
    Result,
)
from cluster.wire.runtimes import Offer
from cluster.wire.sealing import ReplayFilter
from tests.simulation import mutations_disk, mutations_links, mutations_slow, mutations_voters

# --- the durable record --------------------------------------------------------------


def _boots_ignored(self: ReplayFilter, sender: int, boot: int, sequence: int) -> str:
    return "" if self.get_state(sender, boot).is_fresh(sequence) else "replayed"


def _oldest_written(self: GroupCommit[Any]) -> object:
    self.in_flight = self._waiting
    self._waiting = []
    return self.in_flight[0]


def _promise_before_durable(
    self: Follower, sender: NodeId, boot: Boot, message: Propose, now: float
) -> Steps:
    steps = _real_proposed(self, sender, boot, message, now)
    unordered: list[Any] = []
    for step in steps:
        if isinstance(step, Persist):
            unordered += [*step.then, Persist(step.record, step.token, ())]
        else:
            unordered.append(step)
    return tuple(unordered)


_real_proposed = Follower.on_propose


def _proposal_before_durable(self: Leadership, now: float) -> Steps:
    """The candidate asks the others while its own promise is still on its way to the disk."""
    steps = _real_propose_myself(self, now)
    if self.phase is not LeadershipPhase.PERSISTING:
        return steps
    return (*steps, *self.on_persisted(self._write_token, now))


_real_propose_myself = Leadership._persist_own_promise


def _refusal_before_durable(self: Follower, sender: NodeId, message: Propose) -> Steps:
    """A refusal tells the accepted epoch while its record may still be on its way to the disk."""
    accepted = self._durable_state.record.accepted
    leader, epoch = (-1, 0) if self.leader is None else (self.leader, self.epoch)
    return (SendDatagram(sender, Refuse(message.epoch, message.nonce, accepted, leader, epoch)),)


def _refusal_names_promised(self: Follower, sender: NodeId, message: Propose) -> Steps:
    """A refusal names the candidate that got the last promise, which may never have led."""
    durable = self._durable_state.durable
    refusal = Refuse(message.epoch, message.nonce, durable.accepted, durable.promised_node, durable.accepted)
    return (SendDatagram(sender, refusal),)


# --- quorum -----------------------------------------------------------------------------------------


def _quorum_one_less(_cls: type[VoterSet], cluster: str, voters: Any) -> VoterSet:
    ordered = tuple(sorted(set(voters)))
    return VoterSet(ordered, max(1, compute_quorum(len(ordered)) - 1), voters_hash(cluster, ordered), ordered)


_real_tick = NodeCore.tick


def _quorum_from_gossip(self: NodeCore, now: float) -> Effects:
    """The quorum is a majority of the voters that gossip takes for alive."""
    voter_set = self.consensus.voter_set
    alive = sum(self.membership.status(voter) is not Status.FAILED for voter in voter_set.voters)
    object.__setattr__(voter_set, "quorum", compute_quorum(alive))
    return _real_tick(self, now)


# --- the lease and the guard ------------------------------------------------------------------------


def _lease_by_timer(self: Leadership, now: float) -> bool:
    """The lease is checked when a heartbeat is sent, not when the lease is used."""
    del now
    at = self._next_heartbeat_at - self._settings.heartbeat_s
    return at < self.lease_until()


def _lease_from_receipt(self: Leadership, sender: NodeId, message: HeartbeatAck, _now: float) -> None:
    """Any acknowledgement counts as one of the newest heartbeat."""
    if self.phase is LeadershipPhase.LEADING and message.epoch == self.epoch and sender in self._voter_set:
        self._acked_sent_at[sender] = max(self._heartbeat_sent_at.values(), default=-math.inf)
        self._update_lease()


def _no_stickiness(self: Follower, sender: NodeId, boot: Boot, message: Propose, now: float) -> Steps:
    """A voter that follows a leader promises another candidate all the same, at once."""
    leader = self.leader
    self.leader = None
    self._guard_until = self._startup_guard_until
    steps = _real_proposed(self, sender, boot, message, now)
    self.leader = leader
    return steps


def _guard_ignored(self: Follower, sender: NodeId, boot: Boot, message: Propose, now: float) -> Steps:
    self._guard_until = max(self._startup_guard_until, min(self._guard_until, now))
    return _real_proposed(self, sender, boot, message, now)


_real_abandon = Follower.abandon_leader


def _hint_lifts_guard(self: Follower, reason: str) -> Steps:
    """M4: a broken channel ends the guard too."""
    if "channel" in reason:
        self._guard_until = self._startup_guard_until
    return _real_abandon(self, reason)


_real_follower_init = Follower.__init__


def _no_hold_off(
    self: Follower,
    settings: TimingSettings,
    me: NodeId,
    voter_set: VoterSet,
    durable_state: DurableState,
    now: float,
) -> None:
    _real_follower_init(self, settings, me, voter_set, durable_state, now)
    self._startup_guard_until = self._guard_until = now


_real_open = Leadership.start_handshake


def _own_promise_in_guard(self: Leadership, now: float, _guard_until: float) -> Steps:
    return _real_open(self, now, now)


def _ack_after_promise(self: Follower, sender: NodeId, message: Any, _now: float) -> bool:
    """M2: an epoch below the promised one is still followed."""
    if sender not in self._voter_set or message.epoch in self._resigned_epochs.get(sender, ()):
        return False
    record = self._durable_state.record
    return message.epoch > record.fence_epoch or (
        message.epoch == record.fence_epoch and record.fence_leader == sender
    )


def _fence_below_accepted(
    self: DurableState, epoch: Epoch, leader: NodeId, boot: Boot, then: Any = ()
) -> Persist:
    """Let the fence be below the accepted epoch, without which `_ack_after_promise` has no effect."""
    record = msgspec.structs.replace(
        self.record, fence_epoch=max(epoch, self.record.fence_epoch), fence_leader=leader
    )
    if epoch > record.accepted:
        record = msgspec.structs.replace(record, accepted=epoch, promised_node=leader, promised_boot=boot)
    return self._write(record, then)


def _leader_grants(self: Any, sender: NodeId, boot: Boot, message: Propose, now: float) -> Steps:
    """M1: a leader without its lease promises another candidate and goes on leading."""
    if sender not in self.voter_set or self.may_act(now):
        return ()
    return self.follower.on_propose(sender, boot, message, now)  # type: ignore[no-any-return]


# --- election ---------------------------------------------------------------------------------------

_real_receive = Election.on_notification


def _wait_for_silence(
    self: Election, sender: NodeId, boot: Boot, sequence: int, note: Notification, now: float
) -> Steps:
    """Every notification that arrives postpones the end of the election."""
    steps = _real_receive(self, sender, boot, sequence, note, now)
    if self._finalize_at is not None:
        self._finalize_at = now + 4 * self._settings.finalize_s
    return steps


def _vote_never_withdrawn(self: Election) -> NodeId:
    """M9: a vote only ever goes up."""
    ranked = [
        (heard.notification.last_epoch, voter)
        for voter, heard in self._received.items()
        if heard.notification.state is State.LOOKING
    ]
    ranked.append((self._durable_state.durable.fence_epoch, self._me))
    return max(max(ranked)[1], self.vote)


def _vote_falls_back(self: Election) -> NodeId:
    """Every fifth vote is for the node itself, whichever other candidates it hears."""
    self.__dict__["asked"] = self.__dict__.get("asked", 0) + 1
    return self._me if self.__dict__["asked"] % 5 == 0 else _real_best(self)


_real_best = Election._choose_candidate


def _ignore_higher_epoch(_self: Leadership, _accepted: int, _now: float) -> Steps:
    """M7: a leader ignores that a higher epoch was accepted elsewhere."""
    return ()


def _round_forgotten(self: Election, now: float) -> Steps:
    """Each election begins at round 1, as if the node had just been started."""
    self.round = Round(0)
    return _real_start(self, now)


_real_start = Election.start

# --- what is shown ----------------------------------------------------------------------------------


def _leading_shown_without_lease(self: Consensus, now: float) -> tuple[State, NodeId | None, Epoch]:
    """A leader that did not resign says that it leads, with its lease or without."""
    if self.leadership.leading:
        return State.LEADING, self._me, self.leadership.epoch
    return _real_shown(self, now)


_real_shown = Consensus.get_public_view

# --- gaining the vote -------------------------------------------------------------------------------

_real_rejoin_init = Rejoin.__init__


def _vote_with_empty_disk(
    self: Rejoin, settings: Any, me: NodeId, voter_set: Any, durable_state: DurableState, *rest: Any
) -> None:
    """M6: a voter with an empty disk may vote at once."""
    if me in voter_set:
        durable_state.record = durable_state.durable = msgspec.structs.replace(
            durable_state.record, may_vote=True
        )
    _real_rejoin_init(self, settings, me, voter_set, durable_state, *rest)


_real_rejoin_tick = Rejoin.tick


def _silence_counts(self: Rejoin, now: float) -> Steps:
    """A leader that was heard once counts as heard until another one is (N5 b)."""
    if self._leader is not None:
        self._stable_until = max(self._stable_until, now)
    return _real_rejoin_tick(self, now)


# --- work -------------------------------------------------------------------------------------------

_real_executor_receive = Executor.on_frame


def _no_fence(
    self: Executor,
    channel: int,
    leader: NodeId,
    leader_boot: Boot,
    frame: Assign | CancelRun | Release,
    now: float,
) -> Effects:
    """Work of any epoch is taken."""
    if isinstance(frame, Assign):
        return self._accept_or_hand_back(channel, frame, now)
    return _real_executor_receive(self, channel, leader, leader_boot, frame, now)


def _old_epochs_taken(
    self: Executor,
    channel: int,
    leader: NodeId,
    leader_boot: Boot,
    frame: Assign | CancelRun | Release,
    now: float,
) -> Effects:
    """An `Assign` of a higher epoch raises the fence, and one of a lower epoch is taken all the same."""
    if isinstance(frame, Assign):
        return self._on_assign(channel, leader, leader_boot, frame, now)
    return _real_executor_receive(self, channel, leader, leader_boot, frame, now)


def _old_leader_kept(self: Connections, leader: NodeId, epoch: Epoch) -> Steps:
    """Channels to earlier leaders stay open, without which `_old_epochs_taken` would get no old orders."""
    steps = _real_follow(self, leader, epoch)
    if not steps:
        return ()
    self.dialled = next((c for c, peer in self._peers.items() if peer.node == leader and peer.dialled), None)
    return (Dial(leader),)


_real_follow = Connections.follow


def _fence_not_durable(_self: DurableState, then: tuple[Effect, ...]) -> tuple[Effect, ...]:
    return then


_real_on_frame = LeaseGate.on_frame


def _dropped_without_lease(self: LeaseGate, event: Any, now: float, *, may_act: bool) -> Steps:
    """M11: what arrives while the lease is lost is forgotten."""
    if self.scheduler is not None and not may_act:
        return ()
    return _real_on_frame(self, event, now, may_act=may_act)


def _acts_without_lease(self: LeaseGate, event: Any, now: float, *, may_act: bool) -> Steps:
    """A leader acts on frames that arrive, whether its lease holds or not."""
    del may_act
    return _real_on_frame(self, event, now, may_act=True)


def _read_without_lease(self: LeaseGate, event: Any, now: float, *, may_act: bool) -> Steps:
    """A leader without its lease answers pings at once, and so must hold all that arrives (W14)."""
    if isinstance(event.frame, Ping) and self.scheduler is not None and not may_act:
        return (SendFrame(event.channel, Pong(event.frame.nonce)),)
    return _real_on_frame(self, event, now, may_act=may_act)


def _results_not_offered(self: Executor, channel: int, _epoch: Epoch, _now: float) -> Effects:
    """Stored results are not sent to the next leader."""
    self._channel = channel
    return ()


def _attempt_not_checked(self: Executor, channel: int, frame: Assign, now: float) -> Effects:
    """A job that runs, or whose result is stored, is taken for a new one."""
    self._results.remove(frame.job.id)
    self._seen_dispatches.clear()
    self._runs.pop(frame.job.id, None)
    return _real_accept(self, channel, frame, now)


_real_accept = Executor._accept_or_hand_back

_real_requests_receive = ClientRequests.on_frame


def _result_accepted_twice(self: ClientRequests, channel: int, frame: Any, now: float) -> Effects:
    """Each result of a job is passed on to the clients that asked for it, also after the first."""
    if isinstance(frame, Result):
        asked = self.__dict__.setdefault("asked", {})
        pending = self._table.jobs.get(frame.job)
        if pending is None and frame.job in asked:
            return tuple(Respond(request, frame.job, frame.outcome) for request in asked[frame.job])
        if pending is not None:
            asked[frame.job] = tuple(pending.requests)
    return _real_requests_receive(self, channel, frame, now)


_real_enqueue = JobSender._enqueue


def _not_sent_again(self: JobSender, pending: PendingJob) -> None:
    """A new leader gets only jobs that no leader had before."""
    if pending.was_ever_sent:
        pending.mark_sent()
        self._timers.clear(SendTimeout(pending.job.id))
    else:
        _real_enqueue(self, pending)


_real_disconnected = ClientRequests.on_disconnected


def _expired_with_its_leader(self: ClientRequests, now: float) -> Effects:
    """When a gateway loses its leader, every job ends as if its deadline had passed."""
    if not self._sender.is_connected:
        return ()
    steps = list(_real_disconnected(self, now))
    for request in tuple(self._table.job_by_request):
        steps.extend(self._on_request_deadline(request, now))
    return tuple(steps)


def _nothing_withdrawn(self: ClientRequests, request: int, now: float) -> Effects:
    """A gateway does not tell its leader that a client left."""
    return tuple(step for step in _real_abandon_request(self, request, now) if isinstance(step, Log))


_real_abandon_request = ClientRequests.on_request_abandoned


def _first_loss_is_one_too_many(self: JobLifecycle, job: str, now: float) -> None:
    """A job that has lost a worker is given up."""
    self._job_table.jobs[job].losses *= WorkSettings().losses_max
    _real_fail_if_too_many_losses(self, job, now)


_real_fail_if_too_many_losses = JobLifecycle._fail_if_too_many_losses


def _allow_unlimited_losses(_self: JobLifecycle, _job: str, _now: float) -> None:
    """A job may lose as many workers as there are."""


_real_remove_connection = Scheduler._remove_connection


def _reset_counts_as_loss(self: Scheduler, channel: int, reason: str, now: float) -> None:
    """M13: a broken channel counts as a lost worker."""
    connection = self._workers.get_connection(channel)
    worker = self._workers.get_worker(connection.node) if connection is not None else None
    jobs = tuple(worker.dispatches) if worker is not None else ()
    _real_remove_connection(self, channel, reason, now)
    for job in jobs:
        assert connection is not None
        self._lifecycle.count_loss(job, connection.node, now)


def _forget_to_requeue(self: Scheduler, channel: int, reason: str, now: float) -> None:
    """A lost worker's jobs wait for it for ever."""
    del reason, now
    if (connection := self._workers.get_connection(channel)) is not None:
        self._workers.remove_connection(connection)


# --- gossip -----------------------------------------------------------------------------------------

_real_merge = MemberTable.merge


def _first_sight_is_alive(
    self: MemberTable, node: NodeId, key: tuple[int, int], now: float, detector: FailureDetector
) -> HeartbeatUpdate | None:
    update = _real_merge(self, node, key, now, detector)
    if update is not None:
        self._set_alive(update.member)
    return update


def _tombstone_forgotten(self: MemberTable, row: Member) -> None:
    del self.members[row.node]


def _verdict_copied(
    self: MemberTable, node: NodeId, key: tuple[int, int], now: float, detector: FailureDetector
) -> HeartbeatUpdate | None:
    """Every row about a node counts as a sign of life, whether its heartbeat has risen or not."""
    update = _real_merge(self, node, key, now, detector)
    row = self.members.get(node)
    if row is not None:
        row.last_seen_at = now
    return update


def _ignore_leader_features(_self: JobSender, kind: Any) -> bool:
    """A leader of any release is given any job."""
    return _NEEDS_OFFERS not in kind


def _ignore_worker_features(self: WorkerTable, job: str, *_wishes: Any, **_named: Any) -> Worker | None:
    """Any worker is given any job."""
    return _real_choose_round_robin(self, job)


_real_choose_round_robin = WorkerTable.choose_round_robin


class _Everything(frozenset[str]):
    def issuperset(self, _needs: object) -> bool:
        return True


def _accept_any_needs(self: Executor, offer: Offer) -> Effects:
    """A worker takes any job, without which `_ignore_worker_features` has no effect on JDKs."""
    steps = _described(self, offer)
    self._capabilities = _Everything()
    return steps


_described = Executor.on_offer_changed


def _block_behind_head(self: FairQueue, fits: Any, skipped: Any) -> dict[str, str]:
    """The job whose turn it is holds up all others until it can be sent."""
    job = self.peek(skipped=skipped)
    if job is None:
        return {}
    tenant, kind = self._tenant_and_kind[job]
    return {tenant: job} if fits(tenant, kind) else {}


def _treat_all_as_new(_self: MemberTable, _node: NodeId, _boot: int, _heartbeat: int) -> bool:
    """No row counts as known, so that `_verdict_copied` gets those that have not risen too."""
    return False


DUPLICATE_DISPATCH = "attempt not checked"
"""Mutation that needs a search of its own (`absence_sweep`).

A leader sends a worker a job that it has already only when a gateway comes back as that job is being stopped.
"""

HEAD_OF_LINE_BLOCKING = "one worker's jobs hold up all"
"""Mutation that shows only where many wait for one worker (`offers_sweep`)."""

LEASED_JOBS_CANCELLED = "leased jobs end with their gateway"
"""Mutation that shows only where gateways share a database of jobs (`takeover_sweep`)."""

GOSSIP = frozenset({"first sight is alive", "tombstone forgotten", "hearsay keeps alive"})

MUTATIONS: dict[str, tuple[str, tuple[tuple[Any, str, Any], ...]]] = {
    **mutations_disk.MUTATIONS,
    **mutations_links.MUTATIONS,
    **mutations_slow.MUTATIONS,
    **mutations_voters.MUTATIONS,
    "boots ignored": ("N6", ((ReplayFilter, "find_drop_reason", _boots_ignored),)),
    "promise not durable": ("N4, L1", ((Follower, "on_propose", _promise_before_durable),)),
    "proposal not durable": ("N4, L1", ((Leadership, "_persist_own_promise", _proposal_before_durable),)),
    "refusal not durable": ("N4, L1", ((Follower, "refuse", _refusal_before_durable),)),
    "refusal names the promised": ("E6, L1", ((Follower, "refuse", _refusal_names_promised),)),
    "oldest of a batch written": ("N4", ((GroupCommit, "_begin", _oldest_written),)),
    "quorum - 1": ("N1", ((VoterSet, "of", classmethod(_quorum_one_less)),)),
    "quorum from gossip": ("N1", ((NodeCore, "tick", _quorum_from_gossip),)),
    "silence counts as a leader": ("N5", ((Rejoin, "tick", _silence_counts),)),
    "amnesiac votes": ("N5", ((Rejoin, "__init__", _vote_with_empty_disk),)),
    "no fence": ("L6", ((Executor, "on_frame", _no_fence),)),
    "lower epochs taken": (
        "L6",
        ((Executor, "on_frame", _old_epochs_taken), (Connections, "follow", _old_leader_kept)),
    ),
    "work before the fence is durable": ("L6, N4", ((DurableState, "when_durable", _fence_not_durable),)),
    "lease by timer": ("L3", ((Leadership, "may_act", _lease_by_timer),)),
    "lease from receipt": ("L3", ((Leadership, "on_heartbeat_ack", _lease_from_receipt),)),
    "no stickiness": ("L4", ((Follower, "on_propose", _no_stickiness),)),
    "promise inside the guard": ("L4", ((Follower, "on_propose", _guard_ignored),)),
    "hint lifts the guard": ("L4, L7", ((Follower, "abandon_leader", _hint_lifts_guard),)),
    "no hold-off after start": ("L4", ((Follower, "__init__", _no_hold_off),)),
    "own promise inside the guard": ("L1, L4", ((Leadership, "start_handshake", _own_promise_in_guard),)),
    "acknowledgement after a promise": (
        "L2",
        ((Follower, "_is_followable", _ack_after_promise), (DurableState, "fence", _fence_below_accepted)),
    ),
    "leader grants": ("L1", ((Consensus, "_on_propose", _leader_grants),)),
    "wait for silence": ("E5", ((Election, "on_notification", _wait_for_silence),)),
    "vote never withdrawn": ("E4", ((Election, "_choose_candidate", _vote_never_withdrawn),)),
    "vote falls back": ("E2", ((Election, "_choose_candidate", _vote_falls_back),)),
    "round forgotten": ("E1, N2", ((Election, "start", _round_forgotten),)),
    "never outrun": ("L5", ((Leadership, "renew_epoch_if_surpassed", _ignore_higher_epoch),)),
    "leading shown without lease": ("L3", ((Consensus, "get_public_view", _leading_shown_without_lease),)),
    "acts without lease": ("L3", ((LeaseGate, "on_frame", _acts_without_lease),)),
    "frames dropped without lease": ("L3", ((LeaseGate, "on_frame", _dropped_without_lease),)),
    "read without lease": ("L3, W14", ((LeaseGate, "on_frame", _read_without_lease),)),
    "results not offered again": ("W5, W7", ((Executor, "on_welcome", _results_not_offered),)),
    "pending jobs not sent again": ("W7", ((JobSender, "_enqueue", _not_sent_again),)),
    DUPLICATE_DISPATCH: ("W5", ((Executor, "_accept_or_hand_back", _attempt_not_checked),)),
    "result accepted twice": ("W8", ((ClientRequests, "on_frame", _result_accepted_twice),)),
    "reset counts as loss": ("W6", ((Scheduler, "_remove_connection", _reset_counts_as_loss),)),
    "first loss is the last": (
        "W6",
        ((JobLifecycle, "_fail_if_too_many_losses", _first_loss_is_one_too_many),),
    ),
    "poison passed on": ("W6", ((JobLifecycle, "_fail_if_too_many_losses", _allow_unlimited_losses),)),
    "expired with its leader": ("W4", ((ClientRequests, "on_disconnected", _expired_with_its_leader),)),
    LEASED_JOBS_CANCELLED: ("W9", ((JobTable, "disown_gateway_jobs", JobTable.list_gateway_jobs),)),
    "nothing withdrawn": ("W9", ((ClientRequests, "on_request_abandoned", _nothing_withdrawn),)),
    "lost worker's jobs stay": ("W6", ((Scheduler, "_remove_connection", _forget_to_requeue),)),
    "a leader's features ignored": ("V3", ((JobSender, "_leader_supports", _ignore_leader_features),)),
    "a worker's features ignored": ("V4", ((WorkerTable, "choose_round_robin", _ignore_worker_features),)),
    "a worker's JDKs ignored": (
        "W15",
        (
            (WorkerTable, "choose_round_robin", _ignore_worker_features),
            (Executor, "on_offer_changed", _accept_any_needs),
        ),
    ),
    HEAD_OF_LINE_BLOCKING: ("W15", ((FairQueue, "list_heads", _block_behind_head),)),
    "first sight is alive": ("G2", ((MemberTable, "merge", _first_sight_is_alive),)),
    "tombstone forgotten": ("G3", ((MemberTable, "remove", _tombstone_forgotten),)),
    "hearsay keeps alive": (
        "G2",
        ((MemberTable, "merge", _verdict_copied), (MemberTable, "is_up_to_date", _treat_all_as_new)),
    ),
}
