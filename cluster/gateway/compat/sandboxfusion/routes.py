"""SandboxFusion's endpoints: `/run_code` and `/v1/ping`."""

from __future__ import annotations

import base64
import binascii
from collections.abc import Iterable
from functools import partial
from http import HTTPStatus

import attrs

from twisted.internet.defer import Deferred
from twisted.internet.task import deferLater
from twisted.web.server import Request

from cluster.gateway.auth.access import Access
from cluster.gateway.auth.audience import PROGRAMS, PUBLIC
from cluster.gateway.auth.tokens import Header
from cluster.gateway.backlog_window import PATIENCE_S, BacklogWindow, WindowSemaphore
from cluster.gateway.capacity import JOBS_PER_SLOT
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.older_jdk import SANDBOX_FUSION_JAVA, choose_release
from cluster.gateway.compat.sandboxfusion import translate as fusion
from cluster.gateway.compat.sandboxfusion.detached_calls import DetachedCalls
from cluster.gateway.compat.sandboxfusion.translate import Call, Unprocessable
from cluster.gateway.core_bridge import JobResponse, SubmitOptions
from cluster.gateway.jobs.dispatcher import QUEUE_S, RUN_MAX_S, SPARE_S, longest_s
from cluster.gateway.parsing.ignored_input import ignored_headers
from cluster.gateway.problems import HttpProblem, Reply, encode_reply
from cluster.gateway.routes.context import weigh_response
from cluster.gateway.routes.interfaces import Interface
from cluster.gateway.routes.openapi_parts import up_to
from cluster.gateway.routes.query_parameters import integer
from cluster.gateway.routes.responses import cache_headers, entry_headers
from cluster.gateway.routes.route import route
from cluster.gateway.server.large_json import encode_large_reply
from cluster.gateway.server.offloader import weigh_program
from cluster.gateway.server.requests import body_of, sender_of
from cluster.wire.jobs import Refusal, RefusalReason, Verdict

OUTAGE_S = 600.0
"""Seconds after which a call is given up whose turn it is, and which the cluster does not take."""
WAIT_MAX_S = 3600
"""The longest time for which a client may ask to wait (`wait`)."""
TRIES_MAX = 3
"""How often a program is run that a fault of the cluster ended."""
PAUSE_S = (0.1, 10.0)
"""The shortest and the longest pause before a call is sent again that the cluster did not take."""
PREPARATION_PAUSE_S = 1.0
"""The pause before a call is sent again whose JDK a worker is preparing for its first use."""

_FINAL = frozenset({RefusalReason.UNSUPPORTED, RefusalReason.STOPPING})
"""Reasons of refusals that this gateway would only repeat."""
_FAULTS = frozenset({Verdict.EXPIRED, Verdict.INTERNAL_ERROR})
"""Ends of a program that another try may change; one that lost several workers may be their end, too."""


