"""A timer that can be set and cancelled in any state. Twisted's `DelayedCall` raises unless it is pending."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.defer import maybeDeferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger


class Timer:
    """At most one pending call."""

    _log = Logger()

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._call: IDelayedCall | None = None
        self.is_closed = False

    @property
    def is_set(self) -> bool:
        """Whether a call is pending. It no longer is once it has begun."""
        return self._call is not None and self._call.active()

    def set(self, delay_s: float, call: Callable[..., object], *arguments: object) -> None:
        """Replace the pending call, unless the timer is closed."""
        self.cancel()
        if not self.is_closed:
            self._call = self._clock.callLater(delay_s, call, *arguments)

    def repeat(self, pause_s: float, call: Callable[[], object]) -> None:
        """Make a call now, and again `pause_s` after each one has returned or fired, until `close`."""
        done = maybeDeferred(call).addErrback(lambda failure: self._log.failure("internal error", failure))
        done.addCallback(lambda _result: self.set(pause_s, self.repeat, pause_s, call))

    def cancel(self) -> None:
        if self._call is not None and self._call.active():
            self._call.cancel()
        self._call = None

    def close(self) -> None:
        """Cancel for good, so that work which ends after its owner has stopped leaves no call behind."""
        self.is_closed = True
        self.cancel()
