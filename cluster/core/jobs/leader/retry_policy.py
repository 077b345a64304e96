"""Decides whether a job that its worker has failed runs again, and which workers it avoids (W16)."""

from __future__ import annotations

from collections import OrderedDict

from cluster.config import WorkSettings
from cluster.core.jobs.leader.job_table import JobState
from cluster.core.jobs.leader.workers import Workers
from cluster.core.shared.retries import LOST, select_failures
from cluster.ids import NodeId
from cluster.wire.jobs import RETRIES_LISTED_MAX, HostFault, JobRetry, Retries

RETRY_MIN_S = 2.0
"""Seconds that a retry needs before the job's deadline. With less, the client gets the failure."""

LOSSES_LISTED_MAX = RETRIES_LISTED_MAX // 2
"""Length of a job's list from which lost workers are omitted, so that all failures fit."""

UNCLAIMED_MAX = 1000
"""Failures that are remembered until a gateway sends their job again (W7)."""


class RetryPolicy:
    """Keeps `retries`, `avoided` and `returned_by` in the state of each job."""

    def __init__(self, settings: WorkSettings, workers: Workers) -> None:
        self._settings = settings
        self._workers = workers
        self._unclaimed: OrderedDict[str, JobRetry] = OrderedDict()

    def allows(self, state: JobState, retry: JobRetry, now: float) -> bool:
        """Return whether the job may run again after this failure.

        A worker gets the same job twice only if it was starved and is the only one: its load may have passed.
        """
        if state.request is None:
            return True  # decided when a gateway sends the job again
        job = state.request.job
        failures = len(select_failures(state.retries))
        if job.program.query is not None or failures >= self._settings.retries_max:
            return False
        if state.request.deadline - now < RETRY_MIN_S:
            return False
        if self._workers.awaits_reports or (retry.cause == HostFault.STARVED and not failures):
            return True
        failed = {retry.worker, *(earlier.worker for earlier in select_failures(state.retries))}
        return any(worker.node not in failed for worker in self._workers.list_capable(job.needs))

    def note_failure(self, job: str, state: JobState, retry: JobRetry) -> None:
        """Count a failure, after which the job runs again."""
        self._set_retries(state, (*state.retries, retry))
        if state.request is None and not state.workers:
            self._unclaimed[job] = retry
            if len(self._unclaimed) > UNCLAIMED_MAX:
                self._unclaimed.popitem(last=False)

    def note_loss(self, state: JobState, node: NodeId) -> None:
        """List a worker that was lost while it ran the job."""
        if len(state.retries) < LOSSES_LISTED_MAX:
            state.retries = (*state.retries, JobRetry(node, LOST))

    def note_return(self, state: JobState, node: NodeId) -> None:
        """Avoid a worker that hands a job back twice: it reports slots, but can't start the job."""
        if node in state.returned_by:
            state.avoided |= {node}
        state.returned_by |= {node}

    def restore(self, job: str, state: JobState, reported: Retries) -> None:
        """Merge the retries that a gateway has kept from earlier leaders with those known here."""
        unclaimed = self._unclaimed.pop(job, None)
        known = state.retries if unclaimed is None else (*state.retries, unclaimed)
        self._set_retries(state, (*reported, *(retry for retry in known if retry not in reported)))

    def _set_retries(self, state: JobState, retries: Retries) -> None:
        state.retries = retries[-RETRIES_LISTED_MAX:]
        state.avoided |= {NodeId(retry.worker) for retry in select_failures(retries)}