class SandboxFusion(Interface[CompatContext]):
    """The endpoints."""

    def __init__(self, context: CompatContext) -> None:
        super().__init__(context)
        self.body_paths = {"/run_code": Access.spend}
        self._kept = DetachedCalls(context.node.clock)
        requests = context.jobs.requests
        window = BacklogWindow(lambda: JOBS_PER_SLOT * requests.slots(), per_tenant=requests.has_quantum)
        self._backlog = "calls" if requests.has_quantum else ""
        self._permits = WindowSemaphore(window)
        """A call waits here as long as its client does; the limits on connections and bodies bound them."""

    def refuse(self, problem: HttpProblem) -> Reply:
        return encode_reply({"detail": problem.detail}, problem.status, problem.headers)

    @route("GET", "/v1/ping", to=PUBLIC)
    async def ping(self, _request: Request) -> Reply:
        """Confirm that the service responds."""
        return encode_reply("pong")

    @route("POST", "/run_code", to=PROGRAMS, query={"wait": up_to(WAIT_MAX_S)})
    async def run_code(self, request: Request) -> Reply:
        """Compile and run a program, and wait for its result, if it has one within `wait` seconds."""
        context = self._context
        ignored: list[str] = []
        caller = sender_of(request, context.access, self.read_token)
        wait_s = integer(request, b"wait", 0, WAIT_MAX_S)
        body = body_of(request)
        translate = partial(
            fusion.call_of,
            body,
            context.limits,
            context.limits_max,
            context.settings.source_bytes,
            ignored.append,
            protected=context.settings.compat.protected_tests,
            java=choose_release(SANDBOX_FUSION_JAVA, context.default_version, context.releases()),
        )
        try:
            call = await context.offload(request, len(body), translate)
        except Unprocessable as error:
            return encode_reply({"detail": error.detail}, HTTPStatus.UNPROCESSABLE_ENTITY)
        context.ignored.log(ignored)

        options = context.options_for(request, caller)

        async def run() -> JobResponse:
            return await context.measure(lambda: self._perform(call, options, len(body)), options)

        key = caller.name or "", body
        response = await (
            self._kept.answer(key, wait_s, lambda: Deferred.fromCoroutine(run())) if wait_s else run()
        )
        if response is None:
            document = fusion.error_of("there is no result yet: send the same call again")
            return encode_reply(document, HTTPStatus.GATEWAY_TIMEOUT)
        return await context.offload(
            request, weigh_response(response), partial(_reply, response, call, ignored)
        )

    async def _perform(self, call: Call, options: SubmitOptions, size: int) -> JobResponse:
        """Run a program when its turn comes."""
        place = await self._permits.acquire(options.tenant, options.share, size)
        on_long = partial(self._permits.mark_long, place)
        options = attrs.evolve(options, backlog=self._backlog, patience_s=PATIENCE_S, on_long=on_long)
        try:
            return await self._run(call, options)
        finally:
            self._permits.release(place)

    async def _run(self, call: Call, options: SubmitOptions) -> JobResponse:
        """Run a program, again if its end was not its own fault."""
        context = self._context
        core = self._context.requests
        clock = context.node.clock
        until = clock.seconds() + OUTAGE_S
        faults = 0
        while True:
            longest = await context.jobs.offloader.run(
                weigh_program(call.program), options.tenant, partial(longest_s, call.program)
            )
            run_s = min(longest + SPARE_S, RUN_MAX_S)
            response = await core.submit(call.program, attrs.evolve(options, queue_s=QUEUE_S, run_s=run_s))
            result = response.result
            if isinstance(result, Refusal):
                if result.reason in _FINAL or clock.seconds() >= until:
                    return response
                await deferLater(clock, min(max(result.retry_after_s, PAUSE_S[0]), PAUSE_S[1]))
                continue
            if result.preparing and clock.seconds() < until:
                await deferLater(clock, PREPARATION_PAUSE_S)
                continue
            if result.verdict in _FAULTS:
                faults += 1
                if faults == TRIES_MAX:
                    return response
                continue
            again = fusion.second_try(call, result)
            if again is None:
                return response
            call = again

    def read_token(self, header: Header) -> str | None:
        """Return the request's token, which may also be the password in the service's address.

        The clients have a setting for the address, and none for a token.
        """
        sent = self._context.authorization(header)
        scheme, _space, secret = (sent or "").partition(" ")
        if scheme.lower() != "basic":
            return sent
        try:
            name, _colon, password = base64.b64decode(secret).decode().partition(":")
        except (binascii.Error, UnicodeDecodeError):
            return sent
        return f"Bearer {password or name}"


def _reply(response: JobResponse, call: Call, ignored: Iterable[str]) -> Reply:
    """Return a response.

    What the cluster could not run gets the status 504, upon which training frameworks try again.
    """
    result = response.result
    if isinstance(result, Refusal) and result.reason is RefusalReason.UNSUPPORTED:
        return encode_reply({"detail": Unprocessable(result.message).detail}, HTTPStatus.UNPROCESSABLE_ENTITY)
    failed = isinstance(result, Refusal) or result.verdict in {*_FAULTS, Verdict.CANCELLED}
    headers = cache_headers(response) | entry_headers(response)
    headers |= ignored_headers([*ignored, *fusion.skipped_classes(response, call)])
    return encode_large_reply(
        fusion.answer_of(response, call),
        HTTPStatus.GATEWAY_TIMEOUT if failed else HTTPStatus.OK,
        headers,
    )
