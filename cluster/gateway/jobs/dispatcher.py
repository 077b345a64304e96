"""Dispatches queued jobs to the core, a few at a time, and requeues those that are refused.

The core and the leader hold about two jobs per slot of each tenant (`BacklogWindow`), so that no slot idles,
and more while jobs are quick (`QuickJobs`). The rest wait in the store. The leader divides the slot time
(T8). Without a quantum, all jobs share one window and one queue at the leader (`TENANT`), and the store's
turns decide among their tenants.

Jobs of one kind need the same worker features. A kind that no worker accepts does not block the others: they
get as much capacity again, and after a refusal that kind is retried one job at a time, with backoff.
"""

from __future__ import annotations

import math
from collections import Counter, deque
from collections.abc import Callable
from typing import NamedTuple

import attrs
import msgspec

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.api.job_log import PREFIX_DIGITS
from cluster.backoff import increase_backoff
from cluster.core.jobs.gateway.library_detector import count_tests
from cluster.core.jobs.gateway.timing import with_queue_time
from cluster.gateway.backlog_window import EVERYONE, PATIENCE_S, BacklogWindow, Place
from cluster.gateway.capacity import JOBS_PER_SLOT
from cluster.gateway.core_bridge import JobResponse, SubmitOptions, report_failure
from cluster.gateway.jobs.leader_watch import LeaderLost, LeaderWatch
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.server.offloader import weigh_program
from cluster.gateway.sharding.submitter import ShardingSubmitter
from cluster.gateway.store.claims import ClaimedJobs, Room
from cluster.gateway.store.lanes import AsyncStore
from cluster.gateway.store.records import ClaimedJob, JobSpec
from cluster.gateway.store.retries import RETRY_S, RetryingWriter
from cluster.gateway.store.work_queue import BATCH_MAX
from cluster.limits import MIB, WAIT_MAX_S
from cluster.timer import Timer
from cluster.wire.jobs import JobResult, Program, Refusal, RefusalReason, TestVerdict, Verdict

TENANT = "@jobs"
"""The tenant of all these jobs at the leader, without a quantum; no client's name has an `@`."""


BYTES_MAX = 64 * MIB
"""Bytes of programs that the core has at once."""

GROWTH_S = 5.0
"""Seconds until a dispatcher at capacity checks whether the cluster has more slots."""

QUEUE_S = 300.0
"""Seconds that a job waits for a leader and a worker before it is requeued."""

RUN_MAX_S = WAIT_MAX_S - QUEUE_S
"""The longest time of all runs of a job: a message between nodes carries no longer one."""

SPARE_S = 30.0
"""Seconds that a job has beyond its own limits, for workers that are lost under it."""

ATTEMPTS_MAX = 3
"""How often a job is run that reaches its deadline, as workers or leaders were lost."""

ATTEMPTS_KEPT = 10_000
"""Jobs whose attempts are counted; beyond that the counts are reset."""

WEIGHT = 0.1
"""Weight of the latest job in the moving average of slot time."""

BACKOFF_MAX_S = 60.0
"""The longest backoff after a refusal."""

_CLUSTER_WIDE = frozenset(
    {RefusalReason.OVERLOADED, RefusalReason.NO_LEADER, RefusalReason.QUEUE_TIMEOUT, RefusalReason.STOPPING}
)
"""Reasons that concern all jobs of a window; the others concern those of one kind."""

RECENT_S = 0.25
"""Seconds for which a job counts. Slow jobs that follow must not fill the leader's queue."""


def longest_s(program: Program) -> float:
    """Return how long a program may compile and run by its own limits, which count for each test."""
    runs = len(program.inputs) if program.unit_tests is None else max(1, count_tests(program))
    return program.limits.compile_s + runs * program.limits.wall_s


def _has_failed_test(outcome: JobResult) -> bool:
    unfailed = {TestVerdict.PASSED, TestVerdict.SKIPPED, TestVerdict.NOT_RUN}
    return any(test.verdict not in unfailed for test in outcome.unit_tests)


@attrs.define
class _Sent:
    """A job that the core has.

    Attributes:
        needs: its kind.
        in_time: all its runs fit into the time that it has.
        waited_s: how long it was in the database.
        sent_at: by the node's clock.
        is_protected: it has protected tests, whose failures a rerun must not undo.
    """

    job: StoredJob
    needs: str
    size: int
    waited_s: float
    share: int
    place: Place
    sent_at: float
    in_time: bool = True
    is_protected: bool = False


@attrs.define
class _Requeues:
    """How often a job was requeued, and how often the reason was its deadline and not a refusal."""

    total: int = 0
    expired: int = 0


