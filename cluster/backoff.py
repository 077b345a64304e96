"""Exponential backoff. A caller that needs jitter adds it, so that this module has no random numbers."""

from __future__ import annotations

import math


def compute_backoff(retries: int, *, first_s: float, max_s: float = math.inf, factor: float = 2.0) -> float:
    """Return the delay before a retry: `first_s * factor**retries`, but at most `max_s`.

    Args:
        retries: the number of earlier retries, which may be arbitrarily large.
        first_s: the delay before the first retry.
        max_s: the longest delay.
        factor: the growth of the delay from one retry to the next.
    """
    try:
        delay_s = first_s * math.pow(factor, retries)
    except OverflowError:
        delay_s = math.inf if first_s else 0.0
    return min(delay_s, max_s)


def increase_backoff(previous_s: float, *, min_s: float = 0.0, max_s: float, factor: float = 2.0) -> float:
    """Return the delay that follows `previous_s`, for a caller that keeps its last delay and no count.

    After a delay of 0, the backoff starts at `min_s`.
    """
    return max(min_s, compute_backoff(1, first_s=previous_s, max_s=max_s, factor=factor))
