"""Hosts that starve or fail programs while their node stays up, and the invariants of W16 and W17.

A starved host stretches each program, and reports a host fault if that exceeds the time limit. A damaged JDK
fails every program. A full disk fails half of them, which have jars to store, and passes probes.
"""

from __future__ import annotations

import zlib
from collections import Counter, defaultdict
from typing import TYPE_CHECKING

import msgspec

from cluster.core import events as ev
from cluster.core.jobs.leader.probes import PROBE_TENANT, SPIN_S
from cluster.wire.jobs import HostFault, Job, JobResult, Verdict, build_host_fault
from cluster.wire.jobs import Run as ProgramRun
from tests.simulation.chance import Chance
from tests.simulation.clock import MS, SECOND
from tests.simulation.host import Host, Incarnation, Run
from tests.simulation.request import STARVING
from tests.simulation.schedule import LEADER, DamagedJdk, RandomStarvation, Schedule, Starve
from tests.simulation.violation import require

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

SHARE = 0.2

WALL_LIMIT_MS = 2000
"""A program that a starved host stretches beyond this ends with a host fault."""

STARVED_SHARE = 0.05
"""The share of a CPU that a probe gets if it is starved at random."""

DECK_RARE_CARDS = 10
"""Random starvation is drawn without replacement, from decks with this many cards of the rarer kind. Two runs
of a scenario then differ by their defences, and hardly by their luck."""

SHARE_MIN = 0.01

FAILING_NS = 61 * SECOND
"""W16: retries may be throttled only if each worker, the leader too, has failed a job within a minute."""

LATE_S = 3.0
"""W16: this close to its deadline a job need not run again."""

STARVED = build_host_fault(HostFault.STARVED, "the worker was starved")
DAMAGED = build_host_fault(HostFault.DAMAGED, "the JDK is damaged")
DISK_FULL = JobResult(Verdict.INTERNAL_ERROR, "this worker can't store the jars")


