"""Jobe's endpoints: languages, runs, and files by id, below the address that CodeRunner is given."""

from __future__ import annotations

import binascii
from collections import OrderedDict
from collections.abc import Iterable
from functools import partial
from http import HTTPStatus
from threading import Lock

import msgspec

from twisted.web.server import Request

from cluster.api.schemas import FILES_MAX
from cluster.core.shared.quota import Quota
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.audience import PROGRAMS, PUBLIC
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.jobe import translate as jobe
from cluster.gateway.compat.jobe.translate import JobeError
from cluster.gateway.parsing.json_body import JsonLimitError, parse_json
from cluster.gateway.problems import HttpProblem, Reply, encode_reply
from cluster.gateway.routes.context import weigh_response
from cluster.gateway.routes.interfaces import Interface
from cluster.gateway.routes.responses import cache_headers, entry_headers
from cluster.gateway.routes.route import route
from cluster.gateway.server.large_json import encode_large_reply
from cluster.gateway.server.requests import body_of, sender_of
from cluster.text_files import json_of

BASE = "/jobe/index.php/restapi"

FILE_OVERHEAD = 256
"""Bytes counted for a file in addition to its contents and its id, as empty files need memory, too."""


class Files:
    """Uploaded files by tenant and id, bounded by bytes.

    To free capacity, the tenant that holds most loses the file that was unused for longest
    (`core.shared.quota`).
    """

    def __init__(self, bytes_max: int) -> None:
        self._files: OrderedDict[tuple[str | None, str], bytes] = OrderedDict()
        self._quota = Quota(bytes_max)
        self._lock = Lock()
        """`get` is also called in the thread of the offloader."""

    @property
    def held(self) -> int:
        return self._quota.held

    def __len__(self) -> int:
        return len(self._files)

    def get(self, tenant: str | None, file_id: str) -> bytes | None:
        """Return a file's contents, or None if this tenant has no such file, or no longer."""
        key = (tenant, file_id)
        with self._lock:
            found = self._files.get(key)
            if found is not None:
                self._files.move_to_end(key)
        return found

    def put(self, tenant: str | None, file_id: str, data: bytes) -> bool:
        """Keep a file; return False when it is larger than the capacity that its tenant can have."""
        with self._lock:
            return self._put(tenant, file_id, data)

    def _put(self, tenant: str | None, file_id: str, data: bytes) -> bool:
        key = (tenant, file_id)
        size = _size(key, data)
        if key in self._files:
            self._drop(key)
        held = ((other, other[0] or "", _size(other, kept)) for other, kept in self._files.items())
        going = self._quota.evict_for(tenant or "", size, held)
        if going is None:
            return False
        for other in going:
            self._drop(other)
        self._files[key] = data
        self._quota.take(tenant or "", size)
        return True

    def _drop(self, key: tuple[str | None, str]) -> None:
        self._quota.release(key[0] or "", _size(key, self._files.pop(key)))


def _size(key: tuple[str | None, str], data: bytes) -> int:
    return len(data) + len(key[1]) + FILE_OVERHEAD


class Jobe(Interface):
    """The endpoints. A refusal is a JSON string, as CodeRunner expects."""

    def __init__(self, context: CompatContext) -> None:
        self._context = context
        self._files = Files(context.settings.compat.files_bytes)

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        authorization = self._context.authorization
        return (
            GuardedRoute(f"{BASE}/runs", authorization, _refused),
            GuardedRoute(f"{BASE}/files/", authorization, _refused, Access.spend_upload),
        )

    @route("GET", f"{BASE}/languages", to=PUBLIC)
    async def languages(self, _request: Request) -> Reply:
        """List the languages, each with its version."""
        return encode_reply(jobe.languages(self._context.default_version, self._context.releases()))

    @route("POST", f"{BASE}/runs", to=PROGRAMS)
    async def runs(self, request: Request) -> Reply:
        """Compile and run a program, and wait for its result."""
        settings = self._context.settings
        ignored: list[str] = []
        try:
            caller = self._context.sender(request)
            body = body_of(request)
            translate = partial(
                jobe.program_of,
                body,
                self._context.releases(),
                self._context.limits,
                self._context.limits_max,
                settings.source_bytes,
                lambda file: self._files.get(caller.name, file),
                ignored.append,
            )
            size = len(body) + FILES_MAX * self._files.held  # it may list the largest file again and again
            program = await self._context.offload(request, size, translate)
            headers = self._context.ignored.report(ignored)
            response = await self._context.run_for(request, program, caller)
            headers |= cache_headers(response) | entry_headers(response)
            return await self._context.offload(
                request,
                weigh_response(response),
                lambda: encode_large_reply(jobe.result_of(response), headers=headers),
            )
        except jobe.Overload:
            return encode_reply(jobe.RunResponse(None, jobe.SERVER_OVERLOAD))
        except JobeError as error:
            return encode_reply(error.text, error.status)
        except HttpProblem as problem:
            return _refused(problem)

    @route("PUT", f"{BASE}/files/<file>", to=PROGRAMS)
    async def put_file(self, request: Request, file: str) -> Reply:
        """Keep a file under its id, for its tenant; it counts towards the tenant's rate of uploads."""
        access = self._context.access
        authorization = self._context.authorization
        try:
            caller = sender_of(request, access, authorization, Access.spend_upload)
        except HttpProblem as problem:
            return _refused(problem)
        if not jobe.valid_file_id(file):
            return encode_reply(
                "put: the file id must be 8 to 128 letters and digits", HTTPStatus.BAD_REQUEST
            )
        body = body_of(request)
        try:
            data = await self._context.offload(request, len(body), lambda: _decode_upload(file, body))
        except JobeError as error:
            return encode_reply(error.text, error.status)
        if not self._files.put(caller.name, file, data):
            text = f"put: file {file} is larger than {self._context.settings.compat.files_bytes} bytes"
            return encode_reply(text, HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        return Reply(HTTPStatus.NO_CONTENT)

    @route("GET", f"{BASE}/files/<file>", to=PROGRAMS)
    async def has_file(self, request: Request, file: str) -> Reply:
        """Return whether a file is here (HEAD, and GET)."""
        try:
            caller = self._context.caller(request)
        except HttpProblem as problem:
            return _refused(problem)
        if self._files.get(caller.name, file) is None:
            return encode_reply("head: file not found", HTTPStatus.NOT_FOUND)
        return Reply(HTTPStatus.NO_CONTENT)


class _Upload(msgspec.Struct):
    file_contents: str


def _decode_upload(file: str, body: bytes) -> bytes:
    try:
        sent = parse_json(json_of(body), _Upload)
    except JsonLimitError as error:
        raise JobeError(f"put: {error}") from error
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise JobeError("put: missing file_contents parameter") from error
    try:
        return binascii.a2b_base64(sent.file_contents, strict_mode=True)
    except (binascii.Error, ValueError) as error:
        raise JobeError(f"put: contents of file {file} are not valid base-64") from error


def _refused(problem: HttpProblem) -> Reply:
    """Make a refusal as CodeRunner expects it: 403 for a bad key, and 401 for too many submissions."""
    unknown = problem.status == HTTPStatus.UNAUTHORIZED
    status = HTTPStatus.FORBIDDEN if unknown else HTTPStatus.UNAUTHORIZED
    return encode_reply(problem.detail, status, {} if unknown else problem.headers)
