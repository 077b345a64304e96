"""Compares the Java engine with the commands that people would type without it."""

from __future__ import annotations

import platform
import time
from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import closing
from types import MappingProxyType

import msgspec
import urllib3

from cluster.host_resources import count_cpus
from cluster.java.jdk.find import find
from cluster.tools.bench import SETTLE_S
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import load
from cluster.tools.load_driver import Log
from cluster.tools.reports import Measured, Percentiles, join_page, machine, table
from tests.manual.benchmarks.backends import Backend, use_commands, use_engine, use_gateway
from tests.manual.benchmarks.options import (
    command,
    describe_run,
    log,
    programs_option,
    report_options,
    write_report,
)
from tests.manual.benchmarks.programs import WORKLOADS, Workload
from tests.support.engine.runner_process import start_engine

CLIENTS = 8
PAUSE_S = 0.1
"""Pause between a response and the next program, for a client that sends one occasionally, as people do."""
PACES = ((1, 0.0), (CLIENTS, 0.0), (1, PAUSE_S))
"""Number of clients, and how long each waits after a response."""
FIRST = WORKLOADS[:2]
"""Workloads that a started engine gets before all others, each with as many programs as a cell has.

An engine becomes faster over its first few hundred programs, and stays as fast for as long as it runs. So
the other cells show it as it is from then on.
"""
COLD_DIVISOR = 5
"""Commands are measured this many times less often: each is some fifty times slower, and as steady."""

OURS = "cluster, HTTP"

_METHOD = """Times from the source to the response. *Engine alone* is a worker without a cluster. All programs
are different."""

_ALONE = f"""Median and, in brackets, 99th percentile in ms. *Times faster* compares the cluster with
`javac` and `java`. *With pauses*: the cluster's client waits {1000 * PAUSE_S:.0f} ms after each response."""
_MANY = """Programs a second and, in brackets, the 99th percentile of the times in ms. *CPU-bound maximum*
is the highest rate that the [CPU time](#cpu-time) of the cluster's programs allows."""
_CPU = "CPU milliseconds for each program, one after another."


class Cell(msgspec.Struct, frozen=True):
    """Measurements of one backend, with one workload at one pace.

    Attributes:
        spread: of the responses' times.
        cpu_ms: CPU milliseconds per job, of all processes that the way needs.
        wrong: responses that were not correct.
        pause_s: how long a client waits after a response.
    """

    way: str
    workload: str
    clients: int
    spread: Percentiles
    per_s: float
    cpu_ms: float
    wrong: int
    pause_s: float = 0.0


class JavaReport(Measured, frozen=True):
    """Results of one run.

    Attributes:
        processors: how many the machine has.
        cells: measurements of engines that have been running for a while.
        memory_mib: memory of each backend while it waits for programs.
        first: measurements of the first programs after the start.
    """

    processors: int
    cells: tuple[Cell, ...]
    memory_mib: dict[str, float]
    first: tuple[Cell, ...]


