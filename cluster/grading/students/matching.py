"""Matches submissions with the rows of a class list: by platform id, and by name only if there is none."""

from __future__ import annotations

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import combinations, pairwise

from cluster.grading.model.submission import Student
from cluster.grading.students.class_list import ClassList, Row
from cluster.grading.students.lms_exports import GROUP_NAME

_NUMBER = re.compile(r"\d+\Z")
_WORD = re.compile(r"[^\W_]+")
_DISAMBIGUATION = re.compile(r" \([^()]*\)\Z")
"""The suffix that separates students of the same name."""

_NAME_COLUMNS = 3
"""Leading columns that may hold the parts of a name, whatever their headings."""

_NAME_PART = re.compile(r"(first|last|given|family|sur|fore|vor|nach)name|prenom|nom|nombre|apellidos?")


def match_rows(class_list: ClassList, students: Sequence[Student]) -> tuple[dict[int, int], list[str]]:
    """Return the index of the student for each row that has exactly one, and warnings about the others."""
    index = _Index(class_list)
    is_by_group = index.is_group_export(students)
    claims: dict[int, list[int]] = defaultdict(list)
    unmatched = []
    for at, student in enumerate(students):
        rows = index.find_members(student) if is_by_group else index.find(student)
        for row in rows:
            claims[row].append(at)
        if not rows:
            unmatched.append(student.name)
    warnings = [f"not in the class list, or there several times: {', '.join(unmatched)}"] if unmatched else []
    for conflict in dict.fromkeys(tuple(each) for each in claims.values() if len(each) > 1):
        names = ", ".join(students[at].name for at in conflict)
        warnings.append(f"{names} match the same row of the class list: enter this grade by hand")
    return {row: each[0] for row, each in claims.items() if len(each) == 1}, warnings


def may_be_groups(students: Sequence[Student]) -> bool:
    """Whether the names of a Moodle export look like groups, whose ids are not those of participants."""
    names = [_base_name(student) for student in students]
    if any(GROUP_NAME.search(name) for name in names) or not all(student.number for student in students):
        return True
    return len(set(names)) > 1 and all(len(name.split()) == 1 for name in names)


class _Index:
    """The rows of a class list by each kind of key."""

    def __init__(self, class_list: ClassList) -> None:
        self._list = class_list
        self._name_parts = [
            at for at, name in enumerate(class_list.header) if _NAME_PART.fullmatch(_joined(name))
        ]
        self._rows: dict[tuple[str, object], set[int]] = defaultdict(set)
        for at, row in enumerate(class_list.rows):
            for key in self._keys(row):
                self._rows[key].add(at)

    def _keys(self, row: Row) -> Iterator[tuple[str, object]]:
        id_column, group_column = self._list.id_column, self._list.group_column
        if id_column is not None and (number := _NUMBER.search(row[id_column].strip())):
            yield "id", number[0]
        if group_column is not None:
            yield "group", _joined(row[group_column])
        cells = [cell.strip() for at, cell in enumerate(row) if at != group_column]
        for cell in filter(None, cells):
            yield "login", cell.casefold()
            yield "login", cell.casefold().partition("@")[0]
            yield "name", frozenset(_words(cell))
            yield "name", _joined(cell)  # Canvas writes `leeann`
        parts = (row[at] for at in self._name_parts)
        for first, second in (*pairwise(cells[:_NAME_COLUMNS]), *combinations(parts, 2)):
            yield "name", frozenset(_words(f"{first} {second}"))

    def _get(self, kind: str, key: object) -> set[int]:
        return self._rows.get((kind, key), set()) if key else set()

    def is_group_export(self, students: Sequence[Student]) -> bool:
        """Whether the submissions are named after the worksheet's groups."""
        return any(each.platform == "moodle" and self.find_members(each) for each in students)

    def find_members(self, group: Student) -> set[int]:
        """Return the rows of a group's members."""
        return self._get("group", _joined(_base_name(group)))

    def find(self, student: Student) -> set[int]:
        """Return the student's row; none if several rows match."""
        name = _base_name(student)
        if student.number and student.platform == self._list.platform:
            rows = self._get("id", student.number)
            if student.platform == "moodle":  # the id of a group may equal that of a participant
                rows = {row for row in rows if self._has_name(row, name)}
        else:
            rows = (
                self._get("login", student.login.casefold())
                or self._get("login", name.casefold())
                or self._get("name", frozenset(_words(name))) | self._get("name", _joined(name))
            )
        return rows if len(rows) == 1 else set()

    def _has_name(self, row: int, name: str) -> bool:
        """Whether a row has a word of the name. In an anonymous export it is `Participant`."""
        words = {word for word in _words(name) if not word.isdigit()}
        cells = self._list.rows[row]
        return any(
            words.intersection(_words(cell)) or _joined(cell).startswith(_joined(name)) for cell in cells
        )


def _base_name(student: Student) -> str:
    return _DISAMBIGUATION.sub("", student.name)


def _words(text: str) -> list[str]:
    decomposed = unicodedata.normalize("NFKD", text[:200].casefold())
    return _WORD.findall("".join(char for char in decomposed if not unicodedata.combining(char)))


def _joined(text: str) -> str:
    return "".join(_words(text))
