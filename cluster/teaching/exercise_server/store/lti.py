"""The tool's key, the used nonces, and the queue of grades for learning platforms.

A row of `grades` is one cell of a gradebook, with its newest score. One gateway at a time holds it while it
sends. Each request has a later timestamp, so the platform rejects a request that a newer one has overtaken.

After a restore, a platform may have newer grades than the store. Each restored exercise then has a nonce with
the time of the restore, and its cells are compared with the platform's until their `reported` is set again.
"""

from __future__ import annotations

from collections.abc import Callable

import attrs

from cluster.gateway.store.backup import RESTORED
from cluster.gateway.store.engine import Engine, Execute
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.exercise_server.store.exercises import OVERHEAD, ExerciseRecord, Selection
from cluster.teaching.exercise_server.store.quota import has_room

LINE_ITEMS_MAX = 20
"""Activities of one course through which a student opens the same exercise."""

_STEP_S = 1.0
"""The least distance of a cell's timestamps: Moodle compares whole seconds."""

_REQUEST_STEP_S = 0.002
"""The distance of the timestamps of one score's requests. No timestamp may be sent twice (AGS 2.0, 3.4.9),
but a retry must remain older than a grade that a teacher has entered at the platform meanwhile."""
_REQUESTS_MAX = 3
"""Requests that one claim permits."""

_RESTORE_KEPT_S = 2.0**32
"""How long after a restore its nonces expire: in effect, never."""

_NEXT_STAMP = f"CASE WHEN stamp + {_STEP_S} > ? THEN stamp + {_STEP_S} ELSE ? END"


@attrs.frozen
class ClaimedGrade:
    """A score that this gateway sends.

    Attributes:
        points: None clears the cell.
        stamp: the Unix time of the score.
        submitted: the Unix time of the attempt that counts, if there is one.
        reported: the `submitted` of the last score that the platform has accepted.
        tries: failed deliveries of this score.
        held: the end of the claim, which also identifies it.
        restored: the Unix time of a restore since which the platform's cell is unknown.
    """

    student: int
    line_item: str
    issuer: str
    client_id: str
    tenant: str
    user: str
    points: float | None
    points_max: float | None
    stamp: float
    submitted: float | None
    reported: float | None
    tries: int
    held: float
    restored: float | None = None

    @property
    def stamps(self) -> tuple[float, ...]:
        """A timestamp for each request of this claim."""
        return tuple(self.stamp + index * _REQUEST_STEP_S for index in range(_REQUESTS_MAX))

    @property
    def next_stamp(self) -> float:
        """The first timestamp of the next claim."""
        return self.stamp + _REQUESTS_MAX * _REQUEST_STEP_S

    @property
    def is_new_submission(self) -> bool:
        """Whether the score is for another attempt than the one that the platform knows."""
        return self.points is not None and self.submitted not in {None, self.reported}


@attrs.frozen
class Undelivered:
    """A failed delivery.

    Attributes:
        is_refused: the platform works, and rejects this grade.
        is_stale: it has a later timestamp for the cell, so the retry needs the current time.
        pause_s: the rest of the platform's backoff.
        was_tried: false if the grade has only waited for that backoff.
    """

    reason: str
    is_refused: bool = False
    is_stale: bool = False
    pause_s: float = 0.0
    was_tried: bool = True


@attrs.frozen
class Delivery:
    """Whether a student's score still waits, and why its last delivery has failed, if one has."""

    is_waiting: bool
    error: str


def read_key(execute: Execute, generate: Callable[[], bytes]) -> bytes:
    """Return the tool's private key, which all gateways of this store share."""
    if row := execute("SELECT data FROM lti_key", ()).fetchone():
        return bytes(row[0])
    key = generate()
    execute("INSERT INTO lti_key VALUES (?)", (key,))
    return key


def use_nonce(execute: Execute, nonce: str, expires: float, now: float) -> bool:
    """Record a nonce until it expires; return False if it was used before, or has expired."""
    execute("DELETE FROM lti_nonces WHERE expires < ?", (now,))
    if now > expires or execute("SELECT 1 FROM lti_nonces WHERE nonce = ?", (nonce,)).fetchall():
        return False
    execute("INSERT INTO lti_nonces VALUES (?, ?)", (nonce, expires))
    return True


def add_line_item(engine: Engine, exercise: ExerciseRecord, student: int, url: str, client_id: str) -> bool:
    """Record where a student's grades go; return False if that exceeds a limit."""
    execute = engine.execute
    size = OVERHEAD + len(url)
    known = [
        row[0] for row in execute("SELECT line_item FROM grades WHERE student = ?", (student,)).fetchall()
    ]
    if url not in known:
        if len(known) >= LINE_ITEMS_MAX or not has_room(engine, exercise.tenant, size, with_reserve=True):
            return False
        exercises.charge(execute, exercise.id, size)
        execute(  # the activity may have had another exercise, whose grade must not replace this one's
            "DELETE FROM grades WHERE line_item = ? AND student IN (SELECT other.id FROM students AS other"
            " JOIN students AS own USING (platform, context, external) WHERE own.id = ?)",
            (url, student),
        )
    execute(
        "INSERT INTO grades (student, line_item, client_id) VALUES (?, ?, ?)"
        " ON CONFLICT (student, line_item) DO UPDATE SET client_id = excluded.client_id",
        (student, url, client_id),
    )
    return True


