"""Acts on a verified launch, within the transaction that uses up its nonce."""

from __future__ import annotations

import re
from collections.abc import Callable
from http import HTTPStatus

import attrs

from cluster.api.exercises import ID_DIGITS, PAGE
from cluster.api.gradebook import TEACHER_PAGE
from cluster.config.lti import Platform
from cluster.gateway.problems import HttpProblem, Reply
from cluster.gateway.store.engine import Engine
from cluster.limits import MIB
from cluster.teaching.exercise_server.lti.keys import ToolKey
from cluster.teaching.exercise_server.lti.messages import Launch, Login, describe_choice, refuse_launch
from cluster.teaching.exercise_server.lti.pages import render_choice
from cluster.teaching.exercise_server.service.credentials import Credential, TeacherCredential
from cluster.teaching.exercise_server.service.recorder import EARLIER_RELEASE, record_grades
from cluster.teaching.exercise_server.store import courses, exercises, lti, rosters
from cluster.teaching.exercise_server.store.courses import CourseRecord
from cluster.teaching.exercise_server.store.exercises import OVERHEAD, ExerciseRecord, Selection
from cluster.teaching.exercise_server.store.quota import has_room

LAUNCH = "/lti/launch"

SESSION_S = 12 * 3600
"""Lifetime of a student's or an instructor's credential."""
CHOICE_S = 3600
"""Time in which an instructor must choose an exercise."""

_ID = re.compile(rf"[0-9a-f]{{{ID_DIGITS}}}")
_NAME_MAX = 200
_ARCHIVED = "this course is archived, and takes no new students or exercises"
_FULL = "this exercise has too many students or activities, or its quota is full: tell your teacher"

Rendering = tuple[int, Callable[[], Reply]]
"""The size of the work that remains after the transaction, and that work."""


