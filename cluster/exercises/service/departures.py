"""Drops, readmits and erases students, and removes exercises from courses. Each describes its effect."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Iterator, Sequence

import attrs

from cluster.api.class_changes import ClassChange
from cluster.api.schema_errors import quoted
from cluster.assessment.gradebook.student_identity import fold_id
from cluster.exercises.service.adoption import read_twins
from cluster.exercises.service.standings import resolve_version
from cluster.exercises.service.tally import NO_WORK, Tally, describe_amount, describe_students, describe_work
from cluster.exercises.service.teachers import Teacher
from cluster.exercises.store import courses, exercises, rosters
from cluster.exercises.store.courses import CourseRecord, Offering
from cluster.exercises.store.exercises import NO_COURSE, Admission, ExerciseRecord, Selection, StudentRecord
from cluster.formatting import abbreviate, number, pluralize
from cluster.gateway.problems import invalid
from cluster.gateway.store.engine import Engine, Execute

_FINAL = "This can't be undone."


def resolve_ids(asked: Iterable[str], known: Collection[str], owner: str, field: str) -> set[str]:
    """Return the stored spellings of ids. An exact one has precedence.

    Raises:
        HttpProblem: 422 for this field of the request, one is unknown or ambiguous.
    """
    spellings: dict[str, list[str]] = {}
    for external in known:
        spellings.setdefault(fold_id(external), []).append(external)
    found = set()
    for external in asked:
        candidates = [external] if external in known else spellings.get(fold_id(external), [])
        if len(candidates) != 1:
            raise invalid(field, f"{owner} has no student with the ID {quoted(external)}")
        found.add(candidates[0])
    return found


def list_ids(execute: Execute, course: CourseRecord) -> set[str]:
    """Return the ids of a course's students, also of the dropped ones."""
    if not course.platform:
        return {each.external for each in courses.list_members(execute, course)}
    selections = (Selection(each.exercise, course.key) for each in courses.list_of_course(execute, course))
    return {
        each.external for selection in selections for each in exercises.select_students(execute, selection)
    }


def set_admission(
    execute: Execute, course: CourseRecord, ids: Collection[str], admission: Admission
) -> ClassChange:
    """Drop or readmit students."""
    students = _count(execute, course, ids).list_students()
    dropped = rosters.list_dropped(execute, course)
    for external in ids:
        rosters.set_admission(execute, course, external, admission)
    if admission is Admission.DROPPED:
        description = (
            f"{course.name} drops {describe_students(students)}: no access, and no row in any table. "
            f"It keeps their {describe_amount(students)}, so you can readmit them."
        )
        warnings = [f"{each} was dropped already" for each in sorted(ids) if each in dropped]
    else:
        description = f"{course.name} readmits {describe_work(students)}."
        warnings = [f"{each} was not dropped" for each in sorted(ids) if each not in dropped]
    return ClassChange(description, students, tuple(warnings))


def _count(execute: Execute, course: CourseRecord, ids: Collection[str]) -> Tally:
    tally = Tally()
    for member in courses.list_members(execute, course):
        if member.external in ids:
            tally.add(member, NO_WORK)
    for offering in courses.list_of_course(execute, course):
        selection = Selection(offering.exercise, course.key)
        work = rosters.count_work(execute, selection)
        for student in _select(execute, selection, ids):
            tally.add(student, work[student.id])
    return tally


def _select(execute: Execute, selection: Selection, ids: Collection[str]) -> list[StudentRecord]:
    return [each for each in exercises.select_students(execute, selection) if each.external in ids]


