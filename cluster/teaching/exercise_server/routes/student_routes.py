"""The endpoints below `/v1/student`. The credential alone names the exercise and the student."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import UTC, datetime
from functools import cached_property, partial
from http import HTTPStatus

import attrs
import msgspec

from twisted.web.server import Request

from cluster.api.schemas import KEY_CHARACTERS_MAX
from cluster.api.times import convert_unix_time
from cluster.core.shared.quota import Quota
from cluster.errors import ConfigError, Unavailable
from cluster.gateway.core_bridge import SubmitOptions
from cluster.gateway.parsing.request_parser import key_of
from cluster.gateway.problems import HttpProblem, Reply, line_reply
from cluster.gateway.routes.jobs import WAIT_MAX_S
from cluster.gateway.routes.openapi_parts import BYTES, FLAG, STRING, describe_response, up_to
from cluster.gateway.routes.query_parameters import integer
from cluster.gateway.server.requests import correlation_of
from cluster.gateway.store.engine import Engine
from cluster.teaching.api.exercises import (
    ATTACHMENTS,
    ATTEMPTS,
    STUDENT,
    Attempt,
    GradeChange,
    StudentView,
    SubmittedFiles,
)
from cluster.teaching.exercise_server.routes.declarations import RECEIPT_HEADER, student_route
from cluster.teaching.exercise_server.routes.endpoints import Endpoints, open_json
from cluster.teaching.exercise_server.service import rules
from cluster.teaching.exercise_server.service.credentials import PRACTICE, Credential
from cluster.teaching.exercise_server.service.disclosure import Disclosure
from cluster.teaching.exercise_server.service.documents import decode_attempt, parse_number, parse_submission
from cluster.teaching.exercise_server.service.practice_quota import PracticeQuota
from cluster.teaching.exercise_server.service.problems import Forbidden, NotFound
from cluster.teaching.exercise_server.service.queue import POLL_S
from cluster.teaching.exercise_server.service.runner import Purpose
from cluster.teaching.exercise_server.service.sessions import (
    TRIAL,
    Call,
    Session,
    list_student_ids,
    read_callers,
)
from cluster.teaching.exercise_server.service.standings import read_cohorts
from cluster.teaching.exercise_server.service.students import DOWNLOADS, PROGRAMS, READS
from cluster.teaching.exercise_server.service.submissions import Submission, accept_submissions
from cluster.teaching.exercise_server.store import attempts, standings
from cluster.teaching.exercise_server.store.attempts import StoredAttempt
from cluster.teaching.scoring.published.results import Stage

ATTEMPT = f"{ATTEMPTS}/<number>"
ATTACHMENT = f"{ATTACHMENTS}/<attachment>"

_WAITING = {"wait": up_to(WAIT_MAX_S), "until_timeout": FLAG}
_HEADERS = {"Idempotency-Key": STRING | {"minLength": 1, "maxLength": KEY_CHARACTERS_MAX}, **RECEIPT_HEADER}
_SUBMITTED = describe_response("Success.", Attempt)
_SUBMITTED |= describe_response("The submission is stored, and is pending.", Attempt, status=202)

POLLS_PER_S = 50
"""Reads of all waiting requests together. At a deadline, each student of a class has one."""

BYTES_PER_DOWNLOAD = 256 * 1024
"""A larger file counts as several towards the student's rate."""

_DOWNLOAD_HEADERS = {
    # An SVG may have a script, so no browser may open it as a document of the gateway's origin.
    "Content-Disposition": "attachment",
    "Content-Security-Policy": "sandbox; default-src 'none'",
    "Cache-Control": "private, max-age=86400",  # the path names the content
    "Vary": "Authorization",
}


