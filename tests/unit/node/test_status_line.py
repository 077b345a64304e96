"""The line of `systemctl status`."""

import pytest

from cluster.core.health.faults import Fault
from cluster.core.health.model import ClusterHealth, NodeHealth
from cluster.ids import Role
from cluster.node.status_line import describe_node
from cluster.wire.health import Cause, Condition

NODES = {
    0: NodeHealth(0, Role.GATEWAY),
    1: NodeHealth(1, Role.PEER, offered_slots=2, usable_slots=2),
    2: NodeHealth(2, Role.PEER, offered_slots=2),
}


@pytest.mark.parametrize(
    ("node", "line"),
    [
        (0, "gateway 0; follows leader 2 in epoch 7; slots: 2 in the cluster"),
        (1, "peer 1; follows leader 2 in epoch 7; slots: 2 of 2 usable"),
        (2, "peer 2; leads in epoch 7; slots: 0 of 2 usable"),
    ],
)
def test_line_has_role_leader_epoch_and_slots(node, line):
    assert describe_node(node, 2, 7, ClusterHealth(nodes=NODES)) == f"{line}; the cluster is healthy"


def test_line_has_the_faults_of_the_node_and_the_cause_of_an_outage():
    nodes = {5: NodeHealth(5, Role.WORKER, (Fault(Cause.DISK, "it is full"),))}
    assert describe_node(5, None, 0, ClusterHealth(Condition.UNAVAILABLE, "no quorum", nodes=nodes)) == (
        "worker 5; no leader; slots: 0 of 0 usable; disk: it is full; the cluster is unavailable: no quorum"
    )
