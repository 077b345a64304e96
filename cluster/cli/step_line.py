"""Shows what the nodes of a starting cluster prepare: a status line on a terminal, else a few lines."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from types import TracebackType
from typing import TYPE_CHECKING

import click

from cluster.local.start_watch import StartWatch

if TYPE_CHECKING:
    from rich.status import Status

REPRINT_S = 10.0
"""Seconds until a line is printed again to show progress within the same steps."""


class StepLine:
    """A context manager for the line; on a terminal, it is removed at the end."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        """Nothing is shown before the first step."""
        self._clock = clock
        self._status = _status_line() if sys.stdout.isatty() else None
        self._shown = False
        self._steps: tuple[str, ...] = ()
        self._text = ""
        self._printed_at = 0.0

    def __enter__(self) -> StepLine:
        """Return the line."""
        return self

    def __exit__(
        self, _kind: type[BaseException] | None, _error: BaseException | None, _at: TracebackType | None
    ) -> None:
        """Remove the status line."""
        if self._status is not None and self._shown:
            self._status.stop()

    def show(self, watch: StartWatch) -> None:
        """Show what the nodes do now."""
        text = watch.summary()
        if self._status is not None:
            from rich.text import Text

            self._status.update(Text(text, no_wrap=True, overflow="ellipsis"))
            if not self._shown:
                self._status.start()
                self._shown = True
            return
        now, steps = self._clock(), watch.steps()
        if text and text != self._text and (steps != self._steps or now - self._printed_at >= REPRINT_S):
            click.echo(text)
            self._text, self._steps, self._printed_at = text, steps, now


def _status_line() -> Status:
    from rich.console import Console  # takes a quarter of a command's start; only terminals need it
    from rich.status import Status

    return Status("", console=Console(), refresh_per_second=4)
