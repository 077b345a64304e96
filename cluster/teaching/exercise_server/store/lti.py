"""The tool's key, the used nonces, and the queue of grades for learning platforms.

A row of `grades` is one cell of a gradebook, with its newest score. One gateway at a time holds it while it
sends. Each request has a later timestamp, so the platform rejects a request that a newer one has overtaken.

A cell may have a grade that the store does not know: a person has changed it at the platform, or a restore
has lost it. So each cell is read before it is written, and compared with the student's history of grades.
Each restored exercise has a nonce with the time of the restore, which applies to its cells until their
`reported` is set again.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

import attrs

from cluster.gateway.store.engine import Engine, Execute
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.exercise_server.store.exercises import OVERHEAD, ExerciseRecord, Selection
from cluster.teaching.exercise_server.store.quota import has_room
from cluster.teaching.exercise_server.store.schema import RESTORED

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

_CONFIRMED = -1
"""The `tries` of a score that `confirm` has queued, until its first delivery ends."""

_SAME_COLUMN = "(rtrim(line_item, '0123456789') = ? AND (line_item = ? OR ? = 1))"
"""Moodle's URL of a column ends with the number of the tool's registration, which may change."""

_NEXT_STAMP = f"CASE WHEN stamp + {_STEP_S} > ? THEN stamp + {_STEP_S} ELSE ? END"


class OwnScore(NamedTuple):
    """A grade that the tool may have left in a cell, with the Unix time at which it was recorded."""

    points: float
    points_max: float
    time: float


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
        expected: the scores that the tool itself may have left in the cell.
        is_confirmed: a teacher has decided this score, so it replaces any other.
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
    expected: tuple[OwnScore, ...] = ()
    is_confirmed: bool = False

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
        is_stale: it may have a later timestamp for the cell, so the retry needs the current time.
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


def find_owner(execute: Execute, url: str, user: str, context: str) -> tuple[str, str, str] | None:
    """Return the tenant, the platform and the context of the course that writes to a gradebook's column.

    Earlier releases let several courses do so. Then that with the user's cell is first, and `context` next.
    """
    row = execute(
        "SELECT tenant, platform, context FROM grades JOIN students ON students.id = student"  # noqa: S608 (constants)
        f" JOIN exercises ON exercises.id = exercise WHERE {_SAME_COLUMN}"
        " ORDER BY external = ? DESC, context = ? DESC LIMIT 1",
        (*_identify(url), user, context),
    ).fetchone()
    return row and (row[0], row[1], row[2])


def _identify(url: str) -> tuple[str, str, int]:
    """Return the values of `_SAME_COLUMN`."""
    stem = url.rstrip("0123456789")
    return stem, url, int(stem.endswith("?type_id="))


def add_line_item(engine: Engine, exercise: ExerciseRecord, student: int, url: str, client_id: str) -> bool:
    """Record where a student's grades go; return False if that exceeds a limit."""
    execute = engine.execute
    query = f"SELECT line_item, {_SAME_COLUMN} FROM grades WHERE student = ?"  # noqa: S608 (constants)
    known = execute(query, (*_identify(url), student)).fetchall()
    earlier = next((line_item for line_item, is_same in known if is_same), "")
    size = len(url) - len(earlier) if earlier else OVERHEAD + len(url)
    if not earlier:
        if len(known) >= LINE_ITEMS_MAX or not has_room(engine, exercise.tenant, size, with_reserve=True):
            return False
        execute(  # the grade of the activity's earlier exercise must not replace this one's
            f"DELETE FROM grades WHERE {_SAME_COLUMN} AND student IN (SELECT other.id FROM students AS other"  # noqa: S608 (constants)
            " JOIN students AS own USING (platform, context, external) WHERE own.id = ?)",
            (*_identify(url), student),
        )
    if size:
        exercises.charge(execute, exercise.id, size)
    execute(
        "INSERT INTO grades (student, line_item, client_id) VALUES (?, ?, ?)"
        " ON CONFLICT (student, line_item) DO UPDATE SET line_item = ?, client_id = excluded.client_id",
        (student, earlier or url, client_id, url),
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


def confirm(execute: Execute, student: int, now: float) -> None:
    """Send a student's score over whatever the platform has, because a teacher has decided it.

    The decision holds for one delivery. Before a retry, a person may have changed the cell again.
    """
    execute(
        "UPDATE grades SET reported = coalesce(reported, 0), error = '', refused = 0, due = 0, tries = ?,"
        " since = coalesce(since, ?), stamp = CASE WHEN stamp < ? THEN ? ELSE stamp END"
        " WHERE student = ? AND points IS NOT NULL",
        (_CONFIRMED, now, now, now, student),
    )


def claim(execute: Execute, count: int, now: float, until: float) -> list[ClaimedGrade]:
    """Hold grades that are due. New ones come first, so that one platform's outage delays no others."""
    _note_restore(execute, now)
    rows = execute(
        "SELECT student, line_item, platform, client_id, tenant, external, points, grades.points_max,"
        " stamp, submitted, reported, tries, expires, since, held"
        " FROM grades JOIN students ON students.id = student JOIN exercises ON exercises.id = exercise"
        " LEFT JOIN lti_nonces ON reported IS NULL AND nonce = ? || exercise"
        " WHERE due <= ? AND held <= ? ORDER BY tries, due LIMIT ?",
        (RESTORED, now, now, count),
    ).fetchall()
    claimed = []
    for *row, tries, expires, since, held in rows:
        grade = ClaimedGrade(*(*row, max(tries, 0), until))
        grade = attrs.evolve(grade, is_confirmed=tries == _CONFIRMED and not held)
        if expires:
            grade = attrs.evolve(grade, restored=expires - _RESTORE_KEPT_S)
        else:
            expected = _list_scores(execute, grade.student, since)
            if grade.reported is None:
                expected += _list_replaced_scores(execute, grade)
            grade = attrs.evolve(grade, expected=expected)
        claimed.append(grade)
        execute(
            "UPDATE grades SET held = ?, stamp = ? WHERE student = ? AND line_item = ?",
            (until, grade.next_stamp, grade.student, grade.line_item),
        )
    return claimed


def _list_scores(execute: Execute, student: int, since: float) -> tuple[OwnScore, ...]:
    """Return a student's grade before a time, and all later ones: a failed request may still have arrived."""
    rows = execute(
        "SELECT points, points_max, created FROM grade_changes WHERE student = ? AND points IS NOT NULL AND"
        " number >= (SELECT coalesce(max(number), 0) FROM grade_changes WHERE student = ? AND created < ?)",
        (student, student, since - _REQUEST_STEP_S),  # the history rounds its times
    )
    return tuple(OwnScore(*row) for row in rows.fetchall())


def _list_replaced_scores(execute: Execute, grade: ClaimedGrade) -> tuple[OwnScore, ...]:
    """Return the user's grades in exercises that have lost their cell, as when an activity gets another."""
    rows = execute(
        "SELECT other.grade_points, other.grade_max FROM students AS own"
        " JOIN students AS other USING (platform, context, external)"
        " WHERE own.id = ? AND other.exercise IN (SELECT id FROM exercises WHERE tenant = ?)"
        " AND other.grade_points IS NOT NULL AND NOT EXISTS (SELECT 1 FROM grades WHERE student = other.id)",
        (grade.student, grade.tenant),
    )
    return tuple(OwnScore(points, points_max, 0.0) for points, points_max in rows.fetchall())


def release(
    execute: Execute, grade: ClaimedGrade, failure: Undelivered | None, now: float, delay_s: float
) -> None:
    """Record the result of a delivery. A score that has changed meanwhile stays due."""
    where = "student = ? AND line_item = ? AND held = ?"
    cell = (grade.student, grade.line_item, grade.held)
    values: tuple[object, ...] = ()
    changes = "since = NULL, due = NULL, error = '', refused = 0"
    if failure:
        changes = "due = ?, tries = ?, error = ?, refused = ?"
        values = (
            now + delay_s,
            grade.tries + int(failure.was_tried),
            failure.reason,
            int(failure.is_refused),
        )
        if failure.is_stale:
            changes = f"{changes}, stamp = {_NEXT_STAMP}"
            values = (*values, now, now)
    execute(f"UPDATE grades SET {changes} WHERE {where} AND stamp = ?", (*values, *cell, grade.next_stamp))  # noqa: S608 (constants)
    reported = None if failure else grade.submitted or 0.0
    execute(f"UPDATE grades SET held = 0, reported = coalesce(?, reported) WHERE {where}", (reported, *cell))  # noqa: S608 (constants)


def list_deliveries(execute: Execute, selection: Selection) -> dict[int, Delivery]:
    """Return the state of each student who has a line item; of several, that of the worst."""
    query = (
        "SELECT student, count(due), max(CASE WHEN due IS NULL THEN '' ELSE error END)"
        " FROM grades JOIN students ON students.id = student WHERE {} GROUP BY student"
    )
    rows = selection.execute(execute, query).fetchall()
    return {student: Delivery(bool(waiting), error) for student, waiting, error in rows}


def measure_backlog(execute: Execute, now: float) -> tuple[int, float, int]:
    """Return the number of grades that wait, the age of the oldest, and the number of refused ones."""
    count, since, refused = execute(
        "SELECT count(*), min(CASE WHEN refused = 0 THEN since END), coalesce(sum(refused), 0)"
        " FROM grades WHERE due IS NOT NULL",
        (),
    ).fetchone()
    return count - int(refused), 0.0 if since is None else max(now - since, 0.0), int(refused)
