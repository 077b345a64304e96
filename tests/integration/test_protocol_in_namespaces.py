"""The protocol between real processes, each in a network namespace: cuts, stops, kills, clocks (L3-L7).

The simulator tests only the protocol's cores; these tests run whole nodes, with sockets, threads, disks and
the kernel's scheduler. After each fault the nodes' logs, and the status that the nodes reported meanwhile,
must agree with the invariants.
"""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from datetime import datetime
from pathlib import Path

import attrs
import pytest

from cluster import client
from cluster.errors import ClusterError
from cluster.local import namespaces
from cluster.local.cluster import Layout, LocalCluster
from tests.integration import network_faults
from tests.integration.evidence import Logs, Witness, read_logs
from tests.integration.live import HELLO, eventually

pytestmark = [
    pytest.mark.skipif(bool(namespaces.missing()), reason=f"network namespaces: {namespaces.missing()}"),
]

PEERS = (1, 2, 3)
RECOVERS_S = 60.0
"""Timeout for a busy machine; `tests.manual.benchmarks.failover` measures the real time."""

ELECTIONS = 8
"""Most elections until the node whose clock can be set leads; one is enough when no node is behind."""

SETTINGS = {"work.slots": 1, "gateway.allow_anonymous": True, "log.rotate_bytes": 1 << 28}

