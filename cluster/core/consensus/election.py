"""The election of a candidate: ZooKeeper's fast leader election, adapted to UDP (E1-E5).

An election gives no authority. It only chooses the candidate that starts the handshake of `leadership.py`,
which ensures safety. A vote goes only to a candidate whose own notifications arrived recently and that hears
a quorum itself. The vote is withdrawn when that ends, so failed or half-connected nodes do not keep winning.

A LOOKING voter repeats its `Notification` to all other voters. Each one that arrives updates `_received` and,
if it is of the current round, `_votes`. Then `_update_vote` chooses the best candidate and broadcasts any
change, and `_count_votes` decides the round once a quorum has agreed for `finalize_s`.
"""

from __future__ import annotations

import math
import random

import attrs

from cluster.config import TimingSettings
from cluster.core.consensus.handover import Priority
from cluster.core.durable_state import DurableState
from cluster.core.effects import ElectionDecided, Level, Log, SendDatagram, Steps
from cluster.core.quorum import VoterSet
from cluster.ids import Boot, NodeId, Round, State
from cluster.wire.messages import Notification
from cluster.wire.voters import get_stamp

EXPIRY_PERIODS = 3
"""A notification expires after this many of its sender's resend periods (E4)."""

ROUND_STEP = 2**20
"""One notification raises the round by at most this much, so a wrong number can't use up 64 bits (N6). Rounds
are kept in memory only, so a voter that has just started may need several steps."""

ROUND_STEP_INTERVAL_S = 1.0
"""Seconds between two raises by `ROUND_STEP`: a new round discards the votes, so a decision needs a pause."""

JITTER = 0.2
"""Resend periods vary by this fraction, so that voters do not all send at the same moments (E3)."""

RESEND_BACKOFF_FACTOR = 1.5
"""The resend period grows by this factor while no notification arrives (E3)."""

NON_VOTER_REPLY_INTERVAL_S = 1.0
"""Minimum seconds between two replies to the same node that is no voter (E3)."""

SLOW_RANK = 0
"""The rank of a slow peer: below all epochs, and above the reduced priorities (E8)."""

NON_VOTERS_MAX = 256
"""Maximum number of nodes that are remembered for that rate limit."""


@attrs.frozen
class ReceivedNotification:
    """The newest notification of one voter; `boot` and `sequence` order its datagrams."""

    boot: Boot
    sequence: int
    expires_at: float
    notification: Notification


@attrs.frozen
class ElectionSnapshot:
    """The state of the election, for status, metrics and logs.

    Attributes:
        dropped: notifications that were old, repeated or implausible.
    """

    looking: bool
    round: Round
    vote: NodeId
    hears_quorum: bool
    in_cooldown: bool
    decided_rounds: int
    dropped: int


