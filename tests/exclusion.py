"""Lets a test with the fixture `alone` run while the other processes of pytest-xdist wait."""

from __future__ import annotations

import fcntl
from collections.abc import Generator
from pathlib import Path

import pytest


def runs_alone(item: pytest.Item | None) -> bool:
    return "alone" in getattr(item, "fixturenames", ())


class Exclusion:
    """A plugin with a readers-writer lock in a folder that all processes share."""

    def __init__(self, folder: Path) -> None:
        self._lock = (folder / "running.lock").open("w")
        # flock prefers no writer, so a waiting one keeps new readers out with this second lock.
        self._turnstile = (folder / "turnstile.lock").open("w")
        self._is_held = False

    @pytest.hookimpl(wrapper=True, tryfirst=True)  # outside the test's timeout
    def pytest_runtest_protocol(
        self, item: pytest.Item, nextitem: pytest.Item | None
    ) -> Generator[None, object, object]:
        if not self._is_held:
            fcntl.flock(self._turnstile, fcntl.LOCK_EX)
            fcntl.flock(self._lock, fcntl.LOCK_EX if runs_alone(item) else fcntl.LOCK_SH)
            fcntl.flock(self._turnstile, fcntl.LOCK_UN)
            self._is_held = True
        try:
            return (yield)
        finally:
            if not (runs_alone(item) and runs_alone(nextitem)):
                fcntl.flock(self._lock, fcntl.LOCK_UN)
                self._is_held = False

    def pytest_unconfigure(self) -> None:
        self._lock.close()
        self._turnstile.close()
