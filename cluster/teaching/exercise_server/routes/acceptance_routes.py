"""The endpoints with which a teacher reads a student's draft, and accepts it as an attempt."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from http import HTTPStatus

import attrs

from twisted.web.server import Request

from cluster.api.drafts import DraftAcceptance, ReviewedDraft
from cluster.api.exercises import ATTEMPTS_MAX, AttemptSummary, SubmittedFiles
from cluster.api.schema_errors import quoted
from cluster.api.times import format_time
from cluster.gateway.problems import HttpProblem, Reply, line_reply
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Execute
from cluster.teaching.exercise_server.routes.declarations import TEACHERS
from cluster.teaching.exercise_server.routes.endpoints import Rendering, TeacherEndpoints
from cluster.teaching.exercise_server.routes.gradebook_routes import STUDENT
from cluster.teaching.exercise_server.service import unsubmitted
from cluster.teaching.exercise_server.service.documents import parse_number
from cluster.teaching.exercise_server.service.rules import count_left
from cluster.teaching.exercise_server.service.standings import Standing, read_standing
from cluster.teaching.exercise_server.service.teachers import QUOTA_FULL, Scope, refuse_archived
from cluster.teaching.exercise_server.store import attempts, drafts, exercises
from cluster.teaching.exercise_server.store.drafts import DraftRecord
from cluster.teaching.exercise_server.store.quota import has_room
from cluster.teaching.scoring.published.grader import is_submittable

STUDENT_DRAFT = f"{STUDENT}/draft"
PUNCTUAL_DRAFT = f"{STUDENT_DRAFT}/punctual"

_Finder = Callable[[Scope, int], tuple[Standing, DraftRecord]]


class AcceptanceRoutes(TeacherEndpoints):
    """The endpoints."""

    @route("GET", STUDENT_DRAFT, "getDraft", ReviewedDraft, to=TEACHERS)
    async def show(self, request: Request, exercise: str, student: str) -> Reply:
        """Show a student's draft."""
        return await self._show(_find_latest, request, exercise, student)

    @route("POST", STUDENT_DRAFT, "acceptDraft", AttemptSummary, DraftAcceptance, to=TEACHERS, errors=(409,))
    async def accept(self, request: Request, exercise: str, student: str) -> Reply:
        """Grade a student's draft as an attempt."""
        return await self._accept_draft(_find_latest, request, exercise, student)

    @route("GET", PUNCTUAL_DRAFT, "getPunctualDraft", ReviewedDraft, to=TEACHERS)
    async def show_punctual(self, request: Request, exercise: str, student: str) -> Reply:
        """Show the last draft from before the student's deadline."""
        return await self._show(_find_punctual, request, exercise, student)

    @route(
        "POST",
        PUNCTUAL_DRAFT,
        "acceptPunctualDraft",
        AttemptSummary,
        DraftAcceptance,
        to=TEACHERS,
        errors=(409,),
    )
    async def accept_punctual(self, request: Request, exercise: str, student: str) -> Reply:
        """Grade the last draft from before the student's deadline."""
        return await self._accept_draft(_find_punctual, request, exercise, student)

    async def _show(self, find: _Finder, request: Request, exercise: str, student: str) -> Reply:
        """Return a student's draft, with the warnings about accepting it."""
        teacher = self._teachers.authenticate(request)
        number = parse_number(student)

        def read(scope: Scope) -> Rendering:
            standing, draft = find(scope, number)
            files = unsubmitted.read_files(draft)
            warnings = tuple(_list_warnings(scope.engine.execute, standing, draft, files))
            reviewed = ReviewedDraft(draft.revision, draft.time, files, warnings)
            return len(draft.data), lambda: line_reply(reviewed)

        return await self._render(request, teacher, exercise, read)

    async def _accept_draft(self, find: _Finder, request: Request, exercise: str, student: str) -> Reply:
        """Store a student's draft as an attempt with the draft's time, whatever the rules allow now."""
        teacher, asked = await self._teachers.read(request, DraftAcceptance)
        number = parse_number(student)
        attempt = await self._teachers.on_exercise(
            teacher, exercise, lambda scope: _accept(scope, find, number, asked.revision)
        )
        self._queue.wake()
        return line_reply(attempt)


