"""Runs thousands of mixed jobs on one node, and checks whether anything grows (`make soak`).

A tenth of the jobs are hostile.
"""

from __future__ import annotations

import random
import statistics
import sys
import time
from collections.abc import Iterator

import attrs
import click
import msgspec
import psutil

from cluster.limits import MIB, Limits
from cluster.local.processes import wait_until
from cluster.tools.bench.usage import memory_mib, tree
from cluster.tools.load_driver import Log, drive
from cluster.wire.jobs import Program, Source, Verdict
from tests.manual.benchmarks.backends import use_engine
from tests.manual.benchmarks.options import (
    command,
)
from tests.manual.benchmarks.programs import WORKLOADS
from tests.support.engine.runner_process import Engine, start_engine

IN_FLIGHT = 4
"""Jobs sent concurrently: more than the node's two slots, so that it is never without work."""
SETTLED_S = 60.0
"""How long a node may take until all of its JVMs wait again."""
GROWTH = 1.25
"""The last samples may be this many times the first, which allows for changes of a compiler's own heap."""
SLACK = {
    "threads": 8,
    "descriptors": 8,
    "processes": 4,
    "mounts": 0,
    "node_mib": 12,
    "total_mib": 60,
    "files": 0,
}
"""Absolute growth that is allowed in addition to `GROWTH`."""

_BODY = "public class NAME { public static void main(String[] a) throws Throwable { BODY } }"
_TIGHT_LIMITS = Limits(wall_s=2.0, cpu_s=0.3, output_bytes=64 * 1024)
_THREAD_LIMITS = Limits(wall_s=20.0, cpu_s=10.0)
"""On a slow host, starting all permitted threads takes more CPU time than the tight limits allow."""


@attrs.frozen
class Job:
    """A program, and the verdicts that are correct for it."""

    text: str
    expected: tuple[Verdict, ...]
    limits: Limits = _TIGHT_LIMITS


def _hostile(body: str, *expected: Verdict, limits: Limits = _TIGHT_LIMITS) -> Job:
    return Job(_BODY.replace("BODY", body), expected, limits)


HOSTILE = (
    _hostile("while (true) {}", Verdict.TIME_LIMIT),
    _hostile(
        "for (int i = 0; i < 32; i++) new Thread(() -> { while (true) {} }).start();", Verdict.TIME_LIMIT
    ),
    _hostile(
        "var l = new java.util.ArrayList<byte[]>(); while (true) l.add(new byte[1 << 20]);",
        Verdict.MEMORY_LIMIT,
    ),
    _hostile(
        "for (int i = 0; i < 9999; i++) "
        "new Thread(() -> { try { Thread.sleep(99999); } catch (Exception e) {} }).start();",
        Verdict.MEMORY_LIMIT,
        limits=_THREAD_LIMITS,
    ),
    _hostile("while (true) System.out.println(1234567);", Verdict.OUTPUT_LIMIT),
    _hostile(
        "for (int n = 0; ; n++) "
        'java.nio.file.Files.write(java.nio.file.Path.of("/tmp/" + n), new byte[1 << 20]);',
        Verdict.RUNTIME_ERROR,
        Verdict.TIME_LIMIT,
    ),
    _hostile('new ProcessBuilder("/bin/sh").start();', Verdict.RUNTIME_ERROR),
    _hostile("new java.net.ServerSocket(0);", Verdict.RUNTIME_ERROR),
    _hostile("System.exit(137);", Verdict.RUNTIME_ERROR),
    _hostile("Runtime.getRuntime().halt(3);", Verdict.RUNTIME_ERROR),
    _hostile("throw new Error();", Verdict.RUNTIME_ERROR),
    _hostile(
        'var f = sun.misc.Unsafe.class.getDeclaredField("theUnsafe"); f.setAccessible(true); '
        "((sun.misc.Unsafe) f.get(null)).putInt(0L, 1);",
        Verdict.SIGNALLED,
    ),
    Job("class NAME { int x = " + "(" * 20_000 + "1" + ")" * 20_000 + "; }", (Verdict.COMPILE_ERROR,)),
)


class Sample(msgspec.Struct, frozen=True):
    """Resources that an idle node holds.

    Attributes:
        threads: of all its processes.
        descriptors: of the node's own process.
        mounts: in the mount namespace that the node shares with this process.
        node_mib: memory of the node's own process.
        total_mib: memory of all its processes.
        files: below its state directory.
        p50_ms: median time of the harmless jobs since the last sample.
    """

    jobs: int
    seconds: float
    threads: int
    descriptors: int
    processes: int
    mounts: int
    node_mib: float
    total_mib: float
    files: int
    p50_ms: float


