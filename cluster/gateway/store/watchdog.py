"""Ends the wait for a database server that hangs, although its host keeps the connection alive."""

from __future__ import annotations

from collections.abc import Callable
from threading import Event, Thread

CHECK_S = 0.5

STUCK_S = 31.0
"""Seconds without a response after which a server counts as hung. It exceeds `statement_timeout`."""

SHUTDOWN_S = 4.0
"""The same while the gateway stops."""


class Watchdog:
    """A thread is needed, as the reactor waits for the store's threads when the gateway stops."""

    def __init__(self, interrupt: Callable[[float], None], expire: Callable[[], None]) -> None:
        """`interrupt` aborts transactions that have waited for so many seconds; `expire` fails requests."""
        self._expire = expire
        self._interrupt = interrupt
        self._limit_s = STUCK_S
        self._stopped = Event()

    def start(self) -> None:
        Thread(target=self._run, name="store watchdog", daemon=True).start()

    def begin_shutdown(self) -> None:
        self._limit_s = SHUTDOWN_S

    def stop(self) -> None:
        self._stopped.set()

    def _run(self) -> None:
        while not self._stopped.wait(CHECK_S):
            self._expire()
            self._interrupt(self._limit_s)
