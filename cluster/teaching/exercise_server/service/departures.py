"""Drops, readmits and erases students, and removes exercises from courses. Each describes its effect."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Iterator, Sequence
from functools import partial

import attrs

from cluster.api.class_changes import ClassChange
from cluster.api.schema_errors import quoted
from cluster.formatting import abbreviate, number, pluralize
from cluster.gateway.problems import invalid
from cluster.gateway.store.engine import Engine, Execute
from cluster.teaching.exercise_server.service.adoption import read_twins
from cluster.teaching.exercise_server.service.standings import resolve_version
from cluster.teaching.exercise_server.service.tally import (
    NO_WORK,
    Tally,
    describe_amount,
    describe_students,
    describe_work,
)
from cluster.teaching.exercise_server.service.teachers import Teacher, refuse_archived
from cluster.teaching.exercise_server.store import courses, exercises, rosters
from cluster.teaching.exercise_server.store.courses import CourseRecord, Offering
from cluster.teaching.exercise_server.store.deletions import Deletion
from cluster.teaching.exercise_server.store.exercises import (
    NO_COURSE,
    Admission,
    ExerciseRecord,
    Selection,
    StudentRecord,
)
from cluster.teaching.scoring.gradebook.student_identity import fold_id

_FINAL = "This can't be undone."


def resolve_ids(
    asked: Iterable[str], known: Collection[str], owner: str, field: str, *, is_exact: bool = False
) -> set[str]:
    """Return the stored spellings of ids. An exact one has precedence, and a platform's ids must be exact.

    Raises:
        HttpProblem: 422 for this field of the request, one is unknown or ambiguous.
    """
    spellings: dict[str, list[str]] = {}
    for external in () if is_exact else known:
        spellings.setdefault(fold_id(external), []).append(external)
    found = set()
    for external in asked:
        candidates = [external] if external in known else spellings.get(fold_id(external), [])
        if len(candidates) > 1:
            raise invalid(field, f"{owner} has the IDs {abbreviate(sorted(candidates))}: spell one exactly")
        if not candidates:
            raise invalid(field, f"{owner} has no student with the ID {quoted(external)}")
        found.add(candidates[0])
    return found


def list_ids(execute: Execute, course: CourseRecord) -> set[str]:
    """Return the ids of a course's students, also of the dropped ones."""
    if not course.platform:
        return {each.external for each in courses.list_members(execute, course)}
    selections = courses.list_selections(execute, course)
    return {
        each.external for selection in selections for each in exercises.select_students(execute, selection)
    }


def describe_admission(
    execute: Execute, course: CourseRecord, ids: Collection[str], admission: Admission
) -> ClassChange:
    """Return the effect of dropping or readmitting students."""
    students = _count(execute, course, ids).list_students()
    dropped = rosters.list_dropped(execute, course)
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
class ErasurePlanner:
    """Only reads. Each method returns the description of a change, and the deletion that makes it.

    Attributes:
        uploads_in_use: the hashes of the uploads that this gateway's running jobs need.
    """

    engine: Engine
    teacher: Teacher
    uploads_in_use: Container[str]

    def erase_from_course(self, course: CourseRecord, ids: Collection[str]) -> tuple[ClassChange, Deletion]:
        """Erase students, also with the rows that the course could adopt."""
        execute = self.engine.execute
        tally = _count(execute, course, ids)
        warnings = []
        separate = []
        places = {(course.id, external) for external in ids}
        for _offering, exercise in courses.list_exercises(execute, course):
            twins = [each for each in read_twins(execute, exercise.id, course) if each.member.external in ids]
            work = rosters.count_work(execute, Selection(exercise.id, NO_COURSE)) if twins else {}
            for member, outside in twins:
                tally.add(member, work[outside.id])
            if twins:
                names = abbreviate([each.member.external for each in twins])
                warnings.append(f"This includes the separate link for {exercise.name} of {names}")
                externals = tuple(each.outside.external for each in twins)
                separate.append(Selection(exercise.id, NO_COURSE, externals=externals))
                places.update((exercise.id, external) for external in externals)
        if course.platform:
            warnings.append("The learning platform keeps its grades, and can admit these students again")

        def select(execute: Execute) -> list[Selection]:
            """The separate rows come first, as only those in the course lead to them."""
            offered = courses.list_selections(execute, course)
            return [*separate, *(attrs.evolve(each, externals=tuple(ids)) for each in offered)]

        finish = partial(rosters.erase_members, course=course, externals=ids)
        change = self._describe_erasure(course, tally, warnings, places)
        return change, Deletion(course.tenant, select, finish, self.uploads_in_use)

    def erase_from_exercise(
        self, exercise: ExerciseRecord, asked: Iterable[str]
    ) -> tuple[ClassChange, Deletion]:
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
        erased = attrs.evolve(selection, externals=tuple(each.external for each in students))
        change = self._describe_erasure(
            exercise, tally, [], {(exercise.id, each.external) for each in students}
        )
        return change, Deletion(
            exercise.tenant, lambda _execute: [erased], uploads_in_use=self.uploads_in_use
        )

    def remove_exercise(self, offering: Offering, exercise: ExerciseRecord) -> tuple[ClassChange, Deletion]:
        """Remove an exercise from a course."""
        execute = self.engine.execute
        course = offering.course
        selection = Selection(exercise.id, course.key)
        work = rosters.count_work(execute, selection)
        tally = Tally()
        for student in exercises.select_students(execute, selection):
            if work[student.id] != NO_WORK:
                tally.add(student, work[student.id])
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

        def select(execute: Execute) -> list[Selection]:
            refuse_archived(courses.find(execute, course.id))
            return [selection]

        finish = partial(rosters.remove_offering, offering=offering)
        change = ClassChange(description, students, tuple(warnings))
        return change, Deletion(course.tenant, select, finish, self.uploads_in_use)

    def _describe_erasure(
        self,
        owner: CourseRecord | ExerciseRecord,
        tally: Tally,
        warnings: Sequence[str],
        erased: Container[tuple[str, str]],
    ) -> ClassChange:
        """`erased` has the id of each course or exercise with that of a student whom it loses."""
        students = tally.list_students()
        description = (
            f"{owner.name} erases {describe_work(students)}. {_FINAL} Earlier backups keep this data."
        )
        remaining = self._list_remaining(owner.tenant, {fold_id(each.id) for each in students}, erased)
        return ClassChange(description, students, (*warnings, *remaining))

    def _list_remaining(
        self, tenant: str, folded_ids: Container[str], erased: Container[tuple[str, str]]
    ) -> Iterator[str]:
        if self.teacher.link:  # it must tell nothing about other courses
            yield "Other courses keep their data of these students"
            return
        for external, kind, name, place in rosters.list_places(self.engine.execute, tenant):
            if fold_id(external) in folded_ids and (place, external) not in erased:
                yield f"The {kind} {name} still has {external}: `javacluster {kind}s erase` erases them there"
