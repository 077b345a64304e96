"""Majority arithmetic over the configured voters, and nothing else (N1, L3)."""

from __future__ import annotations

from collections.abc import Iterable

import attrs

from cluster.ids import NodeId, voters_hash


def compute_quorum(voters: int) -> int:
    """Return how many of `voters` make a majority: any two such sets share a voter."""
    return voters // 2 + 1


@attrs.frozen
class VoterSet:
    """The voters of a cluster: configured, never learnt (N1).

    Attributes:
        voters: in ascending order.
        quorum: the size of a majority.
        hash: names this list on the wire and in the record.
    """

    voters: tuple[NodeId, ...]
    quorum: int
    hash: str

    @classmethod
    def of(cls, cluster: str, voters: Iterable[NodeId]) -> VoterSet:
        """The voter set of a cluster with these voters."""
        ordered = tuple(sorted(set(voters)))
        return cls(ordered, compute_quorum(len(ordered)), voters_hash(cluster, ordered))

    def __contains__(self, node: int) -> bool:
        """Whether this node votes."""
        return node in self.voters

    def others(self, me: NodeId) -> tuple[NodeId, ...]:
        """Every voter but `me`."""
        return tuple(voter for voter in self.voters if voter != me)

    def is_quorum(self, nodes: Iterable[NodeId]) -> bool:
        """Whether these nodes hold a majority; nodes that don't vote are not counted."""
        return len(set(nodes) & set(self.voters)) >= self.quorum

    def find_quorum_time(self, times: Iterable[float]) -> float | None:
        """Return the latest time that a quorum has reached, given one time for each voter that has any.

        With the sending times of acknowledged heartbeats (infinity for the leader itself), the lease counts
        from this time (L3). None while fewer than a quorum have a time.
        """
        ordered = sorted(times, reverse=True)
        return ordered[self.quorum - 1] if len(ordered) >= self.quorum else None
