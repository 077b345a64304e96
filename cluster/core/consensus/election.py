"""The election of a candidate: ZooKeeper's fast leader election, made safe for UDP (E1-E5).

An election gives no authority. A ballot only chooses the one candidate that opens the handshake of
`leadership.py`; safety is ensured there. Votes depend on what is heard *now*: a vote may go only to a
candidate whose own notifications arrived lately and that hears a quorum itself, and is withdrawn when that
ceases (E4), so that neither failed nor half-connected nodes win again and again.

Theory of operation: while LOOKING, every voter repeats one `Notification` to all others. Each one that
arrives updates `_received` (the newest notification of each voter) and `_votes` (its vote, if it is of this
round). After each change `_update_vote` recomputes the vote from what is heard, sends it if it changed, and
starts, keeps or drops the fixed deadline of E5. The time is an argument; randomness is a `random.Random`.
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

EXPIRY_PERIODS = 3
"""E4: a voter's notification counts for this many of its own resend periods."""

ROUND_STEP = 2**20
"""One notification raises the round by at most this much (N6). Rounds are kept in memory only, so a voter
that has just started may have far to go."""

ROUND_STEP_INTERVAL_S = 1.0
"""Seconds between two raises by `ROUND_STEP`: a new round empties the tally, and E5 needs a while without
one."""

JITTER = 0.2
"""E3: resend periods vary by this fraction, so that voters do not all send at the same moments."""

RESEND_BACKOFF_FACTOR = 1.5
"""E3: factor by which the resend period grows while no voter is heard."""

NON_VOTER_REPLY_INTERVAL_S = 1.0
"""E3: minimum seconds between two responses to the same node that does not vote."""

NON_VOTERS_MAX = 256
"""Maximum number of nodes without a vote that are remembered for that limit."""


