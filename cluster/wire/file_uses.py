"""The files that a program and its tests have used, which a job reports with `Options.watches_files`."""

from __future__ import annotations

import enum
from collections.abc import Iterable
from itertools import islice

import msgspec

FILE_USES_MAX = 5000
"""Uses that one result lists."""


class FileUseKind(enum.StrEnum):
    """The kinds of use of a file or a folder.

    `read`: it was opened for reading, or that was refused because it is secret. `examined`: it was listed, or
    its existence or attributes were asked for. `written`: it was opened for writing, created, moved or
    deleted. `missing`: it does not exist, or could not be created because its folder does not.
    `read_only`: protection refused a change. `unlisted`: the list is incomplete.
    """

    READ = "read"
    EXAMINED = "examined"
    WRITTEN = "written"
    MISSING = "missing"
    READ_ONLY = "read_only"
    UNLISTED = "unlisted"


class UsedFile(msgspec.Struct, frozen=True):
    """The first use of this kind of a file or a folder, by the program or by other code.

    Attributes:
        kind: what happened to it.
        path: relative to the working directory, which is `.` itself. A resource has the path of its file.
        file, line: the place in the program; empty and 0 if only the tests or a library were running.
    """

    kind: FileUseKind
    path: str
    file: str = ""
    line: int = 0

    @property
    def by_program(self) -> bool:
        """Whether code of the program was running."""
        return bool(self.file)


UNLISTED = UsedFile(FileUseKind.UNLISTED, ".")


def merge_file_uses(uses: Iterable[UsedFile]) -> tuple[UsedFile, ...]:
    """Return the uses of several runs without repetitions."""
    first: dict[tuple[str, str, bool], UsedFile] = {}
    for use in uses:
        first.setdefault((use.kind, use.path, use.by_program), use)
    if len(first) > FILE_USES_MAX:
        return (*islice(first.values(), FILE_USES_MAX), UNLISTED)
    return tuple(first.values())
