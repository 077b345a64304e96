"""The causes of retries, and how a result reports them (W16)."""

from __future__ import annotations

import msgspec

from cluster.wire.jobs import CAUSE_MAX, HostFault, JobResult, JobRetry, Retries, Verdict

ERROR = "error"
"""The cause of an internal error that the worker does not attribute to its host."""

LOST = "lost"
"""The cause of a retry whose worker was lost. These count as losses (W6), not as failures (W16)."""

_DESCRIPTIONS: dict[str, str] = {
    HostFault.STARVED: "was starved of CPU time",
    HostFault.DAMAGED: "had a damaged JDK or disk",
}


def classify_failure(result: JobResult) -> str:
    """Return the cause for which the worker failed the job, or an empty string if it did not."""
    if result.verdict is not Verdict.INTERNAL_ERROR or result.missing or result.request_fault:
        return ""
    return result.host_fault[:CAUSE_MAX] or ERROR


def select_failures(retries: Retries) -> list[JobRetry]:
    """Return the retries whose worker failed the job."""
    return [retry for retry in retries if retry.cause != LOST]


def describe_cause(cause: str) -> str:
    """Return the words that follow "worker 3" in a message about this cause."""
    return _DESCRIPTIONS.get(cause, "had an internal error")


def add_retries(result: JobResult, retries: Retries) -> JobResult:
    """Return the result with its retries. If it has no result of the program, its message names them.

    A job that expires after a host fault has lost its time to that host, so it keeps the fault.
    """
    if not retries:
        return result
    result = msgspec.structs.replace(result, retries=retries)
    failures = select_failures(retries)
    has_expired = result.verdict is Verdict.EXPIRED and not result.preparing
    if not failures or not (has_expired or classify_failure(result)):
        return result
    earlier = ", ".join(f"worker {retry.worker} {describe_cause(retry.cause)}" for retry in failures)
    fault = result.host_fault
    if has_expired and not fault:
        fault = next((retry.cause for retry in failures if retry.cause != ERROR), "")
    return msgspec.structs.replace(result, message=f"{result.message} (before, {earlier})", host_fault=fault)
