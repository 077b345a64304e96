"""The voter's side of leadership: the leader that a node follows, and its promises (E6, L1, L2, L4, L7).

Two timeouts run here, and they must not be confused. *F* ends FOLLOWING: without a heartbeat for that long,
or when the channel breaks, the node looks for a leader. *G*, the guard, ends much less easily: it starts
again with every heartbeat acknowledged, and until it is over the node promises nothing to any candidate,
whatever it believes about its leader. The leader's lease rests on G alone (L3, L4): only that leader's own
RESIGN or proposal ends G early. After a start the guard runs as if a heartbeat had just been acknowledged,
and nothing ends that hold-off early.

Observers (gateways, workers, voters that may not vote yet) also follow a leader here; they acknowledge and
promise nothing.
"""

from __future__ import annotations

import attrs

from cluster.config import TimingSettings
from cluster.core.consensus.epoch_validator import EpochValidator
from cluster.core.durable_state import DurableState
from cluster.core.effects import BecameFollower, Level, Log, LostLeader, SendDatagram, Steps
from cluster.core.quorum import VoterSet
from cluster.ids import NO_EPOCH, Boot, Epoch, NodeId
from cluster.wire.messages import Heartbeat, HeartbeatAck, Promise, Propose, Refuse, Resign

RESIGNED_EPOCHS_KEPT = 4
"""Number of epochs remembered that a voter resigned and whose heartbeats may still be under way."""


@attrs.frozen
class PendingProposal:
    """A proposal that arrived during the guard; handled when the guard ends (L4)."""

    sender: NodeId
    boot: Boot
    message: Propose
    expires_at: float


@attrs.frozen
class FollowerSnapshot:
    """The voter's side for status, metrics and logs; `heartbeat_age_s` is None when no leader is followed."""

    leader: NodeId | None
    epoch: Epoch
    heartbeat_age_s: float | None
    guard_s: float
    promises: int
    refusals: int


