"""Jobs that are stopped at their deadline: their result has the runs until then."""

from __future__ import annotations

import msgspec

from cluster.wire.jobs import JobResult, Run, Verdict

DELIVERY_MARGIN_S = 1.0
"""Seconds, or a tenth of what a short job has, that are left for the result's way to the client."""

_STOPPED_VERDICTS = frozenset({Verdict.CANCELLED, Verdict.EXPIRED})


def compute_run_timeout(remaining_s: float) -> float:
    """Return how long a job may run whose client stops waiting in `remaining_s`."""
    return max(remaining_s - DELIVERY_MARGIN_S, 0.9 * remaining_s)


def mark_expired(result: JobResult, inputs: int) -> JobResult:
    """Return the result as `expired`, with a message that says how many of the `inputs` were run.

    The run that was stopped is the last one, with what it had written.
    """
    runs = tuple(_mark_run_expired(run) if run.verdict in _STOPPED_VERDICTS else run for run in result.runs)
    done = sum(run.verdict is not Verdict.EXPIRED for run in runs)
    message = f"stopped at the job's deadline after {done} of {inputs} runs"
    return msgspec.structs.replace(result, verdict=Verdict.EXPIRED, message=message, runs=runs)


def _mark_run_expired(run: Run) -> Run:
    return msgspec.structs.replace(run, verdict=Verdict.EXPIRED, message="stopped: the job's deadline passed")
