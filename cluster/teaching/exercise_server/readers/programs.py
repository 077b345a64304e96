"""Runs the programs of a reader's check on the cluster, as the teacher's tenant."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Mapping
from typing import TypeVar

import attrs
import msgspec

from twisted.internet.defer import Deferred, FirstError, gatherResults

from cluster.api.schemas import JobDocument, Problem, ProgramResult, RunRequest
from cluster.errors import Unavailable
from cluster.gateway.auth.tokens import qualify_tenant
from cluster.gateway.core_bridge import SubmitOptions
from cluster.gateway.jobs.jobs import RETRY_FULL_S
from cluster.gateway.parsing.run_request import decode_json
from cluster.gateway.problems import HttpProblem, problem_document
from cluster.gateway.routes.context import RouteContext, weigh_response
from cluster.gateway.routes.responses import result_of
from cluster.gateway.routes.runtimes import runtimes_of
from cluster.teaching.api.reader_messages import Need, NeedRuntimes, Supply
from cluster.teaching.exercise_server.service.runner import Runner
from cluster.wire.jobs import Refusal, RefusalReason

T = TypeVar("T")

_BACKLOG = "checks"


@attrs.frozen
class CheckPrograms:
    """A check takes up to `RUNS_MAX` slots, from a queue in which no student's program waits."""

    _context: RouteContext
    _runner: Runner
    _options: SubmitOptions

    async def supply(self, need: Need) -> Supply:
        """Return what the reader needs.

        Raises:
            Unavailable: the cluster takes no programs now.
        """
        context = self._context
        if isinstance(need, NeedRuntimes):
            runtimes = runtimes_of(context.node.view(), context.settings, context.limits, context.limits_max)
            return Supply([msgspec.json.encode(runtimes)])
        weight = sum(map(len, (*need.requests, *need.uploads)))
        uploads = await self._offload(
            weight, lambda: {hashlib.sha256(each).hexdigest(): each for each in need.uploads}
        )
        runs = [Deferred.fromCoroutine(self._run(each, uploads, weight)) for each in need.requests]
        try:
            return Supply(await gatherResults(runs, consumeErrors=True))
        except FirstError as error:
            for run in runs:
                run.cancel()
            error.subFailure.raiseException()

    async def _run(self, encoded: bytes, uploads: Mapping[str, bytes], weight: int) -> bytes:
        context = self._context
        tenant = self._options.tenant
        try:
            request = await self._offload(weight, lambda: decode_json(encoded, RunRequest))
            program = await self._runner.prepare(tenant, weight, request, uploads)
        except HttpProblem as problem:
            return _encode(problem_document(problem))
        share = context.access.charge(tenant)
        options = attrs.evolve(
            self._options, tenant=qualify_tenant(tenant), share=share, backlog=_BACKLOG, shards_max=1
        )
        response = await context.run(program, options)
        outcome = response.result
        if isinstance(outcome, Refusal) and outcome.reason is not RefusalReason.UNSUPPORTED:
            raise Unavailable(outcome.message, max(outcome.retry_after_s, RETRY_FULL_S))
        return await self._offload(weigh_response(response), lambda: _encode(result_of(response)))

    async def _offload(self, weight: int, work: Callable[[], T]) -> T:
        return await self._context.jobs.offloader.run(weight, self._options.tenant, work, is_background=True)


def _encode(end: ProgramResult | Problem) -> bytes:
    if isinstance(end, Problem):
        return msgspec.json.encode(JobDocument(job=end.job, status="failed", age_s=0, problem=end))
    return msgspec.json.encode(JobDocument(job=end.job, status="finished", age_s=0, result=end))
