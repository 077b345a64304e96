"""The leader's side of jobs, put together: it passes frames of gateways and workers to the parts beside it.

Each leadership has a new `Scheduler`, which knows nothing of earlier ones. It learns of their jobs from the
workers, which report what they run and which results they store, and from the gateways, which send again the
jobs that they wait for (W7).
"""

from __future__ import annotations

import attrs

from cluster.config import WorkSettings
from cluster.core.effects import CloseChannel, Effects, Level, Outbox
from cluster.core.events import OWN_CHANNEL, ChannelId
from cluster.core.jobs.leader.ejections import Ejection
from cluster.core.jobs.leader.job_lifecycle import JobLifecycle, WorkerAbsence
from cluster.core.jobs.leader.job_table import JobTable
from cluster.core.jobs.leader.lost_workers import LostWorkers
from cluster.core.jobs.leader.offer_announcer import OfferAnnouncer
from cluster.core.jobs.leader.timer_keys import TimerKey
from cluster.core.jobs.leader.worker_table import NodeConnection, Worker, WorkerTable
from cluster.core.shared.timers import Timers
from cluster.ids import Epoch, NodeId, Role
from cluster.wire.features import FEATURES
from cluster.wire.messages import (
    Feed,
    Finished,
    Hello,
    Ping,
    Pong,
    Progress,
    ResultAck,
    Returned,
    Slots,
    Submit,
    Welcome,
    Withdraw,
)

InboundFrame = Submit | Withdraw | Feed | Finished | Progress | Returned | Slots | ResultAck | Ping | Pong


@attrs.frozen
class WorkerSnapshot:
    """One connected worker."""

    node: NodeId
    slots: int
    running: int
    draining: bool
    given: int


@attrs.frozen
class SchedulerSnapshot:
    """Figures for status and metrics.

    Attributes:
        queued: jobs that wait; running, done, unclaimed: the others, by state.
        collecting: repeated jobs still wait for the workers' reports (W7).
        counters: totals of this leadership, by name.
        ejections, leader_slots: see `Scheduler`.
    """

    epoch: Epoch
    queued: int
    running: int
    done: int
    unclaimed: int
    collecting: bool
    workers: tuple[WorkerSnapshot, ...]
    counters: tuple[tuple[str, int], ...]
    ejections: tuple[Ejection, ...] = ()
    leader_slots: int = 0


