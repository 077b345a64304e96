"""The IDs and names that `links` of release 0.4.0 stored for a class list. Its students keep their links.

That release took the first heading with a word such as `number` for the ID, joined all columns with `name`,
and took some plain lists for those of a platform: `24CS05` became `canvas:05`. These rules must not change.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from cluster.teaching.api.exercises import TEXT_MAX
from cluster.teaching.class_grading.students.class_list import ClassList
from cluster.teaching.class_grading.students.table import Row
from cluster.teaching.class_grading.students.worksheet import find_columns

_ID_HEADING = re.compile(r"\b(id|number|login|user ?name|e-?mail)\b|matrikel", re.IGNORECASE)
_NAME_HEADING = re.compile(r"(?<!user)(?<!user )name|^student$|^nom|prénom|apellido", re.IGNORECASE)


class EarlierColumns(NamedTuple):
    """How 0.4.0 read a list."""

    platform: str
    id_column: int | None
    name_columns: list[int]

    def read_id(self, row: Row) -> str:
        """Return the ID that was stored; empty if the list was refused."""
        identifier = "" if self.id_column is None else _clean_cell(row[self.id_column])
        number = re.search(r"\d+\Z", identifier)
        return f"{self.platform}:{number[0]}" if self.platform and number else identifier

    def read_name(self, row: Row) -> str:
        """Return the name that was stored."""
        return _clean_cell(" ".join(row[at] for at in self.name_columns))


def _clean_cell(text: str) -> str:
    """Releases up to 0.11.0 stored a space for each invisible character, even for a soft hyphen."""
    visible = text if text.isprintable() else "".join(each if each.isprintable() else " " for each in text)
    return " ".join(visible.split())[:TEXT_MAX]


def find_earlier_columns(listed: ClassList) -> EarlierColumns:
    """Return the columns that 0.4.0 used."""
    header = listed.header
    names = [at for at, heading in enumerate(header) if _NAME_HEADING.search(heading)]
    if "ID" in header and {"Student", "LastName"} & {*header}:
        return EarlierColumns("canvas", header.index("ID"), names)
    if columns := find_columns(header, listed.rows):
        return EarlierColumns("moodle", columns.identifier, [] if columns.name is None else [columns.name])
    ids = (at for at, heading in enumerate(header) if _ID_HEADING.search(heading))
    return EarlierColumns("", next(ids, None), names)
