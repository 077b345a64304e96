"""Reads the files that a program has left in its working directory.

The directory is opened before the JVM gets its program, and read through that descriptor after the JVM's end.
Its content is hostile, and a symbolic link in it would resolve on the host. So each path component is opened
relative to its parent with `O_NOFOLLOW`, and only regular files are read, by their apparent size.
"""

from __future__ import annotations

import fnmatch
import os
import re
import stat
from collections.abc import Collection, Iterator, Mapping
from functools import lru_cache
from itertools import islice

from cluster.api.returned_files import NAME_CHARACTERS_MAX, UNLISTED, is_valid_name
from cluster.wire.jobs import DataFile, OmissionReason, OmittedFile, ReturnFiles

DEPTH_MAX = 16
"""Components of a returned file's path."""
STEPS_MAX = 20_000
"""Directory entries that are examined; each counts once for each pattern that it is matched with."""

_ANY_FOLDERS = "**"
_ALL_FILES = "**/*"
_FLAGS = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY | os.O_CLOEXEC

_Patterns = frozenset[tuple[str, ...]]
"""The components of patterns that remain to be matched below a folder."""
Collected = tuple[tuple[DataFile, ...], tuple[OmittedFile, ...], tuple[str, ...]]
"""The returned, the omitted and the removed files."""
UNREADABLE: Collected = (), (OmittedFile(UNLISTED, OmissionReason.UNREADABLE),), ()


class WorkingDirectory:
    """An open working directory, whose files stay in memory until it is closed.

    Raises:
        OSError: the directory can't be opened.
    """

    def __init__(self, path: str) -> None:
        self._descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        try:
            self._mount_points = frozenset(os.listdir(self._descriptor))  # as for a JDK below /tmp
        except OSError:
            self.close()
            raise

    def collect(self, wanted: ReturnFiles, given: Mapping[str, bytes]) -> Collected:
        """Return the wanted, omitted and removed files; blocks. The program started with `given`."""
        collector = _Collector(wanted, {} if wanted.patterns else given)
        patterns = frozenset(tuple(pattern.split("/")) for pattern in wanted.patterns or (_ALL_FILES,))
        try:
            collector.visit(self._descriptor, (), patterns, self._mount_points)
        except OSError:
            return UNREADABLE
        return collector.finish()

    def close(self) -> None:
        """Close the directory, which frees its files."""
        os.close(self._descriptor)


class _Collector:
    """One walk through a directory tree, within the limits."""

    def __init__(self, wanted: ReturnFiles, unchanged: Mapping[str, bytes]) -> None:
        self._count_max = wanted.count_max
        self._free_bytes = wanted.bytes_max
        self._unchanged = unchanged
        self._steps_left = STEPS_MAX
        self._is_incomplete = False
        self._files: list[DataFile] = []
        self._omitted: list[OmittedFile] = []
        self._seen: set[str] = set()

    def finish(self) -> Collected:
        rest = [OmittedFile(UNLISTED, OmissionReason.TOO_MANY)] if self._is_incomplete else []
        files = tuple(sorted(self._files, key=lambda file: file.name))
        return files, (*self._omitted, *rest), self._list_removed()

    def _list_removed(self) -> tuple[str, ...]:
        """Return the given files that the walk would have met, if they still existed."""
        if self._is_incomplete:
            return ()
        unvisited = tuple(f"{file.name}/" for file in self._omitted)
        unseen = sorted(self._unchanged.keys() - self._seen)
        visible = [name for name in unseen if "/." not in f"/{name}"]
        removed = [name for name in visible if not name.startswith(unvisited)]
        return tuple(removed[: self._count_max])

    def visit(
        self, folder: int, path: tuple[str, ...], patterns: _Patterns, skipped: Collection[str] = ()
    ) -> None:
        patterns = frozenset(variant for pattern in patterns for variant in _expand(pattern))
        count = self._steps_left // len(patterns)
        with os.scandir(folder) as entries:
            names = [entry.name for entry in islice(entries, count + 1)]
        self._is_incomplete |= len(names) > count
        self._steps_left -= min(len(names), count) * len(patterns)
        for name in sorted(names[:count]):
            remainders = frozenset(rest for pattern in patterns for rest in _advance(pattern, name))
            if remainders and name not in skipped:
                try:
                    self._visit_entry(folder, (*path, name), remainders)
                except OSError:
                    self._omit((*path, name), OmissionReason.UNREADABLE)

    def _visit_entry(self, folder: int, path: tuple[str, ...], remainders: _Patterns) -> None:
        mode = os.stat(path[-1], dir_fd=folder, follow_symlinks=False).st_mode
        below = remainders - {()}
        if stat.S_ISREG(mode):
            if () in remainders:
                self._add(folder, path)
        elif not stat.S_ISDIR(mode):
            self._omit(path, OmissionReason.NOT_REGULAR)
        elif below and len(path) >= DEPTH_MAX:
            self._omit(path, OmissionReason.TOO_DEEP)
        elif below:
            descriptor = os.open(path[-1], _FLAGS | os.O_DIRECTORY, dir_fd=folder)
            try:
                self.visit(descriptor, path, below)
            finally:
                os.close(descriptor)

    def _add(self, folder: int, path: tuple[str, ...]) -> None:
        name = "/".join(path)
        self._seen.add(name)
        with open(os.open(path[-1], _FLAGS, dir_fd=folder), "rb") as file:
            status = os.fstat(file.fileno())
            given = self._unchanged.get(name)
            size = status.st_size
            if not stat.S_ISREG(status.st_mode):
                self._omit(path, OmissionReason.NOT_REGULAR)
            elif given is not None and len(given) == size and file.read(size) == given:
                return
            elif not is_valid_name(name):
                self._omit(path, OmissionReason.BAD_NAME)
            elif len(self._files) >= self._count_max:
                self._omit(path, OmissionReason.TOO_MANY)
            elif size > self._free_bytes:
                self._omit(path, OmissionReason.TOO_LARGE)
            else:
                self._free_bytes -= size
                file.seek(0)
                self._files.append(DataFile(name, file.read(size)))

    def _omit(self, path: tuple[str, ...], reason: OmissionReason) -> None:
        if len(self._omitted) >= self._count_max:
            self._is_incomplete = True
            return
        name = "/".join(path)[:NAME_CHARACTERS_MAX]
        self._omitted.append(
            OmittedFile("".join(character if character.isprintable() else "?" for character in name), reason)
        )


def _expand(pattern: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    """Yield a pattern, and its variants in which a leading `**` matches no folder."""
    yield pattern
    while len(pattern) > 1 and pattern[0] == _ANY_FOLDERS:
        pattern = pattern[1:]
        yield pattern


def _advance(pattern: tuple[str, ...], name: str) -> Iterator[tuple[str, ...]]:
    """Yield the remainders of a pattern after a name; as in a shell, no wildcard matches a leading dot."""
    first = pattern[0]
    rest = pattern[1:]
    if name.startswith(".") and not first.startswith("."):
        return
    if first == _ANY_FOLDERS:
        yield pattern
        if not rest:
            yield ()
    elif _compile(first).match(name):
        yield rest


@lru_cache(maxsize=4096)
def _compile(component: str) -> re.Pattern[str]:
    return re.compile(fnmatch.translate(component.replace("[", "[[]")))
