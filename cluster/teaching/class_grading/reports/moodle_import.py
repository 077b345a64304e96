"""Builds the grading worksheet and the zip of feedback files that a Moodle assignment imports."""

from __future__ import annotations

import html
import io
import math
import re
import zipfile

from cluster.formatting import number
from cluster.teaching.class_grading.reports.csv_output import Cell
from cluster.teaching.class_grading.reports.gradebooks import Gradebook, Table, parse_number
from cluster.teaching.class_grading.students.class_list import ClassList
from cluster.teaching.class_grading.students.matching import may_be_groups
from cluster.teaching.class_grading.students.table import Row
from cluster.teaching.class_grading.students.worksheet import Columns
from cluster.teaching.scoring.feedback import feedback, feedback_html
from cluster.teaching.scoring.points.grades import Grade

TABLE = "moodle.csv"
FEEDBACK_ZIP = "moodle-feedback.zip"

_TAG = re.compile("<[^<>]*>")


def build_table(book: Gradebook) -> Table | None:
    """Return the table; None if Moodle is not the platform, or would import it wrongly."""
    listed = book.class_list
    if listed and listed.worksheet:
        if not listed.worksheet.has_scale:
            return _fill_worksheet(book, listed, listed.worksheet)
        book.warnings.append(f"no {TABLE}: the assignment has a scale: set its grade type to points")
    elif "moodle" not in book.platforms:
        return None if book.platforms or book.is_lti_only else _new_gradebook(book)
    elif may_be_groups([each for each in book.students if each.platform == "moodle"]):
        book.warnings.append(
            f"no {TABLE}: these may be group submissions: pass the grading worksheet with --grades"
        )
    else:
        book.warnings.append(
            f"{TABLE} suits only individual assignments in an English Moodle, and may replace grades "
            "unnoticed: pass the grading worksheet with --grades"
        )
        return _new_worksheet(book)
    return None


def build_feedback_zip(book: Gradebook) -> bytes | None:
    """Return the zip for *Upload feedback files in a zip*; None if it would be empty.

    Moodle reads only the id in a folder's name, which is that of a participant or a group, as in the export.
    """
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        for grade in book.graded():
            student = grade.submission.student
            if student.platform != "moodle":
                continue
            if not student.number:
                book.warnings.append(f"{FEEDBACK_ZIP} lacks {student.name}, which has no id in the export")
                continue
            name = " ".join(re.findall(r"[^\W_]+", student.name))[:80] or "x"
            path = f"{name}_{student.number}_assignsubmission_file/feedback.txt"
            archive.writestr(path, feedback(grade, book.title).encode(errors="replace"))
        is_empty = not archive.namelist()
    return None if is_empty else data.getvalue()


def _comment(grade: Grade, title: str) -> str:
    return f"<pre>{feedback_html(grade, title)}</pre>"


def _new_worksheet(book: Gradebook) -> Table:
    yield ["Identifier", "Full name", "Grade", "Last modified (grade)", "Feedback comments"]
    for grade in book.graded():
        student = grade.submission.student
        if student.platform == "moodle":
            comment = _comment(grade, book.title)
            yield [f"Participant {student.number}", student.name, grade.points, "-", comment]
        else:
            book.warnings.append(f"{TABLE} lacks {student.name}: pass the worksheet with --grades")


def _new_gradebook(book: Gradebook) -> Table:
    yield ["Username", "Full name", book.title, f"{book.title} (feedback)"]
    for grade in book.graded():
        student = grade.submission.student
        yield [student.login or student.name, student.name, grade.points, _comment(grade, book.title)]


def _fill_worksheet(book: Gradebook, listed: ClassList, columns: Columns) -> Table:
    """Yield only graded rows, and no other feedback column.

    Moodle exports feedback without its HTML, and imports each such cell that differs from what it stores.
    """
    last = columns.graded_at if columns.graded_at and columns.graded_at > columns.grade else math.inf
    needed = {columns.identifier, columns.feedback}
    kept = [at for at in range(len(listed.header)) if at <= last or at in needed]
    yield [listed.header[at] for at in kept]
    highest = 0.0
    for row, grade in book.match(listed):
        if grade is None:
            continue
        who = _describe(row, columns, grade)
        if columns.is_locked(row):  # Moodle would keep the grade, but replace the comment
            book.warnings.append(f"{TABLE} lacks {who}: the grade is locked or overridden in Moodle")
            continue
        cells: list[Cell] = list(row)
        cells[columns.grade] = grade.points
        highest = max(highest, grade.points or 0.0)
        old_comment = ""
        if columns.feedback is not None:
            cells[columns.feedback] = comment = _comment(grade, book.title)
            if not _has_same_text(row[columns.feedback], comment):
                old_comment = row[columns.feedback]
        book.report_replaced(TABLE, who, grade, row[columns.grade], old_comment)
        yield [cells[at] for at in kept]
    maximum = math.inf if columns.maximum is None else parse_number(listed.rows[0][columns.maximum])
    if math.isinf(maximum):
        book.warnings.append(
            f"the worksheet has no maximum grade: check that it is {number(book.maximum)} in Moodle"
        )
    elif highest > maximum:
        limit = number(maximum)
        book.warnings.append(
            f"Moodle accepts no grade above {limit}: set `out_of: {limit}` in assignment.yml"
        )
    else:
        book.compare_maximum(maximum, "Moodle")


def _describe(row: Row, columns: Columns, grade: Grade) -> str:
    return f"{grade.name if columns.name is None else row[columns.name]} ({row[columns.identifier]})"


def _has_same_text(exported: str, comment: str) -> bool:
    """Whether a worksheet's cell is this comment. Moodle removes tags, and decodes all entities but one."""
    texts = exported.replace("&#x27;", "'"), html.unescape(_TAG.sub("", comment)).replace("&#x27;", "'")
    return len({"".join(text.split()) for text in texts}) == 1
