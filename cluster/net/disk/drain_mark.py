"""The file that says that an operator has drained this node, so that it stays drained after a restart."""

from __future__ import annotations

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TypeVar

import msgspec

from twisted.internet.defer import Deferred, DeferredLock

from cluster.errors import StorageError
from cluster.net.disk.atomic_write import SECRET_MODE, Disk, replace_file

FILE = "drained.json"
VERSION = 1

T = TypeVar("T")


class _Content(msgspec.Struct, frozen=True):
    """Later versions may add fields. In each, the file's existence means that the node is drained."""

    version: int


class DrainMark:
    """Stores each change, and reports it only then.

    Attributes:
        is_set: the node is drained.
    """

    def __init__(
        self,
        directory: Path,
        in_thread: Callable[[Callable[[], None]], Deferred[None]],
        on_change: Callable[[bool], None],
    ) -> None:
        """Read the mark. A damaged one counts: a node must not take jobs against an operator's order."""
        self._path = directory / FILE
        self._in_thread = in_thread
        self._on_change = on_change
        self._lock = DeferredLock()
        self.is_set = os.path.lexists(self._path)

    def change(self, *, drained: bool) -> Deferred[None]:
        """Set or remove the mark durably. Cancelling ends only the wait.

        The Deferred fails with `StorageError` if the change may not be durable.
        """
        done: Deferred[None] = Deferred()
        self._lock.run(self._change, drained).chainDeferred(done)
        return done

    def _change(self, drained: bool) -> Deferred[None]:
        return self._in_thread(partial(self._store, drained)).addBoth(self._sync_with_file)

    def _store(self, drained: bool) -> None:
        disk = Disk()
        try:
            if drained:
                replace_file(self._path, msgspec.json.encode(_Content(VERSION)) + b"\n", SECRET_MODE, disk)
            else:
                disk.remove(self._path)
                disk.sync_directory(self._path.parent)
        except OSError as error:
            raise StorageError(f"{self._path}: can't be written: {error.strerror or error}") from error

    def _sync_with_file(self, result: T) -> T:
        """Adopt the file's state, also after a failure: the node does what it would do after a restart."""
        is_set = os.path.lexists(self._path)
        if is_set != self.is_set:
            self.is_set = is_set
            self._on_change(is_set)
        return result
