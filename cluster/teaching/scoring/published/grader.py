"""Grades single submissions with a published version, by the same steps as `javacluster grade`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property, partial
from http import HTTPStatus
from typing import Any, NamedTuple, TypeVar

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schemas import RunRequest
from cluster.api.steps import Work
from cluster.teaching.scoring.contest.grader import ContestGrader
from cluster.teaching.scoring.contest.tasks import Tasks
from cluster.teaching.scoring.files.contents import is_valid_path
from cluster.teaching.scoring.files.trees import is_archive, is_other_archive
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.model.verdict import LOST
from cluster.teaching.scoring.parts.submission_grader import SubmissionGrader
from cluster.teaching.scoring.points.gate import withhold
from cluster.teaching.scoring.points.grades import ungraded
from cluster.teaching.scoring.points.responses import JobFailure, ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.timeouts import find_own_line, select_own_files
from cluster.teaching.scoring.points.violations import doubt_forbidden
from cluster.teaching.scoring.published.forbidden_uses import UseFinder
from cluster.teaching.scoring.published.version import Version
from cluster.teaching.scoring.published.visible_only import seal_rubric, skip_hidden
from cluster.teaching.scoring.tasks.job_queue import JobQueue, Steps
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.result_cache import InMemory, Kept
from cluster.teaching.scoring.tasks.rounds import Rounds
from cluster.teaching.scoring.tasks.task import NAME_MAX, Task, TaskKind
from cluster.teaching.scoring.tasks.task_results import store_result
from cluster.wire.jobs import TimedOutTest

T = TypeVar("T")


def is_submittable(name: str) -> bool:
    """Whether a submission may have a file of this name. A gateway unpacks no archives for students."""
    is_relative = {"", ".", ".."}.isdisjoint(name.split("/"))
    return is_relative and is_valid_path(name) and not is_archive(name) and not is_other_archive(name)


class GradingProgram(NamedTuple):
    """One program of a submission.

    Attributes:
        uploads: the contents that the request names by their hashes.
        disclose: returns what the student may learn of a timeout at once; see `disclose_timeout`.
    """

    request: RunRequest
    uploads: Mapping[str, bytes]
    disclose: Callable[[TimedOutTest], str | None]


@attrs.frozen
class Run:
    """A step: run programs at the same time, and send back each one's `ProgramOutcome` or `JobFailure`."""

    programs: Sequence[GradingProgram]


class DirectQueue(JobQueue):
    """Yields `Run` in place of requests to a gateway. An exercise's attempts and a reader's checks use it."""

    def __init__(
        self, kept: Kept, disclose: Callable[[Task, TimedOutTest], str | None] = lambda _task, _timeout: None
    ) -> None:
        super().__init__("", kept)
        self._disclose = disclose

    def drain(self, remaining: int = 0) -> Steps:
        """Run all waiting programs, and those that follow from their results."""
        while self._waiting and not remaining:
            programs = [self._waiting.popleft() for _each in range(len(self._waiting))]
            guessed = (yield Work(self._take_guesses)) if self._guesses else []
            tasks = ((each.task, each.task.build_request(each.wanted)) for each in (*programs, *guessed))
            step: Any = Run(
                [GradingProgram(each, task.uploads, partial(self._disclose, task)) for task, each in tasks]
            )
            results: Sequence[ProgramOutcome | JobFailure] = yield step
            for program, result in zip(guessed, results[len(programs) :], strict=True):
                if isinstance(result, ProgramOutcome) and not result.unfinished:
                    yield Work(partial(store_result, program.task, program.wanted, result, self.kept))
            for program, result in zip(programs, results, strict=False):
                if isinstance(result, ProgramOutcome):
                    yield from self._handle_end(program, result)
                elif result.result or result.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
                    program.record(result.result)
                    # Without a result, an attempt is graded anew, which gives each test a second try.
                    part = result.result if program.task.accepts_partial or program.has_timed_out else None
                    yield from self._handle_failure(program, replace(result, result=part))
                else:
                    yield from self._handle_rejection(program, result, is_final=True)


