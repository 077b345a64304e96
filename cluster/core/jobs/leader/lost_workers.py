"""Decides whether a worker that was lost while it ran jobs counts against these jobs (W6).

A program may be what kills its worker, so a job may lose only a few. But a broken cable is not the job's
fault: a loss counts only if the worker comes back restarted, or not in time. The jobs themselves are requeued
at once in either case.
"""

from __future__ import annotations

import attrs

from cluster.core.jobs.leader.context import LeaderContext
from cluster.core.jobs.leader.job_lifecycle import JobLifecycle
from cluster.core.jobs.leader.timer_keys import WorkerAbsenceTimeout
from cluster.ids import NodeId
from cluster.wire.messages import WorkerBoot


@attrs.frozen
class WorkerAbsence:
    """The loss of a worker: its boot number at that time, and the jobs that it ran."""

    boot: int
    jobs: tuple[str, ...]


class LostWorkers:
    """The absent workers, with the jobs that they ran.

    Invariant: a worker has a `WorkerAbsenceTimeout` exactly while it is listed here.
    """

    def __init__(self, context: LeaderContext, lifecycle: JobLifecycle) -> None:
        self._settings = context.settings
        self._workers = context.workers
        self._job_table = context.job_table
        self._timers = context.timers
        self._lifecycle = lifecycle
        self._absences: dict[NodeId, list[WorkerAbsence]] = {}

    def on_worker_lost(self, node: NodeId, absence: WorkerAbsence, now: float) -> None:
        """Record the jobs of a worker that may yet come back.

        The worker and a gateway may both have named a job. It is listed once for each boot of the worker.
        """
        if node not in self._absences:
            self._absences[node] = []
            self._timers.set(WorkerAbsenceTimeout(node), now + self._settings.absence_s)
        listed = {job for other in self._absences[node] if other.boot == absence.boot for job in other.jobs}
        new_jobs = tuple(job for job in absence.jobs if job not in listed)
        if new_jobs:
            self._absences[node].append(WorkerAbsence(absence.boot, new_jobs))

    def on_worker_reconnected(self, node: NodeId, boot: int, now: float) -> None:
        """Count the loss of a worker that has come back only if it has restarted."""
        self._timers.clear(WorkerAbsenceTimeout(node))
        for absence in self._absences.pop(node, ()):
            has_restarted = boot > absence.boot
            if has_restarted:
                self._count_losses(node, absence, now)

    def on_absence_timeout(self, node: NodeId, now: float) -> None:
        """Count the loss of a worker that did not come back in time."""
        for absence in self._absences.pop(node):
            self._count_losses(node, absence, now)

    def on_location_reported(self, job: str, location: WorkerBoot, now: float) -> None:
        """Handle a gateway's report that an earlier leader had dispatched a job to this worker.

        If that worker was lost together with that leader, only the gateway can tell.
        """
        entry = self._job_table.jobs.get(job)
        if entry is None or not entry.is_waiting:
            return
        node = NodeId(location.node)
        worker = self._workers.get_worker(node)
        if worker is None:
            self.on_worker_lost(node, WorkerAbsence(location.boot, (job,)), now)
        elif worker.boot > location.boot:
            self._lifecycle.count_loss(job, node, now)

    def _count_losses(self, node: NodeId, absence: WorkerAbsence, now: float) -> None:
        for job in absence.jobs:
            self._lifecycle.count_loss(job, node, now)

    def validate(self) -> None:
        """Assert the invariant of the class."""
        assert all(WorkerAbsenceTimeout(node) in self._timers for node in self._absences)
        assert all(self._absences.values())
