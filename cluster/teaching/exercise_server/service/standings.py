"""Reads the inputs of students' grades from the store, and applies the grade function to them."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

import attrs
import msgspec

from cluster.gateway.store.engine import Execute
from cluster.teaching.api.exercises import AttemptSummary, Marks, Rules, StudentGrade
from cluster.teaching.api.gradebook import Score
from cluster.teaching.exercise_server.service.rules import adjust_rules, close_at_release, override_rules
from cluster.teaching.exercise_server.store import attempts, courses, exercises
from cluster.teaching.exercise_server.store.courses import CourseRecord, Offering
from cluster.teaching.exercise_server.store.exercises import (
    NO_COURSE,
    ExerciseRecord,
    Selection,
    StudentRecord,
    VersionRecord,
)
from cluster.teaching.scoring.gradebook.change_warnings import find_release_time
from cluster.teaching.scoring.gradebook.grades import (
    add_marks,
    compute_grade,
    is_late,
    list_in_doubt,
    scale_attempt,
    scale_points,
)
from cluster.teaching.scoring.points.rubric import AFTER_DUE_DATE


class Seal(NamedTuple):
    """The Unix times from which a student gets results; infinite while one is not known.

    Attributes:
        due: the tests that are sealed until the due date.
        tests: the points of attempts, and their other tests.
        grade: the grade with its marks, comments and history. A platform gets it then too.
    """

    due: float = -math.inf
    tests: float = -math.inf
    grade: float = -math.inf


@attrs.frozen
class Standing:
    """A student of an exercise, with all that gives their grade.

    Attributes:
        class_rules: those of the student's course, or else of the exercise.
        rules: these with the student's adjustments.
        version: the one that this student sees, and that grades their next attempt.
    """

    student: StudentRecord
    course: CourseRecord | None
    class_rules: Rules
    rules: Rules
    attempts: Sequence[AttemptSummary]
    version: VersionRecord
    seal: Seal

    @property
    def grade(self) -> StudentGrade | None:
        """The grade, once it is complete."""
        grade = self.provisional
        return None if grade and grade.unmarked else grade

    @property
    def provisional(self) -> StudentGrade | None:
        """The grade with the marks that the attempt that counts has so far."""
        points = self.student.adjustments.points
        manual = None if points is None else Score(points, self.student.manual_max or 0.0)
        grade = compute_grade(self.rivals, self.rules, manual)
        parts = self.version.manual
        if not parts or grade is None or grade.manual:
            return grade
        marks = self.find_marks(grade.attempt)
        given = marks.points if marks else {}
        counted = [each for each in self.weighted if each.number == grade.attempt]
        grade = compute_grade(add_marks(counted, sum(given.values()), sum(parts.values())), self.rules)
        unmarked = tuple(name for name in parts if name not in given)
        return grade and msgspec.structs.replace(grade, unmarked=unmarked or msgspec.UNSET)

    @property
    def rivals(self) -> Sequence[AttemptSummary]:
        """The attempts as they compete to count: with full marks.

        Marking then never changes the choice, and with equal marks, late work never lowers the grade.
        """
        maximum = sum(self.version.manual.values())
        return add_marks(self.weighted, maximum, maximum)

    @property
    def weighted(self) -> Sequence[AttemptSummary]:
        """The attempts out of the points that this version leaves to the tests, even before a regrade."""
        version = self.version
        rest = round(version.points_max - sum(version.manual.values()), 2)
        return [scale_attempt(each, rest) for each in self.attempts] if version.is_weighted else self.attempts

    def find_marks(self, attempt: int | None) -> Marks | None:
        """Return an attempt's marks for the parts of this version, out of their present maximums."""
        if (marks := self.student.marks.get(attempt or 0)) is None:
            return None
        parts = {name: maximum for name, maximum in self.version.manual.items() if name in marks.points}
        points = {name: scale_points(marks.points[name], marks.maximums[name], parts[name]) for name in parts}
        authors = {name: author for name, author in (marks.authors or {}).items() if name in parts}
        return msgspec.structs.replace(marks, points=points, maximums=parts, authors=authors or msgspec.UNSET)

    @property
    def in_doubt(self) -> list[AttemptSummary]:
        """The attempts for whose doubts the grade is withheld."""
        return list_in_doubt(self.rivals, self.rules) if self.student.adjustments.points is None else []


