"""Assembles a source from generated lines and ranges of the author's source, and records their origins."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable

import attrs

LINE_END = re.compile(r"\r\n?|\n")
_NEW_LINE = " \n"
"""The space keeps a carriage return before it from joining the line feed."""
_PRINTED = re.compile(r"[^\t\r\n]+")


@attrs.frozen
class Origin:
    """The place in the author's source that a line of the wrapped source stands for.

    Attributes:
        line: from 1.
        index: for a generated line, the characters before that place in its line; None for a copied line.
    """

    line: int
    index: int | None = None


@attrs.frozen
class Copy:
    """A range of the author's source in characters, and its `offset` in the wrapped one in UTF-16 units."""

    start: int
    end: int
    offset: int


@attrs.frozen
class WrappedSource:
    """A compilation unit made of bare statements; it has an origin for each line.

    Attributes:
        unshared: variables that a method or class mentions, but that stay local because they have `var`.
    """

    text: str
    origins: tuple[Origin, ...]
    copies: tuple[Copy, ...]
    unshared: frozenset[str] = frozenset()


def count_units(text: str) -> int:
    """Return the length of a text in UTF-16 code units."""
    return len(text.encode("utf-16-le", "surrogatepass")) // 2


def _blank(text: str) -> str:
    """Return white space that takes the same columns for javac."""
    return _PRINTED.sub(lambda found: " " * count_units(found[0]), text)


class Section:
    """Collects consecutive lines of the wrapped source. Its `size` is in UTF-16 units."""

    def __init__(self, source: str) -> None:
        self._source = source
        self._line_starts = [0, *(found.end() for found in LINE_END.finditer(source))]
        self._pieces: list[str] = []
        self._copied_to: int | None = None
        self.origins: list[Origin] = []
        self.copies: list[Copy] = []
        self.size = 0

    @property
    def text(self) -> str:
        """The lines, each after a line feed."""
        return "".join(self._pieces)

    def add(self, line: str, offset: int) -> None:
        """Add a generated line, which stands for this offset in the source."""
        number = self._find_line(offset)
        line_start = self._line_starts[number - 1]
        self.origins.append(Origin(number, index=offset - line_start))
        self._copied_to = None
        self._append(_NEW_LINE + line)

    def copy(self, start: int, end: int, omitted: Iterable[tuple[int, int]] = ()) -> None:
        """Add a range of the source, with white space in place of the `omitted` ranges."""
        first_line = self._find_line(start)
        last_line = self._find_line(end)
        continues_last_copy = start == self._copied_to
        if not continues_last_copy:
            line_start = self._line_starts[first_line - 1]
            indentation = _blank(self._source[line_start:start])
            self.origins.append(Origin(first_line))
            self._append(_NEW_LINE + indentation)
        for line in range(first_line + 1, last_line + 1):
            self.origins.append(Origin(line))
        self.copies.append(Copy(start, end, offset=self.size))
        position = start
        for omitted_start, omitted_end in omitted:
            self._append(self._source[position:omitted_start])
            self._append(_blank(self._source[omitted_start:omitted_end]))
            position = omitted_end
        self._append(self._source[position:end])
        self._copied_to = end

    def _find_line(self, offset: int) -> int:
        """Return the number of the source's line at an offset, from 1."""
        return bisect_right(self._line_starts, offset)

    def _append(self, text: str) -> None:
        self._pieces.append(text)
        self.size += count_units(text)


def join_sections(sections: Iterable[Section]) -> WrappedSource:
    text = ""
    origins = [Origin(1, 0)]  # each line begins with its line feed, so the first is empty
    copies: list[Copy] = []
    for section in sections:
        offset = count_units(text)
        copies += (attrs.evolve(copy, offset=copy.offset + offset) for copy in section.copies)
        text += section.text
        origins += section.origins
    return WrappedSource(text, tuple(origins), tuple(copies))
