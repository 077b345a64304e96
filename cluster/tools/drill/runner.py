"""Runs a drill: makes a cluster, puts it under load, causes the scheduled faults, and evaluates the result.

The next fault waits until the cluster has recovered from the last one. So a majority of the peers and one
gateway are always there, and the cluster itself is the cause of every refusal.
"""

from __future__ import annotations

import contextlib
import platform
import signal
import time
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

import msgspec

from cluster.errors import EnvironmentFault, Unavailable
from cluster.limits import MIB
from cluster.local import namespaces, processes
from cluster.local.cluster import READY_S, Layout, LocalCluster
from cluster.tools.bench import HTTP_ABOVE_BASE
from cluster.tools.drill import database, history, jobs_audit, timeline
from cluster.tools.drill.audit import Audit, Outage, audit_requests, format_lines
from cluster.tools.drill.jobs import BURST, RESULT_TIMEOUT_S, JobLoad
from cluster.tools.drill.jobs_audit import JobsAudit
from cluster.tools.drill.load import PATIENCE_S, Load
from cluster.tools.drill.new_host import replace_host
from cluster.tools.drill.partial import PartialFailures, list_impossible
from cluster.tools.drill.partial_audit import Degradation, PartialResult, audit_degradation
from cluster.tools.drill.schedule import CUTS, PARTIAL, SELECTIONS, Fault, Kind, Targets, faults, partition
from cluster.tools.load_driver import Log
from cluster.tools.reports import machine
from cluster.wire.health import Condition

RECOVERY_S = 180.0
"""How long a cluster may take to recover once all nodes run; longer is a violation.

The cluster has recovered when every node's JVMs are warm, which takes two minutes on a machine with fifty
busy processes.
"""

POLL_S = 0.25
"""Pause between two checks of the cluster: a check costs the cluster as much as a request does."""
wait_until = partial(processes.wait_until, pause_s=POLL_S)

ELECTION_S = 15.0
"""How long a new leader may take to appear."""

EXIT_S = 30.0
"""How long a node may take to end after SIGTERM (its drain timeout is 20 s); longer is a violation."""

BURST_S = 15.0
"""How long a fault of a gateway waits until a client sends jobs there."""

LEASE_S = 12.0
"""How long a gateway is away at least for its jobs to be taken over: a little longer than its lease lasts."""

NOTICED_S = 30.0
"""How long a gateway may take to report that its database is down; longer is a violation."""

TAKEN_OVER_S = 180.0
"""How long the jobs of a gateway that is gone for good may take; longer is a violation."""

SETTINGS = {
    "work.slots": 2,
    "limits.wall_s": 30,
    "log.rotate_bytes": 512 * MIB,
    "gateway.allow_anonymous": True,
}
"""Two slots per peer on any machine, and time enough for a program on a busy one; logs that hold a whole
drill; no tokens, as only this machine reaches the gateways.
"""


SIGNALS: dict[Kind, tuple[signal.Signals, tuple[str, ...]]] = {
    Kind.KILL_LEADER: (signal.SIGKILL, ("leader",)),
    Kind.KILL_FOLLOWER: (signal.SIGKILL, ("follower",)),
    Kind.KILL_BOTH: (signal.SIGKILL, ("leader", "follower")),
    Kind.KILL_GATEWAY: (signal.SIGKILL, ("gateway",)),
    Kind.DRAIN_LEADER: (signal.SIGTERM, ("leader",)),
    Kind.DRAIN_FOLLOWER: (signal.SIGTERM, ("follower",)),
    Kind.DRAIN_GATEWAY: (signal.SIGTERM, ("gateway",)),
}
"""The signal of each kind, and the roles that get it; the other kinds take more than one step."""


class Plan(msgspec.Struct, frozen=True):
    """Parameters of a drill."""

    minutes: float = 10.0
    seed: int = 1
    peers: int = 5
    gateways: int = 2
    clients: int = 6
    rate: float = 4.0
    base_port: int = 19000
    cuts: bool = True
    jobs: float = 2.0
    jobs_store: str = ""
    selections: tuple[str, ...] = ("outages",)


