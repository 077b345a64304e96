"""Changes of the voters: which list a node uses, when it takes another, and when a leader issues one (R1-R7).

This is MongoDB's logless reconfiguration. A leader adds or removes one voter at a time, so the majorities of
two consecutive lists intersect. It issues the next list only after a majority has stored the present one
with the stamp of its own epoch. From then on, no candidate with an older list gets a majority.

On a peer, a list takes effect when it is on disk. Gateways and workers keep the leader's list in memory, for
their status only.
"""

from __future__ import annotations

from collections.abc import Iterable

from cluster.core.consensus.voter_plan import ListState
from cluster.core.durable_state import DurableState
from cluster.core.effects import Persist
from cluster.core.quorum import VoterSet
from cluster.ids import Epoch, NodeId, voters_hash
from cluster.wire.messages import HeartbeatAck
from cluster.wire.voters import VoterList, get_stamp


class Reconfiguration:
    """One node's voters, and a leader's count of the peers that have stored its list.

    Attributes:
        voter_set: the voters in effect.
    """

    def __init__(self, me: NodeId, voter_set: VoterSet, durable_state: DurableState) -> None:
        """Start with the list in the record; without one, with `voter_set` from the configuration."""
        self._me = me
        self._durable_state = durable_state
        self._confirmations: set[NodeId] = set()
        self.voter_set = voter_set
        self.apply_durable_list()

    def apply_durable_list(self) -> bool:
        """Use the list on disk if it is newer than the one in effect; return whether it is."""
        return self.apply(self._durable_state.durable.voter_list)

    def apply(self, voter_list: VoterList | None) -> bool:
        """Use this list if it is newer than the one in effect; return whether it is."""
        if voter_list is None or get_stamp(voter_list) <= self.voter_set.stamp:
            return False
        self.voter_set = self.voter_set.with_list(self._durable_state.record.cluster, voter_list)
        self._confirmations = {self._me}
        return True

    def should_store(self, voter_list: VoterList) -> bool:
        """Whether this peer takes a list that another one has sent (R2).

        A peer without a vote gets its list together with the vote (R7).
        """
        record = self._durable_state.record
        if not record.may_vote or get_stamp(voter_list) <= get_stamp(record.voter_list):
            return False
        # `init --voters` raises the fence, so that a peer which missed it brings no former voters back.
        is_of_former_cluster = record.voter_list is None and voter_list.epoch < record.fence_epoch
        return not is_of_former_cluster or self._hash(voter_list.voters) == record.voters

    def _hash(self, voters: Iterable[int]) -> str:
        return voters_hash(self._durable_state.record.cluster, set(map(NodeId, voters)))

    # --- the leader's side ----------------------------------------------------------------------------

    def issue(self, epoch: Epoch, voters: Iterable[NodeId]) -> Persist:
        """Store these voters with the stamp of this leader's epoch (R4, R5)."""
        ordered = tuple(sorted(voters))
        _epoch, version = self.voter_set.stamp
        if ordered != self.voter_set.voters:
            version += 1
        return self._durable_state.store_voters(VoterList(epoch, version, ordered))

    def needs_new_stamp(self, epoch: Epoch) -> bool:
        """Whether the list has an earlier leader's stamp. A new one defeats its unfinished change (R4)."""
        stored = self._durable_state.record.voter_list
        return stored is not None and stored.epoch < epoch

    def on_heartbeat_ack(self, peer: NodeId, ack: HeartbeatAck) -> None:
        """Count a peer that has the present list on disk, and says so in the epoch of its stamp (R4)."""
        epoch, _version = self.voter_set.stamp
        if ack.stamp is not None and ack.stamp == self.voter_set.stamp and ack.epoch == epoch:
            self._confirmations.add(peer)

    def get_list_state(self, epoch: Epoch) -> ListState:
        """Return how far the list of this epoch's leader is."""
        stored = self._durable_state.record.voter_list
        if stored is None:
            return ListState.UNSTAMPED
        is_in_effect = stored.epoch == epoch and get_stamp(stored) == self.voter_set.stamp
        if is_in_effect and self.voter_set.is_quorum(self._confirmations):
            return ListState.CONFIRMED
        return ListState.UNCONFIRMED
