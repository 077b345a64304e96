"""The new results of attempts that are graded again. They wait here until the teacher confirms them.

Gateways claim them as they claim attempts. Release 0.4.0 does not know the table, so it never grades one.
"""

from __future__ import annotations

from collections.abc import Collection

import attrs

from cluster.api.exercises import AttemptResult, AttemptSummary
from cluster.api.gradebook import RegradeConfirmation
from cluster.exercises.store import exercises
from cluster.exercises.store.attempts import ClaimedAttempt
from cluster.exercises.store.exercises import ExerciseRecord, Selection, StudentRecord
from cluster.gateway.store.engine import Engine, Execute

_ATTEMPTS = "attempts JOIN students ON students.id = student"
_JOINED = "regrades JOIN attempts ON attempts.id = regrades.attempt JOIN students ON students.id = student"
_UNQUEUED = "NOT EXISTS (SELECT 1 FROM regrades WHERE regrades.attempt = attempts.id)"
_ALL = "(attempts.version <> ? OR attempts.points_max IS NOT NULL)"
"""Attempts of another version, and all that have a program and a result."""
_OUTDATED = "(attempts.version <> ? OR (attempts.points IS NULL AND attempts.points_max IS NOT NULL))"
"""Attempts of another version, and those that failed although they have a program."""


@attrs.frozen
class NewResult:
    """The state of one attempt in a regrade.

    Attributes:
        is_pending: it lacks its new result, or even its first.
        confirmation: None until the teacher has confirmed the regrade.
    """

    version: int
    is_pending: bool
    points: float | None
    points_max: float | None
    confirmation: RegradeConfirmation | None


def start(
    engine: Engine, exercise: ExerciseRecord, selection: Selection, *, everything: bool = False
) -> bool:
    """Queue the attempts that need it, and again those that failed; return False if the quota is too full.

    `exercise` has the version of these students. With `everything`, those that it has graded are queued too.

    `due` is the position in this regrade, so a long one does not delay a later one until its end.
    """
    execute = engine.execute
    wanted = f"{selection.condition} AND {_ALL if everything else _OUTDATED} AND {_UNQUEUED}"
    values = (*selection.values, exercise.version)
    (size,) = execute(
        "SELECT coalesce(sum(length(results)), 0)"  # noqa: S608 (constants)
        f" FROM {_ATTEMPTS} JOIN submissions ON submissions.attempt = attempts.id WHERE {wanted}",
        values,
    ).fetchone()
    if not exercises.has_room(engine, exercise.tenant, int(size)):
        return False
    execute(
        "UPDATE regrades SET due = 0, tries = 0 WHERE due IS NULL AND points IS NULL"  # noqa: S608 (constants)
        f" AND points_max IS NOT NULL AND {_restrict(selection)}",
        selection.values,
    )
    execute(
        "INSERT INTO regrades (attempt, version, due)"  # noqa: S608 (constants)
        f" SELECT attempts.id, ?, row_number() OVER (ORDER BY student, number)"
        f" FROM {_ATTEMPTS} WHERE {wanted}",
        (exercise.version, *values),
    )
    return True


def list_by_student(execute: Execute, selection: Selection) -> dict[int, dict[int, NewResult]]:
    """Return the new results of some students, by the numbers of their attempts."""
    rows = execute(
        "SELECT student, number, regrades.version, coalesce(regrades.due, attempts.due), regrades.points,"  # noqa: S608 (constants)
        f" regrades.points_max, is_confirmed, keep_higher, give_back"
        f" FROM {_JOINED} WHERE {selection.condition}",
        selection.values,
    ).fetchall()
    found: dict[int, dict[int, NewResult]] = {}
    for student, number, version, due, points, points_max, is_confirmed, keep_higher, give_back in rows:
        confirmation = (
            RegradeConfirmation(version, bool(keep_higher), bool(give_back)) if is_confirmed else None
        )
        result = NewResult(version, due is not None, points, points_max, confirmation)
        found.setdefault(student, {})[number] = result
    return found


def confirm(execute: Execute, selection: Selection, confirmation: RegradeConfirmation) -> None:
    """Record the teacher's confirmation."""
    execute(
        f"UPDATE regrades SET is_confirmed = 1, keep_higher = ?, give_back = ? WHERE {_restrict(selection)}",  # noqa: S608 (constants)
        (int(confirmation.keep_higher), int(confirmation.give_back), *selection.values),
    )


