"""Numbers that the workers of one host show each other, as the lengths of locks on a directory.

Locks need no write to a disk, which could block the node, and the kernel removes those of a killed node.
"""

from __future__ import annotations

import enum
import fcntl
import os
import struct
from pathlib import Path

ROW_BYTES = 2**20
"""The range of one worker in a table; more than any count."""
ROWS = 2**22
"""The rows of a table: so many that workers who each draw one by chance get different rows."""

_FLOCK = struct.Struct("hhqqi4x")
"""`struct flock` of fcntl(2): type, whence, start, length and process id."""


class Count(enum.IntEnum):
    """The tables. A repeat that runs is also among the `RUNS`."""

    RUNS = 0
    WAITING_REPEATS = 1
    RUNNING_REPEATS = 2


class HostCounts:
    """The counts of the workers that have opened the same directory.

    Args:
        directory: nothing in it is read or written.
        row: differs from that of each other worker.

    Raises:
        OSError: the directory can't be opened, or its file system has no such locks.
    """

    def __init__(self, directory: Path, row: int) -> None:
        self._descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
        self._row = row
        self._published = dict.fromkeys(Count, 0)
        try:
            self.sum_others(Count.RUNS)
        except OSError:
            self.close()
            raise

    def publish(self, table: Count, count: int) -> None:
        """Set this worker's count."""
        start = (table * ROWS + self._row) * ROW_BYTES
        before = self._published[table]
        if count > before:
            self._control(fcntl.F_OFD_SETLK, fcntl.F_RDLCK, start + before, start + count)
        elif count < before:
            self._control(fcntl.F_OFD_SETLK, fcntl.F_UNLCK, start + count, start + before)
        self._published[table] = count

    def sum_others(self, table: Count) -> int:
        """Return the sum of the other workers' counts."""
        total = 0
        ranges = [(table * ROWS * ROW_BYTES, (table + 1) * ROWS * ROW_BYTES)]
        while ranges:
            start, end = ranges.pop()
            # The kernel names only one lock of a range, which need not be the first.
            if start < end and (lock := self._find_lock(start, end)):
                total += len(lock)
                ranges += [(start, lock.start), (lock.stop, end)]
        return total

    def close(self) -> None:
        """Withdraw this worker's counts."""
        os.close(self._descriptor)

    def _find_lock(self, start: int, end: int) -> range:
        """Return the bytes of another worker's lock within these bounds; empty if there is none."""
        reply = self._control(fcntl.F_OFD_GETLK, fcntl.F_WRLCK, start, end)
        kind, _whence, first, length, _process = _FLOCK.unpack(reply)
        if kind == fcntl.F_UNLCK:
            return range(0)
        return range(max(first, start), min(first + length, end))

    def _control(self, command: int, kind: int, start: int, end: int) -> bytes:
        request = _FLOCK.pack(kind, os.SEEK_SET, start, end - start, 0)
        return fcntl.fcntl(self._descriptor, command, request)
