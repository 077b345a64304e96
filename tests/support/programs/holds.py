"""Holds a program at a statement until the test releases it, so that it can't end before it is observed."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import psutil

from tests.support.names import make_unique_name
from tests.support.waiting import eventually


class Hold:
    """`statement` creates a file in the program's sandbox, and waits until the test has removed it."""

    def __init__(self) -> None:
        self._mark = f"/tmp/{make_unique_name('held')}"
        file = f'new java.io.File("{self._mark}")'
        self.statement = f"{file}.createNewFile(); while ({file}.exists()) Thread.sleep(20);"

    def list_jvms(self) -> list[int]:
        """Return the process ids of the JVMs that are held now."""
        jvms = [process.pid for process in psutil.process_iter(["name"]) if process.info["name"] == "java"]
        return [pid for pid in jvms if os.path.exists(self._locate_mark(pid))]

    def wait(self, count: int = 1) -> list[int]:
        """Return the held JVMs as soon as there are at least `count`."""
        return eventually(
            lambda: len(jvms := self.list_jvms()) >= count and jvms, f"{count} programs are held"
        )

    def release(self) -> None:
        """Let the programs go on that are held now."""
        for pid in self.list_jvms():
            with suppress(FileNotFoundError, ProcessLookupError, PermissionError):  # a killed JVM is ending
                self._locate_mark(pid).unlink()

    def release_until(self, is_done: Callable[[], object]) -> None:
        """Release the programs, and also those that start later, such as the second run of a job."""

        def release_and_check() -> object:
            self.release()
            return is_done()

        eventually(release_and_check, "the released programs end")

    def _locate_mark(self, pid: int) -> Path:
        return Path(f"/proc/{pid}/root{self._mark}")