def set_score(
    execute: Execute,
    student: int,
    points: float | None,
    points_max: float | None,
    now: float,
    submitted: float | None = None,
) -> None:
    """Queue a score for each of a student's line items that has another one.

    Args:
        points: None clears the cells that have a score.
        submitted: the time of the attempt that counts. An earlier one makes a new score even with equal
            points, as the platform may have marked the work as late.
    """
    values: tuple[object, ...] = (points, points_max, submitted, now, now, now, student)
    differs = "points IS NOT NULL"
    if points is not None:
        differs = "points IS NULL OR points <> ? OR points_max <> ? OR submitted > ?"
        values += (points, points_max, submitted)
    execute(
        f"UPDATE grades SET points = ?, points_max = ?, submitted = ?, stamp = {_NEXT_STAMP},"  # noqa: S608 (constants)
        f" since = coalesce(since, ?), due = 0, tries = 0 WHERE student = ? AND ({differs})",
        values,
    )


def _note_restore(execute: Execute, now: float) -> None:
    """If the store was restored, forget what the platforms have accepted, and queue all scores."""
    if execute("SELECT 1 FROM lti_nonces WHERE nonce = ?", (RESTORED,)).fetchall():
        execute("DELETE FROM lti_nonces WHERE nonce LIKE ?", (f"{RESTORED}%",))
        for (exercise,) in execute("SELECT id FROM exercises", ()).fetchall():
            execute("INSERT INTO lti_nonces VALUES (?, ?)", (RESTORED + exercise, now + _RESTORE_KEPT_S))
        execute("UPDATE grades SET reported = NULL", ())
        execute("UPDATE grades SET since = ?, due = ? WHERE due IS NULL AND points IS NOT NULL", (now, now))


def confirm(execute: Execute, student: int) -> None:
    """Let a student's score replace whatever the platform has, because a teacher has decided it."""
    execute(
        "UPDATE grades SET reported = 0, due = CASE WHEN due IS NOT NULL THEN 0 END"
        " WHERE student = ? AND reported IS NULL",
        (student,),
    )


def claim(execute: Execute, count: int, now: float, until: float) -> list[ClaimedGrade]:
    """Hold grades that are due. New ones come first, so that one platform's outage delays no others."""
    _note_restore(execute, now)
    rows = execute(
        "SELECT student, line_item, platform, client_id, tenant, external, points, grades.points_max,"
        " stamp, submitted, reported, tries, expires FROM grades JOIN students ON students.id = student"
        " JOIN exercises ON exercises.id = exercise"
        " LEFT JOIN lti_nonces ON reported IS NULL AND nonce = ? || exercise"
        " WHERE due <= ? AND held <= ? ORDER BY tries, due LIMIT ?",
        (RESTORED, now, now, count),
    ).fetchall()
    leased_rows = [(*row, until, expires and expires - _RESTORE_KEPT_S) for *row, expires in rows]
    claimed = [ClaimedGrade(*row) for row in leased_rows]
    for grade in claimed:
        execute(
            "UPDATE grades SET held = ?, stamp = ? WHERE student = ? AND line_item = ?",
            (until, grade.next_stamp, grade.student, grade.line_item),
        )
    return claimed


def release(
    execute: Execute, grade: ClaimedGrade, failure: Undelivered | None, now: float, delay_s: float
) -> None:
    """Record the result of a delivery. A score that has changed meanwhile stays due."""
    where = "student = ? AND line_item = ? AND held = ?"
    cell = (grade.student, grade.line_item, grade.held)
    values: tuple[object, ...] = ()
    changes = "since = NULL, due = NULL, error = '', refused = 0"
    if failure:
        changes = "due = ?, tries = tries + ?, error = ?, refused = ?"
        values = (now + delay_s, int(failure.was_tried), failure.reason, int(failure.is_refused))
        if failure.is_stale:
            changes = f"{changes}, stamp = {_NEXT_STAMP}"
            values = (*values, now, now)
    execute(f"UPDATE grades SET {changes} WHERE {where} AND stamp = ?", (*values, *cell, grade.next_stamp))  # noqa: S608 (constants)
    reported = None if failure else grade.submitted or 0.0
    execute(f"UPDATE grades SET held = 0, reported = coalesce(?, reported) WHERE {where}", (reported, *cell))  # noqa: S608 (constants)


def list_deliveries(execute: Execute, selection: Selection) -> dict[int, Delivery]:
    """Return the state of each student who has a line item; of several, that of the worst."""
    rows = execute(
        "SELECT student, count(due), max(CASE WHEN due IS NULL THEN '' ELSE error END)"  # noqa: S608 (constants)
        f" FROM grades JOIN students ON students.id = student WHERE {selection.condition} GROUP BY student",
        selection.values,
    ).fetchall()
    return {student: Delivery(bool(waiting), error) for student, waiting, error in rows}


def measure_backlog(execute: Execute, now: float) -> tuple[int, float, int]:
    """Return the number of grades that wait, the age of the oldest, and the number of refused ones."""
    count, since, refused = execute(
        "SELECT count(*), min(CASE WHEN refused = 0 THEN since END), coalesce(sum(refused), 0)"
        " FROM grades WHERE due IS NOT NULL",
        (),
    ).fetchone()
    return count - int(refused), 0.0 if since is None else max(now - since, 0.0), int(refused)
