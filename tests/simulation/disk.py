"""A simulated disk under the node's own record store: the steps of a write, and what a crash leaves of it.

The steps are those of `cluster.net.disk.atomic_write.replace_file`, the file's format is that of
`RecordStore`; only the system calls are simulated. Content and names become durable separately, as on a real
disk.
"""

from __future__ import annotations

import errno
from collections.abc import Callable
from functools import partial
from pathlib import Path

import attrs
import msgspec

from cluster.core.record import Record
from cluster.errors import StorageError
from cluster.net.disk.atomic_write import Disk
from cluster.net.disk.state_file import RECORD, RecordStore
from tests.simulation.chance import Stream

_HOME = Path("/simulated")
_FILE = _HOME / RECORD


class PowerCut(BaseException):
    """The host loses its power before the next system call."""


@attrs.define(eq=False)
class Inode:
    """One file's content: as processes see it, and as it is certain to survive a power cut."""

    visible: bytes = b""
    synced: bytes = b""


class SimulatedFiles(Disk):
    """The system calls, on two views of a directory: as processes see it, and as it survives a power cut.

    Attributes:
        calls: number of calls so far that may fail; a close never does.
        calls_until_failure: calls that succeed before the next one fails; None: none fails.
        error: what the failing call raises: `PowerCut`, or `OSError` for a broken or full disk.
    """

    def __init__(self) -> None:
        self.visible: dict[str, Inode] = {}
        self.synced: dict[str, Inode] = {}
        self.calls = 0
        self.calls_until_failure: int | None = None
        self.error: BaseException = PowerCut()
        self._open: dict[int, Inode] = {}
        self._next = 3

    def _count_call(self) -> None:
        self.calls += 1
        if self.calls_until_failure is not None:
            if self.calls_until_failure == 0:
                raise self.error
            self.calls_until_failure -= 1

    def remove(self, path: Path) -> None:
        self._count_call()
        self.visible.pop(path.name, None)

    def create(self, path: Path, mode: int) -> int:
        self._count_call()
        del mode
        assert path.name not in self.visible, "a left-over was not removed (N3)"
        self._next += 1
        self.visible[path.name] = self._open[self._next] = Inode()
        return self._next

    def write(self, fd: int, data: bytes) -> int:
        self._count_call()
        self._open[fd].visible += data
        return len(data)

    def sync(self, fd: int) -> None:
        self._count_call()
        self._open[fd].synced = self._open[fd].visible

    def close(self, fd: int) -> None:
        del self._open[fd]  # a crash closes it too

    def rename(self, source: Path, target: Path) -> None:
        self._count_call()
        self.visible[target.name] = self.visible.pop(source.name)

    def sync_directory(self, path: Path) -> None:
        del path
        self._count_call()
        self.synced = dict(self.visible)

    @property
    def unsynced(self) -> str:
        """Return what a power cut now may lose: some `content`, the record's `name`, or nothing (empty)."""
        if any(inode.visible != inode.synced for inode in self.visible.values()):
            return "content"
        return "name" if self.visible.get(RECORD) is not self.synced.get(RECORD) else ""

    def lose_power(self, draw: Stream) -> None:
        """Cut the power: everything that was not synchronised is kept, lost or torn, each at random."""
        names = dict(self.visible if draw.flip(0.5) else self.synced)
        for name in sorted(names):
            inode = names[name]
            fate = draw.between(0, 2)
            if inode.visible != inode.synced and fate:
                torn = inode.visible[: draw.between(0, len(inode.visible))]
                inode.visible = inode.synced if fate == 1 else torn
            inode.synced = inode.visible
        self.visible = names
        self.synced = dict(names)


class SimulatedDisk:
    """One node's disk.

    Attributes:
        fault: `error` (each write fails at some step), `full` (each fails before anything is written),
            `slow` (simulated by `Cluster`), or empty.
        steps: system calls of one write; a crash may come before each of them, or after the last.
        durable: the record that a power cut now would leave for certain.
    """

    def __init__(self, record: Record, draw: Stream) -> None:
        self._draw = draw
        self.format(record)

    def format(self, record: Record) -> None:
        """Begin with an empty disk without a fault, and the record that `javacluster init` makes."""
        self.fault = ""
        self.files = SimulatedFiles()
        self.store = RecordStore(_HOME, disk=self.files)
        self.store._replace(record)
        self.steps = self.files.calls
        self.durable = record

    def start(self, utc_seconds: int) -> Record | None:
        """Begin an incarnation as the product's store does: read, raise the boot, make that durable (N3).

        Return None when that write fails: the process ends, and its systemd unit starts another.
        """
        begin = self._read_record()
        begun = list[Record]()
        return begun[0] if self._try_write(lambda: begun.append(begin(utc_seconds))) else None

    def write(self, record: Record) -> bool:
        """Write a record; return False when that fails, at any step."""
        return self._try_write(partial(self.store._replace, record))

    def crash(self, pending: Record | None, *, power: bool) -> list[str]:
        """Let the process die, while it writes `pending` if given; return the coverage probes reached."""
        write = partial(self.store._replace, pending) if pending is not None else None
        return self._crash_during(write, power=power)

    def crash_in_start(self, utc_seconds: int, *, power: bool) -> list[str]:
        """A process that has only just begun dies in the middle of its first write."""
        return self._crash_during(partial(self._read_record(), utc_seconds), power=power)

    def _read_record(self) -> Callable[[int], Record]:
        """Read the record as a new process does; return the function that begins the incarnation."""
        self.store = RecordStore(_HOME, disk=self.files)
        found = self.store._decode(self.files.visible[RECORD].visible)
        self.store._latest = found
        return partial(self.store.begin_boot, found)

    def _try_write(self, write: Callable[[], object]) -> bool:
        """Run a write, and return whether it succeeded; only a disk with a fault may fail it."""
        if self.fault == "full":
            self._fail_at(2, OSError(errno.ENOSPC, "No space left on device"))
        elif self.fault == "error":
            self._fail_at(self._draw.between(0, self.steps - 1), OSError(errno.EIO, "Input/output error"))
        try:
            write()
        except StorageError:
            if self.files.calls_until_failure is None:
                raise
            return False
        finally:
            self._clear_failure()
        return True

    def _crash_during(self, write: Callable[[], object] | None, *, power: bool) -> list[str]:
        probes = []
        if write is not None:
            step = self._draw.between(0, self.steps)
            self._fail_at(step, PowerCut())
            try:
                write()
            except PowerCut:
                probes.append(f"crash at write step {step}")
            else:
                probes.append("crash after the last write step")
        if power:
            if unsynced := self.files.unsynced:
                probes.append(f"power cut before the {unsynced} was synchronised")
            self.files.lose_power(self._draw)
        self._clear_failure()
        return probes

    def _fail_at(self, step: int, error: BaseException) -> None:
        self.files.calls_until_failure = step
        self.files.error = error

    def _clear_failure(self) -> None:
        """Let the calls work again, and read which record is durable now."""
        self.files.calls_until_failure = None
        inode = self.files.synced.get(RECORD)
        if inode is None or not inode.synced:
            self.durable = msgspec.structs.replace(self.durable, accepted=-1, fence_epoch=-1)
        else:
            self.durable = self.store._decode(inode.synced)
