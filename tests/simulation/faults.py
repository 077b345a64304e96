"""Makes a schedule's faults and clients happen to a cluster, and heals it in the end."""

from __future__ import annotations

from collections import Counter
from functools import partial

from cluster.core import events as ev
from cluster.core.effects import ElectionDecided
from cluster.wire.jobs import Input, Options, Program, Source
from tests.simulation.clock import MS
from tests.simulation.cluster import Cluster
from tests.simulation.host import Host
from tests.simulation.request import STARVING, Request
from tests.simulation.runtimes import LIBRARY
from tests.simulation.schedule import (
    LEADER,
    SUCCESSOR,
    BadDisk,
    Crash,
    Cut,
    DamagedJdk,
    Fault,
    Freeze,
    Lossy,
    Pair,
    RandomStarvation,
    Reset,
    ScheduledRequest,
    Slow,
    SlowDisk,
    Starve,
    Stop,
    WallStep,
)

RESTART_CRASH_SHARE = 0.4
"""Share of restarts that die in their first write, in a third of the seeds and until everything is healed.

A write takes a millisecond, so that a crash at a random moment hardly ever hits one. These crashes all do, at
any of its steps.
"""

DOWN_AGAIN_MS = (20, 1500)


class Faults:
    """Everything that a schedule does to a cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._healed = False
        self._dead: set[int] = set()
        self._disk_faults: dict[int, BadDisk] = {}
        self._restart_draws = {node: cluster.chance.stream("struck again", node) for node in cluster.hosts}
        self._restart_crash_share = (
            RESTART_CRASH_SHARE if cluster.chance.stream("struck again").flip(1 / 3) else 0.0
        )
        self._request_count = 0

    def schedule_all(self) -> None:
        """Put all faults and clients on the cluster's heap."""
        schedule = self._cluster.schedule
        for candidacy in schedule.candidacies:
            self._cluster.call_at(candidacy.at_ms * MS, self._start_handshake, candidacy.node)
        for fault in schedule.faults:
            self._cluster.call_at(fault.at_ms * MS, self._inject, fault)
        for change in schedule.runtimes:
            self._cluster.call_at(change.at_ms * MS, self._cluster.change_host, change)
        for scheduled in schedule.requests:
            self._cluster.call_at(scheduled.at_ms * MS, self.submit, scheduled)

    def _resolve_host(self, node: int) -> Host:
        """Return the node that a fault names; `LEADER`: the present or last leader, else the last voter."""
        cluster = self._cluster
        if node == SUCCESSOR:
            leader = self._resolve_host(LEADER).id
            return cluster.hosts[max(peer for peer in cluster.schedule.peer_ids if peer != leader)]
        if node != LEADER:
            return cluster.hosts[node]
        for host in cluster.hosts.values():
            if host.may_act(cluster.now):
                return host
        led = cluster.checks.leader_by_epoch
        return cluster.hosts[led[max(led)][0] if led else cluster.schedule.peer_ids[-1]]

    def _resolve_pairs(self, fault: Cut | Slow | Lossy) -> tuple[Pair, ...]:
        ids = {node: self._resolve_host(node).id for pair in fault.pairs for node in pair if node <= LEADER}
        named = (tuple(ids.get(node, node) for node in pair) for pair in fault.pairs)
        return tuple((sender, other) for sender, other in named if sender != other)

    def _inject(self, fault: Fault) -> None:
        if self._healed:
            return
        cluster = self._cluster
        match fault:
            case Crash():
                self._crash(self._resolve_host(fault.node), fault)
            case Stop():
                self._stop(self._resolve_host(fault.node), fault)
            case Freeze():
                self._freeze(self._resolve_host(fault.node), fault)
            case Cut():
                self._cut(fault)
            case Slow():
                pairs = self._resolve_pairs(fault)
                cluster.checks.record_fault(*(node for pair in pairs for node in pair))
                for pair in pairs:
                    cluster.network.slow[pair] += fault.add_ms
                cluster.call_at(cluster.now + fault.for_ms * MS, self._end_slowdown, pairs, fault.add_ms)
            case Lossy():
                pairs = self._resolve_pairs(fault)
                cluster.checks.record_fault(*(node for pair in pairs for node in pair))
                cluster.network.lossy.update(dict.fromkeys(pairs, fault.share))
            case SlowDisk():
                self._resolve_host(fault.node).fsync_us = fault.fsync_us
            case Reset():
                sender, other = (self._resolve_host(node) for node in fault.pair)
                for link in cluster.channels.connections.list_between(sender.id, other.id):
                    cluster.channels.reset(link, "reset")
            case BadDisk():
                host = self._resolve_host(fault.node)
                host.disk.fault = fault.kind
                self._disk_faults[host.id] = fault
                cluster.call_at(cluster.now + fault.for_ms * MS, self._repair_disk, host, fault)
            case RandomStarvation():
                self._cluster.degraded.starve_at_random(fault)
            case Starve() | DamagedJdk():
                cluster.degraded.degrade(self._resolve_host(fault.node), fault)
            case WallStep():
                self._resolve_host(fault.node).wall_offset_s += fault.by_s

    def _start_handshake(self, node: int) -> None:
        cluster = self._cluster
        host = cluster.hosts[node]
        incarnation = host.incarnation
        if incarnation is None or cluster.now < incarnation.stalled_until:
            return
        election = incarnation.core.consensus.election
        if election.looking and election.is_eligible():
            effects = incarnation.core._process_steps((ElectionDecided(host.id),), host.now(cluster.now))
            cluster.perform(host, incarnation, effects)
            cluster._finish_event(host, incarnation)

    def _freeze(self, host: Host, fault: Freeze) -> None:
        self._cluster.checks.record_fault(host.id)
        if host.incarnation is not None:
            host.incarnation.timers_first = fault.timers_first
            self._cluster.stall(host, host.incarnation, self._cluster.now + fault.for_ms * MS)

    def _crash(self, host: Host, fault: Crash) -> None:
        self._cluster.checks.record_fault(host.id)
        if host.incarnation is None:
            return
        watch = self._cluster.checks.voter_watch
        wipe = fault.wipe and (watch is None or watch.has_majority_without(host.id))
        self._cluster.kill(host, power=fault.power, wipe=wipe)
        host.powered = not fault.power
        self._cluster.call_at(self._cluster.now + fault.down_ms * MS, self.power_on, host)

    def _stop(self, host: Host, fault: Stop) -> None:
        if host.incarnation is None:
            return
        cluster = self._cluster
        cluster.checks.record_fault(host.id)
        host.restart = partial(self._restart_later, host, fault.down_ms)
        cluster.deliver(host, host.incarnation, ev.StopRequested())

    def _restart_later(self, host: Host, down_ms: int) -> None:
        host.restart = None
        self._cluster.call_at(self._cluster.now + down_ms * MS, self.power_on, host)

    def power_on(self, host: Host) -> None:
        """Power a host on and start its node if it is down, unless the node is to stay dead."""
        if host.id in self._dead:
            return
        host.powered = True
        down = host.incarnation is None and not self._healed
        if down and self._restart_draws[host.id].flip(self._restart_crash_share):
            self._crash_in_start(host)
        else:
            self._cluster.start(host)

    def _crash_in_start(self, host: Host) -> None:
        cluster = self._cluster
        draw = self._restart_draws[host.id]
        host.powered = not draw.flip(0.7)
        cluster.kill_in_start(host, power=not host.powered)
        cluster.call_at(cluster.now + draw.between(*DOWN_AGAIN_MS) * MS, self.power_on, host)

    def _cut(self, fault: Cut) -> None:
        cluster = self._cluster
        table = cluster.network.deaf if fault.datagrams_only else cluster.network.cut
        if fault.channels_only:
            table = cluster.network.blocked
        pairs = self._resolve_pairs(fault)
        cluster.checks.record_fault(*(node for pair in pairs for node in pair))
        table.update(pairs)
        cluster.call_at(cluster.now + fault.for_ms * MS, self._end_cut, table, pairs)

    def _end_cut(self, table: Counter[Pair], pairs: tuple[Pair, ...]) -> None:
        if not self._healed:
            table.subtract(pairs)

    def _end_slowdown(self, pairs: tuple[Pair, ...], add_ms: int) -> None:
        for pair in () if self._healed else pairs:
            self._cluster.network.slow[pair] -= add_ms

    def _repair_disk(self, host: Host, fault: BadDisk) -> None:
        """End a disk's fault, unless another one has come since."""
        if self._disk_faults.get(host.id) is fault:
            host.disk.fault = ""

    # --- clients ----------------------------------------------------------------------------------------

    def submit(self, scheduled: ScheduledRequest) -> int:
        """Send a client's request; return its number, 0 when the gateway is down."""
        cluster = self._cluster
        host = cluster.hosts[scheduled.gateway]
        incarnation = host.incarnation
        if incarnation is None:
            return 0
        self._request_count += 1
        number = self._request_count
        behaviour = STARVING if scheduled.starves else "sleep"
        identity = -scheduled.cache_group if scheduled.cache_group else number
        text = f"{behaviour} {scheduled.run_ms} {identity}"
        job = f"{cluster.chance.stream('job', number).bits():032x}"
        if scheduled.takes_over:
            former = cluster.checks.requests[scheduled.takes_over]
            if former.result is not None:
                return 0
            text = former.text
            job = former.job
        request = Request(
            host.id,
            incarnation.boot,
            text,
            job,
            cluster.now,
            needs_new_release=scheduled.needs_new_release,
            java=scheduled.java,
            library=scheduled.library,
        )
        cluster.checks.clients.add(number, request)
        options = Options(
            assertions=scheduled.needs_new_release,
            java=scheduled.java,
            libraries=(LIBRARY.name,) if scheduled.library else (),
        )
        program = Program((Source("Main.java", text),), inputs=(Input(),), options=options)
        shared = bool(scheduled.cache_group)
        watched = cluster.chance.stream("watched", number).flip(0.25)
        event = ev.RequestArrived(
            number,
            job,
            program,
            use_cache=shared,
            keep=shared,
            tenant=scheduled.tenant,
            progress=watched,
            lease=scheduled.lease,
        )
        cluster.deliver(host, incarnation, event)
        if scheduled.disconnect_ms:
            cluster.call_at(cluster.now + scheduled.disconnect_ms * MS, self._disconnect_client, host, number)
        return number

    def _disconnect_client(self, host: Host, number: int) -> None:
        request = self._cluster.checks.requests[number]
        incarnation = host.incarnation
        if incarnation is None or request.lost or request.result is not None or request.abandoned:
            return
        if self._cluster.now < incarnation.stalled_until or incarnation.inbox:
            return  # an answer may be on its way out of a node that is stalled
        request.abandoned = True
        self._cluster.deliver(host, incarnation, ev.RequestAbandoned(number))

    # --- the end of chaos -------------------------------------------------------------------------------

    def heal(self) -> None:
        """Repair everything except the nodes that the schedule leaves broken."""
        cluster = self._cluster
        schedule = self._cluster.schedule
        self._healed = True
        cluster.network.heal()
        cluster.degraded.heal()
        cluster.broken = tuple({self._resolve_host(node).id: None for node in schedule.broken})
        if LEADER in schedule.broken:
            cluster.probes["the leader itself was not healed"] += 1
        for node in cluster.broken:
            self._leave_broken(cluster.hosts[node])
        cluster.network.knobs = cluster.network.knobs.__class__(queue=schedule.knobs.queue)
        for host in cluster.hosts.values():
            if host.id in cluster.broken:
                continue
            host.disk.fault = ""
            host.event_ns = 0
            host.fsync_us = None
            if host.restart is not None:  # the node is still stopping: end it now
                host.restart = None
                cluster.kill(host)
            if host.incarnation is None:
                self.power_on(host)
                continue
            cluster.finish_slow_write(host, host.incarnation)
            if cluster.now < host.incarnation.stalled_until:
                host.incarnation.stalled_until = cluster.now
                host.incarnation.is_inbox_scheduled = False
                cluster.stall(host, host.incarnation, cluster.now)

    def _leave_broken(self, host: Host) -> None:
        """Leave a node broken: dead, cut off, unable to receive, or unable to send."""
        cluster = self._cluster
        state = cluster.chance.stream("broken", host.id).between(0, 3)
        if state == 0:
            cluster.kill(host, power=True)
            host.powered = False
            self._dead.add(host.id)
            return
        for other in cluster.hosts:
            if state in (1, 2):
                cluster.network.cut[other, host.id] += 1
            if state in (1, 3):
                cluster.network.cut[host.id, other] += 1
