"""Reads a class list: Moodle's grading worksheet, Canvas' gradebook, or another CSV file.

Columns are recognised by their contents where possible, because their names are translated.
"""

from __future__ import annotations

import csv
import io
import re
import unicodedata
from collections.abc import Sequence

import attrs

from cluster.errors import ConfigError
from cluster.text_files import NotText, text_of

Row = list[str]

_SEPARATOR_HINT = re.compile(r"\Asep=.\r?\n", re.IGNORECASE)
"""An optional first line for Excel."""

_PARTICIPANT = re.compile(r"(\D+)(\d+)")
_FEEDBACK = re.compile("feedback|comment|kommentar|comentari|反馈|回饋|フィードバック|отзыв", re.IGNORECASE)
_GROUP = re.compile("group|gruppe|groupe|grupo|gruppo|groep|grupa|小组|群組|グループ|группа", re.IGNORECASE)
_GRADE = re.compile(
    "grade|bewertung|note|calificación|nota|valutazione|cijfer|成绩|成績|評点|оценка", re.IGNORECASE
)
_MAXIMUM = re.compile("ma[xs]s?im|máxim|bestwert|höchst|最高|最大|максим", re.IGNORECASE)
_SCALE = re.compile("scale|skala|barème|escala|scala|schaal|量表|шкала", re.IGNORECASE)
_FIELD_MAX = 64 * 1024 * 1024
"""Characters of a cell: a worksheet contains each student's online text."""


@attrs.frozen
class ClassList:
    """A table with a row for each student. Cells are kept verbatim. A missing column has the index None.

    Attributes:
        platform: `moodle`, `canvas`, or empty for a plain list.
        id_column: the platform's id of each student.
        grade_column, maximum_column, feedback_column, group_column: those of a Moodle worksheet.
        has_scale: Moodle expects the items of a scale instead of points.
    """

    platform: str
    header: Row
    rows: tuple[Row, ...]
    id_column: int | None = None
    grade_column: int | None = None
    maximum_column: int | None = None
    feedback_column: int | None = None
    group_column: int | None = None
    has_scale: bool = False


def read_class_list(data: bytes, name: str) -> ClassList:
    """Read a CSV file.

    Raises:
        ConfigError: it is not a class list.
    """
    if data.startswith((b"PK\3\4", b"\xd0\xcf\x11\xe0")):
        raise ConfigError(f"{name}: this is a spreadsheet: save it as CSV")
    try:
        text = text_of(data)
    except NotText:
        text = data.decode("cp1252", "replace")  # as Excel saves "CSV"
    try:
        rows = _parse(_SEPARATOR_HINT.sub("", text))
    except csv.Error as error:
        raise ConfigError(f"{name}: not a valid CSV file: {error}") from error
    if len(rows) < 2:
        raise ConfigError(f"{name}: expected a CSV file with column names and a row for each student")
    header = [cell.strip() for cell in rows[0]]
    body = tuple(row + [""] * (len(header) - len(row)) for row in rows[1:])
    if "ID" in header and {"Student", "LastName"} & {*header}:
        return ClassList("canvas", header, body, id_column=header.index("ID"))
    return _read_worksheet(header, body) or ClassList("", header, body)


def _parse(text: str) -> list[Row]:
    """Return the rows from the header on. The separator is the one that gives the header most columns."""
    csv.field_size_limit(max(csv.field_size_limit(), _FIELD_MAX))
    stream = io.StringIO(text, newline="")
    start = 0
    for line in stream:
        counts = {each: sum(map(bool, next(csv.reader([line], delimiter=each), []))) for each in ",;\t"}
        separator = max(counts, key=counts.__getitem__)
        if counts[separator] > 1:  # earlier lines are titles
            rows = csv.reader(io.StringIO(text[start:], newline=""), delimiter=separator)
            return [row for row in rows if any(map(str.strip, row))]
        start += len(line)
    return []


def _read_worksheet(header: Row, rows: tuple[Row, ...]) -> ClassList | None:
    names = [unicodedata.normalize("NFKC", name).casefold() for name in header]
    columns = range(len(names))
    # The grade's column is the only one that another names, as in `Last modified (grade)`.
    modified = {
        at: other for at in columns for other in columns if names[at] and f"({names[at]})" in names[other]
    }
    grade = next(iter(modified), None)
    maximum = next((at for at in columns if _MAXIMUM.search(names[at])), None)
    if grade is None and maximum is not None:
        grade = _find(names, _GRADE)
    identifiers = [
        at for at in columns if _is_identifier_column(rows, at) and not _GROUP.fullmatch(names[at])
    ]
    identifiers.sort(key=lambda at: (not names[at].startswith("id") or "num" in names[at], at))
    if grade is None or not identifiers:
        return None
    feedback = next((at for at in columns if _FEEDBACK.search(names[at])), None)
    if feedback is None and modified.get(grade) == len(names) - 2:
        feedback = len(names) - 1
    has_scale = _find(names, _SCALE) is not None
    if maximum is None and grade + 1 < len(names) and not has_scale:
        maximum = grade + 1
    group = _find(names, _GROUP)
    return ClassList("moodle", header, rows, identifiers[0], grade, maximum, feedback, group, has_scale)


def _is_identifier_column(rows: Sequence[Row], column: int) -> bool:
    """Whether nearly all cells are one word followed by a unique number, as in `Participant 12`."""
    matches = [match for row in rows if (match := _PARTICIPANT.fullmatch(row[column].strip()))]
    is_uniform = len({match[1] for match in matches}) == 1
    return is_uniform and 2 * len({match[2] for match in matches}) > len(rows)


def _find(names: Sequence[str], pattern: re.Pattern[str]) -> int | None:
    return next((at for at, name in enumerate(names) if pattern.fullmatch(name)), None)