@attrs.frozen
class Backoff:
    """The backoff of a kind that no worker accepted: when it ends, by the node's clock, and its length."""

    until: float
    pause_s: float


class _ClaimLimits(NamedTuple):
    """The arguments of `JobStore.claim`."""

    number: int
    size: int
    kind_max: dict[str, int]
    rooms: dict[str, Room]


class Dispatcher:
    """The jobs that the core has, and when it gets the next ones.

    Invariants: a job is in `_sent` until the core has responded, and then in `_ending` until the store has
    the result; `_kinds` and `_window` count those in `_sent`, `_bytes` those in both.
    """

    _log = Logger()

    def __init__(
        self,
        requests: ShardingSubmitter,
        store: AsyncStore,
        writer: RetryingWriter,
        utc: Callable[[], float],
        wait_s: float,
        job_of: Callable[[ClaimedJob], StoredJob],
        finish: Callable[[StoredJob, JobResponse, Callable[[], None]], None],
        leader: LeaderWatch,
    ) -> None:
        """`writer` is for writes that must not be lost; `wait_s` is how long jobs may be queued.

        `finish` stores a job's result and notifies its waiters, then calls its last argument.
        """
        self._requests = requests
        self._store = store
        self._writer = writer
        self._clock = clock = requests.clock
        self._utc = utc
        self._count_slots = requests.slots
        self._wait_s = wait_s
        self._job_of = job_of
        self._finish = finish
        self._leader = leader
        leader.on_found.append(self.wake)
        self._sent: dict[str, _Sent] = {}
        self._ending: set[str] = set()
        self._kinds: Counter[str] = Counter()
        self._quick = QuickJobs(clock)
        self._window = BacklogWindow(
            lambda: JOBS_PER_SLOT * self._count_slots() + self._quick.count(), per_tenant=requests.has_quantum
        )
        self._bytes = 0
        self._backoffs: dict[str, Backoff] = {}
        self._requeues: dict[str, _Requeues] = {}
        self._held_s: float | None = None
        """Average time for which the latest jobs held a slot."""
        self._pauses: dict[str, float] = {}
        """Until when the holders of windows get no job. The pause of `EVERYONE` holds for all."""
        self._running = False
        self._claiming = False
        self._woken = False
        """Whether something has changed since the last claim."""
        self._may_have_queued = True
        """False while the queue is known to be empty, so that a job's end causes no claim."""
        self._limits = _ClaimLimits(0, 0, {}, {})
        """The store's thread reads them when the claim begins, as more jobs may have ended by then."""
        self._timer = Timer(clock)
        self._wakes_at = 0.0

    def __len__(self) -> int:
        """How many jobs the core has, or had until a moment ago."""
        return len(self._sent) + len(self._ending)

    def start(self) -> None:
        """Begin to send jobs, those first that were accepted before the gateway's restart."""
        self._running = True
        self.wake()

    def stop(self) -> None:
        self._running = False
        self._timer.cancel()

    def wake(self) -> None:
        """Send more jobs if some are queued and there is capacity."""
        self._may_have_queued = True
        if self._claiming:  # the claim's end looks again
            self._woken = True
            return
        self._use_capacity()

    def _use_capacity(self) -> None:
        self._woken = True
        if not self._claiming and not self._may_have_queued:
            return
        limits = self._find_limits() if self._running and self._leader.may_claim else None
        if limits is None:
            return
        self._limits = limits
        if self._claiming:
            return
        self._woken = False
        self._claiming = True
        self._may_have_queued = False
        began = self._clock.seconds()
        claimed = self._store.do(lambda database: database.claim(*self._limits))
        claimed.addCallbacks(self._claimed, self._claim_failed, callbackArgs=(began,))

    def _find_limits(self) -> _ClaimLimits | None:
        """Return None if no job may be sent now."""
        now = self._clock.seconds()
        self._pauses = {holder: until for holder, until in self._pauses.items() if until > now}
        if self._pauses:
            self._call_at(min(self._pauses.values()))
        rooms = {holder: self._measure_room(holder) for holder in self._window.count_by_holder()}
        if any(room.full_kinds for room in rooms.values()):
            self._call_at(now + GROWTH_S)
        rooms |= dict.fromkeys(self._pauses, Room(0))
        common = rooms.pop(EVERYONE, Room(self._window.width))
        size = BYTES_MAX - self._bytes
        # Cached jobs end at once. With a lower limit, each claim would wait for the commit of their results.
        is_disk_slow = len(self._ending) >= max(BATCH_MAX, JOBS_PER_SLOT * self._count_slots())
        if not common.free or size <= 0 or is_disk_slow:
            return None
        kind_max = dict.fromkeys(common.full_kinds, 0)
        for kind, backoff in self._backoffs.items():
            kind_max[kind] = 1 if backoff.until <= now and not self._kinds[kind] else 0
        return _ClaimLimits(common.free, size, kind_max, rooms)

    def _measure_room(self, holder: str) -> Room:
        width = self._window.width
        kinds = self._window.count_kinds(holder)
        full = frozenset(kind for kind, number in kinds.items() if number >= width)
        # A kind at capacity leaves as much to the others, in case no worker accepts it.
        free = width * (2 if full else 1) - kinds.total()
        return Room(max(free, 0), full)

    def ahead_max(self) -> float:
        """Return how many jobs may wait before a new one, so that it does not wait for too long."""
        return self._wait_s * self._count_slots() / self._held_s if self._held_s else math.inf

    def record_slot_time(self, outcome: JobResult) -> None:
        compiled = outcome.compilation.seconds if outcome.compilation is not None else 0.0
        held_s = compiled + sum(run.wall_s for run in outcome.runs)
        before = held_s if self._held_s is None else self._held_s
        self._held_s = before + WEIGHT * (held_s - before)

    # --- to the core --------------------------------------------------------------------------------------

    def _claimed(self, claimed: ClaimedJobs, began: float) -> None:
        if claimed.jobs:
            self._quick.record_claim(began)
        if not claimed.is_drained:
            self._may_have_queued = True
        for job in claimed.jobs:
            self._send(job)  # some may complete at once, from the cache
        self._claiming = False
        now = self._clock.seconds()
        if later := [backoff.until for backoff in self._backoffs.values() if backoff.until > now]:
            self._call_at(min(later))
        if claimed.jobs or self._woken:
            self._use_capacity()

    def _claim_failed(self, failure: Failure) -> None:
        self._claiming = False
        self._log.error("jobs can't be read: {why}", why=failure.getErrorMessage())
        self._pause(EVERYONE, RETRY_S)

    def _send(self, claimed: ClaimedJob) -> None:
        if claimed.record.id in self._sent:  # reclaimed under a new lease while it still runs here
            return
        job = self._job_of(claimed)
        spec = claimed.spec
        waited_s = max(0.0, self._utc() - job.created)
        place = self._window.take(job.tenant, job.size, claimed.needs)
        sent = _Sent(job, claimed.needs, job.size, waited_s, claimed.share, place, self._clock.seconds())
        self._sent[job.id] = sent
        self._kinds[claimed.needs] += 1
        self._bytes += sent.size
        if spec is None:
            self._log.error("the program of job {job} is damaged on disk", job=job.id[:PREFIX_DIGITS])
            text = "the stored program is damaged: send it again"
            self._end(sent, JobResponse(job.id, JobResult(Verdict.INTERNAL_ERROR, text)))
            return
        pending = self._requests.offloader.run(
            weigh_program(spec.program), job.tenant, lambda: longest_s(spec.program)
        )
        job.abandon = pending.cancel
        pending.addCallback(lambda longest: self._submit(sent, spec, longest + SPARE_S))
        self._leader.hold(pending).addCallbacks(
            lambda response: self._on_response(sent, response), lambda failure: self._abandoned(sent, failure)
        )

    def _submit(self, sent: _Sent, spec: JobSpec, run_s: float) -> Deferred[JobResponse]:
        job = sent.job
        sent.in_time = run_s <= RUN_MAX_S
        sent.is_protected = spec.program.unit_tests is not None and spec.program.unit_tests.protected
        options = SubmitOptions(
            read_cache=spec.use_cache,
            write_cache=spec.keep,
            tenant=TENANT,
            owner=job.tenant,
            job_id=job.id,
            watch=job.log.take if spec.progress else None,
            shards_max=spec.slots,
            queue_s=QUEUE_S,
            run_s=min(run_s, RUN_MAX_S),
            lease=job.lease,
            patience_s=PATIENCE_S,
            on_long=lambda: self._on_long(sent),
        )
        if self._window.per_tenant:
            options = attrs.evolve(options, tenant=job.tenant, share=sent.share, backlog="jobs")
        return self._requests.submit(spec.program, options)

    def _on_long(self, sent: _Sent) -> None:
        if self._window.mark_long(sent.place):
            self._use_capacity()

    def _release(self, sent: _Sent) -> None:
        del self._sent[sent.job.id]
        self._ending.add(sent.job.id)
        self._window.release(sent.place)
        self._kinds[sent.needs] -= 1
        if not self._kinds[sent.needs]:
            del self._kinds[sent.needs]
        self._use_capacity()

    # --- and back -----------------------------------------------------------------------------------------

    def _on_response(self, sent: _Sent, response: JobResponse) -> None:
        job = sent.job
        result = response.result
        if isinstance(result, Refusal):
            self._refused(sent, result)
            return
        self._backoffs.pop(sent.needs, None)
        self._quick.record_end(sent.sent_at)
        may_rerun = sent.in_time and not (sent.is_protected and _has_failed_test(result))
        attempts = self._requeues.get(job.id, _Requeues()).expired + 1
        if result.verdict is Verdict.EXPIRED and may_rerun and attempts < ATTEMPTS_MAX:
            self._requeue(sent, has_expired=True)
            return
        if not response.cached:
            self.record_slot_time(result)
            result = with_queue_time(result, self._utc() - job.created)
            if result.queue_s < sent.waited_s:  # several of its tests were run at once
                result = msgspec.structs.replace(result, queue_s=sent.waited_s)
        self._end(sent, attrs.evolve(response, result=result))

    def _refused(self, sent: _Sent, refusal: Refusal) -> None:
        """Requeue a refused job, because it was accepted.

        A job that no worker could take for as long as jobs may wait ends without a run.
        """
        pause_s = min(max(refusal.retry_after_s, 0.1), BACKOFF_MAX_S)
        if refusal.reason in _CLUSTER_WIDE:
            self._pause(sent.place.holder, pause_s)
        elif self._utc() - sent.job.created > self._wait_s:
            self._end(sent, JobResponse(sent.job.id, JobResult(Verdict.EXPIRED, refusal.message)))
            return
        else:
            backoff = self._backoffs.get(sent.needs)
            if backoff is not None:
                pause_s = increase_backoff(backoff.pause_s, max_s=BACKOFF_MAX_S)
            self._backoffs[sent.needs] = Backoff(self._clock.seconds() + pause_s, pause_s)
        self._requeue(sent, has_expired=False)

    def _requeue(self, sent: _Sent, *, has_expired: bool) -> None:
        job = sent.job.id
        if len(self._requeues) >= ATTEMPTS_KEPT:
            self._requeues.clear()
        requeues = self._requeues.setdefault(job, _Requeues())
        requeues.total += 1
        if has_expired:
            requeues.expired += 1
        self._return_to_queue(sent, behind=requeues.total)

    def _return_to_queue(self, sent: _Sent, behind: int) -> None:
        job = sent.job.id
        self._release(sent)
        done = self._writer.do(lambda database: database.requeue(job, behind))
        done.addCallback(lambda _done: self._forget(sent))
        done.addCallback(lambda _done: self.wake())

    def _end(self, sent: _Sent, response: JobResponse) -> None:
        self._requeues.pop(sent.job.id, None)
        self._release(sent)
        self._finish(sent.job, response, lambda: self._forget(sent))

    def _abandoned(self, sent: _Sent, failure: Failure) -> None:
        """Forget a job that its client deleted (W9), return one without a leader, and end one that failed."""
        if failure.check(LeaderLost):
            self._return_to_queue(sent, behind=0)
            return
        if not failure.check(CancelledError):
            self._end(sent, report_failure(sent.job.id, failure))
            return
        self._requeues.pop(sent.job.id, None)
        self._release(sent)
        self._forget(sent)

    def _forget(self, sent: _Sent) -> None:
        """Forget a job once the store has requeued or ended it."""
        self._ending.discard(sent.job.id)
        self._bytes -= sent.size
        self._use_capacity()

    # --- time ---------------------------------------------------------------------------------------------

    def _pause(self, holder: str, seconds: float) -> None:
        self._pauses[holder] = self._clock.seconds() + seconds
        self._call_at(self._pauses[holder])

    def _call_at(self, when: float) -> None:
        """Wake at that time at the latest."""
        if self._running and not (self._timer.is_set and self._wakes_at <= when):
            self._wakes_at = when
            self._timer.set(max(0.0, when - self._clock.seconds()), self.wake)


class QuickJobs:
    """The recent jobs that took less time than the last claim, up to `BATCH_MAX`, such as cached jobs.

    A window of two jobs for each slot limits a gateway to that many jobs for each claim. With a distant
    database, the slots would idle during most of each claim. So each such job widens the window for a moment.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._claim_s = 0.0
        self._ends: deque[float] = deque(maxlen=BATCH_MAX)

    def record_claim(self, began: float) -> None:
        """Note that a claim has returned jobs. One that waited through an outage makes no job quick."""
        self._claim_s = min(self._clock.seconds() - began, RECENT_S)

    def record_end(self, sent_at: float) -> None:
        """Note that the core has a job's result."""
        now = self._clock.seconds()
        if now - sent_at < self._claim_s:
            self._ends.append(now)

    def count(self) -> int:
        oldest = self._clock.seconds() - RECENT_S
        while self._ends and self._ends[0] < oldest:
            self._ends.popleft()
        return len(self._ends)
