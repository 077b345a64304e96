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
from cluster.tools.drill import history, hosts, jobs_audit, timeline
from cluster.tools.drill.audit import Audit, Outage, audit_requests, format_lines
from cluster.tools.drill.jobs import BURST, RESULT_TIMEOUT_S, JobLoad
from cluster.tools.drill.jobs_audit import JobsAudit
from cluster.tools.drill.load import PATIENCE_S, Load
from cluster.tools.drill.partial import JDK_NODE, PartialFailures, list_impossible
from cluster.tools.drill.partial_audit import Degradation, PartialResult, audit_degradation
from cluster.tools.drill.schedule import (
    FOLLOWER,
    GATEWAY,
    LEADER,
    PARTIAL,
    SELECTIONS,
    Fault,
    Kind,
    faults,
    select_links,
)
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


class Plan(msgspec.Struct, frozen=True):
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
        self._hit: list[Outage] = []
        """The outages from which the cluster has not recovered yet."""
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
            self._log(f"starting {self._plan.gateways} gateways and {self._plan.peers} peers")
            self._cluster.make(self._layout)
            stack.enter_context(self._partial.prepare(self._kinds))
            stack.callback(self._cluster.down)
            self._cluster.start()
            self._cluster.wait_until_serving(READY_S)
            wait_until(self._is_healthy, RECOVERY_S)
            return self._run_under_load()

    def _run_under_load(self) -> tuple[Report, str]:
        plan = self._plan
        addresses = {node: self._layout.http_url(node) for node in self._layout.gateway_ids()}
        load = Load(addresses, plan.clients, plan.rate, plan.seed)
        self._jobs = jobs = JobLoad(addresses, plan.jobs, plan.seed, shared=bool(plan.jobs_store))
        utc_offset = time.time() - time.monotonic()
        before = jobs.stored() if plan.jobs else 0
        self._begin = time.monotonic()
        load.start()
        jobs.clients.start()
        self._inject_faults(self._begin + 60 * plan.minutes)
        self._log_timed("the load stops; waiting for pending responses")
        if not all([load.stop(PATIENCE_S), jobs.clients.stop(RESULT_TIMEOUT_S + PATIENCE_S)]):
            self._violations.append("a client still waits for its response")
        jobs.verify_results()
        stored = None
        with self._record_errors("the end"):
            stored = jobs.stored() - before if plan.jobs else None
        seconds = time.monotonic() - self._begin
        self._cluster.down()
        logs = history.read(map(self._cluster.node_directory, self._layout.ids()), utc_offset=utc_offset)
        owners = jobs_audit.owners(jobs.done, self._layout.gateway_ids(), shared=bool(plan.jobs_store))
        account = audit_requests(load.done, self._outages, logs, owners)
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
            len(self._marks),
            msgspec.structs.replace(account, violations=violations),
            self._without_cuts,
            kept,
            tuple(self._database_restarts),
            degraded,
            self._list_omitted(),
        )
        title = (
            f"javacluster drill, seed {plan.seed}: {plan.peers} peers, {plan.gateways} gateways, "
            f"{len(load.done)} requests, {len(jobs.done)} jobs, {len(self._marks)} faults"
        )
        names = {node: f"peer {node}" for node in self._layout.peer_ids()}
        names |= {node: f"gateway {node}" for node in addresses}
        events = (logs.terms, self._outages, self._marks, load.done)
        return report, timeline.draw(timeline.Timeline(title, self._begin, seconds, names, *events))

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

    def _inject_faults(self, until: float) -> None:
        """Cause one fault after another until the time is over."""
        plan = self._plan
        for fault in faults(
            plan.seed,
            peers=plan.peers,
            gateways=plan.gateways,
            cuts=not self._without_cuts,
            shared=bool(plan.jobs_store),
            database=self._database_commands is not None,
            kinds=self._kinds,
        ):
            time.sleep(max(0.0, min(fault.pause_s, until - time.monotonic())))
            if (begin := time.monotonic()) >= until:
                break
            with self._record_errors(f"fault {fault.number}, {fault.kind}"):
                self._inject(fault)
            if not self._await_recovery():
                self._violations.append(
                    f"not healthy {RECOVERY_S:g} s after fault {fault.number}, {fault.kind}"
                )
            self._marks.append(timeline.Mark(fault.number, fault.kind, begin, time.monotonic()))

    def _inject(self, fault: Fault) -> None:
        kind = fault.kind
        leader = self._leader()
        followers = [node for node in self._layout.peer_ids() if node != leader]
        gateways = self._layout.gateway_ids()
        gateway = gateways[int(fault.pick * len(gateways))]
        targets = {LEADER: leader, FOLLOWER: followers[int(fault.pick * len(followers))], GATEWAY: gateway}
        nodes = (JDK_NODE,) if kind.family == "jdk" else tuple(targets[role] for role in kind.roles)
        if kind is Kind.RESTART_DATABASE:
            self._restart_database(fault, gateway)
        elif kind is Kind.ROLL:
            for node in (*followers, leader, *gateways):
                self._await_recovery()
                self._signal(fault, node)
                self._restart(fault)
        elif kind in PARTIAL:
            self._log_fault(fault, *nodes)
            degradation = self._partial.inject(fault, nodes, leader)
            self._degradations.append(degradation)
            self._record_hit(kind, nodes, degradation.begin, leader)
        elif kind.family == "cut":
            self._log_fault(fault, *nodes)
            self._wait_for_jobs(*nodes)
            self._record_hit(kind, nodes, time.monotonic(), leader)
            with hosts.cut_links(self._cluster, select_links(kind, nodes, self._layout.ids())):
                time.sleep(fault.outage_s)
        elif kind.family == "SIGSTOP":
            self._signal(fault, *nodes)
            has_lease = kind is Kind.PAUSE_GATEWAY and self._plan.jobs_store
            time.sleep(fault.outage_s + (LEASE_S if has_lease else 0.0))
            self._cluster.kill(nodes[0], signal.SIGCONT)
        else:
            self._signal(fault, *dict.fromkeys(nodes))
            if kind is Kind.LOSE_GATEWAY:
                self._lose_disk(gateway)
            elif kind is Kind.KILL_TWO_LEADERS and self._await_successor(leader):
                self._signal(fault, self._leader())
            self._restart(fault)

    def _signal(self, fault: Fault, *nodes: int) -> None:
        self._log_fault(fault, *nodes)
        leader = self._leader()
        for node in nodes:
            self._wait_for_jobs(node)
            self._record_hit(fault.kind.family, [node], time.monotonic(), leader)
            self._cluster.kill(node, signal.Signals[fault.kind.family])

    def _restart(self, fault: Fault) -> None:
        """Wait until the nodes that got a signal have ended and the outage is over, and start them again."""
        nodes = tuple(outage.node for outage in self._hit)
        if not wait_until(lambda: not self._running(nodes), EXIT_S):
            self._violations.append(f"node {nodes} did not end within {EXIT_S:g} s of {fault.kind}")
            for node in self._running(nodes):
                self._cluster.kill(node, signal.SIGKILL)
        if fault.kind is not Kind.ROLL:
            time.sleep(fault.outage_s)
        self._cluster.start(*nodes)

    def _lose_disk(self, gateway: int) -> None:
        """Give a killed gateway a new host, and wait until others have answered for all its jobs."""
        hosts.replace_host(self._cluster, gateway)
        if not wait_until(lambda: not self._jobs.count_pending(gateway), TAKEN_OVER_S):
            left = self._jobs.count_pending(gateway)
            self._violations.append(f"nobody answered for {left} jobs of gateway {gateway}, which was lost")

    def _restart_database(self, fault: Fault, gateway: int) -> None:
        """Stop the database, every second time beyond the leases; no rerun is excused by that."""
        assert self._database_commands is not None  # noqa: S101  (else the schedule has no such fault)
        stop, start = self._database_commands
        seconds = fault.outage_s + (LEASE_S if len(self._database_restarts) % 2 else 0.0)
        self._log_timed(f"fault {fault.number}: {fault.kind}: down for {seconds:g} s")
        self._wait_for_jobs(gateway)
        hosts.run_database_command(stop)
        try:
            self._database_restarts.append(sum(map(self._jobs.count_pending, self._layout.gateway_ids())))
            time.sleep(seconds)
            noticed = wait_until(lambda: not self._has_store(gateway), NOTICED_S)
        finally:
            hosts.run_database_command(start)
        if not noticed:
            self._violations.append(f"fault {fault.number}: gateway {gateway} reports no database failure")

    def _has_store(self, gateway: int) -> bool:
        view = self._cluster.look(gateway)
        return view is None or view.job_store is None or view.job_store.ok

    def _wait_for_jobs(self, *nodes: int) -> None:
        """Wait until a gateway among the nodes has jobs without a response, and is sent more."""
        for gateway in set(nodes) & set(self._layout.gateway_ids()):
            if self._plan.jobs:
                self._jobs.wait_until_accepted(gateway, BURST_S)

    def _record_hit(self, cause: str, nodes: Sequence[int], begin: float, leader: int) -> None:
        self._hit += [Outage(node, cause, begin, begin, node == leader) for node in nodes]

    def _await_recovery(self) -> bool:
        """Return whether the cluster recovers in time, and record the outages as ended only then.

        Until then they explain broken connections and jobs that run again.
        """
        is_healthy = wait_until(self._is_healthy, RECOVERY_S)
        self._outages += [msgspec.structs.replace(outage, end=time.monotonic()) for outage in self._hit]
        self._hit.clear()
        return is_healthy

    # --- state of the cluster ----------------------------------------------------------------------

    def _running(self, nodes: tuple[int, ...]) -> list[int]:
        return [node for node in self._cluster.pids() if node in nodes]

    def _leader(self) -> int:
        self._await_successor(None)
        if (leader := self._leader_now()) is None:
            raise Unavailable(f"no leader within {ELECTION_S:g} s")
        return leader

    def _await_successor(self, leader: int | None) -> bool:
        return wait_until(lambda: self._leader_now() not in {None, leader}, ELECTION_S)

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

    def _log_fault(self, fault: Fault, *nodes: int) -> None:
        self._log_timed(f"fault {fault.number}: {fault.kind}: node {', '.join(map(str, nodes))}")


def summary(report: Report) -> list[str]:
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
