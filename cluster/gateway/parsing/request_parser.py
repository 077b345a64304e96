"""A decoded request to run a program, and who sent it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

import attrs
from msgspec import UNSET

from twisted.web.server import Request

from cluster.api.schemas import KEY_CHARACTERS_MAX, BatchedJob, JobAsked, RunRequest
from cluster.config import GatewaySettings
from cluster.config.tokens import OWNER
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.tokens import Caller
from cluster.gateway.core_bridge import SubmitOptions
from cluster.gateway.jobs.jobs import JobRequest
from cluster.gateway.parsing.headers import parse_cache_control
from cluster.gateway.parsing.run_request import decode_json, json_of, program_of, read_request
from cluster.gateway.problems import BadRequest, invalid
from cluster.gateway.server.requests import body_of, caller_of, correlation_of, sender_of
from cluster.limits import TENANT_MAX, Limits
from cluster.wire.jobs import Program

RunT = TypeVar("RunT", bound=RunRequest)


@attrs.frozen
class ParsedRequest(JobRequest):
    """A decoded request; `has_tests` is whether it has `tests`, for the JSON paths in error messages."""

    has_tests: bool = False


@attrs.frozen
class RequestParser:
    """Decodes requests; `limits` are for those that ask for none, `limits_max` bound what they ask for.

    `refusal` returns why no callback may go to a URL, or an empty text. For `offload` see
    `RouteContext`. `complete` checks and adds the files that a program names by their hashes.
    Each method raises `HttpProblem` if the sender may not send programs, or the request is wrong.
    """

    _access: Access
    _settings: GatewaySettings
    _limits: Limits
    _limits_max: Limits
    _refusal: Callable[[str], str]
    _offload: Callable[[Request, int, Callable[[], Any]], Awaitable[Any]]
    _complete: Callable[[Request, ParsedRequest], Awaitable[ParsedRequest]]

    async def read(self, request: Request) -> ParsedRequest:
        caller = sender_of(request, self._access)
        body = body_of(request)
        kind = _kind_of(request)
        asked, program = await self._decode(request, len(body), lambda: read_request(body, *kind))
        return await self._complete(request, self._sent(request, caller, asked, program, key_of(request)))

    async def read_message(self, request: Request, caller: Caller, body: bytes) -> ParsedRequest:
        """Decode the request in a WebSocket's first message; its sender's rate has counted it."""
        asked, program = await self._decode(request, len(body), lambda: decode_json(body, RunRequest))
        if program.options.trace is not None:
            raise invalid(
                "$.trace", "an interactive run has no trace: send the input as `stdin` to `/v1/run`"
            )
        return await self._complete(request, self._sent(request, caller, asked, program, ""))

    async def read_job(self, request: Request) -> ParsedRequest | bytes:
        """Decode a request to `/v1/jobs`, or return its JSON if that is a list."""
        caller = sender_of(request, self._access)
        sent = body_of(request)
        kind = _kind_of(request)
        body: bytes = await self._offload(request, len(sent), lambda: json_of(sent, *kind))
        if body.lstrip(b" \t\r\n")[:1] == b"[":
            return body
        asked, program = await self._decode(request, len(body), lambda: decode_json(body, JobAsked))
        return await self._job(request, caller, asked, program, key_of(request))

    async def read_batched(self, request: Request, body: bytes) -> ParsedRequest:
        """Decode one program of several in a request."""
        asked, program = await self._decode(request, len(body), lambda: decode_json(body, BatchedJob))
        caller = caller_of(request, self._access)
        return await self._job(request, caller, asked, program, asked.idempotency_key)

    async def _decode(self, request: Request, size: int, decode: Callable[[], RunT]) -> tuple[RunT, Program]:
        def work() -> tuple[RunT, Program]:
            asked = decode()
            return asked, program_of(asked, self._limits, self._limits_max, self._settings.source_bytes)

        decoded: tuple[RunT, Program] = await self._offload(request, size, work)
        return decoded

    async def _job(
        self, request: Request, caller: Caller, asked: JobAsked, program: Program, key: str
    ) -> ParsedRequest:
        if asked.callback_method != "PUT" and not asked.callback:
            raise invalid("$.callback_method", "there is no `callback`: add its URL, or leave this out")
        if asked.callback and (why := self._refusal(asked.callback)):
            if not self._settings.compat.callback_allow:
                why = "this gateway sends no callbacks: `gateway.compat.callback_allow` lists permitted hosts"
            raise invalid("$.callback", why)
        sent = self._sent(request, caller, asked, program, key)
        sent = attrs.evolve(sent, callback=asked.callback, callback_method=asked.callback_method)
        return await self._complete(request, sent)

    def _sent(
        self, request: Request, caller: Caller, asked: RunRequest, program: Program, key: str
    ) -> ParsedRequest:
        read, write = parse_cache_control(request.getHeader("Cache-Control"))
        tenant = caller.name
        if tenant is None:
            # If the gateway has tokens, all clients without one share a queue: otherwise a client could get
            # more queues by inventing tenant names.
            tenant = "" if self._access.has_tenants else asked.tenant
        elif tenant == OWNER:
            tenant = f"{OWNER}{asked.tenant}"[:TENANT_MAX]
        options = SubmitOptions(
            read_cache=read,
            write_cache=write,
            tenant=tenant,
            share=caller.share,
            correlation=correlation_of(request),
        )
        return ParsedRequest(
            program,
            options,
            asked.progress,
            key,
            label=asked.label,
            has_tests=asked.tests is not UNSET,
        )


def _kind_of(request: Request) -> tuple[str | None, str | None]:
    return request.getHeader("Content-Type"), request.getHeader("Content-Encoding")


def key_of(request: Request) -> str:
    """Return the `Idempotency-Key`, or an empty text."""
    key = request.getHeader("Idempotency-Key")
    if key is not None and not (1 <= len(key) <= KEY_CHARACTERS_MAX and key.isascii() and key.isprintable()):
        raise BadRequest(
            f"Idempotency-Key must be 1 to {KEY_CHARACTERS_MAX} printable ASCII characters",
        )
    return key or ""
