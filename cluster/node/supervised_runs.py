"""Runs a worker's jobs, and repeats those that a passing event of the host may have failed."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable

import attrs

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cluster.node.host_pauses import HostPauses
from cluster.node.pause_review import (
    DEADLINE_MARGIN_S,
    PauseDecision,
    RunTimes,
    build_pause_fault,
    review_pauses,
)
from cluster.node.self_checks import JdkChanged
from cluster.wire.jobs import HostFault, Job, JobResult, Verdict, build_host_fault

REMEMBERED_MAX = 1000
"""Jobs whose repeat is remembered, as one that was handed back may return."""


@attrs.define
class _SupervisedJob:
    job: Job
    deadline: float
    is_stopped: bool = False


class SupervisedRuns:
    """The jobs of one worker, from their first run to the result that the core gets.

    Args:
        clock: for the deadlines.
        run: runs a job once, within these seconds; see `JavaRunner.run`. It may fail with JdkChanged.
        pauses: measures the host's pauses.
    """

    _log = Logger()

    def __init__(
        self, clock: IReactorTime, run: Callable[[Job, float], Deferred[JobResult | None]], pauses: HostPauses
    ) -> None:
        self._clock = clock
        self._run = run
        self._pauses = pauses
        self._jobs: dict[str, _SupervisedJob] = {}
        self._repeated: deque[str] = deque(maxlen=REMEMBERED_MAX)

    async def run(self, job: Job, remaining_s: float) -> JobResult | None:
        """Return the job's result, or None to hand it back to the leader."""
        supervised = _SupervisedJob(job, self._clock.seconds() + remaining_s)
        self._jobs[job.id] = supervised
        try:
            return await self._run_and_review(supervised)
        finally:
            del self._jobs[job.id]

    def extend(self, job: str, seconds: float) -> None:
        """Postpone the deadline of this job."""
        if supervised := self._jobs.get(job):
            supervised.deadline += seconds

    def stop(self, job: str) -> None:
        """Begin no further run of this job."""
        if supervised := self._jobs.get(job):
            supervised.is_stopped = True

    async def _run_and_review(self, supervised: _SupervisedJob) -> JobResult | None:
        job = supervised.job
        began_at = self._clock.seconds()
        mark = self._pauses.begin()
        result = None
        has_jdk_changed = False
        try:
            result = await self._run(job, supervised.deadline - began_at)
        except JdkChanged:
            has_jdk_changed = True
        finally:
            paused_s = self._pauses.end(mark)
        now = self._clock.seconds()
        times = RunTimes(now - began_at, paused_s, supervised.deadline - now)
        if has_jdk_changed:
            return await self._repeat_after_update(supervised, times)
        if result is None:
            return None
        match review_pauses(job, result, times, is_repeat=job.id in self._repeated):
            case PauseDecision.STANDS:
                return result
            case PauseDecision.HOST_FAULT:
                return build_pause_fault(paused_s)
            case PauseDecision.REPEAT:
                return await self._repeat_after_pause(supervised, paused_s)

    async def _repeat_after_update(self, supervised: _SupervisedJob, times: RunTimes) -> JobResult | None:
        """Repeat here, as all other workers may be updated too. No program can change its JDK."""
        fault = build_host_fault(HostFault.DAMAGED, "the worker's JDK changed while the job ran")
        return await self._repeat(supervised, fault) if times.allows_repeat else fault

    async def _repeat_after_pause(self, supervised: _SupervisedJob, paused_s: float) -> JobResult | None:
        job = supervised.job.id
        self._log.warn("the host stood still for {s:.1f} s: running job {job} again", s=paused_s, job=job[:8])
        self._repeated.append(job)
        return await self._repeat(supervised, build_pause_fault(paused_s))

    async def _repeat(self, supervised: _SupervisedJob, fault: JobResult) -> JobResult | None:
        """Run the job again. If it then misses its deadline, the earlier run has taken its time: `fault`."""
        if supervised.is_stopped or _needs_new_dispatch(supervised.job):
            return None
        result = await self._run_and_review(supervised)
        is_interrupted = result is not None and result.verdict in {Verdict.CANCELLED, Verdict.EXPIRED}
        if is_interrupted and self._clock.seconds() >= supervised.deadline - DEADLINE_MARGIN_S:
            return fault
        return result


def _needs_new_dispatch(job: Job) -> bool:
    """Whether the client has seen something that only a new dispatch takes back (W13)."""
    tests = job.program.unit_tests
    return job.interactive or (tests is not None and tests.live_results)
