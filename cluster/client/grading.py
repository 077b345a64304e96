"""Grades submissions on a cluster: which requests are sent, in which order, and what follows from results.

This module sends nothing itself: it yields steps, which the blocking client and the one for Twisted take.
Programs are sent to `/v1/jobs`, several at once. Their `Idempotency-Key` follows from their contents and the
round, so that a grading that was interrupted finds the jobs of the first one. What is known is not sent.
"""

from __future__ import annotations

import hashlib
from collections import deque
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from http import HTTPStatus
from pathlib import Path
from typing import Any, Protocol, TypeVar

import attrs
import msgspec

from cluster.client.calls import Call, Calls
from cluster.client.encoding import build_headers, new_key
from cluster.client.errors import RETRYABLE, Refused, Rejected
from cluster.client.retry import Retry
from cluster.errors import ConfigError, JobError, RemoteProtocolError, Unavailable
from cluster.grading.answers import Accepted, Answer, Job, Problem, RunSummary, shortened
from cluster.grading.assignment import Assignment, read_assignment
from cluster.grading.contents import contents_of
from cluster.grading.grades import NOBODYS, PASSED, Grade, grade_of, ungraded
from cluster.grading.requests import Requests, Task
from cluster.grading.submissions import Submission, submissions_in

T = TypeVar("T")

IN_FLIGHT_MAX = 100
"""Programs that are submitted and unfinished: enough for a large cluster, and few enough to resubmit."""

BATCH_BYTES = 4 * 1024 * 1024
"""Bytes of programs that are sent at once; a larger one is sent alone."""

ATTEMPTS_MAX = 3
"""Attempts for a program that the cluster could not finish."""

LONG_RETRY = Retry(tries=60, longest_s=15.0)
"""The retry policy once a gateway has responded: about ten minutes."""

BAD_RESPONSES_MAX = 20
"""Consecutive server errors that are tolerated, as a proxy sends them while a gateway starts."""

WAIT_S = 5
"""Duration of the long poll for one job, before the next job is polled."""

LABEL_MAX = 200

_PROGRAM_ERRORS = frozenset(
    {HTTPStatus.BAD_REQUEST, HTTPStatus.REQUEST_ENTITY_TOO_LARGE, HTTPStatus.UNPROCESSABLE_ENTITY}
)
"""Statuses that one program of many may cause."""

_ASSIGNMENT_FIELDS = (
    "$.java",
    "$.limits",
    "$.libraries",
    "$.compare",
    "$.checker",
    "$.interactor",
    "$.main_class",
)
"""Request fields that no submission changes."""


class Kept(Protocol):
    """Results of earlier gradings.

    Attributes:
        round: a name for a grading until it is finished: with it one that was interrupted finds its jobs.
    """

    @property
    def round(self) -> str:
        """The name of this round."""

    def finish(self) -> None:
        """Begin another round."""

    def get(self, key: str) -> Answer | None:
        """Return the result of a request, by its hash."""

    def put(self, key: str, answer: Answer) -> None:
        """Store a result."""


class InMemory:
    """Results that last as long as the process."""

    def __init__(self) -> None:
        self._cached: dict[str, Answer] = {}
        self.round = new_key()

    def finish(self) -> None:
        """Begin another round."""
        self.round = new_key()

    def get(self, key: str) -> Answer | None:
        """Return the result of a request, by its hash."""
        return self._cached.get(key)

    def put(self, key: str, answer: Answer) -> None:
        """Store a result."""
        self._cached[key] = answer


@attrs.frozen
class Pause:
    """A step: wait."""

    seconds: float


@attrs.frozen
class Work:
    """A step: call a function that reads files, and send back what it returns."""

    call: Callable[[], Any]


Step = Call[Any] | Pause | Work | Grade
"""A `Grade` is a result; the other steps are to be taken, and their result or error is sent back."""

Steps = Generator[Step, Any, None]


