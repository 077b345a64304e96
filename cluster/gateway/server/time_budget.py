"""Time budget for requests: they are handled in short turns, so that many at once delay no heartbeat (W12).

A few hundred connections that all send requests at once would block the event loop for seconds; here the
requests wait in a queue. `net.reactor` limits the time for reading and decrypting them.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable

from twisted.internet.interfaces import IReactorTime

TURN_S = 0.02
"""Time that requests may take in each `WINDOW_S` before the rest wait for the loop's next iteration."""

WINDOW_S = 0.05


class TimeBudget:
    """Runs work at once while there is time left; else queues it.

    Queued work runs in the order in which it came, for up to `TURN_S` in each iteration of the event loop.
    """

    def __init__(self, reactor: IReactorTime) -> None:
        self._reactor = reactor
        self._waiting: deque[Callable[[], None]] = deque()
        self._began = reactor.seconds()
        self._spent = 0.0
        self._scheduled = False

    def __len__(self) -> int:
        return len(self._waiting)

    def do(self, work: Callable[[], None]) -> None:
        """Run the work now if there is time left and nothing is queued; else queue it."""
        if self._reactor.seconds() - self._began > WINDOW_S:
            self._begin()
        if self._waiting or self._spent >= TURN_S:
            self._waiting.append(work)
            self._schedule()
        else:
            self._perform(work)

    def _schedule(self) -> None:
        if not self._scheduled:  # work may queue more work
            self._scheduled = True
            self._reactor.callLater(0, self._turn)

    def _turn(self) -> None:
        self._scheduled = False
        self._begin()
        try:
            while self._waiting and self._spent < TURN_S:
                self._perform(self._waiting.popleft())
        finally:
            if self._waiting:
                self._schedule()

    def _begin(self) -> None:
        self._began = self._reactor.seconds()
        self._spent = 0.0

    def _perform(self, work: Callable[[], None]) -> None:
        began = self._reactor.seconds()
        spent = self._spent
        try:
            work()
        finally:
            self._spent = spent + (self._reactor.seconds() - began)  # which includes nested work
