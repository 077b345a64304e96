"""Measures the round trip and the loss to one peer, from its replies to numbered requests (G10).

A host that is short of CPU time replies late now and then, whereas a slow link delays every reply. So the
round trip is the *minimum* of a window, as in CoDel. Likewise, only scattered gaps count as loss: one long
gap is a restart or a partition, which gossip reports.
"""

from __future__ import annotations

import math
from collections import deque
from typing import Final

LOSS_REQUESTS: Final = 50
"""The loss is a share of this many requests."""

LOSS_GAPS_MIN: Final = 4
"""Separate gaps among these requests from which on they count as loss."""

RECOVERY_REPLIES: Final = 20
"""Replies without a gap after which a loss is over."""

SILENCE_REQUESTS: Final = 20
"""A gap of more requests is no loss, but silence."""


class LinkMeter:
    """The link to one peer.

    Attributes:
        missed: requests whose reply was missing when that of a later one arrived.
        last_round_trip_s: that of the newest reply.
    """

    def __init__(self, window_s: float) -> None:
        self._window_s = window_s
        self._arrivals: deque[float] = deque()
        self._round_trips: deque[float] = deque()
        self._series = -1
        self._series_began_at = -math.inf
        self._newest = 0
        self._missing_bits = 0  # bit n: the n-th request before the newest answered one has no reply
        self.missed = 0
        self.last_round_trip_s = 0.0

    def on_reply(self, series: int, number: int, round_trip_s: float, now: float) -> None:
        """Note the reply to a request. The requests of one `series` have consecutive numbers."""
        if self.is_silent(now):
            self._arrivals.clear()
            self._round_trips.clear()
        self.last_round_trip_s = round_trip_s
        self._arrivals.append(now)
        self._round_trips.append(round_trip_s)
        # One reply from before the window stays: the late ones after a pause all arrive at the same moment.
        while len(self._arrivals) > 1 and self._arrivals[1] <= now - self._window_s:
            self._arrivals.popleft()
            self._round_trips.popleft()
        if series != self._series:
            sent_at = now - round_trip_s
            if sent_at < self._series_began_at:
                return  # a late reply of an ended series, whose numbers would look like gaps
            self._series = series
            self._series_began_at = sent_at
            self._newest = number - 1
        self._record_number(number)

    def _record_number(self, number: int) -> None:
        if number <= self._newest:
            self._missing_bits &= ~(1 << min(self._newest - number, LOSS_REQUESTS))
            return
        gap = number - self._newest - 1
        self._newest = number
        if gap > SILENCE_REQUESTS:
            gap = 0
        self.missed += gap
        with_gap = (self._missing_bits << gap) | _mask(gap)
        self._missing_bits = (with_gap << 1) & _mask(LOSS_REQUESTS)

    def is_silent(self, now: float) -> bool:
        """Whether the last reply is too old to say anything about the link."""
        return not self._arrivals or now - self._arrivals[-1] > 2 * self._window_s

    def measure_round_trip_s(self, doubtful_s: float) -> float:
        """Return the round trip; infinity while it is `doubtful_s` or more, but not for a whole window."""
        shortest_s = min(self._round_trips)
        is_window_full = self._arrivals[-1] - self._arrivals[0] >= self._window_s
        return shortest_s if is_window_full or shortest_s < doubtful_s else math.inf

    def has_replied_since(self, moment: float) -> bool:
        """Whether any reply has arrived since then."""
        return bool(self._arrivals) and self._arrivals[-1] >= moment

    def has_recent_gap(self) -> bool:
        """Whether one of the last `RECOVERY_REPLIES` requests has no reply."""
        return self._missing_bits & _mask(RECOVERY_REPLIES) != 0

    def measure_loss(self) -> float:
        """Return the share of the requests without a reply, while such a loss goes on."""
        if not self.has_recent_gap():
            return 0.0
        gap_ends = self._missing_bits & ~(self._missing_bits << 1)
        if gap_ends.bit_count() < LOSS_GAPS_MIN:
            return 0.0
        return self._missing_bits.bit_count() / LOSS_REQUESTS


def _mask(bits: int) -> int:
    return (1 << bits) - 1
