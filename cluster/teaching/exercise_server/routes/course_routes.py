"""The endpoints below `/v1/courses`, and a student's view of a course."""

from __future__ import annotations

from collections.abc import Container
from functools import partial
from http import HTTPStatus
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from twisted.web.server import Request

from cluster.api.exercises import STUDENTS_MAX, Enrolments
from cluster.api.gradebook import (
    COURSES,
    OWN_COURSE,
    Course,
    CourseAsked,
    CourseChange,
    CourseCopy,
    CourseCopyAsked,
    CourseList,
    CourseStudent,
    CourseTable,
    CourseView,
    Score,
)
from cluster.gateway.problems import HttpProblem, Reply, invalid, line_reply
from cluster.gateway.routes.openapi_parts import FLAG
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import Lane
from cluster.teaching.exercise_server.routes.declarations import STUDENT_LINKS, TEACHERS
from cluster.teaching.exercise_server.routes.endpoints import ROW_BYTES, Rendering, TeacherEndpoints
from cluster.teaching.exercise_server.routes.gradebook_routes import wants_export
from cluster.teaching.exercise_server.service import terms
from cluster.teaching.exercise_server.service.adoption import count_adoptable
from cluster.teaching.exercise_server.service.credentials import CourseCredential, Sign
from cluster.teaching.exercise_server.service.documents import (
    parse_number,
    read_course,
    read_course_exercises,
)
from cluster.teaching.exercise_server.service.enrolment import identify_students, refuse_known
from cluster.teaching.exercise_server.service.preview import open_change
from cluster.teaching.exercise_server.service.teachers import QUOTA_FULL, Teacher, refuse_archived
from cluster.teaching.exercise_server.service.unfinished import list_unfinished
from cluster.teaching.exercise_server.store import courses, drafts, rosters, standings
from cluster.teaching.exercise_server.store.courses import CourseRecord, MemberRecord
from cluster.teaching.exercise_server.store.deletions import Deletion
from cluster.teaching.exercise_server.store.exercises import OVERHEAD, Selection
from cluster.teaching.exercise_server.store.quota import has_room
from cluster.teaching.exercise_server.store.scratch import Extent
from cluster.teaching.scoring.gradebook.grade_tables import scale_scores, tabulate_term

COURSE = f"{COURSES}/<course>"

_CELL_BYTES = 50
"""The size of the work on one grade of a table, for `offload`."""


