"""Builds the table that Canvas' gradebook imports."""

from __future__ import annotations

import math
import re

from cluster.formatting import number
from cluster.teaching.class_grading.reports.csv_output import Cell
from cluster.teaching.class_grading.reports.gradebooks import Gradebook, Table, parse_number
from cluster.teaching.class_grading.students.class_list import POINTS_POSSIBLE, ClassList
from cluster.teaching.class_grading.students.matching import is_canvas_name

TABLE = "canvas.csv"

_NOT_ASSIGNED = "N/A"
_TOTAL = re.compile("(?:Current|Final) (?:Score|Points|Grade)|Override (?:Score|Grade)")
"""Canvas takes each column whose heading contains this for a total, and skips it."""


def build_table(book: Gradebook) -> Table | None:
    """Return the table; None if Canvas is not the platform, or the assignment is ambiguous."""
    if book.platforms and "canvas" not in book.platforms:
        return None
    if book.platforms and (total := _TOTAL.search(book.title)):
        book.warnings.append(f"Canvas imports no assignment with `{total[0]}` in its name: rename it")
    listed = book.class_list
    if listed is None or listed.platform != "canvas":
        if book.is_lti_only:
            return None
        if book.platforms:
            book.warnings.append(
                f"{TABLE} may replace grades unnoticed: pass the exported gradebook with --grades"
            )
        return _new_gradebook(book)
    pattern = re.compile(rf"{re.escape(book.title)}(?: \(\d+\))?", re.IGNORECASE)
    columns = [at for at, name in enumerate(listed.header) if pattern.fullmatch(name)]
    if len(columns) > 1:
        names = " and ".join(f"`{listed.header[at]}`" for at in columns)
        book.warnings.append(f"no {TABLE}: the gradebook has {names}: set `title` in assignment.yml to one")
        return None
    return _fill_gradebook(book, listed, next(iter(columns), None))


def _new_gradebook(book: Gradebook) -> Table:
    """Yield no row of possible points: Canvas would change the assignment to them."""
    yield ["Student", "ID", "SIS Login ID", "Section", book.title]
    anonymous = 0
    for grade in book.graded():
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
        book.warnings.append(f"{TABLE} lacks {anonymous} anonymous submissions: enter them from results.csv")


def _fill_gradebook(book: Gradebook, listed: ClassList, column: int | None) -> Table:
    """Yield only graded rows: Canvas takes an empty cell for a deleted grade.

    Canvas requires this order of columns, and accepts separate first and last names only on some sites.
    """
    has_sis_ids = {"SIS User ID", "SIS Login ID"} <= {*listed.header}
    sis_columns = ["SIS User ID"] if has_sis_ids else []
    identity = ["ID", *sis_columns, "SIS Login ID", "Section"]
    yield ["Student", *identity, book.title if column is None else listed.header[column]]
    if possible := _find_possible_points(book, listed, column):
        yield [f"    {POINTS_POSSIBLE}", *[None] * len(identity), possible]
    groups = []
    for row, grade in book.match(listed):
        if grade is None:
            continue
        cells = dict(zip(listed.header, row, strict=False))
        name = ", ".join(cells[key] for key in ("Student", "LastName", "FirstName") if cells.get(key))
        who = f"{name} ({cells['ID']})"
        old = "" if column is None else row[column]
        if old.strip() == _NOT_ASSIGNED:
            book.warnings.append(f"Canvas may skip {who}: the assignment is not assigned, or still anonymous")
        else:
            book.report_replaced(TABLE, who, grade, old)
        if grade.submission.student.platform == "canvas" and not is_canvas_name(grade.name, name):
            groups.append(grade.name)
        yield [name, *(cells.get(key) for key in identity), grade.points]
    if groups:
        book.warnings.append(
            f"if these are groups, Canvas also replaces their other members' grades: {', '.join(groups)}"
        )


def _find_possible_points(book: Gradebook, listed: ClassList, column: int | None) -> Cell:
    if column is None:
        book.warnings.append(
            f"{TABLE}: the gradebook has no assignment `{book.title}`: importing the file makes one"
        )
        return book.maximum
    cell = next((row[column] for row in listed.rows if POINTS_POSSIBLE in map(str.strip, row)), "")
    if math.isinf(maximum := parse_number(cell)):
        book.warnings.append(
            f"the gradebook has no `{POINTS_POSSIBLE}` for `{book.title}`: check that its maximum "
            f"grade in Canvas is {number(book.maximum)}"
        )
        return None
    book.compare_maximum(maximum, "Canvas")
    return maximum
