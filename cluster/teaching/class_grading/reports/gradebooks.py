"""Joins the grades of a class with its class list, for the files that learning platforms import."""

from __future__ import annotations

import hashlib
import json
import math
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

import msgspec

from cluster.errors import ConfigError
from cluster.formatting import number
from cluster.teaching.class_grading.reports.csv_output import Cell
from cluster.teaching.class_grading.students.class_list import ClassList
from cluster.teaching.class_grading.students.matching import match_rows
from cluster.teaching.scoring.model.submission import Student
from cluster.teaching.scoring.points.grades import Grade

Table = Iterator[list[Cell]]

_LISTS = {"moodle": "grading worksheet", "canvas": "exported gradebook"}

RECORD_FILE = "imports.json"


class Gradebook:
    """The grades of one assignment.

    Attributes:
        platforms: `moodle` and `canvas`, if the submissions or the class list come from them.
        record: gets the cells of the tables while these are consumed.
        kept: the students whose rows are left out, because a person has graded them on the platform.
        left_out: the authors of the grades that Moodle's table lacks, whose feedback would contradict it.
        warnings: for the teacher; complete when the tables have been consumed.
    """

    def __init__(
        self, title: str, grades: Sequence[Grade], class_list: ClassList | None, record: ImportRecord
    ) -> None:
        self.grades = grades
        self.title = title
        self.class_list = class_list
        self.record = record
        self.students = [grade.submission.student for grade in grades]
        self.maximum = grades[0].points_max if grades else 0.0
        platforms = {each.platform for each in self.students} | {class_list.platform if class_list else ""}
        self.platforms = platforms & {"moodle", "canvas"}
        self._export = hashlib.sha256(json.dumps(class_list and class_list.rows).encode()).hexdigest()
        self.kept: list[str] = []
        self.left_out: set[Student] = set()
        self.warnings: list[str] = []
        if class_list is None:  # without the platform's present grades and scale, no import is safe
            self.warnings += [
                f"for a file that {name.title()} imports, pass its {_LISTS[name]} with --grades"
                for name in sorted(self.platforms)
            ]

    def graded(self) -> Iterator[Grade]:
        """Yield the grades that have points, and that the gateway does not send to a platform."""
        graded = (grade for grade in self.grades if grade.points is not None)
        return (grade for grade in graded if grade.submission.student.platform != "lti")

    def match(self, listed: ClassList) -> Iterator[tuple[list[str], Grade | None]]:
        """Yield each row of the list, with its grade if it has points."""
        matches, warnings = match_rows(listed, self.students)
        self.warnings += warnings
        for at, row in enumerate(listed.rows):
            grade = self.grades[matches[at]] if at in matches else None
            yield row, grade if grade and grade.points is not None else None

    def may_replace(self, key: str, present: Sequence[str]) -> bool:
        """Whether the cells of a row are empty, or those of the last import file.

        An older import counts only in the export from which that file was made, so that the command can be
        repeated. In a later export, it may be a grade that a person has restored.
        """
        return not any(present) or any(
            self.record.has(key, each) for each in (present, [self._export, present])
        )

    def claim_row(
        self, key: str, who: str, present: Sequence[str], new: Sequence[str], *, is_own: bool = False
    ) -> bool:
        """Return whether a row may be imported, and then record it.

        Args:
            present, new: the grade and any comment, each in the form in which equal values are equal texts.
            is_own: no person has entered the present cells, although the record lacks them.
        """
        if present != new and not is_own and not self.may_replace(key, present):
            self.kept.append(who)
            return False
        self.record_rows(key, [present], [new])
        return True

    def record_rows(self, key: str, present: Iterable[Sequence[str]], new: Iterable[Sequence[str]]) -> None:
        """Record the rows that an import file replaces, and those that it has."""
        self.record.put(key, [*([self._export, each] for each in present), *new])

    def list_warnings(self) -> list[str]:
        """Return the warnings, after the tables have been consumed."""
        kept = (
            f"the import file lacks {', '.join(self.kept)}: a person may have entered their grades or "
            "comments. To replace those, empty their cells in the class list, and repeat the command"
        )
        return [*self.warnings, kept] if self.kept else self.warnings


def fill_plain_list(book: Gradebook) -> Table | None:
    """Return a class list of no known platform with a column of points; None if there is no such list."""
    listed = book.class_list
    if listed is None or listed.platform:
        return None
    book.warnings += [
        f"the class list is not in {name.title()}'s format: only class.csv has its rows"
        for name in sorted(book.platforms)
    ]
    rows: list[list[Cell]] = [[*listed.header, book.title]]
    rows += ([*row, grade.points if grade else None] for row, grade in book.match(listed))
    return iter(rows)


def parse_number(cell: str) -> float:
    """Return the number in a cell; infinity if it has none."""
    try:
        return float(cell.replace(",", ".").replace("\u066b", "."))
    except ValueError:
        return math.inf


def normalize_grade(cell: str) -> str:
    """Return a platform's grade as `number` writes it, unless it is a word such as Canvas' `EX`."""
    points = parse_number(cell)
    return number(points) if math.isfinite(points) else cell.strip()


class ImportRecord:
    """The digests of the rows of import files by their ids, to tell them from those that a person entered."""

    def __init__(self, folder: Path) -> None:
        path = folder / RECORD_FILE
        try:
            text = path.read_bytes() if path.exists() else b"{}"
            self._digests = msgspec.json.decode(text, type=dict[str, set[str]])
        except (OSError, msgspec.DecodeError) as error:
            raise ConfigError(f"{path} can't be read ({error}): delete it") from error

    def has(self, key: str, content: object) -> bool:
        """Whether a row has this content among its recorded ones."""
        return _digest(content) in self._digests.get(key, ())

    def put(self, key: str, contents: Iterable[object]) -> None:
        """Replace the recorded contents of a row."""
        self._digests[key] = set(map(_digest, contents))

    def add(self, key: str, content: object) -> None:
        """Record one more content of a row."""
        self._digests.setdefault(key, set()).add(_digest(content))

    def encode(self) -> bytes:
        """Return the content of `RECORD_FILE`."""
        return msgspec.json.encode(self._digests, order="sorted")


def _digest(content: object) -> str:
    return hashlib.sha256(json.dumps(content).encode()).hexdigest()[:16]
