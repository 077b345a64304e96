"""Reads the files of a build."""

from __future__ import annotations

import os
import re
from contextlib import suppress
from pathlib import Path

from cluster.projects.boundary import check_readable
from cluster.projects.dependencies import BUILD_FILE_MAX, DependencyError
from cluster.projects.layout import BUILD_FILES
from cluster.text_files import decode_source

_ENCODING = re.compile(r"""(?:\.sourceEncoding>|<encoding>|options\*?\.encoding\s*=)[\s"']*([\w-]+)""")
_ENTRY = re.compile(r"^[ \t]*([^\s=:#!]+)[ \t]*[=: \t][ \t]*(.*)$", re.MULTILINE)


def read_text(file: Path) -> str:
    """Return the text of a build file. A wrongly guessed encoding affects no coordinate, which is ASCII."""
    try:
        with check_readable(file).open("rb") as stream:
            data = stream.read(4 * BUILD_FILE_MAX + 4)
    except OSError as error:
        raise DependencyError(f"cannot read {file}: {error.strerror}") from error
    return decode_source(data).text


def read_optional(file: Path) -> str:
    """Return the text of a file that a build may lack; empty if it does."""
    return read_text(file) if file.is_file() else ""


def find_legacy_encoding(source: Path) -> str:
    """Return the encoding that the nearest build above a source states; empty for UTF-8, or without one."""
    builds = (folder / name for folder in source.absolute().parents for name in BUILD_FILES)
    with suppress(DependencyError, LookupError, OSError, UnicodeError):
        for found in filter(None, (_ENCODING.search(read_optional(build)) for build in builds)):
            is_legacy = "é".encode(found[1], "replace") != "é".encode()  # raises for an unknown name
            return found[1] if is_legacy else ""
    return ""


def read_entries(text: str) -> list[tuple[str, str]]:
    """Return the names and values in the text of a `.properties` file."""
    return [(name, value.strip()) for name, value in _ENTRY.findall(re.sub(r"\\\r?\n[ \t]*", "", text))]


def name_file(file: Path, root: Path) -> str:
    """Return the path of a file from a folder, with slashes on every system."""
    return Path(os.path.relpath(file, root)).as_posix()
