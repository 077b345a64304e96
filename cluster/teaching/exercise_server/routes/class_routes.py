"""The endpoints that adopt, drop, readmit and erase students, and remove an exercise from a course."""

from __future__ import annotations

from twisted.web.server import Request

from cluster.api.class_changes import ClassChange, Erasure, ExerciseRemoval, StudentsChange
from cluster.gateway.problems import Reply, invalid, line_reply
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Engine
from cluster.teaching.exercise_server.routes.course_routes import COURSE
from cluster.teaching.exercise_server.routes.declarations import TEACHERS
from cluster.teaching.exercise_server.routes.endpoints import TeacherEndpoints
from cluster.teaching.exercise_server.routes.gradebook_routes import STUDENTS
from cluster.teaching.exercise_server.service.adoption import adopt, find_extent
from cluster.teaching.exercise_server.service.departures import (
    ErasurePlanner,
    describe_admission,
    list_ids,
    resolve_ids,
)
from cluster.teaching.exercise_server.service.preview import open_change
from cluster.teaching.exercise_server.service.teachers import Scope, Teacher, refuse_archived
from cluster.teaching.exercise_server.store import courses, rosters
from cluster.teaching.exercise_server.store.courses import CourseRecord
from cluster.teaching.exercise_server.store.deletions import Deletion
from cluster.teaching.exercise_server.store.exercises import Admission


class ClassRoutes(TeacherEndpoints):
    """The endpoints."""

    @route(
        "PATCH",
        f"{COURSE}/students",
        "changeStudents",
        ClassChange,
        StudentsChange,
        to=TEACHERS,
        errors=(403, 409),
    )
    async def change_students(self, request: Request, course: str) -> Reply:
        """Adopt, drop, readmit or erase students.

        An archived course allows only erasure.
        """
        teacher, asked = await self._teachers.read(request, StudentsChange)
        local = self._context.jobs.now()

        def find_ids(engine: Engine, record: CourseRecord) -> set[str]:
            known = list_ids(engine.execute, record)
            return resolve_ids(
                asked.students, known, record.name, "$.students", is_exact=bool(record.platform)
            )

        def plan(engine: Engine, record: CourseRecord) -> tuple[ClassChange, Deletion]:
            return self._create_planner(engine, teacher).erase_from_course(record, find_ids(engine, record))

        def change(engine: Engine, record: CourseRecord) -> ClassChange:
            execute = engine.execute
            refuse_archived(record)
            ids = find_ids(engine, record)
            if asked.action == "adopt":
                with open_change(engine, find_extent(execute, record), is_dry_run=asked.dry_run) as target:
                    return adopt(target.execute, record, ids, engine.now(local), teacher.name)
            admission = Admission.DROPPED if asked.action == "drop" else Admission.ADMITTED
            described = describe_admission(execute, record, ids, admission)
            if not asked.dry_run:
                for external in ids:
                    rosters.set_admission(execute, record, external, admission)
            return described

        if asked.action == "erase":
            planned = await self._teachers.on_course(teacher, course, plan, is_preview=True)
            return await self._delete(*planned, is_dry_run=asked.dry_run)
        return line_reply(await self._teachers.on_course(teacher, course, change, is_preview=asked.dry_run))

    @route(
        "PATCH",
        f"{COURSE}/exercises",
        "removeExercise",
        ClassChange,
        ExerciseRemoval,
        to=TEACHERS,
        errors=(403, 409),
    )
    async def remove_exercise(self, request: Request, course: str) -> Reply:
        """Remove an exercise from the course."""
        teacher, asked = await self._teachers.read(request, ExerciseRemoval)

        def plan(engine: Engine, record: CourseRecord) -> tuple[ClassChange, Deletion]:
            refuse_archived(record)
            for offering, exercise in courses.list_exercises(engine.execute, record):
                if exercise.id == asked.remove:
                    return self._create_planner(engine, teacher).remove_exercise(offering, exercise)
            raise invalid("$.remove", "the course has no such exercise")

        planned = await self._teachers.on_course(teacher, course, plan, is_preview=True)
        return await self._delete(*planned, is_dry_run=asked.dry_run)

    @route("PATCH", STUDENTS, "eraseStudents", ClassChange, Erasure)
    async def erase(self, request: Request, exercise: str) -> Reply:
        """Erase students who are in no course."""
        teacher, asked = await self._teachers.read(request, Erasure)

        def plan(scope: Scope) -> tuple[ClassChange, Deletion]:
            return self._create_planner(scope.engine, teacher).erase_from_exercise(
                scope.exercise, asked.erase
            )

        planned = await self._teachers.on_exercise(teacher, exercise, plan, is_reading=True)
        return await self._delete(*planned, is_dry_run=asked.dry_run)

    async def _delete(self, change: ClassChange, deletion: Deletion, *, is_dry_run: bool) -> Reply:
        if not is_dry_run:
            await self._teachers.delete(deletion)
        return line_reply(change)

    def _create_planner(self, engine: Engine, teacher: Teacher) -> ErasurePlanner:
        return ErasurePlanner(engine, teacher, self._context.jobs.requests.uploads_in_use)
