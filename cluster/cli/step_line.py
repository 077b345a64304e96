"""Shows what the nodes of a starting cluster prepare: a status line on a terminal, else a few lines."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

import click

from cluster.local.start_watch import StartWatch

if TYPE_CHECKING:
    from rich.status import Status

REPRINT_S = 30.0
"""Seconds between two lines of progress without a terminal."""
FIRST_START = "the first start prepares the JDK for programs, which may take a minute or more"


class StepLine:
    """A context manager for the line; on a terminal, it is removed at the end."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        """Nothing is shown before the first step."""
        self._clock = clock
        self._status: Status | None = None
        if sys.stdout.isatty():
            import rich.console
            import rich.status  # takes a quarter of a command's start; only terminals need it

            self._status = rich.status.Status("", console=rich.console.Console(), refresh_per_second=4)
        self._announced = False
        self._began_at = self._printed_at = clock()

    def __enter__(self) -> StepLine:
        return self

    def __exit__(self, *_error: object) -> None:
        if self._status is not None:
            self._status.stop()

    def show(self, watch: StartWatch) -> None:
        """Show what the nodes do now."""
        now = self._clock()
        text = f"{now - self._began_at:.0f} s: {watch.summary()}"
        if watch.is_preparing_jdk() and not self._announced:
            self._announced = True
            self._printed_at = now
            self._print(FIRST_START)
        if self._status is not None:
            from rich.text import Text

            self._status.update(Text(text, no_wrap=True, overflow="ellipsis"))
            self._status.start()
        elif watch.summary() and now - self._printed_at >= REPRINT_S:
            self._printed_at = now
            self._print(text)

    def _print(self, text: str) -> None:
        if self._status is not None:
            self._status.console.print(text, highlight=False)  # above the status line
        else:
            click.echo(text)
