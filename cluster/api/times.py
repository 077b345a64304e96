"""The precision of the times in responses, and the form of those in messages."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TypeVar

DIGITS = 6
"""Microseconds: a unit test or a wait in the queue often takes less than a millisecond."""

Time = TypeVar("Time", float, float | None)


def round_time(seconds: Time) -> Time:
    """Round a measured time for a response; None stays None."""
    return seconds if seconds is None else round(seconds, DIGITS)


def convert_unix_time(seconds: float) -> datetime:
    """Return a moment for a response, to the millisecond."""
    return datetime.fromtimestamp(round(seconds, 3), UTC)


def format_time(time: datetime) -> str:
    """Return a time with its offset, to the second: a deadline of 23:59 ends at 23:59:00."""
    return f"{time:%Y-%m-%d %H:%M:%S} {'UTC' if time.tzinfo is UTC else f'{time:%z}'}"
