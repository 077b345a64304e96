"""Reads a CSV file as people save it: finds its separator and its row of column names."""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import islice, pairwise
from statistics import median_high
from typing import NamedTuple

import attrs

from cluster.errors import ConfigError
from cluster.teaching.api.exercises import TEXT_MAX
from cluster.teaching.class_grading.students.headings import (
    count_known_headings,
    may_be_id_heading,
    normalize_heading,
)
from cluster.text_files import LEGACY_ENCODING, REMEDY, decode_source

Row = list[str]

ADDRESS = re.compile(r"[^\s@,;]{1,100}@[^\s@,;.]{1,100}\.[^\s@,;]{1,100}")

COLUMNS_MAX = 2000
"""A gradebook has several columns for each assignment."""

CELLS_MAX = 20_000_000
"""Rows times columns: short rows are filled up."""

_SEPARATORS = ",;\t|"
_SEPARATOR_HINT = re.compile(r"\A\"?sep=.\"?[,;\t]*(?=\n)", re.IGNORECASE)
"""An optional first line for Excel."""

_FIELD_MAX = 64 * 1024 * 1024
"""Characters of a cell: a worksheet contains each student's online text."""

_HEAD_ROWS = 40
"""Rows in which the column names are looked for."""

_QUOTED_MAX = 40

_DIGITS = re.compile(r"\d+")

_NAMELIKE = re.compile("sid|uin|dni|perm|last", re.IGNORECASE)
"""Known headings that may as well be a student's login or name."""

_JOINERS = "\u200c\u200d\u180e"
"""Invisible characters that are part of the spelling in Persian, Sinhala, Mongolian and other scripts."""

_BREAK_HINTS = str.maketrans("", "", "\u00ad\u2060")
"""The soft hyphen and the word joiner only say where a line may break."""


@attrs.frozen
class Table:
    """The rows below the column names. All are as long as `header`, and none is empty.

    Attributes:
        file: its name, for messages.
        lines: the line in which each row starts.
        separator: empty if there is only one column.
        warnings: about the encoding, and about rows that are ignored or may be misread.
        has_headings: if the file has none, `header` is `Column 1`, `Column 2` and so on.
        surplus: for the line of each row that has more cells than there are column names, how many more.
        named_width: the number of columns without those that only such rows have.
    """

    file: str
    header: Row
    rows: tuple[Row, ...]
    lines: tuple[int, ...]
    separator: str
    warnings: tuple[str, ...]
    has_headings: bool = True
    surplus: Mapping[int, int] = attrs.field(factory=dict)
    named_width: int = 0

    def describe_row(self, at: int) -> str:
        """Return a row's place and beginning."""
        return f"{self.file}: line {self.lines[at]} ({_quote(self.rows[at])})"


class _Record(NamedTuple):
    line: int
    last_line: int
    cells: Row

    @property
    def width(self) -> int:
        """The number of cells without the empty ones at the end."""
        return max(at for at, cell in enumerate(self.cells, 1) if cell.strip())


def read_table(data: bytes, file: str, headings: Collection[str] = ()) -> Table:
    """Read a CSV file.

    Args:
        headings: column names that the teacher has used.

    Raises:
        ConfigError: it is none, has no row below the column names, or has a quote that is not closed.
    """
    text, is_legacy = decode_source(data)
    if re.match(r"\s*<(?:[!?]|html|table)", text, re.IGNORECASE):
        raise ConfigError(f"{file}: this is HTML or XML: open it in a spreadsheet, and save it as CSV")
    text = _SEPARATOR_HINT.sub("", text)
    csv.field_size_limit(max(csv.field_size_limit(), _FIELD_MAX))
    try:
        separator = max(_SEPARATORS, key=lambda each: _rate_separator(text, each))
        records = list(_parse(text, separator))
    except csv.Error as error:
        raise ConfigError(f"{file}: not a valid CSV file: {error}") from error
    _check_quotes(text, separator, records, file)
    table = _arrange(records, separator, file, headings)
    warnings = [f"{file}{LEGACY_ENCODING}: if names are wrong, {REMEDY}"] if is_legacy else []
    return attrs.evolve(table, warnings=(*warnings, *table.warnings))


