"""Authenticates teachers, by a tenant's token or by a link, and limits a link to its exercise and course."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial
from http import HTTPStatus
from typing import Generic, TypeVar

import attrs

from twisted.internet.defer import Deferred
from twisted.web.server import Request

from cluster.api.exercises import ID_DIGITS, Exercise
from cluster.api.schemas import Asked
from cluster.errors import Unavailable
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.auth.tokens import Caller, Header, bearer, show_tenant
from cluster.gateway.jobs.jobs import shielded, unavailable
from cluster.gateway.parsing.run_request import decode_json, json_of
from cluster.gateway.problems import HttpProblem, problem_reply
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.query_parameters import argument
from cluster.gateway.server.requests import body_of, caller_of, sender_of
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.store import JobStore
from cluster.teaching.exercise_server.service.credentials import (
    TEACHER_PREFIX,
    Sign,
    TeacherCredential,
    read_bearer,
)
from cluster.teaching.exercise_server.service.documents import describe_exercise, read_totals
from cluster.teaching.exercise_server.service.recorder import Reason, record_grades, record_stale
from cluster.teaching.exercise_server.service.standings import Cohort, read_cohorts, resolve_version
from cluster.teaching.exercise_server.service.students import Students
from cluster.teaching.exercise_server.store import courses, exercises, invitations, standings
from cluster.teaching.exercise_server.store.courses import CourseRecord, Offering
from cluster.teaching.exercise_server.store.deletions import Deletion
from cluster.teaching.exercise_server.store.exercises import (
    ExerciseRecord,
    Selection,
    StudentRecord,
    VersionRecord,
)

T = TypeVar("T")
AskedT = TypeVar("AskedT", bound=Asked)

LINK_RATE = 20.0
LINK_BURST = 200.0
"""Requests a second, and at once, with the links for one exercise or course."""
LINK_BYTES_MAX = 64 * 1024
"""Bytes of a request with a link."""

QUOTA_FULL = (
    "your quota for exercises is full: delete old ones, or raise the setting `gateway.exercises_bytes`"
)

_ID = re.compile(rf"[0-9a-f]{{{ID_DIGITS}}}")
_INVALID = "this link is not valid, or not any more: get a new one with `javacluster exercises open`"
_ONLY_GRADES = "an assistant's link can't change the course's students or exercises, or archive it"
_EXPIRED = (
    "this link has expired: open the activity again in your course, or run `javacluster exercises open`"
)


@attrs.frozen
class Teacher:
    """The owner of a token, or of a link. The store knows the tenant of a link."""

    tenant: str = ""
    link: TeacherCredential | None = None

    @property
    def name(self) -> str:
        """The name that a link carries; empty if there is none."""
        return self.link.name if self.link else ""

    def name_author(self, stated: str) -> str:
        """Return the author of a change. A signed name replaces the one that the request states."""
        return (
            self.name or stated or ("an assistant" if self.link and self.link.is_assistant else "the teacher")
        )

    def restrict(self, sign: Sign) -> Sign | None:
        """Return `sign` only for a token: a student's credential would outlast a link."""
        return None if self.link else sign


@attrs.frozen
class Scope:
    """An exercise that a teacher may manage, within one transaction.

    Attributes:
        offering: the course to which the request is limited.
        now: Unix time by the store's clock.
    """

    engine: Engine
    teacher: Teacher
    exercise: ExerciseRecord
    offering: Offering | None
    now: float

    @property
    def selection(self) -> Selection:
        return Selection(self.exercise.id, self.offering.course.key if self.offering else None)

    @property
    def listed(self) -> Selection:
        """The students whom tables and exports show."""
        return attrs.evolve(self.selection, without_dropped=True)

    @property
    def version(self) -> VersionRecord:
        """That of the scope's course, or else the newest."""
        return resolve_version(self.exercise, self.offering) if self.offering else self.exercise.newest

    def list_changeable_cohorts(self) -> list[Cohort]:
        """Return the cohorts of the scope, without those of archived courses."""
        if self.offering:
            cohorts = [Cohort.resolve(self.exercise, self.offering)]
        else:
            cohorts = list(read_cohorts(self.engine.execute, self.exercise).values())
        return [each for each in cohorts if not each.is_archived]

    def find_student(self, number: int) -> StudentRecord:
        """Return a student.

        Raises:
            HttpProblem: 404, there is none within the scope.
        """
        selection = attrs.evolve(self.selection, students=(number,))
        for student in exercises.select_students(self.engine.execute, selection):
            return student
        raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such student")

    def describe(self, sign: Sign) -> Exercise:
        """Return the exercise, with the numbers of the scope."""
        totals = read_totals(self.engine.execute, self.exercise, self.offering)
        public_url = self.engine.settings.public_url
        return describe_exercise(self.exercise, totals, self.teacher.restrict(sign), public_url)

    def record_grades(self, reason: Reason, student: StudentRecord | None = None) -> None:
        """Record the grades of the scope, or of one student, after a change."""
        selection = attrs.evolve(self.selection, students=(student.id,) if student else ())
        record_grades(self.engine.execute, self.exercise, selection, reason, self.now)


