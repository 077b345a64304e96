"""Rule N6 at the network boundary: datagrams that were recorded and are replayed influence no node."""

from __future__ import annotations

import contextlib

from cluster.config import TimingSettings
from cluster.core.events import DatagramArrived
from cluster.errors import RemoteProtocolError
from cluster.ids import NodeId
from cluster.wire.keyring import Keyring
from cluster.wire.messages import Gossip, Heartbeat, HeartbeatAck
from cluster.wire.sealing import Opener, Sealer
from tests.support.core.scenarios import followers_of, list_sent_by, settled
from tests.support.core.world import World

KEYS = Keyring({1: bytes(32)})
TIMING = TimingSettings()


class Wire:
    """Sealed datagrams to one node of a world, opened as its socket does."""

    def __init__(self, world: World, to: NodeId) -> None:
        self.world = world
        self.to = to
        self.opener = Opener(KEYS, world.cluster, to, world.peers)

    def sealer(self, sender: NodeId) -> Sealer:
        """Return the sealer of this node's current incarnation."""
        return Sealer(KEYS, self.world.cluster, sender, self.world.incarnations[sender].boot)

    def carry(self, datagram: bytes) -> None:
        """Deliver the datagram; one that the opener rejects never reaches the node."""
        with contextlib.suppress(RemoteProtocolError):
            opened = self.opener.open(datagram)
            event = DatagramArrived(opened.sender, opened.boot, opened.sequence, opened.message)
            self.world.feed(self.to, event)


def test_n6_replayed_heartbeat_does_not_prevent_a_failover() -> None:
    """A leader that is gone does not stay leader through replays of its last heartbeat."""
    world, leader = settled(3)
    follower = followers_of(world)[0]
    wire = Wire(world, follower)
    last = wire.sealer(leader).seal(follower, Heartbeat(1, 9999, TIMING.lease_s))
    world.crash(leader)
    for _ in range(40):
        wire.carry(last)
        world.run(0.05)
    assert world.has_leader(), "two of three have another one"


def test_n6_datagrams_of_an_older_boot_are_ignored() -> None:
    """The leader restarted while delayed heartbeats of its old epoch were still under way."""
    world, leader = settled(3)
    world.run(0.1)  # until it is followed durably
    follower = followers_of(world)[0]
    wire = Wire(world, follower)
    former = wire.sealer(leader)
    early, *late = (former.seal(follower, Heartbeat(1, 9000 + i, TIMING.lease_s)) for i in range(20))
    wire.carry(early)
    assert HeartbeatAck(1, 9000) in list_sent_by(world, follower)
    world.crash(leader)
    world.start(leader)
    wire.carry(wire.sealer(leader).seal(follower, Gossip(())))
    world.sent.clear()
    for datagram in late:
        wire.carry(datagram)
        world.run(0.05)
    assert not any(isinstance(m, HeartbeatAck) and m.epoch == 1 for m in list_sent_by(world, follower))
