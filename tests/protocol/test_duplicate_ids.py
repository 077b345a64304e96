"""Rule G9: two workers with one id. Whole cores exchange sealed datagrams through real ports, in memory."""

from __future__ import annotations

import random
from unittest.mock import Mock

import pytest

from twisted.internet.defer import succeed
from twisted.internet.task import Clock

from cluster.config import CacheSettings, GatewaySettings, GossipSettings, TimingSettings, WorkSettings
from cluster.core.effects import CloseChannel
from cluster.core.events import ChannelOpened, FrameArrived, StopRequested
from cluster.core.links.duplicate_ids import REMEDY
from cluster.core.node import NodeCore
from cluster.core.record import Record
from cluster.core.snapshots import NodeSettings
from cluster.ids import Role, Status, voters_hash
from cluster.net.driver import Adapters, Driver
from cluster.net.udp.addresses import Addresses
from cluster.net.udp.flood_guard import FloodGuard
from cluster.net.udp.socket import DatagramPort
from cluster.version import PROTOCOL_VERSION
from cluster.wire.features import FEATURES
from cluster.wire.health import Cause
from cluster.wire.keyring import KEY_BYTES, Keyring
from cluster.wire.messages import Hello, NodeMetadata
from cluster.wire.sealing import Opener, Sealer

KEYS = Keyring({1: bytes(KEY_BYTES)})
GATEWAY = 0
PEERS = (1, 2, 3)
WORKER = 6
HOSTS = {node: f"192.0.2.{node + 1}" for node in (GATEWAY, *PEERS)}
PORT = 9000
FIRST = "192.0.2.61"
SECOND = "192.0.2.62"
STEP_S = 0.02


class Process:
    """One node with its driver and UDP port, and without channels."""

    def __init__(self, network, node, host, boot):
        role = Role.GATEWAY if node == GATEWAY else Role.PEER if node in PEERS else Role.WORKER
        others = tuple(member for member in HOSTS if member != node)
        workers = tuple(member for member in others if member != GATEWAY)
        sections = (TimingSettings(), GossipSettings(), WorkSettings(), GatewaySettings(), CacheSettings())
        settings = NodeSettings("c", node, role, PEERS, others, workers, *sections, "same")
        record = Record("c", node, voters_hash("c", PEERS), boot=boot, may_vote=node in PEERS)
        facts = NodeMetadata(node, boot, 1, role, host=host)
        clock = network.clock
        self.network = network
        self.host = host
        self.lines = []
        self.core = NodeCore(settings, record, facts, random.Random(host), clock.seconds())
        self.port = DatagramPort(
            clock,
            node,
            dict.fromkeys(HOSTS, PORT),
            Addresses(clock, HOSTS, succeed),
            Sealer(KEYS, "c", node, boot),
            Opener(KEYS, "c", node, HOSTS, non_members_max=5),
            FloodGuard(clock, "c", node),
            lambda event: self.driver.feed(event),
            is_claim=lambda *datagram: self.core.is_claim(*datagram, clock.seconds()),
        )
        self.port.transport = self
        store = Mock(write=lambda _record: succeed(None))
        adapters = Adapters(self.port, Mock(), store, Mock(), Mock(), self._log, self.kill)
        self.driver = Driver(self.core, clock, adapters)
        network.processes[host] = self
        self.driver.start()

    def _log(self, line):
        self.lines.append(line.text)

    def write(self, datagram, address):
        self.network.clock.callLater(0.001, self.network.deliver, datagram, self.host, address[0])

    def kill(self):
        self.driver.stop()
        del self.network.processes[self.host]

    @property
    def follows(self):
        return self.core.consensus.follower.leader is not None

    def warnings(self):
        return [line for line in self.lines if "WARNING" in line and REMEDY in line]


class Network:
    """A gateway and three peers that have a leader."""

    def __init__(self):
        self.clock = Clock()
        self.processes = {}
        for node, host in HOSTS.items():
            Process(self, node, host, boot=100)
        self.run(1.5)

    def deliver(self, datagram, source, destination):
        if destination in self.processes:
            self.processes[destination].port.datagramReceived(datagram, (source, PORT))

    def run(self, seconds):
        self.clock.pump([STEP_S] * round(seconds / STEP_S))
        for process in self.processes.values():
            assert not process.driver.counters["core_errors"] + process.driver.counters["effect_errors"]

    def start_worker(self, host, boot, seconds=1):
        process = Process(self, WORKER, host, boot)
        self.run(seconds)
        return process

    @property
    def members(self):
        return [self.processes[host] for host in HOSTS.values()]

    @property
    def leader(self):
        [leader] = [member for member in self.members if member.core.consensus.leadership.leading]
        return leader

    def all_know(self, host, boot):
        """Whether each member has this process, alive, in its table and its metadata of the worker."""
        for member in self.members:
            membership = member.core.membership
            facts = membership.metadata(WORKER)
            if membership.status(WORKER) is not Status.ALIVE or membership.boot_of(WORKER) != boot:
                return False
            if facts.host != host:
                return False
        return True

    def duplicates_in_status(self):
        health = self.processes[HOSTS[GATEWAY]].core.snapshot(self.clock.seconds()).health
        return [fault.detail for fault in health.nodes[WORKER].faults if fault.cause is Cause.DUPLICATE_ID]


