"""Derives the health of each node and of the cluster from what one node knows (G8).

Status, dashboard, `/v1/cluster`, metrics and the text of a 503 all show this result, and add no rule.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence

import attrs

from cluster.core.health.faults import Fault, decode_trouble, sort_faults
from cluster.core.membership.snapshot import MemberView
from cluster.core.quorum import compute_quorum
from cluster.ids import NodeId, Role, State, Status
from cluster.wire.health import Cause, Condition
from cluster.wire.runtimes import Offer, feature_release

LIVE = frozenset({Status.ALIVE, Status.SUSPECT})
"""A suspected node counts as live: it may only be short of CPU time."""

NO_JOBS_CAUSES = frozenset({Cause.NO_CHANNEL, Cause.EJECTED, Cause.DRAINED, Cause.STOPPED, Cause.FAILED})
"""Causes for which a node gets no jobs, whatever slots it offers. For others it withdraws them itself."""

NO_VOTE_CAUSES = frozenset({Cause.DISK, Cause.NO_HEARTBEATS, Cause.NO_VOTE, Cause.STOPPED, Cause.FAILED})
"""Causes for which a peer can't take part in the next election, or in the leader's lease."""

DAMAGE_CAUSES = frozenset({Cause.JDK, Cause.DISK})
"""Causes that fail only some jobs, so that a worker withdraws its slots only if another one replaces it."""

NAMED_MAX = 5
"""Faults, and nodes with one fault, that a line names; it counts the others."""

_CAUSES_BY_NAME = {cause.value: cause for cause in Cause}


@attrs.frozen
class NodeHealth:
    """The health of one node.

    Attributes:
        offered_slots: the slots that the node could use; a leader keeps some or all of them in reserve (W3).
        usable_slots: the slots to which the leader assigns jobs now.
    """

    node: NodeId
    role: Role
    faults: tuple[Fault, ...] = ()
    offered_slots: int = 0
    usable_slots: int = 0

    @property
    def causes(self) -> frozenset[Cause]:
        return frozenset(fault.cause for fault in self.faults)

    @property
    def can_vote(self) -> bool:
        """Whether the node can take part in the next election."""
        return self.role is Role.PEER and not self.causes & NO_VOTE_CAUSES

    @property
    def unexpected_faults(self) -> tuple[Fault, ...]:
        """The faults that no operator has asked for. A stopped peer is a missing vote."""
        expected = {Cause.DRAINED}
        if self.role is not Role.PEER:
            expected.add(Cause.STOPPED)
        if self.offered_slots:
            expected.add(Cause.PREPARING)
        return tuple(fault for fault in self.faults if fault.cause not in expected)


@attrs.frozen
class ClusterHealth:
    """The health of the cluster, as one node sees it.

    Attributes:
        outage: why no job can run; empty unless the condition is `UNAVAILABLE`.
        tolerated_failures: how many more peers or workers may fail, whichever they are, until no job can run.
    """

    condition: Condition = Condition.HEALTHY
    outage: str = ""
    tolerated_failures: int = 0
    nodes: Mapping[NodeId, NodeHealth] = attrs.field(factory=dict)

    @property
    def usable_slots(self) -> int:
        return 0 if self.outage else sum(node.usable_slots for node in self.nodes.values())


@attrs.frozen
class Observation:
    """One node's knowledge of the cluster.

    Attributes:
        leader: the leader that this node follows, or itself while it holds the lease.
        roles: the roles of the configured members.
        own_faults: the faults of this node; its metadata has only the beginning of their details.
        epoch_mismatch: why this node refuses to follow the leader that it hears; mostly empty.
    """

    me: NodeId
    leader: NodeId | None
    roles: Mapping[NodeId, Role]
    members: Sequence[MemberView]
    own_faults: tuple[Fault, ...] = ()
    epoch_mismatch: str = ""


def assess_nodes(observation: Observation) -> dict[NodeId, NodeHealth]:
    """Return the health of each node whose role is known."""
    observed_faults = _collect_observed_faults(observation)
    nodes: dict[NodeId, NodeHealth] = {}
    leader_slots = 0
    for member in observation.members:
        metadata = member.metadata
        role = observation.roles.get(member.node) or (metadata.role if metadata else None)
        if role is None:
            continue
        faults = sort_faults(
            _find_faults(observation, member, role, observed_faults.get(member.node, {}).values())
        )
        is_excluded = role is Role.GATEWAY or any(fault.cause in NO_JOBS_CAUSES for fault in faults)
        slots = 0 if metadata is None or is_excluded else metadata.slots
        nodes[member.node] = NodeHealth(member.node, role, faults, slots, slots)
        if member.node == observation.leader and metadata is not None:
            leader_slots = metadata.leader_slots
    if observation.leader in nodes and any(
        node.usable_slots for node in nodes.values() if node.node != observation.leader
    ):
        leader = nodes[observation.leader]
        nodes[observation.leader] = attrs.evolve(leader, usable_slots=min(leader.offered_slots, leader_slots))
    return nodes


def _collect_observed_faults(observation: Observation) -> dict[NodeId, dict[Cause, Fault]]:
    """Return the faults that live nodes have found in others. Ejections end with the leader's epoch."""
    observed: dict[NodeId, dict[Cause, Fault]] = {}
    for member in observation.members:
        if member.metadata is None or member.status not in LIVE:
            continue
        for report in member.metadata.findings or ():
            cause = _CAUSES_BY_NAME.get(report.cause, Cause.HOST)
            if cause is not Cause.EJECTED or member.node == observation.leader:
                fault = Fault(cause, report.detail or f"the log of node {member.node} shows why")
                observed.setdefault(NodeId(report.node), {})[cause] = fault
    return observed


