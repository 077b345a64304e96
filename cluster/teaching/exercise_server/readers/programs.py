"""Runs the programs of a reader's check on the cluster, as the teacher's tenant."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from functools import partial

import attrs
import msgspec

from cluster.api.reader_messages import Need, NeedRun, Supply
from cluster.api.schemas import Problem, RunRequest
from cluster.errors import Unavailable
from cluster.gateway.auth.tokens import qualify_tenant
from cluster.gateway.core_bridge import JobResponse, SubmitOptions
from cluster.gateway.jobs.jobs import RETRY_FULL_S
from cluster.gateway.parsing.run_request import decode_json
from cluster.gateway.problems import HttpProblem, problem_document
from cluster.gateway.routes.context import RouteContext, weigh_response
from cluster.gateway.routes.responses import result_of
from cluster.gateway.routes.runtimes import runtimes_of
from cluster.teaching.exercise_server.service.runner import Runner
from cluster.wire.jobs import Refusal, RefusalReason

_BACKLOG = "checks"


@attrs.frozen
class CheckPrograms:
    """A check takes one slot at a time, from a queue in which no student's program waits."""

    _context: RouteContext
    _runner: Runner
    _options: SubmitOptions

    async def supply(self, need: Need) -> Supply:
        """Return what the reader needs.

        Raises:
            Unavailable: the cluster takes no programs now.
        """
        if isinstance(need, NeedRun):
            return await self._run(need)
        known = self._context
        runtimes = runtimes_of(known.node.view(), known.settings, known.limits, known.limits_max)
        return Supply(msgspec.json.encode(runtimes))

    async def _run(self, need: NeedRun) -> Supply:
        context = self._context
        tenant = self._options.tenant
        offload = partial(context.jobs.offloader.run, is_background=True)
        weight = len(need.request) + sum(map(len, need.uploads))
        try:
            request, uploads = await offload(weight, tenant, lambda: _decode(need))
            program = await self._runner.prepare(tenant, weight, request, uploads)
        except HttpProblem as problem:
            return Supply(msgspec.json.encode(problem_document(problem)), "refused")
        share = context.access.charge(tenant)
        options = attrs.evolve(
            self._options, tenant=qualify_tenant(tenant), share=share, backlog=_BACKLOG, shards_max=1
        )
        response = await context.run(program, options)
        outcome = response.result
        if isinstance(outcome, Refusal) and outcome.reason is not RefusalReason.UNSUPPORTED:
            raise Unavailable(outcome.message, max(outcome.retry_after_s, RETRY_FULL_S))
        return await offload(weigh_response(response), tenant, lambda: _encode(response))


def _decode(need: NeedRun) -> tuple[RunRequest, Mapping[str, bytes]]:
    uploads = {hashlib.sha256(each).hexdigest(): each for each in need.uploads}
    return decode_json(need.request, RunRequest), uploads


def _encode(response: JobResponse) -> Supply:
    result = result_of(response)
    document = msgspec.json.encode(result)
    if isinstance(response.result, Refusal):
        return Supply(document, "refused")
    return Supply(document, "failed" if isinstance(result, Problem) else "finished")
