"""The cluster's capacity, by which a gateway meters the jobs that it submits."""

from __future__ import annotations

import math
from collections.abc import Callable

import attrs

from twisted.internet.interfaces import IReactorTime

JOBS_PER_SLOT = 2
"""Queued jobs that are in flight per slot: no slot idles, and other clients wait behind only these few."""

SLOTS_CACHE_S = 1.0


@attrs.define
class SlotCount:
    """The cached number of the cluster's slots; at least 1, so that a job is sent and gets its refusal."""

    _read: Callable[[], int]
    _clock: IReactorTime
    _slots: int = 1
    _expires: float = -math.inf

    def __call__(self) -> int:
        if (now := self._clock.seconds()) >= self._expires:
            self._slots = max(1, self._read())
            self._expires = now + SLOTS_CACHE_S
        return self._slots
