"""Jobe's endpoints: languages, runs, and files by id, below the address that CodeRunner is given."""

from __future__ import annotations

import binascii
from collections import OrderedDict
from functools import partial
from http import HTTPStatus
from threading import Lock

import msgspec

from twisted.web.server import Request

from cluster.api.schemas import FILES_MAX
from cluster.core.shared.quota import Quota
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.audience import PROGRAMS, PUBLIC
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.jobe import translate as jobe
from cluster.gateway.parsing.json_body import JsonLimitError, parse_json
from cluster.gateway.problems import BadRequest, HttpProblem, Reply, encode_reply
from cluster.gateway.routes.interfaces import Interface
from cluster.gateway.routes.route import route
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
        key = (tenant, file_id)
        size = _size(key, data)
        with self._lock:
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


class Jobe(Interface[CompatContext]):
    """The endpoints."""

    def __init__(self, context: CompatContext) -> None:
        super().__init__(context)
        self.body_paths = {f"{BASE}/runs": Access.spend, f"{BASE}/files/": Access.spend_upload}
        self._files = Files(context.settings.compat.files_bytes)

    def refuse(self, problem: HttpProblem) -> Reply:
        """CodeRunner expects a JSON string, with 403 for a bad key, and 401 for too many submissions."""
        if problem.status == HTTPStatus.UNAUTHORIZED:
            return encode_reply(problem.detail, HTTPStatus.FORBIDDEN)
        is_limited = problem.status == HTTPStatus.TOO_MANY_REQUESTS
        status = HTTPStatus.UNAUTHORIZED if is_limited else problem.status
        return encode_reply(problem.detail, status, problem.headers)

    @route("GET", f"{BASE}/languages", to=PUBLIC)
    async def languages(self, _request: Request) -> Reply:
        """List the languages, each with its version."""
        return encode_reply(jobe.languages(self._context.default_version, self._context.releases()))

    @route("POST", f"{BASE}/runs", to=PROGRAMS)
    async def runs(self, request: Request) -> Reply:
        """Compile and run a program, and wait for its result."""
        context = self._context
        ignored: list[str] = []
        caller = context.sender(request)
        body = body_of(request)
        translate = partial(
            jobe.program_of,
            body,
            context.releases(),
            context.limits,
            context.limits_max,
            context.settings.source_bytes,
            lambda file: self._files.get(caller.name, file),
            ignored.append,
        )
        size = len(body) + FILES_MAX * self._files.held  # it may list the largest file again and again
        try:
            program = await context.offload(request, size, translate)
        except jobe.Overload:
            return encode_reply(jobe.RunResponse(None, jobe.SERVER_OVERLOAD))
        headers = context.ignored.report(ignored)
        response = await context.run(program, context.options_for(request, caller))
        return await context.reply_with(request, response, jobe.result_of, headers)

    @route("PUT", f"{BASE}/files/<file>", to=PROGRAMS)
    async def put_file(self, request: Request, file: str) -> Reply:
        """Keep a file under its id, for its tenant; it counts towards the tenant's rate of uploads."""
        caller = sender_of(request, self._context.access, self.read_token, Access.spend_upload)
        if not jobe.valid_file_id(file):
            raise BadRequest("put: the file id must be 8 to 128 letters and digits")
        body = body_of(request)
        data = await self._context.offload(request, len(body), lambda: _decode_upload(file, body))
        if not self._files.put(caller.name, file, data):
            text = f"put: file {file} is larger than {self._context.settings.compat.files_bytes} bytes"
            return encode_reply(text, HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        return Reply(HTTPStatus.NO_CONTENT)

    @route("GET", f"{BASE}/files/<file>", to=PROGRAMS)
    async def has_file(self, request: Request, file: str) -> Reply:
        """Return whether a file is here (HEAD, and GET)."""
        if self._files.get(self._context.caller(request).name, file) is None:
            return encode_reply("head: file not found", HTTPStatus.NOT_FOUND)
        return Reply(HTTPStatus.NO_CONTENT)


class _Upload(msgspec.Struct):
    file_contents: str


def _decode_upload(file: str, body: bytes) -> bytes:
    try:
        sent = parse_json(json_of(body), _Upload)
    except JsonLimitError as error:
        raise BadRequest(f"put: {error}") from error
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise BadRequest("put: missing file_contents parameter") from error
    try:
        return binascii.a2b_base64(sent.file_contents, strict_mode=True)
    except (binascii.Error, ValueError) as error:
        raise BadRequest(f"put: contents of file {file} are not valid base-64") from error
