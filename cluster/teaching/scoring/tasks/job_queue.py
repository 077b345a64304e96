"""Runs the tasks of a grading as jobs on a cluster, with retries, uploads and a result cache.

This module yields steps, which the blocking client and the Twisted client perform. A job's `Idempotency-Key`
follows from its request and the round, so an interrupted grading finds its earlier jobs.
"""

from __future__ import annotations

import hashlib
from collections import deque
from collections.abc import Generator, Iterable, Sequence
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from typing import Any, TypeVar

import attrs
import msgspec

from cluster.api.requests import encode_fields
from cluster.api.steps import Interact, Pause, Send, StepLoop, Work
from cluster.api.uploads import upload_missing
from cluster.errors import (
    RETRYABLE,
    ClusterError,
    ConfigError,
    JobError,
    Refused,
    Rejected,
    RemoteProtocolError,
    Unavailable,
)
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.protection import keep_failures
from cluster.teaching.scoring.points.responses import Accepted, Job, JobFailure, ProgramOutcome
from cluster.teaching.scoring.tasks.result_cache import Kept
from cluster.teaching.scoring.tasks.rounds import Rounds
from cluster.teaching.scoring.tasks.task import Task
from cluster.teaching.scoring.tasks.task_results import look_up_result, store_result

T = TypeVar("T")

IN_FLIGHT_MAX = 100
"""Programs that are submitted and unfinished: enough for a large cluster, and few enough to resubmit."""

SLOW_MAX = 200
"""Programs that do not count among them, because a poll has found them pending, as it does endless loops."""

SLOW_POLL_INTERVAL = 10
"""While other jobs are in flight, one of so many polls is for a slow job, whose result must not expire."""

IN_FLIGHT_BYTES = 32 * 1024 * 1024
"""Bytes of their requests, which are kept for a resubmission. Above this, no further submission is read."""

BATCH_BYTES = 4 * 1024 * 1024
"""Bytes of programs that are sent at once; a larger one is sent alone."""

ATTEMPTS_MAX = 3
"""Attempts for a program that the cluster could not finish."""

BAD_RESPONSES_MAX = 20
"""Consecutive server errors that are tolerated, as a proxy sends them while a gateway starts."""

FIRST_WAIT_S = 1
WAIT_S = 5
"""Duration of a job's first long poll and of its later ones, before the next job is polled."""

LABEL_MAX = 200

_PROGRAM_ERRORS = frozenset(
    {HTTPStatus.BAD_REQUEST, HTTPStatus.REQUEST_ENTITY_TOO_LARGE, HTTPStatus.UNPROCESSABLE_ENTITY}
)
"""Statuses that one program of many may cause."""

_ASSIGNMENT_FIELDS = (
    "$.java",
    "$.limits",
    "$.libraries",
    "$.jars",
    "$.compare",
    "$.checker",
    "$.interactor",
    "$.main_class",
    "$.unit_tests.protected",
    "$.unit_tests.trusted",
    "$.unit_tests.submitted_classes",
)
"""Request fields that no submission changes."""

_FILE_FIELDS = ("$.files", "$.unit_tests.files")


Step = Send[Any] | Pause | Work | Interact | Grade
"""A `Grade` is a result for the caller. `StepLoop` performs the other steps."""

Steps = Generator[Step, Any, None]


@attrs.define
class _Computation:
    """A computation, with the results of its current round.

    Attributes:
        values: receives its final value. Without it, that value is a grade, and is yielded.
    """

    rounds: Rounds[Any]
    values: list[Any] | None
    results: list[ProgramOutcome | None] = attrs.Factory(list)
    has_begun: bool = False


@attrs.frozen
class _End:
    """The final value of a computation.

    Its `StopIteration` must not be kept instead: the traceback refers to the loop that performs the steps.
    """

    value: Any


@attrs.define
class _Program:
    """A task of which something is not known yet.

    Attributes:
        number: which of its owner's tasks it is.
        wanted: the numbers of the tests that must be run; empty for unit tests.
        tries: how many jobs of it failed.
        earlier: the partial results of those jobs, if its unit tests are protected.
        size: bytes of its request, without the tests, which all submissions share.
    """

    owner: _Computation
    number: int
    task: Task
    wanted: list[int]
    tries: int = 0
    job: str = ""
    earlier: list[ProgramOutcome] = attrs.Factory(list)
    size: int = attrs.field(init=False)

    def __attrs_post_init__(self) -> None:
        self.size = len(msgspec.json.encode(self.task.request))

    def record(self, partial_result: ProgramOutcome | None) -> None:
        """Keep the result of an unfinished job, so that a retry undoes no failure of a protected test."""
        tests = self.task.request.unit_tests
        if partial_result is not None and not isinstance(tests, bool) and tests.protected is not False:
            self.earlier.append(partial_result)

    @property
    def has_timed_out(self) -> bool:
        """Whether a protected test reached a time limit in an unfinished job, which explains its end."""
        tests = (test for result in self.earlier for test in result.unit_tests)
        return any(test.name and test.verdict == Verdict.TIME_LIMIT for test in tests)

    def body(self, label: str, round_: str) -> bytes:
        """Encode it, with its `Idempotency-Key`."""
        request = {**encode_fields(self.task.build_request(self.wanted)), "label": label}
        text = msgspec.json.encode([request, self.task.key, round_, self.tries], order="sorted")
        key = f"grade-{hashlib.sha256(text).hexdigest()}"
        return msgspec.json.encode({**request, "idempotency_key": key})


