"""Hides the gateway's machine from the code that reads an assignment, whichever of its files names a path.

That code is ours, and the folder is only data for it. So Python's own checks suffice, and work on gateways
that can start no sandbox.
"""

from __future__ import annotations

import errno
import os
import sys
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from pathlib import Path
from types import FrameType
from typing import Any

from cluster.errors import ConfigError

_PATH_EVENTS = frozenset({"open", "os.listdir", "os.scandir"})
_FORBIDDEN_EVENTS = (
    "socket.",
    "subprocess.",
    "os.exec",
    "os.fork",
    "os.posix_spawn",
    "os.spawn",
    "os.system",
)

OUTSIDE = (
    "a file of the assignment names a path outside its folder: copy what it needs into the folder, and "
    "correct the path in assignment.yml, the build file or Checkstyle's configuration"
)
_NO_PROGRAMS = (
    "the gateway starts no program for an assignment, and fetches nothing: use `javacluster publish`"
)


class _Seal:
    """Decides each access. It remembers a refusal, because readers of optional files catch its error."""

    def __init__(self, folders: Collection[Path], files: Collection[Path]) -> None:
        self._folders = tuple(f"{each}/" for each in folders)
        self._files = frozenset(map(str, files))
        self._ancestors = frozenset(str(parent) for each in folders for parent in each.parents)
        self.refusal = ""
        self.is_active = True

    def audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if not self.is_active:
            return
        if event in _PATH_EVENTS and not self._may_read(arguments[0]):
            self.refusal = OUTSIDE
            raise PermissionError(errno.EACCES, "it is outside the assignment's folder")
        if event.startswith(_FORBIDDEN_EVENTS):
            self.refusal = _NO_PROGRAMS
            raise PermissionError(errno.EACCES, "no programs and no network")

    def guard(self, stat: Callable[..., os.stat_result], *, refuses: bool) -> Callable[..., os.stat_result]:
        """Return a function for which nothing exists outside. Python raises no audit event for `stat`."""

        def guarded(path: Any, **options: Any) -> os.stat_result:
            if self._may_read(path) or self._locate(path) in self._ancestors:
                return stat(path, **options)
            if refuses:
                self.refusal = OUTSIDE
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT))

        return guarded

    def _may_read(self, path: Any) -> bool:
        if isinstance(path, int):  # an open file
            return True
        name = self._locate(path)
        return self._is_inside(name) or name in self._files or _is_importing()

    def _is_inside(self, name: str) -> bool:
        return f"{name}/".startswith(self._folders)

    def _locate(self, path: Any) -> str:
        """Return the absolute path; empty if it comes back from outside, which would show what is there."""
        place = "/"
        for part in os.path.join(os.getcwd(), os.fsdecode(path or ".")).split("/"):
            if part == ".." and not self._is_inside(place) and place not in self._ancestors:
                return ""
            place = os.path.normpath(os.path.join(place, part))
        return place


def _is_importing() -> bool:
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if frame.f_code.co_filename == "<frozen importlib._bootstrap>":
            return True
        frame = frame.f_back
    return False


@contextmanager
def seal(folders: Collection[Path], files: Collection[Path]) -> Iterator[None]:
    """Allow no program, no socket, and no path besides these, which are absolute. The folders have no links.

    Raises:
        ConfigError: the body has tried more. This replaces its result, and any error of its own.
    """
    guard = _Seal(folders, files)
    stat = os.stat
    lstat = os.lstat
    sys.addaudithook(guard.audit)
    os.stat = guard.guard(stat, refuses=True)
    os.lstat = guard.guard(lstat, refuses=False)  # `projects.boundary` uses it to keep out of such paths
    try:
        yield
    finally:
        guard.is_active = False
        os.stat = stat
        os.lstat = lstat
        if guard.refusal:
            raise ConfigError(guard.refusal)
