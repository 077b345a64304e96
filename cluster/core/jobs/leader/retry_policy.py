"""Decides whether a job that its worker has failed runs again, and which workers it avoids (W16)."""

from __future__ import annotations

from collections import OrderedDict

from cluster.core.jobs.leader.context import LeaderContext
from cluster.core.jobs.leader.job_table import JobEntry, JobRequest
from cluster.core.jobs.leader.retry_throttle import RetryThrottle
from cluster.core.jobs.leader.worker import Worker
from cluster.core.shared.retries import LOST, select_failures
from cluster.ids import NodeId
from cluster.wire.jobs import RETRIES_LISTED_MAX, HostFault, JobRetry, Retries

RETRY_MIN_S = 2.0
"""Seconds that a retry needs before the job's deadline. With less, the client gets the failure."""

LOSSES_LISTED_MAX = RETRIES_LISTED_MAX // 2
"""Length of a job's list from which lost workers are omitted, so that all failures fit."""

UNCLAIMED_MAX = 1000
"""Failures of unclaimed jobs that a new leader remembers until a gateway submits those jobs again."""


class RetryPolicy:
    """Keeps `retries`, `avoided` and `returned_by` in the entry of each job."""

    def __init__(self, context: LeaderContext) -> None:
        self._settings = context.settings
        self._workers = context.workers
        self._counters = context.counters
        self._throttle = RetryThrottle()
        self._unclaimed_failures: OrderedDict[str, JobRetry] = OrderedDict()

    def on_run_completed(self, entry: JobEntry, worker: Worker) -> None:
        """Count a run that ended with a verdict of its program."""
        worker.success_streak += 1
        if entry.request is not None and select_failures(entry.retries):
            self._throttle.on_retry_succeeded(entry.request.job.tenant)

    def on_run_failed(self, entry: JobEntry, worker: Worker, now: float) -> None:
        """Count a run that its worker has failed."""
        worker.previous_streak = worker.success_streak
        worker.success_streak = 0
        worker.last_failure_at = now
        if entry.request is not None:
            is_retry = bool(select_failures(entry.retries))
            self._throttle.on_run_failed(entry.request.job.tenant, now, is_retry=is_retry)

    def fails_everywhere(self, entry: JobEntry) -> bool:
        """Return whether the jobs of this job's tenant fail on other workers too."""
        return entry.request is not None and self._throttle.is_throttled(entry.request.job.tenant)

    def allows(self, entry: JobEntry, worker: Worker, failure: JobRetry, now: float) -> bool:
        """Return whether the job may run again after this failure.

        Without another capable worker, only a first starvation is retried: that worker's load may pass.
        """
        request = entry.request
        if request is None:
            return True  # a new leader does not know the job's history yet, so it grants one more run
        failures = select_failures(entry.retries)
        if request.is_query:
            return False
        if len(failures) >= self._settings.retries_max or request.deadline - now < RETRY_MIN_S:
            return False
        if self._workers.awaits_hellos:
            return True  # a better worker may be about to connect
        failed_nodes = {failure.worker} | {earlier.worker for earlier in failures}
        capable = self._workers.list_capable(request.job.needs)
        candidates = [other for other in capable if other.node not in failed_nodes]
        may_use_same_worker = failure.cause == HostFault.STARVED and not failures
        if not candidates and not may_use_same_worker:
            return False
        return self._passes_throttle(request, worker, candidates, now)

    def _passes_throttle(
        self, request: JobRequest, failed_worker: Worker, candidates: list[Worker], now: float
    ) -> bool:
        """Ask the throttle, unless a worker has not failed recently: then the fault is not everywhere."""
        in_service = [worker for worker in candidates if not worker.ejected]
        if any(not worker.has_failed_recently(now) for worker in in_service):
            return True
        streak = max((worker.success_streak for worker in in_service), default=failed_worker.previous_streak)
        if not request.is_client_retry and self._throttle.try_acquire(request.job.tenant, streak, now):
            return True
        self._counters.throttled += 1
        return False

    def record_failure(self, job: str, entry: JobEntry, failure: JobRetry) -> None:
        """Count a failure, after which the job runs again."""
        self._set_retries(entry, (*entry.retries, failure))
        if entry.request is None and not entry.workers:
            self._unclaimed_failures[job] = failure
            if len(self._unclaimed_failures) > UNCLAIMED_MAX:
                self._unclaimed_failures.popitem(last=False)

    def record_loss(self, entry: JobEntry, node: NodeId) -> None:
        """List a worker that was lost while it ran the job."""
        if len(entry.retries) < LOSSES_LISTED_MAX:
            entry.retries = (*entry.retries, JobRetry(node, LOST))

    def record_return(self, entry: JobEntry, node: NodeId) -> None:
        """Avoid a worker that hands a job back twice: it reports slots, but can't start the job."""
        if node in entry.returned_by:
            entry.avoided |= {node}
        entry.returned_by |= {node}

    def restore(self, job: str, entry: JobEntry, reported: Retries) -> None:
        """Merge the retries that a gateway has kept from earlier leaders with those known here."""
        known = list(entry.retries)
        if job in self._unclaimed_failures:
            known.append(self._unclaimed_failures.pop(job))
        unreported = tuple(retry for retry in known if retry not in reported)
        self._set_retries(entry, reported + unreported)

    def _set_retries(self, entry: JobEntry, retries: Retries) -> None:
        entry.retries = retries[-RETRIES_LISTED_MAX:]
        entry.avoided |= {NodeId(retry.worker) for retry in select_failures(retries)}
