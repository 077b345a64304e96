"""The rule of the shared queues: a gateway without a leader claims nothing, and returns what it holds."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cluster.timer import Timer

GRACE_S = 10.0
"""Seconds without a leader after which work is returned. An ordinary election takes less."""

POLL_S = 1.0
SEARCH_S = 0.2
"""Seconds between two checks with a leader, and without one."""

T = TypeVar("T")


class LeaderLost(Exception):
    """Claimed work was cancelled, and must return to its queue."""


class LeaderWatch:
    """Until `start`, it allows all claims: nobody could take over from a gateway with a store of its own.

    Attributes:
        on_found: called when the gateway has a leader again.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self.on_found: list[Callable[[], None]] = []
        self._clock = clock
        self._lost_at: float | None = None
        self._held: dict[Deferred[Any], None] = {}
        self._timer = Timer(clock)

    @property
    def may_claim(self) -> bool:
        return self._lost_at is None

    def start(self, has_leader: Callable[[], bool]) -> None:
        """Check now, and schedule the next check."""
        is_connected = has_leader()
        self._timer.set(POLL_S if is_connected else SEARCH_S, self.start, has_leader)
        if not is_connected:
            self._handle_absence()
        elif self._lost_at is not None:
            self._lost_at = None
            for call in self.on_found:
                call()

    def stop(self) -> None:
        self._timer.cancel()

    def hold(self, work: Deferred[T]) -> Deferred[T]:
        """Let claimed work fail with `LeaderLost` once there has been no leader for `GRACE_S`."""

        def release(result: Any) -> Any:
            if work in self._held:
                del self._held[work]
            elif isinstance(result, Failure) and result.check(CancelledError):
                raise LeaderLost
            return result

        self._held[work] = None
        return work.addBoth(release)

    def _handle_absence(self) -> None:
        now = self._clock.seconds()
        if self._lost_at is None:
            self._lost_at = now
        while self._held and now - self._lost_at >= GRACE_S:
            work, _none = self._held.popitem()
            work.cancel()
