"""Checks the lease from outside: what was really sent, and whose acknowledgement really arrived (L3, L2).

A core that computes its lease wrongly does not notice it; here the lease is computed again from the messages.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import attrs

from cluster.ids import NodeId
from cluster.wire.messages import Heartbeat, HeartbeatAck
from tests.simulation.violation import Violation

if TYPE_CHECKING:
    from tests.simulation.host import Host

HEARTBEATS_KEPT = 400
"""Number of heartbeats whose time of sending is kept: far more than are sent during a lease."""


@attrs.define(eq=False)
class LeaseWatch:
    """Checks the lease of one boot of one node.

    Attributes:
        promised: the highest epoch that the node promised or proposed, in a message that left.
    """

    epoch: int = 0
    promised: int = 0
    _heartbeat_sent_at: dict[int, float] = attrs.Factory(dict)
    _acked_sent_at: dict[int, float] = attrs.Factory(dict)

    def on_heartbeat_sent(self, message: Heartbeat, now: float) -> None:
        """A heartbeat left, by the leader's own clock."""
        if message.epoch != self.epoch:
            self.epoch = message.epoch
            self._heartbeat_sent_at.clear()
            self._acked_sent_at.clear()
        self._heartbeat_sent_at.setdefault(message.seq, now)
        if len(self._heartbeat_sent_at) > HEARTBEATS_KEPT:
            del self._heartbeat_sent_at[next(iter(self._heartbeat_sent_at))]

    def on_heartbeat_ack(self, voter: NodeId, message: HeartbeatAck) -> None:
        """A voter's acknowledgement reached the leader."""
        sent_at = self._heartbeat_sent_at.get(message.seq) if message.epoch == self.epoch else None
        if sent_at is not None:
            self._acked_sent_at[voter] = max(sent_at, self._acked_sent_at.get(voter, sent_at))

    def check_lease(self, host: Host, voters: tuple[int, ...], lease_s: float, now: float) -> None:
        """Check that a quorum, the node included, acknowledged heartbeats that were sent within `lease_s`."""
        fresh = sum(
            now - sent_at < lease_s for voter, sent_at in self._acked_sent_at.items() if voter in voters
        )
        if 1 + fresh <= len(voters) // 2:
            raise Violation(f"L3 node {host.id} may act in epoch {self.epoch} on {fresh} fresh answers")

    def check_ack(self, host: Host, epoch: int) -> None:
        """Check that a node that promised a higher epoch acknowledges no lower one (L2)."""
        if epoch < self.promised:
            raise Violation(f"L2 node {host.id} acknowledges {epoch} after it promised {self.promised}")

    def check_leadership(self, host: Host, epoch: int) -> None:
        """Check that a node that promised or proposed a higher epoch leads no lower one any longer (L1)."""
        if epoch < self.promised:
            raise Violation(f"L1 node {host.id} leads {epoch} after it promised {self.promised}")
