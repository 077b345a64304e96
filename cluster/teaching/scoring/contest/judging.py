"""The steps of `grade` for a problem package: settles the limits, and judges all submissions."""

from __future__ import annotations

import math
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

import attrs

from cluster.api.capacity import STACKS, find_shortfalls
from cluster.api.requests import list_given
from cluster.api.schemas import Runtimes
from cluster.api.steps import Work
from cluster.api.uploads import PART_BYTES
from cluster.errors import ConfigError, JobError
from cluster.limits import LIMIT_RANGES, MIB
from cluster.teaching.scoring.contest.grader import ContestGrader, Outcome
from cluster.teaching.scoring.contest.native import NativeValidator
from cluster.teaching.scoring.contest.scoring import judge
from cluster.teaching.scoring.contest.tasks import Tasks
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment, Environment
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.model.problem import Code, ContestProblem, JurySolution, Limits
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.rubric import Rubric, build_items, check_patterns
from cluster.teaching.scoring.tasks.job_queue import JobQueue, Steps
from cluster.teaching.scoring.tasks.rounds import Rounds, gather, require_runs

STACK_BYTES = 64 * MIB
OUTPUT_BYTES = 8 * MIB
MEMORY_BYTES = 2048 * MIB
"""The usual values of contest systems. Unless the package states them, the cluster's maximum caps them."""

OUTPUT_BYTES_MAX = next(most for name, _least, most in LIMIT_RANGES if name == "output_bytes")
"""No setting allows more. A larger stated limit is lowered to it if every answer fits twice."""

CALIBRATION_CPU_S = 60.0
"""The limit of accepted solutions while the time limit is derived from them."""


def submission_of(solution: JurySolution) -> Submission:
    files = tuple(file.as_entry(name) for name, file in solution.files.items())
    return Submission(Student(solution.name), files, is_reference=True)


def judging_steps(
    queue: JobQueue,
    assignment: Assignment,
    problem: ContestProblem,
    environment: Environment,
    runtimes: Runtimes,
    submissions: Sequence[Submission],
) -> Steps:
    """Yield the steps that judge submissions, and each grade as soon as it is known.

    Raises:
        ConfigError: the cluster allows less than the package needs, or a validator cannot be built.
    """
    limits = choose_limits(problem, assignment.settings, runtimes)
    cpu_max_s = runtimes.limits_max.cpu_s
    with tempfile.TemporaryDirectory(prefix="javacluster-", ignore_cleanup_errors=True) as folder:
        native = problem.native_validators
        validators = yield Work(
            lambda: [NativeValidator(each, problem.limits, Path(folder)) for each in native]
        )
        tasks = yield Work(lambda: Tasks(assignment, problem, environment, limits, cpu_max_s, validators))
        if shortfalls := find_shortfalls(runtimes, {}, upload_bytes=tasks.parts.size):
            raise ConfigError(*shortfalls)
        rubric = _build_rubric(assignment, problem, environment, limits)
        try:
            calibrated: Mapping[str, Outcome] = {}
            if not limits.get("cpu_s"):
                rubric, calibrated = yield from queue.run(_calibrate(rubric, problem, tasks, runtimes))
            # `grade --check` compares all of the jury's solutions itself.
            if not any(each.is_reference and each.files for each in submissions) and not calibrated:
                check = _check_solution(rubric, problem, tasks)
                rubric = yield from queue.run(require_runs(check, "the solution"))
            grader = ContestGrader(rubric, tasks)
            for submission in submissions:
                if submission.is_reference and submission.student.name in calibrated:
                    yield grader.score(submission, calibrated[submission.student.name])
                else:
                    yield from queue.add(grader.grade(submission))
            yield from queue.drain()
        except (ConfigError, JobError):
            yield from queue.delete_uploads()
            raise
        yield from queue.delete_uploads()


def _build_rubric(
    assignment: Assignment, problem: ContestProblem, environment: Environment, limits: Mapping[str, float]
) -> Rubric:
    items = tuple(
        attrs.evolve(item, hidden=item.hidden or test.secret)
        for item, test in zip(build_items(assignment, None, is_solution=False), problem.tests, strict=True)
    )
    warnings = (*assignment.warnings, *check_patterns(assignment.settings, items))
    return Rubric(assignment, items, warnings=warnings, environment=environment, limits=limits)


def _check_solution(rubric: Rubric, problem: ContestProblem, tasks: Tasks) -> Rounds[Rubric]:
    """Add a doubt if the first of the jury's accepted solutions is rejected: right submissions may be too."""
    for solution in [each for each in problem.solutions if each.sets_time_limit][:1]:
        grade = yield from ContestGrader(rubric, tasks).grade(submission_of(solution))
        if grade.judgement and grade.judgement.code is not Code.AC:
            answers = (
                Answer("Correct the tests or the solution, or raise `limits`"),
                confirm(f"{solution.name} is rejected", "The solution is wrong, and the tests are right"),
            )
            cause = f"the jury's solution {solution.name} should be accepted, but gets {grade.judgement.code}"
            return rubric.with_warnings(Doubt(cause, answers, code=codes.SOLUTION_FAILS))
    return rubric


