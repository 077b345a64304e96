"""Steps and questions that scripted scenarios of a `World` share."""

from __future__ import annotations

from cluster.core.quorum import VoterSet
from cluster.ids import NodeId
from cluster.wire.messages import Datagram
from tests.support.core.world import World


def settled(peers: int = 5, **options: object) -> tuple[World, NodeId]:
    """Create a world, run it until all nodes follow one leader, and return both."""
    world = World(peers, **options)
    assert world.run_until(world.settled, 5)
    return world, leader_of(world)


def leader_of(world: World) -> NodeId:
    """Return the leader that may act now; there must be one."""
    leader = world.leader()
    assert leader is not None
    return leader


def epoch_of(world: World) -> int:
    """Return the epoch of the leader that may act now."""
    return int(world.core(leader_of(world)).consensus.leadership.epoch)


def followers_of(world: World) -> list[NodeId]:
    """Every peer but the leader, in order."""
    leader = leader_of(world)
    return [peer for peer in world.peers if peer != leader]


def list_sent_by(world: World, node: NodeId) -> list[Datagram]:
    """Return the datagrams that a node sent since the last `world.sent.clear()`, in order."""
    return [sent.message for sent in world.sent if sent.sender == node]


def hash_of(world: World) -> str:
    """Return the hash of the world's voter list."""
    return VoterSet.of(world.cluster, world.peers).hash


def cut(world: World, *pairs: tuple[NodeId, NodeId]) -> None:
    """Cut the network in these directions, each a pair of sender and receiver."""
    world.cut.update(pairs)


def cut_both(world: World, node: NodeId, *others: NodeId) -> None:
    """Cut the network between one node and each of the others, in both directions."""
    for other in others:
        cut(world, (node, other), (other, node))


def list_nodes_except(world: World, *nodes: NodeId) -> list[NodeId]:
    """All other nodes, gateways included."""
    return [node for node in [*world.peers, *world.gateways] if node not in nodes]


def keeps_leader(world: World, seconds: float) -> bool:
    """Whether the same node leads the same epoch for so many seconds, checked every 50 ms."""
    before = (leader_of(world), epoch_of(world))
    for _ in range(int(seconds / 0.05)):
        world.run(0.05)
        if world.leader() is None or (leader_of(world), epoch_of(world)) != before:
            return False
    return True


def serves_requests(world: World, *texts: str) -> bool:
    """Whether these programs are answered within two seconds."""
    return world.run_until(world.answered(*(world.ask(text) for text in texts)), 2)
