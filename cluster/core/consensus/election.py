"""The election of a candidate: ZooKeeper's fast leader election, made safe for UDP (E1-E5).

An election gives no authority. A ballot only chooses the one candidate that opens the handshake of
`leadership.py`; safety is ensured there. Votes depend on what is heard *now*: a vote may go only to a
candidate whose own notifications arrived lately and that hears a quorum itself, and is withdrawn when that
ceases (E4), so that neither failed nor half-connected nodes win again and again.

Theory of operation: while LOOKING, every voter repeats one `Notification` to all others. Each one that
arrives updates `_heard` (the newest notification of each voter) and `_tally` (its vote, if it is of this
round). After each change `_settle` recomputes the vote from what is heard, sends it if it changed, and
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

HORIZON_PERIODS = 3
"""E4: a voter's notification counts for this many of its own resend periods."""

ROUND_STEP = 2**20
"""One notification raises the round by at most this much (N6). Rounds are kept in memory only, so a voter
that has just started may have far to go."""

STEP_EVERY_S = 1.0
"""Seconds between two raises by `ROUND_STEP`: a new round empties the tally, and E5 needs a while without
one."""

JITTER = 0.2
"""E3: resend periods vary by this fraction, so that voters do not all send at the same moments."""

BACK_OFF = 1.5
"""E3: factor by which the resend period grows while no voter is heard."""

FOREIGN_ANSWER_S = 1.0
"""E3: minimum seconds between two responses to the same node that does not vote."""

FOREIGN_MAX = 256
"""Maximum number of nodes without a vote that are remembered for that limit."""


@attrs.frozen
class LastVote:
    """The newest notification of one voter, and until when it counts."""

    boot: Boot
    sequence: int
    until: float
    note: Notification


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
    cooling: bool
    ballots: int
    dropped: int


