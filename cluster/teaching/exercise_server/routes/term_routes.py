"""The endpoints that archive a course, and copy one for the next term."""

from __future__ import annotations

from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from twisted.web.server import Request

from cluster.api.gradebook import Course, CourseChange, CourseCopy, CourseCopyAsked
from cluster.gateway.problems import Reply, invalid, line_reply
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import Lane
from cluster.teaching.exercise_server.routes.course_routes import COURSE
from cluster.teaching.exercise_server.routes.declarations import TEACHERS
from cluster.teaching.exercise_server.service import terms
from cluster.teaching.exercise_server.service.documents import read_course
from cluster.teaching.exercise_server.service.preview import open_change
from cluster.teaching.exercise_server.service.teachers import Teachers
from cluster.teaching.exercise_server.service.unfinished import list_unfinished
from cluster.teaching.exercise_server.store.courses import CourseRecord
from cluster.teaching.exercise_server.store.scratch import Extent


class TermRoutes:
    """The endpoints."""

    def __init__(self, context: RouteContext, teachers: Teachers) -> None:
        self._jobs = context.jobs
        self._teachers = teachers

    @route("PATCH", COURSE, "changeCourse", Course, CourseChange, to=TEACHERS, errors=(403, 409))
    async def change(self, request: Request, course: str) -> Reply:
        """Archive or unarchive it."""
        teacher, asked = await self._teachers.read(request, CourseChange)
        local = self._jobs.now()

        def change(engine: Engine, record: CourseRecord) -> Course:
            execute = engine.execute
            is_archiving = asked.archived and not record.is_archived
            warnings = list_unfinished(execute, record, engine.now(local)) if is_archiving else ()
            if is_archiving:
                terms.check_archivable(execute, record)
            if asked.archived != record.is_archived and not asked.dry_run:
                (terms.archive if asked.archived else terms.unarchive)(execute, record)
            changed = read_course(engine, attrs.evolve(record, is_archived=asked.archived))
            return replace(changed, warnings=warnings or UNSET)

        return line_reply(
            await self._teachers.on_course(teacher, course, change, is_preview=bool(asked.dry_run))
        )

    @route("POST", f"{COURSE}/copies", "copyCourse", CourseCopy, CourseCopyAsked, errors=(409,))
    async def copy(self, request: Request, course: str) -> Reply:
        """Copy it with shifted times, and without students."""
        teacher, asked = await self._teachers.read(request, CourseCopyAsked)
        try:
            zone = ZoneInfo(asked.zone)
        except (ValueError, ZoneInfoNotFoundError, OSError) as error:
            raise invalid("$.zone", "the gateway knows no such zone: send one like Europe/Berlin") from error

        def copy(engine: Engine, now: float) -> CourseCopy:
            source = self._teachers.find_course(engine, teacher, course)
            with open_change(engine, Extent(source.tenant), is_dry_run=bool(asked.dry_run)) as target:
                return terms.copy(target, source, asked, zone, now)

        lane = Lane.REPORTS if asked.dry_run else Lane.EXERCISES
        return line_reply(await self._teachers.transact(copy, lane))
