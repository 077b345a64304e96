"""Shared context of a gateway's routes, which run programs for waiting clients."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from http import HTTPStatus
from pathlib import Path
from typing import TypeVar

import attrs
import msgspec

from twisted.internet.defer import CancelledError, Deferred
from twisted.web.server import Request

from cluster.api.job_log import Correlation, JobLine
from cluster.api.job_store import JobStoreStatus
from cluster.config import GatewaySettings
from cluster.core.shared.sizes import result_bytes
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.tokens import Caller, Header, authorization_of, show_tenant
from cluster.gateway.callbacks.delivery import Callbacks
from cluster.gateway.cluster_view import NodeView
from cluster.gateway.context import NodeContext
from cluster.gateway.core_bridge import CoreBridge, JobResponse, SubmitOptions
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.problems import HttpProblem
from cluster.gateway.routes.peer_client import PeerClient
from cluster.gateway.routes.stats import RollingStats, is_cluster_failure
from cluster.gateway.server.requests import address_of, caller_of, sender_of
from cluster.ids import Role
from cluster.limits import Limits
from cluster.wire.health import Cause
from cluster.wire.jobs import JobResult, Program, Refusal, Verdict, describe_verdict

T = TypeVar("T")

LISTED_MAX = 64
"""Workers and retries that a line lists: the log cuts a longer line, which then can't be decoded."""

_DIGITS = 4

_encode = msgspec.json.Encoder().encode


@attrs.frozen
class RouteContext:
    """A gateway's components, with those that every `node` has.

    Attributes:
        limits, limits_max: the default limits of a program, and the maximums that a request may ask for.
        utc: returns Unix time; only for display.
        store_status: returns the health and the backlog of the job store, if it is monitored.
        report_fault: sets a fault of this gateway; an empty detail ends it.
        state_directory: for files that outlast a restart, if there is one.
    """

    requests: CoreBridge
    access: Access
    peers: PeerClient
    settings: GatewaySettings
    limits: Limits
    limits_max: Limits
    utc: Callable[[], float]
    callbacks: Callbacks
    jobs: Jobs
    store_status: Callable[[], JobStoreStatus | None] = attrs.field(default=lambda: None, kw_only=True)
    report_fault: Callable[[Cause, str], None] = attrs.field(kw_only=True)
    state_directory: Path | None = attrs.field(default=None, kw_only=True)
    node: NodeContext = attrs.field(kw_only=True)
    stats: RollingStats = attrs.field(factory=RollingStats, kw_only=True)

    def find_node(self, node: int) -> NodeView:
        """Return another node, to which a request is to be forwarded.

        Raises:
            HttpProblem: 404, there is none; 502, it is a gateway with HTTPS.
        """
        known = self.node.view().node(node)
        if known is None:
            raise HttpProblem(HTTPStatus.NOT_FOUND, f"node={node}: there is no such node")
        if known.role is Role.GATEWAY and self.settings.tls_certificate_file:
            # Requests are forwarded by plain HTTP, which would expose the client's token.
            raise HttpProblem(
                HTTPStatus.BAD_GATEWAY, f"node {node} is a gateway: ask it for its log by HTTPS"
            )
        return known

    async def run(self, program: Program, options: SubmitOptions) -> JobResponse:
        """Run a program and record its response; if the client disconnects, the program is cancelled."""
        announced = options.job_id
        if not announced:  # a job whose client disconnects needs an id in the log too
            options = attrs.evolve(options, job_id=self.requests.new_job_id())
        return await self.measure(lambda: self.jobs.requests.submit(program, options), options, announced)

    def offload(self, request: Request, size: int, work: Callable[[], T]) -> Deferred[T]:
        """Run work on `size` bytes for a request; see `Offloader`."""
        is_background = getattr(request, "is_background", False)
        return self.jobs.offloader.run(size, self.holder(request), work, is_background=is_background)

    async def measure(
        self, start: Callable[[], Awaitable[JobResponse]], options: SubmitOptions, announced: str = ""
    ) -> JobResponse:
        """Await a response, log it, and count it with its latency, which excludes waiting for input.

        `announced` is the job's id if the client has it already.
        """
        began = self.node.clock.seconds()
        try:
            response = await start()
        except CancelledError:
            cancelled = JobResponse(options.job_id, JobResult(Verdict.CANCELLED))
            total_s = self.node.clock.seconds() - began
            self.node.logs.write_job(format_job_line(cancelled, total_s, options.tenant, options.correlation))
            raise
        latency_s = self.node.clock.seconds() - began
        line = format_job_line(response, latency_s, options.tenant, options.correlation, announced)
        self.node.logs.write_job(line)
        if options.dialogue is not None and isinstance(response.result, JobResult):
            latency_s = min(latency_s, _sum_phases(response.result))
        self._count_response(response, latency_s)
        return response

    def record_response(
        self, response: JobResponse, latency_s: float, tenant: str, correlation: Correlation
    ) -> None:
        """Log and count the response of a job of `Jobs`."""
        self.node.logs.write_job(format_job_line(response, latency_s, tenant, correlation))
        self._count_response(response, latency_s)

    def _count_response(self, response: JobResponse, latency_s: float) -> None:
        """Count a response in `/v1/stats` and in the metrics."""
        ok = isinstance(response.result, JobResult) and response.result.verdict is Verdict.OK
        failed = is_cluster_failure(response.result)
        self.stats.add(self.node.clock.seconds(), latency_s, ok, response.cached, cluster_failed=failed)
        self.node.observer.answered(response.result, response.cached, latency_s)

    def holder(self, request: Request) -> str:
        """Return the name under which quotas count a request: its tenant, or else the client's address."""
        caller: Caller | None = getattr(request, "caller", None)
        if caller is not None:
            return caller.address if caller.is_student else caller.name or address_of(request)
        name = self.access.name_of(authorization_of(request.getHeader))
        return name or address_of(request)

    def authorization(self, header: Header) -> str | None:
        """Return the token of a request to an optional API; without tenants, only the owner's.

        The other systems ignore a key where they need none, and some clients send one by default.
        """
        sent = authorization_of(header)
        return sent if self.access.needed or len(self.access) or self.access.name_of(sent) else None

    def caller(self, request: Request) -> Caller:
        """`caller_of` for an optional API."""
        return caller_of(request, self.access, self.authorization)

    def reader(self, request: Request) -> Caller:
        """Return who asks for a job, a file or a log, and count the request towards that rate."""
        caller = caller_of(request, self.access)
        self.access.read(caller)
        return caller

    def sender(self, request: Request) -> Caller:
        """`sender_of` for an optional API: the request counts towards the rate before it is parsed."""
        return sender_of(request, self.access, self.authorization)


