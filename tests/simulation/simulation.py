"""One run of a schedule: faults, then the healed nodes must converge, stay so, and answer every client."""

from __future__ import annotations

import time
import traceback

import msgspec

from cluster.core.consensus.handover import Priority
from cluster.core.consensus.leadership import LeadershipPhase
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from tests.simulation import link_watch
from tests.simulation.clock import MS, SECOND
from tests.simulation.cluster import Cluster
from tests.simulation.faults import Faults
from tests.simulation.runtimes import USUAL
from tests.simulation.schedule import Ask, Has, Schedule
from tests.simulation.violation import Violation, demand

CONVERGE_NS = 5 * SECOND
"""Liveness: a healed majority has one leader within this."""

QUIET_NS = 30 * SECOND
"""Liveness: it keeps that leader for this long."""

STEP_NS = 20 * MS

LEAVES_MS = 1000
"""In quiet times a client of each gateway goes away after this long, before its program is done."""

ENDLESS_MS = 100_000
"""Time that the program of such a client would take: longer than quiet times."""

CANCEL_NS = 100 * MS
"""W9: this long after the client left no worker runs its program any longer."""

CROWD_AT_NS = 10 * SECOND
"""From the beginning of quiet times until many ask for one worker's JDK: earlier jobs have ended by then."""

RARE = 99
CROWD = 6
CROWD_RUN_MS = 2500
"""Such a worker has two slots, so that these jobs take three times as long."""

LEAVING_NS = 10 * SECOND
"""Shorter quiet times have no such clients: a leader takes 5 s to cancel a run that nobody claims (W7)."""

VALIDATE_EVERY = 16
"""Events between two checks of a core's own invariants in a sweep; a replay checks after each event."""


