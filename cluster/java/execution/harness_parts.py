"""Compiles the parts of the harness that are loaded with a program's classes, when a job first needs them."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache

from cluster.java.execution.job_run import JobRun
from cluster.java.jdk.compilation import read_sources
from cluster.java.vm.protocol import SUCCEEDED, describe_first_error
from cluster.wire.jobs import DEFAULT_OPTIONS, JobResult, Options, Source, Verdict

COMPILE_S = 60.0
"""Seconds for compiling a part, once for each JDK."""


async def compile_harness_part(
    work: JobRun, folder: str, description: str, options: Options = DEFAULT_OPTIONS
) -> JobResult | Mapping[str, bytes]:
    """Return the classes of a folder of `harness`, or the job's result; fails as `JobRun.compile` does."""
    compiled = await work.compile(_read_sources(folder), options, COMPILE_S, shared=True)
    if isinstance(compiled, JobResult):
        return compiled
    _, response = compiled
    if response.status != SUCCEEDED:
        reason = response.crash or describe_first_error(response)
        return JobResult(Verdict.INTERNAL_ERROR, f"{description} does not compile: {reason}")
    return response.classes


@cache
def _read_sources(folder: str) -> tuple[Source, ...]:
    return tuple(Source(name, text) for name, text in read_sources(folder).items())
