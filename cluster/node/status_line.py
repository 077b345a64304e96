"""The line that `systemctl status` shows for a node."""

from __future__ import annotations

from cluster.core.health.model import ClusterHealth
from cluster.ids import NodeId, Role


def describe_node(me: NodeId, leader: NodeId | None, epoch: int, health: ClusterHealth) -> str:
    """Return the node's role, leader, epoch, slots and faults, and the cluster's condition."""
    node = health.nodes[me]
    parts = [f"{node.role} {me}"]
    if leader is None:
        parts.append("no leader")
    elif leader == me:
        parts.append(f"leads in epoch {epoch}")
    else:
        parts.append(f"follows leader {leader} in epoch {epoch}")
    if node.role is Role.GATEWAY:
        parts.append(f"slots: {health.usable_slots} in the cluster")
    else:
        parts.append(f"slots: {node.usable_slots} of {node.offered_slots} usable")
    parts.extend(str(fault) for fault in node.faults)
    condition = f"the cluster is {health.condition}"
    parts.append(f"{condition}: {health.outage}" if health.outage else condition)
    return "; ".join(parts)