class JobQueue:
    """Submits tasks, polls their jobs and caches the results."""

    def __init__(self, label: str, kept: Kept) -> None:
        self.kept = kept
        self._label = label[:LABEL_MAX]
        self._uploaded: set[str] = set()
        self._created: set[str] = set()
        self._batch_max = IN_FLIGHT_MAX
        self._waiting: deque[_Program] = deque()
        self._in_flight: deque[_Program] = deque()
        self._slow: deque[_Program] = deque()
        self._polls = 0
        self._guesses: Iterable[Rounds[Any]] = ()
        self._guessed_jobs: dict[bytes, str] = {}

    def add(self, grading: Rounds[Grade | None]) -> Steps:
        """Start to grade a submission. This call or a later one yields any grade, at the latest `drain`."""
        yield from self._advance(_Computation(grading, values=None))
        is_interactive = any(program.task.interact for program in self._waiting)
        yield from self.drain(remaining=0 if is_interactive else IN_FLIGHT_MAX - 1)

    def run(self, rounds: Rounds[T], guesses: Iterable[Rounds[Any]] = ()) -> Generator[Step, Any, T]:
        """Run all rounds, and return their value.

        Args:
            guesses: computations that will probably follow. If `rounds` needs a job, their first rounds start
                beside it. A later task gets such a result only if its request is the same, so a wrong guess
                costs time, and decides nothing.
        """
        values: list[T] = []
        yield from self._advance(_Computation(rounds, values))
        self._guesses = guesses if self._waiting else ()
        yield from self.drain()
        return values[0]

    def drain(self, remaining: int = 0) -> Steps:
        """Submit and poll until at most so many programs, and `IN_FLIGHT_BYTES`, are unfinished."""
        if remaining and len(self._waiting) > len(self._in_flight) + len(self._slow):
            yield from self._send()  # batches that double keep the cluster busy while submissions are read
        while self._exceeds(remaining):
            if self._waiting and (interact := self._waiting[0].task.interact):
                program = self._waiting.popleft()
                yield from self._interact(program, Interact(partial(interact, program.wanted)))
            elif self._waiting:
                yield from self._send()
                yield from self._send_guesses()
            if self._in_flight or self._slow:
                yield from self._poll()

    def _exceeds(self, remaining: int) -> bool:
        programs = (*self._waiting, *self._in_flight, *self._slow)
        exempt = min(len(self._slow), SLOW_MAX) if remaining else 0
        return len(programs) - exempt > remaining or sum(each.size for each in programs) > IN_FLIGHT_BYTES

    def delete_uploads(self) -> Steps:
        """Delete the files that this queue uploaded, unless another job still needs them."""
        for name in sorted(self._created):
            with suppress(Rejected):
                yield Send("DELETE", f"/v1/files/{name}", type(None))
        self._uploaded -= self._created
        self._created.clear()

    def _advance(self, owner: _Computation) -> Steps:
        """Continue with the next round if this one is complete, and yield the grade after the last."""
        while None not in owner.results:
            results = [result for result in owner.results if result is not None]
            outcome = yield Work(partial(self._begin_round, owner, results))
            if isinstance(outcome, _End):
                if owner.values is not None:
                    owner.values.append(outcome.value)
                elif outcome.value is not None:
                    yield outcome.value
                return
            self._waiting += outcome

    def _begin_round(self, owner: _Computation, results: list[ProgramOutcome]) -> list[_Program] | _End:
        """Return the programs of the next round that are not cached, or the end of the rounds."""
        try:
            tasks = owner.rounds.send(results) if owner.has_begun else next(owner.rounds)
        except StopIteration as end:
            return _End(end.value)
        owner.has_begun = True
        owner.results = [None] * len(tasks)
        programs = []
        for number, task in enumerate(tasks):
            known = look_up_result(task, self.kept, fresh={})
            if isinstance(known, ProgramOutcome):
                owner.results[number] = known
            else:
                programs.append(_Program(owner, number, task, wanted=known))
        return programs

    def _interact(self, program: _Program, step: Interact) -> Steps:
        """Run a program whose interactor is on this machine. A grading has only these, or only jobs."""
        yield from self._upload(program.task)
        try:
            result = yield step
        except Rejected as error:
            yield from self._handle_rejection(program, JobFailure(error.detail, error.status))
        except Refused:
            raise  # the client has exhausted its retries
        except Unavailable as error:
            yield from self._handle_failure(program, JobFailure(str(error)))
        else:
            yield from self._handle_result(program, result)

    def _send(self) -> Steps:
        """Send as many of the waiting programs as one request takes."""
        batch: list[_Program] = []
        bodies: list[bytes] = []
        size = 0
        while self._waiting and len(batch) < self._batch_max:
            program = self._waiting[0]
            body = program.body(self._label, self.kept.round)
            if bodies and size + len(body) > BATCH_BYTES:
                break
            self._waiting.popleft()
            if job := self._guessed_jobs.pop(body, ""):
                program.job = job
                self._in_flight.append(program)
                continue
            try:
                yield from self._upload(program.task)
            except JobError as error:
                if not program.task.is_optional:
                    raise
                yield from self._handle_result(program, ProgramOutcome(Verdict.REFUSED, str(error)))
                continue
            batch.append(program)
            bodies.append(body)
            size += len(body)
        if batch:
            results = yield from self._post(bodies)
            yield from self._handle_admissions(batch, results)

    def _send_guesses(self) -> Steps:
        """Submit the guessed programs, and wait for none. If one is needed, its refusal will come again."""
        if not self._guesses:
            return
        programs: list[_Program] = yield Work(self._take_guesses)
        bodies = [program.body(self._label, self.kept.round) for program in programs]
        if bodies and sum(map(len, bodies)) <= BATCH_BYTES:
            with suppress(JobError):
                for program in programs:
                    yield from self._upload(program.task)
                admissions = yield from self._post(bodies)
                self._guessed_jobs |= {body: each.job for body, each in zip(bodies, admissions, strict=True)}

    def _take_guesses(self) -> list[_Program]:
        guesses, self._guesses = self._guesses, ()
        programs: list[_Program] = []
        with suppress(ClusterError):  # the assignment is not verified yet
            for rounds in guesses:
                outcome = self._begin_round(_Computation(rounds, values=[]), [])
                programs += [] if isinstance(outcome, _End) else outcome
        return programs

    def _handle_admissions(self, batch: Sequence[_Program], results: Sequence[Accepted]) -> Steps:
        """Note the jobs of the accepted programs, and queue those again that may be accepted later."""
        pause = 0.0
        for program, result in zip(batch, results, strict=True):
            if result.problem is None:
                program.job = result.job
                self._in_flight.append(program)
            elif result.problem.status in RETRYABLE:
                pause = max(pause, result.retry_after_s, 1.0)
                self._waiting.append(program)
            elif result.problem.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE and len(batch) > 1:
                # The gateway limits the uploaded data files of a whole batch, so this one may fit another.
                accepted = [other for other in results if other.problem is None]
                self._batch_max = max(1, len(accepted))
                self._waiting.append(program)
            else:
                yield from self._handle_rejection(program, result.problem)
        if pause and not self._in_flight and not self._slow:
            yield Pause(pause)

    def _post(self, bodies: Sequence[bytes]) -> Generator[Step, Any, Sequence[Accepted]]:
        """Send programs together; if they are refused together, one by one."""
        call = Send("POST", "/v1/jobs", tuple[Accepted, ...], b"[" + b",".join(bodies) + b"]")
        try:
            return (yield from _send_with_retry(call))
        except Rejected as error:
            if error.status not in _PROGRAM_ERRORS:
                raise
            if len(bodies) == 1:
                return [Accepted(problem=JobFailure(error.detail, error.status))]
        results: list[Accepted] = []
        for body in bodies:
            results += yield from self._post([body])
        return results

    def _handle_rejection(self, program: _Program, problem: JobFailure, *, is_final: bool = False) -> Steps:
        """Retry a program with another key or with its uploads; give up where that does not help."""
        if is_final:
            program.tries = ATTEMPTS_MAX
        _check_assignment(program, problem)
        program.tries += 1
        may_lack_upload = problem.status == HTTPStatus.UNPROCESSABLE_ENTITY and bool(program.task.uploads)
        is_key_taken = problem.status == HTTPStatus.CONFLICT
        if program.tries < ATTEMPTS_MAX and (may_lack_upload or is_key_taken):
            self._uploaded -= program.task.uploads.keys()
            self._waiting.append(program)
        else:
            # An error about one file has a longer path than one about the size of all.
            is_large = problem.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE or problem.path in _FILE_FIELDS
            refusal = ProgramOutcome(Verdict.REFUSED, problem.detail, is_too_large=is_large)
            yield from self._handle_result(program, refusal)

    def _upload(self, task: Task) -> Steps:
        """Upload the contents that a request names by their hashes, if the gateway does not have them."""
        for name in task.uploads:
            if name in self._uploaded:
                continue
            read = partial(task.uploads.__getitem__, name)
            if (yield from _retry_requests(upload_missing(name, read))):
                self._created.add(name)
            self._uploaded.add(name)

    def _choose_poll(self) -> tuple[_Program, int]:
        """Take the next job to poll, and return it with the seconds to wait for it."""
        self._polls += 1
        if not self._in_flight:
            return self._slow.popleft(), WAIT_S
        if self._slow and self._polls % SLOW_POLL_INTERVAL == 0:
            return self._slow.popleft(), 0
        return self._in_flight.popleft(), FIRST_WAIT_S

    def _poll(self) -> Steps:
        """Poll one job; if it is still pending, move it to the end of the slow ones."""
        program, wait_s = self._choose_poll()
        call = Send("GET", f"/v1/jobs/{program.job}?wait={wait_s}", Job, search="reachable")
        try:
            job = yield from _send_with_retry(call)
        except Rejected as error:
            if error.status != HTTPStatus.NOT_FOUND:
                raise
            job = Job(program.job, "", problem=JobFailure("the gateway does not know this job any more"))
        if job.result is not None:
            yield from self._handle_end(program, job.result)
        elif job.problem is not None:
            program.record(job.problem.result)
            yield from self._handle_failure(program, job.problem)
        else:
            self._slow.append(program)

    def _handle_end(self, program: _Program, result: ProgramOutcome) -> Steps:
        """Take the result of a job that has ended, unless the cluster has left it incomplete."""
        if result.unfinished:
            program.record(result)
            yield from self._handle_failure(program, JobFailure(result.unfinished))
        else:
            yield from self._handle_result(program, result)

    def _handle_failure(self, program: _Program, problem: JobFailure) -> Steps:
        """Retry a program that the cluster did not finish; after the last attempt, use its partial result."""
        program.tries += 1
        partial_result = problem.result or ProgramOutcome(Verdict.ABSENT)
        if partial_result.has_slow_compilation:
            partial_result = ProgramOutcome(Verdict.ABSENT)
        has_timed_out = any(test.verdict == Verdict.TIME_LIMIT for test in partial_result.unit_tests)
        is_final = program.task.accepts_partial and has_timed_out
        if program.tries < ATTEMPTS_MAX and not is_final:
            self._waiting.append(program)
        else:
            expired = msgspec.structs.replace(
                partial_result, verdict=Verdict.EXPIRED, message=problem.detail, host_fault=problem.host_fault
            )
            yield from self._handle_result(program, expired)

    def _handle_result(self, program: _Program, result: ProgramOutcome) -> Steps:
        """Store a result, and yield the grade if it was the last one."""
        result = keep_failures(program.earlier, result)
        store = partial(store_result, program.task, program.wanted, result, self.kept)
        program.owner.results[program.number] = yield Work(store)
        yield from self._advance(program.owner)


