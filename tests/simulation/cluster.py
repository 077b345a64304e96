"""A whole cluster of node cores in one process: simulated time, events in, effects performed.

One heap holds all future actions, ordered by true time in nanoseconds and then by when they were scheduled,
so that a schedule has exactly one history. Nothing here decides anything about the protocol.
"""

from __future__ import annotations

import heapq
import random
import zlib
from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Any

import msgspec

from cluster.config import CacheSettings, GatewaySettings, GossipSettings, TimingSettings, WorkSettings
from cluster.core import effects as fx
from cluster.core import events as ev
from cluster.core.node import NodeCore
from cluster.core.record import Record
from cluster.core.snapshots import NodeSettings
from cluster.ids import Boot, NodeId, Role, voters_hash
from cluster.wire.codec import encode_datagram
from cluster.wire.jobs import Compilation, JobResult, Piece, Stream, Verdict
from cluster.wire.jobs import Run as ProgramRun
from cluster.wire.messages import Assign, Heartbeat, HeartbeatAck, NodeMetadata, Notification, ProbeReply
from cluster.wire.voters import VoterList
from tests.simulation.chance import Chance
from tests.simulation.channel_network import ChannelNetwork
from tests.simulation.checks import Checks
from tests.simulation.clock import MS, SECOND, Clock
from tests.simulation.degraded_hosts import DegradedHosts
from tests.simulation.dialogues import FIRST_REQUEST, Dialogues
from tests.simulation.disk import SimulatedDisk
from tests.simulation.host import LAG_S, SPIN_MAX, SPIN_NS, Host, Incarnation, Run
from tests.simulation.network import Network, Packet, Path
from tests.simulation.processor import Processor
from tests.simulation.regained_votes import RegainedVotes
from tests.simulation.request import is_nondeterministic
from tests.simulation.response_watch import ResponseWatch
from tests.simulation.runtimes import USUAL, build_offer
from tests.simulation.schedule import RuntimeChange, Schedule
from tests.simulation.violation import Violation

NAME = "simulated"
SLOTS = 2
EVENTS_MAX = 300_000
"""Limit on the events of all nodes together; a schedule has some ten thousand."""
STOP_NS = 10 * MS
PROGRESS_PARTS = 4
"""Number of writes of a program whose live output is asked for."""
RESTART_NS = 2 * SECOND
"""Wait until a node that could not start tries again: the `RestartSec` of its systemd unit."""
NEW_DISK_S = 3600
"""Time to replace a disk, by the UTC clock: so the next boot is surely higher (N3)."""

WINDOW_BYTES = 1500
"""Limit of flow control: three of the small simulated jobs reach it, so that it often takes effect (W14)."""

DROPPED = {"older_boot": "datagram of an older boot dropped", "replayed": "repeated datagram dropped"}
"""Coverage probe for each reason that sealing has to drop a datagram."""

RELOAD_MS = 1500
"""The longest time after its start until a node with the first `members` gets those with all peers."""

WALL_START_S = 1_700_000_000