@attrs.define
class _Owner:
    """A submission, and the results of its tasks as they arrive."""

    submission: Submission
    notes: tuple[str, ...]
    answers: list[Answer | None]


@attrs.define
class _Program:
    """A task of which something is not known yet.

    Attributes:
        number: which of its owner's tasks it is.
        wanted: the numbers of the tests that must be run; empty for unit tests.
        tries: how many jobs of it failed.
    """

    owner: _Owner
    number: int
    task: Task
    wanted: list[int]
    tries: int = 0
    job: str = ""

    def body(self, label: str, round_: str) -> bytes:
        """Encode it, with its `Idempotency-Key`."""
        request = {**self.task.body(self.wanted), "label": label}
        text = msgspec.json.encode([request, round_, self.tries], order="sorted")
        key = f"grade-{hashlib.sha256(text).hexdigest()}"
        return msgspec.json.encode({**request, "idempotency_key": key})


class Grading:
    """The steps that grade the submissions of an assignment."""

    def __init__(
        self, calls: Calls, assignment: Assignment, submissions: Iterable[Submission], kept: Kept
    ) -> None:
        self._calls = calls
        self._assignment = assignment
        self._submissions = iter(submissions)
        self._kept = kept
        self._label = assignment.title[:LABEL_MAX]
        self._uploaded: set[str] = set()
        self._waiting: deque[_Program] = deque()
        self._in_flight: deque[_Program] = deque()

    def steps(self) -> Steps:
        """Yield the steps, and each grade as soon as it is known.

        Raises:
            Unavailable: no gateway responds for a long time; what was graded is kept.
            JobError: the gateway refuses all requests.
        """
        yield self._calls.runtimes()  # fails fast if there is no gateway
        requests = yield Work(lambda: Requests(self._assignment))
        more = True
        while more or self._waiting or self._in_flight:
            while more and len(self._waiting) + len(self._in_flight) < IN_FLIGHT_MAX:
                submission = next(self._submissions, None)
                more = submission is not None
                if submission is not None:
                    yield from self._plan(requests, submission)
            if self._waiting:
                yield from self._send()
            if self._in_flight:
                yield from self._poll()
        yield Work(self._kept.finish)

    def _plan(self, requests: Requests, submission: Submission) -> Steps:
        """Find out what must be run for a submission."""

        def read() -> tuple[list[Task], list[Answer | list[int]], tuple[str, ...]]:
            contents = contents_of(submission.files)
            tasks, replaced = requests.tasks(contents)
            notes = contents.notes
            if replaced:
                notes += (f"{', '.join(replaced)} ignored: the assignment has the same classes",)
            return tasks, [_cached(task, self._kept, {}) for task in tasks], notes

        try:
            tasks, known, notes = yield Work(read)
        except JobError as error:
            yield ungraded(submission, str(error), submission.notes)
            return
        owner = _Owner(submission, (*submission.notes, *notes), [None] * len(tasks))
        for number, (task, answer) in enumerate(zip(tasks, known, strict=True)):
            if isinstance(answer, Answer):
                owner.answers[number] = answer
            else:
                self._waiting.append(_Program(owner, number, task, answer))
        yield from self._finish(owner)

    def _finish(self, owner: _Owner) -> Steps:
        """Yield the grade, if all results have arrived."""
        if None not in owner.answers:
            answers = [answer for answer in owner.answers if answer is not None]
            yield grade_of(self._assignment, owner.submission, answers, owner.notes)

    def _send(self) -> Steps:
        """Send as many of the waiting programs as one request takes."""
        batch: list[_Program] = []
        bodies: list[bytes] = []
        size = 0
        while self._waiting:
            program = self._waiting[0]
            body = program.body(self._label, self._kept.round)
            if bodies and size + len(body) > BATCH_BYTES:
                break
            yield from self._upload(program.task)
            batch.append(self._waiting.popleft())
            bodies.append(body)
            size += len(body)
        pause = 0.0
        for program, answer in zip(batch, (yield from self._post(bodies)), strict=True):
            if answer.problem is None:
                program.job = answer.job
                self._in_flight.append(program)
            elif answer.problem.status in RETRYABLE:
                pause = max(pause, answer.retry_after_s, 1.0)
                self._waiting.append(program)
            else:
                yield from self._handle_rejection(program, answer.problem)
        if pause and not self._in_flight:
            yield Pause(pause)

    def _post(self, bodies: Sequence[bytes]) -> Generator[Step, Any, Sequence[Accepted]]:
        """Send programs together; if they are refused together, one by one."""
        whole = b"[" + b",".join(bodies) + b"]"
        call = Call("POST", "/v1/jobs", tuple[Accepted, ...], build_headers(self._calls.token), whole)
        try:
            answers: Sequence[Accepted] = yield from _send_with_retry(call)
        except Rejected as error:
            if error.status not in _PROGRAM_ERRORS:
                raise
            if len(bodies) == 1:
                return [Accepted(problem=Problem(error.detail, error.status))]
            answers = []
            for body in bodies:
                answers = [*answers, *(yield from self._post([body]))]
        return answers

    def _handle_rejection(self, program: _Program, problem: Problem) -> Steps:
        """Retry a program with another key or with its uploads; give up where that does not help.

        Raises:
            ConfigError: the reason is the assignment, and would be the same for all submissions.
        """
        if problem.path.startswith(_ASSIGNMENT_FIELDS):
            raise ConfigError(f"{problem.path.removeprefix('$.')} of the assignment: {problem.detail}")
        program.tries += 1
        forgotten = problem.status == HTTPStatus.UNPROCESSABLE_ENTITY and program.task.uploads
        if program.tries < ATTEMPTS_MAX and (forgotten or problem.status == HTTPStatus.CONFLICT):
            self._uploaded -= program.task.uploads.keys()
            self._waiting.append(program)
        else:
            yield from self._handle_result(program, Answer("refused", problem.detail))

    def _upload(self, task: Task) -> Steps:
        """Upload the contents that a request names by their hashes, if the gateway does not have them."""
        for name, data in task.uploads.items():
            if name in self._uploaded:
                continue
            headers = {**build_headers(self._calls.token), "Content-Type": "application/octet-stream"}
            try:
                yield from _send_with_retry(Call("HEAD", f"/v1/files/{name}", type(None), headers))
            except Rejected:
                try:
                    yield from _send_with_retry(Call("PUT", f"/v1/files/{name}", type(None), headers, data))
                except Rejected as error:
                    if error.status == HTTPStatus.NOT_FOUND:
                        raise JobError(
                            "the gateway's release does not support large tests: update the gateway"
                        ) from error
                    raise
            self._uploaded.add(name)

    def _poll(self) -> Steps:
        """Poll the oldest job; if it is still pending, move it to the end of the queue."""
        program = self._in_flight.popleft()
        call = Call(
            "GET",
            f"/v1/jobs/{program.job}?wait={WAIT_S}",
            Job,
            build_headers(self._calls.token),
            search="reachable",
        )
        try:
            job = yield from _send_with_retry(call)
        except Rejected as error:
            if error.status != HTTPStatus.NOT_FOUND:
                raise
            yield from self._handle_failure(program, Problem("the gateway does not know this job any more"))
            return
        result = job.result
        if result is not None and result.unfinished:
            yield from self._handle_failure(program, Problem(result.unfinished))
        elif result is not None:
            yield from self._handle_result(program, shortened(result))
        elif job.problem is not None:
            yield from self._handle_failure(program, job.problem)
        else:
            self._in_flight.append(program)

    def _handle_failure(self, program: _Program, problem: Problem) -> Steps:
        """Retry a program that the cluster did not finish; after the last attempt, use its partial result."""
        program.tries += 1
        if program.tries < ATTEMPTS_MAX:
            self._waiting.append(program)
        else:
            part = problem.result or Answer("")
            whole = msgspec.structs.replace(part, verdict="expired", message=problem.detail)
            yield from self._handle_result(program, shortened(whole))

    def _handle_result(self, program: _Program, answer: Answer) -> Steps:
        """Store a result, and yield the grade if it was the last one."""
        owner = program.owner
        owner.answers[program.number] = yield Work(
            lambda: _store_result(program.task, program.wanted, answer, self._kept)
        )
        yield from self._finish(owner)


