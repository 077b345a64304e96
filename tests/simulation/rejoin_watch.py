"""Measures how long a voter that lost its record really heard a leader (N5 b), from what arrived."""

from __future__ import annotations

import attrs

from cluster.wire.messages import Probe, ProbeReply


@attrs.define(eq=False)
class RejoinWatch:
    """Measures this for one incarnation of one node.

    Attributes:
        heard_s: for how long one leader of one epoch has been answering without a gap, as of its last answer.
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
        """A leader's answer arrived: it led at some moment since it was asked."""
        sent_at = self._probe_sent_at.get(message.nonce)
        if sent_at is None or not message.leading_epoch:
            return
        leader = (sender, message.leading_epoch)
        if leader != self._leader or sent_at - self._stable_until >= self.gap_s:
            self._leader, self._stable_since = leader, now
        self._stable_until = max(now, self._stable_until)
        self.stable_leader_s = self._stable_until - self._stable_since
