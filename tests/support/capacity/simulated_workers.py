"""Simulated workers, cheap enough that a hundred of them leave a small machine to the leader.

A hundred complete nodes in one process would spend its CPU time on gossip among themselves, which in a
real cluster is spread over a hundred machines. So a simulated worker has only what a leader and a gateway can
see of a worker: a channel of its own over mutual TLS, a UDP port of its own with sealed datagrams, HELLO, and
answers to pings and assignments.

The simulated workers gossip only with the nodes outside the group, as often as they would by chance in a real
cluster (each such node gets `fanout` rounds per interval), and send the whole table. They need no gossip
among themselves, as they share one table.
"""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from pathlib import Path
from random import SystemRandom
from typing import Any

from cluster.config import NodeConfig
from cluster.core.events import ChannelOpened, DatagramArrived, Event, FrameArrived
from cluster.core.jobs.handshake import Handshake
from cluster.core.membership.gossip_round import DatagramWindow, build_datagrams
from cluster.core.membership.membership import PUSH_DATAGRAMS_MAX, PUSH_ONLY_ROUNDS
from cluster.core.membership.node_metadata import MetadataStore
from cluster.core.quorum import VoterSet
from cluster.core.snapshots import NodeSettings
from cluster.ids import NO_EPOCH, Boot, Epoch, NodeId, Role, voters_hash
from cluster.net.disk.state_file import RecordStore
from cluster.net.tls.connections import Channels, build_endpoints
from cluster.net.tls.identity import load_keyring, load_tls_options
from cluster.net.udp.addresses import Addresses
from cluster.net.udp.flood_guard import FloodGuard
from cluster.net.udp.socket import DatagramPort
from cluster.wire.jobs import JobResult
from cluster.wire.messages import (
    Assign,
    DispatchKey,
    FactsWanted,
    Finished,
    Frame,
    Gossip,
    GossipEntry,
    Heartbeat,
    NodeMetadata,
    Ping,
    Pong,
)
from cluster.wire.sealing import Opener, Sealer
from tests.support.capacity import OUTCOME


