"""Extends the timeouts of the jobs that express runs have delayed (T5)."""

from __future__ import annotations

from math import inf

from cluster.core.jobs.leader.context import LeaderContext
from cluster.core.jobs.leader.job_table import JobRequest
from cluster.core.jobs.leader.result_delivery import ResultDelivery
from cluster.core.jobs.leader.timer_keys import JobDeadline, QueueTimeout, RetentionTimeout
from cluster.core.shared.express import EXTENSION_MIN_S


class Extensions:
    """Express runs take at most half of a worker, so they at most double the wait for an ordinary slot."""

    def __init__(self, context: LeaderContext, delivery: ResultDelivery) -> None:
        self._settings = context.settings
        self._job_table = context.job_table
        self._timers = context.timers
        self._workers = context.workers
        self._delivery = delivery
        self._last_express_at = -inf

    def on_express_dispatch(self, now: float) -> None:
        """Count all jobs that wait now as delayed."""
        self._last_express_at = now

    def is_patient(self, request: JobRequest) -> bool:
        """Return whether a long job is so far from its refusal that it leaves the reserve to others (W18)."""
        is_long = self._job_table.jobs[request.job.id].is_long
        return is_long and request.patience_s > self._settings.queue_timeout_s

    def extend_wait(self, request: JobRequest, now: float) -> bool:
        """Let a delayed job wait beyond its queue timeout, within its patience; return whether it does."""
        has_repeat = any(worker.repeated_runs for worker in self._workers.list_workers())
        if not request.patience_s or not (has_repeat or self._is_delayed(request)):
            return False
        extension_s = min(request.patience_s, self._settings.queue_timeout_s)
        request.patience_s -= extension_s
        request.queue_deadline += extension_s
        self._timers.set(QueueTimeout(request.job.id), request.queue_deadline)
        self._add_time(request, extension_s, now)
        return True

    def refund_wait(self, request: JobRequest, now: float) -> None:
        """Give half of its wait back to a delayed job that leaves the queue, unless it has an extension."""
        refund_s = min((now - request.received_at) / 2, request.patience_s)
        if refund_s >= EXTENSION_MIN_S and not request.is_extended and self._is_delayed(request):
            self._add_time(request, refund_s, now)

    def postpone_deadline(self, request: JobRequest, deadline: float) -> None:
        """Let a job's client wait until then at least."""
        if deadline <= request.deadline:
            return
        request.deadline = deadline
        request.is_extended = True
        self._timers.clear(RetentionTimeout(request.job.id))
        self._timers.set(JobDeadline(request.job.id), deadline)

    def _add_time(self, request: JobRequest, extension_s: float, now: float) -> None:
        if request.may_extend:
            self.postpone_deadline(request, request.deadline + extension_s)
            self._delivery.report_prolonged(request.job.id, now)

    def _is_delayed(self, request: JobRequest) -> bool:
        is_long = self._job_table.jobs[request.job.id].is_long
        return is_long or self._last_express_at >= request.received_at
