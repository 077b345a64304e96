"""The JSON interface below `/v1`: runs, runtimes and statistics, with the jobs of `routes.jobs`.

Each endpoint is a method. `app.GatewaySite` serves it and turns its errors into `application/problem+json`.
"""

# mypy: allow-untyped-calls
# Twisted's web requests are not annotated.

from __future__ import annotations

from collections.abc import Callable, Iterable
from http import HTTPStatus

import attrs
import msgspec

from twisted.internet.interfaces import IReactorTime
from twisted.web.server import Request

from cluster.config import GatewaySettings
from cluster.gateway.auth.tokens_and_rates import Access
from cluster.gateway.cluster_view import ClusterView
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.jobs.sse import EVENTS
from cluster.gateway.parsing.request_parser import RequestParser
from cluster.gateway.problems import JSON, Reply
from cluster.gateway.routes.files import FileRoutes
from cluster.gateway.routes.helpers import Endpoint, preferred
from cluster.gateway.routes.jobs import RUN, JobRoutes
from cluster.gateway.routes.responses import json_reply
from cluster.gateway.routes.runtimes import runtimes_of
from cluster.gateway.routes.stats import RollingStats
from cluster.gateway.sharding.submitter import ShardingSubmitter
from cluster.limits import Limits


class Api:
    """The endpoints below `/v1` that concern programs."""

    def __init__(
        self,
        requests: ShardingSubmitter,
        access: Access,
        settings: GatewaySettings,
        limits: Limits,
        limits_max: Limits,
        view: Callable[[], ClusterView],
        clock: IReactorTime,
        answered: Callable[[JobResponse, float], None],
        responded: Callable[[str, int], None],
        holder: Callable[[Request], str],
        jobs: Jobs,
        callback_refusal: Callable[[str], str],
    ) -> None:
        """Run programs through `requests`, within `limits`, or what they ask for up to `limits_max`.

        `answered` is called with every job's answer and the seconds that it took, `responded` with the
        endpoint and status of each stream that begins. `holder` returns the name under which quotas count a
        request (`core.shared.quota`); `jobs` has the jobs that clients come back to; `callback_refusal`
        returns why no call-back may go to a URL.
        """
        self._requests = requests
        self._settings = settings
        self._limits = limits
        self._limits_max = limits_max
        self._view = view
        self._clock = clock
        self._answered = answered
        self._reader = RequestParser(access, settings, limits, limits_max, callback_refusal)
        self._files = FileRoutes(jobs, access, limits_max, settings.request_bytes)
        self._job_routes = JobRoutes(
            jobs, self._reader, self._files.complete, access, settings, clock, responded, holder
        )
        self.describe = self._job_routes.describe
        self.recent = RollingStats()

    def endpoints(self) -> Iterable[tuple[str, str, Endpoint]]:
        """Return the path, method and handler of each endpoint."""
        return (
            (RUN, "POST", self.run),
            *self._job_routes.endpoints(),
            *self._files.endpoints(),
            ("/v1/runtimes", "GET", self.runtimes),
            ("/v1/stats", "GET", self.stats),
        )

    async def run(self, request: Request) -> Reply | None:
        """Run a program and wait for its whole result, or stream its events as they come.

        With an `Idempotency-Key` the job is stored, and goes on when its client disconnects, as the key means
        that the client may come back. Without one a disconnect cancels the job.
        """
        sent = await self._files.complete(request, self._reader.read(request))
        if preferred(request, JSON, EVENTS) == EVENTS:
            return await self._job_routes.run_streaming(request, attrs.evolve(sent, progress=True))
        if sent.key:
            return await self._job_routes.run(request, sent)
        began = self._clock.seconds()
        answer, _abandon = self._requests.submit(
            sent.program, sent.use_cache, sent.keep, tenant=sent.tenant, share=sent.share
        )
        answered = await answer
        self._answered(answered, self._clock.seconds() - began)
        return json_reply(answered)

    async def runtimes(self, _request: Request) -> Reply:
        """The JDKs of the living nodes, the libraries, and the limits."""
        told = runtimes_of(self._view(), self._settings, self._limits, self._limits_max)
        return Reply(HTTPStatus.OK, msgspec.json.encode(told), JSON)

    async def stats(self, _request: Request) -> Reply:
        """Throughput and latency of the last minutes."""
        return Reply(HTTPStatus.OK, msgspec.json.encode(self.recent.snapshot(self._clock.seconds())), JSON)
