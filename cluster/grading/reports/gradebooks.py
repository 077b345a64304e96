"""Builds the files that learning platforms import. They change nothing but the grades that were computed."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Sequence

from cluster.grading.formatting import number
from cluster.grading.reports.csv_output import Cell, as_text, shown
from cluster.grading.reports.feedback import feedback_html
from cluster.grading.scoring.grades import DECIMALS, Grade
from cluster.grading.students.class_list import ClassList
from cluster.grading.students.matching import match_rows, may_be_groups

Table = Iterator[list[Cell]]

_CANVAS_IDENTITY = frozenset(
    {
        *("Student", "LastName", "FirstName", "ID", "SIS User ID", "SIS Login ID"),
        *("Integration ID", "Root Account", "Section"),
    }
)
_POINTS_POSSIBLE = "Points Possible"


class ImportFiles:
    """The tables for one class.

    Attributes:
        warnings: for the teacher; complete when the tables have been consumed.
    """

    def __init__(self, title: str, grades: Sequence[Grade], class_list: ClassList | None) -> None:
        self._title = title
        self._grades = grades
        self._list = class_list
        self._students = [grade.submission.student for grade in grades]
        self._maximum = grades[0].points_max if grades else 0.0
        self.warnings: list[str] = []

    def tables(self) -> dict[str, Table]:
        """Return the tables by file name."""
        listed = self._list
        platforms = {each.platform for each in self._students} | {listed.platform if listed else ""}
        known = platforms & {"moodle", "canvas"}
        tables = {}
        if listed and not listed.platform:
            tables["class.csv"] = self._fill_plain_list(listed)
            self.warnings += [
                f"the class list is not in {name.title()}'s format: only class.csv has its rows"
                for name in known
            ]
        if listed and listed.platform == "moodle":
            if listed.has_scale:
                self.warnings.append(
                    "no moodle.csv: the assignment has a scale: set its grade type to points"
                )
            else:
                tables["moodle.csv"] = self._fill_worksheet(listed)
        elif "moodle" in known and may_be_groups(
            [each for each in self._students if each.platform == "moodle"]
        ):
            self.warnings.append(
                "no moodle.csv: these may be group submissions: pass the grading worksheet with --grades"
            )
        elif "moodle" in known or not known:
            tables["moodle.csv"] = self._new_worksheet() if known else self._new_moodle_gradebook()
        if listed and listed.platform == "canvas":
            tables["canvas.csv"] = self._fill_gradebook(listed)
        elif "canvas" in known or not known:
            tables["canvas.csv"] = self._new_gradebook()
        return tables

    def _graded(self) -> Iterator[Grade]:
        return (grade for grade in self._grades if grade.points is not None)

    def _rows(self, listed: ClassList) -> Iterator[tuple[list[str], Grade | None]]:
        """Yield each row of the list, with its grade if it has points."""
        matches, warnings = match_rows(listed, self._students)
        self.warnings += warnings
        for at, row in enumerate(listed.rows):
            grade = self._grades[matches[at]] if at in matches else None
            yield row, grade if grade and grade.points is not None else None

    def _fill_plain_list(self, listed: ClassList) -> Table:
        yield [*listed.header, self._title]
        for row, grade in self._rows(listed):
            yield [*row, grade.points if grade else None]

    def _new_worksheet(self) -> Table:
        yield ["Identifier", "Full name", "Grade", "Last modified (grade)", "Feedback comments"]
        for grade in self._graded():
            student = grade.submission.student
            if student.platform == "moodle":
                feedback = feedback_html(grade, self._title)
                yield [f"Participant {student.number}", student.name, grade.points, "-", feedback]
            else:
                self.warnings.append(f"moodle.csv lacks {student.name}: pass the worksheet with --grades")

    def _new_moodle_gradebook(self) -> Table:
        yield ["Username", "Full name", self._title, f"{self._title} (feedback)"]
        for grade in self._graded():
            student = grade.submission.student
            yield [
                student.login or student.name,
                student.name,
                grade.points,
                feedback_html(grade, self._title),
            ]

    def _fill_worksheet(self, listed: ClassList) -> Table:
        yield list(listed.header)
        highest = 0.0
        for row, grade in self._rows(listed):
            cells: list[Cell] = list(row)
            if grade and listed.grade_column is not None:
                cells[listed.grade_column] = grade.points
                highest = max(highest, grade.points or 0.0)
                if listed.feedback_column is not None:
                    cells[listed.feedback_column] = feedback_html(grade, self._title)
            elif any(as_text(shown(cell)) != cell for cell in row):
                continue  # escaping would change the row, and Moodle would import that change
            yield cells
        column = listed.maximum_column
        maximum = math.inf if column is None else _parse_number(listed.rows[0][column])
        if highest > maximum:
            limit = number(maximum)
            self.warnings.append(
                f"Moodle accepts no grade above {limit}: set `out_of: {limit}` in assignment.yml"
            )
        else:
            self._compare_maximum(maximum, "Moodle")

    def _new_gradebook(self) -> Table:
        """Yield no row of possible points: Canvas would change the assignment to them."""
        yield ["Student", "ID", "SIS Login ID", "Section", self._title]
        anonymous = 0
        for grade in self._graded():
            student = grade.submission.student
            user_id = student.number if student.platform == "canvas" else ""
            if user_id and not user_id.isdigit():
                anonymous += 1
            else:
                yield [
                    student.name,
                    user_id,
                    student.login or ("" if user_id else student.name),
                    "",
                    grade.points,
                ]
        if anonymous:
            self.warnings.append(
                f"canvas.csv lacks {anonymous} anonymous submissions: enter them from results.csv"
            )

    def _fill_gradebook(self, listed: ClassList) -> Table:
        """Yield the columns that identify a student, and that of the assignment."""
        identity = [at for at, name in enumerate(listed.header) if name in _CANVAS_IDENTITY]
        identity.sort(key=lambda at: listed.header[at] not in {"Student", "LastName", "FirstName"})
        pattern = re.compile(rf"{re.escape(self._title)}(?: \(\d+\))?", re.IGNORECASE)
        column = next((at for at, name in enumerate(listed.header) if pattern.fullmatch(name)), None)
        possible: Cell = self._maximum
        if column is None:
            self.warnings.append(
                f"canvas.csv: the gradebook has no assignment `{self._title}`: importing the file makes one"
            )
        else:
            possible = next(
                (row[column] for row in listed.rows if _POINTS_POSSIBLE in map(str.strip, row)), ""
            )
            if math.isinf(maximum := _parse_number(possible)):
                self.warnings.append(
                    f"the gradebook has no `{_POINTS_POSSIBLE}` for `{self._title}`: check that its maximum "
                    f"grade in Canvas is {number(self._maximum)}"
                )
            self._compare_maximum(maximum, "Canvas")
        yield [
            *(listed.header[at] for at in identity),
            self._title if column is None else listed.header[column],
        ]
        if possible:
            points = _parse_number(str(possible))
            yield [
                f"    {_POINTS_POSSIBLE}",
                *[None] * (len(identity) - 1),
                possible if math.isinf(points) else points,
            ]
        for row, grade in self._rows(listed):
            if grade:  # Canvas takes an empty cell for a deleted grade
                yield [*(row[at] for at in identity), grade.points]

    def _compare_maximum(self, maximum: float, platform: str) -> None:
        """Warn if the maxima differ. Grades are not scaled: a teacher may add points for other work."""
        if self._maximum and 0 < maximum < math.inf and round(maximum, DECIMALS) != self._maximum:
            self.warnings.append(
                f"the maximum grade in {platform} is {number(maximum)}, and the tests are worth "
                f"{number(self._maximum)}: set `out_of: {number(maximum)}` in assignment.yml"
            )


def _parse_number(cell: str) -> float:
    """Return the number in a cell; infinity if it has none."""
    try:
        return float(cell.replace(",", "."))
    except ValueError:
        return math.inf
