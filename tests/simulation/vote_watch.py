"""Checks a voter's votes from outside: whom it really heard, and so which vote it may take back (E2, E4)."""

from __future__ import annotations

import attrs

from cluster.config import TimingSettings
from cluster.ids import State
from cluster.wire.messages import Notification
from tests.simulation.violation import Violation

TIMING = TimingSettings()
PERIODS = 3
"""Number of the sender's resend periods for which a notification counts (E4); not taken from the core."""

VALIDITY_MAX_S = PERIODS * TIMING.resend_max_s * 1.2
"""Longest time that a notification counts, whatever period it names; 1.2, as periods vary by 20 % (E3)."""

Rank = tuple[int, int]
"""The order of votes (E1): the epoch last followed or led, and the node."""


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

    def check_vote(self, me: int, number: int, vote: int, own_rank: Rank | None, now: float) -> None:
        """Check the vote of a LOOKING voter in round `number`.

        Within a round a vote moves to a lower rank only if its old candidate may no longer be voted for (E4).
        `own_rank` is the voter's own rank, None while it is no candidate.
        """
        old_vote = self._vote
        is_same_round = number == self._round
        self._round = number
        self._vote = vote
        if not is_same_round or old_vote in (vote, -1):
            return
        old_rank = self._find_rank(old_vote, me, own_rank, now)
        new_rank = self._find_rank(vote, me, own_rank, now)
        if old_rank is None or (new_rank is None and vote != me):
            return
        if new_rank is None or new_rank < old_rank:
            raise Violation(f"I9 node {me} takes its vote for {old_vote} back in round {number}: {vote}")

    def _find_rank(self, node: int, me: int, own_rank: Rank | None, now: float) -> Rank | None:
        """Return a node's rank; None when it may not be voted for, or when that is not certain."""
        if node == me:
            return own_rank
        received = self._received.get(node)
        if received is None or not received.is_certain or received.expires_at <= now:
            return None
        notification = received.notification
        is_candidate = (
            notification.state is State.LOOKING and notification.hears_quorum and notification.eligible
        )
        return (notification.last_epoch, node) if is_candidate else None