def resolve_class_rules(exercise: ExerciseRecord, offering: Offering | None) -> Rules:
    """Return the rules of an exercise in a course, or outside of any."""
    rules = override_rules(exercise.rules, offering.own_rules) if offering else exercise.rules
    return close_at_release(rules, is_exam=resolve_version(exercise, offering).is_exam)


def resolve_version(exercise: ExerciseRecord, offering: Offering | None) -> VersionRecord:
    """Return the version of an exercise in a course, or outside of any."""
    return (offering or exercise).pinned or exercise.newest


@attrs.frozen
class Cohort:
    """The students of an exercise who share their version and rules: those of one course, or of none."""

    offering: Offering | None
    selection: Selection
    version: VersionRecord
    rules: Rules

    @classmethod
    def resolve(cls, exercise: ExerciseRecord, offering: Offering | None) -> Cohort:
        selection = Selection(exercise.id, offering.course.key if offering else NO_COURSE)
        version = resolve_version(exercise, offering)
        return cls(offering, selection, version, resolve_class_rules(exercise, offering))

    @property
    def course(self) -> CourseRecord | None:
        return self.offering.course if self.offering else None

    @property
    def is_archived(self) -> bool:
        return bool(self.course and self.course.is_archived)


def find_seal(cohort: Cohort, rules: Rules) -> Seal:
    """Return the seal of a student of a cohort who has these rules."""
    version = cohort.version
    if not version.needs_release:
        return Seal()
    release = find_release(rules, cohort.rules)
    due = max(_to_unix(rules.end), _to_unix(cohort.rules.end))
    tests = {"": -math.inf, AFTER_DUE_DATE: min(due, release)}.get(version.seal, release)
    return Seal(due, tests, release if version.manual else tests)


def find_release(rules: Rules, class_rules: Rules) -> float:
    """Return the Unix time of the release for a student with these rules; infinite if there is none."""
    return _to_unix(find_release_time(rules, class_rules))


def _to_unix(time: datetime | None) -> float:
    return time.timestamp() if time else math.inf


def read_cohorts(execute: Execute, exercise: ExerciseRecord) -> dict[tuple[str, str], Cohort]:
    """Return the cohorts of an exercise by their `StudentRecord.course_key`, that of no course first."""
    offerings = {each.course.key: each for each in courses.list_of_exercise(execute, exercise.id)}
    return {key: Cohort.resolve(exercise, each) for key, each in {NO_COURSE: None, **offerings}.items()}


def read_standings(execute: Execute, exercise: ExerciseRecord, selection: Selection) -> list[Standing]:
    """Return some students of an exercise, in the order in which they were added."""
    cohorts = read_cohorts(execute, exercise)
    own = attempts.list_by_student(execute, selection)
    return [
        _combine(student, cohorts.get(student.course_key, cohorts[NO_COURSE]), own.get(student.id, ()))
        for student in exercises.select_students(execute, selection)
    ]


def read_own_standings(
    execute: Execute, records: Mapping[str, ExerciseRecord], students: Sequence[StudentRecord]
) -> dict[int, Standing]:
    """Return students of these exercises by their numbers; the time does not depend on the other students."""
    cohorts = read_own_cohorts(execute, records, students)
    return complete_standings(execute, [(student, cohorts[student.id]) for student in students])


def read_own_cohorts(
    execute: Execute, records: Mapping[str, ExerciseRecord], students: Sequence[StudentRecord]
) -> dict[int, Cohort]:
    """Return the cohort of each student of these exercises."""
    offerings = {
        (offering.exercise, offering.course.key): offering
        for offering in courses.list_of_students(execute, students)
    }
    return {
        each.id: Cohort.resolve(records[each.exercise], offerings.get((each.exercise, each.course_key)))
        for each in students
    }


def complete_standings(
    execute: Execute, students: Sequence[tuple[StudentRecord, Cohort]]
) -> dict[int, Standing]:
    """Read the attempts of students whose cohorts are known."""
    own = attempts.list_own(execute, [student.id for student, _cohort in students])
    return {student.id: _combine(student, cohort, own[student.id]) for student, cohort in students}


def _combine(student: StudentRecord, cohort: Cohort, own: Sequence[AttemptSummary]) -> Standing:
    rules = adjust_rules(cohort.rules, student.adjustments)
    marked = [msgspec.structs.replace(each, late=True) if is_late(each, rules) else each for each in own]
    return Standing(
        student, cohort.course, cohort.rules, rules, marked, cohort.version, find_seal(cohort, rules)
    )
