"""Prints warnings and tables. Their texts may be a student's, so control characters are replaced."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Iterable, Sequence

import click

from cluster.formatting import shown

FILE_WIDTH = 1000
"""Characters of a line if standard output is not a terminal."""

_LAST_COLUMN_MIN = 10


def print_warnings(warnings: Iterable[str]) -> None:
    """Print each warning once, to standard error."""
    print_advice(f"warning: {each}" for each in dict.fromkeys(warnings))


def print_advice(lines: Iterable[str]) -> None:
    """Print each line to standard error."""
    for line in lines:
        click.echo(shown(line), err=True)


def print_table(rows: Sequence[Sequence[str]]) -> None:
    """Print aligned columns. Only the last one is truncated to the width of the terminal."""
    from rich.cells import cell_len, set_cell_size  # most commands print no table

    width = shutil.get_terminal_size().columns if sys.stdout.isatty() else FILE_WIDTH
    cells = [[shown(cell).partition("\n")[0].replace("\t", " ").strip() for cell in row] for row in rows]
    widths = [max(cell_len(row[at]) for row in cells) + 2 for at in range(len(cells[0]) - 1)]
    room = max(width - sum(widths), _LAST_COLUMN_MIN)
    for *first, last in cells:
        text = last if cell_len(last) <= room else f"{set_cell_size(last, room - 1)}…"
        click.echo(("".join(map(set_cell_size, first, widths)) + text).rstrip())
