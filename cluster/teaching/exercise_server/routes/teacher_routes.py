"""The endpoints below `/v1/exercises` with which a tenant publishes exercises and sets their rules."""

from __future__ import annotations

import operator
import secrets
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from http import HTTPStatus

import attrs
import msgspec
from msgspec import UNSET

from twisted.web.server import Request

from cluster.api.exercises import (
    CONTENT_REQUESTS,
    EXERCISES,
    ID_DIGITS,
    STUDENTS_MAX,
    Exercise,
    ExerciseList,
    Publication,
    Rules,
    RulesChange,
)
from cluster.api.gradebook import CourseRulesAsked, Task
from cluster.errors import ConfigError, Unavailable
from cluster.gateway.auth.tokens import qualify_tenant
from cluster.gateway.jobs.jobs import shielded, unavailable
from cluster.gateway.problems import HttpProblem, Reply, invalid, line_reply
from cluster.gateway.routes.openapi_parts import STRING
from cluster.gateway.routes.query_parameters import argument
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Engine, Execute
from cluster.gateway.store.lanes import Lane, read_mostly
from cluster.gateway.store.store import JobStore
from cluster.limits import MIB
from cluster.teaching.exercise_server.routes.declarations import IN_COURSE, TEACHERS, describe_publication
from cluster.teaching.exercise_server.routes.endpoints import TeacherEndpoints
from cluster.teaching.exercise_server.service.adjustments import mark_extensions
from cluster.teaching.exercise_server.service.catalog import LoadedVersion, load_version
from cluster.teaching.exercise_server.service.documents import Totals, describe_exercise, read_totals
from cluster.teaching.exercise_server.service.preview import Snapshot, add_preview, open_change
from cluster.teaching.exercise_server.service.publication import NewVersion, find_extent, store_publication
from cluster.teaching.exercise_server.service.recorder import RULES_CHANGED
from cluster.teaching.exercise_server.service.rules import (
    begin_own_rules,
    change_own_rules,
    change_rules,
    list_overrides,
)
from cluster.teaching.exercise_server.service.standings import resolve_version
from cluster.teaching.exercise_server.service.teachers import (
    QUOTA_FULL,
    Scope,
    Teacher,
    refuse_archived,
    select_course,
)
from cluster.teaching.exercise_server.store import courses, exercises
from cluster.teaching.exercise_server.store.deletions import Deletion
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection
from cluster.teaching.exercise_server.store.quota import list_quota_warnings
from cluster.teaching.exercise_server.store.scratch import Extent
from cluster.teaching.scoring.published.version import describe_task

EXERCISE = f"{EXERCISES}/<exercise>"

_PUBLISHED = describe_publication(Exercise)


