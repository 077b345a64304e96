"""Gives the jobs that wait on disk to the core, a few at a time, and takes back those that are refused.

The core and the leader hold about two jobs for each slot of the cluster, so that no slot waits for this
gateway; all others wait on disk. At the leader these jobs are those of one tenant (`TENANT`), which takes
turns with the clients that wait for their answers. The jobs' own tenants take turns on the way to the core.

Jobs of one kind need the same of a worker. A kind that no worker takes does not hold up the others: it has no
more places than they can have besides, and then one at a time.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable

import attrs
import msgspec

from twisted.internet.defer import CancelledError
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.core.jobs.gateway.mentions import count_tests
from cluster.core.jobs.gateway.requests import with_queue_time
from cluster.gateway.core_bridge import Answered
from cluster.gateway.jobs.storage.records import ClaimedJob
from cluster.gateway.jobs.storage.retries import PAUSE_S, RetryingWriter
from cluster.gateway.jobs.storage.thread import AsyncStore
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.submissions.submissions import Submissions
from cluster.limits import MIB, WAIT_MAX_S
from cluster.wire.jobs import Outcome, Program, Reason, Refusal, Verdict

TENANT = "@jobs"
"""The tenant of all these jobs at the leader; no client's name has an `@`."""

FOR_EACH_SLOT = 2
SLOTS_S = 1.0
"""Seconds for which the number of the cluster's slots is taken for the same."""

BYTES_MAX = 64 * MIB
"""Bytes of programs that the core has at once."""

GROWTH_S = 5.0
"""Seconds until a dispatcher whose places are all taken looks whether the cluster has more slots."""

QUEUE_S = 300.0
"""Seconds that a job waits for a leader and a worker before it is taken back."""

RUN_MAX_S = WAIT_MAX_S - QUEUE_S
"""The longest time of all runs of a job: a message between nodes carries no longer one."""

SPARE_S = 30.0
"""Seconds that a job has beyond its own limits, for workers that are lost under it."""

ATTEMPTS_MAX = 3
"""How often a job is run that reaches its deadline, as workers or leaders were lost."""

TRIES_KEPT = 10_000
"""Jobs whose tries are counted; beyond that the count begins anew."""

WEIGHT = 0.1
"""How much the latest job counts in the average time for which jobs hold a slot."""

REFUSED_MAX_S = 60.0
"""The longest pause after a refusal."""

_OF_ALL = frozenset({Reason.OVERLOADED, Reason.NO_LEADER, Reason.QUEUE_TIMEOUT, Reason.STOPPING})
"""Reasons that concern all jobs; the others concern those of one kind."""


def longest_s(program: Program) -> float:
    """Return how long a program may compile and run by its own limits, which count for each test."""
    runs = len(program.inputs) if program.unit_tests is None else max(1, count_tests(program))
    return program.limits.compile_s + runs * program.limits.wall_s


@attrs.frozen
class _Sent:
    """A job that the core has.

    Attributes:
        needs: its kind.
        in_time: all its runs fit into the time that it has.
        waited_s: how long it was in the database.
    """

    job: StoredJob
    needs: str
    size: int
    in_time: bool
    waited_s: float


@attrs.frozen
class Backoff:
    """A kind of jobs that no worker took.

    Attributes:
        until: when the next one is tried, by the node's clock.
        pause_s: the pause that ends then.
    """

    until: float
    pause_s: float


