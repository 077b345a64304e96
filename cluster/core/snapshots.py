"""The settings that a node's core starts with, and the snapshot that others may see of it."""

from __future__ import annotations

from collections.abc import Mapping

import attrs

from cluster.config import (
    CacheSettings,
    GatewaySettings,
    GossipSettings,
    NodeConfig,
    TimingSettings,
    WorkSettings,
)
from cluster.core.consensus.election import ElectionSnapshot
from cluster.core.consensus.follower import FollowerSnapshot
from cluster.core.consensus.leadership import LeadershipSnapshot
from cluster.core.consensus.rejoin import RejoinSnapshot
from cluster.core.health.model import ClusterHealth
from cluster.core.jobs.router import JobsSnapshot
from cluster.core.latency.monitor import LatencySnapshot
from cluster.core.membership.snapshot import MembershipSnapshot
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import Epoch, NodeId, Role, State, voters_hash
from cluster.version import __version__
from cluster.wire.certificates import Expiry
from cluster.wire.messages import NodeMetadata


@attrs.frozen
class NodeSettings:
    """The part of the configuration that the core needs.

    Attributes:
        peers: the configured ones. They all vote, unless the record has a list (R1).
        members: every configured node but this one.
        workers: those of them that work: all but the gateways.
        timing_digest: digest of the intervals that must be equal in the whole cluster (G7).
        default_java: feature release of the JDK for programs that ask for none; 0: each worker's own.
        aligned: whether heartbeats and gossip rounds are due at multiples of their periods.
    """

    cluster: str
    me: NodeId
    role: Role
    peers: tuple[NodeId, ...]
    members: tuple[NodeId, ...]
    workers: tuple[NodeId, ...]
    timing: TimingSettings
    gossip: GossipSettings
    work: WorkSettings
    gateway: GatewaySettings
    cache: CacheSettings
    timing_digest: str
    default_java: int = 0
    aligned: bool = False

    @property
    def gateways(self) -> tuple[NodeId, ...]:
        """The gateways among `members`."""
        return tuple(sorted(set(self.members) - set(self.workers)))

    def with_members(self, roles: Mapping[NodeId, Role]) -> NodeSettings:
        """Return these settings with other members, given the role of each."""
        others = sorted(roles.keys() - {self.me})
        return attrs.evolve(
            self,
            peers=tuple(node for node in sorted(roles) if roles[node] is Role.PEER),
            members=tuple(others),
            workers=tuple(node for node in others if roles[node] is not Role.GATEWAY),
        )

    @classmethod
    def of(cls, config: NodeConfig) -> NodeSettings:
        """Take the core's part out of a whole configuration."""
        others = [member for member in config.members if member.id != config.node]
        others.sort(key=lambda member: member.id)
        return cls(
            cluster=config.cluster,
            me=NodeId(config.node),
            role=config.me.role,
            peers=config.voters,
            members=tuple(NodeId(member.id) for member in others),
            workers=tuple(NodeId(member.id) for member in others if member.role is not Role.GATEWAY),
            timing=config.timing,
            gossip=config.gossip,
            work=config.work,
            gateway=config.gateway,
            cache=config.cache,
            timing_digest=config.timing_digest(),
            default_java=config.java.default,
        )


@attrs.frozen
class NodeSnapshot:
    """Everything that status, metrics and logs may show of a node at one instant.

    Attributes:
        state: never LEADING without the lease (I11).
        leader: the node itself while it may act, or the one that it follows.
        epoch: the leader's epoch; 0 without a leader.
        may_act: whether this node may act as leader right now (L3).
        storage_ok: false while `is_record_broken`, or while the check of the disk fails.
        is_record_broken: the durable record can't be written (N4).
        voter_list_mismatches: election datagrams of another voter list, dropped since the start (N1).
    """

    me: NodeId
    role: Role
    state: State
    leader: NodeId | None
    epoch: Epoch
    may_act: bool
    storage_ok: bool
    is_record_broken: bool
    stopping: bool
    record: Record
    voter_set: VoterSet
    voter_list_mismatches: int
    election: ElectionSnapshot
    follower: FollowerSnapshot
    leadership: LeadershipSnapshot
    rejoin: RejoinSnapshot | None
    membership: MembershipSnapshot
    work: JobsSnapshot
    health: ClusterHealth
    latency: LatencySnapshot


def initial_metadata(config: NodeConfig, boot: int, expiry: Expiry) -> NodeMetadata:
    """Build the metadata that a node publishes at its start (G5)."""
    me = config.me
    return NodeMetadata(
        node=me.id,
        boot=boot,
        version=1,
        role=me.role,
        host=me.host,
        udp=me.udp,
        tcp=me.tcp,
        http=me.http,
        software=__version__,
        expiry=expiry,
        peers=voters_hash(config.cluster, config.voters),
    )