@attrs.frozen
class VerifiedLaunch:
    """A launch that its platform has signed. `url` is the gateway's, and `local` its Unix time."""

    launch: Launch
    login: Login
    platform: Platform
    key: ToolKey
    url: str
    local: float

    def perform(self, engine: Engine) -> Rendering:
        """Offer the exercises, or admit an instructor or a student.

        Raises:
            HttpProblem: the launch is refused.
        """
        launch = self.launch
        if not lti.use_nonce(engine.execute, self.login.nonce, self.login.expires, engine.now(self.local)):
            raise refuse_launch("it was used before, or has expired")
        if launch.kind == "LtiDeepLinkingRequest":
            return self._offer(engine)
        exercise = self._find_exercise(engine)
        if launch.line_item:
            self._require_own(launch.line_item, "gradebook")
        if launch.has_role("Instructor"):
            return self._admit_instructor(engine, exercise)
        if not launch.has_role("Learner"):
            raise HttpProblem(HTTPStatus.FORBIDDEN, "only the course's students and teachers can open this")
        return self._admit(engine, exercise)

    def _find_exercise(self, engine: Engine) -> ExerciseRecord:
        """Return the activity's exercise. Another tenant's looks like a deleted one."""
        wanted = str((self.launch.custom or {}).get("exercise"))
        if not _ID.fullmatch(wanted):
            text = "this activity has no exercise: its teacher must select one in the activity's settings"
            raise HttpProblem(HTTPStatus.NOT_FOUND, text)
        exercise = exercises.find(engine.execute, wanted)
        if exercise is None or exercise.tenant != self.platform.tenant:
            text = (
                "the exercise of this activity was deleted, or is on another server: "
                "its teacher can select another one in the activity's settings"
            )
            raise HttpProblem(HTTPStatus.NOT_FOUND, text)
        return exercise

    def _offer(self, engine: Engine) -> Rendering:
        launch = self.launch
        linking = self.launch.linking
        if not (launch.has_role("Instructor") or launch.has_role("ContentDeveloper")):
            raise HttpProblem(HTTPStatus.FORBIDDEN, "only the course's teachers can choose an exercise")
        if linking is None or "ltiResourceLink" not in linking.accept_types:
            raise HttpProblem(HTTPStatus.BAD_REQUEST, "this place accepts no links to tools: add an activity")
        self._require_own(linking.deep_link_return_url, "return address")
        found = exercises.list_all(engine.execute, self.platform.tenant)

        def sign(exercise: ExerciseRecord) -> str:
            claims = describe_choice(launch, exercise, self.url + LAUNCH)
            return self.key.sign(self.platform, claims, self.local, CHOICE_S)

        return MIB, lambda: render_choice(
            linking.deep_link_return_url, [(each, sign(each)) for each in found]
        )

    def _admit_instructor(self, engine: Engine, exercise: ExerciseRecord) -> Rendering:
        """Open the teacher's page for the launch's course, at this exercise."""
        course = self._register_course(engine, exercise)
        credential = TeacherCredential("", course.id, int(self.local) + SESSION_S)
        return _redirect(f"{self.url}{TEACHER_PAGE}?exercise={exercise.id}#{self._sign(credential)}")

    def _admit(self, engine: Engine, exercise: ExerciseRecord) -> Rendering:
        launch = self.launch
        record = self._register_course(engine, exercise)
        course = record.key
        if rosters.is_dropped(engine.execute, record, launch.sub):
            raise HttpProblem(HTTPStatus.FORBIDDEN, "your teacher has dropped you from this course")
        if record.is_archived and not exercises.find_enrolled(
            engine.execute, exercise.id, *course, launch.sub
        ):
            raise HttpProblem(HTTPStatus.FORBIDDEN, _ARCHIVED)
        exercises.enrol(engine, exercise, [(launch.sub, _clean(launch.name))], *course)
        student = exercises.find_enrolled(engine.execute, exercise.id, *course, launch.sub)
        if student is not None and student.revoked:
            raise HttpProblem(HTTPStatus.FORBIDDEN, "your teacher has revoked your access to this exercise")
        if student is None or (
            launch.line_item
            and not lti.add_line_item(engine, exercise, student.id, launch.line_item, self.platform.client_id)
        ):
            raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, _FULL)
        selection = Selection(exercise.id, students=(student.id,))  # a new line item lacks the grade
        record_grades(engine.execute, exercise, selection, EARLIER_RELEASE, engine.now(self.local))
        credential = Credential(exercise.id, student.id, student.generation, int(self.local) + SESSION_S)
        return _redirect(f"{self.url}{PAGE}/{exercise.id}#{self._sign(credential)}")

    def _register_course(self, engine: Engine, exercise: ExerciseRecord) -> CourseRecord:
        """Return the launch's course, which has the exercise from now on."""
        execute = engine.execute
        launch = self.launch
        issuer = self.platform.issuer
        known = courses.find_on_platform(execute, exercise.tenant, issuer, launch.course)
        is_new = known is None or courses.find_offering(execute, known, exercise.id) is None
        if is_new and known and known.is_archived:
            raise HttpProblem(HTTPStatus.FORBIDDEN, _ARCHIVED)
        if is_new and not has_room(engine, exercise.tenant, 2 * OVERHEAD, with_reserve=True):
            raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, _FULL)
        title = _clean(launch.context.title if launch.context else None)
        return courses.register(execute, exercise, issuer, launch.course, title).course

    def _sign(self, credential: Credential | TeacherCredential) -> str:
        return credential.sign(self.key.secret)

    def _require_own(self, url: str, what: str) -> None:
        if not self.platform.owns(url):
            text = f"the {what} {url[:200]!a} is not the platform's: the operator can add it to `origins`"
            raise HttpProblem(HTTPStatus.FORBIDDEN, text)


def _redirect(location: str) -> Rendering:
    return 0, lambda: Reply(HTTPStatus.SEE_OTHER, headers={"Location": location})


def _clean(name: str | None) -> str:
    """Return a name from the platform without control characters."""
    return "".join(each for each in name or "" if each >= " " and each != "\x7f")[:_NAME_MAX]
