"""Checks a voter's votes from outside: whom it really heard, and so which vote it may take back (E2, E4)."""

from __future__ import annotations

import attrs

from cluster.config import TimingSettings
from cluster.ids import State
from cluster.wire.messages import Notification
from cluster.wire.voters import Stamp, get_stamp
from tests.simulation.violation import Violation

TIMING = TimingSettings()
PERIODS = 3
"""Number of the sender's resend periods for which a notification counts (E4); not taken from the core."""

VALIDITY_MAX_S = PERIODS * TIMING.resend_max_s * 1.2
"""Longest time that a notification counts, whatever period it names; 1.2, as periods vary by 20 % (E3)."""

Rank = tuple[Stamp, int, int]
"""The order of votes (E1, R3): the stamp of the voters, the epoch last followed or led, and the node."""


@attrs.frozen
class Ballot:
    """The present vote of a LOOKING voter.

    Attributes:
        own_rank: the voter's own rank; None while it is no candidate.
        voters: the hash of its list.
    """

    voter: int
    round: int
    vote: int
    own_rank: Rank | None
    voters: str


@attrs.define(eq=False)
class LastNotification:
    """The newest notification of one voter, and until when it counts.

    Attributes:
        is_certain: the core can't have taken an older notification in place of this one.
    """

    order: tuple[int, int]
    expires_at: float
    notification: Notification
    is_certain: bool = True


@attrs.define(eq=False)
class VoteWatch:
    """Checks the votes of one boot of one voter; times are those of the voter's own clock."""

    _received: dict[int, LastNotification] = attrs.Factory(dict)
    _round: int = -1
    _vote: int = -1
    _own_rank: Rank | None = None

    def on_notification(
        self, sender: int, order: tuple[int, int], notification: Notification, now: float
    ) -> None:
        """A notification was handed to the core; `order` is the sender's boot and its sequence number."""
        previous = self._received.get(sender)
        if previous is not None and order < previous.order:
            # Once the newer notification has lapsed the core may have forgotten it, and then takes this one.
            previous.is_certain = previous.is_certain and now < previous.expires_at
            return
        expires_at = now + min(PERIODS * notification.resend_s, VALIDITY_MAX_S)
        self._received[sender] = LastNotification(order, expires_at, notification)

    def check_vote(self, ballot: Ballot, now: float) -> None:
        """Check that a vote moves to a lower rank in a round only if its candidate is none any more (E4)."""
        old_vote = self._vote
        former_own_rank = self._own_rank
        self._own_rank = ballot.own_rank
        is_same_round = ballot.round == self._round
        self._round = ballot.round
        self._vote = ballot.vote
        if not is_same_round or old_vote in (ballot.vote, -1):
            return
        old_rank = self._find_rank(old_vote, ballot, now)
        new_rank = self._find_rank(ballot.vote, ballot, now)
        if ballot.vote == ballot.voter and new_rank and former_own_rank:
            new_rank = max(new_rank, former_own_rank)  # a tick may reduce the priority after the vote (E7)
        if old_rank is None or (new_rank is None and ballot.vote != ballot.voter):
            return
        if new_rank is None or new_rank < old_rank:
            taken_back = f"takes its vote for {old_vote} back in round {ballot.round}"
            raise Violation(f"I9 node {ballot.voter} {taken_back}: {ballot.vote}")

    def _find_rank(self, node: int, ballot: Ballot, now: float) -> Rank | None:
        """Return a node's rank; None when it may not be voted for, or when that is not certain."""
        if node == ballot.voter:
            return ballot.own_rank
        received = self._received.get(node)
        if received is None or not received.is_certain or received.expires_at <= now:
            return None
        notification = received.notification
        is_candidate = (
            notification.state is State.LOOKING and notification.hears_quorum and notification.eligible
        )
        if not is_candidate or notification.voters != ballot.voters:
            return None
        return get_stamp(notification.voter_list), notification.last_epoch, node
