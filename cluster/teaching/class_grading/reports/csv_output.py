"""Writes tables as spreadsheets and learning platforms read them."""

from __future__ import annotations

import codecs
import csv
import io
import locale
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Literal

import attrs

from cluster.formatting import number, shown

Cell = str | float | int | None

_FORMULA = ("=", "+", "-", "@", "\t", "\r", "\n", "\uff1d", "\uff0b", "\uff0d", "\uff20")
"""Prefixes of a spreadsheet formula; the last four are full-width forms."""

_BEFORE = " '\"\u00a0"
"""Leading characters that spreadsheets skip."""


@attrs.frozen
class Dialect:
    """How a table is written.

    Attributes:
        separator: between cells.
        decimal: the decimal point or comma.
        is_guessed: the teacher did not choose it.
    """

    separator: str = ","
    decimal: Literal[".", ","] = "."
    is_guessed: bool = attrs.field(default=False, eq=False)

    def follow(self, separator: str) -> Dialect:
        """Return the dialect for a list with this separator, which also shows its spreadsheet's locale."""
        if not separator or (self.decimal == "," and not self.is_guessed):
            return self
        decimals: dict[str, Literal[".", ","]] = {",": ".", ";": ","} if self.is_guessed else {}
        return Dialect(separator, decimals.get(separator, self.decimal))


def dialect_of_this_machine() -> Dialect:
    """Return the dialect of this computer's locale: with a decimal comma, `7.5` would be a date."""
    with suppress(locale.Error):
        before = locale.setlocale(locale.LC_NUMERIC)
        try:
            locale.setlocale(locale.LC_NUMERIC, "")
            if locale.localeconv()["decimal_point"] == ",":
                return Dialect(";", ",", is_guessed=True)
        finally:
            locale.setlocale(locale.LC_NUMERIC, before)
    return Dialect(is_guessed=True)


def encode_rows(rows: Iterable[Sequence[Cell]], dialect: Dialect = Dialect()) -> Iterator[bytes]:
    """Yield a table as CSV in UTF-8, with the byte order mark that Excel needs."""
    yield codecs.BOM_UTF8
    for row in rows:
        line = io.StringIO(newline="")
        writer = csv.writer(line, delimiter=dialect.separator, lineterminator="\r\n")
        writer.writerow(_cell(cell, dialect) for cell in row)
        yield line.getvalue().encode(errors="replace")


def _cell(cell: Cell, dialect: Dialect) -> str:
    if cell is None:
        return ""
    if isinstance(cell, int | float):
        return number(cell).replace(".", dialect.decimal)
    return as_text(shown(cell))


def as_text(text: str) -> str:
    """Escape a text that a spreadsheet would evaluate as a formula; numbers stay numbers."""
    begins = text.startswith(_FORMULA) or text.lstrip(_BEFORE).startswith(_FORMULA)
    return f"'{text}" if begins and text != "-" and not _is_number(text) else text


def _is_number(text: str) -> bool:
    digits = text.removeprefix("-").replace(",", ".", 1)
    return digits.replace(".", "", 1).isdecimal() and digits.isascii()
