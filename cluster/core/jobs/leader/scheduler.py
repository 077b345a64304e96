"""The entry point of the leader's side of jobs: it routes frames, lost channels and timers to their handlers.

Each leadership has a new `Scheduler`, which knows nothing of earlier ones. It learns of their jobs from the
workers, whose HELLOs list their runs and stored results, and from the gateways, which submit again the jobs
that they wait for (W7).
"""

from __future__ import annotations

import attrs

from cluster.config import WorkSettings
from cluster.core.effects import CloseChannel, Effects, Level, Outbox
from cluster.core.events import OWN_CHANNEL, ChannelId
from cluster.core.jobs.leader import timer_keys
from cluster.core.jobs.leader.context import LeaderContext, SchedulerCounters
from cluster.core.jobs.leader.dispatch import DispatchState
from cluster.core.jobs.leader.dispatcher import JobDispatcher
from cluster.core.jobs.leader.ejections import Ejection, Ejections
from cluster.core.jobs.leader.express_throttle import ExpressThrottle
from cluster.core.jobs.leader.extensions import Extensions
from cluster.core.jobs.leader.job_lifecycle import JobLifecycle
from cluster.core.jobs.leader.job_table import JobTable
from cluster.core.jobs.leader.load_meter import LoadMeter
from cluster.core.jobs.leader.lost_workers import LostWorkers, WorkerAbsence
from cluster.core.jobs.leader.offer_announcer import OfferAnnouncer
from cluster.core.jobs.leader.result_delivery import ResultDelivery
from cluster.core.jobs.leader.retry_policy import RetryPolicy
from cluster.core.jobs.leader.worker import NodeConnection, Worker
from cluster.core.jobs.leader.worker_reports import WorkerReports
from cluster.core.jobs.leader.worker_table import WorkerTable
from cluster.core.shared.timers import Timers
from cluster.ids import Epoch, NodeId, Role
from cluster.wire.features import FEATURES
from cluster.wire.load import Load
from cluster.wire.messages import (
    Feed,
    Finished,
    Hello,
    Ping,
    Pong,
    Progress,
    ResultAck,
    Returned,
    RunClassified,
    RunEnded,
    Slots,
    Submit,
    Welcome,
    Withdraw,
)

InboundFrame = (
    Submit
    | Withdraw
    | Feed
    | Finished
    | RunEnded
    | RunClassified
    | Progress
    | Returned
    | Slots
    | ResultAck
    | Ping
    | Pong
)


@attrs.frozen(kw_only=True)
class WorkerSnapshot:
    """One connected worker; see `Worker`."""

    node: NodeId
    slots: int
    running: int
    draining: bool
    dispatch_count: int


@attrs.frozen(kw_only=True)
class SchedulerSnapshot:
    """Figures for status and metrics.

    Attributes:
        queued, running, finished: the numbers of jobs in these states. Held jobs count as queued.
        unclaimed: those of them that a worker has reported, and no gateway has submitted.
        awaits_hellos: the leader is new, and some workers have still to report their jobs.
        counters: the totals of this leadership, by name.
        ejections, leader_slots: see `Scheduler`.
        load: the last result of `Scheduler.sample_load`.
    """

    epoch: Epoch
    queued: int
    running: int
    finished: int
    unclaimed: int
    awaits_hellos: bool
    workers: tuple[WorkerSnapshot, ...]
    counters: tuple[tuple[str, int], ...]
    ejections: tuple[Ejection, ...]
    leader_slots: int
    load: Load


