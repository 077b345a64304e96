"""Majority arithmetic over the voters, and nothing else (N1, L3)."""

from __future__ import annotations

from collections.abc import Iterable

import attrs

from cluster.ids import NodeId, voters_hash
from cluster.wire.voters import NO_STAMP, Stamp, VoterList, get_stamp


def compute_quorum(voters: int) -> int:
    """Return how many of `voters` make a majority: any two such sets share a voter."""
    return voters // 2 + 1


@attrs.frozen
class VoterSet:
    """The voters that a node uses, and the peers that it knows (N1, R1).

    Attributes:
        voters: in ascending order.
        quorum: the size of a majority.
        hash: names this list on the wire and in the record.
        peers: those in `members`. Any of them may lead; they differ from the voters during a change.
        stamped: the list as a leader issued it; None while the voters are those of the first `members`.
        stamp: the stamp of that list.
    """

    voters: tuple[NodeId, ...]
    quorum: int
    hash: str
    peers: tuple[NodeId, ...]
    stamped: VoterList | None = None
    stamp: Stamp = NO_STAMP

    @classmethod
    def of(cls, cluster: str, voters: Iterable[NodeId]) -> VoterSet:
        """The voter set of a cluster whose peers all vote."""
        ordered = tuple(sorted(set(voters)))
        return cls(ordered, compute_quorum(len(ordered)), voters_hash(cluster, ordered), peers=ordered)

    def with_list(self, cluster: str, voter_list: VoterList) -> VoterSet:
        """Return the voters of a stamped list, with the same peers."""
        voter_set = VoterSet.of(cluster, map(NodeId, voter_list.voters))
        return attrs.evolve(voter_set, peers=self.peers, stamped=voter_list, stamp=get_stamp(voter_list))

    def with_peers(self, peers: Iterable[NodeId]) -> VoterSet:
        """Return the same voters, with the peers of a reloaded `members`."""
        return attrs.evolve(self, peers=tuple(sorted(peers)))

    def is_peer(self, node: int) -> bool:
        """Whether this node is a peer, with or without a vote."""
        return node in self.voters or node in self.peers

    def is_foreign(self, voters: str, voter_list: VoterList | None) -> bool:
        """Whether a message has other voters, and no stamp decides which list is newer (N1)."""
        return voters != self.hash and voter_list is None and self.stamped is None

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
