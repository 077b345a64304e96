"""Rejects implausible epochs: one corrupt or hostile number must not use up the 64 bits (N6).

An epoch is admitted up to `MAX_EPOCH_JUMP` above the highest that this node has accepted. That alone would
exclude for ever a node that was away while the epochs rose further. Therefore a *far* epoch is admitted too,
once its voter has reported only far epochs for `rejoin_s`, without a gap.
"""

from __future__ import annotations

import attrs

from cluster.core.durable_state import DurableState
from cluster.ids import MAX_EPOCH_JUMP, NodeId

EPOCH_DISTANCE_MAX = 2**52
"""An epoch further above the accepted one is never admitted: later epochs must still fit 64 bits."""

GAP_SHARE = 0.4
"""Two reports of a voter that are further apart than this fraction of `rejoin_s` have a gap between them. In
each timing profile, that is three times the longest resend period of an election."""


@attrs.frozen
class _FarReports:
    """One voter's uninterrupted series of far epochs."""

    first_at: float
    last_at: float


class EpochValidator:
    """Decides which reported epochs this node may promise or follow."""

    def __init__(self, rejoin_s: float, durable_state: DurableState) -> None:
        self._rejoin_s = rejoin_s
        self._durable_state = durable_state
        self._far_reports: dict[NodeId, _FarReports] = {}

    def admit(self, voter: NodeId, epoch: int, now: float) -> bool:
        """Record that a voter has reported this epoch, and return whether it is plausible."""
        accepted = self._durable_state.record.accepted
        if epoch <= accepted + MAX_EPOCH_JUMP:
            self._far_reports.pop(voter, None)
            return True
        if epoch > accepted + EPOCH_DISTANCE_MAX:
            return False
        first_at = now
        reports = self._far_reports.get(voter)
        if reports is not None and now - reports.last_at < GAP_SHARE * self._rejoin_s:
            first_at = reports.first_at
        self._far_reports[voter] = _FarReports(first_at, now)
        return now - first_at >= self._rejoin_s