class Publisher(TeacherEndpoints):
    """The base of the endpoints that store a version."""

    async def store_version(
        self,
        request: Request,
        teacher: Teacher,
        asked: Publication,
        check_earlier: Callable[[ExerciseRecord | None], None] = lambda _earlier: None,
    ) -> Exercise:
        """Perform a publication. `check_earlier` may refuse it in the transaction that would store it."""
        content = await self._join_content(teacher.tenant, asked) if asked.uploads else asked.content
        load = partial(load_version, content, self._context.limits_max.cpu_s)
        try:
            loaded = await self._context.offload(request, MIB, load)
        except ConfigError as error:
            raise invalid("$.content", str(error)) from error
        new_id = secrets.token_hex(ID_DIGITS // 2)
        title = describe_task(loaded.version).title
        first = ExerciseRecord(
            new_id,
            teacher.tenant,
            asked.name,
            title,
            1,
            loaded.points_max,
            loaded.is_protected,
            Rules(),
            manual=loaded.manual,
            seal=loaded.seal,
            is_weighted=bool(loaded.manual and loaded.version.rubric.assignment.settings.out_of),
        )

        new = NewVersion(first, content, await self._find_same_tests(request, first, loaded))

        def store(source: Engine, earlier: ExerciseRecord | None, now: float) -> Exercise:
            check_earlier(earlier)
            extent = find_extent(source.execute, earlier or first, asked)
            with open_change(source, extent, is_dry_run=bool(asked.dry_run)) as engine:
                before = _begin_change(engine.execute, earlier) if earlier else None
                record, course = store_publication(engine, earlier, new, asked, now)
                scope = Scope(engine, teacher, record, None, now)
                rules = list_overrides(asked.rules)
                exercise = add_preview(
                    scope.describe(self._students.sign), before, scope, course.id if course else "", rules
                )
                warnings = (*exercise.warnings, *list_quota_warnings(engine, teacher.tenant))
                return msgspec.structs.replace(exercise, warnings=warnings)

        published = await self._teachers.on_name(teacher, asked.name, store, is_reading=bool(asked.dry_run))
        if not asked.dry_run:
            self._catalog.put(published.id, published.version, loaded)
        return published

    async def _find_same_tests(
        self, request: Request, first: ExerciseRecord, loaded: LoadedVersion
    ) -> set[int]:
        """Return the versions in use that differ from a new one at most in their statements."""

        def read(engine: Engine, _now: float) -> set[tuple[str, int]]:
            record = exercises.find_named(engine.execute, first.tenant, first.name)
            totals = read_totals(engine.execute, record).cohorts if record else ()
            return {
                (cohort.selection.exercise, cohort.version.number)
                for cohort, counts in totals
                if counts.attempts
                and not cohort.is_archived
                and cohort.version.points_max == loaded.points_max
            }

        found = set()
        for exercise, number in await self._teachers.transact(read, Lane.REPORTS):
            with suppress(ConfigError, Unavailable):  # an unreadable version counts as different
                stored = await self._catalog.get(exercise, number)
                compare = partial(operator.eq, stored.version.rubric, loaded.version.rubric)
                if await self._context.offload(request, loaded.weight, compare):
                    found.add(number)
        return found

    async def _join_content(self, tenant: str, asked: Publication) -> bytes:
        """Return the content with its uploaded parts."""
        jobs = self._context.jobs
        hashes = [each.lower() for each in asked.uploads]
        size_max = CONTENT_REQUESTS * self._context.settings.request_bytes
        now = jobs.now()

        def join(store: JobStore) -> bytes | HttpProblem:
            sizes = store.file_sizes(qualify_tenant(tenant), hashes, now)
            size = len(asked.content) + sum(sizes.get(each, 0) for each in hashes)
            if size > size_max:
                return HttpProblem(
                    HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
                    f"the exercise has {size} bytes, and at most {size_max} are allowed: "
                    "leave out data files or jars, or raise the setting `gateway.request_bytes`",
                )
            parts = store.read_files(hashes) if sizes.keys() >= {*hashes} else [None]
            if None in parts:
                return invalid("$.uploads", "a file was not uploaded, or has expired: upload it again")
            return b"".join([asked.content, *filter(None, parts)])

        content = await shielded(read_mostly(jobs.store, join).addErrback(unavailable))
        if isinstance(content, HttpProblem):
            raise content
        return content


class TeacherRoutes(Publisher):
    """The endpoints. No endpoint returns the content of an exercise."""

    @route("POST", EXERCISES, "publish", _PUBLISHED, Publication, errors=(409,))
    async def publish(self, request: Request) -> Reply:
        """Publish an exercise, or a new version."""
        teacher, asked = await self._teachers.read(request, Publication)
        published = await self.store_version(request, teacher, asked)
        is_new = published.version == 1 and not asked.dry_run
        return line_reply(published, HTTPStatus.CREATED if is_new else HTTPStatus.OK)

    @route("GET", EXERCISES, "listExercises", ExerciseList, query={"name": STRING})
    async def list_exercises(self, request: Request) -> Reply:
        """List your exercises."""
        tenant = self._teachers.authenticate(request).tenant
        name = argument(request, b"name")

        def read(engine: Engine, _now: float) -> list[tuple[ExerciseRecord, Totals]]:
            found = (each for each in exercises.list_all(engine.execute, tenant) if name in {None, each.name})
            return [(each, read_totals(engine.execute, each)) for each in found]

        found = await self._teachers.transact(read, Lane.REPORTS)
        public_url = self._context.settings.public_url
        described = (describe_exercise(*each, self._students.sign, public_url) for each in found)
        return line_reply(ExerciseList(tuple([await self._catalog.review(each) for each in described])))

    @route("GET", EXERCISE, "getExercise", Exercise, to=TEACHERS)
    async def show(self, request: Request, exercise: str) -> Reply:
        """Show an exercise."""
        teacher = self._teachers.authenticate(request)
        described = await self._teachers.on_exercise(
            teacher, exercise, lambda scope: scope.describe(self._students.sign), is_reading=True
        )
        return line_reply(await self._catalog.review(described))

    @route("GET", f"{EXERCISE}/task", "getTask", Task, query=IN_COURSE)
    async def show_task(self, request: Request, exercise: str) -> Reply:
        """Show the title and the students' files.

        They are those of a course's version, or of that for no course.
        """
        teacher = self._teachers.authenticate(request)
        version = await self._teachers.on_exercise(
            teacher,
            exercise,
            lambda scope: resolve_version(scope.exercise, scope.offering).number,
            select_course(request),
            is_reading=True,
        )
        try:
            loaded = await self._catalog.get(exercise, version)
        except ConfigError as error:
            raise HttpProblem(
                HTTPStatus.CONFLICT, f"this gateway can't read the exercise: {error}"
            ) from error
        return line_reply(describe_task(loaded.version))

    @route("PATCH", EXERCISE, "changeExercise", Exercise, RulesChange, to=TEACHERS, errors=(403,))
    async def change(self, request: Request, exercise: str) -> Reply:
        """Change its rules, or close it."""
        teacher, asked = await self._teachers.read(request, RulesChange)

        def change(scope: Scope) -> Exercise:
            if scope.offering:
                raise HttpProblem(HTTPStatus.FORBIDDEN, "this link can change only the rules of its course")
            changed = attrs.evolve(scope.exercise, rules=change_rules(scope.exercise.rules, asked))
            extent = Extent(changed.tenant, [scope.selection])
            with open_change(scope.engine, extent, is_dry_run=bool(asked.dry_run)) as engine:
                before = _begin_change(engine.execute, scope.exercise)
                exercises.set_rules(engine, changed.id, changed.rules)
                scope = attrs.evolve(scope, engine=engine, exercise=changed)
                scope.record_grades(RULES_CHANGED.attribute(teacher.name))
                return add_preview(
                    scope.describe(self._students.sign), before, scope, "", list_overrides(asked)
                )

        return line_reply(
            await self._teachers.on_exercise(teacher, exercise, change, is_reading=bool(asked.dry_run))
        )

    @route(
        "PATCH",
        f"{EXERCISE}/courses/<course>",
        "changeCourseRules",
        Exercise,
        CourseRulesAsked,
        to=TEACHERS,
        errors=(409,),
    )
    async def change_in_course(self, request: Request, exercise: str, course: str) -> Reply:
        """Change its rules in one course.

        A token also adds the exercise to a class list's course.
        """
        teacher, asked = await self._teachers.read(request, CourseRulesAsked)
        if asked.practice is not UNSET:
            raise invalid("$.practice", "the practice link belongs to no course: change the exercise")

        def change(scope: Scope) -> Exercise:
            engine = scope.engine
            record = self._teachers.find_course(engine, teacher, course)
            offering = courses.find_offering(engine.execute, record, exercise)
            if offering is None and (teacher.link or record.platform):
                raise HttpProblem(HTTPStatus.NOT_FOUND, "the course has no such exercise")
            refuse_archived(record)
            own_rules = offering.own_rules if offering else begin_own_rules(scope.exercise.rules, scope.now)
            own_rules = change_own_rules(scope.exercise.rules, own_rules, asked, asked.inherit)
            if offering is None and not courses.can_offer(engine, record, exercise):
                text = f"an exercise may have {STUDENTS_MAX} students, or {QUOTA_FULL}"
                raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text)
            extent = Extent(record.tenant, [Selection(exercise)], members_of=record.id)
            with open_change(scope.engine, extent, is_dry_run=bool(asked.dry_run)) as engine:
                scope = attrs.evolve(scope, engine=engine)
                before = _begin_change(engine.execute, scope.exercise)
                offering = offering or courses.offer(engine.execute, record, exercise)
                changed = attrs.evolve(offering, own_rules=own_rules)
                courses.set_own_rules(engine.execute, changed)
                attrs.evolve(scope, offering=changed).record_grades(RULES_CHANGED.attribute(teacher.name))
                described = attrs.evolve(scope, offering=scope.offering and changed).describe(
                    self._students.sign
                )
                return add_preview(described, before, scope, course, {*list_overrides(asked), *asked.inherit})

        return line_reply(
            await self._teachers.on_exercise(teacher, exercise, change, is_reading=bool(asked.dry_run))
        )

    @route("DELETE", EXERCISE, "deleteExercise", Exercise, errors=(409,))
    async def delete(self, request: Request, exercise: str) -> Reply:
        """Delete it with all its submissions.

        An exercise of an archived course is refused.
        """
        teacher = self._teachers.authenticate(request)

        def select(execute: Execute) -> list[Selection]:
            for offering in courses.list_of_exercise(execute, exercise):
                refuse_archived(offering.course)
            return [Selection(exercise)]

        def describe(engine: Engine, now: float) -> Exercise:
            return self._teachers.find_scope(engine, teacher, exercise, "", now).describe(self._students.sign)

        described = await self._teachers.transact(describe, Lane.REPORTS)
        await self._teachers.delete(
            Deletion(teacher.tenant, select, partial(exercises.delete, exercise=exercise))
        )
        self._catalog.forget(exercise)
        return line_reply(described)


def _begin_change(execute: Execute, record: ExerciseRecord) -> Snapshot:
    before = Snapshot.read(execute, record)
    mark_extensions(execute, before.grades)
    return before