class CourseRoutes(TeacherEndpoints):
    """The endpoints."""

    @route("POST", COURSES, "createCourse", Course, CourseAsked)
    async def create(self, request: Request) -> Reply:
        """Create a course.

        If the tenant has a class list of this name, that one is returned.
        """
        teacher, asked = await self._teachers.read(request, CourseAsked)

        def create(engine: Engine, _now: float) -> Course:
            course = courses.find_named(engine.execute, teacher.tenant, asked.name)
            if course is None and not has_room(engine, teacher.tenant, OVERHEAD):
                raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, QUOTA_FULL)
            return read_course(engine, course or courses.add(engine.execute, teacher.tenant, asked.name))

        return line_reply(await self._teachers.transact(create))

    @route("GET", COURSES, "listCourses", CourseList)
    async def list_courses(self, request: Request) -> Reply:
        """List your courses."""
        tenant = self._teachers.authenticate(request).tenant

        def read(engine: Engine, _now: float) -> CourseList:
            found = courses.list_all(engine.execute, tenant)
            return CourseList(tuple(read_course(engine, each) for each in found))

        return line_reply(await self._teachers.transact(read, Lane.REPORTS))

    @route("GET", COURSE, "getCourse", CourseTable, to=TEACHERS, errors=(400,), query={"export": FLAG})
    async def show(self, request: Request, course: str) -> Reply:
        """Show the grades of all its exercises."""
        teacher = self._teachers.authenticate(request)
        tabulate = partial(self._tabulate, teacher, with_export=wants_export(request))
        rendering = await self._teachers.on_course(teacher, course, tabulate, is_reading=True)
        return await self._context.offload(request, *rendering)

    @route("DELETE", COURSE, "deleteCourse", Course)
    async def delete(self, request: Request, course: str) -> Reply:
        """Delete it with its students' attempts."""
        teacher = self._teachers.authenticate(request)

        def plan(engine: Engine, _now: float) -> tuple[Course, Deletion]:
            record = self._teachers.find_course(engine, teacher, course)
            return read_course(engine, record), Deletion.of_course(record)

        described, deletion = await self._teachers.transact(plan, Lane.REPORTS)
        await self._teachers.delete(deletion)
        return line_reply(described)

    @route(
        "POST", f"{COURSE}/students", "enrolInCourse", CourseTable, Enrolments, to=TEACHERS, errors=(403, 409)
    )
    async def enrol(self, request: Request, course: str) -> Reply:
        """Give students links for the course.

        All students are listed with their links. A teacher's link adds and gets only new ones.
        """
        teacher, asked = await self._teachers.read(request, Enrolments)

        def enrol(engine: Engine, record: CourseRecord) -> Rendering:
            if record.platform:
                raise HttpProblem(
                    HTTPStatus.CONFLICT, "this course gets its students from a learning platform"
                )
            refuse_archived(record)
            members = courses.list_members(engine.execute, record)
            if teacher.link:
                refuse_known(asked, members, rosters.list_outside_ids(engine.execute, record))
            people, changed_ids = identify_students(
                asked, members, rosters.list_dropped(engine.execute, record)
            )
            if not courses.enrol(engine, record, people, changed_ids):
                text = f"a course and an exercise may have {STUDENTS_MAX} students, or {QUOTA_FULL}"
                raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text)
            record = attrs.evolve(record, id_column=asked.id_column or record.id_column)
            courses.update(engine.execute, record)
            return self._tabulate(teacher, engine, record, added={each.id for each in asked.students})

        return await self._context.offload(request, *await self._teachers.on_course(teacher, course, enrol))

    @route("DELETE", f"{COURSE}/students/<student>", "revokeInCourse", CourseTable)
    async def revoke(self, request: Request, course: str, student: str) -> Reply:
        """Invalidate a student's credentials in the course."""
        teacher = self._teachers.authenticate(request)
        number = parse_number(student)

        def revoke(engine: Engine, record: CourseRecord) -> Rendering:
            if (member := courses.find_member(engine.execute, record.id, number)) is None:
                raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such student")
            courses.revoke(engine.execute, record.id, member.external)
            return self._tabulate(teacher, engine, record)

        return await self._context.offload(request, *await self._teachers.on_course(teacher, course, revoke))

    @route("PATCH", COURSE, "changeCourse", Course, CourseChange, to=TEACHERS, errors=(403, 409))
    async def change(self, request: Request, course: str) -> Reply:
        """Archive or unarchive it."""
        teacher, asked = await self._teachers.read(request, CourseChange)
        local = self._context.jobs.now()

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

    @route("GET", OWN_COURSE, "getOwnCourse", CourseView, to=STUDENT_LINKS)
    async def show_own(self, request: Request) -> Reply:
        """Show the exercises of your course's link."""
        credential = self._students.authenticate_member(request)
        return line_reply(await self._students.read_course(credential))

    def _tabulate(
        self,
        teacher: Teacher,
        engine: Engine,
        course: CourseRecord,
        *,
        with_export: bool = False,
        added: Container[str] = (),
    ) -> Rendering:
        """`added` has the ids of the new students, whose credentials even a link gets."""
        execute = engine.execute
        sign = self._students.sign
        offered = read_course_exercises(execute, course)
        selections = [Selection(exercise.id, course.key) for exercise in offered]
        columns = standings.list_scores(execute, selections)
        members = courses.list_members(execute, course)
        described = read_course(engine, course)

        drafted = drafts.list_unsubmitted_ids(execute, selections)
        dropped = rosters.list_dropped(execute, course)
        adoptable = count_adoptable(execute, course)

        def complete(student: CourseStudent) -> CourseStudent:
            points, total = scale_scores(student.scores, offered)
            rows = [each.get(student.id) for each in columns]
            return replace(
                student,
                credential=UNSET if teacher.link and student.id not in added else student.credential,
                points=points,
                total=total,
                unsubmitted=tuple(student.id in each for each in drafted),
                in_doubt=tuple(at for at, row in enumerate(rows) if row and row.is_withheld) or UNSET,
                unmarked=tuple(at for at, row in enumerate(rows) if row and row.is_unmarked) or UNSET,
            )

        def render() -> Reply:
            rows = [*map(complete, _list_rows(course, members, columns, sign))]
            table = CourseTable(
                described,
                offered,
                students=tuple(each for each in rows if each.id not in dropped),
                dropped=tuple(each for each in rows if each.id in dropped),
                adoptable=adoptable,
            )
            return line_reply(replace(table, export=tabulate_term(table)) if with_export else table)

        return (described.students + len(dropped)) * (ROW_BYTES + _CELL_BYTES * len(offered)), render


def _list_rows(
    course: CourseRecord,
    members: list[MemberRecord],
    columns: list[dict[str, standings.ScoreRow]],
    sign: Sign,
) -> tuple[CourseStudent, ...]:
    def list_scores(external: str) -> tuple[Score | None, ...]:
        return tuple(each[external].score if external in each else None for each in columns)

    if course.platform:
        names = {external: row.name for each in columns for external, row in each.items()}
        admitted = {external for each in columns for external, row in each.items() if not row.revoked}
        return tuple(
            CourseStudent(0, each, name, each not in admitted, list_scores(each))
            for each, name in names.items()
        )
    return tuple(
        CourseStudent(
            number=each.id,
            id=each.external,
            name=each.name,
            revoked=each.revoked,
            scores=list_scores(each.external),
            credential=(
                sign(CourseCredential(course.id, each.id, each.generation)) if not each.revoked else UNSET
            ),
        )
        for each in members
    )
