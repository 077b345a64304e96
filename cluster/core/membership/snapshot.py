"""Frozen snapshots of a node's member table, for other parts of the program (G1-G5)."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from cluster.ids import Boot, NodeId, Status
from cluster.wire.messages import NodeMetadata


class MemberView(msgspec.Struct, frozen=True):
    """One member of the table; `heartbeat_age_s` is by the local clock, without local outages (G4)."""

    node: NodeId
    status: Status
    boot: Boot
    heartbeat: int
    heartbeat_age_s: float
    metadata: NodeMetadata | None


class MembershipSnapshot(msgspec.Struct, frozen=True):
    """Everything that one node knows of all nodes, itself included, in order of node id.

    Attributes:
        crashed: nodes that failed a short time ago, and were removed from the table (G8).
        timeout_multiplier: above 1 while this node lags or is isolated, and suspects others later (G4).
        counters: rounds, refutations, metadata fetched, and entries dropped by reason.
    """

    members: tuple[MemberView, ...]
    timeout_multiplier: float
    counters: Mapping[str, int]
    crashed: tuple[MemberView, ...] = ()

    @property
    def listed(self) -> tuple[MemberView, ...]:
        """The nodes that a status shows."""
        return (*self.members, *self.crashed)
