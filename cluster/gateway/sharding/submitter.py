"""Stands between the core and those who have programs run: one with several tests uses the whole cluster.

Such a program is cut into parts (`parts`), each of which is a job of its own to the core, the leader and the
workers. To its client they are one job: one answer, one deadline, one request towards the rate. Cancelling it
cancels all of them. In the core each part takes a place; one that finds none waits for that of another part.

A program is cut only while the cluster has little else to do. Otherwise its parts would wait for each other's
slots, and each worker would compile it for nothing.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable, Sequence

import attrs
import msgspec

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.python.failure import Failure

from cluster.core.jobs.gateway.requests import patience_s
from cluster.gateway.capacity import SlotCount
from cluster.gateway.core_bridge import CoreBridge, JobResponse, SubmitOptions, ignore_cancellation
from cluster.gateway.semaphore import ByteSemaphore
from cluster.gateway.sharding.progress import JoinedProgress
from cluster.gateway.sharding.shards import (
    cut,
    first_failure,
    id_of,
    is_divisible,
    is_whole,
    joined,
    part_of,
    runs_of,
    with_points,
)
from cluster.limits import MIB
from cluster.wire.jobs import Outcome, Program, Reason, Refusal, Verdict, deterministic, varies

BUSY_FACTOR = 2
"""Programs under way for each slot above which none is cut."""


CUTS_KEPT = 4096
"""Programs of which it is remembered into how many parts they were cut."""

CONTENTS_BYTES = 128 * MIB
"""Bytes of uploads that parts have with them at once; further ones wait."""

AGAIN_MAX = 2
"""How often a part is sent again because its worker lacks uploads."""

AGAIN_LEAST_S = 0.1
"""The shortest pause before a part that was refused is sent again."""

_FINAL = frozenset({Reason.UNSUPPORTED, Reason.STOPPING})
"""Reasons for which no part is sent again."""

Contents = Callable[[Sequence[str]], Deferred[Sequence[bytes]]]
"""Returns the bytes of uploads, by their hashes; fails with `StorageError`."""


class ShardingSubmitter:
    """Has programs run, as `CoreBridge` does, and those with several tests in parts."""

    def __init__(
        self,
        core: CoreBridge,
        clock: IReactorTime,
        slots: Callable[[], int],
        deadline_s: float,
        contents: Contents,
    ) -> None:
        """Hand jobs to `core`.

        Args:
            core: the bridge to the core.
            clock: the node's clock.
            slots: returns the slots of the cluster.
            deadline_s: how long a client waits for a program (`work.deadline_s`).
            contents: returns the bytes of uploads.
        """
        self.core = core
        self.clock = clock
        self.contents = contents
        self.deadline_s = deadline_s
        self.upload_budget = ByteSemaphore(CONTENTS_BYTES)
        self.slots = SlotCount(slots, clock)
        self._cuts: OrderedDict[int, int] = OrderedDict()
        """How many parts programs had, by their hash.

        An equal program is cut in the same way, so that its parts are found in the cache or under way (C4).
        """

    def submit(self, program: Program, options: SubmitOptions) -> Deferred[JobResponse]:
        """Request a program's outcome; cancel the Deferred to abandon it (W9)."""
        divisible = is_divisible(program)
        tests = self._cut(program, options) if divisible else (range(len(program.inputs)),)
        if len(tests) > 1 or program.uploads:
            options = attrs.evolve(options, job_id=options.job_id or self.core.new_job_id())
            submission = _Submission(self, program, tests, options)
            answer = submission.answer
            submission.begin()
        else:
            answer = self.core.submit(program, options)
        if divisible or program.judging is not None:
            answer.addCallback(lambda answered: self._ended(program, options, answered))
        return answer

    def _cut(self, program: Program, options: SubmitOptions) -> tuple[range, ...]:
        shares = options.read_cache or options.write_cache
        name = hash((program, options.tenant)) if shares else 0
        parts = self._cuts.get(name, 0) if options.read_cache else 0
        if not parts:
            slots = options.shards_max or self.slots()
            parts = slots if self.core.pending < BUSY_FACTOR * slots else 1
        tests = cut(program, parts)
        if shares:
            self._cuts[name] = len(tests)
            self._cuts.move_to_end(name)
            if len(self._cuts) > CUTS_KEPT:
                self._cuts.popitem(last=False)
        return tests

    def _ended(self, program: Program, options: SubmitOptions, answered: JobResponse) -> JobResponse:
        """Add what only the whole tells, and forget how it was cut if its outcome is not kept (C2)."""
        result = answered.result
        if isinstance(result, Refusal) or not deterministic(result) or varies(result):
            self._cuts.pop(hash((program, options.tenant)), None)
        if isinstance(result, Refusal):
            return answered
        return attrs.evolve(answered, result=with_points(program, result))