def _find_latest(scope: Scope, number: int) -> tuple[Standing, DraftRecord]:
    execute = scope.engine.execute
    standing = read_standing(execute, scope.exercise, scope.find_student(number))
    if (draft := drafts.read(execute, number)) is None:
        raise HttpProblem(HTTPStatus.NOT_FOUND, "this student has no draft")
    return standing, draft


def _find_punctual(scope: Scope, number: int) -> tuple[Standing, DraftRecord]:
    execute = scope.engine.execute
    standing = read_standing(execute, scope.exercise, scope.find_student(number))
    if (draft := drafts.read_punctual(execute, number, standing.rules.deadline)) is None:
        raise HttpProblem(HTTPStatus.NOT_FOUND, "this student has no draft from before the deadline")
    return standing, draft


def _list_warnings(
    execute: Execute, standing: Standing, draft: DraftRecord, files: dict[str, str]
) -> Iterator[str]:
    rules = standing.rules
    last = standing.attempts[-1] if standing.attempts else None
    if rules.deadline and rules.deadline < draft.time:
        effect = f"loses {rules.late_penalty:g}% of its points" if rules.late_penalty else "has no penalty"
        yield f"The draft is late work, and {effect}: the deadline was {format_time(rules.deadline)}"
        if punctual := drafts.find_replaced_time(execute, standing.student.id, rules.deadline):
            yield f"You can accept the punctual draft of {format_time(punctual)} instead"
    submitted = attempts.read_last_files(execute, [standing.student.id])
    if last and unsubmitted.is_attempt(files, submitted.get(standing.student.id)):
        yield f"The draft has the code of attempt {last.number}"
    elif last and draft.time < last.created:
        yield f"The draft is older than attempt {last.number}"
    if count_left(rules, standing.attempts) == 0:
        yield "This student has no attempts left, so the draft would be an extra one"
    if standing.student.adjustments.points is not None:
        yield "The manual points stay the grade until you remove them"
    elif rules.counts == "last" and standing.provisional:
        yield "The last attempt counts, so the draft replaces the grade even with fewer points"


def _accept(scope: Scope, find: _Finder, number: int, revision: str) -> AttemptSummary:
    engine = scope.engine
    standing, draft = find(scope, number)
    refuse_archived(standing.course)
    if draft.revision != revision:
        raise HttpProblem(
            HTTPStatus.CONFLICT, "the student has changed the draft meanwhile: look at it again"
        )
    key = f"{attempts.ACCEPTED_PREFIX}{draft.saved!r}"
    if earlier := attempts.find_by_keys(engine.execute, {number: key}).get(number):
        return standing.attempts[earlier.number - 1]
    files = unsubmitted.read_files(draft)
    if not files:
        raise HttpProblem(HTTPStatus.CONFLICT, "the draft has no file")
    if name := next((each for each in files if not is_submittable(each)), None):
        raise HttpProblem(
            HTTPStatus.CONFLICT, f"the draft's file {quoted(name)} can't be part of a submission"
        )
    if len(standing.attempts) >= ATTEMPTS_MAX:
        raise HttpProblem(HTTPStatus.CONFLICT, f"a student may have {ATTEMPTS_MAX} attempts")
    encoded = attempts.encode_files(SubmittedFiles(files))
    if not has_room(engine, scope.exercise.tenant, len(encoded) + exercises.OVERHEAD, with_reserve=True):
        raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, QUOTA_FULL)
    attempt = AttemptSummary(len(standing.attempts) + 1, standing.version.number, draft.time, "pending")
    attempts.add(engine.execute, [attempts.NewAttempt(standing.student, attempt, key, encoded)])
    if standing.student.requester != scope.teacher.name:
        exercises.write_adjustments(
            engine.execute, attrs.evolve(standing.student, requester=scope.teacher.name)
        )
    drafts.mark(engine.execute, number, draft.revision, is_submitted=True)
    return read_standing(engine.execute, scope.exercise, standing.student).attempts[-1]
