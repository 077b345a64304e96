"""The candidate's and the leader's side of leadership (L1-L3, L5).

    IDLE --elected--> GUARDED --own guard over--> WRITING --durable--> PROPOSING --quorum--> LEADING
                                                                                   |          |
    IDLE <--promised another, or deadline (cool-down)------------------------------+          |
    IDLE <--resigned: lease lost for F, storage error, higher epoch, stop---------------------+
                         LEADING --a voter accepted a higher epoch--> WRITING, and so on (renewal)

LEADING says that a quorum promised the epoch to this very incarnation of this node, the only one that ever
leads it. Whether the node may *act* is another question, answered by `may_act(now)` at each use: only while a
quorum has acknowledged a heartbeat that was **sent** less than L, the length of the lease, ago.
"""

from __future__ import annotations

import enum
import math
import random

import attrs

from cluster.config import TimingSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import (
    BecameLeader,
    Effect,
    HandshakeFailed,
    Level,
    Log,
    LostLeadership,
    SendDatagram,
    Steps,
)
from cluster.core.quorum import VoterSet
from cluster.core.shared.timers import next_multiple
from cluster.ids import EPOCH_STEP, MAX_EPOCH_JUMP, NO_EPOCH, Boot, Epoch, NodeId
from cluster.wire.messages import Heartbeat, HeartbeatAck, Promise, Propose, Refuse, Resign

FAR_RENEWAL_WAITS = 2
"""Time between two renewals for an epoch far above, as a multiple of `rejoin_s`, which N5 and N6 wait for."""

HEARTBEATS_KEPT = 256
"""Heartbeats whose sending time is remembered; an acknowledgement of an older one is worthless anyway."""

RESIGN_REPEATS = 3
"""RESIGN is a datagram, which may be lost: it is sent this many times, a heartbeat period apart."""

NONCE_BITS = 63


class LeadershipPhase(enum.Enum):
    """The phase of the handshake, or of leading after it."""

    IDLE = "idle"
    AWAITING_GUARD = "guarded"
    PERSISTING = "writing"
    PROPOSING = "proposing"
    LEADING = "leading"


@attrs.frozen
class LeadershipSnapshot:
    """Leadership for status, metrics and logs; `lease_s` is what is left of the lease, negative when lost."""

    phase: LeadershipPhase
    epoch: Epoch
    lease_s: float
    handshakes: int
    epochs_led: int
    resignations: int


