"""Records the result of the grade function, and queues it for the learning platform.

Each transaction that changes an input of a grade calls `record_grades`. A migration and a confirmed regrade
leave their students marked as stale for `record_stale`.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime

import attrs

from cluster.gateway.store.engine import Execute
from cluster.teaching.api.exercises import AttemptResult, Cause, GradeChange, StudentGrade
from cluster.teaching.exercise_server.service import regrading
from cluster.teaching.exercise_server.service.corrections import resume_deferred
from cluster.teaching.exercise_server.service.standings import Standing, read_standings
from cluster.teaching.exercise_server.store import attempts, courses, exercises, lti, regrades, standings
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection
from cluster.teaching.exercise_server.store.regrades import NewResult
from cluster.teaching.exercise_server.store.standings import Outcome, RecordedGrade
from cluster.teaching.scoring.gradebook.grades import find_submission_time, is_corrected

STALE_MAX = 100
"""Stale students that one transaction takes, so that it delays no others for long."""


@attrs.frozen
class Reason:
    """The cause of a change, and its description for people.

    Attributes:
        is_always_kept: the history gets it even if the grade stays, as when a part is still unmarked.
    """

    cause: Cause
    description: str
    is_always_kept: bool = False

    def attribute(self, author: str) -> Reason:
        """Return the reason with its author, if there is a name."""
        return Reason(self.cause, f"{self.description}, by {author}") if author else self


EARLIER_RELEASE = Reason("earlier_release", "recorded after an update of the gateway")
RULES_CHANGED = Reason("rules", "the rules of the exercise were changed")


def record_grades(
    execute: Execute, exercise: ExerciseRecord, selection: Selection, reason: Reason, now: float
) -> None:
    """Bring some students' recorded grades up to date, with the confirmed regrades that are complete."""
    _Recording(execute, exercise, now).run(selection, lambda _student: reason)


def record_students(execute: Execute, reasons: Mapping[str, Mapping[int, Reason]], now: float) -> None:
    """Do the same for students with different reasons, which are by exercise and student."""
    for exercise in exercises.find_all(execute, reasons).values():
        by_student = reasons[exercise.id]
        selection = Selection(exercise.id, students=tuple(by_student))
        _Recording(execute, exercise, now).run(selection, by_student.__getitem__)


def record_stale(execute: Execute, within: Selection | None, now: float) -> bool:
    """Record the grades of up to `STALE_MAX` marked students; return False if there were none."""
    stale = standings.find_stale(execute, within, STALE_MAX)
    if stale and (exercise := exercises.find(execute, stale.exercise)):
        record_grades(execute, exercise, stale, EARLIER_RELEASE, now)
    return stale is not None


