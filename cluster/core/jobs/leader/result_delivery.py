"""Messages of a leader to gateways about their jobs; outcomes go out as fast as they are read (W8, W14)."""

from __future__ import annotations

import attrs

from cluster.core.effects import Level, Outbox
from cluster.core.events import ChannelId
from cluster.core.jobs.leader.job_table import JobTable
from cluster.core.jobs.leader.worker_table import NodeConnection, Worker, WorkerTable
from cluster.ids import Epoch, NodeId
from cluster.wire.jobs import Refusal
from cluster.wire.messages import Frame, Progress, Progressed, Refused, Result


@attrs.define
class SchedulerCounters:
    """Numbers of events under this leadership."""

    assigned: int = 0
    attached: int = 0
    finished: int = 0
    duplicates: int = 0
    refused: int = 0
    expired: int = 0
    cancelled: int = 0
    returned: int = 0
    losses: int = 0
    worker_lost: int = 0
    orphans: int = 0
    strays: int = 0
    progress_dropped: int = 0
    retried: int = 0
    probes: int = 0
    ejected: int = 0
    readmitted: int = 0
    throttled: int = 0
    overflowed: int = 0


class ResultDelivery:
    """Sends one leadership's messages to gateways; outcomes wait in the job table, which is bounded."""

    def __init__(
        self,
        epoch: Epoch,
        workers: WorkerTable,
        job_table: JobTable,
        out: Outbox,
        counters: SchedulerCounters,
    ) -> None:
        self._epoch = epoch
        self._workers = workers
        self._job_table = job_table
        self._out = out
        self._counters = counters

    def send(self, gateway: NodeId, frame: Frame) -> None:
        """Send a frame to a gateway; one that is away is sent what matters when it is back (W8)."""
        channel = self._workers.get_channel(gateway)
        if channel is not None:
            self._out.send(channel, frame)

    def refuse(self, gateway: NodeId, job: str, refusal: Refusal) -> None:
        """Notify a gateway that the cluster gives no outcome for this job."""
        self._counters.refused += 1
        self._out.log(f"job {job[:8]} refused, {refusal.reason}: {refusal.message}", Level.VERBOSE)
        self.send(gateway, Refused(self._epoch, job, refusal))

    def forward_progress(self, worker: Worker, frame: Progress) -> None:
        """Pass on a run's live output, if its job's gateway is there and the run still counts (W13)."""
        state = self._job_table.jobs.get(frame.key.job)
        attempt = (frame.key.epoch, frame.key.attempt)
        if (
            state is None
            or state.request is None
            or worker.node not in state.workers
            or attempt > (self._epoch, state.attempt)  # never assigned: would hide the output of later ones
        ):
            self._counters.progress_dropped += 1
            return
        progressed = Progressed(
            self._epoch,
            worker.node,
            frame.key,
            frame.compilation,
            frame.pieces,
            frame.dialogue,
            frame.results,
        )
        self.send(state.request.gateway, progressed)

    def send_result(self, job: str, channel: ChannelId) -> None:
        """Pass a job's outcome on, once per channel; the gateway's acknowledgement ends the job (W8)."""
        connection = self._workers.get_connection(channel)
        assert connection is not None
        connection.unsent_results[job] = None
        self._send_due_results(connection)

    def on_pong(self, connection: NodeConnection, nonce: int) -> None:
        """Note that the gateway has read earlier outcomes, and send the next ones (W14)."""
        connection.window.read(nonce)
        self._send_due_results(connection)

    def is_result_unsent(self, job: str) -> bool:
        """Whether the job's gateway is there and has not been sent the outcome yet."""
        request = self._job_table.jobs[job].request
        channel = None if request is None else self._workers.get_channel(request.gateway)
        return request is not None and channel is not None and request.result_sent_on != channel

    def _send_due_results(self, connection: NodeConnection) -> None:
        while connection.unsent_results and connection.window.open:
            job = next(iter(connection.unsent_results))
            del connection.unsent_results[job]
            state = self._job_table.jobs.get(job)
            if state is None or state.outcome is None or state.request is None:
                continue  # the job has ended while its outcome waited
            if state.request.gateway != connection.node or state.request.result_sent_on == connection.channel:
                continue
            state.request.result_sent_on = connection.channel
            self._out.send(connection.channel, Result(self._epoch, job, state.outcome))
            if (ping := connection.window.sent(state.size)) is not None:
                self._out.send(connection.channel, ping)
