"""One run of a schedule: faults, then the healed nodes must converge, stay so, and answer every client."""

from __future__ import annotations

import time
import traceback

import msgspec

from cluster.core.consensus.handover import Priority
from cluster.core.consensus.leadership import LeadershipPhase
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from tests.simulation import link_watch, progress_watch
from tests.simulation.clock import MS, SECOND
from tests.simulation.cluster import Cluster
from tests.simulation.faults import Faults
from tests.simulation.releases import require_level_for_new_field
from tests.simulation.runtimes import USUAL
from tests.simulation.schedule import RuntimeChange, Schedule, ScheduledRequest
from tests.simulation.violation import Violation, require
from tests.simulation.voter_operator import VoterOperator

CONVERGE_NS = 5 * SECOND
"""Liveness: a healed majority has one leader within this."""

QUIET_NS = 30 * SECOND
"""Liveness: it keeps that leader for this long."""

VOTER_CHANGE_NS = 20 * SECOND
"""Liveness: a change of voters ends within this. A new peer alone needs 10 s for its vote (N5)."""

STEP_NS = 20 * MS

DISCONNECT_MS = 1000
"""In the quiet phase a client of each gateway goes away after this long, before its program is done."""

ENDLESS_MS = 100_000
"""Time that the program of such a client would take: longer than the quiet phase."""

CANCEL_NS = 100 * MS
"""W9: this long after the client left no worker runs its program any longer."""

CONTENTION_AT_NS = 10 * SECOND
"""From the start of the quiet phase until many jobs ask for one worker's JDK: earlier ones have ended."""

RARE = 99
CONTENDING_JOBS = 6
CONTENTION_RUN_MS = 2500
"""Such a worker has two slots, so that these jobs take three times as long."""

DISCONNECT_PHASE_MIN_NS = 10 * SECOND
"""A shorter quiet phase has no such clients: a leader takes 5 s to cancel a run that nobody claims (W7)."""

VALIDATE_EVERY = 16
"""Events between two checks of a core's own invariants in a sweep; a replay checks after each event."""


class SimulationReport(msgspec.Struct, frozen=True):
    """The result of a run.

    Attributes:
        violation: empty when all held.
        settled_ms: from the healing until one leader was followed by all.
        trace: a checksum over every datagram, frame, write and response, with its time, node and order.
        cpu_s: CPU time that the run took.
    """

    seed: int
    violation: str
    events: int
    settled_ms: int
    epochs: int
    trace: int
    probes: dict[str, int]
    where: str = ""
    cpu_s: float = 0.0


