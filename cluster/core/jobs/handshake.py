"""The handshake between two nodes: building a HELLO, and checking one (W2, X2, G7)."""

from __future__ import annotations

from typing import NamedTuple

import attrs

from cluster.core.quorum import VoterSet
from cluster.ids import NodeId, Role
from cluster.version import PROTOCOL_VERSION
from cluster.wire.features import FEATURES, check_release
from cluster.wire.messages import DispatchKey, Hello
from cluster.wire.runtimes import NO_OFFER, Offer


@attrs.frozen
class ChannelPeer:
    """The other end of a channel, as its certificate names it (X2); `dialled`: this node opened it."""

    node: NodeId
    role: Role
    dialled: bool


class WorkerState(NamedTuple):
    """A worker's part of a HELLO: its slots, its runs, its stored results, and whether it drains."""

    slots: int
    running: tuple[DispatchKey, ...]
    kept: tuple[DispatchKey, ...]
    draining: bool


NO_WORKER = WorkerState(slots=0, running=(), kept=(), draining=False)
"""The state that a gateway reports."""


@attrs.define
class Handshake:
    """This node's identity, and the settings that must agree between two nodes.

    Attributes:
        cluster: the cluster's name; me, role: this node's id and role.
        timing: digest of the intervals (G7).
        voter_set: the voters in effect (N1); replaced when they or the peers change.
    """

    cluster: str
    me: NodeId
    role: Role
    timing: str
    voter_set: VoterSet

    def build_hello(
        self,
        *,
        boot: int,
        epoch: int,
        slots: int,
        java: str,
        running: tuple[DispatchKey, ...],
        kept: tuple[DispatchKey, ...],
        draining: bool,
        offer: Offer = NO_OFFER,
    ) -> Hello:
        """Return this node's HELLO to the leader of `epoch`."""
        return Hello(
            protocol=PROTOCOL_VERSION,
            cluster=self.cluster,
            node=self.me,
            boot=boot,
            role=self.role,
            epoch=epoch,
            voters=self.voter_set.hash,
            timing=self.timing,
            slots=slots,
            java=java,
            running=running,
            kept=kept,
            draining=draining,
            features=FEATURES,
            offer=offer,
        )

    def check_hello(self, peer: ChannelPeer, hello: Hello) -> str:
        """Return the reason to refuse the sender, for the logs of both sides; empty if it is accepted."""
        if hello.protocol != PROTOCOL_VERSION:
            versions = f"protocol {hello.protocol}, and this node {PROTOCOL_VERSION}"
            return f"it speaks {versions}: update the older one"
        if problem := check_release(hello.features):
            return problem
        if hello.cluster != self.cluster:
            return f"it belongs to cluster {hello.cluster}, and this node to {self.cluster}"
        if (hello.node, hello.role) != (peer.node, peer.role):
            return f"its certificate is that of {peer.role} {peer.node}"
        if self.voter_set.is_foreign(hello.voters, None):
            return "its list of peers differs: give all nodes the same `members`"
        if hello.timing != self.timing:
            return "its settings `timing` or `gossip` differ: give all nodes the same values"
        if (hello.role is Role.PEER) != self.voter_set.is_peer(hello.node):
            return "its role differs from that in the list of peers: give all nodes the same `members`"
        return ""