def _find_faults(
    observation: Observation, member: MemberView, role: Role, observed: Iterable[Fault]
) -> list[Fault]:
    metadata = member.metadata
    if metadata is not None and metadata.draining and metadata.boot == member.boot:
        return [Fault(Cause.STOPPED, "it is stopping" if member.status is Status.ALIVE else "it has left")]
    if member.status not in LIVE and member.node != observation.leader:
        return [Fault(Cause.FAILED, "it sends no heartbeats" if member.boot else "it has not been heard yet")]
    if metadata is None:
        return [Fault(Cause.PREPARING, "starting")]
    faults = list(
        observation.own_faults if member.node == observation.me else decode_trouble(metadata.trouble)
    )
    if role is not Role.GATEWAY and not metadata.slots and not faults:
        faults.append(Fault(Cause.PREPARING, "the compiler is starting"))
    if role is Role.PEER and metadata.state is State.OBSERVING:
        faults.append(Fault(Cause.NO_VOTE, "it may not vote yet, as its state file is new"))
    published = {fault.cause for fault in faults}
    return faults + [fault for fault in observed if fault.cause not in published]


def has_replacement(observation: Observation, offer: Offer) -> bool:
    """Whether an undamaged worker has all that this node offers; a leader of 0.5.0 does not step in (W3)."""
    nodes = assess_nodes(observation)
    releases = set(map(feature_release, offer.java))
    libraries = {library.name for library in offer.libraries}
    for member in observation.members:
        metadata = member.metadata
        if (
            metadata is None
            or member.node == observation.me
            or (member.node == observation.leader and metadata.findings is None)
        ):
            continue
        node = nodes[member.node]
        has_jdks = releases <= set(map(feature_release, metadata.jdks or (metadata.java,)))
        if (
            node.offered_slots
            and not node.causes & DAMAGE_CAUSES
            and has_jdks
            and libraries <= set(metadata.libraries)
        ):
            return True
    return False


def count_tolerated_failures(nodes: Collection[NodeHealth]) -> int:
    """Return how many nodes may fail while a quorum and one node with slots remain."""
    peers = sum(node.role is Role.PEER for node in nodes)
    spare_votes = sum(node.can_vote for node in nodes) - compute_quorum(peers)
    spare_workers = sum(node.offered_slots > 0 for node in nodes) - 1
    return max(0, min(spare_votes, spare_workers))