def _parse(text: str, separator: str) -> Iterator[_Record]:
    """Yield the rows that are not empty."""
    reader = csv.reader(io.StringIO(text), delimiter=separator, skipinitialspace=True)
    line = 1
    for cells in reader:
        if any(map(str.strip, cells)):
            yield _Record(line, reader.line_num, cells)
        line = reader.line_num + 1


def _rate_separator(text: str, separator: str) -> tuple[int, ...]:
    """Prefer the separator that shows known headings, then the one that gives rows of equal length.

    Names contain commas, as `Roe, Dan` does. So tabs win if most rows have them, since no name has one. In a
    tie, a separator loses if spaces follow it, as they follow punctuation.
    """
    head = list(islice(_parse(text, separator), _HEAD_ROWS))
    if not head:
        return ()
    header, *rows = head[_find_header(head) :]
    equal = sum(len(row.cells) == len(header.cells) for row in rows)
    tabbed = sum(row.width > 1 and not row.cells[0].endswith((",", ";")) for row in (header, *rows))
    is_tabbed = separator == "\t" and 2 * tabbed > len(rows) + 1
    spaced = text.count(f"{separator} ") if header.width > 1 else 0
    return _count_headings(header.cells), is_tabbed, header.width > 1, equal, header.width, -spaced


def _find_header(head: Sequence[_Record]) -> int:
    """Return the index of the column names. Titles and details of the course may be above them."""
    counts = [_count_headings(each.cells) for each in head]
    if max(counts) > 1:
        return counts.index(max(counts))
    # A single known heading may be a student's cell, such as the role `Student`, or part of a title.
    widths = [each.width for each in head]
    first = next((at for at in range(len(head) - 1) if 2 * widths[at] > median_high(widths[at + 1 :])), 0)
    if max(widths) == 1:
        return counts.index(max(counts))
    wider = (at for at in range(first, len(head)) if counts[at] and widths[at] > max([0, *widths[:at]]))
    return next(wider, first)


def _count_headings(row: Row) -> int:
    cells = [cell.strip() for cell in row[:COLUMNS_MAX]]
    is_certain = count_known_headings([cell for cell in cells if not _NAMELIKE.fullmatch(cell)])
    return count_known_headings(cells) if is_certain and not any(map(ADDRESS.fullmatch, cells)) else 0


def _check_quotes(text: str, separator: str, records: Sequence[_Record], file: str) -> None:
    """Refuse a quote that is not closed, because the following rows would be part of its cell."""
    lines = text.split("\n")
    for record in records:
        if record.last_line > record.line:
            own = io.StringIO("\n".join(lines[record.line - 1 : record.last_line]))
            try:
                next(csv.reader(own, delimiter=separator, skipinitialspace=True, strict=True))
            except csv.Error:
                raise ConfigError(
                    f'{file}: line {record.line} has a quote (") that is not closed: close or remove it'
                ) from None


def _list_columns(first: Row, below: Sequence[_Record]) -> list[tuple[str, list[str]]]:
    """Return each cell of the first row with the filled cells below it."""
    rows = [_resize([cell.strip() for cell in each.cells], len(first)) for each in below[:_HEAD_ROWS]]
    return [
        (cell, [row[at] for row in rows if row[at] and row != first])
        for at, cell in enumerate(first[:COLUMNS_MAX])
    ]


def _has_headings(columns: Sequence[tuple[str, list[str]]], headings: Collection[str]) -> bool:
    """Whether the first row can't be a student's. A heading that is taken for a student loses nobody."""
    used = {normalize_heading(each) for each in headings if not each.isdecimal()} - {""}
    words = " ".join(cell for cell, _cells in columns).casefold().split()
    for at, (cell, cells) in enumerate(columns):
        # The login `sid` may be above the login `ab12`, but not above `1002`. `SID` is above any number.
        is_number = _DIGITS.search if cell.isupper() else _DIGITS.fullmatch
        is_above_numbers = bool(cells) and all(map(is_number, cells))
        # As in `sid,Sid Lee`. Above numbers, `SID` is a heading, unless the row has this word again.
        is_name = _NAMELIKE.fullmatch(cell) and (words.count(cell.casefold()) > 1 or not is_above_numbers)
        is_known = (_is_known(cell) and not is_name) or normalize_heading(cell) in used
        # Each student may have the role `Student`.
        if (is_known and {*cells} != {cell}) or cell == f"Column {at + 1}":
            return True
    return False