def measure(jobs: int, base_port: int, log: Log) -> JavaReport:
    """Measure every backend with every workload, sequentially and eight concurrently.

    The engine, alone and in a cluster, is also measured with its first programs after the start, and with
    programs that come occasionally. A cell has `jobs` programs; commands get fewer.
    """
    before = load()
    first: list[Cell] = []
    cells: list[Cell] = []
    memory: dict[str, float] = {}
    with closing(_start_backends(base_port)) as backends:
        for way in backends:
            count = max(jobs // COLD_DIVISOR, CLIENTS) if way.is_cold else jobs
            if not way.is_cold:
                way.measure(WORKLOADS[0], 2 * CLIENTS)  # so that each worker has had a program
                time.sleep(SETTLE_S)
                for workload in FIRST:
                    first.append(_cell(way, workload, 1, 0.0, count))
                    log(f"{format_line(first[-1])}, the first since the start")
            for workload in WORKLOADS:
                for clients, pause_s in PACES[:2] if way.is_cold else PACES:
                    cells.append(_cell(way, workload, clients, pause_s, count))
                    log(format_line(cells[-1]))
            time.sleep(SETTLE_S)
            memory[way.name] = round(way.memory_mib(), 1)
    host = f"{machine()}, kernel {platform.release()}"
    return JavaReport(host, (before, load()), count_cpus(), tuple(cells), memory, tuple(first))


def _start_backends(base_port: int) -> Generator[Backend]:
    """Yield each backend after the one before it has stopped."""
    yield use_commands(find(""))
    yield use_commands(find(""), single_file=True)
    with start_engine(slots=count_cpus()) as engine:
        yield use_engine(engine)
    with temporary_cluster(base_port) as cluster, urllib3.PoolManager(maxsize=CLIENTS) as pool:
        yield use_gateway(cluster, pool)


def _cell(way: Backend, workload: Workload, clients: int, pause_s: float, count: int) -> Cell:
    done = way.measure(workload, count, clients, pause_s)
    per_s, cpu_ms = round(done.per_s, 1), round(done.cpu_s / count * 1000, 1)
    return Cell(way.name, workload.name, clients, done.times, per_s, cpu_ms, sum(done.results), pause_s)


def format_line(cell: Cell) -> str:
    alone = "occasionally" if cell.pause_s else "one after another"
    clients = alone if cell.clients == 1 else f"{cell.clients} clients"
    wrong = f", {cell.wrong} WRONG" if cell.wrong else ""
    return (
        f"{cell.workload:27s} {cell.way:14s} {clients:17s} p50 {cell.spread.p50_ms:8.1f} ms  "
        f"p90 {cell.spread.p90_ms:8.1f}  p99 {cell.spread.p99_ms:8.1f}  {cell.per_s:6.1f}/s  "
        f"{cell.cpu_ms:7.1f} ms CPU{wrong}"
    )


def format_page(report: JavaReport) -> str:
    """Format the report as a Markdown page, with the machine that was measured."""
    parts = [
        _METHOD,
        describe_run(report, "java"),
        f"Wrong responses: {sum(cell.wrong for cell in (*report.cells, *report.first))}",
    ]
    steady = [cell for cell in report.cells if not cell.pause_s]
    alone = [cell for cell in steady if cell.clients == 1]
    many = [cell for cell in steady if cell.clients == CLIENTS]
    possible = {
        cell.workload: f"{1000 * report.processors / cell.cpu_ms:.1f}" for cell in many if cell.way == OURS
    }
    calm = {cell.workload: _times(cell) for cell in report.cells if cell.pause_s and cell.way == OURS}
    for title, words, figures in (
        (
            "One after another",
            _ALONE,
            _table(alone, _times, {"with pauses": calm, "times faster": _faster(alone)}),
        ),
        (f"{CLIENTS} clients", _MANY, _table(many, _rate, {"CPU-bound maximum": possible})),
        ("CPU time", _CPU, _table(alone, lambda cell: f"{cell.cpu_ms:.0f}")),
    ):
        parts += [f"## {title}", words, figures]
    parts.append(f"An idle node takes {report.memory_mib[OURS]:.0f} MiB of memory.")
    return join_page("The Java engine, measured", *parts)


def _times(cell: Cell) -> str:
    return f"{cell.spread.p50_ms:.1f} ({cell.spread.p99_ms:.0f})"


def _rate(cell: Cell) -> str:
    return f"{cell.per_s:.1f} ({cell.spread.p99_ms:.0f})"


def _faster(cells: Iterable[Cell]) -> dict[str, str]:
    """Return how many times faster the cluster is than the commands, by workload."""
    ms = {(cell.workload, cell.way): cell.spread.p50_ms for cell in cells}
    return {
        workload: f"{ms[workload, 'javac, java'] / value:.1f}"
        for (workload, way), value in ms.items()
        if way == OURS
    }


def _table(
    cells: Iterable[Cell],
    show: Callable[[Cell], str],
    more: Mapping[str, Mapping[str, str]] = MappingProxyType({}),
) -> str:
    """Format a table with a row for each workload and a column for each backend and key of `more`."""
    shown = {(cell.workload, cell.way): show(cell) for cell in cells}
    ways = list(dict.fromkeys(way for _workload, way in shown))
    rows = (
        (workload, *(shown[workload, way] for way in ways), *(values[workload] for values in more.values()))
        for workload in dict.fromkeys(workload for workload, _way in shown)
    )
    return table(("program", *ways, *more), rows)


@command
@programs_option
@report_options
def main(programs, base_port, output, as_json):
    """Measure the response times of single programs, beside plain javac and java."""
    report = measure(programs, base_port, log)
    write_report("java", report, format_page(report), output, as_json)


if __name__ == "__main__":
    main()
