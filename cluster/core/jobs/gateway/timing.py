"""The timeout of a request, and the queue time that its response reports."""

from __future__ import annotations

import msgspec

from cluster.limits import WAIT_MAX_S, Limits
from cluster.wire.jobs import JobResult, Program


def request_timeout_s(program: Program, deadline_s: float) -> float:
    """Return how long a client waits: `deadline_s`, plus what the program's limits add to the defaults."""
    default = Limits()
    extra_run_s = max(program.limits.wall_s - default.wall_s, 0.0)
    extra_compile_s = max(program.limits.compile_s - default.compile_s, 0.0)
    extra_s = extra_run_s + extra_compile_s
    return min(deadline_s + extra_s, WAIT_MAX_S)


def with_queue_time(result: JobResult, elapsed_s: float) -> JobResult:
    """Set the queue time: the part of `elapsed_s` in which the job neither compiled nor ran."""
    run_s = sum(run.wall_s for run in result.runs)
    compile_s = result.compilation.seconds if result.compilation is not None else 0.0
    busy_s = run_s + compile_s
    return msgspec.structs.replace(result, queue_s=max(0.0, elapsed_s - busy_s))


def add_transfer_time(result: JobResult, transfer_s: float) -> JobResult:
    """Attribute so much more of the queue time to the network."""
    return msgspec.structs.replace(result, transfer_s=result.transfer_s + max(0.0, transfer_s))
