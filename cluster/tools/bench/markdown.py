"""Formats the benchmarks' Markdown pages."""

from __future__ import annotations

from collections.abc import Iterable, Sequence


def page(title: str, *blocks: str) -> str:
    """Join a title and paragraphs or tables; empty ones are omitted."""
    return "\n\n".join(filter(None, (f"# {title}", *blocks))) + "\n"


def table(header: Sequence[str], rows: Iterable[Sequence[object]], text_columns: int = 1) -> str:
    """Format a table; the columns after the first `text_columns` are right-aligned."""
    alignment = ["---"] * text_columns + ["---:"] * (len(header) - text_columns)
    return "\n".join(f"| {' | '.join(map(str, row))} |" for row in (header, alignment, *rows))


def machine_line(machine: str, load: tuple[float, float]) -> str:
    """Describe the machine, with its load average before and after the benchmark."""
    return f"Machine: {machine}. No network delay. Load {load[0]:.2f} before, {load[1]:.2f} after."
