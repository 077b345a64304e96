"""The students' attempts, and the queue of those that have no result yet.

A gateway claims an attempt by moving `due` into the future, and repeats that while it grades. If it dies,
the attempt becomes due again. The first result that is stored counts.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import UTC, datetime
from typing import Any, Literal

import attrs
import msgspec

from cluster.api.exercises import AttemptResult, AttemptSummary, SubmittedFiles
from cluster.exercises.store import exercises
from cluster.exercises.store.exercises import OVERHEAD, Selection, StudentRecord
from cluster.gateway.store.engine import Execute

ACCEPTED_PREFIX = "\tdraft "
"""Begins the key of an accepted draft. A student's own keys have no control character."""

_SUMMARY = "number, version, created, due, points, points_max, kept, is_returned, key"

_NEXT = """
SELECT id FROM (
    SELECT oldest.id, due, number,
        row_number() OVER (PARTITION BY tenant ORDER BY due <= ?, number, oldest.id) AS turn
    FROM (
        SELECT id, student, due, number, row_number() OVER (PARTITION BY student ORDER BY number) AS place
        FROM attempts WHERE due IS NOT NULL
    ) AS oldest JOIN students ON students.id = student JOIN exercises ON exercises.id = exercise
    WHERE place = 1
) AS ranked WHERE due <= ? ORDER BY turn, number, id LIMIT ?
"""


class StoredResults(msgspec.Struct, frozen=True, omit_defaults=True):
    """An attempt's result; `revealed` has the details of hidden tests, if they make a difference."""

    public: AttemptResult
    revealed: AttemptResult | None = None


@attrs.frozen
class ClaimedAttempt:
    """An attempt that this gateway grades.

    Attributes:
        tries: how often the cluster has failed to finish it.
        created: identifies it together with `id`, which SQLite gives out again after a deletion.
    """

    id: int
    exercise: str
    tenant: str
    student: int
    number: int
    version: int
    tries: int
    created: float
    files: bytes
    is_regrade: bool = False


def encode_files(files: SubmittedFiles) -> bytes:
    """Return the stored form of a submission; equal ones have equal bytes."""
    return msgspec.msgpack.encode(files, order="sorted")


def decode_files(data: bytes) -> SubmittedFiles:
    """Read the stored form of a submission."""
    return msgspec.msgpack.decode(data, type=SubmittedFiles)


def list_own(execute: Execute, student: int) -> list[AttemptSummary]:
    """Return a student's attempts, oldest first."""
    query = f"SELECT {_SUMMARY} FROM attempts WHERE student = ? ORDER BY number"  # noqa: S608 (constants)
    return [_summarize(row) for row in execute(query, (student,)).fetchall()]


def list_by_student(execute: Execute, selection: Selection) -> dict[int, list[AttemptSummary]]:
    """Return the attempts of some students, oldest first."""
    found: dict[int, list[AttemptSummary]] = {}
    query = (
        f"SELECT student, {_SUMMARY} FROM attempts JOIN students ON students.id = student"  # noqa: S608 (constants)
        f" WHERE {selection.condition} ORDER BY student, number"
    )
    for student, *row in execute(query, selection.values).fetchall():
        found.setdefault(student, []).append(_summarize(row))
    return found


def count(execute: Execute, selection: Selection, version: int) -> tuple[int, int]:
    """Return the number of some students' attempts, and of those with other tests than a version's."""
    total, outdated = execute(
        "SELECT count(*), count(CASE WHEN ? NOT IN (version, valid_version) THEN 1 END)"  # noqa: S608 (constants)
        f" FROM attempts JOIN students ON students.id = student WHERE {selection.condition}",
        (version, *selection.values),
    ).fetchone()
    return total, outdated


def carry_over(execute: Execute, selection: Selection, old_version: int, version: int) -> None:
    """Record that a version has the same tests as an older one, whose results are therefore valid."""
    execute(
        "UPDATE attempts SET valid_version = ? WHERE ? IN (version, valid_version)"  # noqa: S608 (constants)
        f" AND student IN (SELECT id FROM students WHERE {selection.condition})",
        (version, old_version, *selection.values),
    )


def has_pending(execute: Execute, selection: Selection) -> bool:
    """Whether an attempt of some students has no result yet."""
    query = (
        "SELECT 1 FROM attempts JOIN students ON students.id = student"  # noqa: S608 (constants)
        f" WHERE due IS NOT NULL AND {selection.condition} LIMIT 1"
    )
    return bool(execute(query, selection.values).fetchall())


def measure_own(execute: Execute, student: int) -> int:
    """Return the bytes of a student's submissions and their results."""
    query = (
        "SELECT coalesce(sum(length(files) + coalesce(length(results), 0)), 0)"
        " FROM attempts JOIN submissions ON attempt = id WHERE student = ?"
    )
    return int(execute(query, (student,)).fetchone()[0])


def find_by_key(execute: Execute, student: int, key: str) -> tuple[int, bytes] | None:
    """Return the number and the files of the attempt that has this idempotency key."""
    query = (
        "SELECT number, files FROM attempts JOIN submissions ON attempt = id WHERE student = ? AND key = ?"
    )
    row = execute(query, (student, key)).fetchone()
    return None if row is None else (row[0], bytes(row[1]))


