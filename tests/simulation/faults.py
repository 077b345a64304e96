"""Makes a schedule's faults and clients happen to a cluster, and heals it in the end."""

from __future__ import annotations

from collections import Counter
from functools import partial

from cluster.core import events as ev
from cluster.wire.jobs import Input, Options, Program, Source
from tests.simulation.clock import MS
from tests.simulation.cluster import Cluster
from tests.simulation.host import Host
from tests.simulation.request import STARVING, Request
from tests.simulation.runtimes import LIBRARY
from tests.simulation.schedule import (
    LEADER,
    Ask,
    BadDisk,
    Crash,
    Cut,
    DamagedJdk,
    Fault,
    Freeze,
    Pair,
    RandomStarvation,
    Reset,
    Slow,
    Starve,
    Stop,
    WallStep,
)

CRASHED_AGAIN = 0.4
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
        self._bad: dict[int, BadDisk] = {}
        self._again = {node: cluster.chance.stream("struck again", node) for node in cluster.hosts}
        self._crashed_again = CRASHED_AGAIN if cluster.chance.stream("struck again").is_lucky(1 / 3) else 0.0
        self._asked = 0

    def arm(self) -> None:
        """Put all faults and clients on the cluster's heap."""
        schedule = self._cluster.schedule
        for fault in schedule.faults:
            self._cluster.at(fault.at_ms * MS, self._happen, fault)
        for has in schedule.has:
            self._cluster.at(has.at_ms * MS, self._cluster.change_host, has)
        for ask in schedule.asks:
            self._cluster.at(ask.at_ms * MS, self.ask, ask)

    def _host(self, node: int) -> Host:
        """Return the node that a fault names; `LEADER`: the present or last leader, else the last voter."""
        cluster = self._cluster
        if node != LEADER:
            return cluster.hosts[node]
        for host in cluster.hosts.values():
            if host.may_act(cluster.now):
                return host
        led = cluster.checks.led
        return cluster.hosts[led[max(led)][0] if led else cluster.schedule.peer_ids[-1]]

    def _pairs(self, fault: Cut | Slow) -> tuple[Pair, ...]:
        leader = self._host(LEADER).id
        named = (tuple(leader if node == LEADER else node for node in pair) for pair in fault.pairs)
        return tuple((one, other) for one, other in named if one != other)

    def _happen(self, fault: Fault) -> None:
        if self._healed:
            return
        cluster = self._cluster
        match fault:
            case Crash():
                self._crash(self._host(fault.node), fault)
            case Stop():
                self._stop(self._host(fault.node), fault)
            case Freeze():
                self._freeze(self._host(fault.node), fault)
            case Cut():
                self._cut(fault)
            case Slow():
                pairs = self._pairs(fault)
                cluster.checks.trouble(*(node for pair in pairs for node in pair))
                for pair in pairs:
                    cluster.network.slow[pair] += fault.add_ms
                cluster.at(cluster.now + fault.for_ms * MS, self._unslow, pairs, fault.add_ms)
            case Reset():
                one, other = (self._host(node) for node in fault.pair)
                for link in cluster.wires.connections.between(one.id, other.id):
                    cluster.wires.break_off(link, "reset")
            case BadDisk():
                host = self._host(fault.node)
                host.disk.fault, self._bad[host.id] = fault.kind, fault
                cluster.at(cluster.now + fault.for_ms * MS, self._mend, host, fault)
            case RandomStarvation():
                self._cluster.degraded.starve_at_random(fault)
            case Starve() | DamagedJdk():
                cluster.degraded.degrade(self._host(fault.node), fault)
            case WallStep():
                self._host(fault.node).wall_offset_s += fault.by_s

    def _freeze(self, host: Host, fault: Freeze) -> None:
        self._cluster.checks.trouble(host.id)
        if host.incarnation is not None:
            host.incarnation.timers_first = fault.timers_first
            self._cluster.stand_still(host, host.incarnation, self._cluster.now + fault.for_ms * MS)

    def _crash(self, host: Host, fault: Crash) -> None:
        self._cluster.checks.trouble(host.id)
        if host.incarnation is None:
            return
        self._cluster.kill(host, power=fault.power, wipe=fault.wipe)
        host.powered = not fault.power
        self._cluster.at(self._cluster.now + fault.down_ms * MS, self.bring_up, host)

    def _stop(self, host: Host, fault: Stop) -> None:
        if host.incarnation is None:
            return
        cluster = self._cluster
        cluster.checks.trouble(host.id)
        host.restart = partial(self._restart_later, host, fault.down_ms)
        cluster.deliver(host, host.incarnation, ev.StopRequested())

    def _restart_later(self, host: Host, down_ms: int) -> None:
        host.restart = None
        self._cluster.at(self._cluster.now + down_ms * MS, self.bring_up, host)

    def bring_up(self, host: Host) -> None:
        """Power a host on and start its node if it is down, unless the node is to stay dead."""
        if host.id in self._dead:
            return
        host.powered = True
        down = host.incarnation is None and not self._healed
        if down and self._again[host.id].is_lucky(self._crashed_again):
            self._crash_in_start(host)
        else:
            self._cluster.start(host)

    def _crash_in_start(self, host: Host) -> None:
        cluster, draw = self._cluster, self._again[host.id]
        host.powered = not draw.is_lucky(0.7)
        cluster.kill_in_start(host, power=not host.powered)
        cluster.at(cluster.now + draw.between(*DOWN_AGAIN_MS) * MS, self.bring_up, host)

    def _cut(self, fault: Cut) -> None:
        cluster = self._cluster
        table = cluster.network.deaf if fault.datagrams_only else cluster.network.cut
        if fault.channels_only:
            table = cluster.network.blocked
        pairs = self._pairs(fault)
        cluster.checks.trouble(*(node for pair in pairs for node in pair))
        table.update(pairs)
        cluster.at(cluster.now + fault.for_ms * MS, self._uncut, table, pairs)

    def _uncut(self, table: Counter[Pair], pairs: tuple[Pair, ...]) -> None:
        if not self._healed:
            table.subtract(pairs)

    def _unslow(self, pairs: tuple[Pair, ...], add_ms: int) -> None:
        for pair in () if self._healed else pairs:
            self._cluster.network.slow[pair] -= add_ms

    def _mend(self, host: Host, fault: BadDisk) -> None:
        """End a disk's fault, unless another one has come since."""
        if self._bad.get(host.id) is fault:
            host.disk.fault = ""

    # --- clients ----------------------------------------------------------------------------------------

    def ask(self, ask: Ask) -> int:
        """Send a client's request; return its number, 0 when the gateway is down."""
        cluster = self._cluster
        host = cluster.hosts[ask.gateway]
        incarnation = host.incarnation
        if incarnation is None:
            return 0
        self._asked += 1
        number = self._asked
        text = f"{STARVING if ask.starves else 'sleep'} {ask.run_ms} {-ask.like if ask.like else number}"
        job = f"{cluster.chance.stream('job', number).bits():032x}"
        if ask.takes:
            former = cluster.checks.requests[ask.takes]
            if former.result is not None:
                return 0
            text, job = former.text, former.job
        request = Request(
            host.id, incarnation.boot, text, job, cluster.now, new=ask.new, java=ask.java, library=ask.library
        )
        cluster.checks.clients.add(number, request)
        options = Options(assertions=ask.new, java=ask.java, libraries=(LIBRARY.name,) * ask.library)
        program = Program((Source("Main.java", text),), inputs=(Input(),), options=options)
        shared = bool(ask.like)
        watched = cluster.chance.stream("watched", number).is_lucky(0.25)
        event = ev.RequestArrived(
            number,
            job,
            program,
            use_cache=shared,
            keep=shared,
            tenant=ask.tenant,
            progress=watched,
            lease=ask.lease,
        )
        cluster.deliver(host, incarnation, event)
        if ask.leave_ms:
            cluster.at(cluster.now + ask.leave_ms * MS, self._leave, host, number)
        return number

    def _leave(self, host: Host, number: int) -> None:
        request = self._cluster.checks.requests[number]
        incarnation = host.incarnation
        if incarnation is None or request.lost or request.result is not None or request.abandoned:
            return
        if self._cluster.now < incarnation.still_until or incarnation.inbox:
            return  # an answer may be on its way out of a node that stands still
        request.abandoned = True
        self._cluster.deliver(host, incarnation, ev.RequestAbandoned(number))

    # --- the end of chaos -------------------------------------------------------------------------------

    def heal(self) -> None:
        """Repair everything except the nodes that the schedule leaves broken."""
        cluster, schedule = self._cluster, self._cluster.schedule
        self._healed = True
        cluster.network.heal()
        cluster.degraded.heal()
        cluster.broken = tuple({self._host(node).id: None for node in schedule.broken})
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
            if host.restart is not None:  # the node is still stopping: end it now
                host.restart = None
                cluster.kill(host)
            if host.incarnation is None:
                self.bring_up(host)
                continue
            cluster.hasten_write(host, host.incarnation)
            if cluster.now < host.incarnation.still_until:
                host.incarnation.still_until = cluster.now
                host.incarnation.opening = False
                cluster.stand_still(host, host.incarnation, cluster.now)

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