def _check_assignment(program: _Program, problem: JobFailure) -> None:
    """Raise `ConfigError` if the gateway would reject every submission as it did this program."""
    if program.tries == 0 and problem.path.startswith("$.jars"):
        return  # the upload may have expired, and the retry repeats it
    if problem.path.startswith(_ASSIGNMENT_FIELDS) and not program.task.is_optional:
        raise ConfigError(f"{problem.path.removeprefix('$.')} of the assignment: {problem.detail}")


def _retry_requests(steps: Generator[Send[Any] | Work, Any, T]) -> Generator[Step, Any, T]:
    """Yield these steps, and retry each request among them after server errors."""
    loop = StepLoop(steps)
    for step in loop:
        with loop.catch_error():
            loop.result = (yield from _send_with_retry(step)) if isinstance(step, Send) else (yield step)
    return loop.value


def _send_with_retry(call: Send[T]) -> Generator[Step, Any, T]:
    """Yield a request, and retry it after server errors."""
    for number in range(BAD_RESPONSES_MAX):
        try:
            result: T = yield call
            return result
        except Refused:
            raise  # the client has exhausted its retries
        except (Unavailable, RemoteProtocolError):
            if number == BAD_RESPONSES_MAX - 1:
                raise
        yield Pause(min(number + 1.0, 15.0))
    raise AssertionError("the last attempt returns or raises")
