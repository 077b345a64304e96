"""The endpoints below `/v1/teacher`, which manage links and offers, and say what a link opens."""

from __future__ import annotations

import secrets
from datetime import UTC, datetime
from http import HTTPStatus

from msgspec import UNSET

from twisted.web.server import Request

from cluster.api.exercises import ID_DIGITS
from cluster.api.gradebook import (
    INVITATIONS_MAX,
    OFFERS,
    TEACHER,
    TEACHER_LINKS,
    Invitation,
    InvitationList,
    Offer,
    OfferAsked,
    TeacherLink,
    TeacherLinkAsked,
    TeacherView,
)
from cluster.gateway.problems import HttpProblem, Reply, invalid, line_reply
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import Lane
from cluster.teaching.exercise_server.routes.declarations import TEACHER_LINKS_ONLY
from cluster.teaching.exercise_server.routes.endpoints import TeacherEndpoints
from cluster.teaching.exercise_server.service.credentials import OfferCredential, TeacherCredential
from cluster.teaching.exercise_server.service.documents import read_course
from cluster.teaching.exercise_server.store import courses, invitations
from cluster.teaching.exercise_server.store.quota import list_quota_warnings

OFFER_S = 30 * 24 * 3600
"""Time in which an instructor must enter the code of an offer."""


class LinkRoutes(TeacherEndpoints):
    """The endpoints. Only a token gets a link, so a link can't extend its own life."""

    @route("POST", TEACHER_LINKS, "createTeacherLink", TeacherLink, TeacherLinkAsked, errors=(404,))
    async def create(self, request: Request) -> Reply:
        """Get a link to the teacher's page."""
        teacher, asked = await self._teachers.read(request, TeacherLinkAsked)
        exercise, course, name = asked.exercise or "", asked.course or "", asked.name or ""
        if not exercise and not course:
            raise invalid("$.exercise", "name an exercise, a course, or both")
        expires = int(self._context.jobs.now()) + asked.valid_s
        new = Invitation(name and _draw_id(), exercise, course, name, datetime.fromtimestamp(expires, UTC))

        def admit(engine: Engine, now: float) -> None:
            if exercise:
                self._teachers.find_scope(engine, teacher, exercise, course, now)
            else:
                self._teachers.find_course(engine, teacher, course)
            if name:
                if len(invitations.list_all(engine.execute, teacher.tenant, now)) >= INVITATIONS_MAX:
                    text = f"you have {INVITATIONS_MAX} valid invitations: revoke one"
                    raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text)
                invitations.add(engine.execute, new, now)

        await self._teachers.transact(admit, Lane.EXERCISES if name else Lane.REPORTS)
        link = TeacherCredential(exercise, course, expires, bool(asked.assistant), name, new.id)
        return line_reply(TeacherLink(self._students.sign(link), new.expires))

    @route("GET", TEACHER_LINKS, "listInvitations", InvitationList)
    async def list_invitations(self, request: Request) -> Reply:
        """List your links that have a name."""
        tenant = self._teachers.authenticate(request).tenant
        found = await self._teachers.transact(
            lambda engine, now: invitations.list_all(engine.execute, tenant, now), Lane.REPORTS
        )
        return line_reply(InvitationList(found))

    @route("DELETE", f"{TEACHER_LINKS}/<invitation>", "revokeInvitation", Invitation)
    async def revoke(self, request: Request, invitation: str) -> Reply:
        """Revoke a link that has a name."""
        tenant = self._teachers.authenticate(request).tenant

        def delete(engine: Engine, now: float) -> Invitation:
            for each in invitations.list_all(engine.execute, tenant, now):
                if each.id == invitation:
                    invitations.delete(engine.execute, invitation)
                    return each
            raise HttpProblem(HTTPStatus.NOT_FOUND, "this invitation has expired, or is revoked already")

        return line_reply(await self._teachers.transact(delete))

    @route("POST", OFFERS, "createOffer", Offer, OfferAsked, errors=(404,))
    async def offer(self, request: Request) -> Reply:
        """Offer exercises to a learning platform's course.

        The response has a code. Nothing is stored until an instructor enters it.
        """
        teacher, asked = await self._teachers.read(request, OfferAsked)
        offered = tuple(dict.fromkeys(asked.exercises))

        def check(engine: Engine, _now: float) -> None:
            for each in offered:
                self._teachers.find_exercise(engine, teacher, each)

        await self._teachers.transact(check, Lane.REPORTS)
        code = OfferCredential(offered, _draw_id(), int(self._context.jobs.now()) + OFFER_S)
        return line_reply(Offer(self._students.sign(code), datetime.fromtimestamp(code.expires, UTC)))

    @route("GET", TEACHER, "getTeacherView", TeacherView, to=TEACHER_LINKS_ONLY)
    async def show(self, request: Request) -> Reply:
        """Show what your link opens."""
        teacher = self._teachers.authenticate(request)
        if (link := teacher.link) is None:
            raise self._teachers.refuse_link()

        def read(engine: Engine, now: float) -> TeacherView:
            course = self._teachers.find_course(engine, teacher, link.course) if link.course else None
            ids = [link.exercise]
            if course and not link.exercise:
                ids = [each.exercise for each in courses.list_of_course(engine.execute, course)]
            scopes = [self._teachers.find_scope(engine, teacher, each, "", now) for each in ids]
            tenant = course.tenant if course else scopes[0].exercise.tenant  # a link names none
            return TeacherView(
                read_course(engine, course) if course else None,
                link.exercise,
                tuple(each.describe(self._students.sign) for each in scopes),
                datetime.fromtimestamp(link.expires, UTC),
                datetime.fromtimestamp(round(now, 3), UTC),
                link.is_assistant or UNSET,
                list_quota_warnings(engine, tenant) or UNSET,
                link.name or UNSET,
            )

        try:
            return line_reply(await self._teachers.transact(read, Lane.REPORTS))
        except HttpProblem as problem:
            if problem.status == HTTPStatus.NOT_FOUND:  # its exercise or course is gone
                raise self._teachers.refuse_link() from problem
            raise


def _draw_id() -> str:
    return secrets.token_hex(ID_DIGITS // 2)
