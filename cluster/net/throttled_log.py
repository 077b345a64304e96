"""Rate-limited warnings, so that an attacker or a broken network can't flood the log."""

from __future__ import annotations

from typing import Any

import attrs

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

INTERVAL_S = 10.0
"""A warning of the same key is written at most this often; the next one says how many were suppressed."""

KEYS_MAX = 1000
"""Maximum number of keys remembered; past it all are forgotten, which costs at most one log line per key."""


@attrs.define
class _ThrottleWindow:
    until: float
    suppressed: int = 0


class ThrottledLog:
    """A logger that writes warnings of the same key at most every `INTERVAL_S` seconds."""

    def __init__(self, reactor: IReactorTime, logger: Logger) -> None:
        """Write to `logger`, by the reactor's clock."""
        self._reactor = reactor
        self._logger = logger
        self._windows: dict[str, _ThrottleWindow] = {}

    def warning(self, key: str, text: str, **fields: Any) -> None:
        """Log a warning, unless one of the same key was logged within the last `INTERVAL_S` seconds."""
        now = self._reactor.seconds()
        window = self._windows.get(key)
        if window is not None and now < window.until:
            window.suppressed += 1
            return
        if window is None and len(self._windows) >= KEYS_MAX:
            self._windows.clear()
        if window is not None and window.suppressed:
            text += " ({left_out} more since the last such line)"
            fields["left_out"] = window.suppressed
        self._windows[key] = _ThrottleWindow(now + INTERVAL_S)
        self._logger.warn(text, **fields)  # Twisted's logger has no `warning`