class Scheduler:
    """Jobs, workers and gateways under one leader. `LeaseGate` lets it act only while the lease holds."""

    def __init__(
        self,
        settings: WorkSettings,
        me: NodeId,
        epoch: Epoch,
        now: float,
        *,
        awaited: frozenset[NodeId],
        is_only_voter: bool = False,
    ) -> None:
        """Begin to lead.

        Args:
            settings: the timeouts and limits.
            me: the leader.
            epoch: its epoch.
            now: monotonic seconds.
            awaited: the live workers whose HELLOs are waited for, without the previous leader.
            is_only_voter: the leader is the cluster's only peer, and so runs jobs like any worker.
        """
        self._settings = settings
        self._epoch = epoch
        self._awaited = set(awaited)
        self._gateway_boots: dict[NodeId, int] = {}
        self._workers = WorkerTable(settings, is_only_voter=is_only_voter, awaits_hellos=bool(awaited))
        self._job_table = JobTable(settings)
        self._timers: Timers[timer_keys.TimerKey] = Timers()
        self._outbox = Outbox(me)
        self._counters = SchedulerCounters()
        context = LeaderContext(
            settings=settings,
            leader=me,
            epoch=epoch,
            workers=self._workers,
            job_table=self._job_table,
            express_throttle=ExpressThrottle(settings.quantum_s),
            timers=self._timers,
            outbox=self._outbox,
            counters=self._counters,
        )
        self._delivery = ResultDelivery(context)
        self._load_meter = LoadMeter(context, now)
        self._offers = OfferAnnouncer(context)
        self._ejections = Ejections(context)
        self._retry_policy = RetryPolicy(context)
        extensions = Extensions(context, self._delivery)
        self._dispatcher = JobDispatcher(context, self._delivery, extensions)
        self._lifecycle = JobLifecycle(
            context,
            dispatcher=self._dispatcher,
            delivery=self._delivery,
            extensions=extensions,
            retry_policy=self._retry_policy,
        )
        self._lost_workers = LostWorkers(context, self._lifecycle)
        self._reports = WorkerReports(
            context,
            lifecycle=self._lifecycle,
            dispatcher=self._dispatcher,
            delivery=self._delivery,
            retry_policy=self._retry_policy,
            extensions=extensions,
            ejections=self._ejections,
        )
        if awaited:
            self._timers.set(timer_keys.HelloTimeout(), now + settings.collect_s)

    # --- events from the node ------------------------------------------------------------------------

    def on_hello(self, channel: ChannelId, peer: NodeId, role: Role, frame: Hello, now: float) -> Effects:
        """Accept a node whose HELLO `LeaseGate` has checked."""
        self._outbox.send(channel, Welcome(self._epoch, FEATURES))
        old_channel = self._workers.get_channel(peer)
        if old_channel is not None and old_channel != channel:
            self._close_channel(old_channel, "replaced by a newer channel", now)
        connection = self._workers.get_connection(channel)
        if connection is None:
            connection = self._workers.add_connection(peer, role, frame, channel, now)
        if role is Role.GATEWAY:
            self._on_gateway_hello(connection, frame)
        else:
            self._on_worker_hello(connection, frame, now)
        self._stop_awaiting(peer)
        return self._dispatch_and_take_effects(now)

    def on_frame(self, channel: ChannelId, frame: InboundFrame, now: float) -> Effects:
        """Handle a frame of an accepted node. Frames of any other node are counted and dropped."""
        connection = self._workers.on_traffic(channel, now)
        if connection is None:
            self._counters.strays += 1
            return ()
        if isinstance(frame, Ping):
            # The pong acknowledges all earlier frames, which reopens the sender's flow-control window (W14).
            self._outbox.send(channel, Pong(frame.nonce))
        elif connection.role is Role.GATEWAY:
            self._on_gateway_frame(connection, frame, now)
        else:
            worker = self._workers.get_worker(connection.node)
            assert worker is not None
            self._on_worker_frame(worker, frame, now)
        return self._dispatch_and_take_effects(now)

    def on_channel_progressed(self, channel: ChannelId, now: float) -> None:
        """Count part of a long frame, sent or received, as a sign of life."""
        self._workers.on_traffic(channel, now)

    def on_channel_closed(self, channel: ChannelId, reason: str, now: float) -> Effects:
        """Handle a broken channel. A worker's jobs go to other workers at once (W6)."""
        self._remove_connection(channel, reason, now)
        return self._dispatch_and_take_effects(now)

    def on_member_failed(self, node: NodeId, now: float) -> Effects:
        """Close the channel of a node that gossip has declared failed, and wait no longer for its return."""
        channel = self._workers.get_channel(node)
        if channel is not None and channel != OWN_CHANNEL:
            self._close_channel(channel, "the node has failed", now)
        if timer_keys.GatewayAbsenceTimeout(node) in self._timers:
            self._timers.clear(timer_keys.GatewayAbsenceTimeout(node))
            self._cancel_gateway_jobs(node)
        self._stop_awaiting(node)
        return self._dispatch_and_take_effects(now)

    def on_stalled(self) -> None:
        """Stop measuring the present runs: their results wait for the lease, which is no time in a slot."""
        for worker in self._workers.list_workers():
            for dispatch in worker.dispatches.values():
                dispatch.started_at = None

    def set_only_voter(self, *, is_only_voter: bool) -> None:
        """Let the leader run jobs like any worker while it is the only voter (W3)."""
        if self._workers.set_only_voter(is_only_voter=is_only_voter):
            self._timers.set(timer_keys.DispatchQueuedJobs(), 0.0)

    def set_suspects(self, nodes: frozenset[NodeId]) -> None:
        """Let the round robin skip exactly these nodes, which gossip suspects to have failed."""
        has_changed = self._workers.set_suspects(nodes)
        if has_changed and self._job_table.queue.peek(self._workers.has_ready_worker) is not None:
            self._timers.set(timer_keys.DispatchQueuedJobs(), 0.0)

    def sample_load(self, now: float) -> Load:
        """Return the long jobs, waits and refusals, at most a second old."""
        self._load_meter.update(now)
        return self._load_meter.load

    def tick(self, now: float) -> Effects:
        """Send pings, and handle the timers that are due."""
        timeout_reason = f"{self._settings.pings_missed_max} pings missed"
        self._workers.check_liveness(
            now,
            send_ping=lambda connection: self._outbox.send(connection.channel, Ping(connection.pings_missed)),
            on_timeout=lambda connection: self._close_channel(connection.channel, timeout_reason, now),
        )
        while (key := self._timers.pop_due(now)) is not None:
            self._on_timer(key, now)
        return self._dispatch_and_take_effects(now)

    def _dispatch_and_take_effects(self, now: float) -> Effects:
        """End each event: fill the slots that it has freed, and return all its effects."""
        self._ejections.send_probes(now)
        self._dispatcher.dispatch_queued_jobs(now)
        if self._job_table.queue and self._ejections.end_pauses():
            self._dispatcher.dispatch_queued_jobs(now)
        self._offers.schedule_if_changed(now)
        return self._outbox.take()

    # --- queries -------------------------------------------------------------------------------------

    def next_deadline(self) -> float | None:
        """Return when `tick` has something to do."""
        deadlines = (self._timers.next_deadline(), self._workers.next_deadline())
        return min([deadline for deadline in deadlines if deadline is not None], default=None)

    @property
    def queued(self) -> int:
        """The number of jobs that wait for a worker."""
        return self._job_table.count_waiting()

    def list_undelivered(self) -> tuple[str, ...]:
        """Return the jobs that run, or whose result no gateway has acknowledged."""
        return tuple(job for job, entry in self._job_table.jobs.items() if not entry.is_waiting)

    @property
    def ejections(self) -> tuple[Ejection, ...]:
        """The connected workers that are ejected (W17)."""
        return self._ejections.list_ejected()

    @property
    def leader_slots(self) -> int:
        """The number of the leader's slots that jobs without needs may use now."""
        return self._workers.count_leader_slots()

    def snapshot(self) -> SchedulerSnapshot:
        """Return figures for status and metrics."""
        workers = tuple(
            WorkerSnapshot(
                node=worker.node,
                slots=worker.slots,
                running=worker.running,
                draining=worker.draining,
                dispatch_count=worker.dispatch_count,
            )
            for worker in self._workers.list_workers()
        )
        return SchedulerSnapshot(
            epoch=self._epoch,
            queued=self.queued,
            running=self._job_table.count_running(),
            finished=self._job_table.count_finished(),
            unclaimed=self._job_table.count_unclaimed(),
            awaits_hellos=self._workers.awaits_hellos,
            workers=workers,
            counters=tuple(attrs.asdict(self._counters).items()),
            ejections=self.ejections,
            leader_slots=self.leader_slots,
            load=self._load_meter.load,
        )

    def validate(self) -> None:
        """Assert the invariants of all parts, and that every job has a timer that will end it (W11)."""
        self._workers.validate()
        self._job_table.validate(
            (job, worker.node)
            for worker in self._workers.list_workers()
            for job, dispatch in worker.dispatches.items()
            if dispatch.is_wanted_job
        )
        self._ejections.validate()
        self._lost_workers.validate()
        timers = self._timers
        for job, entry in self._job_table.jobs.items():
            if entry.is_waiting:
                assert timer_keys.QueueTimeout(job) in timers, "nothing may hang"  # W11
            if entry.request is None:
                assert timer_keys.UnclaimedTimeout(job) in timers
            else:
                assert timer_keys.JobDeadline(job) in timers or timer_keys.RetentionTimeout(job) in timers
        assert not self._outbox.take(), "effects left behind"

    # --- nodes connect -------------------------------------------------------------------------------

    def _on_gateway_hello(self, gateway: NodeConnection, frame: Hello) -> None:
        """Send a returning gateway the results that it has missed. A restarted one has lost its clients."""
        node = gateway.node
        self._offers.on_gateway_connected(gateway)
        self._timers.clear(timer_keys.GatewayAbsenceTimeout(node))
        has_restarted = frame.boot > self._gateway_boots.get(node, frame.boot)
        if has_restarted:
            self._cancel_gateway_jobs(node)
        self._gateway_boots[node] = frame.boot
        for job in self._job_table.list_gateway_jobs(node):
            self._delivery.send_result(job, gateway.channel)

    def _on_worker_hello(self, connection: NodeConnection, frame: Hello, now: float) -> None:
        """Add or update a worker, and adopt its runs and stored results."""
        node = connection.node
        self._lost_workers.on_worker_reconnected(node, frame.boot, now)
        worker = self._workers.get_worker(node)
        if worker is None:
            worker = self._workers.add_worker(connection, frame)
            self._ejections.on_worker_connected(worker)
            self._outbox.log(f"worker {node} ready, {frame.slots} slots", Level.VERBOSE)
        else:
            self._workers.on_slots(worker, Slots(frame.slots, frame.draining, frame.offer))
        for key in frame.running:
            self._reports.on_dispatch_reported(worker, key, now, finished=False)
        for key in frame.kept:  # its stored results, which no leader has released yet
            self._reports.on_dispatch_reported(worker, key, now, finished=True)

    def _stop_awaiting(self, node: NodeId) -> None:
        self._awaited.discard(node)
        if self._workers.awaits_hellos and not self._awaited:
            self._stop_awaiting_hellos()

    def _stop_awaiting_hellos(self) -> None:
        self._timers.clear(timer_keys.HelloTimeout())
        self._workers.awaits_hellos = False
        self._job_table.release_held_jobs()

    # --- nodes disconnect ----------------------------------------------------------------------------

    def _close_channel(self, channel: ChannelId, reason: str, now: float) -> None:
        self._outbox.do(CloseChannel(channel, reason))
        self._remove_connection(channel, reason, now)

    def _remove_connection(self, channel: ChannelId, reason: str, now: float) -> None:
        connection = self._workers.get_connection(channel)
        if connection is None:
            return
        worker = self._workers.remove_connection(connection)
        if worker is not None:
            self._on_worker_disconnected(worker, reason, now)
            return
        self._timers.set(timer_keys.GatewayAbsenceTimeout(connection.node), now + self._settings.absence_s)
        self._outbox.log(f"lost the connection to gateway {connection.node}: {reason}")

    def _on_worker_disconnected(self, worker: Worker, reason: str, now: float) -> None:
        """Requeue a worker's jobs, in their order. `LostWorkers` decides later whether they have a loss."""
        node = worker.node
        self._ejections.on_worker_disconnected(worker, now)
        jobs = [job for job, dispatch in worker.dispatches.items() if dispatch.is_wanted_job]
        self._outbox.log(f"lost the connection to worker {node}, which has {len(jobs)} jobs: {reason}")
        running_jobs = tuple(
            job for job in jobs if worker.dispatches[job].state is not DispatchState.FINISHED
        )
        if running_jobs:
            self._lost_workers.on_worker_lost(node, WorkerAbsence(worker.boot, running_jobs), now)
        for job in running_jobs:
            self._retry_policy.record_loss(self._job_table.jobs[job], node)
        for job in reversed(jobs):
            self._timers.clear(timer_keys.ResultTimeout(job, node))
            self._job_table.detach_worker(job, node)
            self._lifecycle.requeue(job, now)

    def _cancel_gateway_jobs(self, gateway: NodeId) -> None:
        """Cancel the jobs of a gateway whose clients are gone (W9)."""
        jobs = self._job_table.disown_gateway_jobs(gateway)
        for job in jobs:
            self._lifecycle.cancel(job)
        if jobs:
            self._outbox.log(f"gateway {gateway} did not come back: {len(jobs)} jobs cancelled")

    # --- frames and timers ---------------------------------------------------------------------------

    def _on_gateway_frame(self, gateway: NodeConnection, frame: InboundFrame, now: float) -> None:
        match frame:
            case Submit() if frame.job.gateway == gateway.node:
                is_new = frame.job.id not in self._job_table.jobs
                self._lifecycle.on_submit(gateway, frame, now)
                if is_new and frame.placed is not None:
                    self._lost_workers.on_location_reported(frame.job.id, frame.placed, now)
            case Withdraw():
                self._lifecycle.on_withdraw(gateway, frame)
            case Feed():
                self._lifecycle.on_feed(gateway, frame)
            case ResultAck():
                self._lifecycle.on_result_ack(gateway, frame)
            case Pong():
                self._delivery.on_pong(gateway, frame.nonce)
            case _:
                self._counters.strays += 1

    def _on_worker_frame(self, worker: Worker, frame: InboundFrame, now: float) -> None:
        match frame:
            case Finished() | Returned() if self._ejections.is_probe(worker, frame.key.job):
                self._ejections.on_probe_ended(worker, frame, now)
            case Finished():
                self._reports.on_finished(worker, frame, now)
            case RunEnded():
                self._reports.on_run_ended(worker, frame, now)
            case Progress():
                self._reports.on_progress(worker, frame, now)
            case Returned():
                self._reports.on_returned(worker, frame, now)
            case RunClassified():
                self._reports.on_run_classified(worker, frame, now)
            case Slots():
                self._workers.on_slots(worker, frame)
            case Pong():
                self._reports.on_pong(worker, frame.nonce, now)
            case _:
                self._counters.strays += 1

    def _on_timer(self, key: timer_keys.TimerKey, now: float) -> None:
        match key:
            case timer_keys.QueueTimeout():
                self._lifecycle.on_queue_timeout(key.job, now)
            case timer_keys.JobDeadline():
                self._lifecycle.on_deadline(key.job, now)
            case timer_keys.RetentionTimeout():
                self._lifecycle.cancel(key.job)
            case timer_keys.UnclaimedTimeout():
                self._lifecycle.on_unclaimed_timeout(key.job)
            case timer_keys.ResultTimeout():
                self._reports.on_result_timeout(key.job, key.worker, now)
            case timer_keys.ProbeTimeout():
                self._ejections.on_probe_timeout(key.job, now)
            case timer_keys.WorkerAbsenceTimeout():
                self._lost_workers.on_absence_timeout(key.worker, now)
            case timer_keys.GatewayAbsenceTimeout():
                self._cancel_gateway_jobs(key.gateway)
            case timer_keys.PauseEnd():
                if (worker := self._workers.get_worker(key.worker)) is not None:
                    self._workers.set_paused(worker, paused=False)
            case timer_keys.EjectionBackoffEnd():
                self._ejections.on_backoff_ended(key.worker)
            case timer_keys.HelloTimeout():
                self._stop_awaiting_hellos()
            case timer_keys.SendLocations():
                self._dispatcher.send_locations()
            case timer_keys.AnnounceOffers():
                self._offers.announce()
            case timer_keys.DispatchQueuedJobs() | timer_keys.PreferenceTimeout() | timer_keys.BatchEnd():
                pass  # every tick ends with that
