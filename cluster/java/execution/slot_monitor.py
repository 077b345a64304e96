"""Samples a worker's jobs with one timer, for the core's decisions on slots (T1, T6, T10, T11)."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.core.events import QuantumEnded, RunDelayed, RunsOversized, YieldOffered
from cluster.java.execution.job_run import JobRun
from cluster.java.vm.flags import resident_limit
from cluster.java.vm.one_shot import WATCH_S
from cluster.limits import MIB, Limits
from cluster.timer import Timer

SlotEvent = QuantumEnded | RunDelayed | RunsOversized | YieldOffered

JVM_THREADS = 46
"""Threads of a slot beyond `limits.processes`."""

YIELDED_BYTES_PER_SLOT = 64 * MIB
"""For the programs, files and results of the jobs that have yielded. No slot's memory covers them."""


class SlotMonitor:
    """The jobs that run on one worker.

    Args:
        slots: the ordinary slots. Further jobs at once are express runs.
        limits: the default limits, for which each slot has memory.
        quantum_s: the running time from which a job is long; 0 if none ever is.
        report: takes the events for the core.
    """

    def __init__(
        self,
        clock: IReactorTime,
        slots: int,
        limits: Limits,
        quantum_s: float,
        report: Callable[[SlotEvent], None],
    ) -> None:
        self._clock = clock
        self._slots = slots
        self._limits = limits
        self._quantum_s = quantum_s
        self._report = report
        self._jobs: dict[str, JobRun] = {}
        self._long: set[str] = set()
        self._turns: dict[str, Deferred[None]] = {}
        self._yielded_bytes = 0
        self._timer = Timer(clock)

    def add(self, job: str, work: JobRun) -> None:
        """Give a job that has got a slot a new quantum."""
        if not self._quantum_s:
            return
        self._jobs[job] = work
        work.meter.running_s = 0.0
        if len(self._jobs) > self._slots:
            for neighbour in self._jobs.values():
                neighbour.budget.is_crowded = True
        if not self._timer.is_set:
            self._timer.set(WATCH_S, self._sample)

    def remove(self, job: str) -> None:
        """Forget a job that has ended, or released its slot."""
        self._jobs.pop(job, None)
        self._long.discard(job)
        if not self._jobs:
            self._timer.cancel()

    async def yield_slot(self, job: str, size: int) -> None:
        """Offer a job's slot to other jobs, and wait for `resume`, if there is room for its `size` bytes."""
        work = self._jobs.get(job)
        if work is None or self._yielded_bytes + size > self._slots * YIELDED_BYTES_PER_SLOT:
            return
        self.remove(job)
        turn: Deferred[None] = Deferred()
        self._turns[job] = turn
        self._yielded_bytes += size
        self._report(YieldOffered(job))
        await turn
        self._yielded_bytes -= size
        if not work.cancelled:
            self.add(job, work)

    def resume(self, job: str) -> None:
        """Continue a job that has yielded, because it has a slot again or is cancelled."""
        if (turn := self._turns.pop(job, None)) is not None:
            turn.callback(None)

    def _sample(self) -> None:
        self._timer.set(WATCH_S, self._sample)
        for job, work in tuple(self._jobs.items()):
            if job in self._long or self._jobs.get(job) is not work:
                continue
            # A late timer adds nothing: the programs may have stood still with the node.
            work.meter.sample(WATCH_S)
            if work.meter.running_s >= self._quantum_s:
                self._long.add(job)
                self._report(QuantumEnded(job))
        if len(self._jobs) > self._slots:
            self._check_footprints()

    def _check_footprints(self) -> None:
        """Compare all jobs' use with what the largest of them might use in the ordinary slots."""
        memory = {}
        threads = {}
        allowed_memory = []
        allowed_threads = []
        for job, work in self._jobs.items():
            footprints = work.meter.measure_footprints()
            jvms = max(len(footprints), 1)
            memory[job] = sum(footprint.memory_bytes for footprint in footprints)
            threads[job] = sum(footprint.threads for footprint in footprints)
            allowed_memory.append(jvms * max(_sum_memory(work.limits), _sum_memory(self._limits)))
            allowed_threads.append(jvms * (max(work.limits.processes, self._limits.processes) + JVM_THREADS))
        for used, allowed in ((memory, allowed_memory), (threads, allowed_threads)):
            largest = sorted(allowed, reverse=True)[: self._slots]
            if sum(used.values()) > sum(largest):
                self._report(RunsOversized(tuple(sorted(used, key=used.__getitem__, reverse=True))))
                return


def _sum_memory(limits: Limits) -> int:
    return resident_limit(limits) + limits.tmp_bytes
