"""Jobs that are stopped at their deadline: their outcome has the runs until then."""

from __future__ import annotations

import msgspec

from cluster.wire.jobs import JobResult, Run, Verdict

RETURN_S = 1.0
"""Seconds, or a tenth of what a short job has, that are left for the outcome's way to the client."""

_STOPPED = frozenset({Verdict.CANCELLED, Verdict.EXPIRED})


def time_to_run(remaining_s: float) -> float:
    """Return how long a job may run whose client stops waiting in `remaining_s`."""
    return max(remaining_s - RETURN_S, 0.9 * remaining_s)


def at_deadline(outcome: JobResult, inputs: int) -> JobResult:
    """Return the outcome as `expired`, with a message that says how many of the `inputs` were run.

    The run that was stopped is the last one, with what it had written.
    """
    runs = tuple(_stopped(run) if run.verdict in _STOPPED else run for run in outcome.runs)
    done = sum(run.verdict is not Verdict.EXPIRED for run in runs)
    message = f"stopped at the job's deadline after {done} of {inputs} runs"
    return msgspec.structs.replace(outcome, verdict=Verdict.EXPIRED, message=message, runs=runs)


def _stopped(run: Run) -> Run:
    return msgspec.structs.replace(run, verdict=Verdict.EXPIRED, message="stopped: the job's deadline passed")
