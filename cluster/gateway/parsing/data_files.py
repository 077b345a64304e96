"""Normalizes the names of a program's data files, and validates the files before a worker gets them."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable
from itertools import pairwise

from cluster.api.schema_errors import quoted
from cluster.api.schemas import DATA_NAME, FILE_NAME_CHARACTERS_MAX, NAME_BYTES_MAX
from cluster.wire.jobs import DataFile

PAGE = 4096
"""Page size of the in-memory file system for files: each takes whole pages, and one more for its name."""

PATH_MAX = 4096
"""Characters of a path before it is normalized: Linux opens no longer one."""

_DATA_NAME = re.compile(DATA_NAME)
_CURRENT_DIRECTORY = re.compile(r"^(\./)+")


class InvalidFiles(Exception):
    """Files that can't be given to a program; the text says which file and why."""


def data_files(named: Iterable[tuple[str, bytes]], tmp_bytes: int) -> tuple[DataFile, ...]:
    """Return the files for the program's working directory, which holds `tmp_bytes`.

    Raises:
        InvalidFiles: a name leads out of the directory or occurs twice, or the files are too large.
    """
    files: dict[str, bytes] = {}
    for name, data in named:
        path = normalize_path(name)
        if path in files:
            raise InvalidFiles(f"the file {name} is there twice")
        files[path] = data
    found = tuple(DataFile(name, data) for name, data in sorted(files.items()))
    if (usage := total_disk_usage(found)) > tmp_bytes:
        raise InvalidFiles(f"the files take {usage} bytes: at most {tmp_bytes} are allowed")
    # With the slash as the lowest character, a folder's files follow directly after the folder's own name.
    for first, second in pairwise(sorted(files, key=lambda path: path.replace("/", "\0"))):
        if second.startswith(f"{first}/"):
            raise InvalidFiles(f"{first} can't be a file and the folder of {second}")
    return found


def total_disk_usage(files: Iterable[DataFile]) -> int:
    """Return the bytes that files take in the working directory, at most."""
    return sum(disk_usage(file.name, len(file.data)) for file in files)


def disk_usage(name: str, size: int) -> int:
    """Return the bytes that a file of that size takes in the working directory, at most."""
    return (size + PAGE - 1) // PAGE * PAGE + PAGE * (1 + name.count("/"))


def normalize_path(name: str) -> str:
    r"""Return a data file's path from the working directory, for a name as people type it on any system.

    Folders may be separated by `\`, and `./` may be in front. The name is normalized to NFC, as sources are:
    some systems use NFD for file names.

    Raises:
        InvalidFiles: the name leads out of the directory, or Linux has no such file.
    """
    if len(name) > FILE_NAME_CHARACTERS_MAX or not _DATA_NAME.fullmatch(name):
        raise InvalidFiles(f"{quoted(name)}: {_name_error(name)}")
    path = unicodedata.normalize("NFC", _CURRENT_DIRECTORY.sub("", name.replace("\\", "/")))
    if max(map(len, path.encode().split(b"/"))) > NAME_BYTES_MAX:
        raise InvalidFiles(f"{quoted(name)}: the name has more than {NAME_BYTES_MAX} bytes")
    return path


def _name_error(name: str) -> str:
    """Return what is wrong with a name, and what to do about it."""
    if len(name) > FILE_NAME_CHARACTERS_MAX:
        return f"the name has more than {FILE_NAME_CHARACTERS_MAX} characters"
    last = re.split(r"[/\\]", name)[-1]
    if not last.strip("."):
        return "this is the name of a folder, not of a file"
    if not _DATA_NAME.fullmatch(last):
        return "the name of a file can't contain `:` or control characters"
    return f"write {quoted(last)}, or its path from the program's own folder"
