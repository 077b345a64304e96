"""Authenticates students, and limits their rates. The tenants' routes refuse their credentials."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from http import HTTPStatus
from typing import TypeVar

import attrs

from twisted.web.server import Request

from cluster.api.exercises import SUBMISSION_BYTES_MAX, Rules
from cluster.exercises.service.credentials import (
    PRACTICE,
    AnyCredential,
    CourseCredential,
    Credential,
    read_bearer,
)
from cluster.exercises.service.standings import Standing, read_standing, resolve_version
from cluster.exercises.store import courses, exercises, merges
from cluster.exercises.store.courses import CourseRecord, MemberRecord
from cluster.exercises.store.exercises import ExerciseRecord, StudentRecord
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.auth.tokens_and_rate_limits import Access, Caller, Header, bearer
from cluster.gateway.jobs.jobs import shielded, unavailable
from cluster.gateway.problems import HttpProblem, problem_reply
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.server.requests import address_of
from cluster.gateway.store.engine import Engine, Execute
from cluster.gateway.store.store import JobStore

T = TypeVar("T")

PROGRAMS = "programs"
READS = "requests"
QUERIES = "diagnostics and completions"
DOWNLOADS = "downloads"
DRAFTS = "drafts"
_RATES = {
    PROGRAMS: (0.5, 10.0),
    READS: (10.0, 100.0),
    QUERIES: (4.0, 20.0),
    DOWNLOADS: (4.0, 300.0),
    DRAFTS: (2.0, 30.0),
}
"""Requests a second, and at once, of one student."""

PRACTICE_FACTOR = 10
"""An address with the practice link may send so many times as much: a class may share one."""

INVALID = "this link is not valid, or not any more: ask your teacher for a new one"
EXPIRED = "your session has expired: open the exercise again in your course"


@attrs.frozen
class Session:
    """The owner of a valid credential, within one transaction.

    Attributes:
        exercise: with this student's version in place of the newest.
        standing: None for practice.
        now: Unix time by the store's clock, which all gateways share.
    """

    engine: Engine
    exercise: ExerciseRecord
    standing: Standing | None
    now: float

    @property
    def student(self) -> StudentRecord | None:
        return self.standing.student if self.standing else None

    @property
    def rules(self) -> Rules:
        """The rules that apply to this student."""
        return self.standing.rules if self.standing else self.exercise.rules


class Students:
    """Checks a credential's signature at once, and its student in the store."""

    def __init__(self, context: RouteContext, get_key: Callable[[], bytes]) -> None:
        self._access = context.access
        self._jobs = context.jobs
        self._get_key = get_key

    def sign(self, credential: AnyCredential) -> str:
        """Return the text of a credential.

        Raises:
            HttpProblem: 503, the key has not been read from the store yet.
        """
        return credential.sign(self.require_key())

    def guard(self, path: str, kind: str) -> GuardedRoute:
        """Return the check of a path's credential, rate and size, before its body is read."""

        def authenticate(_access: Access, header: Header, address: str) -> Caller:
            return self.admit(bearer(header), address, kind)[1]

        refuse = partial(problem_reply, plain=False)
        return GuardedRoute(path, bearer, refuse, authenticate=authenticate, bytes_max=SUBMISSION_BYTES_MAX)

    def authenticate(self, request: Request, kind: str) -> Credential:
        """Return the credential of a request, and count it unless `guard` has; see `admit`."""
        is_counted = getattr(request, "caller", None) is not None
        credential, request.caller = self.admit(  # type: ignore[attr-defined]  # `BoundedRequest` has it
            bearer(request.getHeader), address_of(request), "" if is_counted else kind
        )
        return credential

    def authenticate_member(self, request: Request) -> CourseCredential:
        """Return the credential of a course's link, and count the request; see `admit`."""
        text = read_bearer(bearer(request.getHeader))
        if not text or (credential := CourseCredential.verify(text, self.require_key())) is None:
            raise self._access.refusal(INVALID, ', error="invalid_token"' if text else "")
        holder = f"@{credential.course}/{credential.member}"
        caller = Caller(checked=self._access.generation, address=holder, is_student=True)
        self._access.spend_own(caller, READS, *_RATES[READS])
        return credential

    def find_member(
        self, execute: Execute, credential: CourseCredential
    ) -> tuple[CourseRecord, MemberRecord] | None:
        """Return the owner of a course's link; None if it was revoked, or its course deleted."""
        course = courses.find(execute, credential.course)
        member = courses.find_member(execute, credential.course, credential.member)
        if course is None or member is None or not self._access.has_tenant(course.tenant):
            return None
        return None if member.revoked or member.generation != credential.generation else (course, member)

    def refuse(self) -> HttpProblem:
        """Return the response to a credential that the store does not confirm."""
        return self._access.refusal(INVALID, ', error="invalid_token"')

    def charge(self, request: Request, kind: str, count: int) -> None:
        """Count an authenticated request as this many more; later ones wait for that."""
        self._access.charge_own(request.caller, kind, count)  # type: ignore[attr-defined]  # as above

    def admit(self, authorization: str | None, address: str, kind: str) -> tuple[Credential, Caller]:
        """Verify an `Authorization` header, and count a request of a kind, if one is given.

        Raises:
            HttpProblem: 401, the credential is missing, forged or expired; 429, it is over its rate.
        """
        credential = (
            Credential.verify(read_bearer(authorization), self.require_key()) if authorization else None
        )
        if credential is None:
            raise self._access.refusal(INVALID, ', error="invalid_token"' if authorization else "")
        if 0 < credential.expires < self._jobs.now():
            raise self._access.refusal(EXPIRED, ', error="invalid_token"')
        is_practice = credential.student == PRACTICE
        holder = address if is_practice else f"@{credential.exercise}/{credential.student}"
        caller = Caller(checked=self._access.generation, address=holder, is_student=True)
        if kind:
            rate, burst = (each * (PRACTICE_FACTOR if is_practice else 1) for each in _RATES[kind])
            self._access.spend_own(caller, kind, rate, burst)
        return credential, caller

    async def transact(self, credential: Credential, work: Callable[[Session], T | HttpProblem]) -> T:
        """Do work for a student in the transaction that checks the credential.

        Raises:
            HttpProblem: 401, the credential was revoked, or its exercise deleted; or that of `work`.
            Unavailable: the store fails.
        """
        local = self._jobs.now()

        def check(store: JobStore) -> tuple[T | HttpProblem] | None:
            engine = store.engine
            exercise = exercises.find(engine.execute, credential.exercise)
            student = None
            if exercise is None or not self._access.has_tenant(exercise.tenant):
                return None
            if credential.student == PRACTICE:
                is_valid = exercise.rules.practice
            else:
                student = merges.find_owner(
                    engine.execute, exercise.id, credential.student, credential.generation
                )
                is_valid = bool(student and not student.revoked)
            if not is_valid:
                return None
            standing = read_standing(engine.execute, exercise, student) if student else None
            version = standing.version if standing else resolve_version(exercise, None)
            return (work(Session(engine, exercise.with_version(version), standing, engine.now(local))),)

        found = await shielded(self._jobs.store.do(check).addErrback(unavailable))
        if found is None:
            raise self.refuse()
        (result,) = found
        if isinstance(result, HttpProblem):
            raise result
        return result

    def require_key(self) -> bytes:
        """Return the key of all credentials; see `sign`."""
        if not (key := self._get_key()):
            raise HttpProblem(
                HTTPStatus.SERVICE_UNAVAILABLE, "the gateway is starting: try again", {"Retry-After": "2"}
            )
        return key
