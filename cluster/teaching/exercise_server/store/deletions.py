"""Deletes students in steps that are short enough for the other students to wait.

Each step leaves a consistent store, and finds its work anew. So a deletion resumes when it is repeated.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Container, Iterable, Sequence
from functools import partial
from itertools import groupby
from typing import NamedTuple

import attrs

from cluster.api.requests import UPLOAD_MIN
from cluster.gateway.store import uploads
from cluster.gateway.store.engine import Engine, Execute
from cluster.limits import MIB
from cluster.teaching.exercise_server.store import attempts, courses, exercises
from cluster.teaching.exercise_server.store.courses import CourseRecord
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection

STEP_STUDENTS = 500
STEP_BYTES = 8 * MIB
"""A step ends with the student whose work exceeds this."""
ATTEMPT_BYTES = 8 * 1024
"""Bytes that an attempt counts besides its own, which bounds the rows of a step."""

_WEIGH = f"""SELECT id,
    coalesce((SELECT {exercises.DRAFT_BYTES} FROM drafts WHERE student = students.id), 0)
    + (SELECT coalesce(sum({ATTEMPT_BYTES} + length(files) + coalesce(length(results), 0)), 0)
        FROM attempts JOIN submissions ON attempt = attempts.id WHERE student = students.id)
    FROM students WHERE id IN ?"""  # noqa: S608 (constants)


class _Student(NamedTuple):
    """A row of `students`."""

    exercise: str
    id: int


@attrs.frozen
class Deletion:
    """Students to delete, and what follows them.

    Attributes:
        select: returns them, in each step.
        finish: deletes their course or exercise in the last step. Another request may have done so.
        uploads_in_use: see `delete_uploads`. With None, the uploads stay until they expire.
    """

    tenant: str
    select: Callable[[Execute], Sequence[Selection]]
    finish: Callable[[Engine], None] = lambda _engine: None
    uploads_in_use: Container[str] | None = None

    @classmethod
    def of_exercise(cls, exercise: ExerciseRecord) -> Deletion:
        finish = partial(exercises.delete, exercise=exercise.id)
        return cls(exercise.tenant, lambda _execute: [Selection(exercise.id)], finish)

    @classmethod
    def of_course(cls, course: CourseRecord) -> Deletion:
        select = partial(courses.list_selections, course=course)
        return cls(course.tenant, select, partial(courses.delete, course=course))

    def take_step(self, engine: Engine) -> bool:
        """Return whether the deletion is complete.

        The students' own rows go after their work, so that a repeated request still finds their ids.
        """
        execute = engine.execute
        remaining = _list_students(execute, self.select(execute))
        students = remaining[:STEP_STUDENTS]
        first_part = _choose_first_part(execute, students)
        self._delete_uploads(engine, first_part or students)
        delete = exercises.delete_work if first_part else exercises.delete_students
        for exercise, group in groupby(first_part or students, key=lambda student: student.exercise):
            delete(execute, Selection(exercise, students=tuple(student.id for student in group)))
        engine.scrub()
        if first_part or len(students) < len(remaining):
            return False
        self.finish(engine)
        return True

    def _delete_uploads(self, engine: Engine, students: Sequence[_Student]) -> None:
        if self.uploads_in_use is None:
            return
        rows = engine.execute(
            "SELECT files FROM attempts JOIN submissions ON attempt = id WHERE student IN ?"
            " AND length(files) >= ? AND EXISTS (SELECT 1 FROM files WHERE tenant = ?)",
            ([student.id for student in students], UPLOAD_MIN, self.tenant),
        )
        delete_uploads(engine, self.tenant, (files for (files,) in rows), self.uploads_in_use)


def _list_students(execute: Execute, selections: Sequence[Selection]) -> list[_Student]:
    """Return all students, or more than one step takes."""
    query = f"SELECT exercise, id FROM students WHERE {{}} LIMIT {STEP_STUDENTS + 1}"  # noqa: S608 (constants)
    cursors = [each.execute(execute, query) for each in selections]
    return [_Student(*row) for cursor in cursors for row in cursor]


def _choose_first_part(execute: Execute, students: Sequence[_Student]) -> list[_Student]:
    """Return the students whose work fills a step; none if that of all fits."""
    sizes = dict(execute(_WEIGH, ([student.id for student in students],)).fetchall())
    part = []
    total = 0
    for student in students:
        if sizes[student.id]:
            part.append(student)
            total += sizes[student.id]
        if total > STEP_BYTES:
            return part
    return []


def delete_uploads(engine: Engine, tenant: str, submissions: Iterable[bytes], in_use: Container[str]) -> None:
    """Delete the uploads that grading has made of submissions' large files, unless a job runs with one."""
    hashes: set[str] = set()
    for submitted in map(attempts.decode_files, submissions):
        contents = (*(text.encode() for text in submitted.files.values()), *submitted.files_base64.values())
        hashes.update(hashlib.sha256(each).hexdigest() for each in contents if len(each) >= UPLOAD_MIN)
    if unused := [each for each in hashes if each not in in_use]:
        engine.lock_queue()
        if uploads.delete(engine.execute, tenant, unused, ()):
            engine.scrub()
