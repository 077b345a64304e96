"""Prints the report of `status`: a table on a terminal, aligned plain lines in a pipe."""

from __future__ import annotations

import math
import sys
from collections.abc import Iterator, Sequence
from datetime import timedelta
from typing import TYPE_CHECKING

import click
import msgspec

from cluster.cli.status_report import Report, Row
from cluster.formatting import pluralize
from cluster.limits import MIB
from cluster.wire.layout_health import DatabaseHostHealth

if TYPE_CHECKING:
    from rich.console import Group

_COMMON = ("id", "role", "state", "status", "epoch", "pid", "slots")
_PLAIN = (*_COMMON, "java", "libraries")
"""The columns in a pipe, on which scripts rely."""
_LATENCY = {
    "rtt": ("rtt_ms", "ms"),
    "loss": ("loss_percent", "%"),
    "fsync": ("fsync_ms", "ms"),
    "pauses": ("pauses", ""),
}
"""The columns that show a field of `Latency`, with its unit."""
_WIDE = (*_COMMON, "usable", "host", "release", "java", "libraries", *_LATENCY)
_TERMINAL = (*_COMMON, "usable", "host")
"""The columns that fit 80 characters. The others are summarised below the table."""


def show_report(report: Report, *, wide: bool) -> None:
    """Print the report. In a pipe, the summary goes to standard error, so that it is not taken for a node."""
    if sys.stdout.isatty() and not wide:
        from rich.console import Console  # takes a quarter of this command's start; only terminals need it

        Console().print(build_table(report))
        return
    if columns := _select_columns(report, _WIDE if wide else _PLAIN):
        echo_aligned([columns, *([_format_cell(row, name) for name in columns] for row in report.nodes)])
    for summary in filter(None, _list_summaries(report)):
        click.echo(summary, err=not wide)
    for line in _list_notes(report):
        click.echo(line)


def echo_aligned(lines: Sequence[Sequence[str]]) -> None:
    """Print rows with aligned columns."""
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    for line in lines:
        click.echo("  ".join(map(str.ljust, line, widths)).rstrip())


def build_table(report: Report) -> Group:
    from rich import box
    from rich.console import Group
    from rich.table import Column, Table
    from rich.text import Text

    rows = report.nodes
    columns = _select_columns(report, _TERMINAL)
    headers = (Column(name, overflow="fold") for name in columns)
    table = Table(*headers, box=box.SIMPLE_HEAD, show_edge=False, pad_edge=False, collapse_padding=True)
    for row in rows:
        table.add_row(*(Text(_format_cell(row, name)) for name in columns), style=_choose_colour(row))
    workers = [row for row in rows if row.java != "-"]
    below = (
        *_summarize_column(workers, "java", "peer"),
        *_summarize_column(workers, "libraries", "peer"),
        *_summarize_column([row for row in rows if row.release != "-"], "release", "node"),
        *_list_summaries(report),
        *_list_notes(report),
    )
    return Group(table, *map(Text, filter(None, below)))


def _select_columns(report: Report, names: Sequence[str]) -> list[str]:
    if not report.nodes:
        return []
    return [name for name in names if name != "pid" or report.nodes[0].pid is not msgspec.UNSET]


def _format_cell(row: Row, name: str) -> str:
    if name in _LATENCY:
        field, unit = _LATENCY[name]
        figure = None if row.latency is None else getattr(row.latency, field)
        return "-" if figure is None else f"{figure}{unit}"
    value = row.usable_slots if name == "usable" else getattr(row, name)
    return "-" if value is None else str(value)


def _choose_colour(row: Row) -> str:
    if row.state.startswith(("DOWN", "not ")) or row.status == "FAILED":
        return "red"
    if row.faults or row.warnings:
        return "yellow"
    return "green" if row.state == "LEADING" else ""