class Report(msgspec.Struct, frozen=True):
    """The result of a run.

    Attributes:
        violation: empty when all held.
        settled_ms: from the healing until one leader was followed by all.
        trace: a checksum over every datagram, frame, write and answer, with its time, node and order.
        cpu_s: processor time that the run took.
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
        self.settled_ms = -1
        self._quiet_ns = quiet_ns

    def run(self) -> Report:
        """Run the whole schedule; an invariant that fails ends the run."""
        violation, where = "", ""
        try:
            self._chaos()
            self._converge()
            self._stay_quiet()
        except AssertionError as error:
            violation = str(error) or "an assertion without words"
            if not isinstance(error, Violation):
                violation = f"core: {violation}"
            where = traceback.format_exc()
        except Exception as error:  # a core that raises is a finding like any other
            violation, where = f"raised: {type(error).__name__}: {error}", traceback.format_exc()
        cluster = self.cluster
        return Report(
            seed=self.schedule.seed,
            violation=violation,
            events=cluster.events,
            settled_ms=self.settled_ms,
            epochs=len(cluster.checks.led),
            trace=cluster.trace,
            probes=dict(cluster.probes),
            where=where,
        )

    def _chaos(self) -> None:
        cluster = self.cluster
        stagger = cluster.chance.stream("start")
        for host in cluster.hosts.values():
            cluster.at(stagger.between(0, 100) * MS, cluster.start, host)
        self.faults.arm()
        link_watch.watch(cluster)
        for talk in self.schedule.talks:
            cluster.at(talk.at_ms * MS, cluster.dialogues.begin, talk)
        cluster.run_until(self.schedule.chaos_ms * MS)

    def _core(self) -> list[int]:
        return [node for node in self.cluster.hosts if node not in self.cluster.broken]

    def leader(self) -> tuple[int, int] | None:
        """The healed node that may act, with the epoch that it leads."""
        at = self.cluster.now
        for node in self._core():
            host = self.cluster.hosts[node]
            if host.incarnation is not None and host.incarnation.core.consensus.may_act(host.now(at)):
                return node, host.incarnation.core.consensus.leadership.epoch
        return None

    def is_settled(self) -> bool:
        """Whether there is one leader, every healed node follows it, and no peer counts as unreached."""
        leader = self.leader()
        if leader is None:
            return False
        at = self.cluster.now
        for node in self._core():
            host = self.cluster.hosts[node]
            if host.incarnation is None:
                return False
            if host.incarnation.core.consensus.get_known_leader(host.now(at)) != leader:
                return False
            if host.incarnation.core.consensus.handover.priority is Priority.UNREACHED:
                return False
        return True

    def _converge(self) -> None:
        cluster = self.cluster
        healed_at = cluster.now
        self.faults.heal()
        while not self.is_settled():
            demand(
                cluster.now - healed_at < CONVERGE_NS,
                f"liveness: no settled leader {CONVERGE_NS // SECOND} s after healing: {self.states()}",
            )
            cluster.run_until(cluster.now + STEP_NS)
        self.settled_ms = (cluster.now - healed_at) // MS

    def _stay_quiet(self) -> None:
        """Check quiet times: the leader stays, pending jobs end, and new jobs go through."""
        cluster, checks = self.cluster, self.cluster.checks
        checks.quiet = True
        checks.strict = not self.schedule.broken
        asks = [Ask(0, gateway, run_ms) for gateway in self.schedule.gateway_ids for run_ms in (5, 200)]
        visits = {self.faults.ask(ask): (ask, cluster.now) for ask in asks}
        for gateway in self.schedule.gateway_ids if self._quiet_ns >= LEAVING_NS else ():
            number = self.faults.ask(Ask(0, gateway, ENDLESS_MS, leave_ms=LEAVES_MS))
            if checks.strict:  # else the leader may change just then, and the new one cancels later (W7)
                cluster.at(cluster.now + LEAVES_MS * MS + CANCEL_NS, self._is_cancelled, number)
        if self.schedule.has and not self.schedule.old and checks.strict and self._quiet_ns >= QUIET_NS:
            cluster.at(cluster.now + CROWD_AT_NS, self._crowd_one_worker)
        elif self.schedule.talks and not self.schedule.old and checks.strict and self._quiet_ns >= QUIET_NS:
            cluster.at(cluster.now + CROWD_AT_NS, cluster.dialogues.crowd)
        end = cluster.now + self._quiet_ns
        while cluster.now < end:
            cluster.run_until(min(end, cluster.now + SECOND))
            visits = dict(self._again(number, ask, at) for number, (ask, at) in visits.items())
        demand(self.is_settled(), f"liveness: no longer settled after quiet times: {self.states()}")
        for number in visits:
            result = checks.requests[number].result
            good = isinstance(result, JobResult) and result.verdict is Verdict.OK
            demand(good, f"liveness: request {number} of quiet times ended with {result}")
        self._nothing_is_owed()

    def _again(self, number: int, ask: Ask, at: int) -> tuple[int, tuple[Ask, int]]:
        """Let a client that was refused, as old jobs fill the queue, ask again when it was told to."""
        result, now = self.cluster.checks.requests[number].result, self.cluster.now
        if not isinstance(result, Refusal) or result.reason is not RefusalReason.OVERLOADED:
            return number, (ask, at)
        late = now >= at + int(result.retry_after_s * SECOND)
        return (self.faults.ask(ask), (ask, now)) if late else (number, (ask, at))

    def _crowd_one_worker(self) -> None:
        """Let many ask for a JDK that one worker alone has, and then others for nothing special (W15)."""
        cluster, leader = self.cluster, self.leader()
        assert leader is not None, "quiet times"
        only = max(node for node in self.schedule.peer_ids if node != leader[0])
        cluster.change_host(Has(0, only, (USUAL, RARE)))
        cluster.at(cluster.now + SECOND, self._ask_in_crowd)

    def _ask_in_crowd(self) -> None:
        gateways = self.schedule.gateway_ids
        for _ in range(CROWD):
            self.faults.ask(Ask(0, gateways[0], CROWD_RUN_MS, java=RARE))
        numbers = tuple(self.faults.ask(Ask(0, gateway, 5)) for gateway in gateways)
        self.cluster.at(self.cluster.now + CROWD_RUN_MS * MS, self._nobody_is_held_up, numbers)

    def _nobody_is_held_up(self, numbers: tuple[int, ...]) -> None:
        for number in numbers:
            result = self.cluster.checks.requests[number].result
            good = isinstance(result, JobResult) and result.verdict is Verdict.OK
            demand(good, f"W15 request {number} waits for jobs that another worker must run: {result}")
        self.cluster.probes["many asked for one worker's JDK"] += 1

    def _is_cancelled(self, number: int) -> None:
        """Check that no worker runs the program of a client that left (W9)."""
        request = self.cluster.checks.requests[number]
        if not request.abandoned:
            return  # the client was refused before it left
        for node, host in self.cluster.hosts.items():
            runs = host.incarnation is not None and request.job in host.incarnation.running
            demand(not runs, f"W9 node {node} runs for request {number}, whose client left")

    def _nothing_is_owed(self) -> None:
        checks, hosts = self.cluster.checks, self.cluster.hosts
        for number, request in checks.requests.items():
            if not (request.lost or request.abandoned):
                demand(request.result is not None, f"liveness: request {number} got no answer")
        self.cluster.dialogues.check_all_ended()
        probes = self.cluster.degraded.probe_jobs
        for node in self._core():
            incarnation = hosts[node].incarnation
            assert incarnation is not None
            incarnation.core.validate()
            executor, scheduler = incarnation.core.work.executor, incarnation.core.work.scheduler
            if executor is not None:
                shot = executor.snapshot()
                running = [key for key in shot.running if key.job not in probes]
                kept = {key.job for key in executor._results.keys()} - probes  # noqa: SIM118 (it is no mapping)
                demand(not running, f"liveness: node {node} still runs {running}")
                demand(not kept, f"W5 node {node} still keeps {len(kept)} results")
            if (
                scheduler is not None
                and incarnation.core.consensus.leadership.phase is LeadershipPhase.LEADING
            ):
                view = scheduler.snapshot()
                demand(not (view.queued or view.running), f"liveness: the leader still holds {view}")

    def states(self) -> str:
        """Describe the state of each node, for a report."""
        found = []
        for node, host in self.cluster.hosts.items():
            if host.incarnation is None:
                found.append(f"{node} down")
                continue
            consensus = host.incarnation.core.consensus
            leader, epoch = consensus.get_known_leader(host.now(self.cluster.now))
            accepted = host.incarnation.core._durable_state.record.accepted
            found.append(f"{node} {consensus.state} of {leader}@{epoch} accepted {accepted}")
        return ", ".join(found)


def run(schedule: Schedule, *, validate_every: int = VALIDATE_EVERY) -> Report:
    """Run a schedule once."""
    began = time.process_time()
    report = Simulation(schedule, validate_every=validate_every).run()
    return msgspec.structs.replace(report, cpu_s=time.process_time() - began)
