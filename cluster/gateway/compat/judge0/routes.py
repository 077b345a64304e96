"""Judge0's endpoints for submissions, alone and in batches."""

from __future__ import annotations

import uuid
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from functools import partial
from http import HTTPStatus
from typing import Any

import attrs
import msgspec

from twisted.internet.defer import Deferred
from twisted.web.server import Request

from cluster.api.schemas import URL_MAX
from cluster.errors import Unavailable
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.audience import PROGRAMS
from cluster.gateway.auth.tokens import Caller, Header, TokenRequired
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.judge0 import attributes as judge0
from cluster.gateway.compat.judge0 import filesystem
from cluster.gateway.compat.judge0 import results as judge0_results
from cluster.gateway.compat.judge0.about import UNKNOWN, Judge0About
from cluster.gateway.compat.judge0.attributes import Given, Rejected, Submission
from cluster.gateway.compat.judge0.listing import label_of, list_page
from cluster.gateway.compat.judge0.query_and_body import Parameters, parameters_of
from cluster.gateway.compat.judge0.results import NotText, Timestamps
from cluster.gateway.compat.judge0.statistics import Statistics
from cluster.gateway.jobs.batches import JobBatches
from cluster.gateway.jobs.jobs import JobRequest, Unsupported
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.parsing.ignored_input import bounded_items, ignored_headers
from cluster.gateway.problems import TEXT, BadRequest, HttpProblem, Reply, encode_reply
from cluster.gateway.routes.interfaces import Interface
from cluster.gateway.routes.query_parameters import argument
from cluster.gateway.routes.responses import cache_headers, entry_headers
from cluster.gateway.routes.route import Route, route, routes_of
from cluster.gateway.server.large_json import encode_large_json, encode_large_reply
from cluster.gateway.server.requests import body_of
from cluster.limits import MIB
from cluster.wire.jobs import JobResult, Program, Refusal, RefusalReason

BATCH_BYTES = 32 * MIB
"""Maximum bytes of the submissions that one response shows, as it is made in memory.

The same submission may be in it twenty times.
"""

FIELDS_CHARACTERS_MAX = 4096
"""Characters of the parameter `fields`; the names of all have 500."""

_FIXED_ERRORS: Mapping[HTTPStatus, object] = {
    HTTPStatus.NOT_FOUND: UNKNOWN,
    HTTPStatus.SERVICE_UNAVAILABLE: {"error": "queue is full"},
}
_ENOUGH = "there should be at least one submission in a batch"
_TOO_LARGE = "these submissions are too large to be shown together: ask for fewer at once"
_TOO_MANY = f"number of submissions in a batch should be less than or equal to {judge0.BATCH_MAX}"


class _Note(msgspec.Struct, frozen=True, tag="judge0"):
    """The data that is kept with a job; the submission is without its program, which the job has."""

    submission: Submission
    ignored: tuple[str, ...] = ()


class _NoteOfIgnored(msgspec.Struct, frozen=True):
    """One field of `_Note`, which is decoded without a copy of the submission."""

    ignored: tuple[str, ...] = ()


