"""Sends a gateway's jobs and cancellations to the leader, and again to each new leader (W7, W9, W14)."""

from __future__ import annotations

from math import inf

from cluster.config import WorkSettings
from cluster.core.effects import Effect, Effects, SendFrame
from cluster.core.events import ChannelId
from cluster.core.jobs.gateway import refusals, timer_keys
from cluster.core.jobs.gateway.cancellations import Cancellations
from cluster.core.jobs.gateway.pending_job import PendingJob, PendingJobState
from cluster.core.jobs.gateway.pending_job_table import PendingJobTable
from cluster.core.shared.fair_queue import FairQueue, Kind
from cluster.core.shared.flow_control import LARGE, SendWindow, is_large, mark_if_large
from cluster.core.shared.timers import Timers
from cluster.wire.jobs import Refusal, RefusalReason
from cluster.wire.messages import Frame, Withdraw
from cluster.wire.runtimes import is_runtime_need

_NEEDS_OFFERS = "?"
"""The last entry in the kind of a job that awaits the offers. No leader lists it, so the job is not sent."""


class JobSender:
    """The channel to the leader, and a fair queue of the jobs that wait to be sent on it.

    Invariants: every job that is not SENT has a send timeout, and is in the queue while there is a channel.

    Attributes:
        no_leader_reason: the reason and message with which a job is refused if no leader appears (W11).
    """

    def __init__(
        self, settings: WorkSettings, table: PendingJobTable, timers: Timers[timer_keys.GatewayTimerKey]
    ) -> None:
        self._settings = settings
        self._table = table
        self._timers = timers
        self._channel: ChannelId | None = None
        self._window = SendWindow(settings.window_bytes)
        self._queue = FairQueue()
        self._large_job_moved_at = -inf
        self._cancellations = Cancellations()
        self._leader_features: frozenset[str] = frozenset()
        self.no_leader_reason = (RefusalReason.NO_LEADER, "no leader is known")

    # --- the channel -------------------------------------------------------------------------------

    @property
    def is_connected(self) -> bool:
        """Whether a leader has accepted this gateway on a channel that is still open."""
        return self._channel is not None

    def on_connected(self, channel: ChannelId, features: frozenset[str], now: float) -> None:
        """Queue all jobs for a new leader, the oldest first."""
        self._channel = channel
        self._leader_features = features
        self._window = SendWindow(self._settings.window_bytes)
        for pending in self._table.jobs.values():
            pending.offered_at = now
            self._enqueue(pending)

    def on_disconnected(self, now: float) -> None:
        """Let all jobs wait for the next leader, with new timeouts."""
        self._channel = None
        self._queue = FairQueue()
        self._cancellations.on_channel_lost(now)
        for pending in self._table.jobs.values():
            pending.mark_channel_lost()
            pending.queue_deadline = now + pending.requeue_timeout_s
            self._timers.set(timer_keys.SendTimeout(pending.job.id), pending.queue_deadline)

    def on_pong(self, nonce: int, now: float) -> Effects:
        """Send more jobs, now that the leader has read earlier ones."""
        if self._window.on_pong(nonce):
            self._large_job_moved_at = now
        return self.send_queued(now)

    def on_channel_progressed(self, now: float) -> None:
        """Note that the channel carries a long frame, and so is slow rather than stuck."""
        if self._window.has_large_unread:
            self._large_job_moved_at = now

    def send_frame(self, frame: Frame) -> SendFrame:
        """Return the effect that sends a frame to the leader, which must be connected."""
        assert self._channel is not None
        return SendFrame(self._channel, frame)

    # --- jobs --------------------------------------------------------------------------------------

    def add(self, pending: PendingJob, now: float) -> Effects:
        """Send a new job at once if possible, or let it wait."""
        self._cancellations.discard(pending.job.id)
        if self.is_connected and self._may_send(mark_if_large(_classify(pending), pending.size)):
            return self._send_job(pending, now)
        self._enqueue(pending)
        return ()

    def requeue(self, pending: PendingJob) -> None:
        """Queue a waiting job anew, because its needs have changed."""
        self._queue.discard(pending.job.id)
        self._enqueue(pending)

    def remove(self, pending: PendingJob) -> None:
        """Stop waiting to send a job that has ended."""
        self._timers.clear(timer_keys.SendTimeout(pending.job.id))
        self._queue.discard(pending.job.id)

    def send_queued(self, now: float) -> Effects:
        """Send the queued jobs that the leader supports, while flow control allows it."""
        effects: list[Effect] = []
        while (job := self._queue.peek(self._may_send)) is not None:
            self._queue.take(job)
            self._timers.clear(timer_keys.SendTimeout(job))
            effects.extend(self._send_job(self._table.jobs[job], now))
        return tuple(effects)

    def renew_timeout(self, pending: PendingJob, now: float) -> bool:
        """Let a large job wait on while those before it advance; return whether it does."""
        self._extend_queue_deadline(pending)
        if pending.queue_deadline <= now:
            return False
        self._timers.set(timer_keys.SendTimeout(pending.job.id), pending.queue_deadline)
        return True

    def _extend_queue_deadline(self, pending: PendingJob) -> None:
        """Count a large job's wait from the last progress of another, for up to half of its time.

        The other half is for its own transfer and run: a job that is sent too late only wastes the link.
        """
        if is_large(pending.size) and self.is_connected and self._leader_supports(_classify(pending)):
            halfway = (pending.offered_at + pending.deadline) / 2
            extended = min(self._large_job_moved_at + self._settings.queue_timeout_s, halfway)
            pending.queue_deadline = max(pending.queue_deadline, extended)

    def explain_timeout(self, pending: PendingJob) -> Refusal:
        """Return the refusal for a job whose send timeout has passed."""
        if not self.is_connected:
            return refusals.refuse_no_leader(self.no_leader_reason, pending.requeue_timeout_s)
        kind = _classify(pending)
        if self._leader_supports(kind):
            return refusals.refuse_slow_leader()
        return refusals.refuse_no_worker() if _NEEDS_OFFERS in kind else refusals.refuse_leader_release()

    def _enqueue(self, pending: PendingJob) -> None:
        if self.is_connected:
            kind = mark_if_large(_classify(pending), pending.size)
            self._queue.push(pending.job.id, pending.tenant, pending.share, kind)
        self._timers.set(timer_keys.SendTimeout(pending.job.id), pending.queue_deadline)

    def _send_job(self, pending: PendingJob, now: float) -> Effects:
        self._extend_queue_deadline(pending)
        submit = self.send_frame(pending.build_submit(now, self._settings.collect_s))
        pending.mark_sent()
        ping = self._window.record_sent(pending.size)
        return (submit,) if ping is None else (submit, self.send_frame(ping))

    def _may_send(self, kind: Kind) -> bool:
        large = LARGE in kind
        return self._window.admits(large=large) and self._leader_supports(kind[:-1] if large else kind)

    def _leader_supports(self, kind: Kind) -> bool:
        """Whether jobs of this kind can be sent: a leader drops the fields that its release does not know."""
        return self._leader_features.issuperset(kind)

    # --- cancellations -----------------------------------------------------------------------------

    def cancel(self, pending: PendingJob, now: float) -> Effects:
        """Cancel a job at the leader, if any leader may know it."""
        if pending.was_ever_sent:
            self._cancellations.add(pending.job.id)
        return self.send_cancellations(now)

    def send_cancellations(self, now: float) -> Effects:
        """Send the unsent cancellations. Without a channel they wait: the same node may still lead."""
        jobs = self._cancellations.take(now) if self.is_connected else ()
        return (self.send_frame(Withdraw(jobs)),) if jobs else ()

    def validate(self) -> None:
        """Assert the invariants of the class."""
        self._queue.validate()
        for job, pending in self._table.jobs.items():
            is_waiting = pending.state is not PendingJobState.SENT
            assert is_waiting == (not self.is_connected or job in self._queue)
            assert is_waiting == (timer_keys.SendTimeout(job) in self._timers), "nothing may hang"  # W11
        assert not self._queue or self.is_connected
        assert self._queue.peek(self._may_send) is None
        assert not self._cancellations or not self.is_connected, "a cancellation was not sent"  # W9


def _classify(pending: PendingJob) -> Kind:
    """Return what a job needs of a leader: features of its release, and perhaps its report of the offers."""
    features = tuple(need for need in pending.job.needs if not is_runtime_need(need))
    return (*features, _NEEDS_OFFERS) if pending.state is PendingJobState.AWAITING_OFFERS else features
