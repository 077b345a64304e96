"""Stores a new version of an exercise with its rules, and adds the exercise to a course.

Courses share an exercise, so a publication must decide whom it reaches:

- One that names no course is for everybody. So is one that names the exercise's only course, if nobody else
  has the exercise: its rules become the exercise's own, which the practice link and later courses start from.
- One that names a course while others have the exercise is only for that course. A teacher who prepares the
  next term must not change a running one, so the others keep their version, and the rules become the course's
  own. The exception is `practice`, because the practice link belongs to no course.
- An archived course always keeps its version, because its grades are final.

A cohort keeps a version by pinning it. Without a pin, it has the newest. If a cohort gets other tests, the
regrade of its attempts is prepared at once; see `outdated`.
"""

from __future__ import annotations

from collections.abc import Collection

import attrs
import msgspec
from msgspec import UNSET

from cluster.gateway.problems import invalid
from cluster.gateway.store.engine import Engine, Execute
from cluster.teaching.api.exercises import Publication, Rules, RulesAsked
from cluster.teaching.exercise_server.service.outdated import accept_same_tests, prepare_regrade
from cluster.teaching.exercise_server.service.part_changes import PartChanges, move_marks
from cluster.teaching.exercise_server.service.problems import QuotaFull, refuse_archived
from cluster.teaching.exercise_server.service.recorder import RULES_CHANGED, Reason, record_grades
from cluster.teaching.exercise_server.service.rules import (
    begin_own_rules,
    change_own_rules,
    change_rules,
    list_overrides,
)
from cluster.teaching.exercise_server.service.standings import Cohort, read_cohorts
from cluster.teaching.exercise_server.store import courses, exercises, regrades
from cluster.teaching.exercise_server.store.courses import CourseRecord
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection, VersionRecord
from cluster.teaching.exercise_server.store.scratch import Extent

_DIGESTS_MAX = 20
"""Earlier versions whose digests an exercise keeps. Each request of a student reads them."""


@attrs.frozen
class NewVersion:
    """A version that a teacher has sent.

    Attributes:
        exercise: the exercise with this version, if it is new.
        digest: see `digest_tests`.
        same_tests: the numbers of stored versions that give the same results.
    """

    exercise: ExerciseRecord
    content: bytes
    digest: str
    same_tests: Collection[int]


def find_extent(execute: Execute, exercise: ExerciseRecord, asked: Publication) -> Extent:
    """Return the rows that `store_publication` needs."""
    course = _find_course(execute, exercise, asked)
    members_of = course.id if course else ""
    return Extent(exercise.tenant, [Selection(exercise.id)], members_of, versions_of=exercise.id)


def store_publication(
    engine: Engine, earlier: ExerciseRecord | None, new: NewVersion, asked: Publication, now: float
) -> tuple[ExerciseRecord, CourseRecord | None, PartChanges]:
    """Return the exercise, the publication's course, and its effect on marks.

    After a refusal, the caller must roll back.

    Raises:
        HttpProblem: 409, the course is archived, or see `move_marks`; 413, a limit is exceeded;
            422, the rules are invalid.
    """
    execute = engine.execute
    exercise = _remember_tests(_number_version(earlier, new.exercise), new)
    course = _find_course(execute, exercise, asked)
    refuse_archived(course)
    offering = courses.find_offering(execute, course, exercise.id) if course else None
    is_for_one_course = bool(course or asked.course) and _has_others(execute, exercise.id, course)
    own_rules = offering.own_rules if offering else begin_own_rules(exercise.rules, now)
    rules, own_rules = _divide_rules(
        exercise.rules, own_rules, asked.rules, is_for_one_course=is_for_one_course
    )
    if course and not offering and not courses.can_offer(engine, course, exercise.id):
        raise QuotaFull("an exercise")

    recipients = []
    # The pins come first, because `add_version` deletes the versions that nobody has pinned.
    for cohort in read_cohorts(execute, earlier).values() if earlier else ():
        keeps_version = cohort.is_archived or (is_for_one_course and _is_bystander(execute, cohort, course))
        _pin(execute, cohort, cohort.version if keeps_version else None)
        if not keeps_version:
            recipients.append(cohort)
    if any(each.rules.closes and each.rules.closes.timestamp() <= now for each in recipients):
        exercise = attrs.evolve(exercise, newest=msgspec.structs.replace(exercise.newest, was_sealed=True))
    part_changes = move_marks(execute, recipients, exercise.newest, asked)
    if not exercises.add_version(engine, attrs.evolve(exercise, rules=rules), new.content):
        raise QuotaFull
    for cohort in recipients:
        old, version = cohort.version.number, exercise.newest.number
        accept_same_tests(execute, exercise, cohort.selection, version)
        if old in exercise.list_same_tests(version):
            regrades.carry_over(execute, cohort.selection, old, version)
        else:
            prepare_regrade(engine, exercise.tenant, cohort.selection, version)

    if asked.course and course is None:
        course = courses.add(execute, exercise.tenant, asked.course)
    if course:
        offering = offering or courses.offer(execute, course, exercise.id)
        courses.set_own_rules(execute, offering, own_rules)
    stored = exercises.find(execute, exercise.id) or exercise  # with its new rules and pin
    for selection, description in part_changes.descriptions.items():
        record_grades(execute, stored, selection, Reason("rules", description), now)
    record_grades(execute, stored, Selection(stored.id), RULES_CHANGED, now)
    return stored, course, part_changes


def _number_version(earlier: ExerciseRecord | None, first: ExerciseRecord) -> ExerciseRecord:
    """Return the exercise with the new version. An existing one keeps its id and its rules."""
    if earlier is None:
        return first
    return attrs.evolve(
        earlier, newest=msgspec.structs.replace(first.newest, number=earlier.newest.number + 1)
    )


def _remember_tests(exercise: ExerciseRecord, new: NewVersion) -> ExerciseRecord:
    """Return the exercise with the digest of its newest version, in place of the oldest one."""
    same = dict.fromkeys((*new.same_tests, exercise.newest.number), new.digest)
    others = sorted(each for each in exercise.test_digests.items() if each[0] not in same)
    return attrs.evolve(exercise, test_digests=dict(others[-_DIGESTS_MAX:]) | same)


def _divide_rules(
    rules: Rules, own_rules: RulesAsked, asked: RulesAsked, *, is_for_one_course: bool
) -> tuple[Rules, RulesAsked]:
    """Return the exercise's new rules, and those that the publication's course overrides."""
    if is_for_one_course:
        own_rules = change_own_rules(rules, own_rules, msgspec.structs.replace(asked, practice=UNSET))
        return change_rules(rules, RulesAsked(practice=asked.practice)), own_rules
    # The course's earlier value of a rule would hide the one that was just asked for.
    own_rules = msgspec.structs.replace(own_rules, **dict.fromkeys(list_overrides(asked), UNSET))
    return change_rules(rules, asked), own_rules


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


def _is_bystander(execute: Execute, cohort: Cohort, course: CourseRecord | None) -> bool:
    """Whether a cohort has students, or may have some, who are not in this course.

    Outside the courses there may be nobody, and a pin would then only keep an old version in the quota.
    """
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