class Simulation:
    """A cluster and everything that happens to it."""

    def __init__(self, schedule: Schedule, *, validate_every: int = 1, quiet_ns: int = QUIET_NS) -> None:
        self.schedule = schedule
        self.cluster = Cluster(schedule, validate_every=validate_every)
        self.faults = Faults(self.cluster)
        self._operator = VoterOperator(self.cluster)
        self.settled_ms = -1
        self._quiet_ns = quiet_ns

    def run(self) -> SimulationReport:
        """Run the whole schedule; an invariant that fails ends the run."""
        violation = ""
        where = ""
        try:
            with require_level_for_new_field():
                self._run_faults()
                self._converge()
                self._finish_voter_change()
                self._run_quiet_phase()
        except AssertionError as error:
            violation = str(error) or "an assertion without words"
            if not isinstance(error, Violation):
                violation = f"core: {violation}"
            where = traceback.format_exc()
        except Exception as error:  # a core that raises is a finding like any other
            violation = f"raised: {type(error).__name__}: {error}"
            where = traceback.format_exc()
        cluster = self.cluster
        return SimulationReport(
            seed=self.schedule.seed,
            violation=violation,
            events=cluster.events,
            settled_ms=self.settled_ms,
            epochs=len(cluster.checks.leader_by_epoch),
            trace=cluster.trace,
            probes=dict(cluster.probes),
            where=where,
        )

    def _run_faults(self) -> None:
        cluster = self.cluster
        stagger = cluster.chance.stream("start")
        for host in cluster.hosts.values():
            cluster.call_at(stagger.between(0, 100) * MS, cluster.start, host)
        self.faults.schedule_all()
        link_watch.watch(cluster)
        progress_watch.watch(cluster)
        self._operator.start()
        for talk in self.schedule.dialogues:
            cluster.call_at(talk.at_ms * MS, cluster.dialogues.begin, talk)
        cluster.run_until(self.schedule.chaos_ms * MS)

    def _list_healed_nodes(self) -> list[int]:
        return [node for node in self.cluster.hosts if node not in self.cluster.broken]

    def find_leader(self) -> tuple[int, int] | None:
        """The healed node that may act, with the epoch that it leads."""
        at = self.cluster.now
        for node in self._list_healed_nodes():
            host = self.cluster.hosts[node]
            if host.incarnation is not None and host.incarnation.core.consensus.may_act(host.now(at)):
                return node, host.incarnation.core.consensus.leadership.epoch
        return None

    def is_settled(self) -> bool:
        """Whether there is one leader, every healed node follows it, and no handover is to be expected."""
        leader = self.find_leader()
        if leader is None:
            return False
        at = self.cluster.now
        for node in self._list_healed_nodes():
            host = self.cluster.hosts[node]
            if host.incarnation is None:
                return False
            if host.incarnation.core.consensus.get_known_leader(host.now(at)) != leader:
                return False
            if host.incarnation.core.consensus.handover.priority is Priority.UNREACHED:
                return False
            if host.may_act(at) and host.incarnation.core.consensus.handover.has_bad_link:
                return False
        return True

    def _converge(self) -> None:
        cluster = self.cluster
        healed_at = cluster.now
        self.faults.heal()
        while not self.is_settled():
            require(
                cluster.now - healed_at < CONVERGE_NS,
                f"liveness: no settled leader {CONVERGE_NS // SECOND} s after healing: "
                + self.describe_states(),
            )
            cluster.run_until(cluster.now + STEP_NS)
        self.settled_ms = (cluster.now - healed_at) // MS

    def _finish_voter_change(self) -> None:
        """Check that the last change of voters ends now that the faults have, and all nodes use its list."""
        if not self.schedule.voter_changes:
            return
        cluster = self.cluster
        began_at = cluster.now
        while not (self._operator.is_done() and self.is_settled()):
            require(
                cluster.now - began_at < VOTER_CHANGE_NS,
                f"liveness: the change of voters does not end: {self._operator.last_step}; "
                + self.describe_states(),
            )
            self._operator.request_step()
            cluster.run_until(cluster.now + STEP_NS)

    def _run_quiet_phase(self) -> None:
        """Check the quiet phase: the leader stays, pending jobs end, and new jobs go through."""
        cluster = self.cluster
        checks = self.cluster.checks
        checks.quiet = True
        checks.strict = not self.schedule.broken
        requests = [
            ScheduledRequest(0, gateway, run_ms)
            for gateway in self.schedule.gateway_ids
            for run_ms in (5, 200)
        ]
        pending = {self.faults.submit(request): (request, cluster.now) for request in requests}
        for gateway in self.schedule.gateway_ids if self._quiet_ns >= DISCONNECT_PHASE_MIN_NS else ():
            number = self.faults.submit(ScheduledRequest(0, gateway, ENDLESS_MS, disconnect_ms=DISCONNECT_MS))
            if checks.strict:  # else the leader may change just then, and the new one cancels later (W7)
                cluster.call_at(cluster.now + DISCONNECT_MS * MS + CANCEL_NS, self._check_cancelled, number)
        if (
            self.schedule.runtimes
            and not self.schedule.old_nodes
            and checks.strict
            and self._quiet_ns >= QUIET_NS
        ):
            cluster.call_at(cluster.now + CONTENTION_AT_NS, self._overload_one_worker)
        elif self.schedule.dialogues and checks.strict and self._quiet_ns >= QUIET_NS:
            cluster.call_at(cluster.now + CONTENTION_AT_NS, cluster.dialogues.start_more_than_slots)
        end = cluster.now + self._quiet_ns
        while cluster.now < end:
            cluster.run_until(min(end, cluster.now + SECOND))
            pending = dict(
                self._retry_if_due(number, request, at) for number, (request, at) in pending.items()
            )
        require(self.is_settled(), f"liveness: no longer settled after quiet times: {self.describe_states()}")
        for number in pending:
            result = checks.requests[number].result
            is_ok = isinstance(result, JobResult) and result.verdict is Verdict.OK
            require(is_ok, f"liveness: request {number} of quiet times ended with {result}")
        self._check_no_work_left()

    def _retry_if_due(
        self, number: int, request: ScheduledRequest, at: int
    ) -> tuple[int, tuple[ScheduledRequest, int]]:
        """Let a client that was refused, as old jobs fill the queue, ask again when it was told to."""
        result = self.cluster.checks.requests[number].result
        now = self.cluster.now
        if not isinstance(result, Refusal) or result.reason is not RefusalReason.OVERLOADED:
            return number, (request, at)
        late = now >= at + int(result.retry_after_s * SECOND)
        return (self.faults.submit(request), (request, now)) if late else (number, (request, at))

    def _overload_one_worker(self) -> None:
        """Let many ask for a JDK that one worker alone has, and then others for nothing special (W15)."""
        cluster = self.cluster
        leader = self.find_leader()
        assert leader is not None, "quiet times"
        rare_worker = max(node for node in self.schedule.peer_ids if node != leader[0])
        cluster.change_host(RuntimeChange(0, rare_worker, (USUAL, RARE)))
        cluster.call_at(cluster.now + SECOND, self._submit_competing_requests)

    def _submit_competing_requests(self) -> None:
        gateways = self.schedule.gateway_ids
        for _ in range(CONTENDING_JOBS):
            self.faults.submit(ScheduledRequest(0, gateways[0], CONTENTION_RUN_MS, java=RARE))
        numbers = tuple(self.faults.submit(ScheduledRequest(0, gateway, 5)) for gateway in gateways)
        self.cluster.call_at(self.cluster.now + CONTENTION_RUN_MS * MS, self._check_not_blocked, numbers)

    def _check_not_blocked(self, numbers: tuple[int, ...]) -> None:
        for number in numbers:
            result = self.cluster.checks.requests[number].result
            is_ok = isinstance(result, JobResult) and result.verdict is Verdict.OK
            require(is_ok, f"W15 request {number} waits for jobs that another worker must run: {result}")
        self.cluster.probes["many asked for one worker's JDK"] += 1

    def _check_cancelled(self, number: int) -> None:
        """Check that no worker runs the program of a client that left (W9)."""
        request = self.cluster.checks.requests[number]
        if not request.abandoned:
            return  # the client was refused before it left
        for node, host in self.cluster.hosts.items():
            runs = host.incarnation is not None and request.job in host.incarnation.running
            require(not runs, f"W9 node {node} runs for request {number}, whose client left")

    def _check_no_work_left(self) -> None:
        checks = self.cluster.checks
        hosts = self.cluster.hosts
        for number, request in checks.requests.items():
            if not (request.lost or request.abandoned):
                require(request.result is not None, f"liveness: request {number} got no answer")
        self.cluster.dialogues.check_all_ended()
        probes = self.cluster.degraded.probe_jobs
        for node in self._list_healed_nodes():
            incarnation = hosts[node].incarnation
            assert incarnation is not None
            incarnation.core.validate()
            executor = incarnation.core.work.executor
            scheduler = incarnation.core.work.scheduler
            if executor is not None:
                snapshot = executor.snapshot()
                running = [key for key in snapshot.running if key.job not in probes]
                kept = {key.job for key in executor._results.keys()} - probes  # noqa: SIM118 (it is no mapping)
                require(not running, f"liveness: node {node} still runs {running}")
                require(not kept, f"W5 node {node} still keeps {len(kept)} results")
            if (
                scheduler is not None
                and incarnation.core.consensus.leadership.phase is LeadershipPhase.LEADING
            ):
                view = scheduler.snapshot()
                require(not (view.queued or view.running), f"liveness: the leader still holds {view}")

    def describe_states(self) -> str:
        """Describe the state of each node, for a report."""
        descriptions = []
        for node, host in self.cluster.hosts.items():
            if host.incarnation is None:
                descriptions.append(f"{node} down")
                continue
            consensus = host.incarnation.core.consensus
            leader, epoch = consensus.get_known_leader(host.now(self.cluster.now))
            accepted = host.incarnation.core._durable_state.record.accepted
            descriptions.append(f"{node} {consensus.state} of {leader}@{epoch} accepted {accepted}")
        return ", ".join(descriptions)


def run(schedule: Schedule, *, validate_every: int = VALIDATE_EVERY) -> SimulationReport:
    """Run a schedule once."""
    began = time.process_time()
    report = Simulation(schedule, validate_every=validate_every).run()
    return msgspec.structs.replace(report, cpu_s=time.process_time() - began)
