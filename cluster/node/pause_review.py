"""Decides what becomes of a job that has failed while its host stood still. Pure.

The rule concerns the whole job, because a pause strikes every timer: those of the worker, of JUnit and of the
tests themselves. Some kernels even count it as CPU time.
"""

from __future__ import annotations

import enum

import attrs

from cluster.wire.jobs import HostFault, Job, JobResult, Verdict, build_host_fault

FAULT_SHARE = 0.2
"""The share of a job's time from which pauses excuse a failure that is not repeated. Below it the verdict
stands, so that an endless loop also fails on a host with frequent short pauses."""
DEADLINE_MARGIN_S = 0.5
"""The core's timer for a deadline begins a little earlier than the run."""


class PauseDecision(enum.Enum):
    """The consequence of a job's pauses."""

    STANDS = enum.auto()
    REPEAT = enum.auto()
    HOST_FAULT = enum.auto()


@attrs.frozen
class RunTimes:
    """The duration of one run of a job, the pauses within it, and the time from its end to the deadline."""

    elapsed_s: float
    paused_s: float
    remaining_s: float

    @property
    def allows_repeat(self) -> bool:
        """Whether an equal run without pauses would end before the deadline."""
        return self.elapsed_s - self.paused_s < self.remaining_s


def review_pauses(job: Job, result: JobResult, times: RunTimes, *, is_repeat: bool) -> PauseDecision:
    """Return the consequence of the pauses in a run; `is_repeat` if a pause has caused this run."""
    if not times.paused_s or not _may_be_caused_by_pause(job, result, times):
        return PauseDecision.STANDS
    if times.allows_repeat and not is_repeat:
        return PauseDecision.REPEAT
    if times.paused_s >= FAULT_SHARE * times.elapsed_s:
        return PauseDecision.HOST_FAULT
    return PauseDecision.STANDS


def build_pause_fault(paused_s: float) -> JobResult:
    """Return the result of a job that pauses have failed. The leader retries a starved job."""
    message = f"the worker's host stood still for {paused_s:.1f} s while the job ran; retry later"
    return build_host_fault(HostFault.STARVED, message)


def _may_be_caused_by_pause(job: Job, result: JobResult, times: RunTimes) -> bool:
    if result.host_fault or result.missing or result.preparing:
        return False
    if job.interactive:  # a person would see the whole session again, for a pause that may be long past
        return any(run.verdict is Verdict.TIME_LIMIT and run.detail != "idle" for run in result.runs)
    if result.verdict is Verdict.CANCELLED:  # the core stops a job at its deadline
        return times.remaining_s <= DEADLINE_MARGIN_S
    # Unit tests may fail within an `ok`, if they run with several variants.
    return result.verdict is not Verdict.OK or bool(result.variants)