class Report(msgspec.Struct, frozen=True):
    """The report of a drill."""

    plan: Plan
    machine: str
    seconds: float
    faults: int
    account: Audit
    without_cuts: str = ""
    """Why the schedule had no network partitions; empty when it had some."""
    jobs: JobsAudit = JobsAudit()
    """Results of the asynchronous jobs; the violations are those of `account`, too."""
    database_restarts: tuple[int, ...] = ()
    """For each restart of the database, the accepted jobs whose clients had no result yet."""
    partial_failures: tuple[PartialResult, ...] = ()
    omitted: dict[Kind, str] = {}
    """The selected partial failures that did not occur, and why."""


class Drill:
    """One drill; call `run` only once."""

    def __init__(
        self,
        plan: Plan,
        directory: Path,
        log: Log,
        database_commands: tuple[Sequence[str], Sequence[str]] | None = None,
    ) -> None:
        """Prepare the drill; `run` makes the cluster in `directory`, and nothing starts before.

        `database_commands` stop and start the database of `plan.jobs_store`.
        """
        self._database_commands = database_commands
        self._database_restarts: list[int] = []
        self._plan = plan
        self._log = log
        self._cluster = LocalCluster(directory)
        store = {"gateway.jobs_store_file": plan.jobs_store} if plan.jobs_store else {}
        self._layout = Layout(
            plan.peers, plan.base_port, plan.base_port + HTTP_ABOVE_BASE, SETTINGS | store, plan.gateways
        )
        self._without_cuts = "not asked for" if not plan.cuts else namespaces.missing()
        selected = {kind for name in plan.selections for kind in SELECTIONS[name]}
        self._impossible = list_impossible(selected, self._without_cuts)
        self._kinds = selected - self._impossible.keys()
        self._partial = PartialFailures(self._cluster)
        self._degradations: list[Degradation] = []
        self._outages: list[Outage] = []
        self._marks: list[timeline.Mark] = []
        self._violations: list[str] = []
        self._begin = 0.0

    def run(self) -> tuple[Report, str]:
        """Run the drill; returns the report, and the timeline as SVG.

        Raises:
            ClusterError: the cluster did not even start, or this host can cause none of the faults.
        """
        if not self._kinds:
            reasons = "; ".join(dict.fromkeys(self._impossible.values()))
            raise EnvironmentFault(f"none of these faults can be caused ({reasons}): choose other --faults")
        with contextlib.ExitStack() as stack:
            if self._without_cuts:
                self._log(f"no network partitions: {self._without_cuts}")
            else:
                network = stack.enter_context(namespaces.namespaces(self._layout.ids()))
                self._layout = msgspec.structs.replace(self._layout, network=network)
            return self._run()

    def _run(self) -> tuple[Report, str]:
        plan = self._plan
        self._log(f"starting {plan.gateways} gateways and {plan.peers} peers")
        self._cluster.make(self._layout)
        with self._partial.prepare(self._kinds):
            try:
                self._cluster.start()
                self._cluster.wait_until_serving(READY_S)
                wait_until(self._is_healthy, RECOVERY_S)
                return self._loaded()
            finally:
                self._cluster.down()

    def _loaded(self) -> tuple[Report, str]:
        plan = self._plan
        addresses = {node: self._layout.http_url(node) for node in self._layout.gateway_ids()}
        load = Load(addresses, plan.clients, plan.rate, plan.seed)
        self._jobs = jobs = JobLoad(addresses, plan.jobs, plan.seed, shared=bool(plan.jobs_store))
        utc_offset = time.time() - time.monotonic()
        before = jobs.stored() if plan.jobs else 0
        self._begin = time.monotonic()
        load.start()
        jobs.clients.start()
        injected = self._inject_faults(self._begin + 60 * plan.minutes)
        self._log_timed("the load stops; waiting for pending responses")
        if not all([load.stop(PATIENCE_S), jobs.clients.stop(RESULT_TIMEOUT_S + PATIENCE_S)]):
            self._violations.append("a client still waits for its response")
        jobs.verify_results()
        stored = None
        with self._record_errors("the end"):
            stored = jobs.stored() - before if plan.jobs else None
        seconds = time.monotonic() - self._begin
        self._cluster.down()
        logs = history.read(self._cluster.node_directory(node) for node in self._layout.ids())
        owners = jobs_audit.owners(jobs.done, self._layout.gateway_ids(), shared=bool(plan.jobs_store))
        account = audit_requests(load.done, self._outages, logs, utc_offset, owners)
        kept = jobs_audit.audit_jobs(jobs.done, self._outages, stored)
        if missing := load.turns - len(load.done) + BURST * jobs.clients.turns - len(jobs.done):
            self._violations.append(f"{missing} requests did not finish")
        degraded = tuple(audit_degradation(each, load.done) for each in self._degradations)
        self._violations.extend(text for each in degraded for text in each.list_violations())
        violations = (*self._violations, *kept.violations, *account.violations)
        report = Report(
            plan,
            f"{platform.system()}, {machine()}",
            round(seconds, 1),
            injected,
            msgspec.structs.replace(account, violations=violations),
            self._without_cuts,
            kept,
            tuple(self._database_restarts),
            degraded,
            self._list_omitted(),
        )
        return report, timeline.draw(self._timeline(load, logs, utc_offset, seconds))

    def _list_omitted(self) -> dict[Kind, str]:
        missed = (self._kinds & PARTIAL) - {each.kind for each in self._degradations}
        return self._impossible | dict.fromkeys(sorted(missed), "the drill was too short")

    @contextlib.contextmanager
    def _record_errors(self, when: str) -> Iterator[None]:
        """Note as a violation that a node does not answer, and go on."""
        try:
            yield
        except Unavailable as error:
            self._violations.append(f"{when}: {error}")

    # --- faults ------------------------------------------------------------------------------------

    def _inject_faults(self, until: float) -> int:
        """Cause one fault after another until the time is over; returns how many there were."""
        injected = 0
        plan = self._plan
        cuts = self._layout.network is not None
        size = {"peers": plan.peers, "gateways": plan.gateways}
        shared = bool(plan.jobs_store)
        restarts = self._database_commands is not None
        for fault in faults(
            plan.seed, **size, cuts=cuts, shared=shared, database=restarts, kinds=self._kinds
        ):
            time.sleep(max(0.0, min(fault.pause_s, until - time.monotonic())))
            if time.monotonic() >= until:
                break
            begin = time.monotonic()
            with self._record_errors(f"fault {fault.number}, {fault.kind}"):
                self._inject(fault)
            if not wait_until(self._is_healthy, RECOVERY_S):
                self._violations.append(
                    f"not healthy {RECOVERY_S:g} s after fault {fault.number}, {fault.kind}"
                )
            end = time.monotonic()
            self._marks.append(
                timeline.Mark(fault.number, fault.kind, begin - self._begin, end - self._begin)
            )
            injected += 1
        return injected

    def _inject(self, fault: Fault) -> None:
        leader = self._leader()
        followers = [node for node in range(1, self._plan.peers + 1) if node != leader]
        follower = followers[int(fault.pick * len(followers))]
        gateways = self._layout.gateway_ids()
        gateway = gateways[int(fault.pick * len(gateways))]
        targets = {"leader": leader, "follower": follower, "gateway": gateway}
        match fault.kind:
            case Kind.KILL_TWO_LEADERS:
                self._kill_two_leaders(fault, leader)
            case Kind.PAUSE_LEADER | Kind.PAUSE_FOLLOWER:
                self._pause(fault, leader if fault.kind is Kind.PAUSE_LEADER else follower, fault.outage_s)
            case Kind.PAUSE_GATEWAY:
                self._pause(fault, gateway, fault.outage_s + (LEASE_S if self._plan.jobs_store else 0.0))
            case Kind.LOSE_GATEWAY:
                self._lose(fault, gateway)
            case Kind.RESTART_DATABASE:
                self._restart_database(fault, gateway)
            case _ if fault.kind in PARTIAL:
                self._degrade(fault, Targets(leader, follower, gateway))
            case _ if fault.kind in CUTS:
                self._cut(fault, Targets(leader, follower, gateway))
            case Kind.ROLL:
                for node in (*followers, leader, *gateways):
                    self._take_down(fault, signal.SIGTERM, node)
            case _:
                number, roles = SIGNALS[fault.kind]
                self._take_down(fault, number, *(targets[role] for role in roles))

    def _take_down(self, fault: Fault, number: signal.Signals, *nodes: int) -> None:
        """Signal these nodes, wait until they have ended and the outage is over, start them again."""
        self._log_timed(f"fault {fault.number}: {fault.kind}: node {', '.join(map(str, nodes))}")
        leader = self._leader()
        affected = [self._signal(node, number, leader=node == leader) for node in nodes]
        self._restart(fault, nodes, affected)

    def _kill_two_leaders(self, fault: Fault, first: int) -> None:
        self._log_timed(f"fault {fault.number}: {fault.kind}: first node {first}")
        affected = [self._signal(first, signal.SIGKILL, leader=True)]
        second = first
        if wait_until(lambda: self._leader_now() not in {None, first}, ELECTION_S):
            second = self._leader()
            self._log_timed(f"fault {fault.number}: then node {second}")
            affected.append(self._signal(second, signal.SIGKILL, leader=True))
        self._restart(fault, tuple(dict.fromkeys((first, second))), affected)

    def _restart(self, fault: Fault, nodes: tuple[int, ...], affected: list[Outage]) -> None:
        if not wait_until(lambda: not self._running(nodes), EXIT_S):
            self._violations.append(f"node {nodes} did not end within {EXIT_S:g} s of {fault.kind}")
            for node in self._running(nodes):
                self._cluster.kill(node, signal.SIGKILL)
        if fault.kind is not Kind.ROLL:
            time.sleep(fault.outage_s)
        self._cluster.start(*nodes)
        self._await_recovery(affected)

    def _lose(self, fault: Fault, gateway: int) -> None:
        """Kill a gateway for good; a new host gets its place once others have answered for all its jobs."""
        self._log_timed(f"fault {fault.number}: {fault.kind}: node {gateway}")
        affected = [self._signal(gateway, signal.SIGKILL, leader=False)]
        replace_host(self._cluster, gateway)
        if not wait_until(lambda: not self._jobs.count_pending(gateway), TAKEN_OVER_S):
            left = self._jobs.count_pending(gateway)
            self._violations.append(f"nobody answered for {left} jobs of gateway {gateway}, which was lost")
        self._restart(fault, (gateway,), affected)

    def _restart_database(self, fault: Fault, gateway: int) -> None:
        """Stop the database, every second time beyond the leases; no rerun is excused by that."""
        assert self._database_commands is not None  # noqa: S101  (else the schedule has no such fault)
        stop, start = self._database_commands
        seconds = fault.outage_s + (LEASE_S if len(self._database_restarts) % 2 else 0.0)
        self._log_timed(f"fault {fault.number}: {fault.kind}: down for {seconds:g} s")
        self._wait_for_jobs(gateway)
        database.run_command(stop)
        try:
            self._database_restarts.append(sum(map(self._jobs.count_pending, self._layout.gateway_ids())))
            time.sleep(seconds)
            noticed = wait_until(lambda: not self._has_store(gateway), NOTICED_S)
        finally:
            database.run_command(start)
        if not noticed:
            self._violations.append(f"fault {fault.number}: gateway {gateway} reports no database failure")

    def _has_store(self, gateway: int) -> bool:
        view = self._cluster.look(gateway)
        return view is None or view.job_store is None or view.job_store.ok

    def _pause(self, fault: Fault, node: int, seconds: float) -> None:
        self._log_timed(f"fault {fault.number}: {fault.kind}: node {node} for {seconds:g} s")
        affected = [self._signal(node, signal.SIGSTOP, leader=node == self._leader())]
        time.sleep(seconds)
        self._cluster.kill(node, signal.SIGCONT)
        self._await_recovery(affected)

    def _cut(self, fault: Fault, targets: Targets) -> None:
        network = self._layout.network
        assert network is not None  # noqa: S101  (without a network the schedule has no cuts)
        nodes = self._layout.ids()
        affected, links = partition(fault.kind, targets, nodes)
        who = ", ".join(map(str, sorted(affected)))
        self._log_timed(f"fault {fault.number}: {fault.kind}: node {who} for {fault.outage_s:g} s")
        self._wait_for_jobs(*affected)
        begin = time.monotonic()
        namespaces.cut(network, links)
        time.sleep(fault.outage_s)
        namespaces.heal(network, nodes)
        self._await_recovery(
            [Outage(node, fault.kind.value, begin, begin, leader=node == targets.leader) for node in affected]
        )

    def _degrade(self, fault: Fault, targets: Targets) -> None:
        self._log_timed(f"fault {fault.number}: {fault.kind}")
        degradation = self._partial.inject(fault, targets)
        self._degradations.append(degradation)
        self._log_timed(f"fault {fault.number}: node {', '.join(map(str, degradation.nodes))} repaired")
        begin = degradation.begin
        self._await_recovery(
            [
                Outage(node, fault.kind.value, begin, begin, node == targets.leader)
                for node in degradation.nodes
            ]
        )

    def _wait_for_jobs(self, *nodes: int) -> None:
        """Wait until a gateway among the nodes has jobs without a response, and is sent more."""
        for gateway in set(nodes) & set(self._layout.gateway_ids()):
            if self._plan.jobs:
                self._jobs.wait_until_accepted(gateway, BURST_S)

    def _signal(self, node: int, number: signal.Signals, *, leader: bool) -> Outage:
        self._wait_for_jobs(node)
        begin = time.monotonic()
        self._cluster.kill(node, number)
        return Outage(node, number.name, begin, begin, leader)

    def _await_recovery(self, affected: list[Outage]) -> None:
        """Wait until the cluster has recovered, and record these faults as ended only then.

        Until then they explain broken connections and jobs that run again.
        """
        wait_until(self._is_healthy, RECOVERY_S)
        end = time.monotonic()
        self._outages.extend(msgspec.structs.replace(outage, end=end) for outage in affected)

    # --- state of the cluster ----------------------------------------------------------------------

    def _running(self, nodes: tuple[int, ...]) -> list[int]:
        return [node for node in self._cluster.pids() if node in nodes]

    def _leader(self) -> int:
        wait_until(lambda: self._leader_now() is not None, ELECTION_S)
        leader = self._leader_now()
        if leader is None:
            raise Unavailable(f"no leader within {ELECTION_S:g} s")
        return leader

    def _leader_now(self) -> int | None:
        return next(
            (view.leader for view in map(self._cluster.look, self._layout.gateway_ids()) if view), None
        )

    def _is_healthy(self) -> bool:
        """Return whether every node is ready and follows the same leader, and status shows no fault."""
        leaders = set()
        for node in self._layout.ids():
            if (view := self._cluster.look(node)) is None:
                return False
            leaders.add(view.leader)
            if not view.ready or len(leaders) > 1 or (view.job_store and not view.job_store.ok):
                return False
            if node in self._layout.gateway_ids() and view.health != Condition.HEALTHY:
                return False
        return leaders != {None}

    # --- output ------------------------------------------------------------------------------------

    def _log_timed(self, text: str) -> None:
        self._log(f"{time.monotonic() - self._begin:7.1f} s  {text}")

    def _timeline(
        self, load: Load, logs: history.History, utc_offset: float, seconds: float
    ) -> timeline.Timeline:
        begin = self._begin
        utc = self._begin + utc_offset
        names = {node: f"peer {node}" for node in range(1, self._plan.peers + 1)}
        names |= {node: f"gateway {node}" for node in self._layout.gateway_ids()}
        return timeline.Timeline(
            f"javacluster drill, seed {self._plan.seed}: {self._plan.peers} peers, "
            f"{self._plan.gateways} gateways, {len(load.done)} requests, {len(self._jobs.done)} jobs, "
            f"{len(self._marks)} faults",
            seconds,
            names,
            [
                msgspec.structs.replace(
                    term,
                    begin=max(0.0, term.begin - utc),
                    end=None if term.end is None else max(0.0, term.end - utc),
                )
                for term in logs.terms
            ],
            [msgspec.structs.replace(s, begin=s.begin - begin, end=s.end - begin) for s in self._outages],
            self._marks,
            [
                msgspec.structs.replace(
                    request,
                    attempts=tuple(
                        msgspec.structs.replace(t, begin=t.begin - begin, end=t.end - begin)
                        for t in request.attempts
                    ),
                )
                for request in load.done
            ],
        )


def summary(report: Report) -> list[str]:
    """Format the report as lines."""
    plan = report.plan
    size = f"{plan.peers} peers, {plan.gateways} gateways, {plan.clients} clients"
    title = f"drill, seed {plan.seed}: {report.seconds:.0f} s, {report.faults} faults, {size}, "
    lines = [f"{title}{plan.rate:g} requests per second", report.machine]
    if report.without_cuts:
        lines.append(f"no network partitions: {report.without_cuts}")
    if report.jobs.sent:
        lines.extend(jobs_audit.format_lines(report.jobs))
    if restarts := report.database_restarts:
        lines.append(f"database restarts   {len(restarts)}, while clients waited for {sum(restarts)} jobs")
    lines.extend(map(str, report.partial_failures))
    lines.extend(f"omitted: {kind}: {reason}" for kind, reason in report.omitted.items())
    return [*lines, *format_lines(report.account)]
