"""Measures no-op jobs through one leader: how many per second, and each role's CPU time per job."""

from __future__ import annotations

import time

import click
import msgspec

from cluster.errors import ClusterError
from cluster.local.processes import Port, Process, require_free, stop, wait_until
from cluster.tools import http_client
from cluster.tools.bench.temporary import exit_on_sigterm, temporary_directory
from cluster.tools.bench.usage import cpu_seconds
from cluster.tools.load_driver import Log
from cluster.tools.reports import format_json
from tests.manual.benchmarks.options import (
    base_port_option,
    command,
    json_option,
    log,
)
from tests.support.capacity.launch import (
    HOST,
    LEADER,
    READY_S,
    STOP_S,
    make_nodes,
    start_nodes,
    wait_for_workers,
)

WARM_UP_S = 2.0
"""Time before counting begins, in which sockets open and the code warms up."""

CONCURRENT_JOBS = 200


class Figures(msgspec.Struct, frozen=True):
    """Results of one run; `_us` fields are microseconds of CPU time per job.

    Attributes:
        per_s: jobs that ended per second, while all roles share this machine.
        workers_us: all simulated workers together.
        busy: the share of one CPU core that the leader used.
        leader_alone_per_s: jobs per second that the leader could pass on with a CPU core of its own.
    """

    workers: int
    slots: int
    seconds: float
    jobs: int
    per_s: float
    leader_us: float
    gateway_us: float
    workers_us: float
    busy: float
    leader_alone_per_s: float


def measure(workers: int, seconds: float, base_port: int, log: Log) -> Figures:
    """Measure one leader and one gateway with `workers` simulated workers, for `seconds`."""
    slots = max(1, 2 * CONCURRENT_JOBS // workers)
    numbers = range(base_port, base_port + workers + 4)
    require_free(Port(HOST, kind, number) for number in numbers for kind in ("udp", "tcp"))
    with temporary_directory("capacity") as directory:
        log(f"{workers} simulated workers of {slots} slots each")
        files = make_nodes(directory, workers, slots, base_port)
        started: list[Process] = []
        try:
            started.append(start_nodes(directory, "leader", files[LEADER : LEADER + 1]))
            started.append(start_nodes(directory, "workers", files[LEADER + 1 :]))
            wait_for_workers(base_port, workers, directory)
            started.append(start_nodes(directory, "gateway", files[:1], CONCURRENT_JOBS))
            return _count(started, workers, slots, seconds, base_port)
        finally:
            stop(reversed(started), STOP_S)


def _count(started: list[Process], workers: int, slots: int, seconds: float, base_port: int) -> Figures:
    """Count jobs and CPU time; `started` are the leader, the workers, the gateway."""
    if not wait_until(lambda: _finished(base_port) > 0, READY_S):
        raise ClusterError("no job finished")
    time.sleep(WARM_UP_S)
    begin = time.monotonic()
    jobs = _finished(base_port)
    used = [cpu_seconds([process.pid]) for process in started]
    time.sleep(seconds)
    elapsed = time.monotonic() - begin
    jobs = _finished(base_port) - jobs
    leader_s, workers_s, gateway_s = (
        cpu_seconds([process.pid]) - before for process, before in zip(started, used, strict=True)
    )
    if jobs <= 0:
        raise ClusterError("no job finished")
    return Figures(
        workers=workers,
        slots=slots,
        seconds=round(elapsed, 2),
        jobs=jobs,
        per_s=round(jobs / elapsed, 1),
        leader_us=round(leader_s / jobs * 1e6, 1),
        gateway_us=round(gateway_s / jobs * 1e6, 1),
        workers_us=round(workers_s / jobs * 1e6, 1),
        busy=round(leader_s / elapsed, 2),
        leader_alone_per_s=round(jobs / leader_s, 1),
    )


def _finished(base_port: int) -> int:
    """Return the number of jobs that ended under this leader, from its own metrics."""
    leader = f"http://{HOST}:{base_port + 3}"
    return int(sum(http_client.read_metric(leader, "javacluster_dispatch_events_total", 'event="finished"')))


def format_line(figures: Figures) -> str:
    return (
        f"{figures.workers:>4} workers: {figures.per_s:.0f} jobs/s; a job costs the leader "
        f"{figures.leader_us:.0f} us, the gateway {figures.gateway_us:.0f} us and the workers "
        f"{figures.workers_us:.0f} us; the leader used {figures.busy:.0%} of a CPU core: "
        f"{figures.leader_alone_per_s:.0f} jobs/s with one of its own"
    )


@command
@click.option(
    "--workers",
    type=click.IntRange(1, 200),
    multiple=True,
    default=(1, 10, 100),
    help="Number of simulated workers. Repeat the option to measure several numbers.",
)
@click.option("--seconds", type=click.FloatRange(1, 600), default=10.0)
@base_port_option
@json_option
def main(workers, seconds, base_port, as_json):
    """Measure how much CPU time the leader and the gateway need for a job."""
    exit_on_sigterm()
    figures = []
    for count in workers:
        figures.append(measure(count, seconds, base_port, log))
        if not as_json:
            click.echo(format_line(figures[-1]))
    if as_json:
        click.echo(format_json(figures))


if __name__ == "__main__":
    main()
