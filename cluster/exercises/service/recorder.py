"""Records the result of the grade function, and queues it for the learning platform.

Each transaction that changes an input of a grade calls `record_grades`. Inputs that a gateway of release
0.4.0 changes, and confirmed regrades, leave their students marked as stale for `record_stale`.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime

import attrs

from cluster.api.exercises import Cause, GradeChange, StudentGrade
from cluster.assessment.gradebook.grades import find_submission_time
from cluster.exercises.service import regrading
from cluster.exercises.service.standings import Standing, read_standings
from cluster.exercises.store import attempts, courses, exercises, lti, regrades, standings
from cluster.exercises.store.exercises import ExerciseRecord, Selection
from cluster.exercises.store.regrades import NewResult
from cluster.exercises.store.standings import Outcome, RecordedGrade
from cluster.gateway.store.engine import Execute

STALE_MAX = 100
"""Stale students that one transaction takes, so that it delays no others for long."""


@attrs.frozen
class Reason:
    """The cause of a change, and its description for people."""

    cause: Cause
    description: str


EARLIER_RELEASE = Reason("earlier_release", "recorded after an update of the gateway")
RULES_CHANGED = Reason("rules", "the rules of the exercise were changed")


def record_grades(
    execute: Execute, exercise: ExerciseRecord, selection: Selection, reason: Reason, now: float
) -> None:
    """Bring some students' recorded grades up to date, with the confirmed regrades that are complete."""
    recorded = standings.list_recorded(execute, selection)
    regraded = regrades.list_by_student(execute, selection)
    found = read_standings(execute, exercise, selection)
    for key in {each.student.course_key for each in found if each.student.platform and not each.course}:
        courses.register(execute, exercise, *key)
    for standing in found:
        student = standing.student.id
        if applied := _apply_regrade(execute, standing, regraded.get(student, {})):
            regrade = Reason("regrade", f"regraded with version {standing.version.number}")
            # A regrade with the same version changes the outcomes, but not the name of their source.
            earlier = attrs.evolve(recorded[student], source=standings.OUTDATED_SOURCE)
            _record(execute, exercise, applied, earlier, regrade, now)
        else:
            _record(execute, exercise, standing, recorded[student], reason, now)
    standings.set_stale(execute, selection, is_stale=False)


def record_stale(execute: Execute, within: Selection | None, now: float) -> bool:
    """Record the grades of up to `STALE_MAX` marked students; return False if there were none."""
    stale = standings.find_stale(execute, within, STALE_MAX)
    if stale and (exercise := exercises.find(execute, stale.exercise)):
        record_grades(execute, exercise, stale, EARLIER_RELEASE, now)
    return stale is not None


def _apply_regrade(execute: Execute, standing: Standing, results: Mapping[int, NewResult]) -> Standing | None:
    """Return the student with the new results; None if they are not due, or can't be applied."""
    student = standing.student
    if any(each.version != standing.version.number for each in results.values()):
        own = Selection(student.exercise, students=(student.id,))
        regrades.discard(execute, own, except_version=standing.version.number)
        results = regrades.list_by_student(execute, own).get(student.id, {})
    confirmations = {each.confirmation for each in results.values()}
    if len(confirmations) != 1 or not (asked := confirmations.pop()) or not regrading.is_complete(results):
        return None
    if regrading.explain_failure(standing.attempts, results):
        regrades.discard(execute, Selection(student.exercise, students=(student.id,)))
        return None
    replaced = regrading.replace_results(
        standing.attempts, results, keep_higher=asked.keep_higher, give_back=asked.give_back
    )
    with_higher = regrading.replace_results(standing.attempts, results, keep_higher=True)
    for attempt, higher in zip(replaced, with_higher, strict=True):
        if attempt.number in results:
            lost = None if asked.keep_higher else higher.kept
            regrades.apply(execute, student, attempt, lost and lost / (attempt.points_max or 1))
    return attrs.evolve(standing, attempts=replaced)


def _record(
    execute: Execute,
    exercise: ExerciseRecord,
    standing: Standing,
    earlier: RecordedGrade,
    reason: Reason,
    now: float,
) -> None:
    student = standing.student
    grade = standing.grade
    points, points_max = (grade.points, grade.points_max) if grade else (None, None)
    counted = next((each for each in standing.attempts if grade and each.number == grade.attempt), None)
    source = f"{counted.number}.{counted.version}" if counted else ""
    changes = earlier.changes
    if (points, points_max) != (earlier.points, earlier.points_max):
        changes += 1
        time = datetime.fromtimestamp(now, UTC)
        change = GradeChange(time, points, points_max, reason.cause, _describe(reason, grade))
        standings.add_change(execute, student, changes, change)
    if source != earlier.source:
        outcomes = _read_outcomes(execute, student.id, counted.number) if counted else []
        standings.set_outcomes(execute, student, outcomes)
    current = RecordedGrade(points, points_max, source, changes, _is_corrected(exercise, standing))
    if current != earlier:
        standings.record(execute, student.id, current)
    if student.platform and points_max != 0:  # platforms refuse a maximum of 0
        submitted = find_submission_time(standing.attempts, standing.rules)
        lti.set_score(
            execute, student.id, points, points_max, now, submitted.timestamp() if submitted else None
        )


def _describe(reason: Reason, grade: StudentGrade | None) -> str:
    if grade and grade.penalty:
        return f"{reason.description}; {grade.penalty:g} deducted for late work"
    return reason.description


def _is_corrected(exercise: ExerciseRecord, standing: Standing) -> bool:
    """Whether release 0.4.0 could compute another grade, now or once a pending attempt has its result."""
    rules = standing.rules
    return (
        standing.student.adjustments.points is not None
        or rules.counts != exercise.rules.counts
        or any(each.kept is not None or (each.late and rules.late_penalty) for each in standing.attempts)
    )


def _read_outcomes(execute: Execute, student: int, number: int) -> list[Outcome]:
    result = attempts.read_results(execute, student, number).public
    return [
        *(Outcome(each.group, each.name, each.hidden, each.passed) for each in result.tests),
        *(Outcome("", each.name, hidden=False, passed=each.passed) for each in result.parts),
    ]