class Dispatcher:
    """The jobs that the core has, and when it gets the next ones.

    Invariants: a job is in `_sent` until the core has answered, and then in `_ending` until the database has
    the answer; `_kinds` counts those in `_sent`, `_bytes` those in both.
    """

    _log = Logger()

    def __init__(
        self,
        requests: Submissions,
        store: AsyncStore,
        writer: RetryingWriter,
        clock: IReactorTime,
        utc: Callable[[], float],
        slots: Callable[[], int],
        wait_s: float,
        job_of: Callable[[ClaimedJob], StoredJob],
        finish: Callable[[StoredJob, Answered, Callable[[], None]], None],
    ) -> None:
        """Take jobs from `store` and send them by `requests`.

        Args:
            requests: has programs run.
            store: the database.
            writer: for work on the database that must be done in the end.
            clock: the node's clock.
            utc: returns seconds since 1970.
            slots: returns the slots of the cluster.
            wait_s: how long jobs may wait.
            job_of: returns the object for a job that is sent.
            finish: makes a job's answer durable and tells it, then calls its last argument.
        """
        self._requests = requests
        self._store = store
        self._writer = writer
        self._clock = clock
        self._utc = utc
        self._read_slots = slots
        self._slots, self._slots_until = 1, -math.inf
        self._wait_s = wait_s
        self._job_of = job_of
        self._finish = finish
        self._sent: dict[str, _Sent] = {}
        self._ending: set[str] = set()
        self._kinds: Counter[str] = Counter()
        self._bytes = 0
        self._doubts: dict[str, Backoff] = {}
        self._tries: Counter[str] = Counter()
        """How often jobs were put back."""
        self._held_s: float | None = None
        """Average time for which the latest jobs held a slot."""
        self._paused_until = 0.0
        self._running = False
        self._taking = False
        self._woken = False
        """Whether something has changed since the last look for jobs."""
        self._timer: IDelayedCall | None = None

    def __len__(self) -> int:
        """How many jobs the core has, or had until a moment ago."""
        return len(self._sent) + len(self._ending)

    def start(self) -> None:
        """Begin to send jobs, those first that were accepted before the gateway's restart."""
        self._running = True
        self.wake()

    def stop(self) -> None:
        """Send no further jobs."""
        self._running = False
        if self._timer is not None and self._timer.active():
            self._timer.cancel()

    def wake(self) -> None:
        """Send more jobs if some wait and there is room."""
        self._woken = True
        if not self._running or self._taking:
            return
        self._woken = False
        now = self._clock.seconds()
        if now < self._paused_until:
            self._call_at(self._paused_until)
            return
        places = FOR_EACH_SLOT * self._count_slots()
        full = [kind for kind, number in self._kinds.items() if number >= places]
        # A kind that has all places leaves as many to the others, in case it is one that nobody takes.
        room = places * (2 if full else 1) - len(self._sent)
        size = BYTES_MAX - self._bytes
        if full:
            self._call_at(now + GROWTH_S)
        if room <= 0 or size <= 0 or len(self._ending) >= places:  # the last one: the disk is slow
            return
        most = dict.fromkeys(full, 0)
        for kind, doubt in self._doubts.items():
            most[kind] = 1 if doubt.until <= now and not self._kinds[kind] else 0
        self._taking = True
        taken = self._store.do(lambda database: database.claim(room, size, most))
        taken.addCallbacks(self._taken, self._not_taken)

    def ahead_max(self) -> float:
        """Return how many jobs may wait before a new one, so that it does not wait for too long."""
        return self._wait_s * self._count_slots() / self._held_s if self._held_s else math.inf

    def note(self, outcome: Outcome) -> None:
        """Count for how long a job held its slot."""
        compiled = outcome.compilation.seconds if outcome.compilation is not None else 0.0
        held_s = compiled + sum(run.wall_s for run in outcome.runs)
        before = held_s if self._held_s is None else self._held_s
        self._held_s = before + WEIGHT * (held_s - before)

    def _count_slots(self) -> int:
        """Return the slots of the cluster, at least one: a job that finds none comes back with the reason."""
        now = self._clock.seconds()
        if now >= self._slots_until:
            self._slots, self._slots_until = max(1, self._read_slots()), now + SLOTS_S
        return self._slots

    # --- to the core --------------------------------------------------------------------------------------

    def _taken(self, due: list[ClaimedJob]) -> None:
        for one in due:
            self._send(one)  # some may have their answers at once, from the cache
        self._taking = False
        now = self._clock.seconds()
        if later := [doubt.until for doubt in self._doubts.values() if doubt.until > now]:
            self._call_at(min(later))
        if due or self._woken:
            self.wake()

    def _not_taken(self, failure: Failure) -> None:
        self._taking = False
        self._log.error("jobs can't be read: {why}", why=failure.getErrorMessage())
        self._pause(PAUSE_S)

    def _send(self, due: ClaimedJob) -> None:
        job, spec = self._job_of(due), due.spec
        run_s = 0.0 if spec is None else longest_s(spec.program) + SPARE_S
        sent = self._sent[job.id] = _Sent(
            job, due.needs, job.size, run_s <= RUN_MAX_S, max(0.0, self._utc() - job.created)
        )
        self._kinds[due.needs] += 1
        self._bytes += sent.size
        if spec is None:
            self._log.error("the program of job {job} is damaged on disk", job=job.id)
            text = "the stored program is damaged: send it again"
            self._end(sent, Answered(job.id, Outcome(Verdict.INTERNAL_ERROR, text)))
            return
        answer, job.abandon = self._requests.submit(
            spec.program,
            spec.use_cache,
            spec.keep,
            job.id,
            TENANT,
            watch=job.log.take if spec.progress else None,
            queue_s=QUEUE_S,
            run_s=min(run_s, RUN_MAX_S),
            lease=job.lease,
            slots=spec.slots,
        )
        answer.addCallbacks(
            lambda answered: self._answered(sent, answered), lambda failure: self._abandoned(sent, failure)
        )

    def _leave(self, sent: _Sent) -> None:
        """Give a job's place at the core to another one."""
        del self._sent[sent.job.id]
        self._ending.add(sent.job.id)
        self._kinds[sent.needs] -= 1
        if not self._kinds[sent.needs]:
            del self._kinds[sent.needs]
        self.wake()

    # --- and back -----------------------------------------------------------------------------------------

    def _answered(self, sent: _Sent, answered: Answered) -> None:
        job, result = sent.job, answered.result
        if isinstance(result, Refusal):
            self._refused(sent, result)
            return
        self._doubts.pop(sent.needs, None)
        if result.verdict is Verdict.EXPIRED and sent.in_time and self._tries[job.id] + 1 < ATTEMPTS_MAX:
            self._requeue(sent)
            return
        if not answered.cached:
            self.note(result)
            result = with_queue_time(result, self._utc() - job.created)
            if result.queue_s < sent.waited_s:  # several of its tests were run at once
                result = msgspec.structs.replace(result, queue_s=sent.waited_s)
        self._end(sent, attrs.evolve(answered, result=result))

    def _refused(self, sent: _Sent, refusal: Refusal) -> None:
        """Let a job wait again, as it was accepted.

        A job that no worker could take for as long as jobs may wait ends without a run.
        """
        pause_s = min(max(refusal.retry_after_s, 0.1), REFUSED_MAX_S)
        if refusal.reason in _OF_ALL:
            self._pause(pause_s)
        elif self._utc() - sent.job.created > self._wait_s:
            self._end(sent, Answered(sent.job.id, Outcome(Verdict.EXPIRED, refusal.message)))
            return
        else:
            doubt = self._doubts.get(sent.needs)
            pause_s = min(pause_s if doubt is None else 2 * doubt.pause_s, REFUSED_MAX_S)
            self._doubts[sent.needs] = Backoff(self._clock.seconds() + pause_s, pause_s)
        self._requeue(sent)

    def _requeue(self, sent: _Sent) -> None:
        job = sent.job.id
        if len(self._tries) >= TRIES_KEPT:
            self._tries.clear()
        self._tries[job] += 1
        behind = self._tries[job]
        self._leave(sent)
        done = self._writer.do(lambda database: database.requeue(job, behind))
        done.addCallback(lambda _done: self._gone(sent))

    def _end(self, sent: _Sent, answered: Answered) -> None:
        self._tries.pop(sent.job.id, None)
        self._leave(sent)
        self._finish(sent.job, answered, lambda: self._gone(sent))

    def _abandoned(self, sent: _Sent, failure: Failure) -> None:
        """Forget a job that its client deleted (W9)."""
        failure.trap(CancelledError)
        self._tries.pop(sent.job.id, None)
        self._leave(sent)
        self._gone(sent)

    def _gone(self, sent: _Sent) -> None:
        """Forget a job that the database has again, or whose end it has."""
        self._ending.discard(sent.job.id)
        self._bytes -= sent.size
        self.wake()

    # --- time ---------------------------------------------------------------------------------------------

    def _pause(self, seconds: float) -> None:
        self._paused_until = self._clock.seconds() + seconds
        self._call_at(self._paused_until)

    def _call_at(self, when: float) -> None:
        """Wake at that time at the latest."""
        if not self._running:
            return
        if self._timer is not None and self._timer.active():
            if self._timer.getTime() <= when:
                return
            self._timer.cancel()
        self._timer = self._clock.callLater(max(0.0, when - self._clock.seconds()), self.wake)
