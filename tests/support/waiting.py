"""Waits for state that arrives later than its cause: gossip, metrics, logs, pages and processes."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

PATIENCE_S = 120.0
"""Only a failing test waits this long, so it suits the slowest machine."""
FIRST_PAUSE_S = 0.01
PAUSE_S = 0.1


class NotInTime(AssertionError):
    """The awaited state has not arrived."""


def eventually(
    condition: Callable[[], Any],
    what: str,
    seconds: float = PATIENCE_S,
    *,
    retry_on: tuple[type[Exception], ...] = (),
    pause_s: float = PAUSE_S,
) -> Any:
    """Return the first true value of `condition`. After `seconds`, fail with its last value or error."""
    deadline = time.monotonic() + seconds
    next_pause_s = FIRST_PAUSE_S
    while True:
        try:
            if value := condition():
                return value
            last = repr(value)
        except retry_on as error:
            last = f"{type(error).__name__}: {error}"
        if time.monotonic() >= deadline:
            raise NotInTime(f"not within {seconds:g} s: {what}\nlast seen: {last}")
        time.sleep(next_pause_s)
        next_pause_s = min(2 * next_pause_s, pause_s)


def assert_eventually(block: Callable[[], object], seconds: float = PATIENCE_S) -> None:
    """Repeat a function of assertions until they hold; a failure shows the values that they last compared."""

    def passes() -> bool:
        block()
        return True

    eventually(passes, block.__name__, seconds, retry_on=(AssertionError,))
