"""Submits programs to the core, and shards those with several tests across the cluster.

Each shard is a separate job to the core, the leader and the workers. To the client they are one job: one
response, one deadline, one request towards the rate limit. Cancelling it cancels all shards. Each shard takes
capacity in the core; one that is refused waits for another shard to finish.

A program is sharded only while a CPU core is free. Otherwise its shards would take each other's cores, and
each would cost a compilation and a JVM for nothing. Very long tests are the exception: on one core they could
miss their deadline, and these costs hardly count. So their worker returns them, unless jobs pile up.

Tests that share a JVM are cheapest in one shard, and slow tests end soonest in many. Only a worker can tell
them apart. So a program whose tests may share a JVM starts with as few shards as possible, and each worker
returns as soon as its tests are not fast. The rest is then sharded like any other program.
"""

from __future__ import annotations

from collections import Counter, OrderedDict
from collections.abc import Callable, Sequence
from functools import partial
from math import inf
from typing import TypeVar

import attrs
import msgspec

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.python.failure import Failure

from cluster.core.jobs.gateway.refusals import refuse_slow_uploads
from cluster.core.jobs.gateway.timing import add_transfer_time, request_timeout_s
from cluster.gateway.capacity import SlotCount
from cluster.gateway.core_bridge import CoreBridge, JobResponse, Placement, SubmitOptions, ignore_cancellation
from cluster.gateway.semaphore import FairSemaphore
from cluster.gateway.server.offloader import Offloader, weigh_program
from cluster.gateway.sharding.preparations import Preparations
from cluster.gateway.sharding.progress import JoinedProgress
from cluster.gateway.sharding.shards import (
    first_failure,
    has_rest,
    is_divisible,
    is_whole,
    merge_outcomes,
    runs_of,
    shard_id,
    shard_program,
    split_rest,
    split_tests,
    with_points,
)
from cluster.gateway.sharding.transfer_table import (
    Transfer,
    TransferTable,
    UploadCopy,
    next_batch,
    resends_max,
)
from cluster.limits import MIB
from cluster.wire.features import has_large_input
from cluster.wire.jobs import (
    JobResult,
    Program,
    Refusal,
    RefusalReason,
    Sharing,
    Verdict,
    allows_sharing,
    compilation_varies,
    has_deterministic_verdict,
)

BUSY_FACTOR = 2
"""Programs in flight per slot above which none is sharded."""

VERY_LONG_S = 10.0
VERY_LONG_SHARE = 0.25
"""Remaining tests that would take these seconds, or this share of `work.deadline_s`, need no free core."""

PLANS_MAX = 4096
"""Programs whose plan is remembered."""

CONTENTS_BYTES = 128 * MIB
"""Bytes of uploads that shards carry at once; further ones wait."""

BACKOFF_MIN_S = 0.1
"""The minimum backoff before a refused shard is retried."""

PREPARATION_S = 200.0
"""Seconds for which a program is sent again while a worker prepares its JDK. With the default deadline of
the last attempt, that is below the timeout of our clients."""

PREPARATION_PAUSE_S = 0.25
PREPARATION_PAUSE_MAX_S = 2.0
"""The pause before such a program is sent again grows by the first value, up to the second."""

_FINAL = frozenset({RefusalReason.UNSUPPORTED, RefusalReason.STOPPING})
"""Reasons for which no shard is retried."""

T = TypeVar("T")
Contents = Callable[[Sequence[str]], Deferred[Sequence[bytes]]]
"""Returns the bytes of uploads, by their hashes; fails with `StorageError`."""


