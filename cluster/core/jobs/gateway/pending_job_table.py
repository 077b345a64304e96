"""A gateway's pending jobs and waiting requests, with their deadlines and the quotas that bound them."""

from __future__ import annotations

from collections import Counter

import attrs
import msgspec

from cluster.config import GatewaySettings
from cluster.core.events import RequestArrived
from cluster.core.jobs.gateway import timer_keys
from cluster.core.jobs.gateway.cache import CacheKey
from cluster.core.jobs.gateway.pending_job import PendingJob, WaitingRequest
from cluster.core.shared.quota import CAPACITY_FACTOR, Quota
from cluster.core.shared.sizes import program_bytes
from cluster.core.shared.timers import Timers
from cluster.limits import TENANT_MAX


class PendingJobTable:
    """The jobs by id, by request, and by the cache key under which equal requests share them.

    Invariants: every request waits for exactly one job, and has a deadline; every job has a request.

    Attributes:
        jobs: the pending jobs by id, the oldest first.
        job_by_request: the id of the job that each request waits for.
    """

    def __init__(self, settings: GatewaySettings, timers: Timers[timer_keys.GatewayTimerKey]) -> None:
        self._timers = timers
        self.jobs: dict[str, PendingJob] = {}
        self.job_by_request: dict[int, str] = {}
        self._shareable: dict[tuple[CacheKey, str], str] = {}
        self._request_quota = Quota(CAPACITY_FACTOR * settings.pending_max)
        self._byte_quota = Quota(settings.pending_bytes)

    @property
    def bytes(self) -> int:
        """Bytes of all jobs' programs."""
        return self._byte_quota.held

    def has_capacity(self, event: RequestArrived) -> bool:
        """Whether the tenant's quotas admit this request, and its program if that is a new job's."""
        tenant = event.tenant[:TENANT_MAX]
        is_new_job = event.job_id not in self.jobs
        if is_new_job and not self._byte_quota.admits(tenant, program_bytes(event.program)):
            return False
        return self._request_quota.admits(tenant)

    # --- jobs --------------------------------------------------------------------------------------

    def add_job(self, pending: PendingJob, *, is_shareable: bool) -> None:
        """Add a job. A shareable one replaces an older equal job as the one that requests join."""
        self.jobs[pending.job.id] = pending
        self._byte_quota.take(pending.tenant, pending.size)
        if is_shareable and pending.cache_key is not None:
            self._shareable[pending.cache_key, pending.tenant] = pending.job.id

    def remove_job(self, pending: PendingJob) -> None:
        """Remove a job with all its requests."""
        for request in tuple(pending.requests):
            self.remove_request(request)
        del self.jobs[pending.job.id]
        self._byte_quota.release(pending.tenant, pending.size)
        self._stop_sharing(pending)

    def find_shareable(self, key: CacheKey, tenant: str) -> PendingJob | None:
        """Return the tenant's job with this cache key that other requests may join, if there is one."""
        job = self._shareable.get((key, tenant))
        return None if job is None else self.jobs[job]

    def change_cache_key(self, pending: PendingJob, key: CacheKey) -> None:
        """Give a job the key of its completed program."""
        was_shareable = self._stop_sharing(pending)
        pending.cache_key = key
        if was_shareable:
            self._shareable.setdefault((key, pending.tenant), pending.job.id)

    def _stop_sharing(self, pending: PendingJob) -> bool:
        """Let no more requests join the job. Return whether they could before."""
        if pending.cache_key is None:
            return False
        key = (pending.cache_key, pending.tenant)
        if self._shareable.get(key) != pending.job.id:
            return False
        del self._shareable[key]
        return True

    # --- requests ----------------------------------------------------------------------------------

    def get_job_of(self, request: int) -> PendingJob:
        """Return the job that a request waits for."""
        return self.jobs[self.job_by_request[request]]

    def add_request(self, pending: PendingJob, event: RequestArrived, deadline: float) -> None:
        """Let a request wait for a job until `deadline`."""
        pending.requests[event.request] = WaitingRequest(
            job_id=event.job_id, deadline=deadline, may_cache=event.keep, share=event.share
        )
        if event.progress:
            pending.watchers[event.request] = None
        self.job_by_request[event.request] = pending.job.id
        self._request_quota.take(pending.tenant)
        self._timers.set(timer_keys.RequestDeadline(event.request), deadline)

    def extend_deadline(self, pending: PendingJob, extension_s: float) -> None:
        """Let a job and all its requests wait so much longer (T5)."""
        pending.deadline += extension_s
        pending.extension_s += extension_s
        for request, waiting in pending.requests.items():
            deadline = waiting.deadline + extension_s
            pending.requests[request] = attrs.evolve(waiting, deadline=deadline)
            self._timers.set(timer_keys.RequestDeadline(request), deadline)

    def remove_request(self, request: int) -> None:
        """Remove a request. The caller removes a job that has none left."""
        pending = self.jobs[self.job_by_request.pop(request)]
        del pending.requests[request]
        pending.watchers.pop(request, None)
        self._timers.clear(timer_keys.RequestDeadline(request))
        self._request_quota.release(pending.tenant)

    def detach_joined_requests(self, pending: PendingJob) -> list[tuple[RequestArrived, float]]:
        """Remove the requests that share a job but need runs of their own. Return each with its deadline.

        Requests with one job id, such as those that repeat an idempotency key, stay together. If the job's
        own client has left, the oldest remaining request keeps the run.
        """
        job_ids = [waiting.job_id for waiting in pending.requests.values()]
        staying_id = pending.job.id if pending.job.id in job_ids else job_ids[0]
        detached = []
        for request, waiting in tuple(pending.requests.items()):
            if waiting.job_id == staying_id:
                continue
            event = RequestArrived(
                request=request,
                job_id=waiting.job_id,
                program=msgspec.structs.replace(pending.original_program, contents=()),
                tenant=pending.tenant,
                share=waiting.share,
                progress=request in pending.watchers,
                owner=pending.job.tenant,
            )
            detached.append((event, waiting.deadline))
            self.remove_request(request)
        return detached

    def validate(self) -> None:
        """Assert the invariants of the class."""
        self._request_quota.validate()
        self._byte_quota.validate()
        requests_by_tenant = Counter(self.jobs[job].tenant for job in self.job_by_request.values())
        assert requests_by_tenant == self._request_quota.holders
        assert self._request_quota.held <= self._request_quota.capacity
        assert self._byte_quota.held == sum(pending.size for pending in self.jobs.values())
        waiting = {request: job for job, pending in self.jobs.items() for request in pending.requests}
        assert waiting == self.job_by_request, "each request waits for exactly one job"
        assert all(pending.requests for pending in self.jobs.values()), "a job that nobody waits for"
        assert all(timer_keys.RequestDeadline(request) in self._timers for request in waiting)
        assert set(self._shareable.values()) <= self.jobs.keys()
