"""The jobs that a leader knows, their states, and the order in which they wait (W4, W7, W8).

                  ┌── hold ──────▶ HELD ── release_held_jobs ──▶ QUEUED
    add ──▶ UNPLACED ── enqueue ───▶ QUEUED ── attach_worker ──▶ RUNNING ── detach_worker ──▶ UNPLACED
                  └── finish ────▶ FINISHED ── remove

A worker's report of a job attaches it in any unfinished state. A job that expires or has lost too many
workers finishes in any state, and one that is refused or cancelled is removed in any state.
"""

from __future__ import annotations

import enum
from collections import OrderedDict
from collections.abc import Callable, Iterable

import attrs

from cluster.config import WorkSettings
from cluster.core.events import ChannelId
from cluster.core.jobs.leader.dispatch import SlotUser
from cluster.core.shared.express import LONG
from cluster.core.shared.fair_queue import FairQueue, Kind
from cluster.core.shared.flow_control import mark_if_large
from cluster.core.shared.quota import CAPACITY_FACTOR, admits
from cluster.core.shared.sizes import program_bytes, result_bytes
from cluster.ids import NodeId
from cluster.limits import WAIT_MAX_S
from cluster.wire.jobs import Job, JobResult, Refusal, Retries
from cluster.wire.messages import DispatchKey

TOMBSTONES_MAX = 10_000
"""Ids of ended jobs that are remembered, so that results that come later are released at once (W8)."""

RESULTS_FACTOR = 4
"""Bytes of results that the leader holds, in units of what one worker may store (`work.kept_bytes`)."""

NO_GATEWAY = NodeId(-1)
"""The owner of an asynchronous job whose gateway is gone, until another gateway takes over its job lease."""


class JobState(enum.Enum):
    """Where a job is.

    Attributes:
        UNPLACED: nowhere yet. The event that adds a job, or takes it from a worker, also places it.
        HELD: an earlier leader may have dispatched it, so it waits until the workers have reported theirs.
        QUEUED: it waits for a slot.
        RUNNING: a worker runs it, or is about to send its result.
        FINISHED: its result is kept until its gateway acknowledges it.
    """

    UNPLACED = enum.auto()
    HELD = enum.auto()
    QUEUED = enum.auto()
    RUNNING = enum.auto()
    FINISHED = enum.auto()


@attrs.define(kw_only=True)
class JobRequest:
    """A gateway's request for the result of a job.

    Attributes:
        queue_deadline: when the job has waited long enough for a slot.
        requeue_timeout_s: how long it may wait again after a run without a result.
        deadline: when its client stops waiting.
        tenant, share: the tenant whose turn the job takes in the queue, and that tenant's weight.
        job_lease: for a job in a shared database, a fencing token that rises with each gateway that takes
            the job over; otherwise 0. It has nothing to do with the leader's lease.
        is_client_retry: the client sends the job again after a failure.
        student, patience_s, may_extend: see `Submit`.
        is_extended: this leader has postponed its deadline (T5).
        result_sent_on: the channel on which the result was sent.
        size: bytes of the job.
        kind: its needs, and whether it is large.
        received_at: when the request arrived.
        transfer_s: the time since then in which the job or its result waited for a worker's link.
        service_s: the rest of the time until the result arrived; None before.
        preference_deadline: when it stops waiting for the worker that lacks its uploads; None until it waits.
    """

    job: Job
    gateway: NodeId
    queue_deadline: float
    requeue_timeout_s: float
    deadline: float
    tenant: str
    share: int
    job_lease: int
    is_client_retry: bool
    student: str
    patience_s: float
    may_extend: bool
    is_extended: bool = False
    result_sent_on: ChannelId | None = None
    size: int = attrs.field(init=False)
    kind: Kind = attrs.field(init=False)
    received_at: float
    transfer_s: float = 0.0
    service_s: float | None = None
    preference_deadline: float | None = None

    def __attrs_post_init__(self) -> None:
        self.size = program_bytes(self.job.program)
        self.kind = mark_if_large(self.job.needs, self.size)

    def record_end(self, now: float) -> None:
        """Set `service_s`, within the bounds of a message."""
        service_s = now - self.received_at - self.transfer_s
        self.service_s = min(max(service_s, 0.0), WAIT_MAX_S)

    @property
    def user(self) -> SlotUser:
        """The tenant that is charged for the job's slot time."""
        return SlotUser(self.tenant, self.share)

    @property
    def is_query(self) -> bool:
        """Whether the job is an editor's query, which is never queued or retried (Q2)."""
        return self.job.program.query is not None