def _summarize_column(rows: Sequence[Row], name: str, noun: str) -> Iterator[str]:
    """Yield each value of a column once; with the nodes that have it, unless all agree."""
    nodes: dict[str, list[str]] = {}
    for row in rows:
        nodes.setdefault(_format_cell(row, name), []).append(str(row.id))
    for value, ids in nodes.items():
        nouns = f"{noun}s" if len(ids) > 1 else noun
        where = f" of {nouns} {', '.join(ids)}" if len(nodes) > 1 else ""
        yield f"{name}{where}: {'none' if value == '-' else value}"


def _list_summaries(report: Report) -> Iterator[str]:
    """Yield the lines on the cluster as a whole; some are empty."""
    yield _summarize_health(report)
    yield _summarize_tolerances(report)
    yield _summarize_store(report)
    for host in report.database.hosts if report.database else ():
        yield _summarize_database_host(host)
    if (load := report.load) and (load.long_running or load.long_waiting or load.short_waiting):
        yield f"long jobs: {load.long_running} running, {_describe_wait(load.long_waiting, load.long_wait_s)}"
        yield f"short jobs: {_describe_wait(load.short_waiting, load.short_wait_s)}"


def _describe_wait(count: int, oldest_s: int) -> str:
    return f"{count} waiting, the oldest for {oldest_s} s" if count else "0 waiting"


def _summarize_health(report: Report) -> str:
    slots = report.usable_slots
    failures = report.tolerated_failures
    if slots is None or failures is None:
        return ""
    if report.outage:
        return f"{report.health}: no job can run"
    part = "a peer or worker"
    if report.tolerances is not None:
        part = "a node" if report.tolerances.database is None else "a node or database host"
    usable = pluralize(slots, "usable slot")
    return f"{report.health}: {usable}; tolerates {pluralize(failures, 'more failure')} of {part}"


def _summarize_tolerances(report: Report) -> str:
    """Return what each part of a replicated layout tolerates, unless all tolerate the same."""
    tolerances = report.tolerances
    if tolerances is None or report.outage:
        return ""
    parts = {"peers and workers": tolerances.peers_and_workers, "gateways": tolerances.gateways}
    if tolerances.database is not None:
        parts["database"] = tolerances.database
    if len(set(parts.values())) == 1:
        return ""
    return "tolerated failures: " + ", ".join(f"{part} {count}" for part, count in parts.items())


def _summarize_database_host(host: DatabaseHostHealth) -> str:
    if host.disk_free_bytes is None:
        return f"database on {host.name}: unknown"
    parts = ["no role" if host.role == "none" else host.role.replace("_", " ")]
    if host.lag_bytes is not None:
        parts.append(f"lag {math.ceil(host.lag_bytes / 1024)} KiB")
    parts.append("etcd ok" if host.etcd_ok else "etcd fails")
    parts.append(f"{host.disk_free_bytes / MIB / 1024:.1f} GiB free")
    return f"database on {host.name}: {', '.join(parts)}"


def _summarize_store(report: Report) -> str:
    """Return the standbys of a shared store that works, and the age of the last scheduled backup."""
    if (store := report.job_store) is None:
        return ""
    parts = []
    if store.ok and (replication := store.replication) is not None:
        count = replication.standbys
        parts.append(f"PostgreSQL with {count or 'no'} standby{'s' if count > 1 else ''}")
        if count and replication.synchronous is not None:
            parts.append(f"{replication.synchronous} synchronous")
    if store.backup is not None and store.backup.age_s is not None:
        parts.append(f"last backup {timedelta(seconds=round(store.backup.age_s))} ago")
    return f"job store: {', '.join(parts)}" if parts else ""


def _list_notes(report: Report) -> Iterator[str]:
    """Yield the backlog, if there is one, and the remarks."""
    store = report.job_store
    if store is not None and store.backlog:
        yield f"pending jobs: {store.backlog}, the oldest for {timedelta(seconds=round(store.oldest_s))}"
    yield from report.remarks
