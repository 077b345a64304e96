"""The recorded grade of each student, its history, and the outcomes of the attempt that counts."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import NamedTuple

import attrs
import msgspec

from cluster.api.exercises import ATTEMPTS_MAX, GradeChange
from cluster.api.gradebook import Score
from cluster.exercises.store import exercises
from cluster.exercises.store.exercises import CHANGE_BYTES, Selection, StudentRecord
from cluster.gateway.store.engine import Execute

HISTORY_MAX = 2 * ATTEMPTS_MAX
"""Changes of one student's grade that are kept; a further one replaces the oldest."""

OUTDATED_SOURCE = "outdated"
"""A `RecordedGrade.source` that has the outcomes read again."""


@attrs.frozen
class RecordedGrade:
    """The last result of the grade function for a student.

    Attributes:
        source: changes whenever the outcomes of the attempt that counts do.
        changes: the number of the newest change in the history.
        is_corrected: it depends on inputs that release 0.4.0 does not know (`schema.TRIGGERS`).
    """

    points: float | None
    points_max: float | None
    source: str
    changes: int
    is_corrected: bool = attrs.field(converter=bool)


class ScoreRow(NamedTuple):
    """A student with the recorded grade."""

    name: str
    revoked: bool
    score: Score | None


class Outcome(msgspec.Struct, frozen=True, array_like=True):
    """Whether an attempt passes a test."""

    group: str
    name: str
    hidden: bool
    passed: bool


def list_recorded(execute: Execute, selection: Selection) -> dict[int, RecordedGrade]:
    """Return the grades of some students."""
    rows = execute(
        "SELECT id, grade_points, grade_max, grade_source, grade_count, is_corrected"  # noqa: S608 (constants)
        f" FROM students WHERE {selection.condition}",
        selection.values,
    ).fetchall()
    return {student: RecordedGrade(*row) for student, *row in rows}


def list_scores(execute: Execute, selection: Selection) -> dict[str, ScoreRow]:
    """Return the recorded grades of one course's students, by their ids."""
    query = (
        "SELECT external, name, revoked, grade_points, grade_max"  # noqa: S608 (constants)
        f" FROM students WHERE {selection.condition} ORDER BY id"
    )
    return {
        external: ScoreRow(name, bool(revoked), None if points is None else Score(points, points_max))
        for external, name, revoked, points, points_max in execute(query, selection.values).fetchall()
    }


def record(execute: Execute, student: int, grade: RecordedGrade) -> None:
    """Replace a student's grade."""
    execute(
        "UPDATE students SET grade_points = ?, grade_max = ?, grade_source = ?, grade_count = ?,"
        " is_corrected = ? WHERE id = ?",
        (grade.points, grade.points_max, grade.source, grade.changes, int(grade.is_corrected), student),
    )


def add_change(execute: Execute, student: StudentRecord, number: int, change: GradeChange) -> None:
    """Append to a student's history, even beyond the quota."""
    execute(
        "INSERT INTO grade_changes (student, number, created, points, points_max, cause, description)"
        " VALUES (?, ?, ?, ?, ?, ?, ?)",
        (
            student.id,
            number,
            change.time.timestamp(),
            change.points,
            change.points_max,
            change.cause,
            change.description,
        ),
    )
    if number > HISTORY_MAX:
        execute(
            "DELETE FROM grade_changes WHERE student = ? AND number = ?", (student.id, number - HISTORY_MAX)
        )
    else:
        exercises.charge(execute, student.exercise, CHANGE_BYTES)


def list_changes(execute: Execute, student: int) -> tuple[GradeChange, ...]:
    """Return a student's history, oldest first."""
    query = (
        "SELECT created, points, points_max, cause, description FROM grade_changes"
        " WHERE student = ? ORDER BY number"
    )
    return tuple(
        GradeChange(datetime.fromtimestamp(round(created, 3), UTC), *row)
        for created, *row in execute(query, (student,)).fetchall()
    )


def set_outcomes(execute: Execute, student: StudentRecord, outcomes: Sequence[Outcome]) -> None:
    """Replace a student's outcomes, even beyond the quota."""
    data = msgspec.msgpack.encode(outcomes)
    earlier = execute("SELECT length(data) FROM outcomes WHERE student = ?", (student.id,)).fetchone()
    execute(
        "INSERT INTO outcomes (student, data) VALUES (?, ?)"
        " ON CONFLICT (student) DO UPDATE SET data = excluded.data",
        (student.id, data),
    )
    exercises.charge(execute, student.exercise, len(data) - (earlier[0] if earlier else 0))


def list_outcomes(execute: Execute, selection: Selection) -> dict[int, bytes]:
    """Return the encoded outcomes of some students."""
    query = (
        "SELECT student, data FROM outcomes JOIN students ON students.id = student"  # noqa: S608 (constants)
        f" WHERE {selection.condition}"
    )
    return {student: bytes(data) for student, data in execute(query, selection.values).fetchall()}


def decode_outcomes(data: bytes) -> list[Outcome]:
    """Read the stored form of outcomes."""
    return msgspec.msgpack.decode(data, type=list[Outcome])


def set_stale(execute: Execute, selection: Selection, *, is_stale: bool) -> None:
    """Mark the grades of some students for the grade function, or remove the mark."""
    execute(
        f"UPDATE students SET is_stale = ? WHERE {selection.condition} AND is_stale <> ?",  # noqa: S608 (constants)
        (int(is_stale), *selection.values, int(is_stale)),
    )


def find_stale(execute: Execute, within: Selection | None, limit: int) -> Selection | None:
    """Return some marked students of one exercise; None if there are none."""
    condition, values = (within.condition, within.values) if within else ("1 = 1", ())
    rows = execute(
        f"SELECT exercise, id FROM students WHERE is_stale = 1 AND {condition} ORDER BY exercise, id LIMIT ?",  # noqa: S608 (constants)
        (*values, limit),
    ).fetchall()
    if not rows:
        return None
    return Selection(rows[0][0], students=tuple(each for exercise, each in rows if exercise == rows[0][0]))
