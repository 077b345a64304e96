"""Tells whether a program with a still picture did anything else before its wall time limit."""

from __future__ import annotations

import attrs

CPU_SHARE_MAX = 0.2
"""Share of a CPU core up to which a program only polls and repaints."""


@attrs.frozen
class Activity:
    """A run's totals at one moment. `wall_s` excludes the time that it has waited for a CPU."""

    wall_s: float = 0.0
    cpu_s: float = 0.0
    output_bytes: int = 0


class ActivityMeter:
    """Compares the end of a run with the last sample from the first half of its time."""

    def __init__(self) -> None:
        self._halfway = Activity()

    def add_sample(self, activity: Activity, limit_s: float) -> None:
        """Take the totals of a run with this wall time limit."""
        if activity.wall_s <= limit_s / 2:
            self._halfway = activity

    def is_quiet(self, end: Activity) -> bool:
        """Return whether the second half had no output, and used almost no CPU time."""
        wall_s = end.wall_s - self._halfway.wall_s
        cpu_s = end.cpu_s - self._halfway.cpu_s
        return end.output_bytes == self._halfway.output_bytes and cpu_s <= CPU_SHARE_MAX * wall_s