def assess_cluster(observation: Observation) -> ClusterHealth:
    """Return the health of the cluster."""
    nodes = assess_nodes(observation)
    if outage := _explain_outage(observation, nodes):
        return ClusterHealth(Condition.UNAVAILABLE, outage, 0, nodes)
    is_degraded = any(node.unexpected_faults for node in nodes.values())
    condition = Condition.DEGRADED if is_degraded else Condition.HEALTHY
    return ClusterHealth(condition, "", count_tolerated_failures(nodes.values()), nodes)


def _explain_outage(observation: Observation, nodes: Mapping[NodeId, NodeHealth]) -> str:
    """Return the lasting cause for which no job can run; empty if jobs can."""
    me = nodes[observation.me]
    if observation.leader is None or (me.role is Role.GATEWAY and Cause.NO_CHANNEL in me.causes):
        return explain_missing_leader(observation)
    if not any(node.usable_slots for node in nodes.values()):
        workers = [node for node in nodes.values() if node.role is not Role.GATEWAY]
        return f"no node has a usable slot ({describe_faults(workers)})"
    return ""


def explain_missing_leader(observation: Observation) -> str:
    """Return why this node has no leader that takes jobs. Of the members, only the voters are needed."""
    if observation.epoch_mismatch and observation.leader is None:
        return observation.epoch_mismatch
    for fault in observation.own_faults:
        if fault.cause is Cause.DUPLICATE_ID:
            return fault.detail
        if fault.cause is Cause.NO_CHANNEL:
            return f"this {observation.roles[observation.me]} {fault.detail.removeprefix('it ')}"
    if observation.leader is not None:
        return f"this {observation.roles[observation.me]} is not connected to leader {observation.leader} yet"
    peers = [node for node in assess_nodes(observation).values() if node.role is Role.PEER]
    quorum = compute_quorum(len(peers))
    reached = [peer for peer in peers if not peer.causes & {Cause.FAILED, Cause.STOPPED}]
    votes = sum(peer.can_vote for peer in peers)
    if votes >= quorum:
        return "the peers are electing one; try again later"
    count = f"no quorum: {len(reached)} of {len(peers)} peers can be reached"
    if len(reached) < quorum:
        return f"{count}; start the others"
    reasons = describe_faults(reached, NO_VOTE_CAUSES)
    if len(reached) < len(peers):
        remedy = "start the others"
    elif any(Cause.DISK in peer.causes for peer in peers):
        remedy = "free disk space, or replace the disk"
    else:
        remedy = "unless the cluster is new, see 'A lost majority' in the manual"
    return f"{count}, but {votes} can vote and {quorum} must ({reasons}); {remedy}"


def describe_faults(nodes: Iterable[NodeHealth], causes: Collection[Cause] = frozenset(Cause)) -> str:
    """Return one line with the faults of these nodes; nodes with the same fault are named together."""
    # By text, as a Struct is not hashable in the simulator's compiled copy: mypyc drops `frozen`.
    affected: dict[str, list[NodeId]] = {}
    for node in nodes:
        for fault in node.faults:
            if fault.cause in causes:
                affected.setdefault(str(fault), []).append(node.node)
    parts = [f"{_format_node_ids(ids)}: {fault}" for fault, ids in affected.items()]
    if len(parts) > NAMED_MAX:
        parts[NAMED_MAX:] = [f"and {len(parts) - NAMED_MAX} more faults"]
    return "; ".join(parts)


def _format_node_ids(ids: Sequence[NodeId]) -> str:
    more = f" and {len(ids) - NAMED_MAX} more" if len(ids) > NAMED_MAX else ""
    return f"node{'s' if len(ids) > 1 else ''} {', '.join(map(str, ids[:NAMED_MAX]))}{more}"
