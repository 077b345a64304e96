"""Formats the statistics of the part `java` as a page with tables, and as a plot."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping
from types import MappingProxyType

from cluster.tools.reports import Canvas, describe_run, join_page, table
from tests.manual.benchmarks.java import CLIENTS, PAUSE_S, Cell, JavaReport

OURS = "cluster, HTTP"

_METHOD = """Times from the source to the response. *Engine alone* is a worker without a cluster. All programs
are different."""

_ALONE = f"""Median and, in brackets, 99th percentile in ms. *Times faster* compares the cluster with
`javac` and `java`. *With pauses*: the cluster's client waits {1000 * PAUSE_S:.0f} ms after each response."""
_MANY = """Programs a second and, in brackets, the 99th percentile of the times in ms. *CPU-bound maximum*
is the highest rate that the [CPU time](#cpu-time) of the cluster's programs allows."""
_CPU = "CPU milliseconds for each program, one after another."

_LEFT = 190
_WIDTH = 640
_BAR = 15
_GAP = 26
_TOP = 64
_COLOURS = {
    "javac, java": "#9aa5b1",
    "java File.java": "#cbd2d9",
    "engine alone": "#2b6cb0",
    "cluster, HTTP": "#38a169",
}
_DECADES = (1, 10, 100, 1000, 10_000)


def format_page(report: JavaReport) -> str:
    """Format the report as a Markdown page, with the machine that was measured."""
    parts = [
        _METHOD,
        describe_run(report, "java"),
        f"Wrong responses: {sum(cell.wrong for cell in (*report.cells, *report.first))}",
        "![Median times](java.svg)",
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


def format_plot(report: JavaReport) -> str:
    """Draw the median times of programs run sequentially, as bars on a logarithmic scale, in SVG."""
    cells = [cell for cell in report.cells if cell.clients == 1 and not cell.pause_s]
    workloads = list(dict.fromkeys(cell.workload for cell in cells))
    height = _TOP + len(workloads) * (len(_COLOURS) * _BAR + _GAP) + 30
    canvas = Canvas()
    canvas.text(_LEFT, 20, "Median milliseconds from source to response, one program after another", size=15)
    for number, (way, colour) in enumerate(_COLOURS.items()):
        x = _LEFT + number * 150
        canvas.rectangle(x, 32, 12, 12, colour)
        canvas.text(x + 18, 42, way)
    for decade in _DECADES:
        x = _LEFT + _scaled(decade)
        canvas.line(x, _TOP - 8, x, height - 28, "#e4e7eb", 1)
        canvas.text(x, height - 12, f"{decade:,}", anchor="middle")
    found = {(cell.workload, cell.way): cell.spread.p50_ms for cell in cells}
    y = _TOP
    for workload in workloads:
        canvas.text(_LEFT - 10, y + 2 * _BAR + 4, workload, anchor="end")
        for way, colour in _COLOURS.items():
            value = found[workload, way]
            length = _scaled(value)
            canvas.rectangle(_LEFT, y, length, _BAR - 2, colour)
            canvas.text(_LEFT + length + 6, y + 11, f"{value:.0f}" if value >= 10 else f"{value:.1f}")
            y += _BAR
        y += _GAP
    return canvas.render(_LEFT + _WIDTH + 90, height)


def _scaled(value: float) -> int:
    return max(1, round(math.log(max(value, 1.0), _DECADES[-1]) * _WIDTH))