@attrs.frozen
class _Prepared(Generic[T]):
    """Work that a teacher may do, and the students whose grades it needs."""

    selections: list[Selection]
    work: Callable[[], T]


def refuse_archived(course: CourseRecord | None) -> None:
    """Refuse a change to an archived course.

    Raises:
        HttpProblem: 409.
    """
    if course and course.is_archived:
        text = (
            f"the course {course.name} is archived: to change it, run `javacluster courses unarchive` first"
        )
        raise HttpProblem(HTTPStatus.CONFLICT, text)


def select_course(request: Request) -> str:
    """Return the id of the course that the query names; empty for all courses."""
    return argument(request, b"course") or ""


def _presents_link(header: Header) -> bool:
    return read_bearer(bearer(header)).startswith(TEACHER_PREFIX)


class Teachers:
    """Checks a token or a link's signature at once, and the ownership in the store."""

    def __init__(self, context: RouteContext, students: Students) -> None:
        self._context = context
        self._access = context.access
        self._students = students

    def guard(self, path: str) -> GuardedRoute:
        """Return the check of a path's token or link, before its body is read."""

        def authenticate(_access: Access, header: Header, _address: str) -> Caller | None:
            if not self._students.key:  # the endpoint checks it after `load_key`
                return None
            return self._admit(header, is_counted=False)[1]

        return GuardedRoute(
            path=path,
            authorization=bearer,
            refusal=partial(problem_reply, plain=False),
            authenticate=authenticate,
            bytes_max=LINK_BYTES_MAX,
            is_own_client=_presents_link,
        )

    def authenticate(self, request: Request) -> Teacher:
        """Return the sender of a request without a body. Links reach only routes to `TEACHERS`."""
        if _presents_link(request.getHeader):
            is_counted = getattr(request, "caller", None) is not None
            teacher, request.caller = self._admit(request.getHeader, is_counted=is_counted)  # type: ignore[attr-defined]  # `BoundedRequest` has it
            return teacher
        caller = caller_of(request, self._access)
        self._access.read(caller)
        return self._require_tenant(request, caller)

    async def read(self, request: Request, schema: type[AskedT]) -> tuple[Teacher, AskedT]:
        """Return the sender of a request, and its body."""
        if _presents_link(request.getHeader):
            teacher = self.authenticate(request)
        else:
            teacher = self._require_tenant(request, sender_of(request, self._access))
        body = body_of(request)
        kind = (request.getHeader("Content-Type"), request.getHeader("Content-Encoding"))
        asked = await self._context.offload(
            request, len(body), lambda: decode_json(json_of(body, *kind), schema)
        )
        return teacher, asked

    async def transact(self, work: Callable[[Engine, float], T], lane: Lane = Lane.EXERCISES) -> T:
        """Do work in a transaction. An `HttpProblem` rolls nothing back, so it must precede the writes."""
        local = self._context.jobs.now()

        def catch(store: JobStore) -> T | HttpProblem:
            if lane is Lane.EXERCISES:  # a repeated change may find nothing left to write
                store.engine.require_replication()
            try:
                return work(store.engine, store.engine.now(local))
            except HttpProblem as problem:
                return problem

        result = await shielded(self._context.jobs.store.do_in(lane, catch).addErrback(unavailable))
        if isinstance(result, HttpProblem):
            raise result
        return result

    async def delete(self, deletion: Deletion) -> None:
        """Take all steps, each in its own transaction, also if the client leaves meanwhile."""

        async def take_steps() -> None:
            try:
                while not await self.transact(lambda engine, _now: deletion.take_step(engine)):
                    pass
            except Unavailable as error:
                text = f"{error}. A part may be deleted already: repeat the request to delete the rest"
                raise Unavailable(text, error.retry_after_s) from error

        await shielded(Deferred.fromCoroutine(take_steps()))

    async def on_name(
        self,
        teacher: Teacher,
        name: str,
        work: Callable[[Engine, ExerciseRecord | None, float], T],
        *,
        is_reading: bool,
    ) -> T:
        """Do work on the exercise of this name, which need not exist; see `on_exercise`."""

        def prepare(engine: Engine, now: float) -> _Prepared[T]:
            record = exercises.find_named(engine.execute, teacher.tenant, name)
            return _Prepared([Selection(record.id)] if record else [], partial(work, engine, record, now))

        return await self._run_with_current_grades(prepare, is_reading=is_reading)

    async def on_exercise(
        self,
        teacher: Teacher,
        exercise: str,
        work: Callable[[Scope], T],
        course: str = "",
        *,
        is_reading: bool = False,
    ) -> T:
        """Do work on an exercise whose recorded grades are up to date, or on one of its courses.

        Work that `is_reading` gets a snapshot, and delays no student.

        Raises:
            HttpProblem: 404, the teacher has no such exercise or course; or that of `work`.
        """

        def prepare(engine: Engine, now: float) -> _Prepared[T]:
            scope = self.find_scope(engine, teacher, exercise, course, now)
            return _Prepared([scope.selection], partial(work, scope))

        return await self._run_with_current_grades(prepare, is_reading=is_reading)

    async def on_course(
        self,
        teacher: Teacher,
        course: str,
        work: Callable[[Engine, CourseRecord], T],
        *,
        is_reading: bool = False,
        is_preview: bool = False,
    ) -> T:
        """Do work on a whole course whose recorded grades are up to date; see `on_exercise`.

        Work that `is_preview` gets a snapshot too, but needs the right to make the change.

        Raises:
            HttpProblem: 403, an assistant's link does more than reading.
        """

        def prepare(engine: Engine, _now: float) -> _Prepared[T]:
            if teacher.link and teacher.link.exercise:
                raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such course")
            record = self.find_course(engine, teacher, course)
            if teacher.link and teacher.link.is_assistant and not is_reading:
                raise HttpProblem(HTTPStatus.FORBIDDEN, _ONLY_GRADES)
            return _Prepared(courses.list_selections(engine.execute, record), partial(work, engine, record))

        return await self._run_with_current_grades(prepare, is_reading=is_reading or is_preview)

    def find_exercise(self, engine: Engine, teacher: Teacher, exercise: str) -> ExerciseRecord:
        """Return an exercise of the teacher's tenant. The caller must check a link's course.

        Raises:
            HttpProblem: 404.
        """
        link = teacher.link
        record = exercises.find(engine.execute, exercise) if _ID.fullmatch(exercise) else None
        if (
            not record
            or not self._owns(engine, teacher, record.tenant)
            or (link and link.exercise not in {"", exercise})
        ):
            raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such exercise")
        return record

    def find_course(self, engine: Engine, teacher: Teacher, course: str) -> CourseRecord:
        """Return a course of the teacher's tenant. The caller must check a link's exercise.

        Raises:
            HttpProblem: 404.
        """
        link = teacher.link
        record = courses.find(engine.execute, course) if _ID.fullmatch(course) else None
        if (
            not record
            or not self._owns(engine, teacher, record.tenant)
            or (link and link.course not in {"", course})
        ):
            raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such course")
        return record

    def refuse_link(self) -> HttpProblem:
        """Return the response to a link that opens nothing."""
        return self._access.refusal(_INVALID, ', error="invalid_token"')

    def find_scope(self, engine: Engine, teacher: Teacher, exercise: str, course: str, now: float) -> Scope:
        """Return an exercise, limited to this course or to that of the teacher's link; see `on_exercise`."""
        record = self.find_exercise(engine, teacher, exercise)
        offering = None
        if course := course or (teacher.link.course if teacher.link else ""):
            offering = courses.find_offering(
                engine.execute, self.find_course(engine, teacher, course), exercise
            )
            if offering is None:
                raise HttpProblem(HTTPStatus.NOT_FOUND, "the course has no such exercise")
        return Scope(engine, teacher, record, offering, now)

    def _owns(self, engine: Engine, teacher: Teacher, tenant: str) -> bool:
        """A link names its exercise or course, and lasts only while their tenant has a token.

        Raises:
            HttpProblem: 401, the link is a revoked invitation.
        """
        invitation = teacher.link and teacher.link.invitation
        if invitation and not invitations.exists(engine.execute, invitation):
            raise self.refuse_link()
        return self._access.has_tenant(tenant) if teacher.link else tenant == teacher.tenant

    async def _run_with_current_grades(
        self, prepare: Callable[[Engine, float], _Prepared[T]], *, is_reading: bool
    ) -> T:
        """Record stale grades first, in short transactions between which students' work goes on."""

        def attempt(engine: Engine, now: float) -> tuple[T] | Selection:
            prepared = prepare(engine, now)
            return standings.find_with_stale(engine.execute, prepared.selections) or (prepared.work(),)

        def record(selection: Selection, engine: Engine, now: float) -> None:
            record_stale(engine.execute, selection, now)

        lane = Lane.REPORTS if is_reading else Lane.EXERCISES
        while isinstance(found := await self.transact(attempt, lane), Selection):
            await self.transact(partial(record, found))
        (result,) = found
        return result

    def _admit(self, header: Header, *, is_counted: bool) -> tuple[Teacher, Caller]:
        link = TeacherCredential.verify(read_bearer(bearer(header)), self._students.require_key())
        if link is None:
            raise self.refuse_link()
        if link.expires < self._context.jobs.now():
            raise self._access.refusal(_EXPIRED, ', error="invalid_token"')
        holder = f"@teacher/{link.exercise}/{link.course}"
        caller = Caller(checked=self._access.generation, address=holder, is_student=True)
        if not is_counted:
            self._access.spend_own(caller, "requests", LINK_RATE, LINK_BURST)
        return Teacher(link=link), caller

    def _require_tenant(self, request: Request, caller: Caller) -> Teacher:
        """Without a link, a route to `TEACHERS` needs a token. The owner's exercises have no tenant."""
        self._access.require(bearer(request.getHeader))
        return Teacher(show_tenant(caller.name or ""))