def _calibrate(
    rubric: Rubric, problem: ContestProblem, tasks: Tasks, runtimes: Runtimes
) -> Rounds[tuple[Rubric, dict[str, Outcome]]]:
    """Derive the time limit from the accepted solutions. Return the rubric with it, and their results."""
    grader = ContestGrader(rubric, tasks)
    calibration_s = min(CALIBRATION_CPU_S, runtimes.limits_max.cpu_s)

    def run(solution: JurySolution) -> Rounds[Outcome | None]:
        try:
            return (yield from grader.run(submission_of(solution), calibration_s, is_timed=True))
        except JobError:  # reported when the solution is graded
            return None

    solutions = [each for each in problem.solutions if each.sets_time_limit]
    outcomes = yield from gather([run(each) for each in solutions])
    accepted = {}
    times = []
    for solution, outcome in zip(solutions, outcomes, strict=True):
        if outcome is None:
            continue
        judgement = judge(problem, outcome.runs)
        if judgement.code is Code.JE:
            raise ConfigError(f"the time limit cannot be derived from {solution.name}: {judgement.error}")
        if judgement.code is Code.AC:
            times.append(judgement.slowest_s)
            accepted[solution.name] = outcome
    remedy = "to choose it, set `limits: {cpu_s: SECONDS}` in assignment.yml"
    if times:
        limit_s = derive_time_limit(problem.limits, max(times))
        origin = f"{problem.limits.time_multiplier:g} times the slowest accepted Java solution, rounded up"
    else:
        limit_s = runtimes.limits.cpu_s
        origin = "the cluster's default"
    if shortfalls := find_shortfalls(runtimes, {"cpu_s": limit_s}):
        raise ConfigError(*shortfalls, f"the time limit is {origin}: {remedy}")
    warning = f"The package states no time limit, so it is {limit_s:g} s ({origin}): {remedy}"
    return attrs.evolve(rubric, limits={**rubric.limits, "cpu_s": limit_s}).with_warnings(warning), accepted


def choose_limits(problem: ContestProblem, settings: Settings, runtimes: Runtimes) -> dict[str, float]:
    """Return the `limits` of requests, which the cluster must allow; `cpu_s` only if somebody states it."""
    maximum = runtimes.limits_max
    stated = problem.limits
    limits: dict[str, float] = {
        **dict.fromkeys(STACKS, STACK_BYTES),
        "memory_bytes": stated.memory_bytes or min(MEMORY_BYTES, maximum.memory_bytes),
        "output_bytes": stated.output_bytes or min(OUTPUT_BYTES, maximum.output_bytes),
    }
    if stated.cpu_s:
        limits["cpu_s"] = stated.cpu_s
    if stated.compile_s and stated.compile_s > runtimes.limits.compile_s:
        limits["compile_s"] = stated.compile_s
    largest_input = max(test.input.size for test in problem.tests)
    largest_answer = max((test.answer for test in problem.tests), key=lambda file: file.size)
    if not problem.validators and not stated.output_bytes:
        limits["output_bytes"] = max(limits["output_bytes"], min(largest_answer.size, OUTPUT_BYTES))
    if 2 * largest_answer.size <= OUTPUT_BYTES_MAX:
        limits["output_bytes"] = min(limits["output_bytes"], OUTPUT_BYTES_MAX)
    file_bytes: float = largest_input if problem.input_file else 0
    if problem.output_file:
        file_bytes += limits["output_bytes"]
    if file_bytes > runtimes.limits.tmp_bytes:
        limits["tmp_bytes"] = file_bytes + MIB
    limits |= list_given(settings.limits)
    if shortfalls := find_shortfalls(runtimes, limits):
        raise ConfigError(*shortfalls, "to judge with lower limits, set `limits` in assignment.yml")
    if shortfalls := find_shortfalls(runtimes, {}, input_bytes=largest_input):
        path = next(test.input.path for test in problem.tests if test.input.size == largest_input)
        raise ConfigError(*(f"{path}: {line}" for line in shortfalls))
    if largest_answer.size > PART_BYTES and not problem.native_validators:
        raise ConfigError(f"{largest_answer.path}: answers above {PART_BYTES // MIB} MiB are not supported")
    return limits


def derive_time_limit(limits: Limits, slowest_s: float) -> float:
    """Return the time limit that follows from the slowest accepted solution."""
    steps = math.ceil(slowest_s * limits.time_multiplier / limits.time_resolution_s)
    return max(steps, 1) * limits.time_resolution_s
