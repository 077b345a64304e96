"""Piston's endpoints below `/api/v2`."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from http import HTTPStatus

import attrs

from twisted.web.server import Request

from cluster.gateway.auth.access import Access
from cluster.gateway.auth.audience import PROGRAMS, PUBLIC
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.piston import translate as piston
from cluster.gateway.compat.piston.connect import PistonSocket, read_program
from cluster.gateway.problems import JSON, HttpProblem, Reply, encode_reply
from cluster.gateway.routes.interfaces import Interface
from cluster.gateway.routes.responses import job_headers, status_of
from cluster.gateway.routes.route import Route, route, routes_of
from cluster.gateway.server.requests import body_of
from cluster.wire.jobs import Refusal, RefusalReason

BASE = "/api/v2"
BASES = (BASE, f"{BASE}/piston")
"""The beginnings of the paths: a server of one's own has the first, the public one has the second."""


class Piston(Interface[CompatContext]):
    """The endpoints. No data is kept between requests."""

    def __init__(self, context: CompatContext) -> None:
        super().__init__(context)
        self.body_paths = {f"{base}/execute": Access.spend for base in BASES}
        self._socket = PistonSocket(context, f"{BASE}/connect")

    def refuse(self, problem: HttpProblem) -> Reply:
        return encode_reply({"message": problem.detail}, problem.status, problem.headers)

    def routes(self) -> Iterable[Route]:
        own = (*super().routes(), *routes_of(self._socket))
        return (attrs.evolve(each, path=base + each.path) for base in BASES for each in own)

    @route("GET", "/runtimes", to=PUBLIC)
    async def runtimes(self, _request: Request) -> Reply:
        """List the runtimes: one for each JDK in the cluster."""
        entry = {"language": piston.LANGUAGE, "version": "", "aliases": []}
        return encode_reply([entry | {"version": version} for version in self._context.versions()])

    @route("GET", "/packages", to=PUBLIC)
    async def packages(self, _request: Request) -> Reply:
        """List the JDKs as packages, all installed."""
        entry = {"language": piston.LANGUAGE, "language_version": "", "installed": True}
        return encode_reply([entry | {"language_version": version} for version in self._context.versions()])

    @route("POST", "/packages", to=PUBLIC)
    async def install(self, request: Request) -> Reply:
        """Respond as if a JDK was installed just now, if one that fits is there; none is ever installed."""
        version = piston.package_of(body_of(request), self._context.versions())
        if version is None:
            return encode_reply({"message": "Requested package does not exist"}, HTTPStatus.NOT_FOUND)
        return encode_reply({"language": piston.LANGUAGE, "version": version})

    @route("POST", "/execute", to=PROGRAMS)
    async def execute(self, request: Request) -> Reply:
        """Compile and run a program, and wait for its result."""
        context = self._context
        caller = context.sender(request)
        if not (request.getHeader("Content-Type") or "").lower().startswith(JSON):
            return encode_reply({"message": "requests must be of type application/json"}, 415)
        program, version, ignored = await read_program(context, request, body_of(request))
        headers = context.ignored.report(ignored)
        response = await context.run(program, context.options_for(request, caller))
        result = response.result
        if isinstance(result, Refusal) and result.reason is RefusalReason.UNSUPPORTED:
            return encode_reply({"message": result.message}, HTTPStatus.BAD_REQUEST)
        if piston.is_unfinished(result):
            message = {"message": result.message or "the cluster could not run it: try again"}
            return encode_reply(message, status_of(result), job_headers(response))
        translate = partial(piston.execution_of, version=version)
        return await context.reply_with(request, response, translate, headers)