def weigh_response(response: JobResponse) -> int:
    """Return the size of work on a response, for `offload`."""
    return result_bytes(response.result) if isinstance(response.result, JobResult) else 0


def _sum_phases(outcome: JobResult) -> float:
    """Return the seconds of queueing, compiling and running; a run's wall time pauses while it waits."""
    compile_s = outcome.compilation.seconds if outcome.compilation is not None else 0.0
    return outcome.queue_s + compile_s + sum(run.wall_s for run in outcome.runs)


def format_job_line(
    response: JobResponse, total_s: float, tenant: str, correlation: Correlation, announced: str = ""
) -> str:
    """Return the line without its time; `announced` is an id that the client got before the response.

    It has no message, because messages quote programs and hidden tests.
    """
    result = response.result
    job = announced or response.job
    queue_s = transfer_s = compile_s = run_s = 0.0
    if isinstance(result, Refusal):
        verdict = result.reason.value
        host_fault = ""
    else:
        verdict = describe_verdict(result)
        host_fault = result.host_fault
        if not response.cached:
            tests_s = sum((test.wall_s for test in result.unit_tests), 0.0)
            queue_s = max(result.queue_s - tests_s, 0.0)  # the outcome counts unit tests as queue time
            transfer_s = min(result.transfer_s, queue_s)
            compile_s = result.compilation.seconds if result.compilation is not None else 0.0
            run_s = sum((run.wall_s for run in result.runs), tests_s)
    placement = response.find_placement()
    line = JobLine(
        job=job,
        tenant=show_tenant(tenant),
        verdict=verdict,
        workers=placement.workers[:LISTED_MAX],
        retries=len(placement.retries),
        total_s=round(total_s, _DIGITS),
        queue_s=round(queue_s - transfer_s, _DIGITS),
        compile_s=round(compile_s, _DIGITS),
        run_s=round(run_s, _DIGITS),
        retried=placement.retries[:LISTED_MAX],
        cached=response.cached,
        host_fault=host_fault,
        shared_with="" if job == response.job else response.job,
        request_id=correlation.request_id,
        traceparent=correlation.traceparent,
        attempt=correlation.attempt,
        transfer_s=round(transfer_s, _DIGITS) or None,
    )
    return _encode(line).decode()