def apply(
    execute: Execute, student: StudentRecord, attempt: AttemptSummary, higher_share: float | None
) -> None:
    """Replace an attempt's result by its new one, with the points and marks of `attempt`.

    Args:
        higher_share: see `schema.COLUMNS`. A further run with the same version does not remove it.
    """
    row, size = execute(
        "SELECT id, length(results) FROM attempts JOIN submissions ON attempt = id"
        " WHERE student = ? AND number = ?",
        (student.id, attempt.number),
    ).fetchone()
    execute(
        "UPDATE attempts SET higher_share = coalesce(?, CASE WHEN version = ? THEN higher_share END)"
        " WHERE id = ?",
        (higher_share, attempt.version, row),
    )
    execute(
        "UPDATE attempts SET version = ?, points = ?, points_max = ?, kept = ?, is_returned = ? WHERE id = ?",
        (attempt.version, attempt.points, attempt.points_max, attempt.kept, int(attempt.returned), row),
    )
    execute(
        "UPDATE submissions SET results = (SELECT results FROM regrades WHERE attempt = ?) WHERE attempt = ?",
        (row, row),
    )
    execute("DELETE FROM regrades WHERE attempt = ?", (row,))
    exercises.charge(execute, student.exercise, -size)


def list_higher_shares(execute: Execute, selection: Selection) -> dict[int, dict[int, float]]:
    """Return the shares that some students have lost in a regrade, by the numbers of their attempts."""
    query = (
        f"SELECT student, number, higher_share FROM {_ATTEMPTS}"  # noqa: S608 (constants)
        f" WHERE higher_share IS NOT NULL AND {selection.condition}"
    )
    found: dict[int, dict[int, float]] = {}
    for student, number, share in execute(query, selection.values).fetchall():
        found.setdefault(student, {})[number] = share
    return found


def set_kept(execute: Execute, student: int, attempt: AttemptSummary) -> None:
    """Store the points that an attempt keeps, in place of its `higher_share`."""
    execute(
        "UPDATE attempts SET kept = ?, higher_share = NULL WHERE student = ? AND number = ?",
        (attempt.kept, student, attempt.number),
    )


def discard(execute: Execute, selection: Selection, *, except_version: int = 0) -> None:
    """Delete the new results of some students."""
    rows = f"regrades WHERE version <> ? AND {_restrict(selection)}"
    values = (except_version, *selection.values)
    (size,) = execute(f"SELECT coalesce(sum(length(results)), 0) FROM {rows}", values).fetchone()  # noqa: S608 (constants)
    execute(f"DELETE FROM {rows}", values)  # noqa: S608 (constants)
    exercises.charge(execute, selection.exercise, -int(size))


def claim(
    execute: Execute, limit: int, now: float, until: float, held: Collection[int]
) -> list[ClaimedAttempt]:
    """Hold the attempts that this gateway regrades, and up to `limit` more."""
    for attempt in held:
        execute(
            "UPDATE regrades SET due = ? WHERE attempt = ? AND due < ?", (until, attempt, (now + until) / 2)
        )
    if not limit:
        return []
    rows = execute(
        "SELECT attempts.id, exercise, tenant, student, number, regrades.version, regrades.tries, created,"  # noqa: S608 (constants)
        f" files FROM {_JOINED} JOIN exercises ON exercises.id = exercise"
        " JOIN submissions ON submissions.attempt = attempts.id"
        " WHERE regrades.due <= ? AND EXISTS (SELECT 1 FROM versions"
        " WHERE versions.exercise = exercises.id AND versions.number = regrades.version)"
        " ORDER BY regrades.due LIMIT ?",
        (now, limit),
    ).fetchall()
    for row in rows:
        execute("UPDATE regrades SET due = ? WHERE attempt = ?", (until, row[0]))
    regrade_rows = [(*fields, bytes(files), True) for *fields, files in rows]
    return [ClaimedAttempt(*row) for row in regrade_rows]


def postpone(execute: Execute, attempt: ClaimedAttempt, due: float, tries: int) -> None:
    """Return a claimed attempt to the queue."""
    execute(
        "UPDATE regrades SET due = ?, tries = ? WHERE attempt = ? AND version = ? AND due IS NOT NULL",
        (due, tries, attempt.id, attempt.version),
    )


def finish(
    execute: Execute, attempt: ClaimedAttempt, result: AttemptResult, encoded: bytes, *, is_free: bool = False
) -> bool:
    """Store a new result, even beyond the quota; return False if there is one, or if it was discarded."""
    earlier = execute(
        f"SELECT coalesce(length(results), 0) FROM {_JOINED} WHERE attempt = ? AND created = ?"  # noqa: S608 (constants)
        " AND exercise = ? AND regrades.version = ? AND regrades.due IS NOT NULL",
        (attempt.id, attempt.created, attempt.exercise, attempt.version),
    ).fetchone()
    if earlier is None:
        return False
    execute(
        "UPDATE regrades SET due = NULL, points = ?, points_max = ?, results = ? WHERE attempt = ?",
        (result.points, None if is_free else result.points_max, encoded, attempt.id),
    )
    exercises.charge(execute, attempt.exercise, len(encoded) - earlier[0])
    return True


def _restrict(selection: Selection) -> str:
    return f"attempt IN (SELECT attempts.id FROM {_ATTEMPTS} WHERE {selection.condition})"  # noqa: S608 (constants)
