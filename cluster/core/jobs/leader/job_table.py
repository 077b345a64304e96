"""The jobs that a leader knows, and the order in which they wait (W4, W7, W8)."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable, Iterable

import attrs

from cluster.config import WorkSettings
from cluster.core.events import ChannelId
from cluster.core.shared.fair_queue import FairQueue, Kind
from cluster.core.shared.quota import PLACES_FACTOR, admits
from cluster.core.shared.sizes import outcome_bytes, program_bytes
from cluster.ids import NodeId
from cluster.wire.jobs import Job, JobResult, Refusal, Retries

ENDED_MAX = 10_000
"""Ids of ended jobs that are remembered, so that results that come later are released at once (W8)."""

OUTCOMES_FACTOR = 4
"""Outcomes held at the leader, in units of what one worker may keep (`work.kept_bytes`)."""


NO_GATEWAY = NodeId(-1)
"""Stands for the gateway of a job that waits for another gateway's lease."""


@attrs.define
class JobRequest:
    """A gateway's request for the outcome of a job.

    Attributes:
        queue_deadline: when the job has waited long enough for a slot (W4).
        deadline: when its client stops waiting.
        tenant, share: the tenant whose turn the job takes in the queue, and that tenant's weight.
        result_sent_on: the channel on which the outcome was sent.
        lease, is_client_retry: see `Submit`.
        size: bytes of the job.
    """

    job: Job
    gateway: NodeId
    queue_deadline: float
    deadline: float
    tenant: str = ""
    share: int = 1
    result_sent_on: ChannelId | None = None
    lease: int = 0
    is_client_retry: bool = False
    size: int = attrs.field(init=False)

    def __attrs_post_init__(self) -> None:
        self.size = program_bytes(self.job.program)


@attrs.define
class JobEntry:
    """One job as this leader sees it.

    Attributes:
        request: the gateway's request; None while only a worker has reported the job (W7).
        attempt: number of the last attempt.
        losses: workers that it has lost (W6).
        workers: the workers that have it now, without those whose run was cancelled.
        outcome: its final outcome, kept until the gateway acknowledges it (W8).
        result_holders: workers that keep a result of it.
        dispatched_to: workers that have or had it: this leader gave it to them, or they reported it.
        retries: its runs that gave no result (W16).
        failed: the failure of the last attempt is among them.
        avoided: workers that get it only if no other can run it.
        returned_by: workers that have handed it back.
        deferred_refusal: its response if it fails on the reserve worker that spared it this refusal (W18).
    """

    request: JobRequest | None = None
    attempt: int = 0
    losses: int = 0
    workers: dict[NodeId, None] = attrs.Factory(dict)
    outcome: JobResult | None = None
    result_holders: dict[NodeId, None] = attrs.Factory(dict)
    dispatched_to: set[NodeId] = attrs.Factory(set)
    size: int = 0
    retries: Retries = ()
    failed: bool = False
    avoided: frozenset[NodeId] = frozenset()
    returned_by: frozenset[NodeId] = frozenset()
    deferred_refusal: Refusal | None = None