class Judge0(Interface[CompatContext]):
    """The endpoints. A refusal is an object with an `error`, or one with the mistakes by attribute."""

    def __init__(self, context: CompatContext) -> None:
        """Submissions are kept with the gateway's jobs, and forgotten with them."""
        super().__init__(context)
        self.body_paths = dict.fromkeys(("/submissions", "/submissions/batch"), Access.spend)
        context.callbacks.describe.append(self._describe)
        context.jobs.on_end.append(self._count)
        self._batches = JobBatches(context.jobs)
        self._statistics = Statistics()
        self._about = Judge0About(context, self._statistics)

    def refuse(self, problem: HttpProblem) -> Reply:
        """A client that may submit, but not list, gets 403. Judge0's 404 and 503 have fixed texts."""
        status = HTTPStatus.FORBIDDEN if isinstance(problem, TokenRequired) else problem.status
        document = _FIXED_ERRORS.get(status, {"error": problem.detail})
        return attrs.evolve(encode_reply(document, status, problem.headers), cause=problem.detail)

    def routes(self) -> Iterable[Route]:
        return (*super().routes(), *routes_of(self._about))

    # --- submissions --------------------------------------------------------------------------------

    @route("POST", "/submissions", to=PROGRAMS)
    async def create(self, request: Request) -> Reply:
        """Accept a submission; with `wait=true` return its result."""
        caller = self._context.sender(request)
        given, size = await self._read_parameters(request)
        fields = _fields(given)
        wait = _flag(given, "wait")
        encoded = _flag(given, "base64_encoded")
        try:
            job = await self._open(request, given, size, encoded, caller, wait=wait)
        except Rejected as rejected:
            return encode_reply(rejected.errors, HTTPStatus.UNPROCESSABLE_ENTITY)
        token = _token(job)
        if not wait:
            return encode_reply({"token": token}, HTTPStatus.CREATED, _headers([job]))
        await job.wait()
        if (refusal := _find_overload(job)) is not None:
            raise HttpProblem(HTTPStatus.SERVICE_UNAVAILABLE, refusal.message)
        try:
            return await self._reply_with(job, fields, base64=encoded, status=HTTPStatus.CREATED)
        except NotText:
            error = judge0_results.NOT_TEXT.format(what="this submission")
            return encode_reply({"error": error, "token": token}, HTTPStatus.CREATED)

    @route("POST", "/submissions/batch", to=PROGRAMS)
    async def create_batch(self, request: Request) -> Reply:
        """Accept up to twenty submissions, or none; the responses are in their order, errors included."""
        jobs: list[StoredJob] = []
        try:
            caller = self._context.sender(request)
            given, size = await self._read_parameters(request)
            encoded = _flag(given, "base64_encoded")
            responses: list[object] = []
            for number, one in enumerate(_batch(given.get("submissions"))):
                if number:  # the first was counted with the request
                    self._context.access.spend(caller)
                try:
                    job = await self._open(
                        request, one if isinstance(one, dict) else {}, size, encoded, caller, wait=False
                    )
                except Rejected as rejected:
                    responses.append(rejected.errors)
                else:
                    jobs.append(job)
                    responses.append({"token": _token(job)})
        except HttpProblem:
            for job in jobs:  # the client never gets their tokens
                await self._context.jobs.delete(job)
            raise
        return encode_reply(
            responses, HTTPStatus.CREATED if jobs else HTTPStatus.UNPROCESSABLE_ENTITY, _headers(jobs)
        )

    @route("GET", "/submissions")
    async def index(self, request: Request) -> Reply:
        """Return the caller's own submissions, in pages."""
        given = parameters_of(request.args)
        base64 = _flag(given, "base64_encoded")
        fields = _fields(given)
        caller = self._context.caller(request)
        self._context.access.read(caller)
        ids, meta = await list_page(self._batches, caller.name or "", given)
        found = await _together(self._context.jobs.get(job) for job in ids)
        jobs = [job for job in found if job is not None]
        return await self._reply_with_all(jobs, fields, {"meta": meta}, base64=base64)

    @route("GET", "/submissions/<token>", to=PROGRAMS)
    async def show(self, request: Request, token: str) -> Reply:
        """Return the present state of a submission."""
        given = parameters_of(request.args)
        try:
            fields = _fields(given)
            job = await self._find(request, token)
            return await self._reply_with(job, fields, base64=_flag(given, "base64_encoded"))
        except NotText as error:
            raise BadRequest(judge0_results.NOT_TEXT.format(what="this submission")) from error

    @route("GET", "/submissions/batch", to=PROGRAMS)
    async def show_batch(self, request: Request) -> Reply:
        """Return several submissions; null for each that is not known."""
        given = parameters_of(request.args)
        asked = str(request.getHeader("Tokens") or given.get("tokens") or "")
        tokens = [token for token in asked.strip().split(",") if token]
        base64 = _flag(given, "base64_encoded")
        fields = _fields(given)
        caller = self._context.caller(request)
        jobs = await _together(self._known(token, caller) for token in _batch(tokens))
        return await self._reply_with_all(jobs, fields, {}, base64=base64)

    @route("DELETE", "/submissions/<token>", to=PROGRAMS)
    async def destroy(self, request: Request, token: str) -> Reply:
        """Delete a submission that has ended, and return its attributes once more, in base64."""
        fields = _fields(parameters_of(request.args))
        job = await self._find(request, token)
        if job.response is None:
            state = judge0_results.PROCESSING
            name = judge0_results.STATUSES[state]
            raise BadRequest(f"submission cannot be deleted because its status is {state} ({name})")
        reply = await self._reply_with(job, fields, base64=True)
        await self._context.jobs.delete(job)
        return reply

    @route("POST", "/authenticate", to=PROGRAMS)
    async def authenticate(self, request: Request) -> Reply:
        """Return whether a token is good, which some clients ask first, with the token in the address."""

        def sent(name: str) -> str | None:
            return request.getHeader(name) or argument(request, name.encode())

        known = self._context
        try:
            known.access.caller(known.authorization(sent) or _as_user(known, sent))
        except HttpProblem as problem:
            return Reply(problem.status, b"", TEXT, problem.headers)
        return Reply(HTTPStatus.OK, b"", TEXT)

    @route("POST", "/authorize", to=PROGRAMS)
    async def authorize(self, request: Request) -> Reply:
        """Return whether the sender may list and delete submissions: whoever has a token may, his own."""
        return await self.authenticate(request)

    # --- shared by the endpoints --------------------------------------------------------------------

    async def _read_parameters(self, request: Request) -> tuple[Parameters, int]:
        """Return the parameters of a request, and the size of its body."""
        body = body_of(request)
        parse = partial(parameters_of, request.args, request.getHeader("Content-Type"), body)
        try:
            return await self._context.offload(request, len(body), parse), len(body)
        except ValueError as error:
            raise BadRequest(str(error)) from error

    def _check_callback(self, url: object) -> str:
        """Return why a callback URL is refused. This may log, so the offloader can't do it."""
        text = url.strip()[: URL_MAX + 1] if isinstance(url, str) else "" if url is None else "no text"
        return self._context.callbacks.refusal(text) if text else ""

    async def _open(
        self, request: Request, given: Given, size: int, encoded: bool, caller: Caller, *, wait: bool
    ) -> StoredJob:
        context = self._context
        ignored = [name for name in ("wait", "base64_encoded") if _is_misspelt(given.get(name))]
        refusal = self._check_callback(given.get("callback_url"))
        translate = partial(
            judge0.submission_of,
            given,
            encoded,
            context.releases(),
            context.limits,
            context.limits_max,
            context.settings.source_bytes,
            lambda _url: refusal,
            ignored.append,
        )
        size += judge0.EXTRACT_BYTES if given.get("additional_files") else 0
        submission = await context.jobs.offloader.run(size, caller.name or "", translate)
        context.ignored.log(ignored)
        note = _Note(msgspec.structs.replace(submission, program=Program(())), bounded_items(ignored))
        is_asked = filesystem.FIELD in str(given.get("fields"))[:FIELDS_CHARACTERS_MAX].split(",")
        asked = JobRequest(
            filesystem.with_returned_files(submission.program, is_asked=is_asked),
            context.options_for(request, caller),
            note=msgspec.msgpack.encode(note),
            label=label_of(caller.name),
            callback=submission.callback_url,
        )
        try:
            return await (context.jobs.run if wait else context.jobs.send)(asked)
        except Unavailable as error:
            raise HttpProblem(HTTPStatus.SERVICE_UNAVAILABLE, str(error)) from None
        except Unsupported as error:
            raise HttpProblem(HTTPStatus.UNPROCESSABLE_ENTITY, str(error)) from None

    def _describe(self, job: StoredJob) -> Deferred[bytes] | None:
        """Return what a callback reports about a submission; None for a job of another interface."""
        if _note_of(job) is None:
            return None
        build = self._prepare_document(job, judge0_results.DEFAULT_FIELDS, base64=True)
        return self._context.jobs.offloader.run(job.size, job.tenant, lambda: encode_large_json(build()))

    async def _known(self, token: str, caller: Caller) -> StoredJob | None:
        self._context.access.read(caller)
        try:
            job = await self._context.jobs.get(uuid.UUID(token).hex)
        except ValueError:
            return None
        if job is None or self._context.access.hides(job.tenant, caller):
            return None
        return None if _note_of(job) is None else job

    async def _find(self, request: Request, token: str) -> StoredJob:
        if (job := await self._known(token, self._context.caller(request))) is None:
            raise HttpProblem(HTTPStatus.NOT_FOUND, "there is no such submission")
        return job

    def _version(self, job: StoredJob, language: int) -> str:
        """Return the version of the JDK that ran a submission, or is to run it."""
        result = None if job.response is None else job.response.result
        if isinstance(result, JobResult) and result.compilation is not None and result.compilation.java:
            return result.compilation.java
        known = self._context
        return judge0.version_of(language, known.default_version, known.releases())

    def _reply_with(
        self, job: StoredJob, fields: tuple[str, ...], *, base64: bool, status: int = HTTPStatus.OK
    ) -> Deferred[Reply]:
        build = self._prepare_document(job, fields, base64=base64)
        headers = _headers([job])
        return self._context.jobs.offloader.run(
            job.size, job.tenant, lambda: encode_large_reply(build(), status, headers)
        )

    async def _reply_with_all(
        self, jobs: Sequence[StoredJob | None], fields: tuple[str, ...], more: Given, *, base64: bool
    ) -> Reply:
        builders = [
            None if job is None else self._prepare_document(job, fields, base64=base64) for job in jobs
        ]
        known = [job for job in jobs if job is not None]
        headers = _headers(jobs)

        def encode() -> Reply:
            documents = [None if build is None else build() for build in builders]
            return encode_large_reply({"submissions": documents, **more}, headers=headers)

        size = sum(job.size for job in known)
        tenant = known[0].tenant if known else ""
        try:
            return await self._context.jobs.offloader.run(size, tenant, encode)
        except NotText as error:
            raise BadRequest(judge0_results.NOT_TEXT.format(what="one or more submissions")) from error

    def _count(self, job: StoredJob) -> None:
        note = _note_of(job)
        if note is not None and job.response is not None:
            translate = partial(judge0_results.ended_of, job.response, note.submission)
            self._context.jobs.offloader.run(job.size, job.tenant, translate).addCallback(
                lambda ended: self._statistics.count(job.created, note.submission.language_id, ended.status)
            )

    def _prepare_document(
        self, job: StoredJob, fields: tuple[str, ...], *, base64: bool
    ) -> Callable[[], dict[str, Any]]:
        """Return work for the offloader that builds the document of a submission as it is now."""
        note = _note_of(job)
        assert note is not None  # noqa: S101 (for the type checker: `_known` has looked)
        token = _token(job)
        submission = note.submission
        response = job.response
        times = Timestamps(job.created, job.ended)
        version = self._version(job, submission.language_id)

        def build() -> dict[str, Any]:
            ended = None if response is None else judge0_results.ended_of(response, submission)
            return judge0_results.document(
                token, submission, ended, times, fields, base64=base64, version=version
            )

        return build


