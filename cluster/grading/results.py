"""Writes the results of a class into a folder: tables, and files for each student."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from cluster.errors import EnvironmentFault
from cluster.grading.class_list import ClassList, feedback_column, grade_column
from cluster.grading.csv_output import Cell, Dialect, number, table
from cluster.grading.grades import DECIMALS, Grade
from cluster.grading.reports import feedback, feedback_html, junit_xml

STATE = "answers.sqlite"

_FORBIDDEN = re.compile(r'[<>:"/\\|?*\x00-\x1f\x7f]')
_DEVICES = re.compile(r"(?:con|prn|aux|nul|com\d|lpt\d)(?:\..*)?", re.IGNORECASE)
"""Names that no file can have on Windows."""

_NAME_MAX = 80
_IDENTITY = frozenset(
    {
        "Student",
        "LastName",
        "FirstName",
        "ID",
        "SIS User ID",
        "SIS Login ID",
        "Integration ID",
        "Root Account",
        "Section",
    }
)
"""Canvas' columns that tell whose row it is."""

_POSSIBLE = "Points Possible"
"""Begins the row of Canvas' gradebook with the maximum grades."""


def write_results(
    folder: Path, title: str, grades: Sequence[Grade], listed: ClassList | None, dialect: Dialect
) -> list[str]:
    """Write everything; return what a teacher should know about it.

    Raises:
        EnvironmentFault: a file can't be written.
    """
    for name, grade in folder_names(grades):
        own = folder / name
        try:
            own.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise EnvironmentFault(f"{own}: {error.strerror}") from error
        _write(own / "junit.xml", junit_xml(grade))
        _write(own / "feedback.txt", feedback(grade, title).encode())
    _write(folder / "results.csv", table(_overview(grades), dialect))
    notes: list[str] = []
    platforms = {grade.submission.student.platform for grade in grades} | {listed.platform if listed else ""}
    known = platforms & {"moodle", "canvas"}
    if listed is not None and not listed.platform:
        _write(folder / "class.csv", table(_filled(listed, grades, title, notes), dialect))
    for platform in {"moodle", "canvas"} - known if known else ():
        if (folder / f"{platform}.csv").exists():
            notes.append(f"{platform}.csv has the points of an earlier grading: do not import it")
    if "moodle" in known or not known:
        theirs = _of("moodle", listed)
        rows = _filled_moodle(theirs, grades, title, notes) if theirs else _moodle(grades, title)
        _write(folder / "moodle.csv", table(rows))
    if "canvas" in known or not known:
        theirs = _of("canvas", listed)
        rows = _filled_canvas(theirs, grades, title, notes) if theirs else _canvas(grades, title)
        _write(folder / "canvas.csv", table(rows))
    return notes


def folder_names(grades: Iterable[Grade]) -> Iterator[tuple[str, Grade]]:
    """Name a folder for each student, as every operating system allows it."""
    taken: set[str] = set()
    for grade in grades:
        name = _FORBIDDEN.sub("_", grade.name)[:_NAME_MAX].strip(". ") or "_"
        name = f"_{name}" if _DEVICES.fullmatch(name) else name
        count, plain = 1, name
        while name.casefold() in taken:
            count += 1
            name = f"{plain} {count}"
        taken.add(name.casefold())
        yield name, grade


def _write(path: Path, data: bytes) -> None:
    try:
        path.write_bytes(data)
    except PermissionError as error:
        raise EnvironmentFault(
            f"{path} can't be written: close it in other programs, then repeat the command"
        ) from error
    except OSError as error:
        raise EnvironmentFault(f"{path}: {error.strerror}") from error


def _overview(grades: Sequence[Grade]) -> Iterator[list[Cell]]:
    keys = list(dict.fromkeys(test.key or test.name for grade in grades for test in grade.tests))
    yield ["Student", "Login", "Number", "Points", "Out of", "Passed", "Tests", "Remarks", *keys]
    for grade in grades:
        student = grade.submission.student
        points = {test.key or test.name: test.points for test in grade.tests}
        remarks = "; ".join(filter(None, (grade.trouble, *grade.notes)))
        yield [
            *(student.name, student.login, student.number, grade.points, grade.points_max),
            *(grade.passed, len(grade.tests), remarks),
            *(points.get(key) for key in keys),
        ]


