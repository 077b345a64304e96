"""`POST /mcp`: the tools for assistants that reach a gateway over the network.

Programs go the way of those of `/v1/run`: the same tokens, rates, limits and queue.
"""

from __future__ import annotations

import importlib.util
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from http import HTTPStatus
from typing import Any

from twisted.internet.defer import Deferred, succeed
from twisted.logger import Logger
from twisted.web.server import Request

from cluster.api.requests import encode_request
from cluster.api.schemas import Problem, ProgramResult, RunRequest, Runtimes
from cluster.errors import JobError, Unavailable
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.audience import PROGRAMS
from cluster.gateway.auth.origins import Origins
from cluster.gateway.cluster_view import ClusterView
from cluster.gateway.core_bridge import SubmitOptions
from cluster.gateway.jobs.jobs import shielded
from cluster.gateway.mcp import MISSING
from cluster.gateway.mcp.asgi import Application, Bridge
from cluster.gateway.parsing.json_body import check_json_limits
from cluster.gateway.parsing.request_parser import ParsedRequest
from cluster.gateway.parsing.run_request import program_of, read_request
from cluster.gateway.problems import JSON, HttpProblem, Reply, encode_reply
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.files import FileRoutes
from cluster.gateway.routes.interfaces import Interface
from cluster.gateway.routes.responses import result_of
from cluster.gateway.routes.route import route
from cluster.gateway.routes.runtimes import runtimes_of
from cluster.gateway.server.requests import body_of, correlation_of
from cluster.wire.jobs import Refusal, RefusalReason

PATH = "/mcp"

_CORRELATION = "javacluster.correlation"
_CALLER = "javacluster.caller"
"""The key under which the application's scope has the sender."""

_REFUSED = -32000
"""The JSON-RPC code of errors that belong to no method; the message reports more."""


class Mcp(Interface[RouteContext]):
    """The endpoint. `javacluster node` has loaded the SDK before the reactor runs."""

    _log = Logger()

    def __init__(self, context: RouteContext) -> None:
        """Start the SDK's application, if the SDK is installed."""
        super().__init__(context)
        self.body_paths = {PATH: Access.spend}
        # The protocol asks for this check of every request; the gateway's own leaves some to browsers.
        self._origins = Origins(context.settings.cors_origins, lambda: context.access.needed)
        self._files = FileRoutes(context)
        self._bridge: Bridge | None = None
        self._calls = 0
        self._drained: Deferred[None] | None = None
        if importlib.util.find_spec("mcp") is None:
            self._log.warn("/mcp is not available: {why}", why=MISSING)
        else:
            self._bridge = Bridge(context.node.clock, self._application)

    def refuse(self, problem: HttpProblem) -> Reply:
        error = {"jsonrpc": "2.0", "id": None, "error": {"code": _REFUSED, "message": problem.detail}}
        return encode_reply(error, problem.status, problem.headers)

    def drain(self, timeout_s: float) -> Deferred[None]:
        """Return a Deferred that fires once all calls have their responses, or after the timeout.

        The core's own drain ends earlier: a result still has to pass through the SDK's thread.
        """
        if not self._calls:
            return succeed(None)
        self._drained = Deferred()
        return shielded(self._drained).addTimeout(
            timeout_s, self._context.node.clock, lambda _result, _timeout_s: None
        )

    @route("POST", PATH, to=PROGRAMS)
    async def message(self, request: Request) -> Reply:
        """Respond to a message of the Model Context Protocol."""
        if not self._origins.may_call(PATH.encode(), request.getHeader):
            text = "this web page may not call the gateway: `gateway.cors_origins` lists the permitted ones"
            raise HttpProblem(HTTPStatus.FORBIDDEN, text)
        caller = self._context.sender(request)
        body = body_of(request)
        await self._context.offload(request, len(body), lambda: check_json_limits(body))
        if self._bridge is None:
            raise HttpProblem(HTTPStatus.NOT_IMPLEMENTED, MISSING)
        scope = {
            "type": "http",
            "http_version": "1.1",
            "method": "POST",
            "path": PATH,
            "query_string": b"",
            "headers": [
                (name.lower(), value)
                for name, values in request.requestHeaders.getAllRawHeaders()
                for value in values
            ],
            _CALLER: caller,
            _CORRELATION: correlation_of(request),
        }
        self._calls += 1
        try:
            return await self._bridge.answer(scope, body)
        finally:
            self._calls -= 1
            if not self._calls and self._drained is not None:
                drained = self._drained
                self._drained = None
                self._context.node.clock.callLater(0, drained.callback, None)  # after the response

    @asynccontextmanager
    async def _application(self) -> AsyncIterator[Application]:
        """Make the SDK's application; this runs in the thread of the bridge."""
        from mcp.server.streamable_http_manager import StreamableHTTPSessionManager

        from cluster.gateway.mcp.server import server_of

        logging.getLogger("mcp").setLevel(logging.ERROR)  # warnings are of what clients sent
        manager = StreamableHTTPSessionManager(
            server_of(self),
            json_response=True,
            stateless=True,
            json_cancel_on_disconnect=True,
            max_request_body_size=self._context.settings.source_bytes,
        )
        async with manager.run():
            yield manager.handle_request

    async def run(self, request: RunRequest, context: Any) -> ProgramResult:
        """Run a request as `/v1/run` does; called in the thread of the bridge."""
        from cluster.gateway.mcp.server import NotTaken

        known = self._context
        caller = context.scope[_CALLER]
        assert self._bridge is not None  # noqa: S101 (for the type checker: its application calls this)
        try:
            asked = read_request(encode_request(request), JSON, None)
            program = program_of(asked, known.limits, known.limits_max, known.settings.source_bytes)
            if program.uploads:
                resolve = partial(self._files.resolve, caller.name or "", ParsedRequest(program))
                program = (await self._bridge.in_reactor(resolve)).program
        except HttpProblem as problem:
            raise JobError(problem.detail) from problem

        options = SubmitOptions(
            tenant=caller.name or "", share=caller.share, correlation=context.scope[_CORRELATION]
        )
        response = await self._bridge.in_reactor(partial(known.run, program, options))
        view = await self._bridge.in_reactor(self._view)
        result = result_of(response, lambda: view)
        if isinstance(result, Problem):
            refusal = response.result if result.status == HTTPStatus.SERVICE_UNAVAILABLE else None
            if isinstance(refusal, Refusal) and refusal.reason is not RefusalReason.STOPPING:
                raise NotTaken(result.detail, refusal.retry_after_s)
            if result.status == HTTPStatus.UNPROCESSABLE_ENTITY:
                raise JobError(result.detail)
            raise Unavailable(result.detail if result.host_fault else f"{result.detail}; try again")
        return result

    async def _view(self) -> ClusterView:
        return self._context.node.view()

    async def runtimes(self) -> Runtimes:
        """Return what programs may use; called in the thread of the bridge."""
        known = self._context
        assert self._bridge is not None  # noqa: S101 (as above)
        view = await self._bridge.in_reactor(self._view)
        return runtimes_of(view, known.settings, known.limits, known.limits_max)
