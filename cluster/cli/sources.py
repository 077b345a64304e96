"""Reads the files of a program: sources for the compiler, and data for its working directory."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path, PurePath

import click

from cluster.api.jars import JAR_ENDING
from cluster.api.schemas import FILES_MAX, PROGRAM_FILES_MAX, SOURCE_ENDING
from cluster.cli.announcements import describe_largest
from cluster.errors import JobError
from cluster.limits import MIB
from cluster.projects.boundary import check_readable
from cluster.projects.model import Project, list_files
from cluster.source.declarations import has_top_level_main, read_declarations
from cluster.text_files import LEGACY_ENCODING, decode_source

DATA_MAX = 24 * MIB
"""Bytes of data files that are read: no gateway takes larger requests."""

FOLDER_FILES_MAX = 500
"""Files that are taken from folders outside a project, as in the playground."""

STANDARD_INPUT = Path("-")
"""The argument that stands for a source on standard input."""

_SHEBANG = re.compile(r"\A#![^\r\n]*")


def files_of(given: Sequence[Path], project: Project | None = None) -> list[Path]:
    """Return the files that are given, and those in the folders that are.

    Hidden files and compiled classes are left out of folders. A project may have more files than a folder
    that was perhaps named by mistake, and then loses its build output.

    Raises:
        JobError: there are more files than a program may have.
    """
    found: dict[str, Path] = {}
    output: set[str] = set()
    limit = PROGRAM_FILES_MAX if project else FOLDER_FILES_MAX
    for path in given:
        for file in list_files(path) if path.is_dir() else (path,):
            found.setdefault(os.path.abspath(file), file)
            if project and file != path and project.layout.is_build_output(project.path_of(file) or ""):
                output.add(os.path.abspath(file))
            if len(found) - len(output) > limit:
                raise JobError(f"{path}: a program has at most {limit} files: name those that it needs")
    return [file for key, file in found.items() if len(found) <= FILES_MAX or key not in output]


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
    return read_files({name: file for name, file in zip(names, files, strict=True) if file not in sources})


def read_files(files: Mapping[str, Path]) -> dict[str, bytes]:
    """Read data files; raise JobError if one can't be read, or all are too large."""
    found: dict[str, bytes] = {}
    left = DATA_MAX
    for name, file in files.items():
        try:
            with check_readable(file).open("rb") as opened:
                found[name] = opened.read(left + 1)
        except OSError as error:
            raise JobError(f"{file}: {error.strerror}") from error
        left -= len(found[name])
        if left < 0:
            largest = describe_largest(files.values())
            raise JobError(f"{file}: the data files have more than {DATA_MAX // MIB} MiB together. {largest}")
    return found


def read_sources(files: Sequence[Path], known: Mapping[Path, str] | None = None) -> dict[str, str]:
    """Read source files, except `known` ones; return their texts by the names that the compiler gets.

    Raises:
        JobError: a file can't be read as text, or the files have no folder in common.
    """
    names = common_names([Path(os.path.abspath(file)) for file in files])
    return {
        name: known[file] if known and file in known else read_source(file)
        for name, file in zip(names, files, strict=True)
    }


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
    """Return the text of a source, and warn if its encoding is guessed; raise JobError if it is no text."""
    try:
        return _decode(check_readable(file).read_bytes(), file)
    except OSError as error:
        raise JobError(f"{file}: {error.strerror}{_suggest_source(file)}") from error


def _suggest_source(file: Path) -> str:
    """Name the source of a class, because `java` takes a class's name where `run` takes a file."""
    source = f"{str(file).removesuffix('.class')}.java"
    return f". Did you mean {source}?" if os.path.isfile(source) else ""


def read_piped_source() -> tuple[Path, str]:
    """Read a source from standard input; return the file that it would be saved as, and its text.

    Raises:
        JobError: it is empty, too large, or no text.
    """
    data = sys.stdin.buffer.read(DATA_MAX + 1) if sys.stdin is not None else b""
    if len(data) > DATA_MAX:
        raise JobError(f"the source on standard input has more than {DATA_MAX // MIB} MiB")
    if not data.strip():
        raise JobError("standard input has no source: pipe one into the command, or name a file")
    text = _decode(data, STANDARD_INPUT)
    declarations = read_declarations(text)
    classes = () if has_top_level_main(text) else (declarations.public, *declarations.types)
    return Path(next(filter(None, classes), "Main") + SOURCE_ENDING), text


def _decode(data: bytes, file: Path) -> str:
    text, is_legacy = decode_source(data)
    if is_legacy and "\0" in text:
        raise JobError(f"{file}: this is a binary file, not a Java source")
    if is_legacy:
        from cluster.projects.files import find_legacy_encoding  # slow to import

        if stated := find_legacy_encoding(file):
            text = decode_source(data, stated).text
        else:
            _warn_once(f"{file}{LEGACY_ENCODING}")
    # As for plain `java`, a file with another ending may be a script. Its first line stays, but is empty.
    return text if file.suffix == SOURCE_ENDING else _SHEBANG.sub("", text)


def _warn_once(text: str) -> None:
    """Print a warning, unless the running command has done so."""
    context = click.get_current_context(silent=True)
    printed = context.meta.setdefault(__name__, set()) if context else set()
    if text not in printed:
        printed.add(text)
        click.echo(f"warning: {text}", err=True)