class Follower:
    """Follows a leader's own heartbeats; grants or refuses proposals."""

    def __init__(
        self,
        settings: TimingSettings,
        me: NodeId,
        voter_set: VoterSet,
        durable_state: DurableState,
        now: float,
    ) -> None:
        self._settings = settings
        self._me = me
        self._voter_set = voter_set
        self._is_voter = me in voter_set
        self._durable_state = durable_state
        self.epoch_validator = EpochValidator(settings.rejoin_s, durable_state)
        self.leader: NodeId | None = None
        self.leader_boot = Boot(0)
        self.epoch = NO_EPOCH
        self.promises = 0
        self.refusals = 0
        self._last_heartbeat_at = 0.0
        self._startup_guard_until = now + settings.guard_s
        self._guard_until = self._startup_guard_until
        self._guarded_leader: tuple[NodeId, int] | None = None
        self._resigned_epochs: dict[NodeId, tuple[int, ...]] = {}
        self._pending_proposal: PendingProposal | None = None
        self._stale_leader: tuple[NodeId, int, float] | None = None

    @property
    def may_vote(self) -> bool:
        """Whether this node is a voter and its durable record lets it vote (N5)."""
        return self._is_voter and self._durable_state.durable.may_vote

    @property
    def guard_until(self) -> float:
        """The time until which nothing may be promised (L4), not even to this node itself (L1)."""
        return self._guard_until

    def find_stale_leader(self, now: float) -> tuple[NodeId, int] | None:
        """A leader heard within F whose epoch is below the one accepted here, and that epoch; else None."""
        heard = self._stale_leader
        if heard is None or now - heard[2] > self._settings.follower_timeout_s:
            return None
        return heard[:2]

    # --- following ------------------------------------------------------------------------------------

    def on_heartbeat(
        self, sender: NodeId, boot: Boot, message: Heartbeat, now: float, priority: int = 0
    ) -> Steps:
        """Process a leader's own heartbeat: follow the leader, acknowledge with `priority` (E6, L2, L8)."""
        if not self._is_followable(sender, message, now):
            return ()
        steps: Steps = ()
        epoch = Epoch(message.epoch)
        ack = (
            (SendDatagram(sender, HeartbeatAck(message.epoch, message.seq, priority)),)
            if self.may_vote
            else ()
        )
        if (self.leader, self.epoch) != (sender, epoch):
            self.leader = sender
            self.epoch = epoch
            steps = (BecameFollower(sender, epoch),)
            if epoch > self._durable_state.record.fence_epoch:
                steps = (*steps, self._durable_state.fence(epoch, sender, boot, ack))
            else:
                steps = (*steps, *self._durable_state.when_durable(ack))
        elif self._durable_state.durable.fence_epoch == epoch:
            steps = ack  # else the acknowledgement of the first heartbeat still waits for the disk (N4)
        self.leader_boot = boot
        self._last_heartbeat_at = now
        if ack:
            drift = self._settings.drift
            guard = max(self._settings.guard_s, message.lease_s * (1 + drift) / (1 - drift))
            self._guard_until = max(self._guard_until, now + guard)
            self._guarded_leader = (sender, message.epoch)
        return steps

    def _is_followable(self, sender: NodeId, message: Heartbeat, now: float) -> bool:
        record = self._durable_state.record
        if sender not in self._voter_set or message.epoch in self._resigned_epochs.get(sender, ()):
            return False
        if message.epoch < record.accepted:
            self._stale_leader = sender, message.epoch, now
            return False
        if not self.epoch_validator.admit(sender, message.epoch, now):
            return False
        if not 0 < message.lease_s <= self._settings.follower_timeout_s:
            return False
        # One leader per epoch: a second one is never followed, whatever it sends (L6).
        return message.epoch != record.fence_epoch or record.fence_leader == sender

    def on_resign(self, sender: NodeId, message: Resign, now: float) -> Steps:
        """Process a RESIGN: void all heartbeats of its epoch, and end G and FOLLOWING for it alone (L5)."""
        if sender not in self._voter_set:
            return ()
        others = [epoch for epoch in self._resigned_epochs.get(sender, ()) if epoch != message.epoch]
        self._resigned_epochs[sender] = (*others, message.epoch)[-RESIGNED_EPOCHS_KEPT:]
        if self._guarded_leader == (sender, message.epoch):
            self._guard_until = min(self._guard_until, max(now, self._startup_guard_until))
            self._guarded_leader = None
        steps: Steps = ()
        if (self.leader, self.epoch) == (sender, message.epoch):
            steps = self.abandon_leader("it resigned")
        return (*steps, *self._process_pending_proposal(now))

    def abandon_leader(self, reason: str) -> Steps:
        """Stop following the leader; the guard stays as it is (L4, L7)."""
        if self.leader is None:
            return ()
        lost = LostLeader(self.leader, self.epoch, reason)
        self.leader = None
        return (lost,)

    # --- promising ------------------------------------------------------------------------------------

    def on_propose(self, sender: NodeId, boot: Boot, message: Propose, now: float) -> Steps:
        """Process a proposal: grant it, refuse it, or respond when the guard ends (L1, L4)."""
        record = self._durable_state.record
        if sender not in self._voter_set or message.voters != self._voter_set.hash or not self.may_vote:
            return ()
        if not self.epoch_validator.admit(sender, message.epoch, now):
            return ()
        if (message.epoch, sender, boot) == (record.accepted, record.promised_node, record.promised_boot):
            # A retransmission; if the first response still waits for the disk, that response is enough.
            return (self._build_promise(sender, message),) if self._durable_state.is_durable() else ()
        follows_another = self.leader is not None and self.leader != sender
        if message.epoch <= record.accepted or follows_another or self._durable_state.is_broken:
            return self.refuse(sender, message)
        if self._guarded_leader is not None and self._guarded_leader[0] == sender:
            self._guard_until = min(self._guard_until, max(now, self._startup_guard_until))
            self._guarded_leader = None
        if now < self._guard_until:
            self._pending_proposal = PendingProposal(sender, boot, message, now + self._settings.handshake_s)
            return ()
        self.promises += 1
        text = f"{self._me}: promising epoch {message.epoch} to node {sender}"
        promise = self._build_promise(sender, message)
        return (
            Log(Level.VERBOSE, text),
            self._durable_state.accept(Epoch(message.epoch), sender, boot, (promise,)),
        )

    def refuse(self, sender: NodeId, message: Propose) -> Steps:
        """Refuse a proposal, and say why: which epoch is accepted here, and which leader is heard (L1)."""
        self.refusals += 1
        accepted = self._durable_state.durable.accepted
        leader = -1 if self.leader is None else self.leader
        epoch = 0 if self.leader is None else self.epoch
        return (SendDatagram(sender, Refuse(message.epoch, message.nonce, accepted, leader, epoch)),)

    def _build_promise(self, sender: NodeId, message: Propose) -> SendDatagram:
        return SendDatagram(sender, Promise(message.epoch, message.nonce, self._voter_set.hash))

    def forget_proposal(self) -> None:
        """Drop the proposal that waits for the guard: a leader grants none (L1), and candidates repeat it."""
        self._pending_proposal = None

    def _process_pending_proposal(self, now: float) -> Steps:
        pending = self._pending_proposal
        if pending is None or now < self._guard_until:
            return ()
        self._pending_proposal = None
        if now >= pending.expires_at:
            return ()
        return self.on_propose(pending.sender, pending.boot, pending.message, now)

    # --- time -----------------------------------------------------------------------------------------

    def tick(self, now: float) -> Steps:
        """Stop following after F without a heartbeat (L7); handle a waiting proposal after the guard (L4)."""
        steps = self._process_pending_proposal(now)
        if self.leader is not None and now >= self._last_heartbeat_at + self._settings.follower_timeout_s:
            steps = (*self.abandon_leader("no heartbeat"), *steps)
        return steps

    def next_deadline(self) -> float | None:
        """The time at which `tick` next has something to do."""
        timeout = None if self.leader is None else self._last_heartbeat_at + self._settings.follower_timeout_s
        if self._pending_proposal is None:
            return timeout
        return self._guard_until if timeout is None else min(timeout, self._guard_until)

    def snapshot(self, now: float) -> FollowerSnapshot:
        """The state for status, metrics and logs."""
        following = self.leader is not None
        return FollowerSnapshot(
            self.leader,
            self.epoch if following else NO_EPOCH,
            now - self._last_heartbeat_at if following else None,
            max(0.0, self._guard_until - now),
            self.promises,
            self.refusals,
        )

    def validate(self) -> None:
        """Assert what must hold between events."""
        record = self._durable_state.record
        assert self.leader is None or self.leader in self._voter_set
        assert self.epoch <= record.fence_epoch, "nobody is followed unfenced (L6)"
        assert self._guard_until >= self._startup_guard_until
