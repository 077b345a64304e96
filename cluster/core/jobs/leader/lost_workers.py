"""Workers that were lost while they had jobs, until it is known whether that counts against the jobs (W6).

A loss counts against a job only if its worker comes back restarted, or not in time: a broken cable is not the
job's fault. A worker may also be lost together with the leader that knew which jobs it had. So every leader
reports to the gateways which worker has their jobs, and a gateway informs the next leader.
"""

from __future__ import annotations

from collections import defaultdict

from cluster.config import WorkSettings
from cluster.core.effects import Outbox
from cluster.core.jobs.leader.job_lifecycle import JobLifecycle, WorkerAbsence
from cluster.core.jobs.leader.job_table import JobTable
from cluster.core.jobs.leader.timer_keys import TimerKey
from cluster.core.jobs.leader.worker_table import WorkerTable
from cluster.core.shared.timers import Timers
from cluster.ids import Epoch, NodeId
from cluster.wire.messages import Placed, WorkerBoot


class LostWorkers:
    """The workers that are away, with their jobs; also reports to gateways which worker has their jobs.

    Invariant: the timer `absent` of a node is set exactly while it is away.
    """

    def __init__(
        self,
        settings: WorkSettings,
        epoch: Epoch,
        workers: WorkerTable,
        job_table: JobTable,
        timers: Timers[TimerKey],
        out: Outbox,
        lifecycle: JobLifecycle,
    ) -> None:
        self._settings = settings
        self._epoch = epoch
        self._workers = workers
        self._job_table = job_table
        self._timers = timers
        self._out = out
        self._lifecycle = lifecycle
        self._absences: dict[NodeId, list[WorkerAbsence]] = {}

    def on_worker_lost(self, node: NodeId, absence: WorkerAbsence, now: float) -> None:
        """Note that a worker that had these jobs is away; it may yet come back.

        A gateway may name a job that is known already, because the worker itself had reported it. Each job is
        listed only once for one boot of the worker.
        """
        if node not in self._absences:
            self._absences[node] = []
            self._timers.set(("absent", "", node), now + self._settings.absence_s)
        known = {job for other in self._absences[node] if other.boot == absence.boot for job in other.jobs}
        jobs = tuple(job for job in absence.jobs if job not in known)
        if jobs:
            self._absences[node].append(WorkerAbsence(absence.boot, jobs))

    def on_worker_returned(self, node: NodeId, boot: int, now: float) -> None:
        """Handle a worker's return: its loss counts only if it has restarted, with a higher boot number."""
        self._timers.clear(("absent", "", node))
        for absence in self._absences.pop(node, ()):
            if boot > absence.boot:
                self._lifecycle.count_losses(node, absence, now)

    def on_absence_timeout(self, node: NodeId, now: float) -> None:
        """Count the loss of a worker that did not come back in time."""
        for absence in self._absences.pop(node):
            self._lifecycle.count_losses(node, absence, now)

    def on_location_reported(self, job: str, location: WorkerBoot, now: float) -> None:
        """Note a gateway's word that an earlier leader had given this job to that worker (W7).

        Neither of the two can inform this leader: the earlier one is gone, and the worker is away or has
        restarted.
        """
        state = self._job_table.jobs.get(job)
        if state is None or state.workers or state.outcome is not None:
            return
        node = NodeId(location.node)
        absence = WorkerAbsence(location.boot, (job,))
        worker = self._workers.get_worker(node)
        if worker is None:
            self.on_worker_lost(node, absence, now)
        elif worker.boot > location.boot:
            self._lifecycle.count_losses(node, absence, now)

    def send_locations(self) -> None:
        """Report to every gateway which of the jobs that came to a worker are still there, and at which."""
        locations: dict[NodeId, list[tuple[str, WorkerBoot]]] = defaultdict(list)
        for job in self._lifecycle.take_relocated():
            state = self._job_table.jobs.get(job)
            if state is None or state.request is None or state.outcome is not None:
                continue
            for node in state.workers:
                worker = self._workers.get_worker(node)
                assert worker is not None
                locations[state.request.gateway].append((job, WorkerBoot(node, worker.boot)))
        for gateway, jobs in locations.items():
            channel = self._workers.get_channel(gateway)
            if channel is not None:
                self._out.send(channel, Placed(self._epoch, tuple(jobs)))

    def validate(self) -> None:
        """Assert the invariant of the class."""
        assert all(("absent", "", node) in self._timers for node in self._absences)
        assert all(self._absences.values())
