"""The endpoints below `/v1/authoring`, which open, change, check and publish an assignment's folder."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from http import HTTPStatus
from typing import TypeVar

from msgspec import UNSET

from twisted.web.server import Request

from cluster.api import authoring as api
from cluster.api import reader_messages as messages
from cluster.api.exercises import CONTENT_REQUESTS, Publication
from cluster.api.schemas import Asked
from cluster.errors import ConfigError
from cluster.gateway.core_bridge import SubmitOptions
from cluster.gateway.problems import HttpProblem, Reply, invalid, line_reply
from cluster.gateway.routes.openapi_parts import describe_response
from cluster.gateway.routes.route import route
from cluster.gateway.server.requests import correlation_of
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import Lane
from cluster.limits import MIB
from cluster.teaching.exercise_server.readers.programs import CheckPrograms
from cluster.teaching.exercise_server.routes.declarations import describe_publication
from cluster.teaching.exercise_server.routes.teacher_routes import Publisher
from cluster.teaching.exercise_server.service.authors import check_revision, name_revision
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.scoring.files.folders import FolderTooLarge, check_folder, check_size
from cluster.teaching.scoring.published.version import STATEMENT_MAX
from cluster.teaching.scoring.templates import KINDS, read_template

AskedT = TypeVar("AskedT", bound=Asked)

ZIP = "application/zip"
_PUBLISHED = describe_publication(api.PublishedFolder)


class AuthoringRoutes(Publisher):
    """The endpoints."""

    @route("GET", api.AUTHORING, "getAuthoringLimits", api.AuthoringLimits)
    async def show_limits(self, request: Request) -> Reply:
        """List the templates and a folder's limits.

        It responds only if the caller may use the other endpoints.
        """
        tenant = self._teachers.authenticate(request).tenant
        has_platform = any(each.tenant == tenant for each in self._context.settings.lti.platforms)
        return line_reply(
            api.AuthoringLimits(tuple(KINDS), api.FOLDER_FILES_MAX, api.FOLDER_BYTES_MAX, has_platform)
        )

    @route("POST", api.FOLDERS, "openFolder", api.OpenedFolder, api.FolderAsked)
    async def open_folder(self, request: Request) -> Reply:
        """Open a template, a zip file or a folder."""
        teacher, asked = await self._teachers.read(request, api.FolderAsked)
        if [asked.template, asked.archive, asked.folder].count(UNSET) != 2:
            raise invalid("$", "send exactly one of `template`, `archive` and `folder`")
        task: messages.Task
        if asked.archive is not UNSET:
            await self._check(request, partial(check_size, 1, len(asked.archive)))
            task = messages.OpenArchive(asked.name, asked.archive)
        elif asked.folder is not UNSET:
            await self._check(request, partial(check_folder, asked.folder))
            task = messages.OpenFolder(asked.folder)
        elif asked.template is not UNSET and asked.template in KINDS:
            task = messages.OpenFolder(api.Folder.of(asked.name, read_template(asked.template)))
        else:
            raise invalid("$.template", f"must be one of {', '.join(KINDS)}")
        opened = await self._readers.perform(teacher.tenant, task, api.OpenedFolder)
        self._checkers.prepare_check()
        return await self._context.offload(request, MIB, partial(line_reply, opened))

    @route("POST", api.SETTINGS, "changeSettings", api.SettingsText, api.SettingsChange)
    async def change_settings(self, request: Request) -> Reply:
        """Read or change an assignment.yml."""
        teacher, asked = await self._teachers.read(request, api.SettingsChange)
        task = messages.ChangeSettings(asked)
        try:
            messages.encode_message(task)
        except OverflowError as error:
            raise invalid("$.changes", "a number is too large") from error
        return line_reply(await self._readers.perform(teacher.tenant, task, api.SettingsText))

    @route("POST", api.STATEMENTS, "previewStatement", api.StatementPreview, api.StatementAsked)
    async def preview_statement(self, request: Request) -> Reply:
        """Render a statement."""
        teacher, asked = await self._teachers.read(request, api.StatementAsked)
        if len(asked.markdown) > STATEMENT_MAX:
            raise invalid("$.markdown", f"a statement may have {STATEMENT_MAX} characters")
        task = messages.PreviewStatement(asked)
        return line_reply(await self._readers.perform(teacher.tenant, task, api.StatementPreview))

    @route("POST", api.PUBLICATIONS, "publishFolder", _PUBLISHED, api.FolderPublication, errors=(409,))
    async def publish(self, request: Request) -> Reply:
        """Check and publish a folder.

        It is verified as by `javacluster publish`, and its version is stored with its files.
        """
        teacher, asked = await self._teachers.read(request, api.FolderPublication)
        await self._check(request, partial(check_folder, asked.folder))
        check_earlier = partial(check_revision, asked.name, revision=asked.revision)

        def check_stored(engine: Engine, _now: float) -> None:
            check_earlier(exercises.find_named(engine.execute, teacher.tenant, asked.name))

        await self._teachers.transact(check_stored, Lane.REPORTS)
        options = SubmitOptions(tenant=teacher.tenant, correlation=correlation_of(request))
        programs = CheckPrograms(self._context, self._runner, options)
        checked = await self._checkers.perform(
            teacher.tenant, messages.CheckFolder(asked.folder), messages.CheckedFolder, programs.supply
        )
        if len(checked.content) > (size_max := CONTENT_REQUESTS * self._context.settings.request_bytes):
            text = f"the exercise has more than {size_max} bytes: use fewer or shorter outputs"
            raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, text)
        publication = Publication(
            asked.name, checked.content, asked.rules, (), asked.course, asked.dry_run, asked.course_id
        )
        exercise = await self.store_version(request, teacher, publication, check_earlier)
        revision = asked.revision if asked.dry_run else name_revision(exercise.id, exercise.version)
        status = HTTPStatus.OK if asked.dry_run or asked.revision else HTTPStatus.CREATED
        published = api.PublishedFolder(exercise, revision, checked.report)
        return await self._context.offload(request, MIB, partial(line_reply, published, status))

    @route("POST", api.ARCHIVES, "packFolder", describe_response("A zip file.", ZIP), api.ArchiveAsked)
    async def pack_folder(self, request: Request) -> Reply:
        """Pack a folder."""
        teacher, asked = await self._teachers.read(request, api.ArchiveAsked)
        await self._check(request, partial(check_folder, asked.folder))
        packed = await self._readers.perform(teacher.tenant, messages.PackFolder(asked.folder), bytes)
        return Reply(HTTPStatus.OK, packed, ZIP, {"Content-Disposition": "attachment"})

    async def _check(self, request: Request, check: Callable[[], None]) -> None:
        """Refuse a folder before it takes a reader."""
        try:
            await self._context.offload(request, MIB, check)
        except FolderTooLarge as error:
            raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, str(error)) from error
        except ConfigError as error:
            raise invalid("$.folder", str(error)) from error