@attrs.frozen
class Eraser:
    """Deletes data within one transaction.

    Attributes:
        uploads_in_use: the hashes of the uploads that this gateway's running jobs need.
    """

    engine: Engine
    teacher: Teacher
    uploads_in_use: Container[str]

    def erase_from_course(self, course: CourseRecord, ids: Collection[str]) -> ClassChange:
        """Erase students, also with the rows that the course could adopt."""
        execute = self.engine.execute
        tally = _count(execute, course, ids)
        warnings = []
        for offering, exercise in courses.list_exercises(execute, course):
            twins = [each for each in read_twins(execute, exercise.id, course) if each.member.external in ids]
            work = rosters.count_work(execute, Selection(exercise.id, NO_COURSE)) if twins else {}
            for member, outside in twins:
                tally.add(member, work[outside.id])
            if twins:
                names = abbreviate([each.member.external for each in twins])
                warnings.append(f"This includes the separate link for {exercise.name} of {names}")
            own = _select(execute, Selection(offering.exercise, course.key), ids)
            self._erase(exercise, [*own, *(each.outside for each in twins)])
        for external in ids:
            rosters.erase_member(self.engine, course, external)
        if course.platform:
            warnings.append("The learning platform keeps its grades, and can admit these students again")
        return self._describe_erasure(course.name, course.tenant, tally, warnings)

    def erase_from_exercise(self, exercise: ExerciseRecord, asked: Iterable[str]) -> ClassChange:
        """Erase students who are in no course."""
        execute = self.engine.execute
        selection = Selection(exercise.id, NO_COURSE)
        known = {each.external for each in exercises.select_students(execute, selection)}
        students = _select(
            execute, selection, resolve_ids(asked, known, f"outside its courses, {exercise.name}", "$.erase")
        )
        work = rosters.count_work(execute, selection)
        tally = Tally()
        for student in students:
            tally.add(student, work[student.id])
        self._erase(exercise, students)
        return self._describe_erasure(exercise.name, exercise.tenant, tally, [])

    def remove_exercise(self, offering: Offering, exercise: ExerciseRecord) -> ClassChange:
        """Remove an exercise from a course."""
        execute = self.engine.execute
        course = offering.course
        selection = Selection(exercise.id, course.key)
        work = rosters.count_work(execute, selection)
        tally = Tally()
        for student in exercises.select_students(execute, selection):
            if work[student.id] != NO_WORK:
                tally.add(student, work[student.id])
        rosters.remove_offering(self.engine, offering, self.uploads_in_use)
        students = tally.list_students()
        maximum = number(resolve_version(exercise, offering).points_max)
        description = (
            f"{course.name} loses the exercise {exercise.name}, and the maximum of its total falls by "
            f"{maximum}. The exercise stays published."
        )
        warnings = []
        if students:
            owners = pluralize(len(students), "student")
            warnings.append(f"This deletes {describe_amount(students)} of {owners}, and can't be undone")
        if course.platform:
            warnings.append(
                "Delete its activity on the learning platform too, or the next launch adds it again"
            )
        return ClassChange(description, students, tuple(warnings))

    def _erase(self, exercise: ExerciseRecord, students: Sequence[StudentRecord]) -> None:
        if students:  # a selection without numbers has everyone
            selection = Selection(exercise.id, students=tuple(each.id for each in students))
            rosters.erase_students(self.engine, exercise.tenant, selection, self.uploads_in_use)

    def _describe_erasure(
        self, owner: str, tenant: str, tally: Tally, warnings: Sequence[str]
    ) -> ClassChange:
        students = tally.list_students()
        description = f"{owner} erases {describe_work(students)}. {_FINAL} Earlier backups keep this data."
        remaining = self._list_remaining(tenant, {fold_id(each.id) for each in students})
        return ClassChange(description, students, (*warnings, *remaining))

    def _list_remaining(self, tenant: str, folded_ids: Container[str]) -> Iterator[str]:
        if self.teacher.link:  # it must tell nothing about other courses
            yield "Other courses keep their data of these students"
            return
        for external, kind, name in rosters.list_places(self.engine.execute, tenant):
            if fold_id(external) in folded_ids:
                yield f"The {kind} {name} still has {external}: `javacluster {kind}s erase` erases them there"
