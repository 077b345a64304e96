"""The causes of retries, and how an outcome reports them (W16)."""

from __future__ import annotations

import msgspec

from cluster.wire.jobs import CAUSE_MAX, HostFault, JobResult, JobRetry, Retries, Verdict

ERROR = "error"
"""The cause of an internal error that the worker does not attribute to its host."""

LOST = "lost"
"""The cause of a retry whose worker was lost. W6 counts these, and W16 does not."""

_DESCRIPTIONS: dict[str, str] = {
    HostFault.STARVED: "was starved of CPU time",
    HostFault.DAMAGED: "had a damaged JDK or disk",
}


def classify_failure(outcome: JobResult) -> str:
    """Return the cause for which the worker failed the job, or an empty string if it did not."""
    if outcome.verdict is not Verdict.INTERNAL_ERROR or outcome.missing or outcome.request_fault:
        return ""
    return outcome.host_fault[:CAUSE_MAX] or ERROR


def select_failures(retries: Retries) -> list[JobRetry]:
    """Return the retries whose worker failed the job."""
    return [retry for retry in retries if retry.cause != LOST]


def describe_cause(cause: str) -> str:
    """Return a predicate for people, whose subject is the worker."""
    return _DESCRIPTIONS.get(cause, "had an internal error")


def add_retries(outcome: JobResult, retries: Retries) -> JobResult:
    """Return the outcome with its retries. If it has no result of the program, its message names them.

    A job that expires after a host fault has lost its time to that host, so it keeps the fault.
    """
    if not retries:
        return outcome
    outcome = msgspec.structs.replace(outcome, retries=retries)
    failures = select_failures(retries)
    has_expired = outcome.verdict is Verdict.EXPIRED and not outcome.preparing
    if not failures or not (has_expired or classify_failure(outcome)):
        return outcome
    earlier = ", ".join(f"worker {retry.worker} {describe_cause(retry.cause)}" for retry in failures)
    fault = outcome.host_fault
    if has_expired and not fault:
        fault = next((retry.cause for retry in failures if retry.cause != ERROR), "")
    return msgspec.structs.replace(
        outcome, message=f"{outcome.message} (before, {earlier})", host_fault=fault
    )
