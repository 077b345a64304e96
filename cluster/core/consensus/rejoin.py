"""How a node whose record is new gains the vote (N5).

A record made by `init` is either the first of a new cluster, or all that is left after a lost disk; the node
can't know which. If it voted at once it could promise an epoch that it had promised to another before it
forgot. So it observes, and asks the other voters, until one of these is true:

(a) every other voter has said, in this incarnation of the node, that it has accepted no epoch: then there is
    nothing to forget; or
(b) one leader of one epoch responds to fresh nonces for ten seconds without a gap of F: whatever was promised
    before is below that epoch by now, or will be refused by this node from then on. Only replies count, each
    from the moment when its question was sent: silence and long delayed messages prove nothing.
"""

from __future__ import annotations

import math
import random

import attrs

from cluster.config import TimingSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import Effect, Level, Log, SendDatagram, Steps
from cluster.core.quorum import VoterSet
from cluster.ids import MAX_EPOCH_JUMP, Epoch, NodeId
from cluster.wire.messages import Probe, ProbeReply

NONCES_KEPT = 64
"""Number of latest probes whose responses still count."""

NONCE_BITS = 63


@attrs.frozen
class RejoinSnapshot:
    """Progress for status and logs: the voters still missing for (a), and how long (b) has been true."""

    waiting_for: tuple[NodeId, ...]
    stable_leader_s: float


class Rejoin:
    """Asks the other voters until this node gains the vote; after that it only responds to their probes."""

    def __init__(
        self,
        settings: TimingSettings,
        me: NodeId,
        voter_set: VoterSet,
        durable_state: DurableState,
        rng: random.Random,
        now: float,
    ) -> None:
        self._settings = settings
        self._me = me
        self._voter_set = voter_set
        self._durable_state = durable_state
        self._rng = rng
        self.lacks_vote = me in voter_set and not durable_state.record.may_vote
        self._new_voters: set[NodeId] = set()
        self._accepted: dict[NodeId, int] = {}
        self._probe_sent_at: dict[int, float] = {}
        self._next_probe_at = now
        self._log_missing_vote_at = now + settings.follower_timeout_s
        self._leader: tuple[NodeId, int] | None = None
        self._stable_since = self._stable_until = now

    def on_probe(self, sender: NodeId, message: Probe, leading_epoch: Epoch) -> Steps:
        """Respond to another voter's probe; only durable numbers leave (N4).

        `leading_epoch` is the epoch that this node leads with a lease, or 0.
        """
        if sender not in self._voter_set or message.voters != self._voter_set.hash:
            return ()
        accepted = self._durable_state.durable.accepted
        return (
            SendDatagram(sender, ProbeReply(message.nonce, accepted, leading_epoch, self._voter_set.hash)),
        )

    def on_probe_reply(self, sender: NodeId, message: ProbeReply, now: float) -> Steps:
        """Process a response to one of this node's nonces (X4)."""
        if not self.lacks_vote or sender not in self._voter_set or message.nonce not in self._probe_sent_at:
            return ()
        if message.voters != self._voter_set.hash:
            return ()
        self._accepted[sender] = max(message.accepted, self._accepted.get(sender, 0))
        if message.accepted == 0:
            self._new_voters.add(sender)
        if message.leading_epoch:
            self._record_leader_reply(sender, message.leading_epoch, self._probe_sent_at[message.nonce], now)
        return self._gain_vote_if_safe()

    def _record_leader_reply(self, sender: NodeId, epoch: int, asked: float, now: float) -> None:
        """Note that `sender` led `epoch` at some moment from `asked` to `now`, and assume no more."""
        gap = asked - self._stable_until >= self._settings.follower_timeout_s
        if self._leader != (sender, epoch) or gap:
            self._leader = (sender, epoch)
            self._stable_since = self._stable_until = now
        self._stable_until = max(self._stable_until, asked)

    def _gain_vote_if_safe(self) -> Steps:
        new_cluster = self._new_voters.issuperset(self._voter_set.others(self._me))
        if (
            not (new_cluster or self._measure_stable_leader_s() >= self._settings.rejoin_s)
            or self._durable_state.is_broken
        ):
            return ()
        self.lacks_vote = False
        why = (
            "every voter is new"
            if new_cluster
            else f"a leader was heard for {self._measure_stable_leader_s():.1f} s"
        )
        text = f"{self._me}: gains the vote: {why}"
        return (Log(Level.SUMMARY, text), self._durable_state.gain_vote(self._find_highest_epoch()))

    def _find_highest_epoch(self) -> Epoch:
        """The highest epoch heard, except those further above the leader's epoch than N6 allows."""
        epoch = 0 if self._leader is None else self._leader[1]
        heard = (accepted for accepted in self._accepted.values() if accepted <= epoch + MAX_EPOCH_JUMP)
        return Epoch(max(epoch, *heard, 0))

    def _measure_stable_leader_s(self) -> float:
        """For how long the same leader has responded without a gap."""
        return 0.0 if self._leader is None else self._stable_until - self._stable_since

    def tick(self, now: float) -> Steps:
        """Ask the other voters again; a single voter has none to ask, and gains the vote at once."""
        if not self.lacks_vote or now < self._next_probe_at:
            return ()
        self._next_probe_at = now + self._settings.resend_s
        nonce = self._rng.getrandbits(NONCE_BITS)
        self._probe_sent_at[nonce] = now
        if len(self._probe_sent_at) > NONCES_KEPT:
            del self._probe_sent_at[next(iter(self._probe_sent_at))]
        probe = Probe(nonce, self._voter_set.hash)
        asked: tuple[Effect, ...] = tuple(SendDatagram(v, probe) for v in self._voter_set.others(self._me))
        return (*asked, *self._log_missing_vote(now), *self._gain_vote_if_safe())

    def _log_missing_vote(self, now: float) -> Steps:
        """Log once that the vote is missing, unless this node gains it soon, as in a new cluster."""
        if now < self._log_missing_vote_at:
            return ()
        self._log_missing_vote_at = math.inf
        wait = f"it gains one after it has heard a leader for {self._settings.rejoin_s:g} s"
        return (Log(Level.SUMMARY, f"{self._me}: has no vote yet, as its state file is new: {wait}"),)

    def next_deadline(self) -> float | None:
        """The time at which `tick` next has something to do."""
        return self._next_probe_at if self.lacks_vote else None

    def snapshot(self) -> RejoinSnapshot | None:
        """The state for status and logs while the vote is missing; else None."""
        if not self.lacks_vote:
            return None
        missing = tuple(v for v in self._voter_set.others(self._me) if v not in self._new_voters)
        return RejoinSnapshot(missing, self._measure_stable_leader_s())