@attrs.define
class JobEntry:
    """One job as this leader sees it. Only `JobTable` changes `state`, `workers` and `result`.

    Attributes:
        request: None while only a worker has reported the job, and no gateway has claimed it.
        dispatch_number: the number of its latest dispatch.
        losses: how many workers died or disappeared while they ran it (W6).
        workers: the workers that have it now, without those whose run was cancelled.
        result_holders: the workers that store its result until the leader releases them.
        dispatched_to: the workers that have or had it. Only their results are accepted.
        retries: its earlier runs that failed or lost their worker, one for each retry (W16).
        failed_dispatches: by worker, the last dispatch whose failure this leader has handled and released.
        avoided: the workers that get it only if no other can run it.
        returned_by: the workers that have handed it back.
        overflow_refusal: the refusal that it was spared by its dispatch to a reserve worker (W18).
        is_long: a run of it has used up its quantum, so it gets no express slot (T1).
        position: its last place in the queue. 0 comes before all new jobs.
        queued_as: its key in `JobTable.queued_by_student`, if it is there.
    """

    state: JobState = JobState.UNPLACED
    request: JobRequest | None = None
    dispatch_number: int = 0
    losses: int = 0
    workers: dict[NodeId, None] = attrs.Factory(dict)
    result: JobResult | None = None
    result_bytes: int = 0
    result_holders: dict[NodeId, None] = attrs.Factory(dict)
    dispatched_to: set[NodeId] = attrs.Factory(set)
    retries: Retries = ()
    failed_dispatches: dict[NodeId, DispatchKey] = attrs.Factory(dict)
    avoided: frozenset[NodeId] = frozenset()
    returned_by: frozenset[NodeId] = frozenset()
    overflow_refusal: Refusal | None = None
    is_long: bool = False
    position: int = 0
    queued_as: tuple[str, str] | None = None

    @property
    def is_waiting(self) -> bool:
        """Whether the job waits for a slot, or for the workers' reports."""
        return self.state is JobState.QUEUED or self.state is JobState.HELD


