"""Writes the results of a class into a folder: tables, and files for each student."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from cluster.errors import EnvironmentFault
from cluster.teaching.class_grading.reports import canvas_import, moodle_import
from cluster.teaching.class_grading.reports.csv_output import Cell, Dialect, encode_rows
from cluster.teaching.class_grading.reports.gradebooks import (
    RECORD_FILE,
    Gradebook,
    ImportRecord,
    fill_plain_list,
)
from cluster.teaching.class_grading.reports.html_report import render_report
from cluster.teaching.class_grading.students.class_list import ClassList
from cluster.teaching.scoring.feedback import feedback, gradescope_json, junit_xml
from cluster.teaching.scoring.points.grades import Grade

STATE = "answers.sqlite"

_FORBIDDEN = re.compile(r'[<>:"/\\|?*\x00-\x1f\x7f]')
_DEVICES = re.compile(r"(?:con|prn|aux|nul|com\d|lpt\d)(?:\..*)?", re.IGNORECASE)
"""Names that no file can have on Windows."""

_NAME_MAX = 80
_PLAIN_LIST = "class.csv"
_IMPORT_FILES = (moodle_import.TABLE, canvas_import.TABLE, _PLAIN_LIST, moodle_import.FEEDBACK_ZIP)
_OWN_FILES = (STATE, RECORD_FILE, "results.csv", "report.html", *_IMPORT_FILES)


def write_results(
    folder: Path,
    title: str,
    grades: Sequence[Grade],
    listed: ClassList | None,
    dialect: Dialect,
    warnings: Sequence[str] = (),
) -> list[str]:
    """Write all files, and return new warnings for the teacher.

    Args:
        warnings: earlier warnings, for the report.

    Raises:
        EnvironmentFault: a file can't be written.
    """
    for name, grade in folder_names(grades):
        _write(folder / name / "junit.xml", [junit_xml(grade)])
        _write(folder / name / "feedback.txt", [feedback(grade, title).encode()])
        _write(folder / name / "results.json", [gradescope_json(grade)])
    _write(folder / "results.csv", encode_rows(_overview(grades), dialect))
    added = _write_import_files(folder, Gradebook(title, grades, listed, ImportRecord(folder)), dialect)
    page = render_report(title, grades, [*warnings, *added])
    _write(folder / "report.html", (part.encode(errors="replace") for part in page))
    return added


def _write_import_files(folder: Path, book: Gradebook, dialect: Dialect) -> list[str]:
    """Write the files for the platforms, and return warnings."""
    if manual := next((grade.manual for grade in book.grades if grade.manual), None):
        warning = (
            f"There is no file to import, because a person must mark {', '.join(manual)}: "
            "add these points in results.csv, or publish the assignment and mark on the teacher's page"
        )
        return [warning, *retire_import_files(folder)]
    if not any(grade.points is not None for grade in book.grades):
        return retire_import_files(folder)
    tables = {
        _PLAIN_LIST: fill_plain_list(book),
        moodle_import.TABLE: moodle_import.build_table(book),
        canvas_import.TABLE: canvas_import.build_table(book),
    }
    written = []
    dialect = dialect.follow(book.class_list.separator if book.class_list else "")
    for name, rows in tables.items():
        if rows is not None:
            _write(folder / name, encode_rows(rows, dialect if name == _PLAIN_LIST else Dialect()))
            written.append(name)
    if moodle_import.TABLE in written or canvas_import.TABLE in written:
        _write(folder / RECORD_FILE, [book.record.encode()])
    if archive := moodle_import.build_feedback_zip(book):
        _write(folder / moodle_import.FEEDBACK_ZIP, [archive])
        written.append(moodle_import.FEEDBACK_ZIP)
    return [*book.list_warnings(), *retire_import_files(folder, written)]


def retire_import_files(folder: Path, current: Iterable[str] = ()) -> list[str]:
    """Rename the import files of an earlier grading, so that nobody imports them; return warnings."""
    stale = [name for name in _IMPORT_FILES if name not in current and (folder / name).exists()]
    for name in stale:
        try:
            (folder / name).replace(folder / f"{name}.outdated")
        except OSError as error:
            raise EnvironmentFault(f"{folder / name}: {error.strerror}") from error
    return [f"{name} has the points of an earlier grading: it is now {name}.outdated" for name in stale]


def folder_names(grades: Iterable[Grade]) -> Iterator[tuple[str, Grade]]:
    """Name a folder for each student, as every operating system allows it."""
    taken = set(_OWN_FILES)
    for grade in grades:
        yield choose_name(grade.name, taken), grade


def choose_name(text: str, taken: set[str]) -> str:
    """Return a file name that every operating system allows, and add it to the names of its folder."""
    name = _FORBIDDEN.sub("_", text)[:_NAME_MAX].strip(". ") or "_"
    name = f"_{name}" if _DEVICES.fullmatch(name) else name
    count, plain = 1, name
    while name.casefold() in taken:
        count += 1
        name = f"{plain} {count}"
    taken.add(name.casefold())
    return name


def _write(path: Path, parts: Iterable[bytes]) -> None:
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("wb") as file:
            file.writelines(parts)
    except PermissionError as error:
        raise EnvironmentFault(
            f"{path} can't be written: close it in other programs, then repeat the command"
        ) from error
    except OSError as error:
        raise EnvironmentFault(f"{path}: {error.strerror}") from error


def _overview(grades: Sequence[Grade]) -> Iterator[list[Cell]]:
    keys = list(dict.fromkeys(test.key or test.name for grade in grades for test in grade.tests))
    parts = list(dict.fromkeys(part.name for grade in grades for part in grade.parts))
    manual = next((grade.manual for grade in grades if grade.manual), {})
    has_courses = any(grade.submission.student.course for grade in grades)
    header = ["Student", "Login", "Number", "Points", "Out of", "Passed", "Tests", "Remarks"]
    if has_courses:
        header.append("Course")
    yield [
        *header,
        *keys,
        *(f"Points: {name}" for name in parts),
        *(["Before marking"] if manual else []),
        *(f"Points: {name}{' (marked)' if name in parts else ''}" for name in manual),
    ]
    for grade in grades:
        student = grade.submission.student
        points = {test.key or test.name: test.points for test in grade.tests}
        yield [
            student.name,
            student.login,
            student.number,
            None if manual else grade.points,
            grade.points_max + sum(manual.values()),
            grade.passed,
            len(grade.tests),
            grade.remarks,
            *([student.course] if has_courses else []),
            *(points.get(key) for key in keys),
            *(next((part.points for part in grade.parts if part.name == name), None) for name in parts),
            *([grade.points, *(None for _name in manual)] if manual else []),
        ]