class JobTable:
    """Job states by job id, the queue, and the jobs held back until the workers have reported (W7).

    Invariants: a job is in the queue or held back iff a gateway has requested it, it has no outcome and no
    worker has it; outcomes stay within `OUTCOMES_FACTOR` x `kept_bytes`, the newest excepted.

    Attributes:
        avoiding: the jobs in the queue that avoid some workers, the oldest first.
        kept_turns: by tenant, one of them that has had its turn and waits for its worker, the oldest first.
    """

    def __init__(self, settings: WorkSettings, *, collecting: bool) -> None:
        self._settings = settings
        self.collecting = collecting
        self.jobs: dict[str, JobEntry] = {}
        self.queue = FairQueue()
        self.avoiding: dict[str, None] = {}
        self.kept_turns: dict[str, str] = {}
        self.held: OrderedDict[str, None] = OrderedDict()
        self._finished: OrderedDict[str, None] = OrderedDict()
        self._ended: OrderedDict[str, None] = OrderedDict()
        self.outcome_bytes = 0

    def count_waiting(self) -> int:
        """How many jobs wait, for a slot or for the workers' reports."""
        return len(self.queue) + len(self.held)

    def is_full(self, slots: int) -> bool:
        """Whether no place is left, whatever the job and its tenant (W4)."""
        return len(self.jobs) >= PLACES_FACTOR * self._settings.queue_max + slots

    def admits(self, tenant: str, same: Callable[[Kind], bool] | None = None) -> bool:
        """Whether one more job of this tenant may wait (W4).

        A tenant may have as many jobs here as places stay free. While a quarter of all places is free, only
        those count that wait for the `same` workers as this one: a long queue for one worker is no reason to
        refuse what others can run.
        """
        places = PLACES_FACTOR * self._settings.queue_max
        waiting = self.count_waiting()
        if admits(places, waiting, self.queue.of(tenant)):
            return True
        rivals = None if same is None else self.queue.of(tenant, same)
        return rivals is not None and admits(places - places // 4, waiting, rivals)

    def enqueue(self, job: str, *, head: bool = False) -> None:
        """Let a job wait for a slot, at the end of its tenant's queue, or at the head (W6)."""
        request = self.jobs[job].request
        assert request is not None, "only requested jobs wait"
        self.queue.push(job, request.tenant, request.share, request.job.needs, head=head)
        if self.jobs[job].avoided:
            self.avoiding[job] = None

    def hold(self, job: str) -> None:
        """Hold a job back until the workers have reported what they run (W7)."""
        self.held[job] = None

    def end_collecting(self) -> None:
        """Put the jobs held back, which no worker reported, at the queue's head, the oldest first (W7)."""
        self.collecting = False
        for job in reversed(self.held):
            self.enqueue(job, head=True)
        self.held.clear()

    def dequeue(self, job: str) -> None:
        """Remove a job from the queue and from those held back."""
        self.queue.discard(job)
        if job in self.avoiding:
            del self.avoiding[job]
            self.kept_turns = {tenant: other for tenant, other in self.kept_turns.items() if other != job}
        self.held.pop(job, None)

    def finish(self, job: str, outcome: JobResult) -> list[str]:
        """Store a job's outcome; return the jobs, the oldest first, whose outcomes no longer fit."""
        state = self.jobs[job]
        state.outcome = outcome
        state.size = outcome_bytes(outcome)
        self.outcome_bytes += state.size
        self._finished[job] = None
        excess = self.outcome_bytes - OUTCOMES_FACTOR * self._settings.kept_bytes
        crowded = []
        for other in self._finished:
            if excess <= 0 or other == job:
                break
            excess -= self.jobs[other].size
            crowded.append(other)
        return crowded

    def forget(self, job: str) -> None:
        """Drop everything known about a job."""
        state = self.jobs.pop(job)
        self.dequeue(job)
        if job in self._finished:
            del self._finished[job]
            self.outcome_bytes -= state.size

    def end(self, job: str) -> None:
        """Forget a job that has ended for good, but remember its id."""
        self.forget(job)
        self._ended[job] = None
        if len(self._ended) > ENDED_MAX:
            self._ended.popitem(last=False)

    def has_ended(self, job: str) -> bool:
        """Whether this job is remembered as ended."""
        return job in self._ended

    def reopen(self, job: str) -> None:
        """Forget that a job has ended: its id is submitted again."""
        self._ended.pop(job, None)

    def list_gateway_jobs(self, gateway: NodeId) -> list[str]:
        """The jobs that this gateway has requested."""
        return [
            job
            for job, state in self.jobs.items()
            if state.request is not None and state.request.gateway == gateway
        ]

    def disown_gateway_jobs(self, gateway: NodeId) -> list[str]:
        """Return the jobs of a gateway that is away, but let those that it leased go on for another (W9)."""
        jobs = self.list_gateway_jobs(gateway)
        for job in jobs:
            request = self.jobs[job].request
            if request is not None and request.lease:
                request.gateway = NO_GATEWAY
        return self.list_gateway_jobs(gateway)

    def count_jobs(self) -> tuple[int, int, int, int]:
        """How many jobs are waiting, running, done (unacknowledged), and requested by no gateway."""
        done = len(self._finished)
        unclaimed = sum(state.request is None for state in self.jobs.values())
        return self.count_waiting(), len(self.jobs) - self.count_waiting() - done, done, unclaimed

    def validate(self, attempts: Iterable[tuple[str, NodeId]]) -> None:
        """Assert the invariants, given the attempts (job, worker) of all workers that are not cancelled."""
        at: dict[str, set[NodeId]] = {}
        for job, node in attempts:
            at.setdefault(job, set()).add(node)
        self.queue.validate()
        queued = set(self.queue)
        assert not queued & self.held.keys()
        assert set(self.kept_turns.values()) <= self.avoiding.keys() <= queued
        assert queued | self.held.keys() <= self.jobs.keys()
        assert len(self._ended) <= ENDED_MAX
        assert self._finished.keys() == {job for job, state in self.jobs.items() if state.outcome is not None}
        assert self.outcome_bytes == sum(self.jobs[job].size for job in self._finished)
        for job, state in self.jobs.items():
            waits = job in self.queue or job in self.held
            assert set(state.workers) == at.pop(job, set()), f"job {job}: who has it"
            assert waits == (state.request is not None and state.outcome is None and not state.workers)
            assert waits or state.workers or state.outcome is not None, f"job {job} is nowhere"
            assert state.outcome is None or not state.workers
        assert not at, "a live attempt of an unknown job"