FAKETIME = next(iter(sorted(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"))), None)

SLEEPS_UNDER_FAKETIME = """
import select
import time


def sleep(seconds):
    select.select([], [], [], seconds)


time.sleep = sleep
"""
"""Replacement for `time.sleep`, which sleeps until an absolute time of the monotonic clock.

libfaketime 0.9.10 refuses each such sleep when it is told to leave the monotonic clock alone. A node sleeps
like that while it waits for a trusted program that ends a moment after its last output.
"""


@attrs.define
class Islands:
    """A cluster of three peers and a gateway that can be cut into pieces.

    Attributes:
        asked: number of programs sent so far.
        seen: the leader of each epoch that all nodes followed at some time.
    """

    cluster: LocalCluster
    witness: Witness
    asked: int = 0
    seen: dict[int, int] = attrs.Factory(dict)

    def look(self, node: int = 0) -> client.ClusterView | None:
        """Return a node's view of the cluster; None when the node does not answer."""
        with contextlib.suppress(ClusterError):
            return client.look(self.cluster.http_url(node))
        return None

    def led(self) -> tuple[int, int] | None:
        """Return leader and epoch if all three peers and the gateway agree on them, else None."""
        views = [self.look(node) for node in (0, *PEERS)]
        agreed = {(view.leader, view.epoch) if view else None for view in views}
        [only] = agreed if len(agreed) == 1 else [None]
        return (only[0], only[1]) if only is not None and only[0] is not None else None

    def settled(self) -> tuple[int, int]:
        """Wait until all follow one leader that has itself reported to lead; return leader and epoch."""

        def led_and_claimed() -> tuple[int, int] | None:
            led = self.led()
            return led if led is not None and self.witness.claimed(*led) else None

        found: tuple[int, int] = eventually(led_and_claimed, "all follow one leader", RECOVERS_S)
        leader, epoch = found
        assert self.seen.setdefault(epoch, leader) == leader
        return found

    def another_leads(self, than: int, epoch: int) -> None:
        """Wait until the gateway follows another leader, in a higher epoch."""

        def done() -> bool:
            view = self.look()
            return view is not None and view.leader not in {None, than} and view.epoch > epoch

        eventually(done, f"another than {than} leads", RECOVERS_S)

    def answers(self) -> None:
        """Send a program that was never sent before, until it gets its own answer."""
        self.asked += 1
        program = HELLO.format(f"number {self.asked}").encode()
        wanted = f"Hello world! number {self.asked}"

        def answered() -> bool:
            try:
                answer = client.run(self.cluster.gateway_url, program)
            except ClusterError:
                return False
            assert answer.text == wanted, "a wrong answer is one too many (I10)"
            return True

        eventually(answered, "an answer", RECOVERS_S)

    @contextlib.contextmanager
    def cut(self, links: list[tuple[int, int]]) -> Iterator[None]:
        """Let no packet pass from the first to the second node of each link during the block."""
        network = self.cluster.layout.network
        assert network is not None
        namespaces.cut(network, links)
        try:
            yield
        finally:
            namespaces.heal(network, self.cluster.layout.ids())

    def nothing_is_broken(self) -> None:
        """Check every invariant that the logs, and the nodes' claims to lead, can show."""
        directories = {node: self.cluster.node_directory(node) for node in PEERS}

        def written() -> Logs | None:
            logs = read_logs(directories)
            return logs if self.seen.keys() <= logs.led.keys() else None

        told: Logs = eventually(written, "each epoch is in a log, which may be a moment behind", RECOVERS_S)
        assert told.broken == []
        assert self.witness.broken() == []
        assert set(told.lines) == set(PEERS), "each node's log tells something"
        assert {epoch: told.led[epoch][0] for epoch in self.seen} == self.seen


@pytest.fixture(scope="module")
def slow_disk(tmp_path_factory):
    disk = network_faults.SlowDisk(tmp_path_factory.mktemp("disk"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", str(disk.directory), prepend=os.pathsep)
        yield disk


@pytest.fixture(scope="module")
def islands(tmp_path_factory: pytest.TempPathFactory, slow_disk) -> Iterator[Islands]:
    layout = Layout(len(PEERS), base_port=22000, http_port=22888, settings=SETTINGS)
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(namespaces.namespaces(layout.ids()))
        cluster = LocalCluster(tmp_path_factory.mktemp("islands") / "cluster")
        stack.callback(cluster.down)
        cluster.make(
            Layout(layout.peers, layout.base_port, layout.http_port, layout.settings, network=network)
        )
        cluster.start()
        cluster.wait_until_serving()
        witness = stack.enter_context(Witness({n: cluster.http_url(n) for n in PEERS}).watching())
        yield Islands(cluster, witness)


def others(node: int) -> list[int]:
    return [other for other in (0, *PEERS) if other != node]


def both_ways(leader: int) -> list[tuple[int, int]]:
    return [*hears_nobody(leader), *heard_by_nobody(leader)]


def hears_nobody(leader: int) -> list[tuple[int, int]]:
    return [(other, leader) for other in others(leader)]


def heard_by_nobody(leader: int) -> list[tuple[int, int]]:
    return [(leader, other) for other in others(leader)]


@pytest.mark.parametrize("links", [both_ways, hears_nobody, heard_by_nobody], ids=lambda f: f.__name__)
def test_l3_a_leader_that_is_cut_off_in_silence_is_replaced_and_claims_nothing(
    islands: Islands, links: Callable[[int], list[tuple[int, int]]]
) -> None:
    leader, epoch = islands.settled()
    with islands.cut(links(leader)):
        islands.another_leads(leader, epoch)
        islands.answers()
        eventually(
            lambda: (view := islands.look(leader)) is not None and view.leader != leader,
            "the old leader does not claim to lead",
            RECOVERS_S,
        )
    assert islands.settled()[1] > epoch
    islands.answers()
    islands.nothing_is_broken()


@contextlib.contextmanager
def _dropping(islands, sender, receiver, protocols):
    """Drop the packets of these protocols in one direction during the block."""
    network = islands.cluster.layout.network
    nft = [*network.inside(receiver), "nft"]
    rule = f"ip saddr {network.address(sender)} meta l4proto {{ {protocols} }} drop"
    table = f"table ip link {{\n chain input {{\n type filter hook input priority 0; {rule}\n }}\n}}\n"
    subprocess.run([*nft, "--file", "-"], input=table, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run([*nft, "delete", "table", "ip", "link"], check=True)


@pytest.mark.parametrize(
    ("protocols", "direction"),
    [
        ("tcp", "to the leader"),
        pytest.param("tcp", "from the leader", marks=pytest.mark.lengthy),
        pytest.param("udp", "from the leader", marks=pytest.mark.lengthy),
        pytest.param("tcp, udp", "from the leader", marks=pytest.mark.lengthy),
    ],
)
def test_l9_leader_that_the_gateway_does_not_reach_hands_over_and_is_named(islands, protocols, direction):
    leader, epoch = islands.settled()
    link = (0, leader) if direction == "to the leader" else (leader, 0)

    def is_named():
        [node] = [node for node in client.look(islands.cluster.gateway_url).nodes if node.id == leader]
        return any(fault.cause == "unreached" for fault in node.faults)

    with _dropping(islands, *link, protocols):
        islands.answers()
        islands.another_leads(leader, epoch)
        islands.answers()
        eventually(is_named, "status names the broken link", RECOVERS_S)
    eventually(lambda: not is_named(), "the link is reached again", RECOVERS_S)
    assert islands.settled()[0] != leader
    islands.nothing_is_broken()


def test_l7_a_follower_that_is_cut_off_from_the_leader_alone_deposes_nobody(islands: Islands) -> None:
    """The follower hears that the others hear the leader, so it waits, and follows again after the cut."""
    leader, _ = islands.settled()
    follower = next(node for node in PEERS if node != leader)
    with islands.cut([(leader, follower), (follower, leader)]):
        lost = eventually(
            lambda: (view := islands.look(follower)) is not None and view.leader is None and view,
            "it has lost the leader",
            RECOVERS_S,
        )
        assert lost.leader is None
        islands.answers()
        view = islands.look()
        assert view is not None
        assert view.leader == leader
    assert islands.settled()[0] == leader
    islands.nothing_is_broken()


@pytest.mark.parametrize(
    "seconds",
    [0.3, 2.0, *(pytest.param(long, marks=pytest.mark.lengthy) for long in (1.0, 5.0, 30.0))],
)
def test_l6_a_leader_that_stood_still_works_for_nobody_afterwards(islands: Islands, seconds: float) -> None:
    """After SIGSTOP the leader finds that its clock has moved on, its lease is over, and another may lead."""
    leader, epoch = islands.settled()
    stopped = islands.cluster.kill(leader, signal.SIGSTOP)
    assert stopped
    try:
        if seconds >= 1:
            islands.another_leads(leader, epoch)
            islands.answers()
        over = _after(seconds)
        eventually(over, "it stood still long enough", RECOVERS_S)
    finally:
        islands.cluster.kill(leader, signal.SIGCONT)
    assert islands.settled()[1] >= epoch
    islands.answers()
    islands.nothing_is_broken()


@contextlib.contextmanager
def _standing_still(islands: Islands, *nodes: int) -> Iterator[None]:
    """Stop nodes by SIGSTOP during the block, like suspended hosts, except that their JVMs go on."""
    with contextlib.ExitStack() as going_on:
        for node in nodes:
            assert islands.cluster.kill(node, signal.SIGSTOP)
            going_on.callback(islands.cluster.kill, node, signal.SIGCONT)
        yield


@pytest.mark.parametrize("seconds", [pytest.param(long, marks=pytest.mark.lengthy) for long in (2.0, 30.0)])
def test_w6_a_follower_that_stood_still_costs_no_answer_and_no_leader(
    islands: Islands, seconds: float
) -> None:
    """L4, W3: the peers get jobs in turn; a job for the stopped peer goes to another one, or waits."""
    leader, epoch = islands.settled()
    follower = next(node for node in PEERS if node != leader)
    with _standing_still(islands, follower):
        over = _after(seconds)
        for _ in PEERS:
            islands.answers()
        eventually(over, "it stood still long enough", RECOVERS_S)
    assert islands.settled() == (leader, epoch)
    islands.answers()
    islands.nothing_is_broken()


@pytest.mark.lengthy
def test_l4_a_gateway_that_stood_still_answers_when_it_goes_on(islands: Islands) -> None:
    """W9: after `work.absence_s` the leader cancels its jobs; a client that still waits gets its answer."""
    leader, epoch = islands.settled()
    for seconds in (2.0, 10.0):
        with _standing_still(islands, 0):
            eventually(_after(seconds), "it stood still long enough", RECOVERS_S)
        islands.answers()
    assert islands.settled() == (leader, epoch)
    islands.nothing_is_broken()


@pytest.mark.lengthy
@pytest.mark.parametrize("seconds", [2.0, 10.0])
def test_i6_where_all_stood_still_one_leads_afterwards(islands: Islands, seconds: float) -> None:
    """L3: as when all hosts are resumed from snapshots: each lease is over, no node knows of the others."""
    _, epoch = islands.settled()
    with _standing_still(islands, 0, *PEERS):
        eventually(_after(seconds), "they stood still long enough", RECOVERS_S)
    islands.answers()
    assert islands.settled()[1] >= epoch
    islands.nothing_is_broken()


@pytest.mark.lengthy
def test_n3_a_follower_that_is_killed_comes_back_to_the_same_leader(islands: Islands) -> None:
    """L4: a voter that starts does not disturb nodes that have a leader."""
    leader, epoch = islands.settled()
    follower = next(node for node in PEERS if node != leader)
    islands.cluster.kill(follower, signal.SIGKILL)
    for _ in PEERS:
        islands.answers()
    islands.cluster.start(follower)
    assert islands.settled() == (leader, epoch)
    islands.answers()
    islands.nothing_is_broken()


def _after(seconds: float) -> Callable[[], bool]:
    end = time.monotonic() + seconds
    return lambda: time.monotonic() >= end


@pytest.mark.lengthy
def test_n3_a_leader_that_is_killed_comes_back_in_a_new_life_and_follows(islands: Islands) -> None:
    leader, epoch = islands.settled()
    islands.cluster.kill(leader, signal.SIGKILL)
    islands.another_leads(leader, epoch)
    islands.answers()
    islands.cluster.start(leader)
    now_leads, later = islands.settled()
    assert later > epoch
    assert now_leads != leader
    islands.answers()
    islands.nothing_is_broken()


@pytest.mark.skipif(not network_faults.CAN_DELAY, reason="needs Debian's vde-switch and vde-wirefilter")
def test_l5_a_leader_whose_round_trip_exceeds_its_lease_is_replaced_during_the_fault(islands):
    leader, epoch = islands.settled()
    with network_faults.delay_link(islands.cluster.layout.network, leader, round_trip_ms=480):
        islands.another_leads(leader, epoch)
        islands.answers()
        assert islands.settled()[0] != leader, "the slow peer is not cut off: it follows"
    islands.nothing_is_broken()


def test_l1_an_election_ends_while_each_fsync_takes_a_second(islands, slow_disk):
    leader, epoch = islands.settled()
    with slow_disk.delay(1.0), _standing_still(islands, leader):
        began_at = time.monotonic()
        islands.another_leads(leader, epoch)
        islands.answers()
        assert time.monotonic() - began_at > 2, "the disks were not slow"
    islands.settled()
    islands.nothing_is_broken()


def test_w2_a_channel_that_a_firewall_forgot_is_dialled_again_before_the_kernel_ends_it(islands):
    islands.answers()
    leader, _epoch = islands.settled()
    layout = islands.cluster.layout
    log = islands.cluster.node_directory(0) / "log" / "summary.log"
    offset = log.stat().st_size
    with network_faults.forget_connections(layout.network, leader, layout.member(leader)["tcp"]):
        islands.answers()
    eventually(lambda: b"although new connections work" in log.read_bytes()[offset:], "the log has the cause")
    islands.nothing_is_broken()


@pytest.mark.lengthy
@pytest.mark.skipif(FAKETIME is None, reason="libfaketime is not installed (Debian: faketime)")
def test_a_step_of_the_wall_clock_changes_nothing(islands: Islands, tmp_path: Path) -> None:
    """Set the leader's clock an hour forward and back: leases and elections use the monotonic clock."""
    offset = tmp_path / "offset"
    offset.write_text("+0")
    leader, _ = islands.settled()
    highest = max(PEERS)
    islands.cluster.kill(highest, signal.SIGKILL)
    with _wall_clock_from(offset):
        islands.cluster.start(highest)
    for _ in range(ELECTIONS):
        leader, epoch = islands.settled()
        if leader == highest:
            break
        with islands.cut(both_ways(leader)):
            islands.another_leads(leader, epoch)
    assert leader == highest, "of equals the highest id leads (E1), and they are not always equals"
    for step in (3600, -3600, 0):
        offset.write_text(f"{step:+}")
        eventually(
            lambda wanted=step: abs(_clock_of(islands, highest) - time.time() - wanted) < 60,
            f"the leader's clock is {step:+} s off",
            RECOVERS_S,
        )
        islands.answers()
        assert islands.settled() == (leader, epoch), f"after a step to {step:+} s"
    islands.nothing_is_broken()


def _clock_of(islands: Islands, node: int) -> float:
    """Return the time in the last whole line of a node's log."""
    log = islands.cluster.node_directory(node) / "log" / "verbose.log"
    *_, last, _rest = log.read_text(errors="replace").split("\n")
    return datetime.fromisoformat(last.partition(" ")[0]).timestamp()


@contextlib.contextmanager
def _wall_clock_from(offset: Path) -> Iterator[None]:
    """Shift the UTC clock of processes started during the block by the file's offset, which may change.

    libfaketime reads the file once a second, and leaves the times of files and the waits for locks alone. If
    it served these, or read the file each time, the node could stand still for longer than its lease.
    """
    (offset.parent / "sitecustomize.py").write_text(SLEEPS_UNDER_FAKETIME)
    path = [str(offset.parent), *filter(None, [os.environ.get("PYTHONPATH")])]
    told = {
        "PYTHONPATH": os.pathsep.join(path),
        "LD_PRELOAD": str(FAKETIME),
        "FAKETIME_TIMESTAMP_FILE": str(offset),
        "FAKETIME_CACHE_DURATION": "1",
        "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        "NO_FAKE_STAT": "1",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        "DONT_FAKE_MONOTONIC": "1",
    }
    before = {name: os.environ.get(name) for name in told}
    os.environ.update(told)
    try:
        yield
    finally:
        for name, value in before.items():
            if value is None:
                del os.environ[name]
            else:
                os.environ[name] = value
