"""The endpoints that keep a teacher's unpublished work. It has solutions, so only a token opens them."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from functools import partial
from http import HTTPStatus

from twisted.web.server import Request

from cluster.api import authoring as api
from cluster.gateway.problems import HttpProblem, Reply, line_reply
from cluster.gateway.routes.openapi_parts import STRING
from cluster.gateway.routes.query_parameters import argument
from cluster.gateway.routes.route import route
from cluster.gateway.store.engine import Engine, Execute
from cluster.gateway.store.lanes import Lane
from cluster.teaching.exercise_server.routes.endpoints import TeacherEndpoints
from cluster.teaching.exercise_server.service.teachers import QUOTA_FULL
from cluster.teaching.exercise_server.store import folder_drafts

FOLDER_DRAFT = f"{api.FOLDER_DRAFTS}/<draft>"


class FolderDraftRoutes(TeacherEndpoints):
    """The endpoints. Each change returns the tenant's drafts."""

    @route("GET", api.FOLDER_DRAFTS, "listFolderDrafts", api.FolderDraftList)
    async def list_drafts(self, request: Request) -> Reply:
        """List your drafts."""
        tenant = self._teachers.authenticate(request).tenant
        return await self._teachers.transact(lambda engine, _now: _list(engine.execute, tenant), Lane.REPORTS)

    @route("GET", FOLDER_DRAFT, "getFolderDraft", api.FolderDraft)
    async def show(self, request: Request, draft: str) -> Reply:
        """Return unpublished work."""
        tenant = self._teachers.authenticate(request).tenant
        _check_id(draft)
        found = await self._teachers.transact(
            lambda engine, _now: folder_drafts.find(engine.execute, tenant, draft), Lane.REPORTS
        )
        if found is None:
            raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such draft")
        return await self._context.offload(request, len(found.content), partial(line_reply, found))

    @route("PUT", FOLDER_DRAFT, "saveFolderDraft", api.FolderDraftList, api.FolderDraftChange, errors=(409,))
    async def save(self, request: Request, draft: str) -> Reply:
        """Keep unpublished work.

        It may not replace a revision that the sender has not seen.
        """
        teacher, asked = await self._teachers.read(request, api.FolderDraftChange)
        _check_id(draft)

        def write(engine: Engine, now: float) -> Reply:
            stored = folder_drafts.list_all(engine.execute, teacher.tenant)
            # The new revision is stored already if only the response to an earlier try was lost.
            _check_revision(stored, draft, {asked.replaces, asked.revision})
            if sum(each.id != draft for each in stored) >= api.FOLDER_DRAFTS_MAX:
                text = f"you have {api.FOLDER_DRAFTS_MAX} unpublished exercises: publish or discard one"
                raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text)
            if not folder_drafts.put(engine, teacher.tenant, draft, asked, now):
                raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, QUOTA_FULL)
            return _list(engine.execute, teacher.tenant)

        return await self._teachers.transact(write)

    @route(
        "DELETE",
        FOLDER_DRAFT,
        "deleteFolderDraft",
        api.FolderDraftList,
        errors=(409,),
        query={"revision": STRING},
    )
    async def delete(self, request: Request, draft: str) -> Reply:
        """Discard unpublished work.

        It must have the revision that the query names.
        """
        tenant = self._teachers.authenticate(request).tenant
        _check_id(draft)
        revision = argument(request, b"revision")

        def write(engine: Engine, _now: float) -> Reply:
            if revision is not None:
                _check_revision(folder_drafts.list_all(engine.execute, tenant), draft, {revision})
            folder_drafts.delete(engine.execute, tenant, draft)
            return _list(engine.execute, tenant)

        return await self._teachers.transact(write)


def _list(execute: Execute, tenant: str) -> Reply:
    return line_reply(api.FolderDraftList(tuple(folder_drafts.list_all(execute, tenant))))


def _check_id(draft: str) -> None:
    if not re.fullmatch(api.FOLDER_DRAFT_ID, draft):
        raise HttpProblem(HTTPStatus.NOT_FOUND, "a draft's id has up to 64 letters, digits and hyphens")


def _check_revision(stored: Iterable[api.FolderDraftSummary], draft: str, seen: Collection[str]) -> None:
    if any(each.id == draft and each.revision not in seen for each in stored):
        raise HttpProblem(HTTPStatus.CONFLICT, "this draft was changed elsewhere", path="$.replaces")
