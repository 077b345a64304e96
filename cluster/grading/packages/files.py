"""The files of a problem package in a folder or a zip file. Contents are streamed, never held."""

from __future__ import annotations

import os
import posixpath
import stat
import zipfile
import zlib
from bisect import bisect_left
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import partial
from io import BytesIO
from pathlib import Path
from typing import IO

import attrs

from cluster.errors import ConfigError
from cluster.grading.trees import ENTRIES_MAX, FILE_MAX, Entry
from cluster.limits import MIB
from cluster.text_files import NotText, text_of

ARCHIVES = (".zip", ".kpp")
TIME_LIMIT_FILE = ".timelimit"

DOCUMENT_MAX = 4 * MIB
"""Bytes of a file with settings."""

LINK_DEPTH_MAX = 8
"""Symbolic links in a zip file that may lead to each other."""

_LINK_BYTES_MAX = 4096
_READ_ERRORS = (OSError, zipfile.BadZipFile, zlib.error, EOFError, RuntimeError, ValueError)


@attrs.frozen
class File:
    """A file of a package, by its path in the package."""

    path: str
    size: int
    _open: Callable[[], IO[bytes]]

    @classmethod
    def of(cls, path: str, content: bytes) -> File:
        """Return a file that is in memory."""
        return cls(path, len(content), partial(BytesIO, content))

    def stream(self, chunk_bytes: int = MIB, offset: int = 0) -> Iterator[bytes]:
        """Yield the contents in chunks; all but the last have `chunk_bytes`.

        Raises:
            ConfigError: the file cannot be read.
        """
        try:
            with self._open() as opened:
                opened.seek(offset)
                yield from iter(partial(opened.read, chunk_bytes), b"")
        except _READ_ERRORS as error:
            raise ConfigError(f"{self.path}: cannot be read: {_describe(error)}") from error

    def read(self, limit: int = FILE_MAX) -> bytes:
        """Return the contents.

        Raises:
            ConfigError: the file cannot be read, or has more than `limit` bytes.
        """
        if self.size > limit:
            raise ConfigError(f"{self.path}: larger than {limit // MIB} MiB")
        return b"".join(self.stream())

    def text(self) -> str:
        """Return the contents of a file with settings."""
        try:
            return text_of(self.read(DOCUMENT_MAX))
        except NotText as error:
            raise ConfigError(f"{self.path}: {error}") from error

    def as_entry(self, name: str) -> Entry:
        """Return the file as part of a submission."""
        return Entry(name, self.size, 0.0, lambda _limit: self.read())


class Files(Mapping[str, File]):
    """The files of a package by their paths, in lexicographical order."""

    def __init__(self, files: Mapping[str, File]) -> None:
        self._files = dict(files)
        self._paths = sorted(files)

    def __getitem__(self, path: str) -> File:
        """Return a file."""
        return self._files[path]

    def __iter__(self) -> Iterator[str]:
        """Iterate over the paths."""
        return iter(self._paths)

    def __len__(self) -> int:
        """Return the number of files."""
        return len(self._paths)

    def below(self, folder: str) -> dict[str, File]:
        """Return all files in a folder and its subfolders, by their paths relative to it."""
        start, end = (bisect_left(self._paths, folder + each) for each in "/0")  # "0" follows "/"
        return {path[len(folder) + 1 :]: self._files[path] for path in self._paths[start:end]}

    def children(self, folder: str) -> list[str]:
        """Return the names of the files and folders directly in a folder."""
        return sorted({path.partition("/")[0] for path in self.below(folder)})

    def program(self, path: str) -> dict[str, File]:
        """Return the files of a program, which is a single file or a folder."""
        return {posixpath.basename(path): self[path]} if path in self else self.below(path)


def list_files(path: Path) -> Files:
    """List a folder, or a zip file with or without a top folder.

    Symbolic links are followed. Reading a link that leaves the package is an error, since a package from
    elsewhere could otherwise send any of the user's files to a submission.

    Raises:
        ConfigError: it cannot be read, or has too many files.
    """
    found: dict[str, File] = {}
    try:
        top = path.resolve()
        for file in _walk(top, top, "", ()) if path.is_dir() else _list_members(zipfile.ZipFile(path)):
            found[file.path] = file
            if len(found) > ENTRIES_MAX:
                raise ConfigError(f"{path}: has more than {ENTRIES_MAX} files")
    except _READ_ERRORS as error:
        raise ConfigError(f"{path}: cannot be read: {_describe(error)}") from error
    return Files(found)


def _is_ignored(name: str) -> bool:
    return name == "__MACOSX" or (name.startswith((".", "-")) and name != TIME_LIMIT_FILE)


def _walk(top: Path, folder: Path, prefix: str, ancestors: Collection[Path]) -> Iterator[File]:
    for name in sorted(os.listdir(folder)):
        path = folder / name
        target = Path(os.path.realpath(path)) if path.is_symlink() else path
        if _is_ignored(name) or path in ancestors:
            continue
        if not target.is_relative_to(top) or not target.exists():
            yield _broken_link(prefix + name)
        elif target.is_dir():
            yield from _walk(top, target, f"{prefix}{name}/", {*ancestors, path})  # a cycle ends at its link
        elif target.is_file():
            yield File(prefix + name, target.stat().st_size, partial(_open_binary, target))


def _open_binary(path: Path) -> IO[bytes]:
    return path.open("rb")


def _broken_link(path: str) -> File:
    def refuse() -> IO[bytes]:
        raise ConfigError(f"{path}: this symbolic link leads to no file in the package: replace it by a copy")

    return File(path, 0, refuse)


def _list_members(archive: zipfile.ZipFile) -> Iterator[File]:
    members = {
        posixpath.normpath(member.filename.replace("\\", "/")).lstrip("/"): member
        for member in archive.infolist()
        if not member.filename.endswith(("/", "\\"))
    }
    members = {name: each for name, each in members.items() if not any(map(_is_ignored, name.split("/")))}
    tops = {name.partition("/")[0] for name in members}
    if len(tops) == 1 and tops.isdisjoint(members) and tops != {"data"}:
        members = {name.partition("/")[2]: member for name, member in members.items()}
    index = Files({name: File(name, m.file_size, partial(archive.open, m)) for name, m in members.items()})
    followed = 0

    def resolve(name: str, target: str, depth: int) -> Iterator[File]:
        nonlocal followed
        followed += 1
        if depth > LINK_DEPTH_MAX or followed > LINK_DEPTH_MAX * ENTRIES_MAX:
            raise ConfigError(f"{name}: too many symbolic links lead to each other")
        if target not in index:
            if not (inner := index.below(target)):
                yield _broken_link(name)
            for relative, file in inner.items():
                yield from resolve(f"{name}/{relative}", file.path, depth)
        elif stat.S_ISLNK(members[target].external_attr >> 16):
            text = next(index[target].stream(_LINK_BYTES_MAX), b"").decode(errors="replace")
            following = posixpath.normpath(posixpath.join(posixpath.dirname(target), text))
            yield from resolve(name, following, depth + 1)
        else:
            yield attrs.evolve(index[target], path=name)

    for name in index:
        yield from resolve(name, name, 0)


def _describe(error: Exception) -> str:
    return getattr(error, "strerror", None) or str(error) or type(error).__name__