class Election:
    """One voter's part in the election.

    Attributes:
        looking: this node has no leader, and takes part in the election.
        stopping: this node shuts down, and is no candidate.
        vote: the candidate that this node votes for.
        is_slow, is_too_distant: see `Fitness`.
        is_proposing: this node's handshake is under way.
    """

    def __init__(
        self,
        settings: TimingSettings,
        me: NodeId,
        voter_set: VoterSet,
        durable_state: DurableState,
        rng: random.Random,
    ) -> None:
        self._settings = settings
        self._me = me
        self._voter_set = voter_set
        self._durable_state = durable_state
        self._rng = rng
        self.looking = False
        self.stopping = False
        self.is_slow = False
        self.is_too_distant = False
        self.is_proposing = False
        self.priority = Priority.NORMAL
        self.round = Round(0)
        self.vote = me
        self.decided_rounds = 0
        self.dropped = 0
        self._received: dict[NodeId, ReceivedNotification] = {}
        self._votes: dict[NodeId, NodeId] = {}  # voter -> candidate, in this round
        self._last_broadcast: tuple[NodeId, bool, bool] | None = None
        self._resend_period_s = settings.resend_s
        self._resend_at = 0.0
        self._cooldown_until: float | None = None
        self._finalize_at: float | None = None  # set while a quorum agrees: the round is decided then
        self._winner_deadline: float | None = None  # set once it is decided: the winner must lead by then
        self._next_round_step_at = -math.inf
        self._next_reply_at: dict[NodeId, float] = {}

    # --- calls from the node --------------------------------------------------------------------------

    def start(self, now: float) -> Steps:
        """Become LOOKING, and start a new round (E1)."""
        self.looking = True
        self._resend_period_s = self._settings.resend_s
        return self._start_round(Round(self.round + 1), now)

    def stop(self) -> None:
        """Leave the election, as this node now follows or leads."""
        self.looking = False
        self._votes.clear()
        self._reset_decision()

    def set_voters(self, voter_set: VoterSet, now: float) -> Steps:
        """Use this list. If it is another, the notifications for the former one no longer count (R3)."""
        is_same_list = voter_set.hash == self._voter_set.hash
        self._voter_set = voter_set
        if is_same_list:
            return ()
        self._received.clear()
        return self.start(now) if self.looking else ()

    def start_cooldown(self, now: float) -> Steps:
        """Be no candidate for a random time, so that others try first after a failed handshake (E4)."""
        cooldown_s = self._rng.uniform(self._settings.cool_down_min_s, self._settings.cool_down_max_s)
        self._cooldown_until = now + cooldown_s
        self.is_proposing = False
        return self._start_round(Round(self.round + 1), now) if self.looking else ()

    # --- notifications from others --------------------------------------------------------------------

    def on_notification(
        self, sender: NodeId, boot: Boot, sequence: int, notification: Notification, now: float
    ) -> Steps:
        """Store a voter's notification and, while LOOKING, count its vote (E2)."""
        if notification.voters != self._voter_set.hash:
            return ()  # another voter list: `Consensus.on_datagram` replaces one of the two, or reports it
        if not self._is_valid_and_new(sender, boot, sequence, notification):
            self.dropped += 1
            return ()
        period_s = min(notification.resend_s, self._settings.resend_max_s * (1 + JITTER))
        expires_at = now + EXPIRY_PERIODS * period_s
        self._received[sender] = ReceivedNotification(boot, sequence, expires_at, notification)
        if not self.looking:
            return ()
        self._reset_resend_backoff(now)
        if notification.state is not State.LOOKING:
            self._votes.pop(sender, None)
            return self._update_vote(now)
        if notification.round < self.round:
            return (SendDatagram(sender, self.build_notification()), *self._update_vote(now))
        if notification.round > self.round + ROUND_STEP:
            return self._step_towards_far_round(now)
        steps: Steps = ()
        if notification.round > self.round:
            steps = self._start_round(Round(notification.round), now)
        self._votes[sender] = NodeId(notification.vote)
        return (*steps, *self._update_vote(now))

    def reply_with_leader(
        self, sender: NodeId, notification: Notification, reply: Notification, now: float
    ) -> Steps:
        """Send a LOOKING node `reply`, which names this node's leader. Non-voters are rate-limited (E3)."""
        if notification.state is not State.LOOKING:
            return ()
        if notification.voters != self._voter_set.hash:
            return ()
        if sender not in self._voter_set:
            if now < self._next_reply_at.get(sender, 0.0):
                return ()
            if len(self._next_reply_at) >= NON_VOTERS_MAX:
                self._next_reply_at.clear()
            self._next_reply_at[sender] = now + NON_VOTER_REPLY_INTERVAL_S
        return (SendDatagram(sender, reply),)

    def _is_valid_and_new(
        self, sender: NodeId, boot: Boot, sequence: int, notification: Notification
    ) -> bool:
        """Whether the notification is from a voter, plausible, and newer than the last one from it (N6)."""
        if sender not in self._voter_set or notification.vote not in self._voter_set:
            return False
        if not notification.resend_s > 0:  # also NaN
            return False
        previous = self._received.get(sender)
        return previous is None or (boot, sequence) > (previous.boot, previous.sequence)

    def _reset_resend_backoff(self, now: float) -> None:
        """Return to the shortest resend period, as another voter is reachable (E3)."""
        self._resend_period_s = self._settings.resend_s
        if self._resend_at > now + self._resend_period_s * (1 + JITTER):
            self._resend_at = self._draw_resend_time(now)

    def _step_towards_far_round(self, now: float) -> Steps:
        if now < self._next_round_step_at:
            return ()  # between two steps, voters whose rounds are near can finish their election
        self._next_round_step_at = now + ROUND_STEP_INTERVAL_S
        return self._start_round(Round(self.round + ROUND_STEP), now)

    # --- time -----------------------------------------------------------------------------------------

    def tick(self, now: float) -> Steps:
        """Do what is due: stop waiting for the winner, expire notifications, decide the round, or resend."""
        if not self.looking:
            return ()
        if self._winner_deadline is not None and now >= self._winner_deadline:
            return self._start_round(Round(self.round + 1), now)
        steps = self._update_vote(now)
        if now >= self._resend_at:
            steps = (*steps, *self._broadcast(now))
            longer_period_s = self._resend_period_s * RESEND_BACKOFF_FACTOR
            self._resend_period_s = min(longer_period_s, self._settings.resend_max_s)
        return steps

    def next_deadline(self) -> float | None:
        """The time at which `tick` next has something to do."""
        if not self.looking:
            return None
        deadlines = [received.expires_at for received in self._received.values()]
        deadlines.append(self._resend_at)
        for deadline in (self._finalize_at, self._winner_deadline, self._cooldown_until):
            if deadline is not None:
                deadlines.append(deadline)
        return min(deadlines)

    # --- voting ---------------------------------------------------------------------------------------

    def _start_round(self, number: Round, now: float) -> Steps:
        self.round = number
        self.vote = self._me
        self._votes.clear()
        self._reset_decision()
        self._last_broadcast = None
        return self._update_vote(now)

    def _reset_decision(self) -> None:
        self._finalize_at = None
        self._winner_deadline = None

    def _update_vote(self, now: float) -> Steps:
        """Vote for the candidate that is best now, broadcast any change, and count the votes."""
        self._expire_notifications(now)
        if self._cooldown_until is not None and now >= self._cooldown_until:
            self._cooldown_until = None
        best = self._choose_candidate()
        if best != self.vote:
            self.vote = best
            self._reset_decision()
        steps: Steps = ()
        if self._last_broadcast != self._get_broadcast_state():
            steps = self._broadcast(now)
        return (*steps, *self._count_votes(now))

    def _expire_notifications(self, now: float) -> None:
        expired = [voter for voter, received in self._received.items() if received.expires_at <= now]
        for voter in expired:
            del self._received[voter]
            self._votes.pop(voter, None)

    def _choose_candidate(self) -> NodeId:
        """Return the best candidate by stamp (R3), rank and id; without any, this node (E1)."""
        candidates = []
        for voter, received in self._received.items():
            notification = received.notification
            if notification.state is State.LOOKING and notification.hears_quorum and notification.eligible:
                rank = notification.last_epoch
                candidates.append((get_stamp(notification.voter_list), rank, voter))
        if self._is_candidate():
            candidates.append((self._voter_set.stamp, self._compute_rank(), self._me))
        if not candidates:
            return self._me
        _stamp, _rank, best = max(candidates)
        return best

    def _compute_rank(self) -> int:
        """Return the epoch last followed or led (E1), or a reduced priority, which is negative (E7)."""
        if self.priority is Priority.NORMAL:
            return SLOW_RANK if self.is_slow else self._durable_state.durable.fence_epoch
        return int(self.priority)

    def _count_votes(self, now: float) -> Steps:
        """Decide the round once a quorum has voted as this node does for `finalize_s` (E5).

        The wait gives a better candidate time to appear.
        """
        supporters = [voter for voter, vote in self._votes.items() if vote == self.vote]
        has_quorum = self._voter_set.is_quorum([*supporters, self._me])
        has_candidate = self.vote != self._me or (self._is_candidate() and not self._hears_handshake())
        if not (has_quorum and has_candidate):
            self._finalize_at = None
            return ()
        is_decided = self._winner_deadline is not None
        if is_decided:
            return ()
        if self._finalize_at is None:
            self._finalize_at = now + self._settings.finalize_s
        if now < self._finalize_at:
            return ()
        self._finalize_at = None
        self._winner_deadline = now + self._settings.handshake_s
        self.decided_rounds += 1
        text = f"{self._me}: round {self.round} is decided for node {self.vote}"
        return (Log(Level.VERBOSE, text), ElectionDecided(self.vote))

    def _hears_handshake(self) -> bool:
        """Whether another voter's handshake is under way. On slow disks, a second one would undo it (E5)."""
        notifications = [received.notification for received in self._received.values()]
        return any(notification.proposing and notification.hears_quorum for notification in notifications)

    def _broadcast(self, now: float) -> Steps:
        """Send the notification to all other voters, and set the time to resend it (E3)."""
        self._last_broadcast = self._get_broadcast_state()
        self._resend_at = self._draw_resend_time(now)
        notification = self.build_notification()
        return tuple(SendDatagram(voter, notification) for voter in self._voter_set.others(self._me))

    def _get_broadcast_state(self) -> tuple[NodeId, bool, bool]:
        """Return the fields of the notification whose change is broadcast at once."""
        return self.vote, self.hears_quorum(), self.is_eligible()

    def _draw_resend_time(self, now: float) -> float:
        return now + self._resend_period_s * self._rng.uniform(1 - JITTER, 1 + JITTER)

    def build_notification(
        self, state: State = State.LOOKING, leader: NodeId | None = None, epoch: int = 0
    ) -> Notification:
        """Build this node's notification, only from epochs that are already on disk (N4)."""
        return Notification(
            round=self.round,
            vote=self.vote,
            state=state,
            accepted=self._durable_state.durable.accepted,
            last_epoch=self._compute_rank(),
            hears_quorum=self.hears_quorum(),
            eligible=self.is_eligible(),
            leader=-1 if leader is None else leader,
            epoch=epoch,
            resend_s=self._resend_period_s * (1 + JITTER),
            voters=self._voter_set.hash,
            voter_list=self._voter_set.stamped,
            proposing=self.is_proposing,
            writing=self._durable_state.is_writing(),
        )

    def hears_quorum(self) -> bool:
        """Whether this node and the voters with unexpired notifications are a quorum (E1)."""
        return self._voter_set.is_quorum([*self._received, self._me])

    def is_eligible(self) -> bool:
        """Whether others may vote for this node (E4, E8, R3)."""
        if self.is_too_distant:
            return False
        if self._cooldown_until is not None or self.stopping or self._me not in self._voter_set:
            return False
        return self._durable_state.durable.may_vote and not self._durable_state.is_broken

    def get_successor_priority(self, now: float) -> Priority:
        """Return the priority to report to the leader, which must not resign for an ineligible peer (L8)."""
        in_cooldown = self._cooldown_until is not None and now < self._cooldown_until
        if self.stopping or self._durable_state.is_broken or in_cooldown or self.is_too_distant:
            return Priority.INELIGIBLE
        return self.priority

    def _is_candidate(self) -> bool:
        return self.is_eligible() and self.hears_quorum()

    def snapshot(self) -> ElectionSnapshot:
        """The state for status, metrics and logs."""
        return ElectionSnapshot(
            looking=self.looking,
            round=self.round,
            vote=self.vote,
            hears_quorum=self.hears_quorum(),
            in_cooldown=self._cooldown_until is not None,
            decided_rounds=self.decided_rounds,
            dropped=self.dropped,
        )

    def validate(self) -> None:
        """Assert what must hold between events."""
        assert self._me not in self._received
        assert self.vote in self._voter_set or self.vote == self._me or not self.looking
        assert all(voter in self._voter_set for voter in (*self._received, *self._votes))
        assert self.looking or not (self._votes or self._finalize_at or self._winner_deadline)
