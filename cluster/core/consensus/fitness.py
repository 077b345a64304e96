"""The effect of a peer's own links and disk on elections (E8). `core/latency` measures them."""

from __future__ import annotations

import enum
import math

from cluster.backoff import increase_backoff
from cluster.config import TimingSettings

WRITE_WAIT_MIN_HANDSHAKES = 3
WRITE_WAIT_MAX_HANDSHAKES = 15
"""Bounds of the time that an election waits for one write, as multiples of `handshake_s`."""

BACKOFF_MAX_S = 60.0


class LinkQuality(enum.IntEnum):
    """A peer's links to its best majority, from good to bad."""

    GOOD = 0
    NEAR_LIMIT = 1
    LOSSY = 2
    DISTANT = 3
    """The lease has gaps."""
    BEYOND_LEASE = 4
    """No acknowledgement arrives in time."""


class Fitness:
    """Whether this peer should lead, as far as its speed decides that.

    Attributes:
        is_slow: it ranks behind the peers that are not, and no slow leader resigns for it.
        write_wait_s: how long its handshake and its first lease wait for a write.
    """

    def __init__(self, timing: TimingSettings) -> None:
        self._timing = timing
        self._link = LinkQuality.GOOD
        self._backoff_s = 0.0
        self._backoff_until = -math.inf
        self.is_slow = False
        self._has_bad_link = False
        self.write_wait_min_s = WRITE_WAIT_MIN_HANDSHAKES * timing.handshake_s
        self.write_wait_s = self.write_wait_min_s

    def update(self, link: LinkQuality, *, has_slow_disk: bool, last_write_s: float) -> None:
        """Use new measurements."""
        self._link = link
        self.is_slow = has_slow_disk or link is not LinkQuality.GOOD
        wait_max_s = WRITE_WAIT_MAX_HANDSHAKES * self._timing.handshake_s
        self.write_wait_s = min(max(self.write_wait_min_s, 2 * last_write_s), wait_max_s)
        if link is LinkQuality.GOOD:
            self._backoff_s = 0.0
            self._has_bad_link = False
        elif link >= LinkQuality.LOSSY:
            self._has_bad_link = True

    @property
    def has_bad_link(self) -> bool:
        """Whether a leader should hand over.

        That begins only at a limit, so that equal peers do not take turns. It ends only below the warning,
        because a measured loss varies widely.
        """
        return self._has_bad_link

    def on_lease_lost(self, now: float) -> None:
        """Lengthen the backoff, as this leader has resigned for want of its lease."""
        self._backoff_s = increase_backoff(
            self._backoff_s, min_s=self._timing.cool_down_max_s, max_s=BACKOFF_MAX_S
        )
        self._backoff_until = now + self._backoff_s

    def is_too_distant(self, now: float) -> bool:
        """Whether electing this peer would be in vain. One quick reply from a majority ends that."""
        if self._link is LinkQuality.DISTANT:
            return now < self._backoff_until
        return self._link is LinkQuality.BEYOND_LEASE