def _send_with_retry(call: Call[T]) -> Generator[Step, Any, T]:
    """Yield a request, and retry it after server errors."""
    for number in range(BAD_RESPONSES_MAX):
        try:
            answer: T = yield call
            return answer
        except Refused:
            raise  # the client has exhausted its retries
        except (Unavailable, RemoteProtocolError):
            if number == BAD_RESPONSES_MAX - 1:
                raise
        yield Pause(min(number + 1.0, 15.0))
    raise AssertionError("the last attempt returns or raises")


def _cached(task: Task, kept: Kept, fresh: Mapping[int, RunSummary]) -> Answer | list[int]:
    """Return the result of a task if all of it is known, else the numbers of the tests that must be run.

    Args:
        fresh: results that were just computed, and may be of a kind that is not kept.
    """
    whole = kept.get(task.key)
    if not task.tests:
        return [] if whole is None else whole
    if whole is not None:
        return _fill_runs(task, whole, {})
    runs = dict(fresh)
    missing = []
    for number, key in enumerate(task.keys):
        run = runs.get(number)
        if run is None and (answer := kept.get(key)) is not None:
            run = runs[number] = answer.runs[0]
        if run is None:
            missing.append(number)
        elif task.stop and run.verdict not in PASSED:
            break
    return missing or _fill_runs(task, Answer("ok"), runs)


