"""Keeps the grades of a class in a temporary file, so that memory does not grow with their output."""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import IO, overload

import attrs
import msgspec

from cluster.teaching.scoring.model.part import Part
from cluster.teaching.scoring.points.grades import Grade, Test

_DETAILS = msgspec.msgpack.Decoder(tuple[tuple[Test, ...], str, tuple[Part, ...]])


class GradeSpool(Sequence[Grade]):
    """A list of grades whose tests, parts and compiler messages are read from `file` on each access."""

    def __init__(self, file: IO[bytes]) -> None:
        self._file = file
        self._entries: list[tuple[Grade, int, int]] = []

    def append(self, grade: Grade) -> None:
        offset = self._file.seek(0, os.SEEK_END)
        size = self._file.write(msgspec.msgpack.encode((grade.tests, grade.compiler, grade.parts)))
        self._entries.append((attrs.evolve(grade, tests=(), compiler="", parts=()), offset, size))

    def sort_by_name(self) -> None:
        self._entries.sort(key=lambda entry: entry[0].name.casefold())

    def __len__(self) -> int:
        return len(self._entries)

    @overload
    def __getitem__(self, index: int) -> Grade: ...

    @overload
    def __getitem__(self, index: slice) -> Sequence[Grade]: ...

    def __getitem__(self, index: int | slice) -> Grade | Sequence[Grade]:
        """Read one grade, or several."""
        if isinstance(index, slice):
            return [self[at] for at in range(len(self))[index]]
        grade, offset, size = self._entries[index]
        self._file.seek(offset)
        tests, compiler, parts = _DETAILS.decode(self._file.read(size))
        return attrs.evolve(grade, tests=tests, compiler=compiler, parts=parts)
