"""Frozen snapshots of a node's gossip table, for other parts of the program (G1-G5)."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from cluster.ids import Boot, NodeId, Status
from cluster.wire.messages import NodeMetadata


class MemberView(msgspec.Struct, frozen=True):
    """One row of the table; `heartbeat_age_s` is by the local clock, without excused silence (G4)."""

    node: NodeId
    status: Status
    boot: Boot
    heartbeat: int
    heartbeat_age_s: float
    metadata: NodeMetadata | None


class MembershipSnapshot(msgspec.Struct, frozen=True):
    """Everything that one node knows of all nodes, itself included, in order of node id.

    Attributes:
        crashed: nodes that failed a short time ago, and whose rows were removed (G8).
        stretch: factor on the node's timeouts; above 1 the node doubts itself (G4).
        counters: rounds, refutations, metadata fetched, and rows dropped by reason.
    """

    members: tuple[MemberView, ...]
    timeout_multiplier: float
    counters: Mapping[str, int]
    crashed: tuple[MemberView, ...] = ()

    @property
    def listed(self) -> tuple[MemberView, ...]:
        """The nodes that a status shows."""
        return (*self.members, *self.crashed)
