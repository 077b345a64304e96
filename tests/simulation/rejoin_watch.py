"""Measures how long a voter that lost its record really heard a leader (N5 b), from what arrived."""

from __future__ import annotations

import attrs

from cluster.wire.messages import Probe, ProbeReply


@attrs.define(eq=False)
class RejoinWatch:
    """Measures this for one boot of one node.

    Attributes:
        stable_leader_s: for how long one leader of one epoch has replied without a gap, as of its last reply.
    """

    gap_s: float
    stable_leader_s: float = 0.0
    _probe_sent_at: dict[int, float] = attrs.Factory(dict)
    _leader: tuple[int, int] = (0, 0)
    _stable_since: float = 0.0
    _stable_until: float = 0.0

    def on_probe_sent(self, message: Probe, now: float) -> None:
        """A probe left the node, at this time of its own clock."""
        self._probe_sent_at.setdefault(message.nonce, now)

    def on_probe_reply(self, sender: int, message: ProbeReply, now: float) -> None:
        """Note a leader's reply: it led at some moment since the probe was sent."""
        sent_at = self._probe_sent_at.get(message.nonce)
        if sent_at is None or not message.leading_epoch:
            return
        leader = (sender, message.leading_epoch)
        if leader != self._leader or sent_at - self._stable_until >= self.gap_s:
            self._leader = leader
            self._stable_since = now
        self._stable_until = max(now, self._stable_until)
        self.stable_leader_s = self._stable_until - self._stable_since
