"""Joins the grades of a class with its class list, for the files that learning platforms import."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from cluster.formatting import number
from cluster.teaching.class_grading.reports.csv_output import Cell
from cluster.teaching.class_grading.students.class_list import ClassList
from cluster.teaching.class_grading.students.matching import match_rows
from cluster.teaching.scoring.points.grades import DECIMALS, Grade

Table = Iterator[list[Cell]]

_QUOTE_MAX = 60
"""Characters of a replaced comment that a warning shows."""


class Gradebook:
    """The grades of one assignment.

    Attributes:
        platforms: `moodle` and `canvas`, if the submissions or the class list come from them.
        is_lti_only: all students came by LTI, which tells no login for an import file.
        warnings: for the teacher; complete when the tables have been consumed.
    """

    def __init__(self, title: str, grades: Sequence[Grade], class_list: ClassList | None) -> None:
        self._grades = grades
        self.title = title
        self.class_list = class_list
        self.students = [grade.submission.student for grade in grades]
        self.maximum = grades[0].points_max if grades else 0.0
        platforms = {each.platform for each in self.students} | {class_list.platform if class_list else ""}
        self.platforms = platforms & {"moodle", "canvas"}
        self.is_lti_only = bool(self.students) and all(each.platform == "lti" for each in self.students)
        self.warnings: list[str] = []
        if class_list is None and any(each.platform == "lti" for each in self.students):
            self.warnings.append("no import file has a platform's students: the gateway sends their grades")

    def graded(self) -> Iterator[Grade]:
        """Yield the grades that have points, and that the gateway does not send to a platform."""
        graded = (grade for grade in self._grades if grade.points is not None)
        return (grade for grade in graded if grade.submission.student.platform != "lti")

    def match(self, listed: ClassList) -> Iterator[tuple[list[str], Grade | None]]:
        """Yield each row of the list, with its grade if it has points."""
        matches, warnings = match_rows(listed, self.students)
        self.warnings += warnings
        for at, row in enumerate(listed.rows):
            grade = self._grades[matches[at]] if at in matches else None
            yield row, grade if grade and grade.points is not None else None

    def report_replaced(self, file: str, who: str, grade: Grade, old: str, old_comment: str = "") -> None:
        """Warn if importing a row changes an existing grade, or replaces `old_comment`."""
        points = number(grade.points or 0.0)
        previous = parse_number(old)
        changes = []
        if old.strip() and number(previous) != points:
            changes.append(
                f"the grade {old.strip() if math.isinf(previous) else number(previous)} with {points}"
            )
        if text := " ".join(old_comment.split()):
            ellipsis = "..." if len(text) > _QUOTE_MAX else ""
            changes.append(f'the comment "{text[:_QUOTE_MAX]}{ellipsis}"')
        if changes:
            self.warnings.append(f"{who}: {file} replaces {', and '.join(changes)}")

    def compare_maximum(self, maximum: float, platform: str) -> None:
        """Warn if the maxima differ. Grades are not scaled: a teacher may add points for other work."""
        if self.maximum and 0 < maximum < math.inf and round(maximum, DECIMALS) != self.maximum:
            self.warnings.append(
                f"the maximum grade in {platform} is {number(maximum)}, and the tests are worth "
                f"{number(self.maximum)}: set `out_of: {number(maximum)}` in assignment.yml"
            )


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