class SoakReport(msgspec.Struct, frozen=True):
    """Results of one soak test.

    Attributes:
        wrong: verdicts that were not correct, as text, at most a hundred.
        grown: resources that grew by more than is allowed; empty when none did.
    """

    samples: tuple[Sample, ...]
    wrong: tuple[str, ...]
    grown: tuple[str, ...]


def soak(jobs: int, every: int, seed: int, log: Log) -> SoakReport:
    """Run jobs in the random order of `seed`, and measure the idle node after `every` jobs."""
    order = random.Random(seed)
    wrong = list[str]()
    times = list[float]()

    def run(job: Job) -> None:
        reply = engine.call("run", program=Program((Source("", job.text),), limits=job.limits))
        verdict = reply.outcome.verdict if reply.outcome else "nothing"
        if verdict not in job.expected:
            wrong.append(f"{verdict} instead of {', '.join(job.expected)}: {job.text[:200]}")
        elif verdict is Verdict.OK:
            times.append(reply.took_s)

    with start_engine(slots=2) as engine:
        began = time.monotonic()
        use_engine(engine).perform(WORKLOADS[0], "first")  # then the compiler gets a spare
        samples = []
        for done in range(0, jobs + 1, every):
            times.clear()
            drive(run, (_choose_job(order, f"s{at}") for at in range(max(0, done - every), done)), IN_FLIGHT)
            samples.append(_sample_when_idle(engine, done, began, times))
            log(format_line(samples[-1]) + (f"  {len(wrong)} WRONG" if wrong else ""))
    return SoakReport(tuple(samples), tuple(wrong[:100]), tuple(_find_growth(samples)))


def _choose_job(order: random.Random, tag: str) -> Job:
    if order.random() < 0.1:
        hostile = order.choice(HOSTILE)
        return attrs.evolve(hostile, text=hostile.text.replace("NAME", tag))
    workload = order.choices(WORKLOADS[:4], (60, 25, 5, 10))[0]
    return Job(workload.source(tag), (Verdict.OK if workload.compiles else Verdict.COMPILE_ERROR,), Limits())


def _sample_when_idle(engine: Engine, jobs: int, began: float, times: list[float]) -> Sample:
    def is_idle() -> bool:
        seen = engine.call("snapshot").snapshot or {}
        return bool(seen["running"] == 0 and seen["rehearsed"] == 2 and seen["compiler_spare"])

    wait_until(is_idle, SETTLED_S, 0.1)
    node = psutil.Process(engine.process.pid)
    below = tree([node.pid])
    return Sample(
        jobs=jobs,
        seconds=round(time.monotonic() - began, 1),
        threads=sum(process.threads for process in below),
        descriptors=node.num_fds(),
        processes=len(below),
        mounts=len(psutil.disk_partitions(all=True)),
        node_mib=round(node.memory_info().rss / MIB, 1),
        total_mib=round(memory_mib([node.pid]), 1),
        files=sum(1 for _ in engine.process.state.rglob("*")),
        p50_ms=round(statistics.median(times) * 1000, 1) if times else 0.0,
    )


def _find_growth(samples: list[Sample]) -> Iterator[str]:
    """Yield the resources that grew by more than is allowed.

    Compares the median of the last third of the samples with that of the third after the first sample, so
    that a trend counts and a single high value does not.
    """
    third = len(samples) // 3
    if not third:
        return
    for name, slack in SLACK.items():
        early = statistics.median(getattr(sample, name) for sample in samples[1 : 1 + third])
        late = statistics.median(getattr(sample, name) for sample in samples[-third:])
        if late > early * GROWTH + slack:
            yield f"{name}: {early:g} at first, {late:g} at last"


def format_line(sample: Sample) -> str:
    return (
        f"{sample.jobs:6d} jobs {sample.seconds:7.0f} s  threads {sample.threads:4d}  "
        f"descriptors {sample.descriptors:3d}  processes {sample.processes:2d}  mounts {sample.mounts:3d}  "
        f"node {sample.node_mib:6.1f} MiB  all {sample.total_mib:6.1f} MiB  files {sample.files:2d}  "
        f"p50 {sample.p50_ms:6.1f} ms"
    )


@command
@click.option("--jobs", type=click.IntRange(1, 10_000_000), default=10_000)
@click.option(
    "--every", type=click.IntRange(1, 1_000_000), default=500, help="Number of jobs between two checks."
)
@click.option("--seed", type=click.IntRange(0), default=1, help="Seed for the order of jobs.")
def main(jobs, every, seed):
    """Check memory, files and processes of one node. Exits with 1 if a verdict is wrong or anything grows."""
    done = soak(jobs, every, seed, click.echo)
    for wrong in done.wrong:
        click.echo(f"wrong: {wrong}")
    for grown in done.grown:
        click.echo(f"grown: {grown}")
    if done.wrong or done.grown:
        sys.exit(1)
    click.echo("flat")


if __name__ == "__main__":
    main()