class ShardingSubmitter:
    """Submits programs as `CoreBridge` does, sharding those with several tests."""

    def __init__(
        self,
        core: CoreBridge,
        clock: IReactorTime,
        slots: Callable[[], int],
        deadline_s: float,
        contents: Contents,
        offloader: Offloader,
        *,
        share_jvm: bool = False,
        has_quantum: bool = True,
    ) -> None:
        """`deadline_s` and `share_jvm` are the settings `work.deadline_s` and `gateway.share_jvm`."""
        self._share_jvm = share_jvm
        self.has_quantum = has_quantum
        """Whether `work.quantum_s` lets short jobs pass long ones."""
        self.core = core
        self.clock = clock
        self.contents = contents
        self.offloader = offloader
        self.deadline_s = deadline_s
        self.upload_budget = FairSemaphore(lambda: CONTENTS_BYTES)
        self.transfers = TransferTable(clock)
        self.uploads_in_use = Counter[str]()
        """The hashes that unfinished programs name: a worker may still ask for their bytes."""
        self.preparations = Preparations(clock)
        self.slots = SlotCount(slots, clock)
        self.cores: Callable[[], int] = self.slots
        self.very_long_s = min(VERY_LONG_S, VERY_LONG_SHARE * deadline_s)
        self._plans: OrderedDict[int, _Plan] = OrderedDict()
        """How programs were sharded, by their hash.

        An equal program is sharded in the same way, so that its shards are found in the cache or under way
        (C4).
        """

    def submit(self, program: Program, options: SubmitOptions) -> Deferred[JobResponse]:
        """Request a program's outcome; cancel the Deferred to abandon it (W9)."""
        divisible = is_divisible(program)
        if divisible:
            done = self._split(program, options).addCallback(self._begin, program, options)
        else:
            done = self._begin([_Shard(range(len(program.inputs)), program)], program, options)
        if hashes := Counter({upload.sha256 for upload in program.uploads}):
            self.uploads_in_use += hashes
            done.addBoth(self._forget_uploads, hashes)
        if divisible or program.judging is not None:
            done.addCallback(lambda response: self._ended(program, options, response))
        return done

    def _begin(self, shards: list[_Shard], program: Program, options: SubmitOptions) -> Deferred[JobResponse]:
        if len(shards) > 1 or program.uploads or shards[0].stage:
            submission = self._create_submission(shards, program, options)
            submission.begin()
            return submission.done

        def resend_if_preparing(response: JobResponse) -> JobResponse | Deferred[JobResponse]:
            if not _waits_for_jdk(shards[0], response, self.clock.seconds()):
                return response
            submission = self._create_submission(shards, program, options)
            submission.wait_for_jdk(shards[0], response)
            return submission.done

        return self.core.submit(shards[0].program, options).addCallback(resend_if_preparing)

    def _create_submission(
        self, shards: list[_Shard], program: Program, options: SubmitOptions
    ) -> _Submission:
        options = attrs.evolve(options, job_id=options.job_id or self.core.new_job_id())
        return _Submission(self, program, shards, options)

    def _forget_uploads(self, result: T, hashes: Counter[str]) -> T:
        self.uploads_in_use -= hashes
        return result

    def is_busy(self) -> bool:
        """Return whether this gateway's jobs leave no second core to a program that is not among them.

        A gateway that knows no workers yet counts one slot, and can't tell.
        """
        return self.slots() > 1 and self.core.pending + 1 >= self.cores()

    def _split(self, program: Program, options: SubmitOptions) -> Deferred[list[_Shard]]:
        plan = self._choose_plan(program, options)
        if self._share_jvm and allows_sharing(program):
            shared = msgspec.structs.replace(program, sharing=Sharing.ON)
            work = partial(_make_fewest_shards, shared, plan, self.very_long_s)
        elif plan.is_busy:
            work = partial(_make_fewest_shards, program, plan, self.very_long_s)
        else:
            work = partial(_make_shards, program, plan.shards)
        return self.offloader.run(weigh_program(program), options.tenant, work)

    def _choose_plan(self, program: Program, options: SubmitOptions) -> _Plan:
        slots = options.shards_max or self.slots()
        plan = _Plan(slots if self.core.pending < BUSY_FACTOR * slots else 1, self.is_busy())
        if not (options.read_cache or options.write_cache):
            return plan
        key = _sharding_key(program, options)
        if options.read_cache:
            plan = self._plans.get(key, plan)
        self._plans[key] = plan
        self._plans.move_to_end(key)
        if len(self._plans) > PLANS_MAX:
            self._plans.popitem(last=False)
        return plan

    def _ended(self, program: Program, options: SubmitOptions, response: JobResponse) -> JobResponse:
        """Add the total points, and forget the plan if the outcome is not cached (C2)."""
        result = response.result
        if isinstance(result, Refusal) or not has_deterministic_verdict(result) or compilation_varies(result):
            self._plans.pop(_sharding_key(program, options), None)
        if isinstance(result, Refusal):
            return response
        return attrs.evolve(response, result=with_points(program, result))


