"""Sends a leader's messages about jobs to gateways. Results go out as fast as they are read (W8, W14)."""

from __future__ import annotations

from cluster.core.effects import Level
from cluster.core.events import ChannelId
from cluster.core.jobs.leader.context import LeaderContext
from cluster.core.jobs.leader.worker import NodeConnection, Worker
from cluster.core.shared.flow_control import is_large
from cluster.core.shared.private_text import PRIVATE
from cluster.ids import NodeId
from cluster.limits import measure_remaining
from cluster.wire.jobs import Refusal
from cluster.wire.messages import Frame, Progress, Progressed, Prolonged, Refused, Result


class ResultDelivery:
    """The leader's sender to gateways. Unsent results wait in the job table, which is bounded."""

    def __init__(self, context: LeaderContext) -> None:
        self._epoch = context.epoch
        self._workers = context.workers
        self._job_table = context.job_table
        self._outbox = context.outbox
        self._counters = context.counters

    def send(self, gateway: NodeId, frame: Frame) -> None:
        """Send a frame if the gateway is connected. An absent one submits its jobs again when it returns."""
        channel = self._workers.get_channel(gateway)
        if channel is not None:
            self._outbox.send(channel, frame)

    def refuse(self, gateway: NodeId, job: str, refusal: Refusal) -> None:
        """Notify a gateway that this job gets no result."""
        self._counters.refused += 1
        self._outbox.log(f"job {job[:8]} refused, {refusal.reason}:{PRIVATE}{refusal.message}", Level.VERBOSE)
        self.send(gateway, Refused(self._epoch, job, refusal))

    def report_prolonged(self, job: str, now: float) -> None:
        """Tell a job's gateway whether it is long, and its deadline if that was extended (T1, T5)."""
        entry = self._job_table.jobs[job]
        request = entry.request
        if request is None or (channel := self._workers.get_channel(request.gateway)) is None:
            return
        remaining_s = measure_remaining(request.deadline, now) if request.is_extended else 0.0
        self._outbox.send(channel, Prolonged(self._epoch, job, entry.is_long, remaining_s))

    def forward_progress(self, worker: Worker, frame: Progress) -> None:
        """Forward a run's live output, if a gateway has requested the job and the run still counts (W13)."""
        entry = self._job_table.jobs.get(frame.key.job)
        if entry is None or entry.request is None or worker.node not in entry.workers:
            self._counters.progress_dropped += 1
            return
        # Output under the key of a future dispatch would make the gateway hide that of the real ones.
        is_future_dispatch = (frame.key.epoch, frame.key.attempt) > (self._epoch, entry.dispatch_number)
        if is_future_dispatch:
            self._counters.progress_dropped += 1
            return
        progressed = Progressed(
            epoch=self._epoch,
            worker=worker.node,
            key=frame.key,
            compilation=frame.compilation,
            pieces=frame.pieces,
            dialogue=frame.dialogue,
            results=frame.results,
            screen=frame.screen,
            has_uploads=frame.has_uploads,
            timeout=frame.timeout,
        )
        self.send(entry.request.gateway, progressed)

    def send_result(self, job: str, channel: ChannelId) -> None:
        """Send a job's result, once on each channel. The gateway's acknowledgement then ends the job."""
        gateway = self._workers.get_connection(channel)
        assert gateway is not None
        gateway.unsent_results.add(job, self._job_table.jobs[job].result_bytes)
        self._send_due_results(gateway)

    def on_pong(self, gateway: NodeConnection, nonce: int) -> None:
        """Send further results, now that the gateway has read the earlier ones."""
        gateway.window.on_pong(nonce)
        self._send_due_results(gateway)

    def is_result_unsent(self, job: str) -> bool:
        """Return whether the job's gateway is connected, and has not been sent the result yet."""
        request = self._job_table.jobs[job].request
        if request is None:
            return False
        channel = self._workers.get_channel(request.gateway)
        return channel is not None and request.result_sent_on != channel

    def _send_due_results(self, gateway: NodeConnection) -> None:
        while (job := gateway.unsent_results.peek(gateway.window)) is not None:
            gateway.unsent_results.discard(job)
            entry = self._job_table.jobs.get(job)
            if entry is None or entry.result is None or entry.request is None:
                continue  # the job has ended while its result waited, or has no result yet
            if entry.request.gateway != gateway.node or entry.request.result_sent_on == gateway.channel:
                continue
            entry.request.result_sent_on = gateway.channel
            has_large_part = is_large(entry.request.size) or is_large(entry.result_bytes)
            service_s = entry.request.service_s if has_large_part else None
            self._outbox.send(gateway.channel, Result(self._epoch, job, entry.result, service_s))
            if (ping := gateway.window.record_sent(entry.result_bytes)) is not None:
                self._outbox.send(gateway.channel, ping)