class JobTable:
    """The entries of all jobs by id, with an index for each state in which their order matters.

    Invariants: only jobs that a gateway has requested wait; results stay within `RESULTS_FACTOR` times
    `work.kept_bytes`, the newest excepted.

    Attributes:
        queued_avoiding_workers: the queued jobs that avoid some workers, the oldest first. Most are retries.
        queued_by_student: the queued jobs of students, by tenant and student.
        blocked_retries: by tenant, one of them that has used the tenant's turn while its worker was busy. It
            gets that worker's next slot.
    """

    def __init__(self, settings: WorkSettings) -> None:
        self._settings = settings
        self.jobs: dict[str, JobEntry] = {}
        self.queue = FairQueue()
        self.queued_avoiding_workers: dict[str, None] = {}
        self.queued_by_student: dict[tuple[str, str], set[str]] = {}
        self.blocked_retries: dict[str, str] = {}
        self.held: OrderedDict[str, None] = OrderedDict()
        self._finished: OrderedDict[str, None] = OrderedDict()
        self._tombstones: OrderedDict[str, None] = OrderedDict()
        self.result_bytes = 0

    # --- transitions ---------------------------------------------------------------------------------

    def add(self, job: str) -> JobEntry:
        """Add an UNPLACED job, also one whose id has ended before."""
        self._tombstones.pop(job, None)
        entry = JobEntry()
        self.jobs[job] = entry
        return entry

    def hold(self, job: str) -> None:
        """Hold a job back until the workers have reported theirs, so that it does not run twice (W7)."""
        entry = self.jobs[job]
        assert entry.state is JobState.UNPLACED
        entry.state = JobState.HELD
        self.held[job] = None

    def release_held_jobs(self) -> None:
        """Put the held jobs, which no worker has reported, at the head of the queue, the oldest first."""
        for job in reversed(tuple(self.held)):
            self.dequeue(job)
            self.enqueue(job, head=True)

    def enqueue(self, job: str, *, head: bool = False, keeps_place: bool = False) -> None:
        """Let a job wait for a slot: at the end of its tenant's queue, at the head, or where it was."""
        entry = self.jobs[job]
        request = entry.request
        assert request is not None, "only requested jobs wait"
        assert entry.state is JobState.UNPLACED
        entry.state = JobState.QUEUED
        kind = (*request.kind, LONG) if entry.is_long else request.kind
        if keeps_place:
            self.queue.insert(job, request.tenant, request.share, kind, entry.position)
        else:
            entry.position = self.queue.push(job, request.tenant, request.share, kind, head=head)
        if request.student:
            entry.queued_as = (request.tenant, request.student)
            self.queued_by_student.setdefault(entry.queued_as, set()).add(job)
        if entry.avoided:
            self.queued_avoiding_workers[job] = None

    def dequeue(self, job: str) -> None:
        """Make a job UNPLACED if it is QUEUED or HELD."""
        entry = self.jobs[job]
        if not entry.is_waiting:
            return
        entry.state = JobState.UNPLACED
        self.queue.discard(job)
        self.held.pop(job, None)
        if entry.queued_as is not None:
            self.queued_by_student[entry.queued_as].remove(job)
            if not self.queued_by_student[entry.queued_as]:
                del self.queued_by_student[entry.queued_as]
            entry.queued_as = None
        if job in self.queued_avoiding_workers:
            del self.queued_avoiding_workers[job]
            self.blocked_retries = {
                tenant: other for tenant, other in self.blocked_retries.items() if other != job
            }

    def attach_worker(self, job: str, worker: NodeId) -> None:
        """Make a job RUNNING, because it is dispatched to this worker or reported by it."""
        self.dequeue(job)
        entry = self.jobs[job]
        assert entry.state is not JobState.FINISHED
        entry.state = JobState.RUNNING
        entry.workers[worker] = None
        entry.dispatched_to.add(worker)

    def detach_worker(self, job: str, worker: NodeId) -> None:
        """Take a job from a worker, if that has it. Without another worker, the job becomes UNPLACED."""
        entry = self.jobs[job]
        entry.workers.pop(worker, None)
        if entry.state is JobState.RUNNING and not entry.workers:
            entry.state = JobState.UNPLACED

    def finish(self, job: str, result: JobResult) -> list[str]:
        """Store a job's result. Return the jobs whose results must be evicted for it, the oldest first."""
        self.dequeue(job)
        entry = self.jobs[job]
        assert entry.state is JobState.UNPLACED
        entry.state = JobState.FINISHED
        entry.result = result
        entry.result_bytes = result_bytes(result)
        self.result_bytes += entry.result_bytes
        self._finished[job] = None
        excess_bytes = self.result_bytes - RESULTS_FACTOR * self._settings.kept_bytes
        evicted = []
        for other in self._finished:
            if excess_bytes <= 0 or other == job:
                break
            excess_bytes -= self.jobs[other].result_bytes
            evicted.append(other)
        return evicted

    def remove(self, job: str) -> None:
        """Remove a job without a trace, so that a worker's later report of it is believed."""
        self.dequeue(job)
        entry = self.jobs.pop(job)
        if entry.state is JobState.FINISHED:
            del self._finished[job]
            self.result_bytes -= entry.result_bytes

    def remove_with_tombstone(self, job: str) -> None:
        """Remove a job, and remember that no run or result of it is needed any longer."""
        self.remove(job)
        self._tombstones[job] = None
        if len(self._tombstones) > TOMBSTONES_MAX:
            self._tombstones.popitem(last=False)

    def disown_gateway_jobs(self, gateway: NodeId) -> list[str]:
        """Return the jobs to cancel for an absent gateway. Another gateway may take over the others (W9)."""
        for job in self.list_gateway_jobs(gateway):
            request = self.get_request(job)
            if request.job_lease:
                request.gateway = NO_GATEWAY
        return self.list_gateway_jobs(gateway)

    # --- queries -------------------------------------------------------------------------------------

    def get_request(self, job: str) -> JobRequest:
        """Return the request of a job that must have one, such as a waiting job."""
        request = self.jobs[job].request
        assert request is not None
        return request

    def find_overflow_refusal(self, job: str) -> Refusal | None:
        """Return the refusal of a job that overflowed, and must not now overtake the jobs that wait (W18)."""
        return self.jobs[job].overflow_refusal if self.count_waiting() else None

    def has_tombstone(self, job: str) -> bool:
        """Return whether this job has ended recently."""
        return job in self._tombstones

    def list_gateway_jobs(self, gateway: NodeId) -> list[str]:
        """Return the jobs that this gateway has requested."""
        return [
            job
            for job, entry in self.jobs.items()
            if entry.request is not None and entry.request.gateway == gateway
        ]

    def count_waiting(self) -> int:
        """Return the number of QUEUED and HELD jobs."""
        return len(self.queue) + len(self.held)

    def count_waiting_long(self) -> int:
        """Return the number of QUEUED jobs that are known to be long."""
        return self.queue.count(lambda kind: LONG in kind)

    def count_running(self) -> int:
        """Return the number of RUNNING jobs."""
        return len(self.jobs) - self.count_waiting() - self.count_finished()

    def count_finished(self) -> int:
        """Return the number of results that wait for their gateway's acknowledgement."""
        return len(self._finished)

    def count_unclaimed(self) -> int:
        """Return the number of jobs that no gateway has requested."""
        return len([entry for entry in self.jobs.values() if entry.request is None])

    def is_full(self, slots: int) -> bool:
        """Return whether there is no capacity for any job of any tenant, beside the jobs in these slots."""
        return len(self.jobs) >= CAPACITY_FACTOR * self._settings.queue_max + slots

    def admits(self, tenant: str, competes: Callable[[Kind], bool] | None = None) -> bool:
        """Return whether the tenant's quota lets one more of its jobs wait (W4).

        The queue has a fixed number of places, and a tenant may take as many as stay free. While a quarter of
        all places is free, only the jobs count whose kind `competes` for the same workers: a long queue for
        one worker is no reason to refuse a job that others can run.
        """
        places = CAPACITY_FACTOR * self._settings.queue_max
        waiting = self.count_waiting()
        if admits(places, waiting, self.queue.count_tenant_jobs(tenant)):
            return True
        if competes is None:
            return False
        return admits(places - places // 4, waiting, self.queue.count_tenant_jobs(tenant, competes))

    def validate(self, dispatches: Iterable[tuple[str, NodeId]]) -> None:
        """Assert the invariants, given the job and worker of each dispatch whose result is wanted."""
        workers_by_job: dict[str, set[NodeId]] = {}
        for job, node in dispatches:
            workers_by_job.setdefault(job, set()).add(node)
        self.queue.validate()
        assert set(self.queue) == self._select(JobState.QUEUED)
        assert self.held.keys() == self._select(JobState.HELD)
        assert self._finished.keys() == self._select(JobState.FINISHED)
        assert set(self.blocked_retries.values()) <= self.queued_avoiding_workers.keys() <= set(self.queue)
        assert all(jobs and jobs <= set(self.queue) for jobs in self.queued_by_student.values())
        assert len(self._tombstones) <= TOMBSTONES_MAX
        assert self.result_bytes == sum(self.jobs[job].result_bytes for job in self._finished)
        for job, entry in self.jobs.items():
            assert set(entry.workers) == workers_by_job.pop(job, set()), f"job {job}: who has it"
            assert entry.state is not JobState.UNPLACED, f"job {job} is nowhere"
            assert (entry.state is JobState.RUNNING) == bool(entry.workers)
            assert (entry.state is JobState.FINISHED) == (entry.result is not None)
            assert entry.request is not None or not entry.is_waiting
        assert not workers_by_job, "a live dispatch of an unknown job"

    def _select(self, state: JobState) -> set[str]:
        return {job for job, entry in self.jobs.items() if entry.state is state}