def _moodle(grades: Sequence[Grade], title: str) -> Iterator[list[Cell]]:
    """Yield Moodle's grading worksheet where its numbers are known, else a table for its gradebook."""
    if any(grade.submission.student.platform == "moodle" for grade in grades):
        yield ["Identifier", "Full name", "Grade", "Last modified (grade)", "Feedback comments"]
        for grade in grades:
            student = grade.submission.student
            if student.platform == "moodle":
                identifier = f"Participant {student.number}"
                yield [identifier, student.name, grade.points, "-", feedback_html(grade, title)]
        return
    yield ["Username", "Full name", title, f"{title} (feedback)"]
    for grade in grades:
        student = grade.submission.student
        yield [student.login or student.name, student.name, grade.points, feedback_html(grade, title)]


def _filled_moodle(
    listed: ClassList, grades: Sequence[Grade], title: str, notes: list[str]
) -> Iterator[list[Cell]]:
    points, comments = grade_column(listed.header), feedback_column(listed.header)
    rows: list[list[Cell]] = [list(row) for row in listed.rows]
    for row, grade in _placed(listed, grades, notes):
        if grade.points is not None:
            rows[row][points] = grade.points
        if comments >= 0:
            rows[row][comments] = feedback_html(grade, title)
    most = _number(listed.rows[0][points + 1 : points + 2])
    if any(grade.points is not None and grade.points > most for grade in grades):
        notes.append(
            f"Moodle accepts no grade above {number(most)}: set `out_of: {number(most)}` in assignment.yml"
        )
    else:
        notes += _other_maximum(most, grades, "Moodle")
    yield list(listed.header)
    yield from rows


def _other_maximum(most: float, grades: Sequence[Grade], platform: str) -> Iterator[str]:
    """Yield a line if the tests are worth more or less than the platform's maximum grade.

    The grades stay as they are, because a teacher may add points for other work.
    """
    worth = _worth(grades)
    if worth and 0 < most < math.inf and round(most, DECIMALS) != worth:
        yield (
            f"the maximum grade in {platform} is {number(most)}, and the tests are worth {number(worth)}: "
            f"set `out_of: {number(most)}` in assignment.yml"
        )


def _number(cells: Sequence[str]) -> float:
    """Return the number in a cell; without one it is infinite."""
    try:
        return float(cells[0].replace(",", "."))
    except (IndexError, ValueError):
        return math.inf


def _filled(listed: ClassList, grades: Sequence[Grade], title: str, notes: list[str]) -> Iterator[list[Cell]]:
    points = {row: grade.points for row, grade in _placed(listed, grades, notes)}
    yield [*listed.header, title]
    for number_of_row, row in enumerate(listed.rows):
        yield [*row, points.get(number_of_row)]


def _canvas(grades: Sequence[Grade], title: str) -> Iterator[list[Cell]]:
    yield ["Student", "ID", "SIS Login ID", "Section", title]
    yield [f"    {_POSSIBLE}", None, None, None, _worth(grades)]
    for grade in grades:
        student = grade.submission.student
        known = student.number if student.platform == "canvas" and student.number.isdigit() else ""
        login = student.login or ("" if known else student.name)
        yield [student.name, known, login, "", grade.points]


def _filled_canvas(
    listed: ClassList, grades: Sequence[Grade], title: str, notes: list[str]
) -> Iterator[list[Cell]]:
    """Yield the columns that tell whose row it is, and that of the assignment; Canvas changes no others."""
    whose = [at for at, name in enumerate(listed.header) if name in _IDENTITY]
    named = re.compile(rf"{re.escape(title)}(?: \(\d+\))?", re.IGNORECASE)
    column = next((name for name in listed.header if named.fullmatch(name)), "")
    if column:
        at = listed.header.index(column)
        most = next((_number(row[at : at + 1]) for row in listed.rows if row[0] == _POSSIBLE), math.inf)
        notes += _other_maximum(most, grades, "Canvas")
    else:
        notes.append(f"canvas.csv: the gradebook has no assignment `{title}`: importing the file makes one")
    yield [*(listed.header[at] for at in whose), column or title]
    yield [f"    {_POSSIBLE}", *[None] * (len(whose) - 1), _worth(grades)]
    for row, grade in _placed(listed, grades, notes):
        yield [*(listed.rows[row][at] for at in whose), grade.points]


def _placed(listed: ClassList, grades: Sequence[Grade], notes: list[str]) -> Iterator[tuple[int, Grade]]:
    """Yield each grade with the row of its student; those without one are noted."""
    missing = []
    for grade in grades:
        row = listed.row_of(grade.submission.student)
        if row is None:
            missing.append(grade.name)
        else:
            yield row, grade
    if missing:
        notes.append(f"not in the class list, or there several times: {', '.join(missing)}")


def _worth(grades: Sequence[Grade]) -> float:
    return max((grade.points_max for grade in grades), default=0.0)


def _of(platform: str, listed: ClassList | None) -> ClassList | None:
    return listed if listed is not None and listed.platform == platform else None