@attrs.frozen
class ReceivedNotification:
    """The newest notification of one voter, and until when it counts."""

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
    """One voter's part in the ballot."""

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
        self.priority = Priority.NORMAL
        self.round = Round(0)
        self.vote = me
        self.decided_rounds = 0
        self.dropped = 0
        self._received: dict[NodeId, ReceivedNotification] = {}
        self._votes: dict[NodeId, NodeId] = {}
        self._last_broadcast: tuple[NodeId, bool, bool] | None = None
        self._resend_period_s = settings.resend_s
        self._resend_at = 0.0
        self._cooldown_until = 0.0
        self._finalize_at: float | None = None
        self._winner_deadline: float | None = None
        self._next_round_step_at = -math.inf
        self._next_reply_at: dict[NodeId, float] = {}

    # --- calls from the node --------------------------------------------------------------------------

    def start(self, now: float) -> Steps:
        """Become LOOKING: start a new round and vote for this node itself (E1)."""
        self.looking = True
        self._resend_period_s = self._settings.resend_s
        return self._start_round(Round(self.round + 1), now)

    def stop(self) -> None:
        """End the ballot for this node, as a leader was found."""
        self.looking = False
        self._votes.clear()
        self._finalize_at = self._winner_deadline = None

    def start_cooldown(self, now: float) -> Steps:
        """This node's handshake reached its deadline: let other candidates try first (E4)."""
        low = self._settings.cool_down_min_s
        high = self._settings.cool_down_max_s
        self._cooldown_until = now + self._rng.uniform(low, high)
        return self._start_round(Round(self.round + 1), now) if self.looking else ()

    # --- notifications from others --------------------------------------------------------------------

    def on_notification(
        self, sender: NodeId, boot: Boot, sequence: int, notification: Notification, now: float
    ) -> Steps:
        """Process a notification from a voter (E2).

        A node that is not LOOKING only remembers it here, and replies through `reply_with_leader`.
        """
        if notification.voters != self._voter_set.hash:
            return ()  # another voter list: `Consensus.on_datagram` counts and logs it (N1)
        if not self._is_valid_and_new(sender, boot, sequence, notification):
            self.dropped += 1
            return ()
        expires_at = now + EXPIRY_PERIODS * min(
            notification.resend_s, self._settings.resend_max_s * (1 + JITTER)
        )
        self._received[sender] = ReceivedNotification(boot, sequence, expires_at, notification)
        if not self.looking:
            return ()
        self._reset_resend_backoff(now)
        if notification.state is not State.LOOKING:
            self._votes.pop(sender, None)
            return self._update_vote(now)
        if notification.round < self.round:
            return (SendDatagram(sender, self.build_notification()), *self._update_vote(now))
        steps: Steps = ()
        if notification.round > self.round + ROUND_STEP:
            if now < self._next_round_step_at:
                return ()  # between two steps, voters whose rounds are near can finish their ballot
            self._next_round_step_at = now + ROUND_STEP_INTERVAL_S
            return self._start_round(Round(self.round + ROUND_STEP), now)
        if notification.round > self.round:
            steps = self._start_round(Round(notification.round), now)
        self._votes[sender] = NodeId(notification.vote)
        return (*steps, *self._update_vote(now))

    def reply_with_leader(
        self, sender: NodeId, notification: Notification, reply: Notification, now: float
    ) -> Steps:
        """FOLLOWING and LEADING nodes respond to a LOOKING one with what they follow (E6, E3)."""
        if notification.state is not State.LOOKING:
            return ()
        if notification.voters != self._voter_set.hash:
            return ()  # another voter list: `Consensus.on_datagram` counts and logs it (N1)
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
        known = self._received.get(sender)
        return known is None or (boot, sequence) > (known.boot, known.sequence)

    def _reset_resend_backoff(self, now: float) -> None:
        """Another voter was heard: send the next notification soon, even if it was put off (E3)."""
        self._resend_period_s = self._settings.resend_s
        if self._resend_at > now + self._resend_period_s * (1 + JITTER):
            self._resend_at = self._draw_resend_time(now)

    # --- time -----------------------------------------------------------------------------------------

    def tick(self, now: float) -> Steps:
        """Do what is due: resend, forget old notifications, finalize, or stop waiting for the winner."""
        if not self.looking:
            return ()
        if self._winner_deadline is not None and now >= self._winner_deadline:
            return self._start_round(Round(self.round + 1), now)
        steps = self._update_vote(now)
        if self.looking and now >= self._resend_at:
            steps = (*steps, *self._broadcast(now))
            self._resend_period_s = min(
                self._resend_period_s * RESEND_BACKOFF_FACTOR, self._settings.resend_max_s
            )
        return steps

    def next_deadline(self) -> float | None:
        """The time at which `tick` next has something to do."""
        if not self.looking:
            return None
        moments = [self._resend_at, *(received.expires_at for received in self._received.values())]
        moments += [m for m in (self._finalize_at, self._winner_deadline) if m is not None]
        if self._cooldown_until:
            moments.append(self._cooldown_until)
        return min(moments)

    # --- the ballot -----------------------------------------------------------------------------------

    def _start_round(self, number: Round, now: float) -> Steps:
        self.round = number
        self.vote = self._me
        self._votes.clear()
        self._finalize_at = self._winner_deadline = None
        self._last_broadcast = None
        return self._update_vote(now)

    def _update_vote(self, now: float) -> Steps:
        """Recompute everything that follows from what is heard; send changes, and check for a decision."""
        for voter in [v for v, received in self._received.items() if received.expires_at <= now]:
            del self._received[voter]
            self._votes.pop(voter, None)
        if self._cooldown_until and now >= self._cooldown_until:
            self._cooldown_until = 0.0
        best = self._choose_candidate()
        if best != self.vote:
            self.vote = best
            self._finalize_at = self._winner_deadline = None
        steps: Steps = ()
        if self._last_broadcast != (self.vote, self.hears_quorum(), self.is_eligible()):
            steps = self._broadcast(now)
        return (*steps, *self._count_votes(now))

    def _choose_candidate(self) -> NodeId:
        """The best eligible candidate, by (rank, node id); else this node (E1, E4, E7)."""
        ranked = [
            (received.notification.last_epoch, voter)
            for voter, received in self._received.items()
            if received.notification.state is State.LOOKING
            and received.notification.hears_quorum
            and received.notification.eligible
        ]
        if self._is_candidate():
            ranked.append((self._compute_rank(), self._me))
        return max(ranked)[1] if ranked else self._me

    def _compute_rank(self) -> int:
        """The epoch last followed or led (E1), or a lower priority, which is below all epochs (E7)."""
        if self.priority is Priority.NORMAL:
            return self._durable_state.durable.fence_epoch
        return int(self.priority)

    def _count_votes(self, now: float) -> Steps:
        """E5: once a quorum votes as this node does, wait until a fixed deadline and count again."""
        supporters = [voter for voter, vote in self._votes.items() if vote == self.vote]
        has_quorum = self._voter_set.is_quorum([*supporters, self._me])
        if not has_quorum or (self.vote == self._me and not self._is_candidate()):
            self._finalize_at = None
            return ()
        if self._winner_deadline is not None:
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

    def _broadcast(self, now: float) -> Steps:
        """Send the notification to all other voters, and set the time to repeat it (E3)."""
        self._last_broadcast = (self.vote, self.hears_quorum(), self.is_eligible())
        self._resend_at = self._draw_resend_time(now)
        notification = self.build_notification()
        return tuple(SendDatagram(voter, notification) for voter in self._voter_set.others(self._me))

    def _draw_resend_time(self, now: float) -> float:
        return now + self._resend_period_s * self._rng.uniform(1 - JITTER, 1 + JITTER)

    def build_notification(
        self, state: State = State.LOOKING, leader: NodeId | None = None, epoch: int = 0
    ) -> Notification:
        """Build this node's notification; only durable numbers leave the node (N4)."""
        durable = self._durable_state.durable
        return Notification(
            round=self.round,
            vote=self.vote,
            state=state,
            accepted=durable.accepted,
            last_epoch=self._compute_rank(),
            hears_quorum=self.hears_quorum(),
            eligible=self.is_eligible(),
            leader=-1 if leader is None else leader,
            epoch=epoch,
            resend_s=self._resend_period_s * (1 + JITTER),
            voters=self._voter_set.hash,
        )

    def hears_quorum(self) -> bool:
        """Whether the voters heard lately, together with this node, are a quorum (E1)."""
        return self._voter_set.is_quorum([*self._received, self._me])

    def is_eligible(self) -> bool:
        """Whether others may vote for this node (E4)."""
        durable_state = self._durable_state
        return not (
            self._cooldown_until
            or self.stopping
            or durable_state.is_broken
            or not durable_state.durable.may_vote
        )

    def get_successor_priority(self, now: float) -> Priority:
        """The priority to report to the leader, which must not resign for an ineligible peer (L8)."""
        if self.stopping or self._durable_state.is_broken or now < self._cooldown_until:
            return Priority.INELIGIBLE
        return self.priority

    def _is_candidate(self) -> bool:
        return self.is_eligible() and self.hears_quorum()

    def snapshot(self) -> ElectionSnapshot:
        """The state for status, metrics and logs."""
        return ElectionSnapshot(
            self.looking,
            self.round,
            self.vote,
            self.hears_quorum(),
            bool(self._cooldown_until),
            self.decided_rounds,
            self.dropped,
        )

    def validate(self) -> None:
        """Assert what must hold between events."""
        assert self._me not in self._received
        assert self.vote in self._voter_set or not self.looking
        assert all(voter in self._voter_set for voter in (*self._received, *self._votes))
        assert self.looking or not (self._votes or self._finalize_at or self._winner_deadline)
