"""The one clock of a node, by which its reactor's timers run, too (`net.reactor`).

Twisted's own reactor asks the wall clock, so a step of that clock would stall every timer or fire all of
them at once. Leases and guards (L3, L4) need a clock that only runs forward, and that also counts the time
during which the machine was suspended: CLOCK_BOOTTIME.
"""

from __future__ import annotations

import time
from datetime import UTC, datetime
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime

CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)
"""Where the system has no CLOCK_BOOTTIME, time spent suspended is not counted."""


def monotonic_seconds() -> float:
    """Return the seconds of the node's clock; its zero is arbitrary."""
    return time.clock_gettime(CLOCK)


def utc() -> datetime:
    """Return the wall clock: for boots (N3), certificates and people; never for intervals."""
    return datetime.fromtimestamp(time.clock_gettime(time.CLOCK_REALTIME), UTC)


def now(reactor: IReactorTime) -> float:
    """Return the node's clock. Read it at each use: a lease may have expired since the last reading (L3)."""
    return float(reactor.seconds())


def unix_seconds() -> float:
    """Return the wall clock as Unix time."""
    return time.clock_gettime(time.CLOCK_REALTIME)
