"""The endpoints with which a teacher reads the students of an exercise, and adjusts single ones."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from datetime import UTC, datetime
from functools import partial
from http import HTTPStatus

import attrs
import msgspec

from twisted.web.server import Request

from cluster.api.exercises import STUDENTS_MAX, Attempt, Enrolments, Exercise, Student, StudentList
from cluster.api.gradebook import (
    AdjustmentsAsked,
    CommentList,
    Gradebook,
    GradebookRow,
    MarkedAttempt,
    MarksAsked,
    StudentDetails,
)
from cluster.gateway.problems import HttpProblem, Reply, line_reply
from cluster.gateway.routes.openapi_parts import FLAG
from cluster.gateway.routes.query_parameters import integer
from cluster.gateway.routes.route import route
from cluster.teaching.exercise_server.routes.declarations import IN_COURSE, TEACHERS
from cluster.teaching.exercise_server.routes.endpoints import ROW_BYTES, Rendering, TeacherEndpoints
from cluster.teaching.exercise_server.routes.teacher_routes import EXERCISE
from cluster.teaching.exercise_server.service.adjustments import adjust_student
from cluster.teaching.exercise_server.service.documents import (
    decode_attempt,
    describe_student,
    parse_number,
    read_doubts,
)
from cluster.teaching.exercise_server.service.enrolment import identify_students
from cluster.teaching.exercise_server.service.marks import list_comments, save_marks
from cluster.teaching.exercise_server.service.outcome_table import tabulate_outcomes
from cluster.teaching.exercise_server.service.preview import Grades, open_change
from cluster.teaching.exercise_server.service.rules import check_extension, list_warnings
from cluster.teaching.exercise_server.service.standings import (
    read_standing,
    read_standings,
    resolve_class_rules,
)
from cluster.teaching.exercise_server.service.teachers import (
    QUOTA_FULL,
    Scope,
    select_course,
)
from cluster.teaching.exercise_server.store import attempts, courses, drafts, exercises, lti, standings
from cluster.teaching.exercise_server.store.exercises import Selection
from cluster.teaching.exercise_server.store.scratch import Extent
from cluster.teaching.scoring.gradebook.grade_tables import tabulate_gradebook
from cluster.teaching.scoring.gradebook.grades import is_late

STUDENTS = f"{EXERCISE}/students"
STUDENT = f"{STUDENTS}/<student>"
GRADEBOOK = f"{EXERCISE}/gradebook"
COMMENTS = f"{EXERCISE}/comments"


def wants_export(request: Request) -> bool:
    """Whether the query asks for the rows of a CSV file too."""
    return bool(integer(request, b"export", 0, 1))


class GradebookRoutes(TeacherEndpoints):
    """The endpoints."""

    @route("POST", STUDENTS, "enrol", StudentList, Enrolments, errors=(409,))
    async def enrol(self, request: Request, exercise: str) -> Reply:
        """Give students personal links."""
        teacher, asked = await self._teachers.read(request, Enrolments)

        def enrol(scope: Scope) -> None:
            engine = scope.engine
            record = scope.exercise
            known = exercises.select_students(engine.execute, Selection(record.id, exercises.NO_COURSE))
            people, changed_ids = identify_students(asked, known)
            if not exercises.enrol(engine, record, people, changed_ids=changed_ids):
                text = f"an exercise may have {STUDENTS_MAX} students, or {QUOTA_FULL}"
                raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text)
            if asked.id_column:
                exercises.set_id_column(engine.execute, record.id, asked.id_column)

        await self._teachers.on_exercise(teacher, exercise, enrol)
        return await self._render(request, teacher, exercise, self._list)

    @route("GET", STUDENTS, "listStudents", StudentList, to=TEACHERS, query=IN_COURSE)
    async def list_students(self, request: Request, exercise: str) -> Reply:
        """List the students with their grades."""
        teacher = self._teachers.authenticate(request)
        return await self._render(request, teacher, exercise, self._list, select_course(request))

    @route("DELETE", STUDENT, "revokeStudent", StudentList)
    async def revoke(self, request: Request, exercise: str, student: str) -> Reply:
        """Invalidate a student's credentials.

        A member of a class list loses those for the whole course, whose link would give this one out again.
        """
        teacher = self._teachers.authenticate(request)
        number = parse_number(student)

        def revoke(scope: Scope) -> None:
            found = scope.find_student(number)
            if found.context and not found.platform:
                courses.revoke(scope.engine.execute, found.context, found.external)
            else:
                exercises.revoke(scope.engine.execute, number)

        await self._teachers.on_exercise(teacher, exercise, revoke)
        return await self._render(request, teacher, exercise, self._list)

    @route("GET", STUDENT, "getStudent", StudentDetails, to=TEACHERS)
    async def show_student(self, request: Request, exercise: str, student: str) -> Reply:
        """Show a student's attempts, and the changes of the grade."""
        teacher = self._teachers.authenticate(request)
        number = parse_number(student)
        return line_reply(
            await self._teachers.on_exercise(
                teacher, exercise, partial(self._detail, number), is_reading=True
            )
        )

    @route("PATCH", STUDENT, "adjustStudent", StudentDetails, AdjustmentsAsked, to=TEACHERS, errors=(409,))
    async def adjust(self, request: Request, exercise: str, student: str) -> Reply:
        """Set a student's deadline, attempts, manual points or comment."""
        teacher, asked = await self._teachers.read(request, AdjustmentsAsked)
        number = parse_number(student)

        def adjust(scope: Scope) -> StudentDetails:
            found = scope.find_student(number)
            selection = Selection(scope.exercise.id, students=(number,))
            extent = Extent(scope.exercise.tenant, [selection])
            with open_change(scope.engine, extent, is_dry_run=bool(asked.dry_run)) as engine:
                scope = attrs.evolve(scope, engine=engine)
                execute = engine.execute
                before = Grades.read(execute, scope.exercise, selection)
                adjust_student(scope, found, asked)
                changed = Grades.read(execute, scope.exercise, selection).list_changes(before)
                return msgspec.structs.replace(self._detail(number, scope), changed_grades=changed)

        return line_reply(
            await self._teachers.on_exercise(teacher, exercise, adjust, is_reading=bool(asked.dry_run))
        )

    @route("GET", f"{STUDENT}/attempts/<number>", "getAttempt", Attempt, to=TEACHERS)
    async def attempt(self, request: Request, exercise: str, student: str, number: str) -> Reply:
        """Show an attempt with its files and all details."""
        teacher = self._teachers.authenticate(request)
        owner = parse_number(student)
        wanted = parse_number(number)

        def read(scope: Scope) -> Rendering:
            execute = scope.engine.execute
            standing = read_standing(execute, scope.exercise, scope.find_student(owner))
            if (stored := attempts.read(execute, owner, wanted)) is None:
                raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such student or attempt")

            def render() -> Reply:
                attempt, results = decode_attempt(stored, late=is_late(stored.summary, standing.rules))
                result = results.select(reveal=True) if results else None
                marks = standing.find_marks(wanted) or msgspec.UNSET
                return line_reply(msgspec.structs.replace(attempt, result=result, marks=marks))

            return stored.size, render

        return await self._render(request, teacher, exercise, read)

    @route(
        "GET",
        GRADEBOOK,
        "getGradebook",
        Gradebook,
        to=TEACHERS,
        errors=(400,),
        query=IN_COURSE | {"export": FLAG},
    )
    async def show_gradebook(self, request: Request, exercise: str) -> Reply:
        """Show the students by the tests."""
        teacher = self._teachers.authenticate(request)
        with_export = wants_export(request)

        def read(scope: Scope) -> tuple[Exercise, int, Callable[[Exercise], Reply]]:
            count, students = self._read_students(scope)
            outcomes = standings.list_outcomes(scope.engine.execute, scope.listed)
            rules = resolve_class_rules(scope.exercise, scope.offering)

            def render(described: Exercise) -> Reply:
                columns, lines = tabulate_outcomes(outcomes)
                rows = tuple(GradebookRow(each, lines.get(each.number, "")) for each in students)
                graded = sum(
                    bool(row.student.unmarked or (row.student.grade and row.student.grade.attempt))
                    for row in rows
                )
                now = datetime.fromtimestamp(round(scope.now, 3), UTC)
                book = Gradebook(described, rules, columns, graded, rows, now)
                if with_export:
                    book = msgspec.structs.replace(book, export=tabulate_gradebook(book))
                return line_reply(book)

            size = ROW_BYTES * count + sum(map(len, outcomes.values()))
            return scope.describe(self._students.sign), size, render

        described, size, render = await self._teachers.on_exercise(
            teacher, exercise, read, select_course(request), is_reading=True
        )
        reviewed = await self._catalog.review(described)
        return await self._context.offload(request, size, partial(render, reviewed))

    def _list(self, scope: Scope) -> Rendering:
        count, students = self._read_students(scope)
        return ROW_BYTES * count, lambda: line_reply(StudentList(tuple(students)))

    def _read_students(self, scope: Scope) -> tuple[int, Iterable[Student]]:
        """Return the number of students, and an iterator that describes them without the store."""
        found = read_standings(scope.engine.execute, scope.exercise, scope.listed)
        unsubmitted = drafts.list_unsubmitted(scope.engine.execute, scope.selection)
        deliveries = lti.list_deliveries(scope.engine.execute, scope.selection)
        sign = scope.teacher.restrict(self._students.sign)
        doubts = read_doubts(scope.engine.execute, found)
        by_number = {each.student.id: each for each in found}
        return len(found), (
            describe_student(
                each, sign, deliveries.get(at), unsubmitted.get(at), doubts.get(at, {}), scope.now
            )
            for at, each in by_number.items()
        )

    @route(
        "PATCH",
        f"{STUDENT}/attempts/<number>/marks",
        "markAttempt",
        MarkedAttempt,
        MarksAsked,
        to=TEACHERS,
        errors=(409,),
    )
    async def mark(self, request: Request, exercise: str, student: str, number: str) -> Reply:
        """Give an attempt points and line comments."""
        teacher, asked = await self._teachers.read(request, MarksAsked)
        owner = parse_number(student)
        wanted = parse_number(number)

        def mark(scope: Scope) -> MarkedAttempt:
            marks = save_marks(scope, scope.find_student(owner), wanted, asked)
            found = self._detail(owner, scope).student
            is_other = found.marks is not msgspec.UNSET and found.counted != wanted
            warning = f"attempt {found.counted} counts, so the marks of attempt {wanted} give no points"
            return MarkedAttempt(marks, found, (warning,) if is_other else ())

        return line_reply(await self._teachers.on_exercise(teacher, exercise, mark))

    @route("GET", COMMENTS, "listComments", CommentList, to=TEACHERS, query=IN_COURSE)
    async def show_comments(self, request: Request, exercise: str) -> Reply:
        """List earlier line comments."""
        teacher = self._teachers.authenticate(request)
        course = select_course(request)
        return line_reply(
            await self._teachers.on_exercise(teacher, exercise, list_comments, course, is_reading=True)
        )

    def _detail(self, number: int, scope: Scope) -> StudentDetails:
        execute = scope.engine.execute
        exercise = scope.exercise
        standing = read_standing(execute, exercise, scope.find_student(number))
        selection = Selection(exercise.id, students=(number,))
        delivery = lti.list_deliveries(execute, selection).get(number)
        unsubmitted = drafts.list_unsubmitted(execute, selection).get(number)
        punctual = drafts.find_replaced_time(execute, number, standing.rules.deadline)
        doubts = read_doubts(execute, [standing]).get(number, {})
        sign = scope.teacher.restrict(self._students.sign)
        return StudentDetails(
            describe_student(standing, sign, delivery, unsubmitted, doubts, scope.now),
            standing.rules,
            tuple(standing.attempts),
            standings.list_changes(execute, number),
            (
                *list_warnings(
                    exercise.rules, standing.class_rules, standing.rules, standing.attempts, scope.now
                ),
                *check_extension(standing.rules, standing.student.adjustments),
            ),
            standing.version.points_max,
            punctual_draft=punctual or msgspec.UNSET,
            manual=standing.version.manual or msgspec.UNSET,
        )
