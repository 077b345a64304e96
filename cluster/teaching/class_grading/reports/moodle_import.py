"""Builds the grading worksheet and the zip of feedback files that a Moodle assignment imports."""

from __future__ import annotations

import html
import io
import math
import re
import zipfile

from cluster.formatting import number
from cluster.teaching.class_grading.reports.csv_output import Cell
from cluster.teaching.class_grading.reports.gradebooks import Gradebook, Table, normalize_grade, parse_number
from cluster.teaching.class_grading.students.class_list import ClassList
from cluster.teaching.class_grading.students.table import Row
from cluster.teaching.class_grading.students.worksheet import Columns
from cluster.teaching.migrations import moodle_zeros
from cluster.teaching.scoring.feedback import feedback, feedback_html
from cluster.teaching.scoring.points.grades import Grade

TABLE = "moodle.csv"
FEEDBACK_ZIP = "moodle-feedback.zip"

ZERO = "0.000001"
"""Moodle 5.3 takes a 0 for no grade, and keeps the old one. Stored with five decimals, this becomes 0."""

_TAG = re.compile("<[^<>]*>")


def read_maximum(listed: ClassList) -> float | None:
    """Return the maximum grade; infinity if the worksheet lacks it, and None if there will be no table."""
    columns = listed.worksheet
    if not columns or columns.has_scale:
        return None
    return math.inf if columns.maximum is None else parse_number(listed.rows[0][columns.maximum])


def build_table(book: Gradebook) -> Table | None:
    """Return the table; None if the class list is no worksheet, or Moodle would import it wrongly."""
    listed = book.class_list
    if not listed or not listed.worksheet:
        return None
    if listed.worksheet.has_scale:
        book.warnings.append(f"no {TABLE}: the assignment has a scale: set its grade type to points")
        return None
    return _fill_worksheet(book, listed, listed.worksheet)


def build_feedback_zip(book: Gradebook) -> bytes | None:
    """Return the zip for *Upload feedback files in a zip*; None if it would be empty.

    Moodle reads only the id in a folder's name, which is that of a participant or a group, as in the export.
    """
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        for grade in book.graded():
            student = grade.submission.student
            if student.platform != "moodle" or student in book.left_out:
                continue
            if not student.number:
                book.warnings.append(f"{FEEDBACK_ZIP} lacks {student.name}, which has no id in the export")
                continue
            name = " ".join(re.findall(r"[^\W_]+", student.name))[:80] or "x"
            path = f"{name}_{student.number}_assignsubmission_file/feedback.txt"
            archive.writestr(path, feedback(grade, book.title).encode(errors="replace"))
        is_empty = not archive.namelist()
    return None if is_empty else data.getvalue()


def _fill_worksheet(book: Gradebook, listed: ClassList, columns: Columns) -> Table:
    """Yield only graded rows, and no other feedback column.

    Moodle exports feedback without its HTML, and imports each such cell that differs from what it stores.
    """
    last = columns.graded_at if columns.graded_at and columns.graded_at > columns.grade else math.inf
    needed = {columns.identifier, columns.feedback}
    kept = [at for at in range(len(listed.header)) if at <= last or at in needed]
    yield [listed.header[at] for at in kept]
    exported = {
        listed.read_id(row, columns.identifier): moodle_zeros.Exported(
            _read_cells(row, columns), "" if columns.graded_at is None else row[columns.graded_at]
        )
        for row in listed.rows
    }
    ignored, unclear = moodle_zeros.find_ignored(exported, book.record.has)
    for row, grade in book.match(listed):
        if grade is None:
            continue
        who = _describe(row, columns, grade)
        if columns.is_locked(row):  # Moodle would keep the grade, but replace the comment
            book.warnings.append(f"{TABLE} lacks {who}: the grade is locked or overridden in Moodle")
            book.left_out.add(grade.submission.student)
            continue
        cells: list[Cell] = list(row)
        new = [number(grade.points or 0.0)]
        is_zero = new == ["0"]
        cells[columns.grade] = ZERO if is_zero else grade.points
        if columns.feedback is not None:
            comment = feedback_html(grade, book.title)
            cells[columns.feedback] = f"<pre>{comment}</pre>"
            new.append(_normalize_comment(html.unescape(_TAG.sub("", comment))))
        key = listed.read_id(row, columns.identifier)
        if row[columns.grade].strip() and (key in ignored or key in unclear):
            book.warnings.append(_explain_zero(who, row[columns.grade], is_ignored=key in ignored))
        if book.claim_row(key, who, _read_cells(row, columns), new, is_own=key in ignored):
            if is_zero:
                book.record.add(key, moodle_zeros.ARRIVES)
            yield [cells[at] for at in kept]
        else:
            book.left_out.add(grade.submission.student)


def _explain_zero(who: str, present: str, *, is_ignored: bool) -> str:
    fact = f"{who} has {present} points in Moodle, but had 0 in the last import file"
    if is_ignored:
        return f"{fact}. Moodle 5.3 has ignored that 0, so {TABLE} replaces these points"
    return f"{fact}. Unless a person has entered these points, Moodle 5.3 has ignored that 0"


def _read_cells(row: Row, columns: Columns) -> list[str]:
    """Return the grade and any comment, as `Gradebook.claim_row` compares them."""
    comments = [] if columns.feedback is None else [_normalize_comment(row[columns.feedback])]
    return [normalize_grade(row[columns.grade]), *comments]


def _describe(row: Row, columns: Columns, grade: Grade) -> str:
    return f"{grade.name if columns.name is None else row[columns.name]} ({row[columns.identifier]})"


def _normalize_comment(text: str) -> str:
    """Undo the changes of Moodle's export, which rewraps lines, and decodes all entities but one."""
    return "".join(text.replace("&#x27;", "'").split())
