"""Measures a node's writes and the pauses of its event loop (G10)."""

from __future__ import annotations

from collections import deque

import attrs

FSYNCS_PER_WRITE = 2
"""A write of the record synchronises the file, and then its directory."""

FSYNC_SAMPLES = 3
"""A disk is as slow as the fastest of this many writes, because any disk stalls now and then."""

PAUSES_WINDOW_S = 60.0


class WriteMeter:
    """The times of the record's writes, and of the periodic test writes.

    Attributes:
        last_fsync_s: the newest measurement.
    """

    def __init__(self) -> None:
        self._samples: deque[float] = deque(maxlen=FSYNC_SAMPLES)
        self._writing_since: float | None = None
        self._has_queued = False
        self.last_fsync_s = 0.0

    def on_write_requested(self, now: float) -> None:
        """Note that the core asks for a write of the record."""
        if self._writing_since is None:
            self._writing_since = now

    def on_write_ended(self, now: float, *, has_queued: bool) -> None:
        """Note the end of a write. Queued writes are not timed, as several of them may end as one."""
        if not self._has_queued:
            self.add_sample(self.measure_wait_s(now) / FSYNCS_PER_WRITE)
        self._has_queued = has_queued
        self._writing_since = now if has_queued else None

    def on_loop_lag(self, seconds: float, now: float) -> None:
        """Leave out the time in which the end of a write could not be noticed."""
        if self._writing_since is not None:
            self._writing_since = min(now, self._writing_since + seconds)

    def add_sample(self, fsync_s: float) -> None:
        """Note the time of one `fsync`."""
        self.last_fsync_s = fsync_s
        self._samples.append(fsync_s)

    def measure_wait_s(self, now: float) -> float:
        """Return for how long the present write has lasted; 0 without one."""
        return 0.0 if self._writing_since is None else now - self._writing_since

    def measure_fsync_s(self, doubtful_s: float) -> float | None:
        """Return the time of an `fsync`; None while it is `doubtful_s` or more, but has too few samples."""
        fastest_s = min(self._samples, default=doubtful_s)
        return fastest_s if len(self._samples) == FSYNC_SAMPLES or fastest_s < doubtful_s else None


@attrs.frozen
class _Pause:
    ended_at: float
    seconds: float


class PauseMeter:
    """The long pauses of the event loop in the last `PAUSES_WINDOW_S`.

    Attributes:
        total: their number since the start.
    """

    def __init__(self) -> None:
        self._pauses: deque[_Pause] = deque()
        self.total = 0

    def add(self, seconds: float, now: float) -> None:
        """Note a pause that has just ended."""
        self._pauses.append(_Pause(now, seconds))
        self.total += 1

    def list_recent(self, now: float) -> list[float]:
        """Return the length of each pause in the window."""
        while self._pauses and self._pauses[0].ended_at < now - PAUSES_WINDOW_S:
            self._pauses.popleft()
        return [pause.seconds for pause in self._pauses]