def _store_result(task: Task, wanted: Sequence[int], answer: Answer, kept: Kept) -> Answer:
    """Store the cacheable parts of a result, and return the result of the whole task."""
    fresh = dict(zip(wanted, answer.runs, strict=False))
    verdicts = {answer.verdict, *(test.verdict for test in answer.unit_tests)}
    if not answer.runs and not verdicts & NOBODYS:
        kept.put(task.key, answer)
    for number, run in fresh.items():
        if run.verdict not in NOBODYS:
            kept.put(task.keys[number], Answer(run.verdict, runs=(run,)))
    if not task.tests:
        return answer
    known = _cached(task, kept, fresh)
    if isinstance(known, Answer):
        return msgspec.structs.replace(known, compilation=answer.compilation)
    runs = {number: old.runs[0] for number, key in enumerate(task.keys) if (old := kept.get(key)) is not None}
    return _fill_runs(task, answer, runs | fresh)


def _fill_runs(task: Task, answer: Answer, runs: Mapping[int, RunSummary]) -> Answer:
    """Return a result with a run for each test; one that was not run says why."""
    why = RunSummary(
        "not_run" if answer.verdict in PASSED or (runs and answer.verdict not in NOBODYS) else answer.verdict
    )
    return msgspec.structs.replace(
        answer, runs=tuple(runs.get(number, why) for number in range(len(task.tests)))
    )


def grading_steps(
    calls: Calls,
    assignment: str | Path | Assignment,
    submissions: str | Path | Sequence[str | Path | Submission],
    kept: Kept | None,
) -> Steps:
    """Yield the steps that grade submissions; the first ones read what is given as files and folders."""
    given = (submissions,) if isinstance(submissions, str | Path) else tuple(submissions)
    found = [each for each in given if isinstance(each, Submission)]
    paths = [Path(each) for each in given if not isinstance(each, Submission)]
    if isinstance(assignment, Assignment):
        task = assignment
    else:
        folder = Path(assignment)
        task = yield Work(lambda: read_assignment(folder, paths))
    if paths:
        apart = [] if isinstance(assignment, Assignment) else [Path(assignment)]
        found += yield Work(lambda: submissions_in(paths, apart))
    yield from Grading(calls, task, found, kept or InMemory()).steps()
