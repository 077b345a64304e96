"""The worker's side of one run's live windows: paces its frames, and passes events to it (D8, D9)."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.interfaces import IReactorTime

from cluster.core.shared.sizes import frame_bytes
from cluster.core.shared.token_bucket import TokenBucket
from cluster.java.windows.link import ScreenLink
from cluster.timer import Timer
from cluster.wire.windows import (
    FRAME_BYTES_PER_S_MAX,
    FRAMES_PER_S_MAX,
    UNACKNOWLEDGED_FRAMES_MAX,
    ScreenFeed,
    ScreenFrame,
    ScreenReport,
)

FRAMES_BURST = 2
"""Frames after which the next one need not wait, so that a click's hover, press and release are not paced."""


class LiveScreen:
    """Grants a JVM one frame at a time, as the gateway's credit and the rates allow.

    `on_frame` is called with each frame, and must send `take_report`.
    """

    def __init__(
        self, clock: IReactorTime, link: ScreenLink, on_frame: Callable[[ScreenFrame], None]
    ) -> None:
        self._clock = clock
        self._link = link
        self._notify = on_frame
        self._credit = UNACKNOWLEDGED_FRAMES_MAX
        self._granted = 0
        self._frames = 0
        self._last_full: int | None = 1
        """The number of the latest full frame; None while another one is requested."""
        self._events = 0
        self._unsent: ScreenFrame | None = None
        self._frame_rate = TokenBucket(FRAMES_PER_S_MAX, FRAMES_BURST, clock.seconds())
        self._byte_rate = TokenBucket(FRAME_BYTES_PER_S_MAX, FRAME_BYTES_PER_S_MAX, clock.seconds())
        self._pause = Timer(clock)
        link.on_frame = self._on_frame
        self._grant()

    def feed(self, feed: ScreenFeed) -> bool:
        """Follow the gateway's message; return whether the program got new events."""
        if self._last_full is not None and feed.missed >= self._last_full:
            self._last_full = None
            self._link.request_full_frame()
        self._credit = max(self._credit, feed.credit)
        self._grant()
        if not feed.events or feed.offset != self._events or not self._link.send_events(feed.events):
            return False
        self._events += len(feed.events)
        return True

    def take_report(self) -> ScreenReport:
        """Return the state, with the latest frame if no report has had it."""
        report = ScreenReport(self._frames, self._events, self._unsent)
        self._unsent = None
        return report

    def close(self) -> None:
        """Stop pacing: the JVM has ended."""
        self._pause.cancel()

    def _on_frame(self, frame: ScreenFrame) -> None:
        self._frames = frame.number
        self._unsent = frame
        if frame.full:
            self._last_full = frame.number
        now = self._clock.seconds()
        pause_s = max(self._frame_rate.take(1, now), self._byte_rate.take(frame_bytes(frame), now))
        self._pause.set(pause_s, self._grant)
        self._notify(frame)

    def _grant(self) -> None:
        if not self._pause.is_set and self._granted == self._frames < self._credit:
            self._granted += 1
            self._link.grant_frame()