class Grader:
    """Holds the parts that all submissions share. Nothing of one submission reaches another."""

    def __init__(self, version: Version, cpu_max_s: float, *, runs_hidden: bool = True) -> None:
        """`cpu_max_s` is the highest limit of CPU time that the cluster allows."""
        assignment = version.rubric.assignment
        rubric = version.rubric
        environment = version.environment
        self._version = version
        self._cpu_max_s = cpu_max_s
        self._runs_hidden = runs_hidden
        self._rubric = rubric
        self._grader: ContestGrader | SubmissionGrader
        self._finder: UseFinder | None = None
        if problem := assignment.problem:
            tasks = Tasks(assignment, problem, environment, rubric.limits, cpu_max_s, ())
            self._grader = ContestGrader(rubric, tasks)
        else:
            requests = ModuleRequests(assignment, environment)
            self._grader = SubmissionGrader(requests.for_submissions(rubric), rubric, environment)
            if rubric.policy.is_protected and assignment.tests and assignment.settings.on_forbidden is UNSET:
                self._finder = UseFinder(requests, rubric)

    @cached_property
    def visible_only(self) -> Grader:
        """A grader that runs no hidden test; see `skip_hidden`."""
        version = attrs.evolve(self._version, rubric=seal_rubric(self._rubric))
        return Grader(version, self._cpu_max_s, runs_hidden=False)

    def grade(self, files: Mapping[str, bytes], *, is_correctable: bool = False) -> Steps:
        """Yield `Work` and `Run` steps, and then the `Grade`, which has passed the gate for doubts.

        If the submission `is_correctable`, and has forbidden uses that the teacher has not decided, no test
        runs. Only such a grade in doubt has `unverified`, with these uses.
        """
        tree = tuple(File.of(name, content).as_entry(name) for name, content in files.items())
        submission = Submission(Student(""), tree)
        rubric = self._rubric
        kept = InMemory()
        queue = DirectQueue(kept, partial(disclose_timeout, rubric, tuple(files)))

        def select(rounds: Rounds[T]) -> Rounds[T]:
            return rounds if self._runs_hidden else skip_hidden(rounds, rubric, kept)

        if is_correctable and self._finder:
            uses = yield from queue.run(select(self._finder.find(submission, kept)))
            if doubts := doubt_forbidden(rubric.assignment, uses):
                refused = withhold(attrs.evolve(ungraded(rubric, submission, ""), doubts=tuple(doubts)))
                yield attrs.evolve(refused, unverified=tuple(uses))
                return
        grade = yield from queue.run(select(self._grader.grade(submission)))
        # Without a program or a finished job there is nothing to decide, and no attempt may be used.
        has_no_result = grade.is_unreadable or not grade.inconclusive.isdisjoint(LOST)
        gated = attrs.evolve(grade, doubts=()) if has_no_result and grade.points is None else withhold(grade)
        yield attrs.evolve(gated, unsealed=grade.unsealed, guarded_uses=grade.guarded_uses)


def disclose_timeout(rubric: Rubric, paths: Iterable[str], task: Task, timeout: TimedOutTest) -> str | None:
    """Return the location of a timeout that a student learns at once, or empty; None if nothing is said.

    The line is given only if the result could have it too: for a visible test, in a job without hidden unit
    tests. A timeout without a line may be that of a hidden test, so `Disclosure` decides who learns of it.

    Args:
        paths: those of the submission's files.
    """
    # The result lacks the timeouts of a faulty version, and those of tests that follow a failure with `stop`.
    stops = rubric.assignment.settings.stop or task.request.stop
    if task.kind is TaskKind.OTHER and (stops or not task.tests):
        return None
    if not _is_public(rubric, task, timeout):
        return ""
    return find_own_line(timeout.stack, select_own_files(rubric.assignment, paths))


def _is_public(rubric: Rubric, task: Task, timeout: TimedOutTest) -> bool:
    if rubric.has_hidden_units:
        return task.kind is TaskKind.VISIBLE_UNIT_TESTS
    if not task.tests:
        return True
    namesakes = [item for item in rubric.items if not item.unit and item.name[:NAME_MAX] == timeout.name]
    return bool(namesakes) and not any(item.hidden for item in namesakes)