def read(execute: Execute, student: int, number: int) -> tuple[AttemptSummary, bytes, bytes | None] | None:
    """Return an attempt with its encoded files and its encoded `StoredResults`."""
    row = execute(
        f"SELECT {_SUMMARY}, files, results FROM attempts JOIN submissions ON attempt = id"  # noqa: S608 (constants)
        " WHERE student = ? AND number = ?",
        (student, number),
    ).fetchone()
    return None if row is None else (_summarize(row[:-2]), bytes(row[-2]), row[-1] and bytes(row[-1]))


def read_files(execute: Execute, student: int, number: int) -> SubmittedFiles | None:
    """Return the files of an attempt."""
    query = "SELECT files FROM attempts JOIN submissions ON attempt = id WHERE student = ? AND number = ?"
    row = execute(query, (student, number)).fetchone()
    return None if row is None else decode_files(bytes(row[0]))


def read_results(execute: Execute, student: int, number: int) -> StoredResults:
    """Return the results of an attempt that has some."""
    query = "SELECT results FROM attempts JOIN submissions ON attempt = id WHERE student = ? AND number = ?"
    return msgspec.msgpack.decode(execute(query, (student, number)).fetchone()[0], type=StoredResults)


def add(execute: Execute, student: StudentRecord, attempt: AttemptSummary, key: str, files: bytes) -> None:
    """Store a pending attempt, which is due at once."""
    now = attempt.created.timestamp()
    execute(
        "INSERT INTO attempts (student, number, version, key, created, due) VALUES (?, ?, ?, ?, ?, 0)",
        (student.id, attempt.number, attempt.version, key or None, now),
    )
    query = "SELECT id FROM attempts WHERE student = ? AND number = ?"
    (row,) = execute(query, (student.id, attempt.number)).fetchone()
    execute("INSERT INTO submissions (attempt, files) VALUES (?, ?)", (row, files))
    exercises.charge(execute, student.exercise, len(files) + OVERHEAD)


def claim(
    execute: Execute, limit: int, now: float, until: float, held: Collection[int]
) -> list[ClaimedAttempt]:
    """Hold the attempts that this gateway has, and up to `limit` more.

    So that nobody's series of submissions delays the others, a student's attempts are graded one at a time,
    tenants with fewer held attempts come first, and within a tenant, students with fewer attempts.
    """
    for attempt in held:
        execute("UPDATE attempts SET due = ? WHERE id = ? AND due < ?", (until, attempt, (now + until) / 2))
    rows: Sequence[Sequence[int]] = execute(_NEXT, (now, now, limit)).fetchall() if limit else ()
    claimed = []
    for (attempt,) in rows:
        execute("UPDATE attempts SET due = ? WHERE id = ?", (until, attempt))
        *fields, files = execute(
            "SELECT attempts.id, exercise, tenant, student, number, attempts.version, tries, created, files"
            " FROM attempts JOIN students ON students.id = student"
            " JOIN exercises ON exercises.id = exercise"
            " JOIN submissions ON attempt = attempts.id WHERE attempts.id = ?",
            (attempt,),
        ).fetchone()
        values = (*fields, bytes(files))
        claimed.append(ClaimedAttempt(*values))
    return claimed


def postpone(execute: Execute, attempt: ClaimedAttempt, due: float, tries: int) -> None:
    """Return a claimed attempt to the queue."""
    execute(
        "UPDATE attempts SET due = ?, tries = ? WHERE id = ? AND due IS NOT NULL", (due, tries, attempt.id)
    )


def finish(
    execute: Execute, attempt: ClaimedAttempt, result: AttemptResult, encoded: bytes, *, is_free: bool = False
) -> bool:
    """Store a result, even beyond the quota; return False if the attempt has one, or was deleted."""
    pending = execute(
        "SELECT 1 FROM attempts WHERE id = ? AND created = ? AND due IS NOT NULL"
        " AND EXISTS (SELECT 1 FROM students WHERE students.id = student AND exercise = ?)",
        (attempt.id, attempt.created, attempt.exercise),
    ).fetchall()
    if pending:
        execute(
            "UPDATE attempts SET due = NULL, points = ?, points_max = ? WHERE id = ?",
            (result.points, None if is_free else result.points_max, attempt.id),
        )
        execute("UPDATE submissions SET results = ? WHERE attempt = ?", (encoded, attempt.id))
        exercises.charge(execute, attempt.exercise, len(encoded))
    return bool(pending)


def measure_backlog(execute: Execute, now: float) -> tuple[int, float]:
    """Return the number of pending attempts, and the age of the oldest."""
    count, created = execute(
        "SELECT count(*), min(created) FROM attempts WHERE due IS NOT NULL", ()
    ).fetchone()
    return count, max(now - created, 0.0) if count else 0.0


def _summarize(row: Sequence[Any]) -> AttemptSummary:
    number, version, created, due, points, points_max, kept, is_returned, key = row
    time = datetime.fromtimestamp(round(created, 3), UTC)
    accepted = True if key and key.startswith(ACCEPTED_PREFIX) else msgspec.UNSET
    if due is not None:
        return AttemptSummary(number, version, time, "pending", accepted=accepted)
    status: Literal["graded", "ungraded"] = "ungraded" if points is None else "graded"
    return AttemptSummary(
        number,
        version,
        time,
        status,
        points,
        points_max,
        kept=kept,
        returned=bool(is_returned),
        accepted=accepted,
    )
