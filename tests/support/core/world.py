"""Deterministic simulation of whole node cores: virtual time, a lossy network, slow disks, simulated runs.

Datagrams may be lost, delayed and cut by direction; channels are ordered and reliable until cut or crashed;
a record is durable after `disk_s`; a job whose source is `sleep S` runs for S seconds. Every message
goes through the real codec. After each event the core's own invariants and those of the cluster are checked:
at most one leader in an epoch (I1), at most one node that may act as leader at a time (I6), persist before
send (I2), one answer to a request (I10).
"""

from __future__ import annotations

import heapq
import itertools
import random
from collections import defaultdict
from collections.abc import Callable
from functools import partial

import attrs
import msgspec

from cluster.config import CacheSettings, GatewaySettings, GossipSettings, TimingSettings, WorkSettings
from cluster.core import effects as fx
from cluster.core import events as ev
from cluster.core.consensus.leadership import LeadershipPhase
from cluster.core.node import NodeCore
from cluster.core.record import Record
from cluster.core.snapshots import NodeSettings
from cluster.ids import Boot, NodeId, Role, voters_hash
from cluster.wire.codec import decode_datagram, decode_frame, encode_datagram, encode_frame
from cluster.wire.jobs import Input, JobResult, Program, Run, Source, Verdict
from cluster.wire.messages import Datagram, Frame, NodeMetadata, Promise

EPOCH_ZERO = 1_000_000.0
"""Virtual time at the start, in seconds; large, as nothing may rely on a clock that starts near zero."""


SPIN_MAX = 20_000
"""Limit of events at one instant; more mean that a core asks again and again for a deadline already due."""


@attrs.define
class Disk:
    """State of a node that survives a crash."""

    record: Record
    failing: bool = False
    writes: int = 0
    busy_until: float = 0.0


@attrs.define
class Link:
    """One channel: both ends, and frames on their way in order."""

    dialler: NodeId
    listener: NodeId
    ends: dict[NodeId, int]
    open: bool = True
    lost: bool = False
    last_at: float = 0.0


@attrs.frozen
class Sent:
    """One datagram that a core decided to send, whatever became of it."""

    at: float
    sender: NodeId
    to: NodeId
    message: Datagram


@attrs.define
class Incarnation:
    """One incarnation of a node."""

    core: NodeCore
    boot: Boot
    wakes_at: float | None = None
    sequence: int = 0
    dialling: NodeId | None = None
    running: dict[str, int] = attrs.Factory(dict)
    frozen_until: float = 0.0


