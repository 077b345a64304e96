"""Bridge between HTTP handlers that await a response and the core's events.

Each waiter has its own number and its own Deferred. The framework cancels a handler's Deferred when its
client disconnects; that abandons only this waiter's request (C4, W9), and the core decides whether the job
goes on.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable

import attrs
import msgspec

from twisted.internet.defer import CancelledError, Deferred, succeed
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.api.job_log import NO_CORRELATION, PREFIX_DIGITS, Correlation
from cluster.core.effects import ReportProlonged, Respond, StreamDialogue, StreamProgress
from cluster.core.events import (
    Event,
    InputArrived,
    ProgramScan,
    RequestAbandoned,
    RequestArrived,
    ScreenInputArrived,
)
from cluster.core.shared.queue_names import name_queue
from cluster.gateway.dialogue import Dialogue
from cluster.wire.jobs import JobResult, Program, Refusal, TimedOutTest, Verdict
from cluster.wire.messages import Progressed


@attrs.frozen
class Placement:
    """The workers that were given a job or its shards, and each run that gave no result."""

    workers: tuple[int, ...] = ()
    retries: tuple[str, ...] = ()

    def merge(self, other: Placement) -> Placement:
        workers = dict.fromkeys(self.workers + other.workers)
        return Placement(tuple(workers), self.retries + other.retries)


@attrs.frozen
class JobResponse:
    """The response that a waiter gets.

    Attributes:
        job: the job's id; empty when the request never became a job.
        cached: the result was taken from the cache (C3), and is `age_s` seconds old.
        placement: that of all shards; None if the result tells it.
    """

    job: str
    result: JobResult | Refusal
    cached: bool = False
    age_s: float = 0.0
    placement: Placement | None = attrs.field(default=None, eq=False)

    def find_placement(self) -> Placement:
        """Return where the job ran: nowhere, if it was refused or its result was cached."""
        if self.placement is not None:
            return self.placement
        result = self.result
        if self.cached or isinstance(result, Refusal):
            return Placement()
        workers = [retry.worker for retry in result.retries]
        if result.worker >= 0:
            workers.append(result.worker)
        retries = tuple(f"{retry.worker}:{retry.cause}" for retry in result.retries)
        return Placement(tuple(dict.fromkeys(workers)), retries)


@attrs.frozen(kw_only=True)
class SubmitOptions:
    """How a program is run; for the attributes from `queue_s` on, see `RequestArrived`.

    Attributes:
        read_cache, write_cache: whether a cached or in-flight result is acceptable (C3, C4), and whether the
            result may be cached.
        tenant, share: the fair queue that the job waits in, and its weight.
        backlog: names a separate queue of the tenant, so that its other requests do not wait behind the job.
        job_id: the id to use if this becomes a job of its own; empty: a random one.
        watch: receives the job's live progress until the response (W13).
        on_uploads_stored: receives the worker that has stored the program's `contents` (W20).
        on_long: called once or more when the job, or one of its shards, turns out to be long (T1).
        on_timeout: receives the first timeout of each shard, unless the message is lost (W13).
        on_extended: receives the seconds by which its deadline was extended in all (T5).
        dialogue: makes the job interactive, and carries its input and events (D1).
        shards_max: 0: as many as the cluster has slots. The same number gives the same shard ids again.
        correlation: further ids for the job's line in the log.
    """

    read_cache: bool = True
    write_cache: bool = True
    tenant: str = ""
    share: int = 1
    backlog: str = ""
    job_id: str = ""
    watch: Callable[[Progressed], None] | None = None
    on_uploads_stored: Callable[[int], None] | None = None
    on_long: Callable[[], None] | None = None
    on_timeout: Callable[[TimedOutTest], None] | None = None
    on_extended: Callable[[float], None] | None = None
    dialogue: Dialogue | None = None
    shards_max: int = 0
    correlation: Correlation = NO_CORRELATION
    queue_s: float = 0.0
    run_s: float = 0.0
    lease: int = 0
    worker: int = -1
    owner: str | None = None
    is_client_retry: bool = False
    student: str = ""
    patience_s: float = 0.0


def ignore_cancellation(failure: Failure) -> None:
    failure.trap(CancelledError)


def report_failure(job_id: str, failure: Failure) -> JobResponse:
    """Log an unexpected failure, and return the response by which its job still ends (W8)."""
    Logger().failure("internal error while job {job} was prepared", failure, job=job_id[:PREFIX_DIGITS])
    return JobResponse(
        job_id, JobResult(Verdict.INTERNAL_ERROR, "internal error of the gateway: its log shows why")
    )


class CoreBridge:
    """The requests that wait for a response.

    Invariant: a number is in `_waiters` exactly while its Deferred has not fired; each fires once. Only a
    request in `_waiters` may have an entry in `_scans`, `_watchers` or `_dialogues`.
    """

    def __init__(
        self,
        feed: Callable[[Event], None],
        new_job_id: Callable[[], str],
        count_dialogue_places: Callable[[], int] = lambda: 0,
    ) -> None:
        """Hand events to `feed`. The core limits how many may wait: it returns `OVERLOADED` (W4)."""
        self._feed = feed
        self._count_dialogue_places = count_dialogue_places
        self.new_job_id = new_job_id
        """Makes a job id: 128 random bits in hexadecimal (W1)."""
        self._numbers = itertools.count(1)
        self._waiters: dict[int, Deferred[JobResponse]] = {}
        self._watchers: dict[int, SubmitOptions] = {}
        self._dialogues: dict[int, Dialogue] = {}
        self._scans: dict[int, Deferred[ProgramScan | None]] = {}
        self.scan: Callable[[Program, str], Deferred[ProgramScan | None]] = lambda *_request: succeed(None)
        """Scans a tenant's program before the core gets it; None leaves that to the core."""
        self.late = 0
        """Number of responses that came when nobody waited for them any longer (W8)."""

    @property
    def pending(self) -> int:
        """Number of requests that wait for a response now, without the mostly idle interactive ones."""
        return len(self._waiters) - len(self._dialogues)

    @property
    def dialogue_count(self) -> int:
        """Number of interactive requests."""
        return len(self._dialogues)

    def submit(self, program: Program, options: SubmitOptions) -> Deferred[JobResponse]:
        """Request a program's outcome; cancel the Deferred to abandon it (W9)."""
        number = next(self._numbers)
        waiter: Deferred[JobResponse] = Deferred(lambda _waiter: self._abandon(number))
        self._waiters[number] = waiter
        self._watchers[number] = options
        dialogue_places = 0
        if options.dialogue is not None:
            dialogue_places = self._count_dialogue_places()
            self._dialogues[number] = options.dialogue
        arrived = RequestArrived(
            number,
            options.job_id or self.new_job_id(),
            program,
            options.read_cache,
            options.write_cache,
            name_queue(options.tenant, options.backlog),
            options.share,
            progress=options.watch is not None,
            queue_s=options.queue_s,
            run_s=options.run_s,
            lease=options.lease,
            worker=options.worker,
            owner=options.tenant if options.backlog else options.owner,
            is_client_retry=options.is_client_retry,
            student=options.student,
            patience_s=options.patience_s,
            interactive=options.dialogue is not None,
            dialogue_places=dialogue_places,
        )

        def feed(scan: ProgramScan | None) -> None:
            del self._scans[number]
            self._feed(msgspec.structs.replace(arrived, scan=scan))

        def fail(failure: Failure) -> None:
            self._scans.pop(number, None)
            if self._forget(number):
                waiter.callback(report_failure(arrived.job_id, failure))

        scanned = self._scans[number] = self.scan(program, options.owner or options.tenant)
        scanned.addCallback(feed).addErrback(fail)
        return waiter

    def answered(self, effect: Respond) -> None:
        """Perform an `Respond`; one that nobody waits for is counted and dropped."""
        waiter = self._waiters.pop(effect.request, None)
        self._watchers.pop(effect.request, None)
        if dialogue := self._dialogues.pop(effect.request, None):
            dialogue.flush()
        if waiter is None:
            self.late += 1
            return
        waiter.callback(JobResponse(effect.job, effect.result, effect.cached, effect.age_s))

    def show(self, effect: StreamProgress) -> None:
        progress = effect.progress
        for options in filter(None, map(self._watchers.get, effect.requests)):
            if progress.timeout is not None:
                if options.on_timeout is not None:
                    options.on_timeout(progress.timeout)
            elif progress.has_uploads and options.on_uploads_stored is not None:
                options.on_uploads_stored(progress.worker)
            elif not progress.has_uploads and options.watch is not None:
                options.watch(progress)

    def report_prolonged(self, effect: ReportProlonged) -> None:
        for options in filter(None, map(self._watchers.get, effect.requests)):
            if effect.extension_s and options.on_extended is not None:
                options.on_extended(effect.extension_s)
            if effect.is_long and options.on_long is not None:
                options.on_long()

    def show_dialogue(self, effect: StreamDialogue) -> None:
        if dialogue := self._dialogues.get(effect.request):
            dialogue.show(
                effect.events,
                lambda data, end: self._feed(InputArrived(effect.request, data, end)),
                lambda events, drawn: self._feed(ScreenInputArrived(effect.request, events, drawn)),
                lambda: self._feed(InputArrived(effect.request, b"", stop=True)),
            )

    def _abandon(self, number: int) -> None:
        if not self._forget(number):
            return
        if number in self._scans:  # the core does not have it yet
            self._scans[number].cancel()
        else:
            self._feed(RequestAbandoned(number))

    def _forget(self, number: int) -> bool:
        """Remove a request; return whether it was waiting."""
        self._dialogues.pop(number, None)
        self._watchers.pop(number, None)
        return self._waiters.pop(number, None) is not None
