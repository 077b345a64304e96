"""The students' drafts: the latest of each, and the last punctual one. Both count towards the quota."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import NamedTuple

import attrs

from cluster.api.times import convert_unix_time
from cluster.gateway.store.engine import Execute
from cluster.gateway.store.statements import Rows
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.exercise_server.store.exercises import OVERHEAD, Selection, StudentRecord

_UNSUBMITTED = (
    "SELECT student, external, saved FROM drafts JOIN students ON students.id = student"
    " WHERE {} AND is_submitted = 0"
    " AND NOT EXISTS (SELECT 1 FROM attempts WHERE attempts.student = drafts.student AND created >= saved)"
)


@attrs.frozen
class DraftRecord:
    """An encoded `Draft` with its revision, and the Unix time at which its files last changed.

    Attributes:
        punctual_bytes: the size of the punctual draft that is kept beside it.
    """

    revision: str
    saved: float
    data: bytes = attrs.field(converter=bytes)
    punctual_bytes: int = 0

    @property
    def time(self) -> datetime:
        return convert_unix_time(self.saved)

    def is_late(self, deadline: datetime | None) -> bool:
        return deadline is not None and self.time > deadline


class NewDraft(NamedTuple):
    """A draft that replaces `earlier`; for `is_submitted` see `mark`. The deadline is its student's."""

    student: StudentRecord
    record: DraftRecord
    earlier: DraftRecord | None = None
    is_submitted: bool = False
    deadline: datetime | None = None

    @property
    def keeps_earlier(self) -> bool:
        """Whether it is the first late draft, so that `earlier` is the last punctual one."""
        if self.earlier is None or self.earlier.is_late(self.deadline):
            return False
        return self.record.is_late(self.deadline)

    @property
    def growth(self) -> int:
        """The bytes that it adds to the quota."""
        if self.earlier is None:
            return len(self.record.data) + OVERHEAD
        freed = self.earlier.punctual_bytes if self.keeps_earlier else len(self.earlier.data)
        return len(self.record.data) - freed


def read(execute: Execute, student: int) -> DraftRecord | None:
    return read_all(execute, [student]).get(student)


def read_all(execute: Execute, students: list[int]) -> dict[int, DraftRecord]:
    rows = execute(
        "SELECT student, revision, saved, data, coalesce(length(punctual_data), 0)"
        " FROM drafts WHERE student IN ?",
        (students,),
    )
    return {student: DraftRecord(*row) for student, *row in rows}


def read_punctual(execute: Execute, student: int, deadline: datetime | None) -> DraftRecord | None:
    """Return the latest of a student's drafts that is not late. The deadline may have changed since."""
    rows = execute(
        "SELECT revision, saved, data FROM drafts WHERE student = ? UNION ALL"
        " SELECT punctual_revision, punctual_saved, punctual_data FROM drafts"
        " WHERE student = ? AND punctual_saved IS NOT NULL ORDER BY saved DESC",
        (student, student),
    )
    records = [DraftRecord(*row) for row in rows]
    return next((record for record in records if not record.is_late(deadline)), None)


def find_replaced_time(execute: Execute, student: int, deadline: datetime | None) -> datetime | None:
    """Return the time of a punctual draft that a late one has replaced, unless it was submitted in time."""
    if deadline is None:
        return None
    row = execute(
        "SELECT punctual_saved, saved,"
        " (SELECT coalesce(max(created), 0) FROM attempts WHERE student = drafts.student AND created <= ?)"
        " FROM drafts WHERE student = ? AND punctual_saved IS NOT NULL",
        (deadline.timestamp(), student),
    ).fetchone()
    if row is None:
        return None
    punctual, latest, submitted = map(convert_unix_time, row)
    return punctual if submitted < punctual <= deadline < latest else None


def write(execute: Execute, drafts: Sequence[NewDraft]) -> None:
    """Replace the drafts of different students, even beyond the quota."""
    if newly_late := [draft.student.id for draft in drafts if draft.keeps_earlier]:
        execute(
            "UPDATE drafts SET punctual_revision = revision, punctual_saved = saved, punctual_data = data"
            " WHERE student IN ?",
            (newly_late,),
        )
    values = [
        (student.id, record.revision, record.saved, record.data, int(is_submitted))
        for student, record, _earlier, is_submitted, _deadline in drafts
    ]
    execute(
        "INSERT INTO drafts (student, revision, saved, data, is_submitted, compared)"
        " SELECT *, saved FROM given WHERE TRUE ON CONFLICT (student)"
        " DO UPDATE SET revision = excluded.revision, saved = excluded.saved, data = excluded.data,"
        " is_submitted = excluded.is_submitted, compared = excluded.compared",
        Rows("student INTEGER, revision TEXT, saved REAL, data BLOB, is_submitted INTEGER", values),
    )
    exercises.charge_all(execute, [(draft.student.exercise, draft.growth) for draft in drafts])


def mark(execute: Execute, student: int, revision: str) -> None:
    """Record that a draft only repeats the last attempt or the starter code, unless it was replaced."""
    execute("UPDATE drafts SET is_submitted = 1 WHERE student = ? AND revision = ?", (student, revision))


def list_unsubmitted(execute: Execute, selection: Selection) -> dict[int, datetime]:
    """Return the times of the drafts that have new work since their students' last attempts."""
    return {
        student: convert_unix_time(saved) for student, _id, saved in selection.execute(execute, _UNSUBMITTED)
    }


def list_own_unsubmitted(execute: Execute, students: list[int]) -> dict[int, datetime]:
    """Do the same for students of any exercises."""
    rows = execute(_UNSUBMITTED.format("student IN ?"), (students,))
    return {student: convert_unix_time(saved) for student, _id, saved in rows}


def list_unsubmitted_ids(execute: Execute, selections: Sequence[Selection]) -> list[set[str]]:
    """Return for each selection of one course the ids of the students who have such a draft."""
    cursors = [selection.execute(execute, _UNSUBMITTED) for selection in selections]
    return [{external for _student, external, _saved in cursor} for cursor in cursors]