def mix(chance: Chance, schedule: Schedule, *, share: float = SHARE) -> Schedule:
    """Degrade some hosts for a while, and let the leader take jobs; random draws are separate."""
    draw = chance.stream("degraded hosts")
    if not draw.flip(share):
        return schedule
    nodes = (LEADER, *schedule.peer_ids, *schedule.worker_ids)
    faults: list[Starve | DamagedJdk] = []
    for _ in range(draw.between(1, 3)):
        at_ms = draw.between(0, schedule.chaos_ms // 2)
        for_ms = draw.between(500, schedule.chaos_ms - at_ms)
        if draw.flip(0.5):
            faults.append(Starve(at_ms, for_ms, draw.pick(nodes), draw.pick((5, 40))))
        else:
            faults.append(DamagedJdk(at_ms, for_ms, draw.pick(nodes)))
    knobs = msgspec.structs.replace(schedule.knobs, leader_slots=draw.between(0, 2))
    return msgspec.structs.replace(schedule, knobs=knobs, faults=(*schedule.faults, *faults))


class DegradedHosts:
    """Decides how programs end on degraded hosts, and checks what the leader makes of it.

    Attributes:
        probe_jobs: the ids of all probes that have started.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._faults: dict[int, Starve | DamagedJdk] = {}
        self._ever_degraded: set[int] = set()
        self._failures: defaultdict[str, Counter[int]] = defaultdict(Counter)
        self._failing_until: dict[int, int] = {}
        self._starvation_decks: list[tuple[RandomStarvation, list[bool]]] = []
        self._starvation_draws = cluster.chance.stream("random starvation")
        self._start_positions: dict[str, int] = {}
        self.probe_jobs: set[str] = set()

    def degrade(self, host: Host, fault: Starve | DamagedJdk) -> None:
        """Begin a fault, in place of an earlier one of this host."""
        self._faults[host.id] = fault
        self._ever_degraded.add(host.id)
        self._cluster.call_at(self._cluster.now + fault.for_ms * MS, self._repair, host, fault)

    def _repair(self, host: Host, fault: Starve | DamagedJdk) -> None:
        if self._faults.get(host.id) is fault:
            del self._faults[host.id]

    def starve_at_random(self, fault: RandomStarvation) -> None:
        """Begin to starve runs on all hosts."""
        self._starvation_decks.append((fault, []))

    def _draw_starvation(self) -> bool:
        now_ms = self._cluster.now // MS
        draws = [
            self._draw_card(fault, deck)
            for fault, deck in self._starvation_decks
            if now_ms < fault.at_ms + fault.for_ms
        ]
        return any(draws)

    def _draw_card(self, fault: RandomStarvation, deck: list[bool]) -> bool:
        if not deck:
            size = round(DECK_RARE_CARDS / max(min(fault.share, 1 - fault.share), SHARE_MIN))
            deck.extend(card < fault.share * size for card in range(size))
        return deck.pop(self._starvation_draws.between(0, len(deck) - 1))

    def heal(self) -> None:
        """End all faults."""
        self._faults.clear()
        self._starvation_decks.clear()

    # --- programs ---------------------------------------------------------------------------------------

    def start_probe(self, host: Host, incarnation: Incarnation, job: Job) -> bool:
        """Run the job if it is a probe; return whether it is one."""
        if job.tenant != PROBE_TENANT:
            return False
        self.probe_jobs.add(job.id)
        self._cluster.probes["worker probed"] += 1
        fault = self._faults.get(host.id)
        share = 1 / fault.factor if isinstance(fault, Starve) else 1.0
        if self._draw_starvation():
            share = STARVED_SHARE
            self._ever_degraded.add(host.id)
        outcome = JobResult(Verdict.OK, runs=(ProgramRun(Verdict.OK, wall_s=SPIN_S, cpu_s=SPIN_S * share),))
        outcome = DAMAGED if isinstance(fault, DamagedJdk) else outcome
        incarnation.running[job.id] = run = Run("probe")
        moment = self._cluster.now + int(SPIN_S * SECOND)
        self._cluster.call_at(moment, self._end, host, incarnation, job.id, run, outcome)
        return True

    def stretch(self, host: Host, job: Job) -> int:
        """Return how many milliseconds a program takes on this host."""
        return self._assign_length_ms(job) * self.get_slowdown(host)

    def get_slowdown(self, host: Host) -> int:
        """Return how many times longer programs take on this host."""
        fault = self._faults.get(host.id)
        return fault.factor if isinstance(fault, Starve) else 1

    def _assign_length_ms(self, job: Job) -> int:
        """Return how long a program takes on a healthy host."""
        if not self._cluster.schedule.lengths_by_start:
            return int(job.program.sources[0].text.split()[1])
        return self._cluster.schedule.requests[self._assign_position(job)].run_ms

    def _assign_position(self, job: Job) -> int:
        return self._start_positions.setdefault(job.id, len(self._start_positions))

    def _is_wasteful(self, job: Job) -> bool:
        """Whether a program starves on each host."""
        schedule = self._cluster.schedule
        words = job.program.sources[0].text.split()
        if not schedule.waste_by_start or job.id in self.probe_jobs:
            return words[0] == STARVING
        if not schedule.requests[self._assign_position(job)].starves:
            return False
        # After refusals the positions lag behind the requests, but the trouble must end on time.
        request_number = int(words[2])
        return any(request.starves for request in schedule.requests[request_number - 1 :])

    def on_run_started(self, host: Host, incarnation: Incarnation, job: Job) -> None:
        """Fail a run that has just started if its host is degraded, unless it ends before the time limit."""
        fault = self._faults.get(host.id)
        if isinstance(fault, Starve):
            delay_ms = WALL_LIMIT_MS
            outcome = STARVED
        elif isinstance(fault, DamagedJdk):
            delay_ms = 1
            outcome = DAMAGED
        elif host.disk.fault == "full" and zlib.crc32(job.id.encode()) % 2:
            delay_ms = 1
            outcome = DISK_FULL
            self._ever_degraded.add(host.id)
        elif not job.interactive and (self._is_wasteful(job) or self._draw_starvation()):
            delay_ms = self._assign_length_ms(job) - 1
            outcome = STARVED
        else:
            return
        moment = self._cluster.now + delay_ms * MS
        self._cluster.call_at(
            moment, self._end, host, incarnation, job.id, incarnation.running[job.id], outcome
        )

    def _end(self, host: Host, incarnation: Incarnation, job: str, run: Run, outcome: JobResult) -> None:
        if incarnation.is_over() or incarnation.running.get(job) is not run:
            return
        del incarnation.running[job]
        if job not in self.probe_jobs:
            self._failures[job][host.id] += 1
            self._failing_until[host.id] = self._cluster.now + FAILING_NS
            self._cluster.probes["a degraded host failed a job"] += 1
        self._cluster.deliver(host, incarnation, ev.RunFinished(job, outcome))

    # --- invariants -------------------------------------------------------------------------------------

    def check_delivery(self, leader: Host, incarnation: Incarnation, job: str, outcome: JobResult) -> None:
        """Check that a leader delivers a failure only if it could not run the job itself either (I17)."""
        if outcome.verdict is not Verdict.INTERNAL_ERROR or outcome.missing:
            return
        failures = self._failures[job]
        require(outcome.worker in failures, f"I17 job {job} has not failed on node {outcome.worker}")
        scheduler = incarnation.core.work.scheduler
        executor = incarnation.core.work.executor
        assert executor is not None
        if scheduler is None or job not in scheduler._job_table.jobs:
            return
        request = scheduler._job_table.jobs[job].request
        assert request is not None
        is_late = request.deadline - leader.now(self._cluster.now) < LATE_S
        can_run = executor._capabilities.issuperset(request.job.needs) and not executor.snapshot().draining
        is_exhausted = failures.total() > self._cluster.work.retries_max or leader.id in failures
        has_failed_of_late = self._cluster.now < self._failing_until.get(leader.id, 0)
        require(
            is_late or is_exhausted or has_failed_of_late or not can_run,
            f"I17 node {leader.id} delivers the failure of job {job} after {dict(failures)}",
        )

    def check_ejections(self, incarnation: Incarnation) -> None:
        """Check that no worker is ejected whose host was never degraded, and nothing else delayed (I18)."""
        scheduler = incarnation.core.work.scheduler
        for ejection in () if scheduler is None else scheduler.ejections:
            self._cluster.probes["worker ejected"] += 1
            excused = ejection.node in self._ever_degraded or self._cluster.checks.has_had_fault()
            require(excused, f"I18 worker {ejection.node} is healthy, and ejected: {ejection.detail}")
