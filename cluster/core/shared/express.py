"""The rules of express slots that leader and worker share (T2, T5)."""

from __future__ import annotations

LONG = "long job"
"""The last entry in the kind of a queued job that is known to be long. No feature has this name."""

EXTENSION_MIN_S = 0.25
"""Less lost time is not worth the messages that extend a deadline (T5)."""


def count_express_slots(slots: int, long_runs: int) -> int:
    """Return the slots to add, so that a worker has as many for short jobs as it has long runs."""
    blocked = min(long_runs, slots)
    return max(2 * blocked - slots, 0)
