"""Selects the sources that lie in a program's working directory, as after `javac` in that directory."""

from __future__ import annotations

from collections.abc import Iterable

from cluster.java.vm.flags import SOURCES_BYTES
from cluster.wire.jobs import DataFile, Source

_PAGE = 4096
_NAME_BYTES_MAX = 255
_PATH_BYTES_MAX = 4000


def add_sources(files: tuple[DataFile, ...], sources: Iterable[Source]) -> tuple[DataFile, ...]:
    """Return the data files and the sources; a source is left out if its path is taken or invalid."""
    taken = {_split(file.name) for file in files if not file.name.startswith("/")}
    folders = {folder for path in taken for folder in _list_parents(path)}
    added = []
    for source in sources:
        path = _split(source.name)
        if source.name.startswith("/") or not _is_valid(path):
            continue
        parents = _list_parents(path)
        if path not in folders and taken.isdisjoint((path, *parents)):
            taken.add(path)
            folders.update(parents)
            added.append(DataFile("/".join(path), source.text.encode("utf-8", "replace")))
    return (*files, *added)


def measure_extra_tmp_bytes(sources: Iterable[Source]) -> int:
    """Return the space that the sources need beyond `SOURCES_BYTES`, in multiples of that.

    Most programs need none, and so can share the waiting JVMs.
    """
    pages = sum(-(-len(source.text.encode("utf-8", "replace")) // _PAGE) for source in sources)
    return max(pages * _PAGE - 1, 0) // SOURCES_BYTES * SOURCES_BYTES


def _split(name: str) -> tuple[str, ...]:
    """Return the parts of a path, several times faster than `pathlib`."""
    return tuple(part for part in name.split("/") if part not in {"", "."})


def _list_parents(path: tuple[str, ...]) -> list[tuple[str, ...]]:
    return [path[:length] for length in range(len(path))]


def _is_valid(path: tuple[str, ...]) -> bool:
    name = "/".join(path).encode("utf-8", "replace")
    is_inside = bool(path) and ".." not in path
    is_short = len(name) <= _PATH_BYTES_MAX and max(map(len, name.split(b"/"))) <= _NAME_BYTES_MAX
    return is_inside and is_short and b"\0" not in name
