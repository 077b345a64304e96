"""A pending job: one for which this gateway owes its clients a response.

    AWAITING_OFFERS ── mark_resolved ───▶ UNSENT ── mark_sent ──▶ SENT
                                                                  │  ▲
                                               mark_channel_lost  ▼  │ mark_sent
                                                             AWAITING_RESEND

A job begins in one of the first two states. A leader whose release reports no offers is also sent the jobs
that await them. A job is removed in any state, when it has a response or its last client has left.
"""

from __future__ import annotations

import enum

import attrs

from cluster.core.jobs.gateway.cache import CacheKey
from cluster.limits import measure_remaining
from cluster.wire.jobs import Job, Program, Retries
from cluster.wire.messages import Submit, WorkerBoot

NO_DISPATCH = (0, 0)
"""Lower than the epoch and number of any dispatch."""


class PendingJobState(enum.Enum):
    """How far a job is on its way to the leader.

    Attributes:
        AWAITING_OFFERS: it may need libraries, and no leader has reported yet which ones the workers have.
        UNSENT: it waits for a leader that supports it, or for room in the send window.
        SENT: the present leader has it, and decides how long it waits.
        AWAITING_RESEND: it was sent on a channel that is lost, so a worker may be running it (W7).
    """

    AWAITING_OFFERS = enum.auto()
    UNSENT = enum.auto()
    SENT = enum.auto()
    AWAITING_RESEND = enum.auto()


@attrs.frozen(kw_only=True)
class WaitingRequest:
    """A client's request that waits for a job.

    Attributes:
        job_id: the id of the job that it gets if it can't share this one.
        deadline: when its client stops waiting.
        may_cache: its client allows the result to be cached.
        share: its tenant's weight in fair queuing.
    """

    job_id: str
    deadline: float
    may_cache: bool
    share: int


@attrs.define(kw_only=True)
class PendingJob:
    """A job, and the requests that wait for it.

    Attributes:
        original_program: the program as its first client sent it; `job` has the JDK and libraries filled in.
        cache_key: the key for sharing the job and caching its result; None if its first client forbade both.
        deadline: when its first client stops waiting; the cluster stops working on it then.
        queue_deadline: when it has waited long enough for a leader and a worker (W11).
        requeue_timeout_s: how long it may wait again after the loss of a leader.
        offered_at: since when only flow control has kept it from the present leader.
        size: bytes of its program.
        tenant, share: those of its first client, for its turn in the queues.
        lease, is_client_retry, retries, student, is_long: see `Submit`.
        patience_s: the same, before any extension; 0 if this gateway follows none.
        extension_s: by how much leaders have postponed `deadline` (T5).
        requests: the waiting requests by number, the oldest first.
        watchers: the requests that want live output (W13).
        streamed_dispatch: epoch and number of the dispatch whose output they saw last.
        losses: how many workers died or disappeared while they ran it (W6).
        location: the worker that had it last, unless that one is counted in `losses`.
    """

    job: Job
    state: PendingJobState
    original_program: Program
    cache_key: CacheKey | None
    deadline: float
    queue_deadline: float
    requeue_timeout_s: float
    offered_at: float
    size: int
    tenant: str
    share: int
    lease: int
    is_client_retry: bool
    student: str
    patience_s: float
    extension_s: float = 0.0
    is_long: bool = False
    retries: Retries = ()
    requests: dict[int, WaitingRequest] = attrs.Factory(dict)
    watchers: dict[int, None] = attrs.Factory(dict)
    streamed_dispatch: tuple[int, int] = NO_DISPATCH
    losses: int = 0
    location: WorkerBoot | None = None

    def mark_resolved(self) -> None:
        """Stop waiting for the offers, with which the program is completed now."""
        assert self.state is PendingJobState.AWAITING_OFFERS
        self.state = PendingJobState.UNSENT

    def mark_sent(self) -> None:
        """Record that the present leader has the job."""
        assert self.state is not PendingJobState.SENT
        self.state = PendingJobState.SENT

    def mark_channel_lost(self) -> None:
        """Make a job that was sent due to the next leader. Other jobs keep their state."""
        if self.state is PendingJobState.SENT:
            self.state = PendingJobState.AWAITING_RESEND

    @property
    def was_ever_sent(self) -> bool:
        """Whether any leader may know the job."""
        return self.state is PendingJobState.SENT or self.state is PendingJobState.AWAITING_RESEND

    @property
    def may_cache(self) -> bool:
        """Whether any of its clients allows the result to be cached."""
        return any(waiting.may_cache for waiting in self.requests.values())

    def can_be_shared(self, *, min_deadline: float, wants_progress: bool) -> bool:
        """Whether the job has enough time left for another client, and can give it all live output."""
        has_all_output_ahead = self.job.progress and self.streamed_dispatch == NO_DISPATCH
        return self.deadline >= min_deadline and (has_all_output_ahead or not wants_progress)

    def build_submit(self, now: float, collect_s: float) -> Submit:
        """Return the frame that gives the job to the leader. Its times count from now."""
        remaining_s = measure_remaining(self.deadline, now)
        # A new leader may hold a resent job back for `collect_s`, so the job may always wait that long (W7).
        queue_s = min(max(self.queue_deadline - now, collect_s), remaining_s)
        return Submit(
            job=self.job,
            again=self.was_ever_sent,
            losses=self.losses,
            queue_s=queue_s,
            remaining_s=remaining_s,
            tenant=self.tenant,
            share=self.share,
            placed=self.location,
            lease=self.lease,
            retries=self.retries,
            is_client_retry=self.is_client_retry,
            is_long=self.is_long,
            patience_s=measure_remaining(self.patience_s, self.extension_s),
            may_extend=self.patience_s > 0 and not self.job.interactive,
            student=self.student,
        )