@attrs.define(eq=False)
class _Part:
    """A part of a submission.

    Attributes:
        tests: the numbers of its tests.
        again: how often it was sent with other contents.
        abandon: ends its run; None while the core does not have it.
        retry: the next try of a part that was refused.
        answered: its answer, once it has one.
        dropped: nobody wants its answer any longer.
        held: bytes of uploads that it has with it.
    """

    tests: range
    program: Program
    again: int = 0
    abandon: Callable[[], None] | None = None
    retry: IDelayedCall | None = None
    answered: JobResponse | None = None
    dropped: bool = False
    held: int = 0


class _Submission:
    """One program while its parts are run.

    Attributes:
        answer: fires once, with the answer for the whole program.
    """

    def __init__(
        self, owner: ShardingSubmitter, program: Program, tests: Sequence[range], options: SubmitOptions
    ) -> None:
        self.answer: Deferred[JobResponse] = Deferred(lambda _answer: self._cancel())
        self._owner = owner
        self._program = program
        self._options = options
        self._parts = [_Part(one, part_of(program, one) if len(tests) > 1 else program) for one in tests]
        self._began = owner.clock.seconds()
        self._over = False
        watch = options.watch
        self._progress = None if watch is None else JoinedProgress(options.job_id, watch)

    def begin(self) -> None:
        """Send all parts, unless the first ones have decided the answer already."""
        for part in self._parts:
            if not self._over and not part.dropped:
                self._send(part)

    # --- parts --------------------------------------------------------------------------------------------

    def _send(self, part: _Part) -> None:
        part.retry = None
        options, progress = self._options, self._progress
        queue_s, run_s = self._times()
        options = attrs.evolve(
            options,
            job_id=id_of(options.job_id, part.tests, len(self._parts), part.again),
            watch=None if progress is None else lambda told: progress.take(part.tests, told),
            queue_s=queue_s,
            run_s=run_s,
        )
        answer = self._owner.core.submit(part.program, options)
        part.abandon = answer.cancel
        answer.addCallbacks(lambda answered: self._answered(part, answered), ignore_cancellation)

    def _times(self) -> tuple[float, float]:
        """Return how long a part that is sent now may wait and run: the whole has one deadline."""
        options = self._options
        spent = self._owner.clock.seconds() - self._began
        if not spent:
            return options.queue_s, options.run_s
        if options.queue_s:
            return max(AGAIN_LEAST_S, options.queue_s - spent), options.run_s
        return 0.0, max(AGAIN_LEAST_S, patience_s(self._program, self._owner.deadline_s) - spent)

    def _is_late(self) -> bool:
        """Whether no part may be sent any longer."""
        options = self._options
        most = options.queue_s or patience_s(self._program, self._owner.deadline_s)
        return self._owner.clock.seconds() - self._began >= most

    def _answered(self, part: _Part, answered: JobResponse) -> None:
        part.abandon = None
        if self._over or part.dropped:
            return
        result = answered.result
        if not isinstance(result, Refusal):
            self._let_go(part)
        if isinstance(result, Refusal):
            self._refused(part, result)
        elif result.missing and part.again < AGAIN_MAX:
            self._add_contents(part, result.missing)
        elif is_whole(result):
            self._finish(result, answered)
        else:
            part.answered = answered
            self._look(result)

    def _refused(self, part: _Part, refusal: Refusal) -> None:
        """Send a part again later, if others were taken; else the whole program is refused."""
        taken = any(one.abandon is not None or one.answered is not None for one in self._parts)
        if refusal.reason in _FINAL or not taken or self._is_late():
            self._finish(refusal)
            return
        pause_s = max(refusal.retry_after_s, AGAIN_LEAST_S)
        part.retry = self._owner.clock.callLater(pause_s, self._send, part)

    def _add_contents(self, part: _Part, missing: Sequence[str]) -> None:
        """Send a part again, with the uploads that its worker does not have.

        Another worker may get it, which has others of them: then it is sent with all.
        """
        if part.again:
            missing = tuple({one.sha256: None for one in part.program.uploads})
        size = sum({one.sha256: one.size for one in part.program.uploads if one.sha256 in missing}.values())

        def read(_taken: None) -> Deferred[Sequence[bytes]]:
            part.held = size
            part.abandon = lambda: None
            return self._owner.contents(missing)

        def found(contents: Sequence[bytes]) -> None:
            if self._over or part.dropped:
                return
            part.program = msgspec.structs.replace(part.program, contents=tuple(contents))
            part.again += 1
            self._send(part)

        def lost(failure: Failure) -> None:
            if not self._over and not part.dropped:
                self._let_go(part)
                text = f"an uploaded file can't be read: {failure.getErrorMessage()}"
                self._finish(Outcome(Verdict.INTERNAL_ERROR, text))

        turn = self._owner.upload_budget.acquire(size)
        part.abandon = turn.cancel
        turn.addCallback(read).addCallbacks(found, lost)

    def _let_go(self, part: _Part) -> None:
        """Give back the room of a part's uploads, as the core does not have them any longer."""
        held, part.held = part.held, 0
        if held:
            self._owner.upload_budget.release(held)

    # --- the whole ----------------------------------------------------------------------------------------

    def _look(self, latest: Outcome) -> None:
        """Answer if all parts that matter have ended; else use the place of the latest."""
        told = [(part.tests, _outcome_of(part)) for part in self._parts]
        if self._program.judging is not None and self._program.judging.stop:
            failed = first_failure(runs_of(self._program, told))
            self._drop([part for part in self._parts if part.tests.start > failed])
        if all(part.dropped or part.answered is not None for part in self._parts):
            told = [(part.tests, None if part.dropped else _outcome_of(part)) for part in self._parts]
            self._finish(joined(self._program, told) if len(told) > 1 else latest)
            return
        waiting = next((part for part in self._parts if part.retry is not None), None)
        if waiting is not None and waiting.retry is not None:
            waiting.retry.cancel()
            self._send(waiting)

    def _finish(self, result: Outcome | Refusal, only: JobResponse | None = None) -> None:
        """Answer, and end what still runs; `only` is the answer of the part that decides alone."""
        self._over = True
        told = [only] if only else [part.answered for part in self._parts if part.answered is not None]
        cached = isinstance(result, Outcome) and bool(told) and all(one.cached for one in told)
        self._drop(self._parts)
        age_s = max((one.age_s for one in told), default=0.0) if cached else 0.0
        self.answer.callback(JobResponse(self._options.job_id, result, cached, age_s))

    def _cancel(self) -> None:
        self._over = True
        self._drop(self._parts)

    def _drop(self, parts: Sequence[_Part]) -> None:
        """End parts whose answers nobody wants any longer (W9)."""
        for part in parts:
            if part.answered is not None and not self._over:
                continue
            part.dropped = True
            if part.retry is not None:
                part.retry.cancel()
                part.retry = None
            abandon, part.abandon = part.abandon, None
            if abandon is not None:
                abandon()
            self._let_go(part)


def _outcome_of(part: _Part) -> Outcome | None:
    result = None if part.answered is None else part.answered.result
    assert not isinstance(result, Refusal)  # noqa: S101 (for the type checker: `_answered` keeps none)
    return result