@attrs.define
class _Plan:
    """The decisions about a program's shards that depend on the cluster's load.

    Attributes:
        shards: how many there are in the end, if the tests are worth it.
        is_busy: whether no core was free when the program arrived.
        is_busy_at_return: the same when a worker first returned tests that are not fast; None before.
    """

    shards: int
    is_busy: bool
    is_busy_at_return: bool | None = None


@attrs.define(eq=False)
class _Shard:
    """A shard of a submission.

    Attributes:
        tests: the numbers of its tests.
        siblings, stage: the number of shards that were made with it, and their stage; see `shard_id`.
        rest_shards: into how many shards the tests are split that its worker leaves to others.
        plan: that of its program, if the worker may leave tests to others.
        resends: how often it was sent with other contents.
        waits: how often it has waited for uploads that another job carried.
        jdk_waits: how often it was sent again because its JDK was not prepared yet.
        jdk_due_at: the end of that wait. It begins with the first return, as a job may be queued for longer.
        abandon: ends its run; None while the core does not have it.
        retry: the next attempt of a shard that was refused.
        dropped: its response is no longer needed.
        held: bytes of uploads that it carries.
        worker: the worker that last reported missing uploads; -1: none.
        transfer: the uploads that it carries, until they have arrived.
        sent_version: that of the `TransferTable` when it was last sent, or its own uploads arrived.
        transfer_s: the time that uploads have taken before it was last sent.
    """

    tests: range
    program: Program
    siblings: int = 1
    stage: int = 0
    rest_shards: int = 1
    plan: _Plan | None = None
    resends: int = 0
    waits: int = 0
    jdk_waits: int = 0
    jdk_due_at: float = inf
    abandon: Callable[[], None] | None = None
    retry: IDelayedCall | None = None
    response: JobResponse | None = None
    dropped: bool = False
    held: int = 0
    worker: int = -1
    transfer: Transfer | None = None
    sent_version: int = 0
    transfer_s: float = 0.0


def _make_shards(program: Program, count: int) -> list[_Shard]:
    tests = split_tests(program, count)
    parts = [shard_program(program, one) for one in tests] if len(tests) > 1 else [program]
    return [_Shard(one, part, len(tests)) for one, part in zip(tests, parts, strict=True)]


