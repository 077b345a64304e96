"""The endpoints with which a teacher regrades an exercise: start, preview, confirm or discard."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from http import HTTPStatus
from typing import Literal

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from twisted.web.server import Request

from cluster.api.exercises import StudentGrade
from cluster.api.gradebook import Regrade, RegradeConfirmation, RegradedStudent
from cluster.gateway.problems import HttpProblem, Reply, line_reply
from cluster.gateway.routes.openapi_parts import FLAG
from cluster.gateway.routes.query_parameters import integer
from cluster.gateway.routes.route import route
from cluster.teaching.exercise_server.routes.declarations import IN_COURSE, TEACHERS
from cluster.teaching.exercise_server.routes.endpoints import ROW_BYTES, Rendering, TeacherEndpoints
from cluster.teaching.exercise_server.routes.teacher_routes import EXERCISE
from cluster.teaching.exercise_server.service import regrading
from cluster.teaching.exercise_server.service.preview import savepoint
from cluster.teaching.exercise_server.service.recorder import Reason, record_grades
from cluster.teaching.exercise_server.service.standings import Cohort, Standing, read_standings
from cluster.teaching.exercise_server.service.teachers import (
    QUOTA_FULL,
    Scope,
    Teacher,
    refuse_archived,
    select_course,
)
from cluster.teaching.exercise_server.store import attempts, exercises, regrades, standings
from cluster.teaching.exercise_server.store.exercises import Selection
from cluster.teaching.exercise_server.store.regrades import NewResult
from cluster.teaching.scoring.gradebook.grades import compare_grades, is_corrected

REGRADE = f"{EXERCISE}/regrade"


class RegradeRoutes(TeacherEndpoints):
    """The endpoints. Each responds with the state after its change."""

    @route(
        "POST",
        REGRADE,
        "startRegrade",
        Regrade,
        to=TEACHERS,
        errors=(400, 409),
        query=IN_COURSE | {"all": FLAG},
    )
    async def start(self, request: Request, exercise: str) -> Reply:
        """Grade the attempts of older versions again, or with `all=1` all. No grade changes yet.

        Attempts without points are always queued.
        """
        teacher = self._teachers.authenticate(request)
        everything = bool(integer(request, b"all", 0, 1))

        def start(scope: Scope) -> None:
            for cohort in scope.list_changeable_cohorts():
                record = scope.exercise.with_version(cohort.version)
                _skip_corrected(scope, cohort)
                if not regrades.start(scope.engine, record, cohort.selection, everything=everything):
                    raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, QUOTA_FULL)

        return await self._change(request, teacher, exercise, start)

    @route("GET", REGRADE, "getRegrade", Regrade, to=TEACHERS, query=IN_COURSE)
    async def show(self, request: Request, exercise: str) -> Reply:
        """Show the progress, and who gains and loses."""
        teacher = self._teachers.authenticate(request)
        return await self._render(request, teacher, exercise, _read, select_course(request))

    @route(
        "PATCH",
        REGRADE,
        "confirmRegrade",
        Regrade,
        RegradeConfirmation,
        to=TEACHERS,
        errors=(409,),
        query=IN_COURSE,
    )
    async def confirm(self, request: Request, exercise: str) -> Reply:
        """Apply the new results.

        Any gateway of the store continues if this one dies.
        """
        teacher, asked = await self._teachers.read(request, RegradeConfirmation)

        def confirm(scope: Scope) -> None:
            if asked.version != scope.version.number:
                text = f"the exercise has version {scope.version.number} now: start the regrade again"
                raise HttpProblem(HTTPStatus.CONFLICT, text)
            for cohort in scope.list_changeable_cohorts():
                if asked.restore_higher:
                    _restore_higher(scope, cohort)
                    continue
                _scale_manual_points(scope, cohort)
                _record_requester(scope, cohort)
                regrades.confirm(scope.engine.execute, cohort.selection, asked)
                standings.set_stale(scope.engine.execute, cohort.selection, is_stale=True)

        return await self._change(request, teacher, exercise, confirm)

    @route("DELETE", REGRADE, "discardRegrade", Regrade, to=TEACHERS, errors=(409,), query=IN_COURSE)
    async def discard(self, request: Request, exercise: str) -> Reply:
        """Discard the new results."""
        teacher = self._teachers.authenticate(request)
        return await self._change(
            request, teacher, exercise, lambda scope: regrades.discard(scope.engine.execute, scope.selection)
        )

    async def _change(
        self, request: Request, teacher: Teacher, exercise: str, change: Callable[[Scope], None]
    ) -> Reply:
        def apply(scope: Scope) -> None:
            refuse_archived(scope.offering.course if scope.offering else None)
            with savepoint(scope.engine.execute):
                change(scope)

        await self._teachers.on_exercise(teacher, exercise, apply, select_course(request))
        self._queue.wake()
        return await self._render(request, teacher, exercise, _read, select_course(request))


def _skip_corrected(scope: Scope, cohort: Cohort) -> None:
    """Keep replaced submissions out of a regrade, which takes a free one only from another version."""
    execute = scope.engine.execute
    corrected = [
        (student.student.id, each.number)
        for student in read_standings(execute, scope.exercise, cohort.selection)
        for each in student.attempts
        if is_corrected(each, student.attempts, student.rules)
    ]
    attempts.set_version(execute, corrected, cohort.version.number)


def _record_requester(scope: Scope, cohort: Cohort) -> None:
    """Keep the author of a regrade, which is applied later."""
    execute = scope.engine.execute
    for student in exercises.select_students(execute, cohort.selection):
        if student.requester != scope.teacher.name:
            exercises.write_adjustments(execute, attrs.evolve(student, requester=scope.teacher.name))


def _scale_manual_points(scope: Scope, cohort: Cohort) -> None:
    execute = scope.engine.execute
    scaled = []
    for student in exercises.select_students(execute, cohort.selection):
        if (changed := regrading.scale_manual_points(student, cohort.version.points_max)) != student:
            exercises.write_adjustments(execute, changed)
            scaled.append(student.id)
    reason = Reason(
        "regrade", f"the manual points were scaled to the maximum of version {cohort.version.number}"
    )
    _record(scope, scaled, reason)


def _restore_higher(scope: Scope, cohort: Cohort) -> None:
    execute = scope.engine.execute
    shares = regrades.list_higher_shares(execute, cohort.selection)
    by_student = attempts.list_own(execute, shares)
    for student, own in shares.items():
        for attempt in regrading.restore_higher(by_student[student], own):
            if attempt.number in own:
                regrades.set_kept(execute, student, attempt)
    _record(scope, shares, Reason("regrade", "the higher points before the regrade were restored"))


def _record(scope: Scope, students: Collection[int], reason: Reason) -> None:
    if students:
        selection = Selection(scope.exercise.id, students=tuple(students))
        record_grades(
            scope.engine.execute, scope.exercise, selection, reason.attribute(scope.teacher.name), scope.now
        )


def _read(scope: Scope) -> Rendering:
    execute = scope.engine.execute
    results = regrades.list_by_student(execute, scope.selection)
    shares = regrades.list_higher_shares(execute, scope.selection)
    found = read_standings(execute, scope.exercise, scope.selection) if results or shares else []

    def render() -> Reply:
        every = [each for own in results.values() for each in own.values()]
        changeable = [each for each in found if not (each.course and each.course.is_archived)]
        students = (_preview(each, results.get(each.student.id, {})) for each in changeable if results)
        restorable = (_preview_restoring(each, shares.get(each.student.id, {})) for each in changeable)
        regrade = Regrade(
            state=_name_state(every),
            version=scope.version.number,
            attempts=len(every),
            pending=sum(each.is_pending for each in every),
            students=tuple(filter(None, students)),
            restorable=tuple(filter(None, restorable)),
        )
        return line_reply(regrade)

    return ROW_BYTES * len(found), render


def _name_state(results: list[NewResult]) -> Literal["none", "running", "ready", "applying"]:
    if not results:
        return "none"
    if all(each.confirmation for each in results):
        return "applying"
    return "running" if any(each.is_pending for each in results) else "ready"


def _preview(standing: Standing, results: Mapping[int, NewResult]) -> RegradedStudent | None:
    """Return None for a student who lacks a result, or takes no part."""
    scaled = regrading.scale_manual_points(standing.student, standing.version.points_max)
    if not regrading.is_complete(results) or not (results or scaled != standing.student):
        return None
    failure = regrading.explain_failure(standing.attempts, results)

    def regrade(*, keep_higher: bool) -> Standing:
        replaced = regrading.replace_results(
            standing.attempts, {} if failure else results, keep_higher=keep_higher
        )
        return attrs.evolve(standing, student=scaled, attempts=replaced)

    after = regrade(keep_higher=False)
    described = _describe(standing, after.provisional, regrade(keep_higher=True).provisional, failure)
    return replace(described, in_doubt=bool(after.in_doubt) or UNSET)


def _preview_restoring(standing: Standing, shares: Mapping[int, float]) -> RegradedStudent | None:
    if not shares:
        return None
    grade = attrs.evolve(standing, attempts=regrading.restore_higher(standing.attempts, shares)).provisional
    described = _describe(standing, standing.provisional, grade, "")
    return described if described.effect_kept == "gains" else None


def _describe(
    standing: Standing, after: StudentGrade | None, after_kept: StudentGrade | None, failure: str
) -> RegradedStudent:
    before = standing.provisional
    return RegradedStudent(
        number=standing.student.id,
        id=standing.student.external,
        name=standing.student.name,
        course=standing.course.id if standing.course else "",
        course_name=standing.course.name if standing.course else "",
        before=before,
        after=after,
        after_kept=after_kept,
        failure=failure,
        effect=compare_grades(before, after),
        effect_kept=compare_grades(before, after_kept),
    )
