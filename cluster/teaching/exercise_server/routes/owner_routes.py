"""The endpoints that only a token opens, beside an exercise or a course: files, name, trials, class lists."""

from __future__ import annotations

from datetime import UTC, datetime
from functools import partial
from http import HTTPStatus

from twisted.web.server import Request

from cluster.api.authoring import ClassListAsked, ClassListPlan, KeptFiles, NewName, TrialLink
from cluster.api.gradebook import CourseStudent
from cluster.api.reader_messages import PlanClass
from cluster.errors import ConfigError
from cluster.gateway.problems import HttpProblem, Reply, line_reply
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import Lane
from cluster.limits import MIB
from cluster.teaching.exercise_server.routes.course_routes import COURSE
from cluster.teaching.exercise_server.routes.declarations import IN_COURSE
from cluster.teaching.exercise_server.routes.endpoints import TeacherEndpoints
from cluster.teaching.exercise_server.routes.teacher_routes import EXERCISE
from cluster.teaching.exercise_server.service.authors import name_revision
from cluster.teaching.exercise_server.service.credentials import PRACTICE, Credential
from cluster.teaching.exercise_server.service.sessions import TRIAL
from cluster.teaching.exercise_server.service.teachers import select_course
from cluster.teaching.exercise_server.store import courses, exercises, rosters
from cluster.teaching.scoring.published.kept_files import read_kept_folder

KEPT_FILES = f"{EXERCISE}/files"

TRIAL_S = 12 * 3600
"""The life of a trial's credential."""

_NOT_KEPT = (
    "the files of this version were not kept: upload its folder, or run `javacluster publish --keep-files`"
)


class OwnerRoutes(TeacherEndpoints):
    """The endpoints."""

    @route("GET", KEPT_FILES, "getKeptFiles", KeptFiles, errors=(409,), query=IN_COURSE)
    async def show_files(self, request: Request, exercise: str) -> Reply:
        """Return the kept files, with the solution.

        They are those of the newest version, or of a course's version.
        """
        teacher = self._teachers.authenticate(request)
        course = select_course(request)

        def read(engine: Engine, now: float) -> tuple[bytes, int, str]:
            scope = self._teachers.find_scope(engine, teacher, exercise, course, now)
            number = scope.version.number
            content = exercises.read_version(engine.execute, exercise, number)
            return content or b"", number, name_revision(exercise, scope.exercise.version)

        stored = await self._teachers.transact(read, Lane.REPORTS)
        return await self._context.offload(request, MIB, partial(_describe_files, *stored))

    @route("PUT", f"{EXERCISE}/name", "renameExercise", NewName, NewName, errors=(409,))
    async def rename(self, request: Request, exercise: str) -> Reply:
        """Change an exercise's name.

        No other exercise of the tenant may have that name.
        """
        teacher, asked = await self._teachers.read(request, NewName)

        def write(engine: Engine, _now: float) -> None:
            record = self._teachers.find_exercise(engine, teacher, exercise)
            if exercises.find_named(engine.execute, teacher.tenant, asked.name) not in (None, record):
                text = f"you have an exercise {asked.name} already: choose another name"
                raise HttpProblem(HTTPStatus.CONFLICT, text, path="$.name")
            exercises.rename(engine.execute, exercise, asked.name)

        await self._teachers.transact(write)
        return line_reply(asked)

    @route("POST", f"{EXERCISE}/trials", "createTrial", TrialLink)
    async def create_trial(self, request: Request, exercise: str) -> Reply:
        """Get a link to try it as a student."""
        teacher = self._teachers.authenticate(request)
        await self._teachers.transact(
            lambda engine, _now: self._teachers.find_exercise(engine, teacher, exercise), Lane.REPORTS
        )
        expires = int(self._context.jobs.now()) + TRIAL_S
        credential = self._students.sign(Credential(exercise, PRACTICE, TRIAL, expires))
        return line_reply(TrialLink(credential, datetime.fromtimestamp(expires, UTC)))

    @route("POST", f"{COURSE}/class-lists", "planClass", ClassListPlan, ClassListAsked)
    async def plan_class(self, request: Request, course: str) -> Reply:
        """Read a class list, and store nothing."""
        teacher, asked = await self._teachers.read(request, ClassListAsked)

        def read(engine: Engine, _now: float) -> PlanClass:
            record = self._teachers.find_course(engine, teacher, course)
            members = courses.list_members(engine.execute, record)
            known = (CourseStudent(each.id, each.external, each.name, each.revoked, ()) for each in members)
            dropped = frozenset(rosters.list_dropped(engine.execute, record))
            return PlanClass(asked, record.id_column, tuple(known), dropped)

        task = await self._teachers.transact(read, Lane.REPORTS)
        return line_reply(await self._readers.perform(teacher.tenant, task, ClassListPlan))


def _describe_files(content: bytes, version: int, revision: str) -> Reply:
    try:
        folder = read_kept_folder(content)
    except ConfigError as error:
        raise HttpProblem(HTTPStatus.CONFLICT, f"this gateway can't read the exercise: {error}") from error
    if folder is None:
        raise HttpProblem(HTTPStatus.NOT_FOUND, _NOT_KEPT, path="$.folder")
    return line_reply(KeptFiles(folder, version, revision))