class Election:
    """One voter's part in the ballot."""

    def __init__(
        self,
        settings: TimingSettings,
        me: NodeId,
        electorate: VoterSet,
        durable_state: DurableState,
        rng: random.Random,
    ) -> None:
        self._settings = settings
        self._me = me
        self._electorate = electorate
        self._durable_state = durable_state
        self._rng = rng
        self.looking = False
        self.stopping = False
        self.priority = Priority.NORMAL
        self.round = Round(0)
        self.vote = me
        self.ballots = 0
        self.dropped = 0
        self._heard: dict[NodeId, LastVote] = {}
        self._tally: dict[NodeId, NodeId] = {}
        self._said: tuple[NodeId, bool, bool] | None = None
        self._period = settings.resend_s
        self._resend_at = 0.0
        self._cool_until = 0.0
        self._finalize_at: float | None = None
        self._wait_until: float | None = None
        self._step_at = -math.inf
        self._foreign: dict[NodeId, float] = {}

    # --- calls from the node --------------------------------------------------------------------------

    def start(self, now: float) -> Steps:
        """Become LOOKING: start a new round and vote for this node itself (E1)."""
        self.looking = True
        self._period = self._settings.resend_s
        return self._new_round(Round(self.round + 1), now)

    def stop(self) -> None:
        """End the ballot for this node, as a leader was found."""
        self.looking = False
        self._tally.clear()
        self._finalize_at = self._wait_until = None

    def cool_down(self, now: float) -> Steps:
        """This node's handshake reached its deadline: let other candidates try first (E4)."""
        low = self._settings.cool_down_min_s
        high = self._settings.cool_down_max_s
        self._cool_until = now + self._rng.uniform(low, high)
        return self._new_round(Round(self.round + 1), now) if self.looking else ()

    # --- notifications from others --------------------------------------------------------------------

    def receive(self, sender: NodeId, boot: Boot, sequence: int, note: Notification, now: float) -> Steps:
        """Process a notification from a voter (E2).

        A node that is not LOOKING only remembers it here, and replies through `answer`.
        """
        if note.voters != self._electorate.hash:
            return ()  # another voter list: `Consensus.receive` counts and logs it (N1)
        if not self._is_news(sender, boot, sequence, note):
            self.dropped += 1
            return ()
        until = now + HORIZON_PERIODS * min(note.resend_s, self._settings.resend_max_s * (1 + JITTER))
        self._heard[sender] = LastVote(boot, sequence, until, note)
        if not self.looking:
            return ()
        self._hurry(now)
        if note.state is not State.LOOKING:
            self._tally.pop(sender, None)
            return self._settle(now)
        if note.round < self.round:
            return (SendDatagram(sender, self.notification()), *self._settle(now))
        steps: Steps = ()
        if note.round > self.round + ROUND_STEP:
            if now < self._step_at:
                return ()  # between two steps, voters whose rounds are near can finish their ballot
            self._step_at = now + STEP_EVERY_S
            return self._new_round(Round(self.round + ROUND_STEP), now)
        if note.round > self.round:
            steps = self._new_round(Round(note.round), now)
        self._tally[sender] = NodeId(note.vote)
        return (*steps, *self._settle(now))

    def answer(self, sender: NodeId, note: Notification, reply: Notification, now: float) -> Steps:
        """FOLLOWING and LEADING nodes respond to a LOOKING one with what they follow (E6, E3)."""
        if note.state is not State.LOOKING:
            return ()
        if note.voters != self._electorate.hash:
            return ()  # another voter list: `Consensus.receive` counts and logs it (N1)
        if sender not in self._electorate:
            if now < self._foreign.get(sender, 0.0):
                return ()
            if len(self._foreign) >= FOREIGN_MAX:
                self._foreign.clear()
            self._foreign[sender] = now + FOREIGN_ANSWER_S
        return (SendDatagram(sender, reply),)

    def _is_news(self, sender: NodeId, boot: Boot, sequence: int, note: Notification) -> bool:
        """Whether the notification is from a voter, plausible, and newer than the last one from it (N6)."""
        if sender not in self._electorate or note.vote not in self._electorate:
            return False
        if not note.resend_s > 0:  # also NaN
            return False
        known = self._heard.get(sender)
        return known is None or (boot, sequence) > (known.boot, known.sequence)

    def _hurry(self, now: float) -> None:
        """Another voter was heard: send the next notification soon, even if it was put off (E3)."""
        self._period = self._settings.resend_s
        if self._resend_at > now + self._period * (1 + JITTER):
            self._resend_at = self._next_resend(now)

    # --- time -----------------------------------------------------------------------------------------

    def tick(self, now: float) -> Steps:
        """Do what is due: resend, forget old notifications, finalize, or stop waiting for the winner."""
        if not self.looking:
            return ()
        if self._wait_until is not None and now >= self._wait_until:
            return self._new_round(Round(self.round + 1), now)
        steps = self._settle(now)
        if self.looking and now >= self._resend_at:
            steps = (*steps, *self._say(now))
            self._period = min(self._period * BACK_OFF, self._settings.resend_max_s)
        return steps

    def next_deadline(self) -> float | None:
        """The time at which `tick` next has something to do."""
        if not self.looking:
            return None
        moments = [self._resend_at, *(heard.until for heard in self._heard.values())]
        moments += [m for m in (self._finalize_at, self._wait_until) if m is not None]
        if self._cool_until:
            moments.append(self._cool_until)
        return min(moments)

    # --- the ballot -----------------------------------------------------------------------------------

    def _new_round(self, number: Round, now: float) -> Steps:
        self.round = number
        self.vote = self._me
        self._tally.clear()
        self._finalize_at = self._wait_until = None
        self._said = None
        return self._settle(now)

    def _settle(self, now: float) -> Steps:
        """Recompute everything that follows from what is heard; send changes, and check for a decision."""
        for voter in [v for v, heard in self._heard.items() if heard.until <= now]:
            del self._heard[voter]
            self._tally.pop(voter, None)
        if self._cool_until and now >= self._cool_until:
            self._cool_until = 0.0
        best = self._best_candidate()
        if best != self.vote:
            self.vote = best
            self._finalize_at = self._wait_until = None
        steps: Steps = ()
        if self._said != (self.vote, self.hears_quorum(), self.is_eligible()):
            steps = self._say(now)
        return (*steps, *self._decide(now))

    def _best_candidate(self) -> NodeId:
        """The best eligible candidate, by (rank, node id); else this node (E1, E4, E7)."""
        ranked = [
            (heard.note.last_epoch, voter)
            for voter, heard in self._heard.items()
            if heard.note.state is State.LOOKING and heard.note.hears_quorum and heard.note.eligible
        ]
        if self._is_candidate():
            ranked.append((self._rank(), self._me))
        return max(ranked)[1] if ranked else self._me

    def _rank(self) -> int:
        """The epoch last followed or led (E1), or a lower priority, which is below all epochs (E7)."""
        if self.priority is Priority.NORMAL:
            return self._durable_state.durable.fence_epoch
        return int(self.priority)

    def _decide(self, now: float) -> Steps:
        """E5: once a quorum votes as this node does, wait until a fixed deadline and count again."""
        supporters = [voter for voter, vote in self._tally.items() if vote == self.vote]
        carried = self._electorate.is_quorum([*supporters, self._me])
        if not carried or (self.vote == self._me and not self._is_candidate()):
            self._finalize_at = None
            return ()
        if self._wait_until is not None:
            return ()
        if self._finalize_at is None:
            self._finalize_at = now + self._settings.finalize_s
        if now < self._finalize_at:
            return ()
        self._finalize_at = None
        self._wait_until = now + self._settings.handshake_s
        self.ballots += 1
        text = f"{self._me}: round {self.round} is decided for node {self.vote}"
        return (Log(Level.VERBOSE, text), ElectionDecided(self.vote))

    def _say(self, now: float) -> Steps:
        """Send the notification to all other voters, and set the time to repeat it (E3)."""
        self._said = (self.vote, self.hears_quorum(), self.is_eligible())
        self._resend_at = self._next_resend(now)
        note = self.notification()
        return tuple(SendDatagram(voter, note) for voter in self._electorate.others(self._me))

    def _next_resend(self, now: float) -> float:
        return now + self._period * self._rng.uniform(1 - JITTER, 1 + JITTER)

    def notification(
        self, state: State = State.LOOKING, leader: NodeId | None = None, epoch: int = 0
    ) -> Notification:
        """Build this node's notification; only durable numbers leave the node (N4)."""
        durable = self._durable_state.durable
        return Notification(
            round=self.round,
            vote=self.vote,
            state=state,
            accepted=durable.accepted,
            last_epoch=self._rank(),
            hears_quorum=self.hears_quorum(),
            eligible=self.is_eligible(),
            leader=-1 if leader is None else leader,
            epoch=epoch,
            resend_s=self._period * (1 + JITTER),
            voters=self._electorate.hash,
        )

    def hears_quorum(self) -> bool:
        """Whether the voters heard lately, together with this node, are a quorum (E1)."""
        return self._electorate.is_quorum([*self._heard, self._me])

    def is_eligible(self) -> bool:
        """Whether others may vote for this node (E4)."""
        durable_state = self._durable_state
        return not (
            self._cool_until or self.stopping or durable_state.broken or not durable_state.durable.may_vote
        )

    def priority_as_successor(self, now: float) -> Priority:
        """The priority to report to the leader, which must not resign for an ineligible peer (L8)."""
        if self.stopping or self._durable_state.broken or now < self._cool_until:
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
            bool(self._cool_until),
            self.ballots,
            self.dropped,
        )

    def validate(self) -> None:
        """Assert what must hold between events."""
        assert self._me not in self._heard
        assert self.vote in self._electorate or not self.looking
        assert all(voter in self._electorate for voter in (*self._heard, *self._tally))
        assert self.looking or not (self._tally or self._finalize_at or self._wait_until)
