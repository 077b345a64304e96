"""Reads the files of a program: sources for the compiler, and data for its working directory."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePath

from cluster.api.jars import JAR_ENDING
from cluster.api.schemas import FILES_MAX, SOURCE_ENDING
from cluster.errors import JobError
from cluster.limits import MIB
from cluster.text_files import NotText, text_of

DATA_MAX = 24 * MIB
"""Bytes of data files that are read: no gateway takes larger requests."""

_COMPILED = ".class"


def files_of(given: Sequence[Path]) -> list[Path]:
    """Return the files that are given, and those in the folders that are.

    Hidden files and compiled classes are left out of folders.

    Raises:
        JobError: there are more files than a program may have.
    """
    found: dict[str, Path] = {}
    for path in given:
        for file in _inside(path) if path.is_dir() else (path,):
            found.setdefault(os.path.abspath(file), file)
            if len(found) > FILES_MAX:
                raise JobError(f"{path}: a program has at most {FILES_MAX} files: name those that it needs")
    return list(found.values())


def _inside(folder: Path) -> Iterator[Path]:
    for place, folders, files in os.walk(folder):
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        for name in sorted(files):
            file = Path(place, name)
            if not name.startswith(".") and not name.endswith(_COMPILED) and file.is_file():  # no pipe
                yield file


def sources_of(files: Sequence[Path], given: Sequence[Path]) -> list[Path]:
    """Return the sources among the files; if a single one is given, whatever its name, as for plain `java`.

    Raises:
        JobError: there is none.
    """
    found = [file for file in files if file.suffix == SOURCE_ENDING]
    if not found and (len(given) > 1 or given[0].is_dir()):
        raise JobError(f"none of these files is a Java source: its name must end in {SOURCE_ENDING}")
    if not found and given[0].suffix == JAR_ENDING:
        raise JobError(
            f"{given[0]}: a jar can't run alone: name it together with a Java source that calls its `main`"
        )
    return found or list(files)


def read_data(files: Sequence[Path], sources: Sequence[Path]) -> dict[str, bytes]:
    """Read the files that are no sources; return their contents by their places in the working directory.

    The places count from the nearest folder that holds all the files, sources included.

    Raises:
        JobError: a file can't be read, all are too large, or they have no folder in common.
    """
    names = common_names([Path(os.path.abspath(file)) for file in files])
    found: dict[str, bytes] = {}
    left = DATA_MAX
    for name, file in zip(names, files, strict=True):
        if file in sources:
            continue
        try:
            with file.open("rb") as opened:
                found[name] = opened.read(left + 1)
        except OSError as error:
            raise JobError(f"{file}: {error.strerror}") from error
        left -= len(found[name])
        if left < 0:
            raise JobError(f"{file}: the data files have more than {DATA_MAX // MIB} MiB together")
    return found


def read_sources(files: Sequence[Path]) -> dict[str, str]:
    """Read source files; return their texts by the names that the compiler gets.

    Raises:
        JobError: a file can't be read as text, or the files have no folder in common.
    """
    names = common_names([Path(os.path.abspath(file)) for file in files])
    return {name: read_source(file) for name, file in zip(names, files, strict=True)}


def common_names(files: Sequence[PurePath]) -> list[str]:
    """Name absolute paths from the nearest folder that holds them all, with slashes on every system.

    Raises:
        JobError: there is no such folder, as the files are on several drives of Windows.
    """
    for folder in files[0].parents:
        if all(file.is_relative_to(folder) for file in files):
            return [file.relative_to(folder).as_posix() for file in files]
    raise JobError("the files are on different drives: put them into one folder")


def read_source(file: Path) -> str:
    """Return the text of a source file, with line feeds; raise JobError if it can't be read as text."""
    try:
        return text_of(file.read_bytes()).replace("\r\n", "\n").replace("\r", "\n")
    except OSError as error:
        raise JobError(f"{file}: {error.strerror}") from error
    except NotText as error:
        raise JobError(f"{file}: {error}") from error