class StudentRoutes(Endpoints):
    @cached_property
    def _waits(self) -> Quota:
        return Quota(max(2, self._context.settings.connections_max // 2))

    @cached_property
    def _practice(self) -> PracticeQuota:
        return PracticeQuota()

    @student_route("GET", STUDENT, "getOwnExercise", StudentView)
    async def show(self, request: Request) -> Reply:
        """Show the exercise of your link, and your attempts."""
        credential = self._students.authenticate(request, READS)
        disclosure, history = await self._students.read(credential, _read_overviews, None)
        session = disclosure.session
        student = session.student
        own = disclosure.standing.attempts if disclosure.standing else ()
        view = StudentView(
            id=session.exercise.id,
            title=session.version.title,
            version=session.version.number,
            points_max=session.version.points_max,
            rules=session.rules,
            student=(student.name or student.external) if student else None,
            refusal=rules.explain_refusal(session.rules, own, session.now),
            attempts_left=rules.count_left(session.rules, own) if student else None,
            attempts=(),
            now=datetime.fromtimestamp(round(session.now, 3), UTC),
            manual=session.version.manual or msgspec.UNSET,
        )
        view = disclosure.complete_view(view, history)
        if rules.has_opened(session.rules, session.now):
            loaded = await self._catalog.open(session)
            view = msgspec.structs.replace(
                view,
                statement=loaded.statement,
                files=loaded.files,
                grades_tests=loaded.trial.grades_tests,
                has_jars=loaded.trial.has_jars,
                language=loaded.language,
            )
        return line_reply(view)

    @student_route(
        "POST",
        ATTEMPTS,
        "submit",
        _SUBMITTED,
        SubmittedFiles,
        errors=(403, 409, 411),
        query=_WAITING,
        headers=_HEADERS,
    )
    async def submit(self, request: Request) -> Reply:
        """Submit files; with `wait`, respond once they are graded."""
        size, read = open_json(request)
        key = key_of(request)
        parse = partial(parse_submission, read)
        credential = await self._students.authenticate_work(
            request, PROGRAMS, size, lambda: Submission(key, parse()[1])
        )
        waiting = _read_waiting(request)
        submitted, encoded = await self._context.offload(request, size, parse)
        if credential.student == PRACTICE:
            return await self._practise(request, credential, submitted, size)
        number = await self._students.write(request, credential, accept_submissions, Submission(key, encoded))
        self._queue.wake()
        attempt = await self._wait(request, credential, number, *waiting)
        status = HTTPStatus.ACCEPTED if attempt.status == "pending" else HTTPStatus.OK
        attempt = msgspec.structs.replace(attempt, submission=None)
        return line_reply(attempt, status, {"Location": f"{ATTEMPTS}/{number}"})

    @student_route("GET", ATTEMPT, "getOwnAttempt", Attempt, errors=(400,), query=_WAITING)
    async def attempt(self, request: Request, number: str) -> Reply:
        """Show one of your attempts; with `wait`, once it is graded."""
        credential = self._students.authenticate(request, READS)
        return line_reply(
            await self._wait(request, credential, parse_number(number), *_read_waiting(request))
        )

    @student_route("GET", ATTACHMENT, "getAttachment", describe_response("The file.", BYTES))
    async def download(self, request: Request, attachment: str) -> Reply:
        """Download an image or a handout of the statement, by its `data-attachment`."""
        # Only the files that `publish` has listed are served, and only once the statement is visible.
        credential = self._students.authenticate(request, DOWNLOADS)
        session = await self._students.open_session(credential)
        if rules.has_opened(session.rules, session.now):
            loaded = await self._catalog.open(session)
            if (content := loaded.attachments.get(attachment)) is not None:
                self._students.charge(request, DOWNLOADS, len(content) // BYTES_PER_DOWNLOAD)
                return Reply(HTTPStatus.OK, content, BYTES, _DOWNLOAD_HEADERS)
        raise NotFound("the statement has no such file: reload the page")

    async def _wait(
        self, request: Request, credential: Credential, number: int, wait_s: int, until_timeout: bool
    ) -> Attempt:
        """Poll too, as a notification may be lost. Beyond the quota of waits, respond at once."""
        clock = self._context.node.clock
        holder = self._context.holder(request)
        polls = self._context.jobs.long_polls
        end = clock.seconds() + (wait_s if self._waits.admits(holder) else 0)
        self._waits.take(holder)
        try:
            while True:
                finished = self._queue.watch(credential.student, number)
                try:
                    disclosure, stored = await self._students.read(credential, _read_attempts, number)
                    if stored.results or stored.timeout_location is not None:
                        disclosure = await self._add_rubric(disclosure)
                    has_news = until_timeout and disclosure.shows_timeout(stored.timeout_location)
                    if stored.summary.status != "pending" or has_news or clock.seconds() >= end:
                        break
                    poll_s = max(POLL_S, self._waits.held / POLLS_PER_S)
                    await polls.wait(finished, min(poll_s, end - clock.seconds()))
                    if polls.has_ended:
                        break
                finally:
                    finished.addErrback(lambda _cancelled: None).cancel()
        finally:
            self._waits.release(holder)
        decode = partial(decode_attempt, stored, disclosure.session.rules)
        return await self._context.offload(
            request, stored.size, lambda: disclosure.complete_attempt(*decode())
        )

    async def _add_rubric(self, disclosure: Disclosure) -> Disclosure:
        with suppress(ConfigError, Unavailable):  # a stored attempt must stay readable
            loaded = await self._catalog.open(disclosure.session)
            return attrs.evolve(disclosure, rubric=loaded.version.rubric)
        return disclosure

    async def _practise(
        self, request: Request, credential: Credential, submitted: SubmittedFiles, size: int
    ) -> Reply:
        session, is_limited = await self._students.read(credential, _read_limits, None)
        if refusal := rules.explain_refusal(session.rules, (), session.now):
            raise Forbidden(refusal)
        loaded = await self._catalog.open(session)
        is_rationed = is_limited and credential.generation != TRIAL
        disclosure = Disclosure(session, None, loaded.version.rubric, is_rationed)
        is_sealed = disclosure.stage is Stage.SEALED
        purpose = Purpose.VISIBLE_PRACTICE if is_sealed else Purpose.PRACTICE
        correlation = msgspec.structs.replace(correlation_of(request), attempt=session.exercise.id)
        student = self._context.holder(request)
        options = SubmitOptions(tenant=session.exercise.tenant, student=student, correlation=correlation)
        with self._practice.hold(student, size) as on_long:
            options = attrs.evolve(options, on_long=on_long)
            graded = await self._runner.grade(loaded, submitted, options, purpose)
        result = graded.results.public
        attempt = Attempt(
            number=0,
            version=session.version.number,
            created=convert_unix_time(session.now),
            status="ungraded" if result.points is None else "graded",
            points=result.points,
            points_max=None if graded.is_free and is_sealed else result.points_max,
        )
        return line_reply(disclosure.complete_attempt(attempt, graded.results))


def _read_overviews(
    engine: Engine, calls: Sequence[Call[None]]
) -> list[tuple[Disclosure, list[GradeChange]]]:
    callers = read_callers(engine, calls)
    histories = standings.list_histories(engine.execute, list_student_ids(calls))
    return [
        (Disclosure(session, callers.get(session.student_id)), histories[session.student_id])
        for session, _asked in calls
    ]


def _read_limits(engine: Engine, calls: Sequence[Call[None]]) -> list[tuple[Session, bool]]:
    """Return each session, and whether its exercise or one of the exercise's courses limits the attempts."""
    exercises = {session.exercise.id: session.exercise for session, _asked in calls}
    limited = {
        exercise.id
        for exercise in exercises.values()
        for cohort in read_cohorts(engine.execute, exercise).values()
        if cohort.rules.attempts is not None and not cohort.is_archived
    }
    return [(session, session.exercise.id in limited) for session, _asked in calls]


def _read_waiting(request: Request) -> tuple[int, bool]:
    """Return a wait's seconds, and whether a timeout ends it. Other clients would ask again at once."""
    return integer(request, b"wait", 0, WAIT_MAX_S), bool(integer(request, b"until_timeout", 0, 1))


def _has_secrets(session: Session) -> bool:
    return bool(session.version.seal or (session.student and session.student.marks))


def _read_attempts(
    engine: Engine, calls: Sequence[Call[int]]
) -> list[tuple[Disclosure, StoredAttempt] | HttpProblem]:
    found = attempts.read_all(engine.execute, [(session.student_id, number) for session, number in calls])
    # A whole class polls this at a deadline, and few need the other attempts.
    callers = read_callers(engine, [call for call in calls if _has_secrets(call.session)])
    results: list[tuple[Disclosure, StoredAttempt] | HttpProblem] = []
    for session, number in calls:
        if stored := found.get((session.student_id, number)):
            results.append((Disclosure(session, callers.get(session.student_id)), stored))
        else:
            results.append(NotFound("you have no such attempt"))
    return results