def _make_fewest_shards(program: Program, plan: _Plan, very_long_s: float) -> list[_Shard]:
    """Return the fewest shards, which become about as many as planned if their workers return tests."""
    shards = _make_shards(program, 1)
    rest_shards = -(-plan.shards // len(shards))
    if rest_shards == 1:
        return shards
    for shard in shards:
        if plan.is_busy:
            shard.program = msgspec.structs.replace(shard.program, return_above_s=very_long_s)
        elif allows_sharing(shard.program):
            shard.program = msgspec.structs.replace(shard.program, sharing=Sharing.WHILE_FAST)
        else:
            continue
        shard.stage = 1
        shard.rest_shards = rest_shards
        shard.plan = plan
    return shards


class _Submission:
    """A program whose shards are running; `done` fires once, with the merged response."""

    def __init__(
        self,
        owner: ShardingSubmitter,
        program: Program,
        shards: list[_Shard],
        options: SubmitOptions,
    ) -> None:
        self.done: Deferred[JobResponse] = Deferred(lambda _done: self._cancel())
        self._owner = owner
        self._program = program
        self._options = options
        self._shards = shards
        self._began = owner.clock.seconds()
        self._over = False
        self._placement = Placement()
        watch = options.watch
        self._progress = None if watch is None else JoinedProgress(options.job_id, watch)

    def begin(self) -> None:
        """Send all shards, unless the first ones have decided the response already."""
        for shard in self._shards:
            self._owner.offloader.budget.do(partial(self._send_if_needed, shard))  # there may be a thousand

    def _is_needed(self, shard: _Shard) -> bool:
        return not self._over and not shard.dropped

    def _send_if_needed(self, shard: _Shard) -> None:
        if self._is_needed(shard):
            self._send(shard)

    # --- shards -------------------------------------------------------------------------------------------

    def _send(self, shard: _Shard) -> None:
        shard.retry = None
        options = self._options
        progress = self._progress
        queue_s, run_s = self._times()
        resends = shard.resends + shard.jdk_waits
        options = attrs.evolve(
            options,
            job_id=shard_id(options.job_id, shard.tests, shard.siblings, resends, shard.stage, shard.waits),
            on_uploads_stored=partial(self._end_transfer, shard),
            on_extended=partial(self._extend_deadline, self._began),
            watch=None if progress is None else lambda update: progress.forward(shard.tests, update),
            queue_s=queue_s,
            run_s=run_s,
            worker=shard.worker,
        )
        shard.sent_version = self._owner.transfers.version
        done = self._owner.core.submit(shard.program, options)
        shard.abandon = done.cancel
        done.addCallbacks(lambda response: self._on_response(shard, response), ignore_cancellation)

    def _extend_deadline(self, began: float, extension_s: float) -> None:
        """Give later shards the extension of one whose time was counted from `began` (T5)."""
        self._began = max(self._began, began + extension_s)

    def _times(self) -> tuple[float, float]:
        """Return how long a shard that is sent now may wait and run: the whole has one deadline."""
        options = self._options
        spent = self._owner.clock.seconds() - self._began
        if spent <= 0:
            return options.queue_s, options.run_s
        if options.queue_s:
            return max(BACKOFF_MIN_S, options.queue_s - spent), options.run_s
        return 0.0, max(BACKOFF_MIN_S, request_timeout_s(self._program, self._owner.deadline_s) - spent)

    def _is_late(self) -> bool:
        """Whether no shard may be sent any longer."""
        options = self._options
        most = options.queue_s or request_timeout_s(self._program, self._owner.deadline_s)
        return self._owner.clock.seconds() - self._began >= most

    def _on_response(self, shard: _Shard, response: JobResponse) -> None:
        shard.abandon = None
        if not self._is_needed(shard):
            return
        self._placement = self._placement.merge(response.find_placement())
        result = response.result
        if not isinstance(result, Refusal):
            self._end_transfer(shard, result.worker)
            self._release_uploads(shard)
            if not self._is_needed(shard):  # a shard that waited for this one may have decided the response
                return
            result = add_transfer_time(result, shard.transfer_s)
            response = attrs.evolve(response, result=result)
            shard.transfer_s = result.transfer_s
        if isinstance(result, Refusal):
            self._refused(shard, result)
        elif _waits_for_jdk(shard, response, self._owner.clock.seconds()):
            self.wait_for_jdk(shard, response)
        elif result.missing and shard.resends < resends_max(shard.program):
            self._on_uploads_missing(shard, result)
        elif has_rest(shard.program, result):
            self._spread_rest(shard, response, len(result.runs))
        elif is_whole(result):
            self._finish(result, response)
        else:
            shard.response = response
            self._advance(result)

    def wait_for_jdk(self, shard: _Shard, response: JobResponse) -> None:
        """Send a shard again after a pause, in which it holds no slot."""
        clock = self._owner.clock
        if isinstance(response.result, JobResult):
            self._owner.preparations.add(response.result.message)
        if self._progress is not None:  # nothing ran, so the next attempt is no restart
            self._progress.forget(shard.tests)

        def resend() -> None:
            shard.abandon = None
            self._began = clock.seconds()  # the wait does not count towards the deadline
            self._send(shard)

        shard.jdk_waits += 1
        shard.jdk_due_at = min(shard.jdk_due_at, clock.seconds() + PREPARATION_S)
        pause_s = min(shard.jdk_waits * PREPARATION_PAUSE_S, PREPARATION_PAUSE_MAX_S)
        shard.abandon = clock.callLater(pause_s, resend).cancel

    def _spread_rest(self, shard: _Shard, response: JobResponse, done: int) -> None:
        """Keep a shard's first tests, which are done, and replace the others by new shards."""
        if self._progress is not None:
            self._progress.forget(shard.tests)
        rest = self._make_rest(shard, shard.tests[done:])
        shard.tests = shard.tests[:done]
        shard.response = response
        at = self._shards.index(shard)
        kept = [shard] if done else []
        self._shards = [*self._shards[:at], *kept, *rest, *self._shards[at + 1 :]]
        for one in rest:
            self._owner.offloader.budget.do(partial(self._send_if_needed, one))

    def _make_rest(self, shard: _Shard, tests: range) -> list[_Shard]:
        """Return the shards for the tests that a worker has returned: one, if the cores are taken by now."""
        owner = self._owner
        is_very_long = shard.program.sharing is not Sharing.WHILE_FAST
        sharing = shard.program.sharing if is_very_long else Sharing.ON
        program = msgspec.structs.replace(self._program, sharing=sharing)
        stage = 2 + tests.start
        if not is_very_long and shard.plan is not None:
            if shard.plan.is_busy_at_return is None:
                shard.plan.is_busy_at_return = owner.is_busy()
            if shard.plan.is_busy_at_return:
                program = msgspec.structs.replace(program, return_above_s=owner.very_long_s)
                return [
                    _Shard(tests, shard_program(program, tests), stage=stage, rest_shards=shard.rest_shards)
                ]
        parts = split_rest(program, tests, shard.rest_shards)
        return [_Shard(part, shard_program(program, part), len(parts), stage) for part in parts]

    def _refused(self, shard: _Shard, refusal: Refusal) -> None:
        """Retry a shard later if others were accepted; otherwise the whole program is refused."""
        taken = any(one.abandon is not None or one.response is not None for one in self._shards)
        if refusal.reason in _FINAL or not taken or self._is_late():
            self._finish(refusal)
            return
        pause_s = max(refusal.retry_after_s, BACKOFF_MIN_S)
        shard.retry = self._owner.clock.callLater(pause_s, self._send, shard)

    # --- uploads ------------------------------------------------------------------------------------------

    def _on_uploads_missing(self, shard: _Shard, result: JobResult) -> None:
        """Wait for the job that carries a shard's uploads to its worker, or else carry them (W20)."""
        owner = self._owner
        shard.worker = result.worker
        copies = self._list_copies(shard, result.missing)
        waiter = owner.transfers.wait(self._identify(shard), copies, shard.sent_version)
        if waiter is None:
            self._add_contents(shard, result.missing)
            return
        if self._is_late():
            waiter.addErrback(ignore_cancellation).cancel()
            self._finish(refuse_slow_uploads())
            return
        began = owner.clock.seconds()

        def resend(has_transfer_ended: bool) -> None:
            shard.abandon = None
            shard.transfer_s += owner.clock.seconds() - began
            shard.waits += 1
            if not has_large_input(shard.program):  # that stays with the worker that has its earlier parts
                shard.resends = 0
                shard.worker = shard.worker if has_transfer_ended else -1
            owner.offloader.budget.do(partial(self._send_if_needed, shard))

        shard.abandon = waiter.cancel
        waiter.addCallbacks(resend, ignore_cancellation)

    def _identify(self, shard: _Shard) -> str:
        """Return the id with which a shard was first sent."""
        return shard_id(self._options.job_id, shard.tests, shard.siblings, stage=shard.stage)

    def _list_copies(self, shard: _Shard, hashes: Sequence[str]) -> list[UploadCopy]:
        options = self._options
        tenant = options.tenant if options.owner is None else options.owner
        return [UploadCopy(tenant, shard.worker, sha256) for sha256 in hashes]

    def _end_transfer(self, shard: _Shard, receiver: int) -> None:
        transfer = shard.transfer
        shard.transfer = None
        if transfer is not None:
            self._owner.transfers.end(transfer, receiver)
            shard.sent_version = self._owner.transfers.version  # its worker looks for uploads after this

    def _add_contents(self, shard: _Shard, missing: tuple[str, ...]) -> None:
        """Send a shard again, with the uploads that its worker does not have.

        That worker is preferred: round-robin would always pick the next one, and this one would never cache
        them. If it is busy, another may get the shard and lack other uploads: then it is sent with all. A
        large input is sent part by part, so that neither this gateway nor the leader ever holds all of it.
        """
        if has_large_input(shard.program):
            missing = next_batch(shard.program, missing)
        elif shard.resends:
            missing = tuple({one.sha256: None for one in shard.program.uploads})
        size = sum({one.sha256: one.size for one in shard.program.uploads if one.sha256 in missing}.values())

        def read(_taken: None) -> Deferred[Sequence[bytes]]:
            shard.held = size
            shard.abandon = lambda: None
            return self._owner.contents(missing)

        def found(contents: Sequence[bytes]) -> None:
            if not self._is_needed(shard):
                return
            shard.program = msgspec.structs.replace(shard.program, contents=tuple(contents))
            shard.resends += 1
            self._send(shard)

        def lost(failure: Failure) -> None:
            if self._is_needed(shard):
                text = f"an uploaded file can't be read: {failure.getErrorMessage()}"
                self._finish(JobResult(Verdict.INTERNAL_ERROR, text))

        shard.transfer = self._owner.transfers.begin(self._identify(shard), self._list_copies(shard, missing))
        acquired = self._owner.upload_budget.acquire(weight=size)
        shard.abandon = acquired.cancel
        acquired.addCallback(read).addCallbacks(found, lost)

    def _release_uploads(self, shard: _Shard) -> None:
        """Release a shard's upload bytes, which the core no longer holds."""
        self._end_transfer(shard, receiver=-1)
        held = shard.held
        shard.held = 0
        if held:
            shard.program = msgspec.structs.replace(shard.program, contents=())
            self._owner.upload_budget.release(held)

    # --- the whole ----------------------------------------------------------------------------------------

    def _advance(self, latest: JobResult) -> None:
        """Respond if all relevant shards have ended; otherwise retry a refused one in the freed capacity."""
        results = [(shard.tests, _outcome_of(shard)) for shard in self._shards]
        if self._program.judging is not None and self._program.judging.stop:
            failed = first_failure(runs_of(self._program, results))
            self._drop([shard for shard in self._shards if shard.tests.start > failed])
        if all(shard.dropped or shard.response is not None for shard in self._shards):
            results = [(shard.tests, None if shard.dropped else _outcome_of(shard)) for shard in self._shards]
            self._finish(merge_outcomes(self._program, results) if len(results) > 1 else latest)
            return
        waiting = next((shard for shard in self._shards if shard.retry is not None), None)
        if waiting is not None and waiting.retry is not None:
            waiting.retry.cancel()
            self._send(waiting)

    def _finish(self, result: JobResult | Refusal, only: JobResponse | None = None) -> None:
        """Respond, and end what still runs; `only` is the response of the shard that decides alone."""
        self._over = True
        results = [only] if only else [shard.response for shard in self._shards if shard.response is not None]
        cached = isinstance(result, JobResult) and bool(results) and all(one.cached for one in results)
        self._drop(self._shards)
        age_s = max((one.age_s for one in results), default=0.0) if cached else 0.0
        self.done.callback(JobResponse(self._options.job_id, result, cached, age_s, self._placement))

    def _cancel(self) -> None:
        self._over = True
        self._drop(self._shards)

    def _drop(self, shards: Sequence[_Shard]) -> None:
        """End shards whose responses nobody wants any longer (W9)."""
        for shard in shards:
            if shard.response is not None and not self._over:
                continue
            shard.dropped = True
            if shard.retry is not None:
                shard.retry.cancel()
                shard.retry = None
            abandon = shard.abandon
            shard.abandon = None
            if abandon is not None:
                abandon()
            self._release_uploads(shard)


def _waits_for_jdk(shard: _Shard, response: JobResponse, now: float) -> bool:
    return isinstance(response.result, JobResult) and response.result.preparing and now < shard.jdk_due_at


def _sharding_key(program: Program, options: SubmitOptions) -> int:
    return hash((program, options.tenant, options.owner))


def _outcome_of(shard: _Shard) -> JobResult | None:
    result = None if shard.response is None else shard.response.result
    assert not isinstance(result, Refusal)  # noqa: S101 (for the type checker: `_answered` keeps none)
    return result
