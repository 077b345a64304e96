"""Repeats a blocking check of a disk in a thread, so that a disk that hangs never stalls the reactor."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from queue import SimpleQueue
from threading import Thread
from typing import Any

from twisted.internet.defer import Deferred, succeed
from twisted.logger import Logger

from cluster.timer import Timer

INTERVAL_S = 10.0
RETRY_S = 2.0
"""Seconds between two checks while they fail."""
HUNG_S = 15.0
"""Seconds after which a check that has not ended counts as failed."""


RunInThread = Callable[[Callable[[], None]], None]


class _DaemonWorker:
    """One thread, started at first use. Unlike one of a pool, it never delays the end of the process."""

    def __init__(self) -> None:
        self._work: SimpleQueue[Callable[[], None]] = SimpleQueue()
        self._is_started = False

    def submit(self, work: Callable[[], None]) -> None:
        if not self._is_started:
            Thread(target=self._serve, name="check", daemon=True).start()
            self._is_started = True
        self._work.put(work)

    def _serve(self) -> None:
        while True:
            self._work.get()()


class PeriodicCheck:
    """Runs one check at a time: periodically, and on demand.

    Args:
        reactor: timers, and the way back from the thread.
        subject: what is checked, for the error of a check that hangs.
        check: blocks, and returns an error for people, or "".
        on_change: called with `error` when it changes.
        run_in_thread: replaced in tests.

    Attributes:
        error: the result of the last check.
        is_hung: the current check has taken `HUNG_S` or more.
    """

    _log = Logger()

    def __init__(
        self,
        reactor: Any,
        subject: str,
        check: Callable[[], str],
        on_change: Callable[[str], None],
        run_in_thread: RunInThread | None = None,
    ) -> None:
        self._reactor = reactor
        self._subject = subject
        self._check = check
        self._on_change = on_change
        self._run_in_thread = run_in_thread or _DaemonWorker().submit
        self._timer = Timer(reactor)
        self._current_waiters: list[Deferred[str]] | None = None
        self._next_waiters: list[Deferred[str]] = []
        self.is_hung = False
        self._is_stopped = False
        self.error = ""

    def check_now(self) -> Deferred[str]:
        """Fire with the result of a check that begins after this call; the periodic ones follow it."""
        if self.is_hung or self._is_stopped:
            return succeed(self.error)
        waiter: Deferred[str] = Deferred()
        self._next_waiters.append(waiter)
        if self._current_waiters is None:
            self._begin()
        return waiter

    def stop(self) -> None:
        """Stop checking; waiting callers get the last result."""
        self._is_stopped = True
        self._timer.cancel()
        self._notify_all()

    def _begin(self) -> None:
        self._current_waiters = self._next_waiters
        self._next_waiters = []
        self._timer.set(HUNG_S, self._report_hang)
        try:
            self._run_in_thread(self._run)
        except RuntimeError:  # the host has no thread left, which says nothing about the subject
            self._finish(self.error)

    def _run(self) -> None:
        error = self.error
        try:
            with suppress(MemoryError):
                error = self._check()
        except Exception:
            self._log.failure("the check of {subject} failed", subject=self._subject)
        self._reactor.callFromThread(self._finish, error)

    def _finish(self, error: str) -> None:
        if self._is_stopped:
            return
        self.is_hung = False
        self._set_error(error)
        waiters = self._current_waiters or []
        self._current_waiters = None
        if self._next_waiters:
            self._begin()
        else:
            self._timer.set(RETRY_S if error else INTERVAL_S, self._begin)
        for waiter in waiters:
            waiter.callback(error)

    def _report_hang(self) -> None:
        self.is_hung = True
        self._set_error(f"{self._subject} has not responded for {HUNG_S:g} s")
        self._notify_all()

    def _notify_all(self) -> None:
        for waiters in (self._current_waiters, self._next_waiters):
            while waiters:
                waiters.pop(0).callback(self.error)

    def _set_error(self, error: str) -> None:
        if error != self.error:
            self.error = error
            self._on_change(error)
