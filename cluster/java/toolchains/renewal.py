"""Decides when a worker prepares itself again: once its host's files have changed, and are at rest."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cluster.backoff import increase_backoff
from cluster.java.host.errors import START_FAULTS, start_fault
from cluster.java.toolchains.inspection import Inspection
from cluster.timer import Timer

CHECK_S = 2.0
"""Seconds between two inspections."""
SETTLE_S = 4.0
"""Seconds without a further change, after which an update counts as complete."""
RETRY_S = 10.0
RETRY_MAX_S = 300.0
"""The time after a failed preparation doubles up to this, unless the files change again."""


class Renewal:
    """Inspects the serving generation periodically, and has it replaced.

    Args:
        renew: prepares a new generation, and lets it serve. Fails with one of `START_FAULTS`.
        on_state: called when `is_broken` or `trouble` may have changed.

    Attributes:
        trouble: why the last preparation has failed, as long as one is needed.
    """

    _log = Logger()

    def __init__(
        self,
        clock: IReactorTime,
        inspect: Callable[[], Deferred[Inspection]],
        renew: Callable[[], Awaitable[None]],
        on_state: Callable[[], None],
    ) -> None:
        self._clock = clock
        self._inspect = inspect
        self._renew = renew
        self._on_state = on_state
        self._last = Inspection()
        self._due_at = 0.0
        self._retry_s = RETRY_S
        self._timer = Timer(clock)
        self.trouble = ""

    @property
    def is_broken(self) -> bool:
        """Whether the serving generation can't run programs."""
        return self._last.is_broken

    def start(self) -> None:
        self._timer.set(CHECK_S, self._timer.repeat, CHECK_S, self._check)

    def stop(self) -> None:
        """Begin no further inspection or preparation."""
        self._timer.close()

    async def _check(self) -> None:
        try:
            found = await self._inspect()
        except START_FAULTS:  # the host has no thread or memory left, which says nothing about its files
            return
        self._record(found)
        if self._is_due():
            await self._try_to_renew()

    def _record(self, found: Inspection) -> None:
        if found != self._last:
            self._due_at = self._clock.seconds() + SETTLE_S
            self._retry_s = RETRY_S
        self._last = found
        if not found.change:
            self.trouble = ""
        self._on_state()

    def _is_due(self) -> bool:
        is_needed = bool(self._last.change) and not self._last.awaits_repair
        return is_needed and not self._timer.is_closed and self._clock.seconds() >= self._due_at

    async def _try_to_renew(self) -> None:
        change = self._last.change
        self._log.warn("{change}: preparing the JDK again", change=change)
        try:
            await self._renew()
        except START_FAULTS as error:
            self.trouble = f"{change}, and the JDK can't be prepared again yet: {start_fault(error)}"
            self._due_at = self._clock.seconds() + self._retry_s
            self._retry_s = increase_backoff(self._retry_s, max_s=RETRY_MAX_S)
            self._on_state()
        else:
            self._record(Inspection())
