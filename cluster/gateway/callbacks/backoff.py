"""Decides when a failed callback is retried. Pure."""

from __future__ import annotations

from http import HTTPStatus

from werkzeug.http import parse_date

from cluster.backoff import compute_backoff
from cluster.gateway.callbacks.http_client import CallbackResponse

BACKOFF_S = 1.0
"""Before the second attempt; four times as long before each further one, which is a day for ten attempts."""
BACKOFF_FACTOR = 4

RETRY_AFTER_MAX_S = 3600.0
"""The longest `Retry-After` that is honoured: a callback expires with its job."""


def choose_delay(attempt: int, response: CallbackResponse | None, now: float) -> float | None:
    """Return the seconds until the next attempt, or None if the receiver wants none.

    Args:
        attempt: the one that failed, counted from 1.
        response: None if there was none.
        now: Unix time.
    """
    backoff_s = _compute_backoff(attempt)
    if response is None:
        return backoff_s
    if response.status == HTTPStatus.GONE:
        return None
    return max(backoff_s, min(parse_retry_after(response.retry_after, now), RETRY_AFTER_MAX_S))


def compute_longest_delay(attempt: int) -> float:
    """Return the upper bound of `choose_delay`."""
    return max(_compute_backoff(attempt), RETRY_AFTER_MAX_S)


def _compute_backoff(attempt: int) -> float:
    return compute_backoff(attempt - 1, first_s=BACKOFF_S, factor=BACKOFF_FACTOR)


def parse_retry_after(text: str, now: float) -> float:
    """Return the delay in seconds or until an HTTP date (RFC 9110, section 10.2.3); 0 if it is neither."""
    if text.isascii() and text.isdigit():
        return float(text)
    try:
        date = parse_date(text)
    except OverflowError:  # a huge year or offset
        return 0.0
    return 0.0 if date is None else date.timestamp() - now