class _Recording:
    """Collects the changes of all students, and writes them together."""

    def __init__(self, execute: Execute, exercise: ExerciseRecord, now: float) -> None:
        self._execute = execute
        self._exercise = exercise
        self._now = now
        self._replacements: list[regrades.Replacement] = []
        self._changes: list[standings.NewChange] = []
        self._grades: dict[int, RecordedGrade] = {}
        self._counted: dict[int, int | None] = {}
        """The number of the attempt that counts, for each student whose outcomes have changed."""
        self._on_platforms: list[Standing] = []

    def run(self, selection: Selection, get_reason: Callable[[int], Reason]) -> None:
        execute = self._execute
        recorded = standings.list_recorded(execute, selection)
        regraded = regrades.list_by_student(execute, selection)
        found = read_standings(execute, self._exercise, selection)
        without_course = [standing.student for standing in found if not standing.course]
        for key in {student.course_key for student in without_course if student.platform}:
            courses.register(execute, self._exercise, *key)
        current = []
        for standing in found:
            student = standing.student.id
            if applied := self._apply_regrade(standing, regraded.get(student, {})):
                regrade = Reason("regrade", f"regraded with version {standing.version.number}")
                # A regrade with the same version changes the outcomes, but not the name of their source.
                earlier = attrs.evolve(recorded[student], source=standings.OUTDATED_SOURCE)
                self._record(applied, earlier, regrade.attribute(standing.student.requester))
            else:
                self._record(standing, recorded[student], get_reason(student))
            current.append(applied or standing)
        standings.set_stale(execute, selection, is_stale=False)
        self._write(current)

    def _apply_regrade(self, standing: Standing, results: Mapping[int, NewResult]) -> Standing | None:
        """Return the student with the new results; None if they are not due, or can't be applied."""
        student = standing.student
        version = standing.version.number
        own = Selection(student.exercise, students=(student.id,))
        if any(result.version != version for result in results.values()):
            regrades.discard(self._execute, own, except_version=version)
            results = {number: result for number, result in results.items() if result.version == version}
        if corrected := [
            each.number
            for each in standing.attempts
            if each.number in results and is_corrected(each, standing.attempts, standing.rules)
        ]:  # the student may submit the correction while the regrade waits
            regrades.discard(self._execute, own, numbers=corrected)
            attempts.set_version(self._execute, [(student.id, each) for each in corrected], version)
            results = {number: result for number, result in results.items() if number not in corrected}
        confirmations = {result.confirmation for result in results.values()}
        if (
            len(confirmations) != 1
            or not (asked := confirmations.pop())
            or not regrading.is_complete(results)
        ):
            return None
        if regrading.explain_failure(standing.attempts, results):
            regrades.discard(self._execute, own)
            return None
        replaced = regrading.replace_results(
            standing.attempts, results, keep_higher=asked.keep_higher, give_back=asked.give_back
        )
        with_higher = regrading.replace_results(standing.attempts, results, keep_higher=True)
        for attempt, higher in zip(replaced, with_higher, strict=True):
            if attempt.number in results:
                lost = None if asked.keep_higher else higher.kept
                lost_share = lost and lost / (attempt.points_max or 1)
                self._replacements.append(regrades.Replacement(student.id, attempt, lost_share))
        return attrs.evolve(standing, attempts=replaced)

    def _record(self, standing: Standing, earlier: RecordedGrade, reason: Reason) -> None:
        student = standing.student
        grade = standing.provisional
        points, points_max = _get_points(standing.grade)
        counted = next(
            (attempt for attempt in standing.attempts if grade and attempt.number == grade.attempt), None
        )
        source = f"{counted.number}.{counted.version}" if counted else ""
        changes = earlier.changes
        if reason.is_always_kept or (points, points_max) != (earlier.points, earlier.points_max):
            changes += 1
            time = datetime.fromtimestamp(self._now, UTC)
            change = GradeChange(time, points, points_max, reason.cause, _describe(reason, standing))
            self._changes.append(standings.NewChange(student, changes, change))
        if source != earlier.source:
            self._counted[student.id] = counted.number if counted else None
        current = RecordedGrade(points, points_max, source, changes)
        if current != earlier:
            self._grades[student.id] = current
        if student.platform and points_max != 0:  # platforms refuse a maximum of 0
            self._on_platforms.append(standing)

    def _write(self, current: Sequence[Standing]) -> None:
        """Outcomes are read from the applied results."""
        execute = self._execute
        regrades.apply(execute, self._exercise.id, self._replacements)
        standings.add_changes(execute, self._changes)
        outcomes = {student: list[Outcome]() for student in self._counted}
        numbers = {student: number for student, number in self._counted.items() if number is not None}
        for student, results in attempts.read_results(execute, numbers.items()):
            outcomes[student] = _list_outcomes(results.public)
        standings.set_outcomes(execute, self._exercise.id, outcomes)
        standings.record(execute, self._grades)
        later = resume_deferred(execute, current, self._now)
        for standing in self._on_platforms:
            if self._now < standing.seal.grade < later.get(standing.student.id, math.inf):
                later[standing.student.id] = standing.seal.grade
        standings.set_stale_later(execute, later)
        for standing in self._on_platforms:
            points, points_max = _get_points(standing.grade if standing.seal.grade <= self._now else None)
            time = find_submission_time(standing.rivals, standing.rules)
            submitted = time.timestamp() if time else None
            lti.set_score(execute, standing.student.id, points, points_max, self._now, submitted)


def _get_points(grade: StudentGrade | None) -> tuple[float | None, float | None]:
    return (grade.points, grade.points_max) if grade else (None, None)


def _describe(reason: Reason, standing: Standing) -> str:
    if standing.in_doubt:
        return f"the teacher will decide about attempt {standing.in_doubt[-1].number}"
    if reason.cause == "attempt" and standing.attempts[-1].accepted and standing.student.requester:
        reason = Reason(
            "attempt", f"{reason.description}, a draft that {standing.student.requester} accepted"
        )
    if (grade := standing.provisional) and grade.unmarked:
        return f"{reason.description}; attempt {grade.attempt} waits for marks"
    if grade and grade.penalty:
        return f"{reason.description}; {grade.penalty:g} deducted for late work"
    return reason.description


def _list_outcomes(result: AttemptResult) -> list[Outcome]:
    return [
        *(Outcome(each.group, each.name, each.hidden, each.passed) for each in result.tests),
        *(Outcome("", each.name, hidden=False, passed=each.passed) for each in result.parts),
    ]
