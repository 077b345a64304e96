"""Stores a new version of an exercise with its rules, and adds the exercise to a course."""

from __future__ import annotations

from collections.abc import Collection
from http import HTTPStatus

import attrs
import msgspec
from msgspec import UNSET

from cluster.api.exercises import STUDENTS_MAX, Publication, RulesAsked
from cluster.gateway.problems import HttpProblem, invalid
from cluster.gateway.store.engine import Engine, Execute
from cluster.teaching.exercise_server.service.recorder import RULES_CHANGED, record_grades
from cluster.teaching.exercise_server.service.rules import change_own_rules, change_rules, list_overrides
from cluster.teaching.exercise_server.service.standings import Cohort, read_cohorts
from cluster.teaching.exercise_server.service.teachers import QUOTA_FULL, refuse_archived
from cluster.teaching.exercise_server.store import attempts, courses, exercises
from cluster.teaching.exercise_server.store.courses import CourseRecord
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection, VersionRecord
from cluster.teaching.exercise_server.store.scratch import Extent


@attrs.frozen
class NewVersion:
    """A version that a teacher has sent.

    Attributes:
        exercise: the exercise with this version, if it is new.
        same_tests: the numbers of stored versions that give the same results.
    """

    exercise: ExerciseRecord
    content: bytes
    same_tests: Collection[int]


def find_extent(execute: Execute, exercise: ExerciseRecord, asked: Publication) -> Extent:
    """Return the rows that `store_publication` needs."""
    course = _find_course(execute, exercise, asked)
    members_of = course.id if course else ""
    return Extent(exercise.tenant, [Selection(exercise.id)], members_of, versions_of=exercise.id)


def store_publication(
    engine: Engine, earlier: ExerciseRecord | None, new: NewVersion, asked: Publication, now: float
) -> tuple[ExerciseRecord, CourseRecord | None]:
    """Return the exercise, and the publication's course. After a refusal, the caller must roll back.

    Raises:
        HttpProblem: 409, the course is archived; 413, a limit is exceeded; 422, the rules are invalid.
    """
    execute = engine.execute
    record = new.exercise
    if earlier:
        record = earlier.with_version(msgspec.structs.replace(record.newest, number=earlier.version + 1))
    course = _find_course(execute, record, asked)
    refuse_archived(course)
    offering = courses.find_offering(execute, course, record.id) if course else None
    is_limited = bool(course or asked.course) and _has_others(execute, record.id, course)
    common = asked.rules
    own_rules = offering.own_rules if offering else RulesAsked()
    if is_limited:
        common = RulesAsked(practice=asked.rules.practice)
        own_rules = change_own_rules(
            record.rules, own_rules, msgspec.structs.replace(asked.rules, practice=UNSET)
        )
    record = attrs.evolve(record, rules=change_rules(record.rules, common))
    own_rules = msgspec.structs.replace(own_rules, **dict.fromkeys(list_overrides(common), UNSET))
    if course and not offering and not courses.can_offer(engine, course, record.id):
        text = f"an exercise may have {STUDENTS_MAX} students, or {QUOTA_FULL}"
        raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text)
    for cohort in read_cohorts(execute, earlier).values() if earlier else ():
        if cohort.is_archived or (is_limited and _stays(execute, cohort, course)):
            _pin(execute, cohort, cohort.version)
            continue
        _pin(execute, cohort, None)
        if cohort.version.number in new.same_tests:
            attempts.carry_over(execute, cohort.selection, cohort.version.number, record.version)
    if not exercises.add_version(engine, record, new.content):
        raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, QUOTA_FULL)
    record = exercises.find(execute, record.id) or record
    if asked.course and course is None:
        course = courses.add(execute, record.tenant, asked.course)
    if course:
        offering = offering or courses.offer(execute, course, record.id)
        courses.set_own_rules(execute, attrs.evolve(offering, own_rules=own_rules))
    record_grades(execute, record, Selection(record.id), RULES_CHANGED, now)
    return record, course


def _find_course(execute: Execute, exercise: ExerciseRecord, asked: Publication) -> CourseRecord | None:
    """Return None if the publication names no course, or a new one."""
    if not asked.course_id:
        return courses.find_named(execute, exercise.tenant, asked.course) if asked.course else None
    if asked.course:
        raise invalid("$.course_id", "send either `course` or `course_id`")
    for offering in courses.list_of_exercise(execute, exercise.id):
        if offering.course.id == asked.course_id:
            return offering.course
    raise invalid("$.course_id", "no course with this id has the exercise")


def _stays(execute: Execute, cohort: Cohort, course: CourseRecord | None) -> bool:
    """Whether a cohort keeps its version when another course gets a new one."""
    if cohort.course:
        return cohort.course != course
    return cohort.rules.practice or exercises.count_students(execute, cohort.selection) > 0


def _pin(execute: Execute, cohort: Cohort, version: VersionRecord | None) -> None:
    if cohort.offering:
        courses.pin(execute, cohort.offering, version)
    else:
        exercises.pin(execute, cohort.selection.exercise, version)


def _has_others(execute: Execute, exercise: str, course: CourseRecord | None) -> bool:
    """Whether an exercise has other courses or students, whose version and rules must stay."""
    if any(each.course != course for each in courses.list_of_exercise(execute, exercise)):
        return True
    return exercises.count_students(execute, Selection(exercise, exercises.NO_COURSE)) > 0
