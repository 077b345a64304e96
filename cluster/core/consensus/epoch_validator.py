"""A check on epochs that others report (N6): one broken or hostile number must not use up the 64 bits.

An epoch is believed up to `MAX_EPOCH_JUMP` above the highest that this node has accepted. That alone would
shut out for ever a node that was away while the epochs rose further. So a voter is also believed if it has
reported such epochs for `rejoin_s`, without a gap and without a nearer one in between: that is no accident.
Even then there is a limit (`EPOCH_DISTANCE_MAX`), as an epoch that was believed once is believed for ever.
"""

from __future__ import annotations

from cluster.core.durable_state import DurableState
from cluster.ids import MAX_EPOCH_JUMP, NodeId

EPOCH_DISTANCE_MAX = 2**52
"""An epoch further above the accepted one is never believed: later epochs must still fit 64 bits."""

GAP_SHARE = 0.4
"""Two reports of a voter that are further apart than this fraction of `rejoin_s` have a gap between them. In
each profile that is three times as long as a voter is silent in a ballot."""


class EpochValidator:
    """Decides which epochs to believe, and remembers which voters report epochs far above the accepted one.

    Args:
        rejoin_s: seconds for which a voter must report such epochs, the same as for N5.
        durable_state: holds the highest epoch that was accepted here.
    """

    def __init__(self, rejoin_s: float, durable_state: DurableState) -> None:
        self._rejoin_s = rejoin_s
        self._durable_state = durable_state
        self._far_reports: dict[NodeId, tuple[float, float]] = {}

    def admit(self, voter: NodeId, epoch: int, now: float) -> bool:
        """Whether to believe this epoch of this voter; each call also remembers the report."""
        if epoch <= self._durable_state.record.accepted + MAX_EPOCH_JUMP:
            if self._far_reports:
                self._far_reports.pop(voter, None)
            return True
        if epoch > self._durable_state.record.accepted + EPOCH_DISTANCE_MAX:
            return False
        since, last = self._far_reports.get(voter, (now, now))
        if now - last >= GAP_SHARE * self._rejoin_s:
            since = now
        self._far_reports[voter] = since, now
        return now - since >= self._rejoin_s
