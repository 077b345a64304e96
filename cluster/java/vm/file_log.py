"""Collects the uses of files that a JVM reports (`FileLog.java`). The program can forge these reports."""

from __future__ import annotations

from cluster.core.shared.sizes import file_use_bytes
from cluster.limits import MIB
from cluster.wire.file_uses import UNLISTED, FileUseKind, UsedFile

RUN_BYTES_MAX = 32 * 1024
"""Bytes of one run's uses: those of all runs must fit the frame of the result, beside their output."""
UNIT_TESTS_BYTES_MAX = MIB // 2
"""The same for a JVM with unit tests."""
_REPORT_MAX = 1024
_LINE_MAX = 2**16


class FileLog:
    """The uses of one JVM, up to so many bytes."""

    def __init__(self, bytes_max: int) -> None:
        self._free_bytes = bytes_max
        self._uses: list[UsedFile] = []

    def add(self, report: bytes) -> None:
        """Take a report: kind, path, file and line, separated by NUL. A malformed one makes the list end."""
        if self._free_bytes < 0:
            return
        try:
            kind, path, file, line = report[:_REPORT_MAX].decode(errors="replace").split("\0")
            use = UsedFile(FileUseKind(kind), path, file, int(line) % _LINE_MAX)
        except ValueError:
            self._free_bytes = -1
            return
        self._free_bytes -= file_use_bytes(use)
        self._uses.append(use)

    def list_uses(self) -> tuple[UsedFile, ...]:
        """Return the uses in their order."""
        return (*self._uses, UNLISTED) if self._free_bytes < 0 else tuple(self._uses)
