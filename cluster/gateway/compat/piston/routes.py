"""Piston's endpoints below `/api/v2`."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from http import HTTPStatus

import attrs

from twisted.web.server import Request

from cluster.gateway.auth.audience import PROGRAMS, PUBLIC
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.piston import translate as piston
from cluster.gateway.compat.piston.connect import PistonSocket
from cluster.gateway.compat.piston.translate import PistonError
from cluster.gateway.problems import JSON, HttpProblem, Reply, encode_reply
from cluster.gateway.routes.context import weigh_response
from cluster.gateway.routes.interfaces import Interface
from cluster.gateway.routes.responses import cache_headers, entry_headers, job_headers, status_of
from cluster.gateway.routes.route import Route, route, routes_of
from cluster.gateway.server.large_json import encode_large_reply
from cluster.gateway.server.requests import body_of
from cluster.wire.jobs import Refusal, RefusalReason

BASE = "/api/v2"
BASES = (BASE, f"{BASE}/piston")
"""The beginnings of the paths: a server of one's own has the first, the public one has the second."""


class Piston(Interface):
    """The endpoints. A refusal is an object with a `message`."""

    def __init__(self, context: CompatContext) -> None:
        """Serve requests with `context`; no data is kept between them."""
        self._context = context
        self._socket = PistonSocket(context, f"{BASE}/connect")

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        return (GuardedRoute(f"{base}/execute", self._context.authorization, _refused) for base in BASES)

    def routes(self) -> Iterable[Route]:
        own = tuple(routes_of(self, self._socket))
        return (attrs.evolve(each, path=base + each.path) for base in BASES for each in own)

    @route("GET", "/runtimes", to=PUBLIC)
    async def runtimes(self, _request: Request) -> Reply:
        """List the runtimes: one for each JDK in the cluster."""
        return encode_reply(
            [
                {"language": piston.LANGUAGE, "version": version, "aliases": list(piston.ALIASES)}
                for version in self._context.versions()
            ]
        )

    @route("GET", "/packages", to=PUBLIC)
    async def packages(self, _request: Request) -> Reply:
        """List the JDKs as packages, all installed."""
        return encode_reply(
            [
                {"language": piston.LANGUAGE, "language_version": version, "installed": True}
                for version in self._context.versions()
            ]
        )

    @route("POST", "/packages", to=PUBLIC)
    async def install(self, request: Request) -> Reply:
        """Respond as if a JDK was installed just now, if one that fits is there; none is ever installed."""
        try:
            version = piston.package_of(body_of(request), self._context.versions())
        except PistonError as error:
            return encode_reply({"message": str(error)}, HTTPStatus.BAD_REQUEST)
        if version is None:
            return encode_reply({"message": "Requested package does not exist"}, HTTPStatus.NOT_FOUND)
        return encode_reply({"language": piston.LANGUAGE, "version": version})

    @route("POST", "/execute", to=PROGRAMS)
    async def execute(self, request: Request) -> Reply:
        """Compile and run a program, and wait for its result."""
        context = self._context
        ignored: list[str] = []
        try:
            caller = context.sender(request)
            if not (request.getHeader("Content-Type") or "").lower().startswith(JSON):
                return encode_reply({"message": "requests must be of type application/json"}, 415)
            body = body_of(request)
            translate = partial(
                piston.program_of,
                body,
                context.versions(),
                context.default_version,
                context.limits,
                context.limits_max,
                context.settings.source_bytes,
                ignored.append,
            )
            program, version = await context.offload(request, len(body), translate)
            headers = context.ignored.report(ignored)
            response = await context.run_for(request, program, caller)
        except PistonError as error:
            return encode_reply({"message": str(error)}, HTTPStatus.BAD_REQUEST)
        except HttpProblem as problem:
            return _refused(problem)
        result = response.result
        if isinstance(result, Refusal) and result.reason is RefusalReason.UNSUPPORTED:
            return encode_reply({"message": result.message}, HTTPStatus.BAD_REQUEST)
        if piston.is_unfinished(result):
            message = {"message": result.message or "the cluster could not run it: try again"}
            return encode_reply(message, status_of(result), job_headers(response))
        headers |= cache_headers(response) | entry_headers(response)
        return await context.offload(
            request,
            weigh_response(response),
            lambda: encode_large_reply(piston.execution_of(response, version), headers=headers),
        )


def _refused(problem: HttpProblem) -> Reply:
    return encode_reply({"message": problem.detail}, problem.status, problem.headers)
