"""The endpoints with which a teacher regrades an exercise: start, preview, confirm or discard."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from functools import partial
from typing import Literal

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.exercises import StudentGrade
from cluster.api.gradebook import Regrade, RegradeConfirmation, RegradedStudent
from cluster.gateway.routes.openapi_parts import FLAG
from cluster.teaching.exercise_server.routes.declarations import IN_COURSE, TEACHERS
from cluster.teaching.exercise_server.routes.endpoints import (
    ROW_BYTES,
    Endpoints,
    Rendering,
    exercise_route,
    teacher_route,
)
from cluster.teaching.exercise_server.routes.teacher_routes import EXERCISE
from cluster.teaching.exercise_server.service import regrading
from cluster.teaching.exercise_server.service.preview import savepoint
from cluster.teaching.exercise_server.service.problems import Conflict, QuotaFull, refuse_archived
from cluster.teaching.exercise_server.service.recorder import Reason
from cluster.teaching.exercise_server.service.standings import Cohort, Standing, read_standings
from cluster.teaching.exercise_server.service.teachers import Scope, TeacherCall
from cluster.teaching.exercise_server.store import attempts, exercises, regrades, standings
from cluster.teaching.exercise_server.store.regrades import NewResult
from cluster.teaching.scoring.gradebook.grades import compare_grades, is_corrected

REGRADE = f"{EXERCISE}/regrade"

_regrade_route = partial(teacher_route, response=Regrade, to=TEACHERS, errors=(409,), query=IN_COURSE)


class RegradeRoutes(Endpoints):
    """Each responds with the state after its change."""

    @_regrade_route("POST", REGRADE, "startRegrade", errors=(400, 409), query=IN_COURSE | {"all": FLAG})
    async def start(self, call: TeacherCall, exercise: str) -> Rendering:
        """Grade the attempts of older versions again, or with `all=1` all. No grade changes yet.

        Attempts without points are always queued.
        """
        return await self._change(call, exercise, _start)

    @exercise_route("GET", REGRADE, "getRegrade", Regrade, to=TEACHERS, query=IN_COURSE)
    def show(self, scope: Scope) -> Rendering:
        """Show the progress, and who gains and loses."""
        return _read(scope)

    @_regrade_route("PATCH", REGRADE, "confirmRegrade")
    async def confirm(self, call: TeacherCall, asked: RegradeConfirmation, exercise: str) -> Rendering:
        """Apply the new results.

        Any gateway of the store continues if this one dies.
        """
        return await self._change(call, exercise, partial(_confirm, asked))

    @_regrade_route("DELETE", REGRADE, "discardRegrade")
    async def discard(self, call: TeacherCall, exercise: str) -> Rendering:
        """Discard the new results."""
        return await self._change(
            call, exercise, lambda scope: regrades.discard(scope.execute, scope.selection)
        )

    async def _change(self, call: TeacherCall, exercise: str, change: Callable[[Scope], None]) -> Rendering:
        def apply(scope: Scope) -> None:
            refuse_archived(scope.offering.course if scope.offering else None)
            with savepoint(scope.execute):
                change(scope)

        await call.on_exercise(exercise, apply)
        self._queue.wake()
        return await call.on_exercise(exercise, _read, is_reading=True)


def _start(scope: Scope) -> None:
    everything = "all" in scope.call.flags
    for cohort in scope.list_changeable_cohorts():
        _skip_corrected(scope, cohort)
        version = cohort.version.number
        if not regrades.start(
            scope.engine, scope.exercise.tenant, version, cohort.selection, everything=everything
        ):
            raise QuotaFull


def _confirm(asked: RegradeConfirmation, scope: Scope) -> None:
    if asked.version != scope.version.number:
        raise Conflict(f"the exercise has version {scope.version.number} now: start the regrade again")
    for cohort in scope.list_changeable_cohorts():
        if asked.restore_higher:
            _restore_higher(scope, cohort)
            continue
        _scale_manual_points(scope, cohort)
        for student in exercises.select_students(scope.execute, cohort.selection):
            exercises.set_requester(scope.execute, student, scope.call.name)
        regrades.confirm(scope.execute, cohort.selection, asked)
        standings.set_stale(scope.execute, cohort.selection, is_stale=True)


def _skip_corrected(scope: Scope, cohort: Cohort) -> None:
    """Keep replaced submissions out of a regrade, which takes a free one only from another version."""
    corrected = [
        (student.student.id, each.number)
        for student in read_standings(scope.execute, scope.exercise, cohort.selection)
        for each in student.attempts
        if is_corrected(each, student.attempts, student.rules)
    ]
    attempts.set_version(scope.execute, corrected, cohort.version.number)


def _scale_manual_points(scope: Scope, cohort: Cohort) -> None:
    scaled = []
    for student in exercises.select_students(scope.execute, cohort.selection):
        if (changed := regrading.scale_manual_points(student, cohort.version.points_max)) != student:
            exercises.write_adjustments(scope.execute, changed)
            scaled.append(student.id)
    _record(scope, scaled, f"the manual points were scaled to the maximum of version {cohort.version.number}")


def _restore_higher(scope: Scope, cohort: Cohort) -> None:
    shares = regrades.list_higher_shares(scope.execute, cohort.selection)
    by_student = attempts.list_own(scope.execute, shares)
    for student, own in shares.items():
        for attempt in regrading.restore_higher(by_student[student], own):
            if attempt.number in own:
                regrades.set_kept(scope.execute, student, attempt)
    _record(scope, shares, "the higher points before the regrade were restored")


def _record(scope: Scope, students: Collection[int], description: str) -> None:
    if students:
        scope.record_grades(Reason("regrade", description).attribute(scope.call.name), *students)


def _read(scope: Scope) -> Rendering:
    results = regrades.list_by_student(scope.execute, scope.selection)
    shares = regrades.list_higher_shares(scope.execute, scope.selection)
    found = read_standings(scope.execute, scope.exercise, scope.selection) if results or shares else []

    def render() -> Regrade:
        every = [each for own in results.values() for each in own.values()]
        changeable = [each for each in found if not (each.course and each.course.is_archived)]
        students = (_preview(each, results.get(each.student.id, {})) for each in changeable if results)
        restorable = (_preview_restoring(each, shares.get(each.student.id, {})) for each in changeable)
        return Regrade(
            state=_name_state(every),
            version=scope.version.number,
            attempts=len(every),
            pending=sum(each.is_pending for each in every),
            students=tuple(filter(None, students)),
            restorable=tuple(filter(None, restorable)),
        )

    return Rendering(ROW_BYTES * len(found), render)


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
