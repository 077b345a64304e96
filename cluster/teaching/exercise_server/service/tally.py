"""Adds up the work that a change to a class concerns, for each student."""

from __future__ import annotations

from collections.abc import Sequence

from cluster.formatting import abbreviate, pluralize
from cluster.gateway.store.engine import Execute
from cluster.teaching.api.class_changes import AffectedStudent
from cluster.teaching.exercise_server.store.courses import MemberRecord
from cluster.teaching.exercise_server.store.exercises import Selection, StudentRecord, select_students
from cluster.teaching.exercise_server.store.rosters import Work, count_work


class Tally:
    """The students, in the order in which they were first added."""

    def __init__(self) -> None:
        self._students: dict[str, AffectedStudent] = {}

    def add(self, student: StudentRecord | MemberRecord, work: Work) -> None:
        """Count a student's work for one exercise."""
        known = self._students.get(student.external) or AffectedStudent(student.external, student.name, 0, 0)
        self._students[known.id] = AffectedStudent(
            known.id, known.name, known.attempts + work.attempts, known.drafts + work.drafts
        )

    def add_selected(self, execute: Execute, selection: Selection) -> None:
        work = count_work(execute, selection)
        for student in select_students(execute, selection):
            self.add(student, work[student.id])

    def list_students(self) -> tuple[AffectedStudent, ...]:
        return tuple(self._students.values())


def describe_students(students: Sequence[AffectedStudent]) -> str:
    """Name a student, or the first of several."""
    names = [f"{each.name} ({each.id})" if each.name else each.id for each in students]
    return names[0] if len(names) == 1 else f"{len(names)} students: {abbreviate(names)}".removesuffix(": ")


def describe_amount(students: Sequence[AffectedStudent]) -> str:
    """Return the numbers of some students' attempts and drafts."""
    attempts = pluralize(sum(each.attempts for each in students), "attempt")
    return f"{attempts} and {pluralize(sum(each.drafts for each in students), 'draft')}"


def describe_work(students: Sequence[AffectedStudent]) -> str:
    """Name some students, with the amount of their work."""
    return f"{describe_students(students)}, with {describe_amount(students)}"