class World:
    """Whole cores, driven by virtual time; the same seed gives the same history."""

    def __init__(
        self,
        peers: int,
        *,
        gateways: int = 1,
        seed: int = 1,
        loss: float = 0.0,
        delay_s: tuple[float, float] = (0.0002, 0.001),
        disk_s: tuple[float, float] = (0.0005, 0.002),
        new: bool = False,
        slots: int = 2,
        work: WorkSettings | None = None,
        timing: TimingSettings | None = None,
    ) -> None:
        self.rng = random.Random(seed)
        self.now = EPOCH_ZERO
        self.loss = loss
        self.delay_s = delay_s
        self.disk_s = disk_s
        self.slots = slots
        self.timing = timing or TimingSettings()
        self.work = work or WorkSettings()
        self.peers = [NodeId(i) for i in range(1, peers + 1)]
        self.gateways = [NodeId(100 + i) for i in range(gateways)]
        self.joined: list[NodeId] = []
        self.cluster = "world"
        self._queue: list[tuple[float, int, Callable[[], None]]] = []
        self._order = itertools.count()
        self._idle = 0
        self._ids = itertools.count(1)
        self.incarnations: dict[NodeId, Incarnation] = {}
        self.disks: dict[NodeId, Disk] = {}
        self.connections: dict[tuple[NodeId, int], Link] = {}
        self.cut: set[tuple[NodeId, NodeId]] = set()
        self.cut_datagrams: set[tuple[NodeId, NodeId]] = set()
        self.answers: dict[int, fx.Respond] = {}
        self.asked: dict[int, NodeId] = {}
        self.runs: dict[str, int] = defaultdict(int)
        self.led: dict[int, tuple[NodeId, Boot]] = {}
        self.logs: list[tuple[float, NodeId, str]] = []
        self.stopped: list[NodeId] = []
        self.sent: list[Sent] = []
        self.repeated: list[tuple[NodeId, str]] = []
        self.shown: list[fx.StreamProgress] = []
        for node in [*self.peers, *self.gateways]:
            self.disks[node] = Disk(self.fresh_record(node, may_vote=not new))
        for node in [*self.peers, *self.gateways]:
            self.start(node)

    # --- nodes ------------------------------------------------------------------------------------------

    def role(self, node: NodeId) -> Role:
        if node in self.joined:
            return Role.WORKER
        return Role.PEER if node in self.peers else Role.GATEWAY

    def join(self, node: NodeId) -> None:
        """Start a worker that is in no node's member list; it knows all the others."""
        self.joined.append(node)
        self.disks[node] = Disk(self.fresh_record(node, may_vote=False))
        self.start(node)

    def fresh_record(self, node: NodeId, *, may_vote: bool) -> Record:
        hashed = voters_hash(self.cluster, self.peers)
        return Record(self.cluster, node, hashed, boot=0, may_vote=may_vote and node in self.peers)

    def settings(self, node: NodeId) -> NodeSettings:
        everybody = [*self.peers, *self.gateways]
        return NodeSettings(
            cluster=self.cluster,
            me=node,
            role=self.role(node),
            peers=tuple(self.peers),
            members=tuple(n for n in everybody if n != node),
            workers=tuple(n for n in self.peers if n != node),
            timing=self.timing,
            gossip=GossipSettings(),
            work=self.work,
            gateway=GatewaySettings(),
            cache=CacheSettings(),
            timing_digest="same",
        )

    def start(self, node: NodeId) -> None:
        """Start a new incarnation of a node, whose number is durable before anything is sent (N3)."""
        disk = self.disks[node]
        boot = max(disk.record.boot + 1, int(self.now))
        disk.record = msgspec.structs.replace(disk.record, boot=boot)
        facts = NodeMetadata(node, boot, 1, self.role(node))
        rng = random.Random(self.rng.getrandbits(64))
        core = NodeCore(self.settings(node), disk.record, facts, rng, self.now)
        incarnation = Incarnation(core, Boot(boot))
        self.incarnations[node] = incarnation
        self._perform(node, incarnation, core.start(self.now))
        if self.role(node) is not Role.GATEWAY:
            self.feed(node, ev.CapacityChanged(self.slots))

    def crash(self, node: NodeId) -> None:
        """End the process; the others' channels to it break at once, as connections over loopback do."""
        self.incarnations.pop(node)
        for link in list(self.connections.values()):
            if link.open and node in link.ends:
                self._break(link, "reset")

    def freeze(self, node: NodeId, seconds: float) -> None:
        """SIGSTOP, then SIGCONT: nothing is processed meanwhile, everything comes at once afterwards."""
        self.incarnations[node].frozen_until = self.now + seconds

    def stop(self, node: NodeId) -> None:
        self.feed(node, ev.StopRequested())

    # --- time -------------------------------------------------------------------------------------------

    def at(self, moment: float, action: Callable[[], None]) -> None:
        heapq.heappush(self._queue, (max(moment, self.now), next(self._order), action))

    def run(self, seconds: float) -> None:
        """Let `seconds` pass."""
        self.run_until(lambda: False, seconds)

    def run_until(self, done: Callable[[], bool], within: float) -> bool:
        """Run until `done()` is true or `within` seconds have passed; return whether it was true."""
        end = self.now + within
        while self._queue and self._queue[0][0] <= end:
            if done():
                return True
            moment, _, action = heapq.heappop(self._queue)
            self._idle = self._idle + 1 if moment == self.now else 0
            assert self._idle < SPIN_MAX, f"time stands still: {self.deadlines()}"
            self.now = moment
            action()
        finished = done()
        if not finished:
            self.now = end
        return finished

    # --- events in, effects out -------------------------------------------------------------------------

    def feed(self, node: NodeId, event: ev.Event) -> None:
        incarnation = self.incarnations.get(node)
        if incarnation is None:
            return
        if self.now < incarnation.frozen_until:
            self.at(incarnation.frozen_until, lambda: self._feed_incarnation(node, incarnation, event))
            return
        self._perform(node, incarnation, incarnation.core.receive(event, self.now))

    def _feed_incarnation(self, node: NodeId, incarnation: Incarnation, event: ev.Event) -> None:
        if self.incarnations.get(node) is incarnation:
            self.feed(node, event)

    def _perform(self, node: NodeId, incarnation: Incarnation, effects: fx.Effects) -> None:
        for effect in effects:
            self._perform_one(node, incarnation, effect)
        self._check(node, incarnation)
        self._arm(node, incarnation)

    def _arm(self, node: NodeId, incarnation: Incarnation) -> None:
        deadline = incarnation.core.next_deadline()
        incarnation.wakes_at = deadline
        if deadline is not None:
            self.at(max(deadline, incarnation.frozen_until), lambda: self._wake(node, incarnation, deadline))

    def _wake(self, node: NodeId, incarnation: Incarnation, deadline: float) -> None:
        if self.incarnations.get(node) is not incarnation or incarnation.wakes_at != deadline:
            return
        if self.now < incarnation.frozen_until:
            self.at(incarnation.frozen_until, lambda: self._wake(node, incarnation, deadline))
            return
        self._perform(node, incarnation, incarnation.core.tick(self.now))

    def _perform_one(self, node: NodeId, incarnation: Incarnation, effect: fx.Effect) -> None:
        match effect:
            case fx.SendDatagram():
                self.sent.append(Sent(self.now, node, effect.to, effect.message))
                self._send(node, incarnation, effect)
            case fx.SendFrame():
                self._send_frame(node, effect.channel, effect.frame)
            case fx.Persist():
                self._persist(node, incarnation, effect)
            case fx.Dial():
                incarnation.dialling = effect.to
                self.at(self.now + 0.002, lambda: self._dial(node, incarnation, effect.to))
            case fx.CheckLink():
                self.at(self.now + 0.002, lambda: self._check_link(node, incarnation, effect.peer))
            case fx.StopDialling():
                incarnation.dialling = None
                self._close_where(node, lambda link: link.dialler == node, effect.reason)
            case fx.CloseChannel():
                channel = effect.channel
                self._close_where(node, lambda link: link.ends.get(node) == channel, effect.reason)
            case fx.StartRun():
                self._start_run(node, incarnation, effect)
            case fx.StopRun():
                if effect.job in incarnation.running:
                    incarnation.running.pop(effect.job)
                    stopped = ev.RunFinished(effect.job, JobResult(Verdict.CANCELLED))
                    self.at(self.now + 0.01, lambda: self._feed_incarnation(node, incarnation, stopped))
            case fx.Respond() | fx.ResendProgress() | fx.StreamProgress() | fx.Log():
                self._note(node, effect)
            case fx.Stopped():
                self.stopped.append(node)
                self.crash(node)

    def _note(
        self, node: NodeId, effect: fx.Respond | fx.ResendProgress | fx.StreamProgress | fx.Log
    ) -> None:
        match effect:
            case fx.Respond():
                assert effect.request not in self.answers, "one answer a request (I10)"
                self.answers[effect.request] = effect
            case fx.ResendProgress():
                self.repeated.append((node, effect.job))
            case fx.StreamProgress():
                self.shown.append(effect)
            case fx.Log():
                self.logs.append((self.now, node, effect.text))

    def _send(self, node: NodeId, incarnation: Incarnation, effect: fx.SendDatagram) -> None:
        durable = self.disks[node].record
        if isinstance(effect.message, Promise):
            assert durable.accepted >= effect.message.epoch, "persist before send (I2)"
            leading = incarnation.core.consensus.leadership.leading
            assert not leading, "a leader promises nothing to another node (L1)"
        incarnation.sequence += 1
        if (node, effect.to) in self.cut or self.rng.random() < self.loss:
            return
        message = decode_datagram(encode_datagram(effect.message))
        event = ev.DatagramArrived(node, incarnation.boot, incarnation.sequence, message)
        self.at(self.now + self.rng.uniform(*self.delay_s), lambda: self._deliver(node, effect.to, event))

    def forge(self, sender: NodeId, to: NodeId, message: Datagram) -> None:
        """A datagram that `sender`'s core never decided to send."""
        self._send(sender, self.incarnations[sender], fx.SendDatagram(to, message))

    def _deliver(self, sender: NodeId, to: NodeId, event: ev.DatagramArrived) -> None:
        if (sender, to) not in self.cut and (sender, to) not in self.cut_datagrams:
            self.feed(to, event)

    def _persist(self, node: NodeId, incarnation: Incarnation, effect: fx.Persist) -> None:
        disk = self.disks[node]

        def done() -> None:
            if self.incarnations.get(node) is not incarnation:
                return
            if disk.failing:
                self.feed(node, ev.PersistFailed(effect.token, "no space left on device"))
                return
            disk.record = effect.record
            disk.writes += 1
            for then in effect.then:
                self._perform_one(node, incarnation, then)
            self.feed(node, ev.Persisted(effect.token))

        disk.busy_until = max(disk.busy_until, self.now) + self.rng.uniform(*self.disk_s)
        self.at(disk.busy_until, done)

    def _start_run(self, node: NodeId, incarnation: Incarnation, effect: fx.StartRun) -> None:
        job = effect.job
        self.runs[job.id] += 1
        incarnation.running[job.id] = 1
        words = job.program.sources[0].text.split()
        seconds = float(words[1]) if words and words[0] == "sleep" else 0.01

        def done() -> None:
            if self.incarnations.get(node) is incarnation and incarnation.running.pop(job.id, 0):
                run = Run(Verdict.OK, value=job.program.sources[0].text.encode())
                outcome = JobResult(Verdict.OK, runs=(run,))
                self._feed_incarnation(node, incarnation, ev.RunFinished(job.id, outcome))

        self.at(self.now + seconds, done)

    # --- channels ---------------------------------------------------------------------------------------

    def _dial(self, node: NodeId, incarnation: Incarnation, to: NodeId) -> None:
        if self.incarnations.get(node) is not incarnation or incarnation.dialling != to:
            return
        if any(
            link.open and link.dialler == node and link.listener == to for link in self.connections.values()
        ):
            return
        blocked = (node, to) in self.cut or (to, node) in self.cut
        if to not in self.incarnations or blocked:
            self.at(self.now + 0.1, lambda: self._dial(node, incarnation, to))
            return
        link = Link(node, to, {node: next(self._ids), to: next(self._ids)})
        for end, channel in link.ends.items():
            self.connections[end, channel] = link
        self.feed(to, ev.ChannelOpened(link.ends[to], node, self.role(node), dialled=False))
        self.feed(node, ev.ChannelOpened(link.ends[node], to, self.role(to), dialled=True))

    def _check_link(self, node: NodeId, incarnation: Incarnation, peer: NodeId) -> None:
        if peer in self.incarnations and not self.cut & {(node, peer), (peer, node)}:
            self._feed_incarnation(node, incarnation, ev.PeerReached(peer))

    def _send_frame(self, node: NodeId, channel: int, frame: Frame) -> None:
        link = self.connections.get((node, channel))
        if link is None or not link.open:
            return
        other = next(end for end in link.ends if end != node)
        copy = decode_frame(encode_frame(frame))
        link.last_at = max(link.last_at, self.now + self.rng.uniform(*self.delay_s))

        def arrive() -> None:
            if link.open and (node, other) in self.cut:
                link.lost = True  # a stalled connection: it breaks when the network is back
            elif link.open:
                self.feed(other, ev.FrameArrived(link.ends[other], copy))

        self.at(link.last_at, arrive)

    def _close_where(self, node: NodeId, which: Callable[[Link], bool], reason: str) -> None:
        for link in list(self.connections.values()):
            if link.open and node in link.ends and which(link):
                self._break(link, reason)

    def _break(self, link: Link, reason: str) -> None:
        link.open = False
        for end, channel in link.ends.items():
            self.connections.pop((end, channel), None)
            incarnation = self.incarnations.get(end)
            if incarnation is None:
                continue
            event = ev.ChannelClosed(channel, reason)
            self.at(self.now + self.delay_s[1], partial(self._feed_incarnation, end, incarnation, event))
            if end == link.dialler and incarnation.dialling == link.listener:
                self.at(self.now + 0.05, partial(self._dial, end, incarnation, link.listener))

    # --- clients ----------------------------------------------------------------------------------------

    def ask(
        self, text: str, gateway: NodeId | None = None, *, use_cache: bool = False, progress: bool = False
    ) -> int:
        """A client's request; the answer will be in `answers`."""
        request = next(self._ids)
        node = gateway if gateway is not None else self.gateways[0]
        self.asked[request] = node
        program = Program((Source("Main.java", text),), inputs=(Input(),))
        job = f"{self.rng.getrandbits(128):032x}"
        event = ev.RequestArrived(
            request, job, program, use_cache=use_cache, keep=use_cache, progress=progress
        )
        self.feed(node, event)
        return request

    def answered(self, *requests: int) -> Callable[[], bool]:
        return lambda: all(request in self.answers for request in requests)

    # --- state and invariants ---------------------------------------------------------------------------

    def leader(self) -> NodeId | None:
        """The node that may act now, if any."""
        acting = [node for node in self.incarnations if self.core(node).consensus.may_act(self.now)]
        assert len(acting) <= 1, f"{acting} may act at once (I6)"
        return acting[0] if acting else None

    def core(self, node: NodeId) -> NodeCore:
        """The core of a node that runs."""
        return self.incarnations[node].core

    def busy(self) -> list[NodeId]:
        """The nodes that run a program now."""
        return [node for node, incarnation in self.incarnations.items() if incarnation.running]

    def has_leader(self) -> bool:
        return self.leader() is not None

    def settled(self) -> bool:
        """One leader, and every live node follows it in its epoch."""
        leader = self.leader()
        if leader is None:
            return False
        epoch = self.core(leader).consensus.leadership.epoch
        return all(
            incarnation.core.consensus.get_known_leader(self.now) == (leader, epoch)
            for incarnation in self.incarnations.values()
        )

    def _check(self, node: NodeId, incarnation: Incarnation) -> None:
        incarnation.core.validate()
        leadership = incarnation.core.consensus.leadership
        if leadership.phase is LeadershipPhase.LEADING:
            holder = self.led.setdefault(leadership.epoch, (node, incarnation.boot))
            assert holder == (node, incarnation.boot), f"epoch {leadership.epoch} has two leaders (I1)"
        self.leader()

    def deadlines(self) -> dict[NodeId, dict[str, float | None]]:
        """Return the next deadline of each part of each node, in seconds from now."""
        parts = ("election", "follower", "leadership", "rejoin")
        return {
            node: {
                name: _until(getattr(incarnation.core.consensus, name).next_deadline(), self.now)
                for name in parts
            }
            | {"membership": _until(incarnation.core.membership.next_deadline(), self.now)}
            | {"durable state": _until(incarnation.core._durable_state.next_deadline(), self.now)}
            for node, incarnation in self.incarnations.items()
        }

    def partition(self, *groups: list[NodeId]) -> None:
        """Cut the network between groups; channels between them break only when they time out."""
        for one, other in itertools.permutations(groups, 2):
            self.cut.update((a, b) for a in one for b in other)

    def heal(self) -> None:
        self.cut.clear()
        self.cut_datagrams.clear()
        for link in list(self.connections.values()):
            if link.open and link.lost:
                self._break(link, "timed out")


def _until(moment: float | None, now: float) -> float | None:
    return None if moment is None else moment - now