@pytest.fixture
def network():
    return Network()


@pytest.mark.exhaustive
@pytest.mark.parametrize("boot", [199, 200, 201], ids=["lower boot", "same boot", "higher boot"])
def test_g9_second_worker_is_refused_with_both_addresses_and_displaces_nothing(network, boot):
    first = network.start_worker(FIRST, 200, seconds=2)
    second = network.start_worker(SECOND, boot, seconds=0)
    for _ in range(32):
        network.run(0.25)
        assert network.all_know(FIRST, 200)
        assert first.follows
        assert not second.follows
    for [text] in (second.warnings(), network.leader.warnings(), network.duplicates_in_status()):
        assert f"{FIRST}:{PORT}" in text
        assert f"{SECOND}:{PORT}" in text
    assert not first.warnings()
    assert FIRST in second.core.snapshot(network.clock.seconds()).health.outage


@pytest.mark.exhaustive
@pytest.mark.parametrize("boot", [200, 201], ids=["same boot", "higher boot"])
def test_g9_of_two_workers_that_start_together_one_works_and_the_other_is_refused(network, boot):
    twins = [network.start_worker(FIRST, 200, seconds=0), network.start_worker(SECOND, boot, seconds=5)]
    [working] = [twin for twin in twins if twin.follows]
    for _ in range(12):
        network.run(0.25)
        assert [twin for twin in twins if twin.follows] == [working]
    assert network.duplicates_in_status()


@pytest.mark.exhaustive
def test_g9_restarted_leader_does_not_admit_the_second_worker(network):
    first = network.start_worker(FIRST, 200)
    second = network.start_worker(SECOND, 201, seconds=2)
    leader = network.leader
    leader.kill()
    network.run(0.5)
    [node] = [node for node, host in HOSTS.items() if host == leader.host]
    Process(network, node, leader.host, boot=300)
    network.run(10)
    assert network.all_know(FIRST, 200)
    assert first.follows
    assert not second.follows
    assert network.duplicates_in_status()


def test_g9_second_worker_joins_when_the_first_has_failed(network):
    first = network.start_worker(FIRST, 200)
    second = network.start_worker(SECOND, 201, seconds=3)
    first.kill()
    network.run(4.5)
    assert second.follows
    assert network.all_know(SECOND, 201)
    assert not network.duplicates_in_status()
    assert not second.core.health.has_fault(Cause.DUPLICATE_ID)


def test_g9_reported_duplicate_ends_with_the_second_worker(network):
    network.start_worker(FIRST, 200)
    network.start_worker(SECOND, 201, seconds=2).kill()
    assert network.duplicates_in_status()
    network.run(6)
    assert not network.duplicates_in_status()


def test_g9_worker_that_restarts_at_its_address_joins_at_once(network):
    network.start_worker(FIRST, 200).kill()
    assert network.start_worker(FIRST, 201, seconds=0.7).follows
    assert network.all_know(FIRST, 201)


def test_g9_worker_that_was_stopped_joins_at_once_from_another_address(network):
    network.start_worker(FIRST, 200).driver.feed(StopRequested())
    network.run(0.1)
    assert network.start_worker(SECOND, 201, seconds=0.7).follows
    assert network.all_know(SECOND, 201)


def test_g9_crashed_worker_joins_from_another_address_once_it_has_failed_without_a_warning(network):
    network.start_worker(FIRST, 200).kill()
    moved = network.start_worker(SECOND, 201, seconds=3.5)
    assert moved.follows
    assert network.all_know(SECOND, 201)
    assert not moved.warnings() + network.leader.warnings()


def test_g9_running_worker_gets_a_new_address_without_failing(network):
    worker = network.start_worker(FIRST, 200)
    worker.host = SECOND
    network.processes[SECOND] = network.processes.pop(FIRST)
    network.run(2.2)
    assert worker.follows
    assert not [line for line in network.leader.lines if "FAILED" in line or REMEDY in line]


def test_g9_channel_is_replaced_neither_without_hello_nor_by_an_older_boot(network):
    leader = network.leader.core
    epoch = leader.consensus.leadership.epoch

    def closed_by(event):
        effects = leader.receive(event, network.clock.seconds())
        return [effect.channel for effect in effects if isinstance(effect, CloseChannel)]

    def hello(channel, boot):
        voters = voters_hash("c", PEERS)
        frame = Hello(
            PROTOCOL_VERSION, "c", WORKER, boot, Role.WORKER, epoch, voters, "same", features=FEATURES
        )
        return FrameArrived(channel, frame)

    for channel in (1, 2, 3):
        assert closed_by(ChannelOpened(channel, WORKER, Role.WORKER, dialled=False)) == []
    assert closed_by(hello(1, boot=201)) == []
    assert closed_by(hello(2, boot=200)) == [2]
    assert closed_by(hello(3, boot=201)) == [1]
