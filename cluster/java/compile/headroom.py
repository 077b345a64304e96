"""Whether a pool of compilers keeps one process more than it uses, to replace another without a delay."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.interfaces import IReactorTime

from cluster.backoff import increase_backoff
from cluster.timer import Timer

SPARE_AFTER_S = 10.0
"""Delay between the first compilation and the start of a spare: the first programs take priority."""
SPARE_IDLE_S = 60.0
SPARE_IDLE_MAX_S = 960.0
"""A spare ends after `SPARE_IDLE_S` without a compilation. Each such end doubles the time, up to this: a
warm-up takes seconds of CPU time, and a user who pauses often would otherwise pay them for each program."""


class Headroom:
    """Asks for a spare process while programs come.

    Args:
        clock: a reactor's timers.
        is_idle: whether no process compiles or warms up.
        on_change: called when a timer has changed `spares`.

    Attributes:
        spares: 0 or 1.
    """

    def __init__(
        self, clock: IReactorTime, is_idle: Callable[[], bool], on_change: Callable[[], None]
    ) -> None:
        self._is_idle = is_idle
        self._on_change = on_change
        self._idle_s = SPARE_IDLE_S
        self._timer = Timer(clock)
        self.spares = 0

    def record_use(self) -> None:
        """Ask for a spare soon, or keep it for longer."""
        if self.spares:
            self._timer.set(self._idle_s, self._end_if_idle)
        elif not self._timer.is_set:
            self._timer.set(SPARE_AFTER_S, self._begin)

    def require(self) -> None:
        """Ask for a spare at once."""
        if not self.spares:
            self.spares = 1
            self.record_use()

    def release(self) -> None:
        """Ask for no spare until the next use."""
        self._timer.cancel()
        self.spares = 0

    def _begin(self) -> None:
        self.require()
        self._on_change()

    def _end_if_idle(self) -> None:
        if not self._is_idle():
            self.record_use()
            return
        self._idle_s = increase_backoff(self._idle_s, max_s=SPARE_IDLE_MAX_S)
        self.release()
        self._on_change()
