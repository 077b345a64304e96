"""How a peer gains its vote with a new record, or after `init --rejoin` (N5).

A record made by `init` is either the first of a new cluster, or replaces one on a lost disk; the node can't
know which. If it voted at once, it could promise an epoch that it had already promised to another candidate.
Therefore it only observes, and probes the other peers until one of these is true:

- The cluster is new: every other voter has replied that it has accepted no epoch.
- The leader is stable: one leader of one epoch has replied for `rejoin_s`, without a gap of
  `follower_timeout_s`. Any forgotten promise is below that epoch by now, or this node will refuse it. The
  node stores that leader's list of voters in the same write, as it may have forgotten a list too (R7).

Only replies to this boot's nonces count, each for the time when its probe was sent: silence and delayed
messages prove nothing.
"""

from __future__ import annotations

import math
import random

import attrs

from cluster.config import TimingSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import Level, Log, SendDatagram, Steps
from cluster.core.quorum import VoterSet
from cluster.ids import MAX_EPOCH_JUMP, Epoch, NodeId
from cluster.wire.messages import Probe, ProbeReply
from cluster.wire.voters import VoterList, get_stamp

NONCES_KEPT = 64
"""Number of latest probes whose replies still count."""

NONCE_BITS = 63


@attrs.frozen
class RejoinSnapshot:
    """Progress for status and logs; `waiting_for` has the voters that have not replied that they are new."""

    waiting_for: tuple[NodeId, ...]
    stable_leader_s: float


class Rejoin:
    """Probes the other voters until this node gains its vote, and replies to their probes."""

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
        self.lacks_vote = voter_set.is_peer(me) and not durable_state.record.may_vote
        self._new_voters: set[NodeId] = set()
        self._accepted_epochs: dict[NodeId, int] = {}
        self._probe_sent_at: dict[int, float] = {}  # by nonce
        self._next_probe_at = now
        self._log_missing_vote_at = now + settings.follower_timeout_s
        self._leader: NodeId | None = None
        self._leader_epoch = 0
        self._stable_since = now
        self._stable_until = now
        self._leader_list: VoterList | None = None

    def set_voters(self, voter_set: VoterSet) -> None:
        """Use this list in replies, and probe its peers."""
        self._voter_set = voter_set

    def on_probe(self, sender: NodeId, message: Probe, leading_epoch: Epoch) -> Steps:
        """Reply with the accepted epoch on disk (N4), and the one that this node leads with a lease, or 0."""
        may_ask = self._voter_set.is_peer(sender) or message.nonce < 0  # any node measures its link (G10)
        if not may_ask or self._voter_set.is_foreign(message.voters, None):
            return ()
        accepted = self._durable_state.durable.accepted
        reply = ProbeReply(
            message.nonce, accepted, leading_epoch, self._voter_set.hash, self._voter_set.stamped
        )
        return (SendDatagram(sender, reply),)

    def on_probe_reply(self, sender: NodeId, message: ProbeReply, now: float) -> Steps:
        """Count a voter's reply if it echoes one of this node's nonces (X4)."""
        if not self.lacks_vote or message.nonce not in self._probe_sent_at:
            return ()
        if not self._voter_set.is_peer(sender) or self._voter_set.is_foreign(
            message.voters, message.voter_list
        ):
            return ()
        self._accepted_epochs[sender] = max(message.accepted, self._accepted_epochs.get(sender, 0))
        if message.accepted == 0 and message.voter_list is None:
            self._new_voters.add(sender)
        if message.leading_epoch:
            self._record_leader_reply(sender, message.leading_epoch, self._probe_sent_at[message.nonce], now)
            if get_stamp(message.voter_list) > get_stamp(self._leader_list):
                self._leader_list = message.voter_list
        return self._gain_vote_if_safe()

    def _record_leader_reply(self, sender: NodeId, epoch: int, sent_at: float, now: float) -> None:
        """Note that `sender` led `epoch` at some moment between `sent_at` and `now`, and assume no more."""
        is_same_leadership = self._leader == sender and self._leader_epoch == epoch
        has_gap = sent_at - self._stable_until >= self._settings.follower_timeout_s
        if has_gap or not is_same_leadership:
            self._leader = sender
            self._leader_epoch = epoch
            self._stable_since = now
            self._stable_until = now
        self._stable_until = max(self._stable_until, sent_at)

    def _gain_vote_if_safe(self) -> Steps:
        stable_s = self._measure_stable_leader_s()
        is_new_cluster = self._new_voters.issuperset(self._voter_set.others(self._me))
        is_safe = is_new_cluster or stable_s >= self._settings.rejoin_s
        if not is_safe or self._durable_state.is_broken:
            return ()
        self.lacks_vote = False
        reason = "every voter is new" if is_new_cluster else f"a leader was heard for {stable_s:.1f} s"
        text = f"{self._me}: gains the vote: {reason}"
        write = self._durable_state.gain_vote(self._find_highest_epoch(), self._leader_list)
        return (Log(Level.SUMMARY, text), write)

    def _find_highest_epoch(self) -> Epoch:
        """Return the highest reported epoch, except for those implausibly far above the leader's (N6)."""
        limit = self._leader_epoch + MAX_EPOCH_JUMP
        plausible = [epoch for epoch in self._accepted_epochs.values() if epoch <= limit]
        return Epoch(max(0, self._leader_epoch, *plausible))

    def _measure_stable_leader_s(self) -> float:
        """Return for how long the same leader has replied without a gap."""
        return 0.0 if self._leader is None else self._stable_until - self._stable_since

    def tick(self, now: float) -> Steps:
        """Probe the other peers again; a single peer has none, and gains its vote at once."""
        if not self.lacks_vote or now < self._next_probe_at:
            return ()
        self._next_probe_at = now + self._settings.resend_s
        nonce = self._rng.getrandbits(NONCE_BITS)
        self._probe_sent_at[nonce] = now
        if len(self._probe_sent_at) > NONCES_KEPT:
            del self._probe_sent_at[next(iter(self._probe_sent_at))]
        probe = Probe(nonce, self._voter_set.hash)
        probes = [SendDatagram(peer, probe) for peer in self._voter_set.peers if peer != self._me]
        return (*probes, *self._log_missing_vote(now), *self._gain_vote_if_safe())

    def _log_missing_vote(self, now: float) -> Steps:
        """Log once that the vote is missing, unless this node gains it soon, as in a new cluster."""
        if now < self._log_missing_vote_at:
            return ()
        self._log_missing_vote_at = math.inf
        condition = f"it gains one after it has heard a leader for {self._settings.rejoin_s:g} s"
        return (Log(Level.SUMMARY, f"{self._me}: has no vote yet, as its state file is new: {condition}"),)

    def next_deadline(self) -> float | None:
        """The time at which `tick` next has something to do."""
        return self._next_probe_at if self.lacks_vote else None

    def snapshot(self) -> RejoinSnapshot | None:
        """The state for status and logs while the vote is missing; else None."""
        if not self.lacks_vote:
            return None
        missing = tuple(voter for voter in self._voter_set.others(self._me) if voter not in self._new_voters)
        return RejoinSnapshot(missing, self._measure_stable_leader_s())