class Cluster:
    """Hosts on a network, driven by virtual time."""

    def __init__(self, schedule: Schedule, *, validate_every: int = 1) -> None:
        """`validate_every`: events of the cluster between two checks of a core's own invariants."""
        self.schedule = schedule
        self.voters = tuple(NodeId(node) for node in schedule.first_voters or schedule.peer_ids)
        self.peers = tuple(NodeId(node) for node in schedule.peer_ids)
        self.chance = Chance(schedule.seed)
        self.network = Network(self.chance, schedule.knobs)
        self.channels = ChannelNetwork(self)
        self.now = 0
        self.checks = Checks(self)
        self.probes: Counter[str] = self.network.probes
        self.trace = 0
        self.events = 0
        self.timing = TimingSettings()
        self.work = WorkSettings(
            window_bytes=WINDOW_BYTES,
            deadline_s=schedule.knobs.deadline_s,
            leader_slots=schedule.knobs.leader_slots,
            retries_max=schedule.knobs.retries_max,
            ejected_percent_max=schedule.knobs.ejected_percent_max,
            quantum_s=schedule.knobs.quantum_ms / 1000,
        )
        self.response_watch = ResponseWatch(self.work, self.probes)
        self.regained_votes = RegainedVotes(self)
        self.degraded = DegradedHosts(self)
        self.dialogues = Dialogues(self, SLOTS)
        self._validate_every = validate_every
        self._heap: list[tuple[int, int, Callable[..., object], tuple[Any, ...]]] = []
        self.broken: tuple[int, ...] = ()
        self._order = 0
        self._packet: Packet | None = None
        self.hosts: dict[int, Host] = {
            node: self._create_host(i, node) for i, node in enumerate(schedule.node_ids)
        }
        self._processors = {node: Processor(self, SLOTS) for node in self.hosts}

    # --- setup ------------------------------------------------------------------------------------------

    def _create_host(self, index: int, node: int) -> Host:
        knobs = self.schedule.knobs
        stream = self.chance.stream("host", node)
        ppm = knobs.drift_ppm[index] if knobs.drift_ppm else 0
        event_us = knobs.event_us[index] if knobs.event_us else 0
        clock = Clock(stream.between(1, 10**15), ppm)
        disk = SimulatedDisk(
            self.create_record(node, new=self.schedule.new), self.chance.stream("torn", node)
        )
        draw = self.chance.stream("disk", node)
        return Host(NodeId(node), self.role(node), clock, disk, draw, event_us * 1000)

    def role(self, node: int) -> Role:
        """Return a node's role, which follows from its number in the schedule."""
        if node in self.schedule.gateway_ids:
            return Role.GATEWAY
        return Role.PEER if node in self.schedule.peer_ids else Role.WORKER

    def create_record(self, node: int, *, new: bool) -> Record:
        """Return a record as `init` makes it; unless `new`, a voter has already gained its vote."""
        hashed = voters_hash(NAME, self.voters)
        if new or (node in self.peers and node not in self.voters and not self.schedule.stamped):
            return Record(NAME, node, voters_hash(NAME, self.peers), boot=0)
        if node in self.peers and self.schedule.stamped:
            return Record(NAME, node, hashed, boot=0, may_vote=True, voter_list=VoterList(0, 1, self.voters))
        return Record(NAME, node, hashed, boot=0, may_vote=node in self.peers)

    def _list_configured_peers(self, record: Record) -> tuple[NodeId, ...]:
        """Return the peers in a starting node's `members`: all, unless its record needs the first voters."""
        has_first_members = record.voter_list is None and record.voters == voters_hash(NAME, self.voters)
        return self.voters if has_first_members and not self.schedule.stamped else self.peers

    def _build_settings(self, node: int, peers: tuple[NodeId, ...]) -> NodeSettings:
        members = (*peers, *self.schedule.worker_ids, *self.schedule.gateway_ids)
        others = tuple(NodeId(n) for n in members if n != node)
        return NodeSettings(
            cluster=NAME,
            me=NodeId(node),
            role=self.role(node),
            peers=peers,
            members=others,
            workers=tuple(n for n in others if n not in self.schedule.gateway_ids),
            timing=self.timing,
            gossip=GossipSettings(),
            work=self.work,
            gateway=GatewaySettings(),
            cache=CacheSettings(),
            timing_digest="same",
            default_java=USUAL if self.schedule.runtimes else 0,
        )

    def start(self, host: Host) -> None:
        """Start a node: its boot is durable before anything is sent (N3); a bad disk delays the start."""
        if host.incarnation is not None or not host.powered:
            return
        record = host.disk.start(self._utc_seconds(host))
        if record is None:
            self.probes["start put off by a bad disk"] += 1
            self.call_at(self.now + RESTART_NS, self.start, host)
            return
        host.starts += 1
        peers = self._list_configured_peers(record)
        metadata = NodeMetadata(host.id, record.boot, 1, host.role)
        if self.schedule.voter_changes:
            metadata = msgspec.structs.replace(metadata, peers=voters_hash(NAME, peers))
        rng = random.Random(self.chance.stream("core", host.id, host.starts).bits())
        core = NodeCore(self._build_settings(host.id, peers), record, metadata, rng, host.now(self.now))
        host.incarnation = incarnation = Incarnation(core, Boot(record.boot))
        self.checks.on_node_started(host, incarnation)
        self.perform(host, incarnation, core.start(host.now(self.now)))
        self._finish_event(host, incarnation)
        if peers != self.peers:
            reload = ev.MembersChanged({NodeId(node): self.role(node) for node in self.hosts})
            delay_ms = self.chance.stream("reload", host.id, host.starts).between(0, RELOAD_MS)
            self.call_at(self.now + delay_ms * MS, self.deliver, host, incarnation, reload)
        if host.role is not Role.GATEWAY:
            self.call_at(self.now + 40 * MS, self._report_runtimes, host, incarnation)
            self.call_at(self.now + 50 * MS, self.deliver, host, incarnation, ev.CapacityChanged(SLOTS))

    def change_host(self, runtimes: RuntimeChange) -> None:
        """Give a host other JDKs and libraries, of which its node learns at once."""
        host = self.hosts[runtimes.node]
        host.previous_runtimes = host.runtimes
        host.runtimes = runtimes
        host.changed_at = self.now
        if host.incarnation is not None:
            self._report_runtimes(host, host.incarnation)

    def _report_runtimes(self, host: Host, incarnation: Incarnation) -> None:
        offer = build_offer(host.runtimes)
        self.deliver(host, incarnation, ev.RunnerOfferChanged(offer.java[0], "", offer))

    def _utc_seconds(self, host: Host) -> int:
        return WALL_START_S + self.now // SECOND + host.wall_offset_s

    # --- time -------------------------------------------------------------------------------------------

    def call_at(self, moment: int, action: Callable[..., object], *args: object) -> None:
        """Have something happen at a true time."""
        self._order += 1
        heapq.heappush(self._heap, (max(moment, self.now), self._order, action, args))

    def add_to_trace(self, body: bytes, node: int, to: int) -> None:
        """Add an entry to the trace: content, node, receiver and time; the order of entries counts too."""
        where = self.now * 0x9E3779B1 + node * 0x85EBCA77 + to * 0xC2B2AE3D
        self.trace = zlib.crc32(body, (self.trace ^ where ^ where >> 32) & 0xFFFFFFFF)

    def run_until(self, end: int) -> None:
        """Let everything happen up to this true time."""
        heap = self._heap
        while heap and heap[0][0] <= end:
            self.now, _, action, args = heapq.heappop(heap)
            action(*args)
        self.now = end

    # --- events in --------------------------------------------------------------------------------------

    def deliver(
        self, host: Host, incarnation: Incarnation, event: ev.Event, *, datagram: bool = False
    ) -> None:
        """Hand an event to an incarnation of a node; while that stands still, the event waits."""
        if incarnation.is_over():
            return
        if self.now < incarnation.stalled_until or incarnation.inbox:
            if datagram:
                if incarnation.waiting_datagrams >= self.schedule.knobs.buffer:
                    self.probes["socket buffer overflowed"] += 1
                    return
                incarnation.waiting_datagrams += 1
            incarnation.inbox.append((event, datagram))
            self._schedule_inbox(host, incarnation)
            return
        self._feed(host, incarnation, event)

    def stall(self, host: Host, incarnation: Incarnation, until: int) -> None:
        """Let an incarnation process nothing until this true time."""
        incarnation.stalled_until = max(incarnation.stalled_until, until)
        self._schedule_inbox(host, incarnation)

    def _schedule_inbox(self, host: Host, incarnation: Incarnation) -> None:
        if not incarnation.is_inbox_scheduled:
            incarnation.is_inbox_scheduled = True
            self.call_at(incarnation.stalled_until, self._process_inbox, host, incarnation)

    def _process_inbox(self, host: Host, incarnation: Incarnation) -> None:
        incarnation.is_inbox_scheduled = False
        if incarnation.is_over():
            return
        if self.now < incarnation.stalled_until:
            self._schedule_inbox(host, incarnation)
            return
        if incarnation.timers_first:
            incarnation.timers_first = False
            self._tick_if_due(host, incarnation)
        while incarnation.inbox and not incarnation.is_over():
            if self.now < incarnation.stalled_until:
                self._schedule_inbox(host, incarnation)
                return
            event, datagram = incarnation.inbox.popleft()
            incarnation.waiting_datagrams -= datagram
            self._feed(host, incarnation, event)
        self._tick_if_due(host, incarnation)

    def _feed(self, host: Host, incarnation: Incarnation, event: ev.Event) -> None:
        if incarnation.expected is not None:
            self._report_lag(host, incarnation)
            if incarnation.is_over():
                return
        self._step(host, incarnation, event)

    def _step(self, host: Host, incarnation: Incarnation, event: ev.Event) -> None:
        if type(event) is ev.DatagramArrived:
            if type(event.message) is HeartbeatAck:
                incarnation.lease.on_heartbeat_ack(event.sender, event.message)
            elif type(event.message) is Heartbeat and self.checks.voter_watch is not None:
                self.checks.voter_watch.on_heartbeat_received(host, event.message)
            elif type(event.message) is ProbeReply:
                incarnation.rejoin_watch.on_probe_reply(event.sender, event.message, host.now(self.now))
            elif type(event.message) is Notification:
                order = (event.boot, event.sequence)
                incarnation.vote_watch.on_notification(event.sender, order, event.message, host.now(self.now))
        elif type(event) is ev.FrameArrived and type(event.frame) is Assign:
            self.checks.on_assign_received(host, incarnation, event.channel, event.frame)
        elif type(event) is ev.RequestArrived:
            self.response_watch.on_request(event.request, host.now(self.now))
        elif type(event) is ev.InputArrived:
            self.dialogues.on_input(event)
        elif type(event) is ev.ChannelOpened:
            incarnation.peers[event.channel] = event.peer
        self.perform(host, incarnation, incarnation.core.receive(event, host.now(self.now)))
        self._finish_event(host, incarnation)

    def _report_lag(self, host: Host, incarnation: Incarnation) -> None:
        """Report a late timer to the core, once, before any other event (G4)."""
        late = 0.0 if incarnation.expected is None else host.now(self.now) - incarnation.expected
        incarnation.expected = None
        if late > LAG_S:
            self.probes["late loop reported"] += 1
            self._step(host, incarnation, ev.LoopLagged(late))

    def _finish_event(self, host: Host, incarnation: Incarnation) -> None:
        """Finish an event: check the invariants, add its processing time, and set the timer."""
        self.events += 1
        if self.events > EVENTS_MAX:
            raise Violation(f"liveness: {EVENTS_MAX} events, and they make each other without end")
        if incarnation.is_over():
            return
        self.checks.check_after_event(host, incarnation, deep=self.events % self._validate_every == 0)
        if host.event_ns:
            incarnation.stalled_until = max(incarnation.stalled_until, self.now + host.event_ns)
        self._set_timer(host, incarnation)

    def _set_timer(self, host: Host, incarnation: Incarnation, *, pause: int = 0) -> None:
        deadline = incarnation.core.next_deadline()
        if deadline != incarnation.deadline and deadline is not None:
            incarnation.moment = host.clock.moment(deadline)
        incarnation.expected = incarnation.deadline = deadline
        self._wake_at(host, incarnation, pause=pause)

    def _wake_at(self, host: Host, incarnation: Incarnation, *, pause: int) -> None:
        if incarnation.deadline is None:
            return
        moment = max(incarnation.moment, self.now + pause)
        if incarnation.wake_at is None or moment < incarnation.wake_at or incarnation.wake_at < self.now:
            incarnation.wake_at = moment
            self.call_at(moment, self._wake, host, incarnation, moment)

    def _wake(self, host: Host, incarnation: Incarnation, moment: int) -> None:
        if incarnation.is_over() or incarnation.wake_at != moment:
            return
        incarnation.wake_at = None
        if self.now < incarnation.stalled_until or incarnation.inbox:
            self._schedule_inbox(host, incarnation)
            return
        self._tick_if_due(host, incarnation)
        if not incarnation.is_armed and not incarnation.is_over():
            self._wake_at(host, incarnation, pause=0)

    def _tick_if_due(self, host: Host, incarnation: Incarnation) -> None:
        if incarnation.is_over():
            return
        deadline = incarnation.deadline
        now = host.now(self.now)
        if deadline is None or now < deadline:
            incarnation.expected = deadline
            self._wake_at(host, incarnation, pause=0)
            return
        self._report_lag(host, incarnation)
        if incarnation.is_over():
            return
        self.perform(host, incarnation, incarnation.core.tick(now))
        self._finish_event(host, incarnation)
        if incarnation.is_over():
            return
        again = incarnation.deadline
        if again is not None and again <= now:
            incarnation.spins += 1
            assert incarnation.spins < SPIN_MAX, f"node {host.id}: a deadline is never met"
            incarnation.wake_at = None
            self._set_timer(host, incarnation, pause=SPIN_NS)
        else:
            incarnation.spins = 0

    # --- effects out ------------------------------------------------------------------------------------

    def perform(self, host: Host, incarnation: Incarnation, effects: fx.Effects) -> None:
        """Perform a core's effects, in order."""
        for effect in effects:
            kind = type(effect)
            if kind is fx.SendDatagram:
                self._send(host, incarnation, effect)  # type: ignore[arg-type]
            elif kind is fx.Log:
                self.checks.on_log(host, effect)  # type: ignore[arg-type]
                self.regained_votes.on_log(host.id, effect)  # type: ignore[arg-type]
            elif not incarnation.is_over() and not self._perform_dialogue(host, incarnation, effect):
                self._perform_other(host, incarnation, effect)

    def _perform_dialogue(self, host: Host, incarnation: Incarnation, effect: fx.Effect) -> bool:
        """Perform an effect that concerns an interactive job; return whether it is one."""
        dialogues = self.dialogues
        match effect:
            case fx.StreamDialogue():
                dialogues.check_events(effect)
            case fx.Respond() if effect.request >= FIRST_REQUEST:
                dialogues.check_response(effect)
            case fx.FeedRun():
                if program := dialogues.find(host, effect.feed.job):
                    program.feed(effect.feed)
            case fx.ResumeRun():
                if program := dialogues.find(host, effect.job):
                    program.resume()
                else:
                    self._resume_run(host, incarnation, effect.job)
                dialogues.check_slots(host, incarnation)
            case fx.SuspendRun():
                if program := dialogues.find(host, effect.job):
                    program.suspend()
            case fx.ResendProgress() if program := dialogues.find(host, effect.job):
                program.repeat()
            case _:
                return False
        return True

    def _perform_other(self, host: Host, incarnation: Incarnation, effect: fx.Effect) -> None:
        match effect:
            case fx.SendFrame():
                self.channels.send(host, incarnation, effect)
            case fx.Persist():
                self._persist(host, incarnation, effect)
            case fx.Dial():
                self.call_at(self.now + 2 * MS, self.channels.dial, host, incarnation, effect.to)
            case fx.CheckLink():
                self.call_at(
                    self.now + 2 * MS, self.channels.check_link, host, incarnation, effect.peer, self.now
                )
            case fx.StopDialling():
                self.channels.stop_dialling(host, incarnation, effect.reason)
            case fx.CloseChannel():
                self.channels.close_channel(host, effect.channel, effect.reason)
            case fx.StartRun():
                self._start_run(host, incarnation, effect)
            case fx.StopRun():
                self._stop_run(host, incarnation, effect)
            case fx.ResendProgress():
                self._send_progress(host, incarnation, effect.job, incarnation.running.get(effect.job))
            case fx.ExtendRun():
                pass  # a simulated program has no deadline but that of the core
            case fx.Stopped():
                self._on_stopped(host)
            case _:
                self._perform_for_client(host, incarnation, effect)

    def _perform_for_client(self, host: Host, incarnation: Incarnation, effect: fx.Effect) -> None:
        match effect:
            case fx.Respond():
                self.checks.check_response(host, effect)
                still_s = (self.now - incarnation.stalled_until) / SECOND
                self.response_watch.check_response(effect, host.now(self.now), still_s)
            case fx.StreamProgress():
                self.checks.check_progress(host, effect)
            case fx.ReportProlonged():
                self.response_watch.on_prolonged(effect)
            case _:
                raise AssertionError(effect)

    def _send(self, host: Host, incarnation: Incarnation, effect: fx.SendDatagram) -> None:
        packet = self._packet
        if packet is None or packet.said is not effect.message:
            packet = self._packet = Packet(effect.message, encode_datagram(effect.message))
        incarnation.sequence += 1
        self.checks.check_datagram(host, incarnation, effect)
        self.add_to_trace(packet.payload, host.id, effect.to)
        target = self.hosts.get(effect.to)
        if target is None:
            return
        path = self.network.path((host.id, effect.to))
        boot = incarnation.boot
        sequence = incarnation.sequence
        for delay in self.network.delays(path):
            path.on_way += 1
            self.call_at(self.now + delay, self._on_datagram_arrived, path, target, boot, sequence, packet)

    def _on_datagram_arrived(self, path: Path, to: Host, boot: Boot, sequence: int, packet: Packet) -> None:
        path.on_way -= 1
        incarnation = to.incarnation
        if incarnation is None or self.network.is_dropped(path.pair):
            return
        sender = path.pair[0]
        if why := incarnation.senders.find_drop_reason(sender, boot, sequence):
            self.probes[DROPPED[why]] += 1
            return
        incarnation.senders.accept(sender, incarnation.senders.get_state(sender, boot), sequence)
        self.checks.check_sender_boot(to, incarnation, sender, boot)
        event = ev.DatagramArrived(NodeId(sender), boot, sequence, packet.open())
        self.deliver(to, incarnation, event, datagram=True)

    def _persist(self, host: Host, incarnation: Incarnation, effect: fx.Persist) -> None:
        self.checks.on_write_requested(host, effect.record)
        if due := incarnation.writes.add(effect):
            self._begin_write(host, incarnation, due)

    def _begin_write(self, host: Host, incarnation: Incarnation, effect: fx.Persist) -> None:
        low, high = self.schedule.knobs.disk_us
        delay = host.disk_draw.between(low, high) * 1000
        if host.fsync_us is not None:
            low, high = host.fsync_us
            delay += (host.disk_draw.between(low, high) + host.disk_draw.between(low, high)) * 1000
        incarnation.on_disk = effect.record
        incarnation.written_at = self.now + (delay * 100 if host.disk.fault == "slow" else delay)
        self.call_at(incarnation.written_at, self._on_write_done, host, incarnation, incarnation.written_at)

    def finish_slow_write(self, host: Host, incarnation: Incarnation) -> None:
        """Finish the write under way as quickly as any other, as the disk is no longer slow."""
        if incarnation.on_disk is not None:
            latest = self.now + self.schedule.knobs.disk_us[1] * 1000
            incarnation.written_at = min(incarnation.written_at, latest)
            self.call_at(
                incarnation.written_at, self._on_write_done, host, incarnation, incarnation.written_at
            )

    def _on_write_done(self, host: Host, incarnation: Incarnation, moment: int) -> None:
        """End a write; a thread does it, also while the event loop, which does the rest, stands still."""
        record = incarnation.on_disk
        if incarnation.is_over() or record is None or moment != incarnation.written_at:
            return
        incarnation.on_disk = None
        is_written = host.disk.write(record)
        self.add_to_trace(msgspec.msgpack.encode(record), host.id, is_written)
        if is_written:
            self.checks.check_durable_record(host)
        else:
            self.probes["write failed"] += 1
        self._report_write(host, incarnation, is_written)

    def _report_write(self, host: Host, incarnation: Incarnation, is_written: bool) -> None:
        if incarnation.is_over():
            return
        if self.now < incarnation.stalled_until:
            self.call_at(incarnation.stalled_until, self._report_write, host, incarnation, is_written)
            return
        completed, due = incarnation.writes.complete()
        if due:
            self._begin_write(host, incarnation, due)
        if len(completed) > 1:
            self.probes["several records written as one"] += 1
        for effect in completed:
            if incarnation.is_over():
                return
            if not is_written:
                self.deliver(host, incarnation, ev.PersistFailed(effect.token, "input/output error"))
                continue
            self.perform(host, incarnation, effect.then)
            if not incarnation.is_over():
                self._feed(host, incarnation, ev.Persisted(effect.token))

    # --- programs ---------------------------------------------------------------------------------------

    def _start_run(self, host: Host, incarnation: Incarnation, effect: fx.StartRun) -> None:
        text = effect.job.program.sources[0].text
        self.checks.check_run_start(host, incarnation, effect.job.id)
        if self.degraded.start_probe(host, incarnation, effect.job):
            self.dialogues.check_slots(host, incarnation)
            return
        if not self.checks.clients.check_run_start(host, effect.job):
            self.call_at(self.now, self.deliver, host, incarnation, ev.RunNotStarted(effect.job.id))
            return
        if effect.job.interactive:
            self.dialogues.start(host, incarnation, effect.job)
            self.checks.clients.record_holder(incarnation, effect.job.id)
            self.degraded.on_run_started(host, incarnation, effect.job)
            self.dialogues.check_slots(host, incarnation)
            return
        incarnation.running[effect.job.id] = run = Run(text)
        self.dialogues.check_slots(host, incarnation)
        self.checks.clients.record_holder(incarnation, effect.job.id)
        self.degraded.on_run_started(host, incarnation, effect.job)
        length = self.degraded.stretch(host, effect.job) * MS
        if effect.job.progress:
            for part in range(PROGRESS_PARTS):
                moment = self.now + length * part // PROGRESS_PARTS
                self.call_at(moment, self._write_output, host, incarnation, effect.job.id, run)
        self._compute(host, incarnation, effect.job.id, run, length)
        processor = self._processors[host.id]
        quantum = self.schedule.knobs.quantum_ms * self.degraded.get_slowdown(host) * MS
        if 0 < quantum < length:
            processor.call_after(quantum, partial(self._end_quantum, host, incarnation, effect.job.id, run))

    def _compute(self, host: Host, incarnation: Incarnation, job: str, run: Run, length: int) -> None:
        """Let a program run until its end, or until its next timeout."""
        self._share_processor(host, incarnation)
        processor = self._processors[host.id]
        timeout = self.schedule.knobs.timeout_ms * MS if self.schedule.knobs.quantum_ms else 0
        if 0 < timeout < length:
            processor.call_after(
                timeout, partial(self._offer_slot, host, incarnation, job, run, length - timeout)
            )
        else:
            processor.call_after(length, partial(self._end_run, host, incarnation, job, run))

    def _offer_slot(self, host: Host, incarnation: Incarnation, job: str, run: Run, rest_ns: int) -> None:
        if incarnation.is_over() or incarnation.running.get(job) is not run:
            return
        run.rest_ns = rest_ns
        self.probes["run offered its slot"] += 1
        self._share_processor(host, incarnation)
        self.deliver(host, incarnation, ev.YieldOffered(job))

    def _resume_run(self, host: Host, incarnation: Incarnation, job: str) -> None:
        run = incarnation.running.get(job)
        if run is not None and (rest_ns := run.rest_ns):
            run.rest_ns = 0
            self._compute(host, incarnation, job, run, rest_ns)

    def _end_quantum(self, host: Host, incarnation: Incarnation, job: str, run: Run) -> None:
        if not incarnation.is_over() and incarnation.running.get(job) is run:
            self.deliver(host, incarnation, ev.QuantumEnded(job))

    def _share_processor(self, host: Host, incarnation: Incarnation) -> None:
        active = [job for job, run in incarnation.running.items() if not run.rest_ns]
        programs = [job for job in active if self.dialogues.find(host, job) is None]
        self._processors[host.id].set_programs(len(programs))

    def _write_output(self, host: Host, incarnation: Incarnation, job: str, run: Run) -> None:
        """Let a program whose live output is asked for write a byte."""
        if host.incarnation is incarnation and incarnation.running.get(job) is run:
            run.written += 1
            self._send_progress(host, incarnation, job, run)

    def _send_progress(self, host: Host, incarnation: Incarnation, job: str, run: Run | None) -> None:
        """Send all output so far, as after a `Recount`; the receiver skips what it has shown already."""
        if run is not None:
            piece = Piece(0, Stream.STDOUT, 0, run.text.encode()[: run.written])
            self.deliver(host, incarnation, ev.RunProgressed(job, pieces=(piece,)))

    def _stop_run(self, host: Host, incarnation: Incarnation, effect: fx.StopRun) -> None:
        if incarnation.running.pop(effect.job, None) is not None:
            self._share_processor(host, incarnation)
            done = ev.RunFinished(effect.job, JobResult(Verdict.CANCELLED))
            self.call_at(self.now + STOP_NS, self.deliver, host, incarnation, done)

    def _end_run(self, host: Host, incarnation: Incarnation, job: str, run: Run) -> None:
        if incarnation.is_over() or incarnation.running.get(job) is not run:
            return
        del incarnation.running[job]
        self._share_processor(host, incarnation)
        compilation = Compilation(varies=is_nondeterministic(run.text))
        done = JobResult(Verdict.OK, "", compilation, (ProgramRun(Verdict.OK, value=run.text.encode()),))
        self.deliver(host, incarnation, ev.RunFinished(job, done))

    # --- the end of an incarnation ----------------------------------------------------------------------

    def kill(self, host: Host, *, power: bool = False, wipe: bool = False) -> None:
        """End the node's process; with `power` the host dies too, so that no channel is reset."""
        incarnation = host.incarnation
        if incarnation is None:
            return
        host.incarnation = None
        incarnation.end()
        self.checks.on_node_ended(host, incarnation)
        self.probes.update(host.disk.crash(incarnation.on_disk, power=power))
        if wipe:
            host.disk.format(self.create_record(host.id, new=True))
            host.wall_offset_s += NEW_DISK_S
            self.checks.on_disk_wiped(host)
            self.regained_votes.on_disk_lost(host.id)
        self.channels.on_node_died(host, incarnation, power=power)

    def kill_in_start(self, host: Host, *, power: bool) -> None:
        """Let a node that is starting die in its first write."""
        self.probes["crash in the write of a start"] += 1
        self.probes.update(host.disk.crash_in_start(self._utc_seconds(host), power=power))

    def _on_stopped(self, host: Host) -> None:
        self.probes["node drained and stopped"] += 1
        self.kill(host)
        if host.restart is not None:
            host.restart()