async def _together(found: Iterable[Awaitable[StoredJob | None]]) -> list[StoredJob | None]:
    """Read jobs one after the other, up to as many as can be shown together."""
    jobs: list[StoredJob | None] = []
    size = 0
    for one in found:
        job = await one
        size += 0 if job is None else job.size
        if size > BATCH_BYTES:
            raise HttpProblem(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, _TOO_LARGE)
        jobs.append(job)
    return jobs


def _note_of(job: StoredJob) -> _Note | None:
    """Return what was kept with a job; None if the job did not come through this interface."""
    try:
        return msgspec.msgpack.decode(job.note, type=_Note) if job.note else None
    except msgspec.MsgspecError:
        return None


def _headers(jobs: Iterable[StoredJob | None]) -> dict[str, str]:
    """Return the headers that say what these submissions ignored, and whether any result is cached."""
    known = [job for job in jobs if job is not None]
    notes = (msgspec.msgpack.decode(job.note, type=_NoteOfIgnored) for job in known)
    headers = ignored_headers(item for note in notes for item in note.ignored)
    if results := [job.response for job in known if job.response is not None]:
        headers |= cache_headers(max(results, key=lambda result: (result.cached, result.age_s)))
        if len(known) == 1:
            headers |= entry_headers(results[0])
    return headers


