"""Formats the job log's line for a job that has ended."""

from __future__ import annotations

import msgspec

from cluster.api.job_log import Correlation, JobLine
from cluster.gateway.auth.tokens import show_tenant
from cluster.gateway.core_bridge import JobResponse
from cluster.wire.jobs import Refusal, describe_verdict

LISTED_MAX = 64
"""Workers and retries that a line lists: the log cuts a longer line, which then can't be decoded."""

_DIGITS = 4

_encode = msgspec.json.Encoder().encode


def format_job_line(
    response: JobResponse, total_s: float, tenant: str, correlation: Correlation, announced: str = ""
) -> str:
    """Return the line without its time; `announced` is an id that the client got before the response.

    It has no message, because messages quote programs and hidden tests.
    """
    result = response.result
    job = announced or response.job
    queue_s = transfer_s = compile_s = run_s = 0.0
    if isinstance(result, Refusal):
        verdict = result.reason.value
        host_fault = ""
    else:
        verdict = describe_verdict(result)
        host_fault = result.host_fault
        if not response.cached:
            tests_s = sum((test.wall_s for test in result.unit_tests), 0.0)
            queue_s = max(result.queue_s - tests_s, 0.0)  # the outcome counts unit tests as queue time
            transfer_s = min(result.transfer_s, queue_s)
            compile_s = result.compilation.seconds if result.compilation is not None else 0.0
            run_s = sum((run.wall_s for run in result.runs), tests_s)
    placement = response.find_placement()
    line = JobLine(
        job=job,
        tenant=show_tenant(tenant),
        verdict=verdict,
        workers=placement.workers[:LISTED_MAX],
        retries=len(placement.retries),
        total_s=round(total_s, _DIGITS),
        queue_s=round(queue_s - transfer_s, _DIGITS),
        compile_s=round(compile_s, _DIGITS),
        run_s=round(run_s, _DIGITS),
        retried=placement.retries[:LISTED_MAX],
        cached=response.cached,
        host_fault=host_fault,
        shared_with="" if job == response.job else response.job,
        request_id=correlation.request_id,
        traceparent=correlation.traceparent,
        attempt=correlation.attempt,
        transfer_s=round(transfer_s, _DIGITS) or None,
    )
    return _encode(line).decode()
