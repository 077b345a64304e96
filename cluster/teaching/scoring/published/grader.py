"""Grades single submissions with a published version, by the same steps as `javacluster grade`."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from functools import cached_property, partial
from http import HTTPStatus
from typing import Any, NamedTuple

import attrs
from msgspec.structs import replace

from cluster.api.doubts import Doubt
from cluster.api.schemas import RunRequest
from cluster.api.steps import Work
from cluster.teaching.scoring.contest.grader import ContestGrader
from cluster.teaching.scoring.contest.tasks import Tasks
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.model.verdict import LOST
from cluster.teaching.scoring.parts.submission_grader import SubmissionGrader
from cluster.teaching.scoring.plain_run.questions import doubt_difference
from cluster.teaching.scoring.points.gate import withhold
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.responses import JobFailure, ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.timeouts import find_own_line, select_own_files
from cluster.teaching.scoring.published.deferral import Deferral, find_deferral
from cluster.teaching.scoring.published.version import Version
from cluster.teaching.scoring.published.visible_only import VisibleResults, seal_rubric, skip_hidden
from cluster.teaching.scoring.tasks.job_queue import JobQueue, Step, Steps
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.result_cache import InMemory, Kept
from cluster.teaching.scoring.tasks.rounds import Unfinished
from cluster.teaching.scoring.tasks.task import NAME_MAX, Task, TaskKind
from cluster.teaching.scoring.tasks.task_results import store_result
from cluster.wire.jobs import TimedOutTest


class GradingProgram(NamedTuple):
    """One program of a submission.

    Attributes:
        uploads: the contents that the request names by their hashes.
        disclose: returns what the student may learn of a timeout at once; see `disclose_timeout`.
        prefers_run: as in `Environment`. No field of a request says this.
    """

    request: RunRequest
    uploads: Mapping[str, bytes]
    disclose: Callable[[TimedOutTest], str | None]
    prefers_run: bool = False


@attrs.frozen
class Run:
    """A step: run programs at the same time, and send back each one's `ProgramOutcome` or `JobFailure`."""

    programs: Sequence[GradingProgram]


@attrs.frozen
class Compared:
    """The last step of a plain run: the doubts for the teacher. Without `is_complete`, a job was lost."""

    doubts: tuple[Doubt, ...] = ()
    is_complete: bool = True


GradingSteps = Generator[Step | Deferral | Compared, Any, None]


class DirectQueue(JobQueue):
    """Yields `Run` in place of requests to a gateway. An exercise's attempts and a reader's checks use it."""

    def __init__(
        self,
        kept: Kept,
        disclose: Callable[[Task, TimedOutTest], str | None] = lambda _task, _timeout: None,
        *,
        prefers_run: bool = False,
    ) -> None:
        super().__init__("", kept)
        self._disclose = disclose
        self._prefers_run = prefers_run

    def drain(self, remaining: int = 0) -> Steps:
        """Run all waiting programs, and those that follow from their results."""
        while self._waiting and not remaining:
            programs = [self._waiting.popleft() for _each in range(len(self._waiting))]
            guessed = (yield Work(self._take_guesses)) if self._guesses else []
            tasks = ((each.task, each.task.build_request(each.wanted)) for each in (*programs, *guessed))
            step: Any = Run(
                [
                    GradingProgram(each, task.uploads, partial(self._disclose, task), self._prefers_run)
                    for task, each in tasks
                ]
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
        self._prefers_run = environment.prefers_run
        self._rubric = rubric
        self._grader: ContestGrader | SubmissionGrader
        if problem := assignment.problem:
            environment = attrs.evolve(environment, checks_loops=True)  # this gateway runs the tasks
            tasks = Tasks(assignment, problem, environment, rubric.limits, cpu_max_s, ())
            self._grader = ContestGrader(rubric, tasks)
        else:
            requests = ModuleRequests(assignment, environment)
            self._grader = SubmissionGrader(requests.for_submissions(rubric), rubric, environment)

    @cached_property
    def visible_only(self) -> Grader:
        """A grader that runs no hidden test; see `skip_hidden`."""
        version = attrs.evolve(self._version, rubric=seal_rubric(self._rubric))
        return Grader(version, self._cpu_max_s, runs_hidden=False)

    def grade(self, files: Mapping[str, bytes], author: str = "", *, may_defer: bool = False) -> GradingSteps:
        """Yield `Work` and `Run` steps, and then the `Grade`, which has passed the gate for doubts.

        Args:
            author: the student's id, for the answers that the teacher has given for single students.
            may_defer: the visible tests run first. If a restriction stops one, a `Deferral` is the last step.
        """
        submission = _create_submission(files, author)
        kept = InMemory()
        if may_defer and isinstance(self._grader, SubmissionGrader):
            visible = yield from self.visible_only._run_tests(submission, kept)
            if deferral := find_deferral(visible, self._rubric.assignment):
                yield deferral
                return
        grade = yield from self._run_tests(submission, kept)
        # Without a program or a finished job there is nothing to decide, and no attempt may be used.
        gated = attrs.evolve(grade, doubts=()) if _has_no_result(grade) else withhold(grade)
        yield attrs.evolve(gated, unsealed=grade.unsealed)

    def _run_tests(self, submission: Submission, kept: InMemory) -> Generator[Any, Any, Grade]:
        rounds = self._grader.grade(submission)
        if not self._runs_hidden:
            kept = VisibleResults(kept)
            rounds = skip_hidden(rounds, self._rubric, kept)
        paths = tuple(file.name for file in submission.files)
        disclose = partial(disclose_timeout, self._rubric, paths)
        return (yield from DirectQueue(kept, disclose, prefers_run=self._prefers_run).run(rounds))

    def needs_plain_run(self, grade: Grade) -> bool:
        """Whether a restriction may have changed the points of a grade."""
        return isinstance(self._grader, SubmissionGrader) and self._grader.may_differ(grade)

    def compare(self, files: Mapping[str, bytes], author: str) -> GradingSteps:
        """Yield the steps of the plain run, and then `Compared`. Nothing of it may reach the student.

        The restricted run is repeated first, because an attempt does not store what its run has met.
        """
        grader = self._grader
        assert isinstance(grader, SubmissionGrader)  # noqa: S101 (see `needs_plain_run`)
        queue = DirectQueue(InMemory(), prefers_run=self._prefers_run)
        try:
            grade = yield from queue.run(grader.grade(_create_submission(files, author)))
            differences = yield from queue.run(grader.compare(grade))
        except Unfinished:
            yield Compared(is_complete=False)
            return
        gated = withhold(attrs.evolve(grade, doubts=tuple(map(doubt_difference, differences))))
        yield Compared(gated.doubts, is_complete=grade.inconclusive.isdisjoint(LOST))


def _create_submission(files: Mapping[str, bytes], author: str) -> Submission:
    tree = tuple(File.of(name, content).as_entry(name) for name, content in files.items())
    return Submission(Student(author), tree)


def _has_no_result(grade: Grade) -> bool:
    return grade.points is None and (grade.is_unreadable or not grade.inconclusive.isdisjoint(LOST))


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
