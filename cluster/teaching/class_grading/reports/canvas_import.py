"""Builds the table that Canvas' gradebook imports."""

from __future__ import annotations

import math
import re

from cluster.formatting import number
from cluster.teaching.class_grading.reports.gradebooks import Gradebook, Table, normalize_grade, parse_number
from cluster.teaching.class_grading.students.class_list import POINTS_POSSIBLE, ClassList
from cluster.teaching.class_grading.students.matching import is_canvas_name
from cluster.teaching.class_grading.students.table import Row
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm

TABLE = "canvas.csv"

_GROUPS = "canvas:groups"
"""The key under which the grades of all groups are recorded."""

_NAMED_MAX = 10
"""Assignments that a doubt lists."""

_ASSIGNMENT = re.compile(r".+ \(\d+\)")
_NOT_ASSIGNED = "N/A"
_TOTAL = re.compile("(?:Current|Final) (?:Score|Points|Grade)|Override (?:Score|Grade)")
"""Canvas takes each column whose heading contains this for a total, and skips it."""


def read_maximum(listed: ClassList, title: str) -> float | None:
    """Return the maximum grade; infinity if the gradebook lacks it, and None without its column."""
    columns = _find_columns(listed, title)
    if len(columns) != 1:
        return None
    cells = (row[columns[0]] for row in listed.rows if POINTS_POSSIBLE in map(str.strip, row))
    return parse_number(next(cells, ""))


def ask_about_column(listed: ClassList, title: str) -> Doubt | None:
    """Return a doubt if the gradebook lacks the assignment: the import would add a column to the course."""
    if _find_columns(listed, title):
        return None
    names = [f"`{name}`" for name in listed.header if _ASSIGNMENT.fullmatch(name)]
    shown = ", ".join(names if len(names) <= _NAMED_MAX else ["…", *names[-_NAMED_MAX:]])
    answers = [
        Answer("Create the assignment in Canvas, publish it, and export the gradebook again"),
        confirm(f"new column {title}", "Let the import add this assignment to Canvas"),
    ]
    if names:
        answers.append(Answer(f"Set `title` to the assignment's name in Canvas. The gradebook has {shown}"))
    cause = f"Canvas' gradebook has no column for the assignment `{title}`"
    return Doubt(cause, tuple(answers), code=codes.PLATFORM_GRADEBOOK)


def build_table(book: Gradebook) -> Table | None:
    """Return the table; None if the class list is not Canvas' gradebook, or the assignment is ambiguous."""
    listed = book.class_list
    if listed is None or listed.platform != "canvas":
        return None
    if total := _TOTAL.search(book.title):
        book.warnings.append(f"Canvas imports no assignment with `{total[0]}` in its name: rename it")
    columns = _find_columns(listed, book.title)
    if len(columns) > 1:
        names = " and ".join(f"`{listed.header[at]}`" for at in columns)
        book.warnings.append(f"no {TABLE}: the gradebook has {names}: set `title` in assignment.yml to one")
        return None
    return _fill_gradebook(book, listed, next(iter(columns), None))


def _find_columns(listed: ClassList, title: str) -> list[int]:
    pattern = re.compile(rf"{re.escape(title)}(?: \(\d+\))?", re.IGNORECASE)
    return [at for at, name in enumerate(listed.header) if pattern.fullmatch(name)]


def _fill_gradebook(book: Gradebook, listed: ClassList, column: int | None) -> Table:
    """Yield only graded rows: Canvas takes an empty cell for a deleted grade.

    Canvas requires this order of columns, and accepts separate first and last names only on some sites.
    """
    has_sis_ids = {"SIS User ID", "SIS Login ID"} <= {*listed.header}
    sis_columns = ["SIS User ID"] if has_sis_ids else []
    identity = ["ID", *sis_columns, "SIS Login ID", "Section"]
    yield ["Student", *identity, book.title if column is None else listed.header[column]]
    maximum = book.maximum if column is None else read_maximum(listed, book.title)
    if maximum and math.isfinite(maximum):  # Canvas changes the assignment to this number
        yield [f"    {POINTS_POSSIBLE}", *[None] * len(identity), maximum]
    matches = [(row, grade and (grade.submission.student, grade.points)) for row, grade in book.match(listed)]
    others = [row for row, graded in matches if not graded and POINTS_POSSIBLE not in map(str.strip, row)]
    # Canvas gives a group's grade to all members, and its export does not say who they are.
    members = [[cell] for cell in {_read_grade(row, column) for row in others}]
    may_grade_groups = all(book.may_replace(_GROUPS, each) for each in members)
    group_grades = []
    for row, graded in matches:
        if not graded:
            continue
        student, points = graded
        cells = dict(zip(listed.header, row, strict=False))
        name = ", ".join(cells[key] for key in ("Student", "LastName", "FirstName") if cells.get(key))
        who = f"{name} ({cells['ID']})"
        is_group = student.platform == "canvas" and not is_canvas_name(student.name, name)
        if is_group and not may_grade_groups:
            book.warnings.append(
                f"{TABLE} lacks {student.name}: as a group's grade, it could replace one that a person has "
                "entered for another member. Enter it from results.csv"
            )
            continue
        if column is not None and row[column].strip() == _NOT_ASSIGNED:
            book.warnings.append(f"Canvas may skip {who}: the assignment is not assigned, or still anonymous")
        new = number(points or 0.0)
        if book.claim_row(f"canvas:{cells['ID']}", who, [_read_grade(row, column)], [new]):
            if is_group:
                group_grades.append([new])
            yield [name, *(cells.get(key) for key in identity), points]
    if group_grades:
        book.record_rows(_GROUPS, members, group_grades)


def _read_grade(row: Row, column: int | None) -> str:
    return "" if column is None or row[column].strip() == _NOT_ASSIGNED else normalize_grade(row[column])
