"""Grades submissions on a cluster: verifies the assignment, then runs and scores each submission.

This module sends nothing itself: it yields steps, which the blocking client and the Twisted client perform.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator, Sequence
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, TypeVar

import attrs

from cluster.api.schemas import Runtimes
from cluster.api.steps import Send, StepLoop, Work
from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.data_needs import assign_data, hide_data
from cluster.teaching.assignments.steps.environment import prepare_environment
from cluster.teaching.assignments.steps.idle_program import check_idle_program
from cluster.teaching.assignments.steps.junit_options import probe_junit
from cluster.teaching.assignments.steps.solution_outputs import complete_cases
from cluster.teaching.assignments.steps.trust import protect
from cluster.teaching.assignments.steps.verification import Verifier
from cluster.teaching.assignments.zipped import unpack_assignment
from cluster.teaching.class_grading.students.submissions import submissions_in
from cluster.teaching.class_grading.unproven_tests import UnprovenTests
from cluster.teaching.scoring.model.assignment import Assignment, Environment
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.parts.submission_grader import SubmissionGrader, verify_parts
from cluster.teaching.scoring.points.gate import withhold
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.size import check_assignment_size
from cluster.teaching.scoring.tasks.job_queue import JobQueue, Step, Steps
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.result_cache import InMemory, Kept
from cluster.teaching.scoring.tasks.rounds import Rounds, Unfinished, require_runs
from cluster.teaching.scoring.visible_run import verify_independence, verify_visible_part

T = TypeVar("T")

GUESSED_MAX = 4
"""Submissions that start beside the baseline. If it changes the policy, they run again."""


def grading_steps(
    assignment: str | Path | Assignment,
    submissions: str | Path | Sequence[str | Path | Submission],
    kept: Kept | None,
) -> Steps:
    """Yield the steps that grade submissions, and each grade as soon as it is known.

    Raises:
        ConfigError: the assignment is broken or ambiguous.
        Unavailable: no gateway responds for a long time; finished results are cached.
        JobError: the gateway refuses all requests.
    """
    with ExitStack() as stack:
        model, found = yield from _read_arguments(assignment, submissions, stack)
        runtimes = yield Send("GET", "/v1/runtimes", Runtimes, is_first=True)
        yield from grade_with(JobQueue(model.title, kept or InMemory()), runtimes, model, found)


def grade_with(queue: JobQueue, runtimes: Runtimes, model: Assignment, found: Sequence[Submission]) -> Steps:
    """Act as `grading_steps` with a queue. Each grade waits for the class's evidence, and passes the gate."""
    unproven = UnprovenTests()
    with closing(_grade(queue, runtimes, model, found)) as steps:
        for step in (loop := StepLoop(steps)):
            if isinstance(step, Grade):
                yield from (withhold(grade) for grade in unproven.admit(step))
            else:
                with loop.catch_error():
                    loop.result = yield step
    yield from (withhold(grade) for grade in unproven.finish())


def _grade(queue: JobQueue, runtimes: Runtimes, model: Assignment, found: Sequence[Submission]) -> Steps:
    model, environment = yield Work(lambda: _prepare(model, runtimes))
    if model.problem:
        from cluster.teaching.scoring.contest.judging import judging_steps  # only packages need it

        try:
            yield from judging_steps(queue, model, model.problem, environment, runtimes, found)
        except ConfigError:
            yield Work(queue.kept.finish)
            raise
    else:
        environment = yield from probe_junit(environment, queue)
        yield from _verify_and_grade(queue, model, environment, runtimes, found)
    yield Work(queue.kept.finish)


def _prepare(assignment: Assignment, runtimes: Runtimes) -> tuple[Assignment, Environment]:
    """Add the libraries. An exercise's size is checked before Maven runs, and again with Maven's jars."""
    if not assignment.is_exercise:
        return prepare_environment(assignment, runtimes)
    check_assignment_size(assignment, runtimes.request.request_bytes)
    assignment, environment = prepare_environment(assignment, runtimes)
    check_assignment_size(assignment, runtimes.request.request_bytes)
    return assignment, environment


def _read_arguments(
    assignment: str | Path | Assignment,
    submissions: str | Path | Sequence[str | Path | Submission],
    stack: ExitStack,
) -> Generator[Step, Any, tuple[Assignment, list[Submission]]]:
    """Read the arguments that are paths. Each excludes the other, since one folder may contain the other."""
    arguments = [submissions] if isinstance(submissions, str | Path) else list(submissions)
    found = [argument for argument in arguments if isinstance(argument, Submission)]
    paths = [Path(argument) for argument in arguments if not isinstance(argument, Submission)]
    excluded, source = [], None
    if isinstance(assignment, Assignment):
        model = assignment
    else:
        folder = Path(assignment)
        excluded.append(folder)
        source = yield Work(lambda: stack.enter_context(unpack_assignment(folder)))
        model = yield Work(lambda: read_assignment(source, paths))
    if paths:
        found += yield Work(lambda: submissions_in(paths, excluded, source))
    return model, found


def _verify_and_grade(
    queue: JobQueue,
    assignment: Assignment,
    environment: Environment,
    runtimes: Runtimes,
    submissions: Sequence[Submission],
) -> Steps:
    def check(rounds: Rounds[T]) -> Generator[Step, Any, T]:
        return queue.run(require_runs(rounds, "a check of the assignment"))

    # The proof that the visible tests need no job takes one. A single submission, as in continuous
    # integration, can as well have that job, which gives junit.xml the tests' times and output.
    is_single = [each.is_reference for each in submissions] == [False]

    def guess(policy: Policy) -> Iterator[Rounds[Any]]:
        """Yield the later computations for the rubric that the sources suggest."""
        likely = Rubric(assignment, build_items(assignment, None, is_solution=False), policy=policy)
        yield check_idle_program(likely, environment)
        if likely.has_hidden_units and not (is_single or assignment.modules):
            yield verify_visible_part(likely, requests, submissions)
            likely = attrs.evolve(likely, may_omit_visible_job=True)
        grader = SubmissionGrader(requests.for_submissions(likely), likely, environment)
        yield from (grader.grade(each) for each in submissions[:GUESSED_MAX] if not each.is_reference)

    try:
        assignment = yield from check(complete_cases(assignment, environment))
        assignment = yield Work(lambda: protect(assignment))
        assignment, trace = yield from check(assign_data(assignment, environment))
        requests = yield Work(lambda: ModuleRequests(assignment, environment))
        rubric = yield from Verifier(queue, assignment, environment, requests).verify(submissions, guess)
        rubric = yield from check(hide_data(rubric, environment, trace))
        if rubric.assignment.data != assignment.data:
            requests = yield Work(lambda: ModuleRequests(rubric.assignment, environment))
        rubric = yield from check(check_idle_program(rubric, environment))
        rubric = yield from check(verify_parts(rubric, environment))
        rubric = yield from check(verify_independence(rubric, requests))
        if not is_single:
            rubric = yield from queue.run(verify_visible_part(rubric, requests, submissions))
    except (ConfigError, Unfinished):
        yield Work(queue.kept.finish)  # otherwise the next run would find the same jobs
        raise
    requests = yield Work(lambda: requests.for_submissions(rubric))
    rubric = attrs.evolve(rubric, environment=environment, limits=requests.list_limits(runtimes.limits))
    grader = yield Work(lambda: SubmissionGrader(requests, rubric, environment))
    for submission in submissions:
        yield from queue.add(grader.grade_and_compare(submission))
    yield from queue.drain()
