"""Performs a style job in a warm JVM. What that does not decide runs as an ordinary program."""

from __future__ import annotations

import attrs
import msgspec

from cluster.api.style.driver import DRIVER, SERVER, read_source
from cluster.java.execution import input_runs
from cluster.java.execution.compiled_program import compile_program
from cluster.java.execution.job_run import JobRun
from cluster.java.style.pool import StylePool
from cluster.java.style.process import StyleProcess
from cluster.java.style.request import StyleRequest, build_request
from cluster.java.vm.flags import get_main_stack_bytes
from cluster.java.vm.protocol import jar_files
from cluster.java.vm.shared_jvm import DIVISOR
from cluster.wire.jobs import Input, JobResult, Source, Verdict

START_S = 3.0
"""Running time for loading Checkstyle, which does not make a job long (T1). It takes about half as long."""


async def perform(pool: StylePool, work: JobRun) -> JobResult:
    """Return the outcome of a job for which `is_style_check` holds. Fails as `input_runs.perform` does."""
    java = work.pool_key(work.limits, work.options).java
    request = await work.in_thread(build_request, work.program, work.tenant, java, work.limits)
    if request is not None and request.key not in pool.excluded and not work.is_over():
        outcome = await _check_warm(pool, work, request)
        if outcome is not None:
            return outcome
    if work.cancelled:
        return JobResult(Verdict.CANCELLED, "cancelled")
    return await input_runs.perform(work)


async def _check_warm(pool: StylePool, work: JobRun, request: StyleRequest) -> JobResult | None:
    process = pool.take(request.key)
    if process is not None:
        process.add_to_meter(work.meter)
    else:
        process = await _start(pool, work, request.key)
    if process is None:
        return None
    work.stop_with(process.kill)
    run = await process.check(request.payload, work.remaining_s, work.budget)
    work.stop_with(lambda: None)
    if run is None:
        return None
    pool.release(request.key, process)
    return JobResult(Verdict.OK, compilation=process.compilation, runs=(run,))


async def _start(pool: StylePool, work: JobRun, key: bytes) -> StyleProcess | None:
    """Compile the server, and take a JVM for it."""
    sources = (*work.program.sources, Source(SERVER, read_source(SERVER)))
    server = msgspec.structs.replace(work.program, sources=sources, main_class=SERVER.removesuffix(".java"))
    compiled = await compile_program(work.create_helper(server))
    if isinstance(compiled, JobResult):
        if compiled.verdict is Verdict.COMPILE_ERROR:  # this version of Checkstyle has another API
            pool.excluded.append(key)
        return None
    if work.is_over():
        return None
    # C2 costs more CPU time than it saves within the life of the JVM.
    pool_key = attrs.evolve(work.pool_key(work.limits, work.options), uses_c2=False)
    # Compiled code has smaller frames, so a check gets less stack than in a new JVM.
    given = Input((str(get_main_stack_bytes(work.options) // DIVISOR), *work.program.inputs[0].args))
    compilation = msgspec.structs.replace(
        compiled.compilation, main_class=DRIVER.removesuffix(".java"), seconds=0.0
    )
    task = compiled.task(work, pool_key, given, ())
    process = StyleProcess(work.clock, work.take(pool_key), task, compilation)
    work.meter.exempt(START_S)
    pool.register(key, process)
    _retain_jars(work, process)
    return process


def _retain_jars(work: JobRun, process: StyleProcess) -> None:
    """Keep the job's jars linked until the JVM ends: it opens each when it first needs a class."""
    cache = work.jar_cache
    # The jars of the worker's libraries are not in the cache, and have their path as the key.
    jars = [cache.retain(jar.key) for jar in jar_files(work.program.support) if jar.key != jar.path]

    def release(_result: object) -> None:
        for jar in jars:
            cache.release(jar)

    process.ended.addCallback(release)