class WorkerGroup:
    """All simulated workers of one process, and the one gossip table that they share."""

    def __init__(self, configs: list[NodeConfig], reactor: Any, kind: type[SimulatedWorker]) -> None:
        """Make the simulated workers; no port is opened before `start`."""
        self._reactor = reactor
        self._gossip = configs[0].gossip
        self.members = [kind(config, reactor, self) for config in configs]
        self._by_node = {int(member.me): member for member in self.members}
        self._outside = [NodeId(m.id) for m in configs[0].members if m.id not in self._by_node]
        self._heard: dict[NodeId, GossipEntry] = {}
        self._heartbeat = 0
        self._window = DatagramWindow()
        self._turns = itertools.cycle(self.members)
        self.facts = MetadataStore(self.members[0].facts)
        for member in self.members[1:]:
            self.facts.accept(member.facts)

    def start(self) -> None:
        """Open every port, and begin to gossip."""
        for member in self.members:
            member.start()
        self._round()

    def record(self, entry: GossipEntry) -> None:
        """Store the row that a node outside sent of itself, to pass it on to the others outside.

        Its metadata is not passed on.
        """
        self._heard[NodeId(entry.node)] = GossipEntry(entry.node, entry.boot, entry.heartbeat, 0)

    def row(self, member: SimulatedWorker) -> GossipEntry:
        """Return this simulated worker's own row of the gossip table."""
        return GossipEntry(member.me, member.boot, self._heartbeat, member.facts.version)

    def round(self, member: SimulatedWorker) -> Sequence[Gossip]:
        """Return one gossip round of `member` to one node, as many datagrams as a real node would send."""
        rows = [*(self.row(other) for other in self.members if other is not member), *self._heard.values()]
        rows.sort(key=lambda row: row.node)
        whole = build_datagrams(self.row(member), rows, self._gossip.interval_s)
        return self._window.take_next(whole, max(1, PUSH_DATAGRAMS_MAX // self._gossip.fanout))

    def reply(self, member: SimulatedWorker, entries: Sequence[GossipEntry]) -> Sequence[Gossip]:
        """Return `member`'s reply to a node outside: the rows that are newer than in its `entries` (G1)."""
        others = len(self.members) - 1 + len(self._heard)
        if others <= PUSH_ONLY_ROUNDS * self._gossip.fanout:
            return ()
        rows = [row for entry in entries if (row := self._newer(entry)) and row.node != member.me]
        rows.sort(key=lambda row: row.node)
        return (
            build_datagrams(self.row(member), rows, self._gossip.interval_s, reply=True)[:1] if rows else ()
        )

    def _newer(self, entry: GossipEntry) -> GossipEntry | None:
        known = self._by_node.get(entry.node)
        row = self._heard.get(NodeId(entry.node)) if known is None else self.row(known)
        return row if row is not None and (row.boot, row.heartbeat) > (entry.boot, entry.heartbeat) else None

    def _round(self) -> None:
        self._reactor.callLater(self._gossip.interval_s, self._round)
        self._heartbeat += 1
        for node in self._outside:
            for _ in range(self._gossip.fanout):
                next(self._turns).gossip_to(node)


class SimulatedWorker:
    """A worker on the network that runs nothing, and answers every job with the same outcome."""

    def __init__(self, config: NodeConfig, reactor: Any, group: WorkerGroup) -> None:
        """Read the durable record and raise its boot; no port is opened before `start`."""
        settings = NodeSettings.of(config)
        self._reactor = reactor
        self.me = settings.me
        self._config = config
        self._group = group
        store = RecordStore(Path(config.state_directory), reactor)
        self.boot = Boot(store.load(config.cluster, self.me, voters_hash(config.cluster, config.voters)).boot)
        store.close()
        self._slots = config.work.slots
        self.facts = NodeMetadata(
            node=self.me, boot=self.boot, version=1, role=Role.WORKER, slots=self._slots, java="stand-in"
        )
        voter_set = VoterSet.of(config.cluster, settings.peers)
        self._terms = Handshake(config.cluster, self.me, Role.WORKER, settings.timing_digest, voter_set)
        self._epoch = NO_EPOCH
        self._datagrams = self._make_datagrams(reactor)
        self._channels = Channels(
            reactor,
            config.cluster,
            self.me,
            build_endpoints(reactor, [member for member in config.members if member.role is Role.PEER]),
            frozenset(NodeId(member.id) for member in config.members),
            load_tls_options(config.tls),
            SystemRandom(),
            self._feed,
        )
        self.outcome = JobResult(OUTCOME.verdict, runs=OUTCOME.runs, worker=self.me)

    def _make_datagrams(self, reactor: Any) -> DatagramPort:
        config = self._config
        keyring = load_keyring(Path(config.key_file))
        members = [NodeId(member.id) for member in config.members]
        hosts = {NodeId(member.id): member.host for member in config.members}
        return DatagramPort(
            reactor,
            self.me,
            {NodeId(member.id): member.udp for member in config.members},
            Addresses(reactor, hosts, reactor.resolve),
            Sealer(keyring, config.cluster, self.me, self.boot),
            Opener(keyring, config.cluster, self.me, members, 0),
            FloodGuard(reactor, config.cluster, self.me),
            self._feed,
        )

    def start(self) -> None:
        """Listen for the leader's heartbeats."""
        self._datagrams.listen(self._config.me.host, self._config.me.udp)

    def gossip_to(self, node: NodeId) -> None:
        """Send one round of gossip to `node`."""
        for part in self._group.round(self):
            self._datagrams.send(node, part)

    def _feed(self, event: Event) -> None:
        match event:
            case DatagramArrived(sender=sender, message=message):
                self._heard(sender, message)
            case ChannelOpened(channel=channel):
                self._channels.send(channel, self._hello())
            case FrameArrived(channel=channel, frame=frame):
                self._handle_frame(channel, frame)

    def _heard(self, sender: NodeId, message: object) -> None:
        match message:
            case Heartbeat(epoch=epoch) if epoch > self._epoch:
                self._epoch = Epoch(epoch)
                self._channels.dial(sender)
            case Gossip(entries=entries, ask=ask, reply=reply) if entries:
                self._group.record(entries[0])
                if ask or any(entry.node == self.me and entry.suspected for entry in entries):
                    self._datagrams.send(sender, Gossip((self._group.row(self),)))
                elif not reply:
                    for part in self._group.reply(self, entries):
                        self._datagrams.send(sender, part)
            case FactsWanted() if (delta := self._group.facts.build_delta(message)) is not None:
                self._datagrams.send(sender, delta)

    def _hello(self) -> Frame:
        return self._terms.build_hello(
            boot=self.boot,
            epoch=self._epoch,
            slots=self._slots,
            java=self.facts.java,
            running=(),
            kept=(),
            draining=False,
        )

    def _handle_frame(self, channel: int, frame: Frame) -> None:
        match frame:
            case Assign(epoch=epoch, attempt=attempt, job=job):
                self._channels.send(channel, Finished(DispatchKey(job.id, epoch, attempt), self.outcome))
            case Ping(nonce=nonce):
                self._channels.send(channel, Pong(nonce))