def _token(job: StoredJob) -> str:
    return str(uuid.UUID(job.id))


def _find_overload(job: StoredJob) -> Refusal | None:
    result = None if job.response is None else job.response.result
    if isinstance(result, Refusal) and result.reason in {RefusalReason.OVERLOADED, RefusalReason.STOPPING}:
        return result
    return None


def _batch(given: object) -> list[Any]:
    """Return the batch, if it is a list of one to twenty."""
    if not isinstance(given, list) or not given:
        raise BadRequest(_ENOUGH)
    if len(given) > judge0.BATCH_MAX:
        raise BadRequest(_TOO_MANY)
    return given


def _fields(given: Given) -> tuple[str, ...]:
    asked = given.get("fields") or ""
    if not isinstance(asked, str) or len(asked) > FIELDS_CHARACTERS_MAX:
        raise BadRequest("invalid fields: write their names with commas between them")
    fields, unknown = judge0_results.fields_of(asked)
    if unknown:
        raise BadRequest(f"invalid fields: [{', '.join(unknown)[:500]}]")
    return fields


def _flag(given: Given, name: str) -> bool:
    return given.get(name) == "true"


def _is_misspelt(flag: object) -> bool:
    """Whether a flag has a value such as `True` or `1`, which Judge0 takes for false."""
    return bool(flag) and flag != "true" and str(flag).lower() not in {"false", "0"}


def _as_user(known: CompatContext, sent: Header) -> str | None:
    """Return the token that a client sends as the name of its user, which Judge0 has beside the token."""
    return known.authorization(lambda name: sent("X-Auth-User") if name == "X-Auth-Token" else None)