class Scheduler:
    """Jobs, workers and gateways under one leader. Called only while the lease holds (L3)."""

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
            awaited: alive workers whose HELLO is waited for, the replaced leader left out (W7).
            is_only_voter: whether the leader is the only voter, and so runs any job itself (N1).
        """
        self._settings = settings
        self._epoch = epoch
        self._awaited = set(awaited)
        self._workers = WorkerTable(settings, is_only_voter=is_only_voter)
        self._workers.awaits_reports = bool(awaited)
        self._job_table = JobTable(settings, collecting=bool(awaited))
        self._gateway_boots: dict[NodeId, int] = {}
        self._timers: Timers[TimerKey] = Timers()
        self._out = Outbox(me)
        self._lifecycle = JobLifecycle(
            settings, me, epoch, self._workers, self._job_table, self._timers, self._out
        )
        self._ejections = self._lifecycle.ejections
        self._lost_workers = LostWorkers(
            settings, epoch, self._workers, self._job_table, self._timers, self._out, self._lifecycle
        )
        self._offers = OfferAnnouncer(epoch, self._workers, self._job_table, self._timers, self._out)
        if awaited:
            self._timers.set(("collect", "", 0), now + settings.collect_s)

    # --- events from the node ------------------------------------------------------------------------

    def on_hello(self, channel: ChannelId, peer: NodeId, role: Role, frame: Hello, now: float) -> Effects:
        """Accept a node whose HELLO was checked (W2)."""
        self._out.send(channel, Welcome(self._epoch, FEATURES))
        old = self._workers.get_channel(peer)
        if old is not None and old != channel:
            self._out.do(CloseChannel(old, "replaced by a newer channel"))
            self._remove_connection(old, "replaced by a newer channel", now)
        connection = self._workers.get_connection(channel)
        if connection is None:
            connection = self._workers.add_connection(peer, role, frame, channel, now)
        if role is Role.GATEWAY:
            self._offers.on_gateway_connected(connection)
            self._on_gateway_hello(peer, frame.boot, channel)
        else:
            self._on_worker_hello(connection, frame, now)
        self._stop_awaiting(peer)
        return self._dispatch_and_take_effects(now)

    def on_frame(self, channel: ChannelId, frame: InboundFrame, now: float) -> Effects:
        """Handle a frame of an accepted node; frames of any other node are counted and dropped."""
        connection = self._workers.on_traffic(channel, now)
        if connection is None:
            self._lifecycle.counters.strays += 1
            return ()
        if isinstance(frame, Ping):
            # Without the lease a ping is held like any frame: a pong says that all before it was read (W14).
            self._out.send(channel, Pong(frame.nonce))
        elif connection.role is Role.GATEWAY:
            self._on_gateway_frame(connection, frame, now)
        else:
            worker = self._workers.get_worker(connection.node)
            assert worker is not None
            self._on_worker_frame(worker, frame, now)
        return self._dispatch_and_take_effects(now)

    def on_channel_progressed(self, channel: ChannelId, now: float) -> None:
        """Note that part of a long frame was sent or received: the other end is not silent (W6)."""
        self._workers.on_traffic(channel, now)

    def on_channel_closed(self, channel: ChannelId, reason: str, now: float) -> Effects:
        """Handle a broken channel: its worker's jobs go to other workers at once (W6)."""
        self._remove_connection(channel, reason, now)
        return self._dispatch_and_take_effects(now)

    def on_member_failed(self, node: NodeId, now: float) -> Effects:
        """Treat the channel of a node that gossip declared FAILED as broken (W6, W9)."""
        channel = self._workers.get_channel(node)
        if channel is not None and channel != OWN_CHANNEL:
            self._out.do(CloseChannel(channel, "the node has failed"))
            self._remove_connection(channel, "the node has failed", now)
        if ("gateway", "", node) in self._timers:
            self._on_gateway_absent(node)
        self._stop_awaiting(node)
        return self._dispatch_and_take_effects(now)

    def set_suspects(self, nodes: frozenset[NodeId]) -> None:
        """Let round robin skip the nodes that gossip suspects, exactly these (W3)."""
        news = self._workers.set_suspects(nodes)
        if news and self._job_table.queue.head(self._workers.has_ready_worker) is not None:
            self._timers.set(("look", "", 0), 0.0)  # the next tick assigns jobs that waited for a worker

    def tick(self, now: float) -> Effects:
        """Send pings, act on timeouts, and assign the jobs that can be assigned by now."""
        self._workers.check_liveness(
            now,
            ping=lambda connection: self._out.send(connection.channel, Ping(connection.missed)),
            dead=lambda connection: self._on_pings_missed(connection, now),
        )
        while (key := self._timers.pop_due(now)) is not None:
            self._on_timer(key, now)
        return self._dispatch_and_take_effects(now)

    def next_deadline(self) -> float | None:
        """When `tick` has something to do."""
        times = [at for at in (self._timers.next(), self._workers.next_deadline()) if at is not None]
        return min(times, default=None)

    @property
    def queued(self) -> int:
        """Jobs that wait for a worker."""
        return self._job_table.count_waiting()

    @property
    def ejections(self) -> tuple[Ejection, ...]:
        """The connected workers that are ejected (W17)."""
        return self._ejections.list_ejected()

    @property
    def leader_slots(self) -> int:
        """Slots of the leader that jobs without needs may use now (W3)."""
        return self._workers.count_leader_slots()

    def snapshot(self) -> SchedulerSnapshot:
        """Figures for people and metrics."""
        queued, running, done, unclaimed = self._job_table.count_jobs()
        workers = self._workers.list_workers()
        return SchedulerSnapshot(
            epoch=self._epoch,
            queued=queued,
            running=running,
            done=done,
            unclaimed=unclaimed,
            collecting=self._job_table.collecting,
            workers=tuple(WorkerSnapshot(w.node, w.slots, w.running, w.draining, w.given) for w in workers),
            counters=tuple(attrs.asdict(self._lifecycle.counters).items()),
            ejections=self.ejections,
            leader_slots=self.leader_slots,
        )

    def validate(self) -> None:
        """Assert the invariants of the tables."""
        self._workers.validate()
        self._job_table.validate(
            (job, worker.node)
            for worker in self._workers.list_workers()
            for job, attempt in worker.dispatches.items()
            if not (attempt.cancelled or attempt.is_probe)
        )
        self._ejections.validate()
        for job in (*self._job_table.queue, *self._job_table.held):
            assert ("queue", job, 0) in self._timers, "nothing may hang (W11)"
        for job, state in self._job_table.jobs.items():
            lasts = ("deadline", job, 0) in self._timers or ("forget", job, 0) in self._timers
            assert lasts if state.request is not None else ("orphan", job, 0) in self._timers
        self._lost_workers.validate()
        assert not self._out.take(), "effects left behind"

    # --- nodes come back -----------------------------------------------------------------------------

    def _on_gateway_hello(self, node: NodeId, boot: int, channel: ChannelId) -> None:
        """Handle a gateway's return (W8, W9).

        A gateway that restarted has lost its clients, so its jobs are cancelled; one that did not is sent the
        outcomes that it missed.
        """
        self._timers.clear(("gateway", "", node))
        if boot > self._gateway_boots.get(node, boot):
            self._cancel_gateway_jobs(node)
        self._gateway_boots[node] = boot
        for job in self._job_table.list_gateway_jobs(node):
            self._lifecycle.delivery.send_result(job, channel)

    def _on_worker_hello(self, connection: NodeConnection, frame: Hello, now: float) -> None:
        """Handle a worker's return: count or ignore its loss (W6), and note its runs and results (W7)."""
        node = connection.node
        self._lost_workers.on_worker_returned(node, frame.boot, now)
        worker = self._workers.get_worker(node)
        if worker is None:
            worker = self._workers.add_worker(connection, frame)
            self._ejections.add_worker(worker)
            self._out.log(f"worker {node} ready, {frame.slots} slots", Level.VERBOSE)
        else:
            self._workers.on_slots(worker, Slots(frame.slots, frame.draining, frame.offer))
        for key in frame.running:
            self._lifecycle.on_dispatch_reported(worker, key, now, finished=False)
        for key in frame.kept:
            self._lifecycle.on_dispatch_reported(worker, key, now, finished=True)

    def _stop_awaiting(self, node: NodeId) -> None:
        """Wait no longer for the report of this node (W7)."""
        self._awaited.discard(node)
        if self._job_table.collecting and not self._awaited:
            self._end_collecting()

    def _end_collecting(self) -> None:
        self._timers.clear(("collect", "", 0))
        self._workers.awaits_reports = False
        self._job_table.end_collecting()

    # --- nodes go away -------------------------------------------------------------------------------

    def _on_pings_missed(self, connection: NodeConnection, now: float) -> None:
        reason = f"{self._settings.pings_missed_max} pings missed"
        self._out.do(CloseChannel(connection.channel, reason))
        self._remove_connection(connection.channel, reason, now)

    def _remove_connection(self, channel: ChannelId, reason: str, now: float) -> None:
        removed = self._workers.remove_connection(channel)
        if removed is None:
            return
        connection, worker = removed
        if connection.role is Role.GATEWAY:
            self._timers.set(("gateway", "", connection.node), now + self._settings.absence_s)
            self._out.log(f"lost the connection to gateway {connection.node}: {reason}")
            return
        assert worker is not None
        self._ejections.remove_worker(worker, now)
        live = [(job, one) for job, one in worker.dispatches.items() if not (one.cancelled or one.is_probe)]
        self._out.log(
            f"lost the connection to worker {connection.node}, which has {len(live)} jobs: {reason}"
        )
        running = tuple(job for job, attempt in live if not attempt.finished)
        if running:
            self._lost_workers.on_worker_lost(connection.node, WorkerAbsence(worker.boot, running), now)
        for job in running:
            self._lifecycle.retry_policy.record_loss(self._job_table.jobs[job], connection.node)
        for job, _ in reversed(live):
            self._timers.clear(("result", job, connection.node))
            del self._job_table.jobs[job].workers[connection.node]
            self._lifecycle.requeue(job, now)

    def _on_gateway_absent(self, node: NodeId) -> None:
        """Cancel an absent gateway's jobs: its clients are gone, or it will request the result again (W9)."""
        self._timers.clear(("gateway", "", node))
        self._cancel_gateway_jobs(node)

    def _cancel_gateway_jobs(self, gateway: NodeId) -> None:
        jobs = self._job_table.disown_gateway_jobs(gateway)
        for job in jobs:
            self._lifecycle.cancel(job)
        if jobs:
            self._out.log(f"gateway {gateway} did not come back: {len(jobs)} jobs cancelled")

    # --- frames --------------------------------------------------------------------------------------

    def _on_gateway_frame(self, connection: NodeConnection, frame: InboundFrame, now: float) -> None:
        match frame:
            case Submit() if frame.job.gateway == connection.node:
                known = frame.job.id in self._job_table.jobs
                self._lifecycle.on_submit(connection, frame, now)
                if frame.placed is not None and not known:
                    self._lost_workers.on_location_reported(frame.job.id, frame.placed, now)
            case Withdraw():
                for job in frame.jobs:
                    state = self._job_table.jobs.get(job)
                    request = None if state is None else state.request
                    if request is not None and request.gateway == connection.node:
                        self._out.log(f"job {job[:8]} cancelled by its client", Level.VERBOSE)
                        self._lifecycle.cancel(job)
            case Feed():
                self._lifecycle.on_feed(connection, frame)
            case ResultAck():
                for job in frame.jobs:
                    state = self._job_table.jobs.get(job)
                    if state is None or state.outcome is None or state.request is None:
                        continue
                    if state.request.gateway == connection.node:
                        self._lifecycle.end(job)
            case Pong():
                self._lifecycle.delivery.on_pong(connection, frame.nonce)
            case _:
                self._lifecycle.counters.strays += 1

    def _on_worker_frame(self, worker: Worker, frame: InboundFrame, now: float) -> None:
        match frame:
            case Finished() | Returned() if self._ejections.is_probe(worker, frame.key.job):
                self._ejections.on_probe_ended(worker, frame, now)
            case Finished():
                self._lifecycle.on_finished(worker, frame, now)
            case Progress():
                self._lifecycle.on_progress(worker, frame, now)
            case Returned():
                self._lifecycle.on_returned(worker, frame.key, now)
            case Slots() if worker.reports_jdk_only_in_hello and frame.slots and not worker.dispatches:
                # Its HELLO came before its Java side had started, so nobody knows yet which jobs suit it.
                self._out.do(CloseChannel(worker.channel, "say HELLO again, with the JDK"))
                self._remove_connection(worker.channel, "it says HELLO again, with its JDK", now)
            case Slots():
                self._workers.on_slots(worker, frame)
            case Pong():
                self._workers.on_pong(worker, frame.nonce)
            case _:
                self._lifecycle.counters.strays += 1

    # --- timeouts ------------------------------------------------------------------------------------

    def _on_timer(self, key: TimerKey, now: float) -> None:
        kind, job, number = key
        node = NodeId(number)
        match kind:
            case "collect":
                self._end_collecting()
            case "queue":
                self._lifecycle.on_queue_timeout(job, now)
            case "deadline":
                self._lifecycle.on_deadline(job, now)
            case "forget":
                self._lifecycle.cancel(job)
            case "orphan":
                self._lifecycle.counters.orphans += 1
                self._out.log(f"job {job[:8]} is claimed by no gateway: cancelled")
                self._lifecycle.end(job)
            case "result":
                self._lifecycle.on_result_timeout(job, node, now)
            case "absent":
                self._lost_workers.on_absence_timeout(node, now)
            case "locations":
                self._lost_workers.send_locations()
            case "offers":
                self._offers.announce()
            case "gateway":
                self._on_gateway_absent(node)
            case "pause":
                paused = self._workers.get_worker(node)
                if paused is not None:
                    self._workers.set_paused(paused, paused=False)
            case "probe":
                self._ejections.on_probe_timeout(job, now)
            case "ejection":
                self._ejections.on_backoff_ended(node)
            case "look":
                pass

    def _dispatch_and_take_effects(self, now: float) -> Effects:
        """Assign the jobs that can be assigned, and return all effects of one event."""
        self._ejections.send_probes(now)
        self._lifecycle.dispatch_queued_jobs(now)
        if self._job_table.queue and self._ejections.end_pauses():
            self._lifecycle.dispatch_queued_jobs(now)
        self._offers.schedule_if_changed(now)
        return self._out.take()