def _may_be_student(columns: Sequence[tuple[str, list[str]]], headings: Collection[str]) -> bool:
    """Whether only a word such as `SID` speaks for headings, and another cell may be a full name."""
    others = [column for column in columns if not _NAMELIKE.fullmatch(column[0])]
    is_chosen = any(cell in headings for cell, _cells in columns if cell)
    has_full_name = any(" " in cell for cell, _cells in others)
    return has_full_name and not is_chosen and not _has_headings(others, headings)


def _is_known(cell: str) -> bool:
    return bool(count_known_headings([cell])) or (may_be_id_heading(cell) and not _DIGITS.search(cell))


def _arrange(records: Sequence[_Record], separator: str, file: str, headings: Collection[str]) -> Table:
    start = _find_header(records[:_HEAD_ROWS]) if records else 0
    header = [cell.strip() for cell in records[start].cells] if records else []
    body = records[start + 1 :]
    warnings = [
        f"{file}: line {each.line} ({_quote(each.cells)}) is above the column names, and is ignored"
        for each in records[:start]
    ]
    columns = [] if any(map(ADDRESS.fullmatch, header)) else _list_columns(header, body)
    has_headings = not records or _has_headings(columns, headings)
    is_above_addresses = any(cell and cells and all(map(ADDRESS.fullmatch, cells)) for cell, cells in columns)
    is_guess = not has_headings and is_above_addresses and not any(map(_DIGITS.search, header))
    if is_guess or (has_headings and _may_be_student(columns, headings)):
        has_headings = True
        warnings.append(
            f"{file}: line {records[start].line} ({_quote(header)}) is read as the column names. If it is a "
            "student, add a row above it that calls the column of IDs `ID`"
        )
    if not has_headings:
        if columns:
            warnings.append(
                f"{file}: line {records[start].line} ({_quote(header)}) is read as a student. If it has the "
                "column names, call the column of IDs `ID`"
            )
        header = [f"Column {at + 1}" for at in range(len(header))]
        body = records[start:]
    rows = []
    surplus = {}
    for record in body:
        if [cell.strip().lstrip("\ufeff") for cell in record.cells[: len(header) + 1]] == header:
            warnings.append(f"{file}: line {record.line} repeats the column names, and is ignored")
            continue
        if any(map(str.strip, record.cells[len(header) :])):
            surplus[record.line] = record.width - len(header)
            warnings.append(
                f"{file}: line {record.line} ({_quote(record.cells)}) has more cells than there are column "
                f"names: put a cell that contains {separator!r} in quotes"
            )
        rows.append(record)
    if not rows:
        raise ConfigError(f"{file}: expected a row of column names, and below it a row for each student")
    width = max(len(header), *(each.width for each in rows))
    if width > COLUMNS_MAX or width * len(rows) > CELLS_MAX:
        raise ConfigError(f"{file}: a class list may have {COLUMNS_MAX} columns and {CELLS_MAX} cells")
    cells = tuple(_resize(each.cells, width) for each in rows)
    lines = tuple(each.line for each in rows)
    separator = separator if width > 1 else ""
    labels = _resize(header, width)
    return Table(file, labels, cells, lines, separator, tuple(warnings), has_headings, surplus, len(header))


def _resize(row: Row, width: int) -> Row:
    return row[:width] + [""] * (width - len(row))


def _quote(row: Row) -> str:
    text = clean_cell(", ".join(cell[:_QUOTED_MAX] for cell in row[:_QUOTED_MAX] if cell.strip()))
    return text if len(text) <= _QUOTED_MAX else f"{text[:_QUOTED_MAX]}…"


def clean_cell(text: str) -> str:
    """Return an ID or a name as one line without invisible characters, except those of its spelling."""
    if not text.isprintable():
        text = "".join(
            char if char.isprintable() or (char in _JOINERS and _takes_joiner(before)) else " "
            for before, char in pairwise(" " + text.translate(_BREAK_HINTS))
        )
    return " ".join(text.split())[:TEXT_MAX]


def _takes_joiner(char: str) -> bool:
    return char.isprintable() and not char.isascii()
