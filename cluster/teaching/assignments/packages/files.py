"""The files of a problem package in a folder or a zip file. Contents are streamed, never held."""

from __future__ import annotations

import os
import posixpath
from bisect import bisect_left
from collections.abc import Iterator, Mapping
from pathlib import Path

import attrs

from cluster.archives.member import ArchiveError, Member
from cluster.archives.zip_file import list_zip
from cluster.errors import ConfigError
from cluster.teaching.scoring.files.trees import ENTRIES_MAX, list_folder
from cluster.teaching.scoring.model.files import File

ARCHIVES = (".zip", ".kpp")
TIME_LIMIT_FILE = ".timelimit"

LINK_DEPTH_MAX = 8
"""Symbolic links in a zip file that may lead to each other."""

_LINK_BYTES_MAX = 4096
_BROKEN_LINK = Member("", fault="this symbolic link leads to no file in the package: replace it by a copy")


class Files(dict[str, File]):
    """The files of a package by their paths, in lexicographical order. It must not be changed."""

    def __init__(self, files: Mapping[str, File]) -> None:
        self._paths = sorted(files)
        super().__init__((path, files[path]) for path in self._paths)

    def below(self, folder: str) -> dict[str, File]:
        """Return all files in a folder and its subfolders, by their paths relative to it."""
        start, end = (bisect_left(self._paths, folder + each) for each in "/0")  # "0" follows "/"
        return {path[len(folder) + 1 :]: self[path] for path in self._paths[start:end]}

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
        for file in _list_folder(path.resolve()) if path.is_dir() else _list_archive(path):
            found[file.path] = file
            if len(found) > ENTRIES_MAX:
                raise ConfigError(f"{path}: has more than {ENTRIES_MAX} files")
    except (ArchiveError, OSError) as error:
        raise ConfigError(f"{path}: cannot be read: {error}") from error
    return Files(found)


def _is_ignored(name: str) -> bool:
    return name == "__MACOSX" or (name.startswith((".", "-")) and name != TIME_LIMIT_FILE)


def _list_folder(top: Path) -> Iterator[File]:
    def locate(path: Path) -> Path | Member | None:
        if _is_ignored(path.name):
            return None
        target = Path(os.path.realpath(path)) if path.is_symlink() else path
        return target if target.is_relative_to(top) and target.exists() else _BROKEN_LINK

    for member in list_folder(top, locate):
        if member.is_cut:  # tests might be missing
            raise ArchiveError(f"{member.name}: {member.fault}")
        if not member.is_folder:
            yield File(member.name, member)


def _list_archive(path: Path) -> Iterator[File]:
    members = {
        posixpath.normpath(member.name.replace("\\", "/")).lstrip("/"): member
        for member in list_zip(path, ENTRIES_MAX)
        if not member.is_folder
    }
    members = {name: each for name, each in members.items() if not any(map(_is_ignored, name.split("/")))}
    tops = {name.partition("/")[0] for name in members}
    if len(tops) == 1 and tops.isdisjoint(members) and tops != {"data"}:
        members = {name.partition("/")[2]: member for name, member in members.items()}
    return resolve_links(members)


def resolve_links(members: Mapping[str, Member]) -> Iterator[File]:
    """Yield the files of a zip file, with the target of each symbolic link in the link's place."""
    index = Files({name: File(name, member) for name, member in members.items()})
    followed = 0

    def resolve(name: str, target: str, depth: int) -> Iterator[File]:
        nonlocal followed
        followed += 1
        if depth > LINK_DEPTH_MAX or followed > LINK_DEPTH_MAX * ENTRIES_MAX:
            raise ConfigError(f"{name}: too many symbolic links lead to each other")
        if target not in index:
            if not (inner := index.below(target)):
                yield File(name, _BROKEN_LINK)
            for relative, file in inner.items():
                yield from resolve(f"{name}/{relative}", file.path, depth)
        elif members[target].is_link:
            text = next(index[target].stream(_LINK_BYTES_MAX), b"").decode(errors="replace")
            following = posixpath.normpath(posixpath.join(posixpath.dirname(target), text))
            yield from resolve(name, following, depth + 1)
        else:
            yield attrs.evolve(index[target], path=name)

    for name in index:
        yield from resolve(name, name, 0)