class Leadership:
    """Opens handshakes, holds the lease, resigns."""

    def __init__(
        self,
        settings: TimingSettings,
        me: NodeId,
        voter_set: VoterSet,
        durable_state: DurableState,
        heartbeat_receivers: tuple[NodeId, ...],
        rng: random.Random,
        *,
        aligned: bool = False,
    ) -> None:
        self._aligned = aligned
        self._settings = settings
        self._me = me
        self._voter_set = voter_set
        self._durable_state = durable_state
        self._rng = rng
        self.heartbeat_receivers = heartbeat_receivers
        self.phase = LeadershipPhase.IDLE
        self.epoch = NO_EPOCH
        self.handshakes = self.epochs_led = self.resignations = 0
        self._highest_seen_epoch = NO_EPOCH
        # the handshake
        self._proposed_epoch = NO_EPOCH
        self._nonce = 0
        self._write_token = 0
        self._promises: set[NodeId] = set()
        self._guard_until = 0.0
        self._next_proposal_at = 0.0
        self._handshake_deadline = math.inf
        self._is_renewing_epoch = False
        self._next_far_renewal_at = -math.inf
        # the lease
        self._leading_since = 0.0
        self._heartbeat_seq = 0
        self._heartbeat_sent_at: dict[int, float] = {}
        self._acked_sent_at: dict[NodeId, float] = {}
        self._lease_end = -math.inf
        self._next_heartbeat_at = 0.0
        self._pending_resign: tuple[Epoch, int, float] | None = None

    @property
    def leading(self) -> bool:
        """Whether a quorum promised `epoch` and this node has not resigned it; a renewal counts (L5)."""
        return self.phase is LeadershipPhase.LEADING or self._is_renewing_epoch

    @property
    def in_handshake(self) -> bool:
        """Whether a handshake is under way."""
        return self.phase in {
            LeadershipPhase.AWAITING_GUARD,
            LeadershipPhase.PERSISTING,
            LeadershipPhase.PROPOSING,
        }

    def lease_until(self) -> float:
        """The time at which the lease ends, counted from the sending of acknowledged heartbeats (L3)."""
        return self._lease_end if self.phase is LeadershipPhase.LEADING else -math.inf

    def may_act(self, now: float) -> bool:
        """Whether this node may act as the leader at this instant (L3). Called several times per event."""
        return self.phase is LeadershipPhase.LEADING and now < self._lease_end

    def _update_lease(self) -> None:
        """Compute when the lease ends: only when acknowledgements change, as it is read far more often."""
        reached = self._voter_set.find_quorum_time([math.inf, *self._acked_sent_at.values()])
        self._lease_end = -math.inf if reached is None else reached + self._settings.lease_s

    def observe_epoch(self, epoch: int) -> None:
        """Note a reported accepted epoch; the next proposal must be above all of them (L1), in steps (N6)."""
        near = min(epoch, self._durable_state.record.accepted + EPOCH_STEP)
        self._highest_seen_epoch = Epoch(max(self._highest_seen_epoch, near))

    # --- the handshake --------------------------------------------------------------------------------

    def start_handshake(self, now: float, guard_until: float) -> Steps:
        """The ballot chose this node: open the handshake as soon as its own guard is over (L1)."""
        if self.phase is not LeadershipPhase.IDLE:
            return ()
        self.handshakes += 1
        self.phase = LeadershipPhase.AWAITING_GUARD
        self._guard_until = guard_until
        return self.tick(now)

    def cancel_handshake(self) -> Steps:
        """End the handshake without a cool-down, as this node promised or follows another node (L1)."""
        if self._is_renewing_epoch:
            return self._resign("promised another")
        if self.in_handshake:
            self.phase = LeadershipPhase.IDLE
        return ()

    def _persist_own_promise(self, now: float) -> Steps:
        """Pick the epoch, and write this node's own promise to disk first (N4)."""
        if self._durable_state.is_broken:
            self.phase = LeadershipPhase.IDLE
            return ()
        epoch = Epoch(max(self._durable_state.record.accepted, self._highest_seen_epoch) + 1)
        self.phase = LeadershipPhase.PERSISTING
        self._proposed_epoch = epoch
        self._handshake_deadline = now + self._settings.handshake_s
        persist = self._durable_state.accept(epoch, self._me, Boot(self._durable_state.record.boot))
        self._write_token = persist.token
        return (persist,)

    def on_persisted(self, token: int, now: float) -> Steps:
        """This node's own promise is durable: ask the other voters."""
        if self.phase is not LeadershipPhase.PERSISTING or token != self._write_token:
            return ()
        self.phase = LeadershipPhase.PROPOSING
        self._nonce = self._rng.getrandbits(NONCE_BITS)
        self._promises = {self._me}
        self._handshake_deadline = now + self._settings.handshake_s
        return (*self._send_proposals(now), *self._become_leader_if_quorum(now))

    def on_promise(self, sender: NodeId, message: Promise, now: float) -> Steps:
        """Count a voter's durable promise, but only before the handshake's deadline (L2)."""
        expected = (self._proposed_epoch, self._nonce, self._voter_set.hash)
        if (
            self.phase is not LeadershipPhase.PROPOSING
            or (message.epoch, message.nonce, message.voters) != expected
        ):
            return ()
        if now >= self._handshake_deadline or sender not in self._voter_set:
            return ()
        self._promises.add(sender)
        return self._become_leader_if_quorum(now)

    def on_refuse(self, sender: NodeId, message: Refuse) -> None:
        """Note the accepted epoch in a voter's refusal, which does not end the handshake (L1)."""
        if sender in self._voter_set:
            self.observe_epoch(message.accepted)

    def _become_leader_if_quorum(self, now: float) -> Steps:
        if not self._voter_set.is_quorum(self._promises):
            return ()
        self.phase = LeadershipPhase.LEADING
        self.epoch = self._proposed_epoch
        self._is_renewing_epoch = False
        self.epochs_led += 1
        self._leading_since = now
        self._heartbeat_sent_at.clear()
        self._acked_sent_at.clear()
        self._update_lease()
        self._pending_resign = None
        fence = self._durable_state.fence(self.epoch, self._me, Boot(self._durable_state.record.boot))
        return (BecameLeader(self.epoch), fence, *self._send_heartbeats(now))

    def _send_proposals(self, now: float) -> Steps:
        self._next_proposal_at = now + self._settings.propose_every_s
        message = Propose(self._proposed_epoch, self._nonce, self._voter_set.hash)
        waiting = (v for v in self._voter_set.others(self._me) if v not in self._promises)
        return tuple(SendDatagram(voter, message) for voter in waiting)

    # --- leading --------------------------------------------------------------------------------------

    def _send_heartbeats(self, now: float) -> tuple[Effect, ...]:
        period_s = self._settings.heartbeat_s
        self._next_heartbeat_at = next_multiple(now, period_s) if self._aligned else now + period_s
        self._heartbeat_seq += 1
        self._heartbeat_sent_at[self._heartbeat_seq] = now
        if len(self._heartbeat_sent_at) > HEARTBEATS_KEPT:
            del self._heartbeat_sent_at[min(self._heartbeat_sent_at)]
        message = Heartbeat(self.epoch, self._heartbeat_seq, self._settings.lease_s)
        return tuple(SendDatagram(node, message) for node in self.heartbeat_receivers)

    def on_heartbeat_ack(self, sender: NodeId, message: HeartbeatAck) -> None:
        """A voter acknowledged a heartbeat: the heartbeat's *sending* time counts for the lease (L3)."""
        sent = self._heartbeat_sent_at.get(message.seq)
        if self.phase is not LeadershipPhase.LEADING or message.epoch != self.epoch or sent is None:
            return
        if (
            sender in self._voter_set
            and sender != self._me
            and sent > self._acked_sent_at.get(sender, -math.inf)
        ):
            self._acked_sent_at[sender] = sent
            self._update_lease()

    def acknowledged_at(self, voter: NodeId) -> float:
        """The sending time of the last heartbeat that a voter has acknowledged; minus infinity for none."""
        return self._acked_sent_at.get(voter, -math.inf)

    def renew_epoch_if_surpassed(self, accepted: int, now: float) -> Steps:
        """Renew leadership, as a LOOKING voter has accepted a higher epoch; without the lease, resign (L5).

        An epoch far above (N6) is approached in steps, and so rarely that the other voters have time to
        follow, and that a voter which lost its disk sees one epoch for long enough (N5): the epoch in the
        LOOKING voter's record may be out of reach for ever.
        """
        self.observe_epoch(accepted)
        if self.phase is not LeadershipPhase.LEADING or accepted <= self.epoch:
            return ()
        if accepted > self.epoch + MAX_EPOCH_JUMP:
            if now < self._next_far_renewal_at:
                return ()
            self._next_far_renewal_at = now + FAR_RENEWAL_WAITS * self._settings.rejoin_s
        if not self.may_act(now):
            return self._resign(f"epoch {accepted} was accepted elsewhere")
        self._is_renewing_epoch = True
        self.handshakes += 1
        text = f"{self._me}: renewing: a voter has accepted epoch {accepted}, above {self.epoch}"
        return (Log(Level.SUMMARY, text), *self._persist_own_promise(now))

    def resign(self, reason: str) -> Steps:
        """Stop leading, and announce it once this node no longer acts as leader (L5)."""
        if self.leading:
            return self._resign(reason)
        return self.cancel_handshake()

    def _resign(self, reason: str) -> Steps:
        epoch = self.epoch
        self.phase = LeadershipPhase.IDLE
        self._is_renewing_epoch = False
        self.resignations += 1
        self._pending_resign = (epoch, RESIGN_REPEATS - 1, self._next_heartbeat_at)
        # LostLeadership comes first: the node stops acting before any other node hears of it.
        return (LostLeadership(epoch, reason), *self._send_resign(epoch))

    def _send_resign(self, epoch: Epoch) -> tuple[Effect, ...]:
        return tuple(SendDatagram(node, Resign(epoch)) for node in self.heartbeat_receivers)

    def on_persist_failed(self) -> Steps:
        """After a failed write a leader resigns, and a candidate gives up (N4, L5)."""
        return self.resign("storage error")

    # --- time -----------------------------------------------------------------------------------------

    def tick(self, now: float) -> Steps:
        """Do what is due: guard over, repeated proposals, deadline, heartbeats, lease, repeated RESIGN."""
        match self.phase:
            case LeadershipPhase.AWAITING_GUARD if now >= self._guard_until:
                return self._persist_own_promise(now)
            case LeadershipPhase.PERSISTING | LeadershipPhase.PROPOSING if now >= self._handshake_deadline:
                return self._on_handshake_timeout()
            case LeadershipPhase.PROPOSING if now >= self._next_proposal_at:
                return self._send_proposals(now)
            case LeadershipPhase.LEADING:
                return self._tick_leading(now)
            case _:
                return self._repeat_resign(now)

    def _on_handshake_timeout(self) -> Steps:
        if self._is_renewing_epoch:
            return self._resign("the renewal was not promised in time")
        self.phase = LeadershipPhase.IDLE
        return (HandshakeFailed(),)

    def _tick_leading(self, now: float) -> Steps:
        if now - max(self.lease_until(), self._leading_since) > self._settings.follower_timeout_s:
            return self._resign("lease lost")
        return self._send_heartbeats(now) if now >= self._next_heartbeat_at else ()

    def _repeat_resign(self, now: float) -> Steps:
        if self._pending_resign is None or now < self._pending_resign[2]:
            return ()
        epoch, left, _ = self._pending_resign
        self._pending_resign = (epoch, left - 1, now + self._settings.heartbeat_s) if left > 1 else None
        return self._send_resign(epoch)

    def next_deadline(self) -> float | None:
        """The time at which `tick` next has something to do."""
        match self.phase:
            case LeadershipPhase.IDLE:
                return self._pending_resign[2] if self._pending_resign else None
            case LeadershipPhase.LEADING:
                return self._next_heartbeat_at
            case LeadershipPhase.AWAITING_GUARD:
                return self._guard_until
            case LeadershipPhase.PERSISTING:
                return self._handshake_deadline
            case LeadershipPhase.PROPOSING:
                return min(self._next_proposal_at, self._handshake_deadline)

    def snapshot(self, now: float) -> LeadershipSnapshot:
        """The state for status, metrics and logs."""
        until = self.lease_until()
        return LeadershipSnapshot(
            self.phase,
            self.epoch if self.leading else NO_EPOCH,
            until - now if until > -math.inf else -1.0,
            self.handshakes,
            self.epochs_led,
            self.resignations,
        )

    def validate(self) -> None:
        """Assert what must hold between events."""
        record = self._durable_state.record
        if self.phase is LeadershipPhase.LEADING:
            assert record.accepted >= self.epoch == record.fence_epoch
            assert record.fence_leader == self._me
            assert self._voter_set.is_quorum(self._promises), "established by a quorum (I4)"
            reckoned = self._lease_end
            self._update_lease()
            assert reckoned == self._lease_end, "the lease follows from the acknowledgements (L3)"
        if self._is_renewing_epoch:
            assert self.phase in {LeadershipPhase.PERSISTING, LeadershipPhase.PROPOSING}
