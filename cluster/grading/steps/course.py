"""Grades submissions on a cluster: verifies the assignment, then runs and scores each submission.

This module sends nothing itself: it yields steps, which the blocking client and the Twisted client perform.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import attrs

from cluster.api.schemas import Runtimes
from cluster.api.steps import Send, Work
from cluster.assessment.contest.judging import judging_steps
from cluster.assessment.files.contents import contents_of
from cluster.assessment.model.assignment import Assignment, Environment, Role
from cluster.assessment.model.submission import Contents, Student, Submission
from cluster.assessment.parts.registry import verify_parts
from cluster.assessment.parts.submission_grader import SubmissionGrader
from cluster.assessment.parts.visible_run import verify_visible_part
from cluster.assessment.scoring import baseline
from cluster.assessment.scoring.data_size import describe_data_size
from cluster.assessment.scoring.evidence import Evidence
from cluster.assessment.scoring.grades import INCONCLUSIVE, Grade
from cluster.assessment.scoring.helper_classes import describe_helpers
from cluster.assessment.scoring.protection import (
    UNSUPPORTED,
    Policy,
    create_policy,
    create_stubs,
    extend_policy,
    narrow_policy,
    select_tests,
)
from cluster.assessment.scoring.replaceable_files import describe_replaceable_files
from cluster.assessment.scoring.responses import RunResult
from cluster.assessment.scoring.rubric import Rubric
from cluster.assessment.scoring.source_roles import Survey, find_test_words, resolve_roles, survey_submissions
from cluster.assessment.tasks.exposure import describe_exposure
from cluster.assessment.tasks.job_queue import JobQueue, Step, Steps
from cluster.assessment.tasks.modules import ModuleRequests
from cluster.assessment.tasks.result_cache import InMemory, Kept
from cluster.assessment.tasks.rounds import Rounds, gather
from cluster.errors import ConfigError, JobError
from cluster.grading.assignment import read_assignment
from cluster.grading.steps.environment import prepare_environment
from cluster.grading.steps.junit_options import probe_options
from cluster.grading.steps.read_only_data import check_read_only_data
from cluster.grading.steps.solution_outputs import complete_cases
from cluster.grading.steps.solution_runs import SolutionUnfinished
from cluster.grading.steps.strict_settings import Proposal, propose_settings
from cluster.grading.steps.trusted_jars import review_trusted_jars
from cluster.grading.steps.trusted_sources import describe_reflecting_sources
from cluster.grading.students.submissions import submissions_in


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
    given = (submissions,) if isinstance(submissions, str | Path) else tuple(submissions)
    found = [each for each in given if isinstance(each, Submission)]
    paths = [Path(each) for each in given if not isinstance(each, Submission)]
    if isinstance(assignment, Assignment):
        model = assignment
    else:
        folder = Path(assignment)
        model = yield Work(lambda: read_assignment(folder, paths))
    if paths:
        apart = [] if isinstance(assignment, Assignment) else [Path(assignment)]
        found += yield Work(lambda: submissions_in(paths, apart))
    cache = kept or InMemory()
    queue = JobQueue(model.title, cache)
    runtimes = yield Send("GET", "/v1/runtimes", Runtimes, is_first=True)
    model, environment = yield Work(lambda: prepare_environment(model, runtimes))
    if problem := model.problem:
        try:
            yield from judging_steps(queue, model, problem, environment, runtimes, found)
        except ConfigError:
            yield Work(cache.finish)
            raise
        yield Work(cache.finish)
        return
    model, environment = yield from probe_options(model, environment, cache)
    if any(source.inferred for source in model.sources):
        model = yield Work(lambda: resolve_roles(model, _survey(model, found)))
    proposal = yield Work(lambda: propose_settings(model))
    model = proposal.assignment
    try:
        model = yield from queue.run(complete_cases(model, environment))
        requests = yield Work(lambda: ModuleRequests(model, environment))
        rubric = yield from _verify(queue, model, environment, requests, found, proposal)
        rubric = yield Work(lambda: _review(rubric))
        rubric = yield from queue.run(verify_parts(rubric, environment))
        rubric = yield from queue.run(verify_visible_part(rubric, requests))
    except (ConfigError, SolutionUnfinished):
        yield Work(cache.finish)  # otherwise the next run would find the same jobs
        raise
    requests = yield Work(lambda: requests.for_submissions(rubric))
    rubric = attrs.evolve(rubric, environment=environment, limits=requests.list_limits(runtimes.limits))
    grader = yield Work(lambda: SubmissionGrader(requests, rubric, environment))
    yield from _grade_class(queue, grader, rubric.assignment, environment, found)
    yield Work(cache.finish)


def _grade_class(
    queue: JobQueue,
    grader: SubmissionGrader,
    assignment: Assignment,
    environment: Environment,
    submissions: Sequence[Submission],
) -> Steps:
    """Yield each grade as soon as there is evidence that its failed tests can pass."""
    evidence = Evidence(environment.unresolved)
    if environment.unresolved and assignment.solution:
        solution = Submission(Student("the solution"), assignment.solution, is_reference=True)
        evidence.record((yield from queue.run(grader.grade(solution))))

    def grade(submission: Submission) -> Rounds[Grade | None]:
        return evidence.admit((yield from grader.grade(submission)))

    for submission in submissions:
        yield from queue.add(grade(submission))
    yield from queue.drain()
    yield from evidence.release()


def _review(rubric: Rubric) -> Rubric:
    """Add the warnings about what a submission can reach. `publish` adds them for its own version."""
    rubric = review_trusted_jars(rubric)
    warnings = (*describe_reflecting_sources(rubric), *describe_replaceable_files(rubric.assignment))
    rubric = attrs.evolve(rubric, warnings=(*rubric.warnings, *warnings))
    if rubric.assignment.shown is None:
        return attrs.evolve(rubric, warnings=(*rubric.warnings, *describe_exposure(rubric)))
    return rubric


def _survey(assignment: Assignment, submissions: Sequence[Submission]) -> Survey:
    words = find_test_words(assignment)
    modules = dict.fromkeys(assignment.modules, ())

    def read() -> Iterator[Mapping[str, str]]:
        for submission in submissions:
            with suppress(JobError):  # reported when the submission is graded
                if not submission.is_reference:
                    contents = contents_of(submission.files, words, modules=modules)
                    yield from filter(None, [contents.sources])

    return survey_submissions(assignment, read())


def _verify(
    queue: JobQueue,
    assignment: Assignment,
    environment: Environment,
    requests: ModuleRequests,
    submissions: Sequence[Submission],
    proposal: Proposal,
) -> Generator[Step, Any, Rubric]:
    """Run the teacher's own code, and return the rubric if the assignment is sound."""
    if not assignment.tests and not assignment.cases:  # students write only tests
        return baseline.build_rubric(assignment, baseline.Baseline([], []), Policy())
    programs: dict[str, Contents] = {}
    if assignment.solution:
        programs["solution"] = yield Work(
            lambda: contents_of(assignment.solution, modules=requests.module_words)
        )
    elif assignment.tests and (starter := baseline.starter_of(assignment)):
        programs["starter code"] = starter
    if assignment.tests or assignment.select(Role.PROVIDED, Role.FALLBACK):
        programs["empty submission"] = baseline.EMPTY
    policy, results = yield from _learn_policy(queue, assignment, requests, programs)
    for name in list(programs):
        for result in results[name]:
            if result.message == UNSUPPORTED:
                raise ConfigError(UNSUPPORTED)
            if result.verdict == "refused":
                raise ConfigError(
                    f"the gateway refuses the assignment: {result.message}",
                    *describe_data_size(assignment, result.message),
                )
        problem = next(
            (each for each in results[name] if each.verdict in INCONCLUSIVE and not each.runs), None
        )
        if problem is None:
            continue
        message = f"the {name} has no result: {problem.message}"
        # Without any student class, each test has a compile error, which can make javac time out.
        if name != "empty submission" or len(programs) == 1 or baseline.find_suspects(assignment):
            raise SolutionUnfinished(message, problem)
        assignment = attrs.evolve(assignment, warnings=(*assignment.warnings, message))
        del results[name], programs[name]
    solution = programs["solution"].sources.values() if assignment.solution else ()
    runs = baseline.Baseline(
        next((results[name] for name in programs), []), results.get("empty submission", []), solution
    )
    if policy.is_strict:
        yield Work(lambda: proposal.add_solution_needs(policy, runs.reference[0]))
        proposal.require()
    baseline.check_environment(assignment, environment, runs)
    if missing := baseline.find_missing_packages(assignment, runs):
        survey = Survey() if assignment.solution else (yield Work(lambda: _survey(assignment, submissions)))
        doubts = baseline.check_libraries(assignment, missing, survey, environment, solution)
        assignment = attrs.evolve(assignment, warnings=(*assignment.warnings, *doubts))
    rubric: Rubric = yield Work(lambda: baseline.build_rubric(assignment, runs, policy))
    if assignment.tests:

        def run_solution(other: Policy) -> Generator[Step, Any, RunResult]:
            rerun = yield from _run(queue, requests.configure(other), {"solution": programs["solution"]})
            return rerun["solution"][0]

        causes = yield from check_read_only_data(
            assignment, policy, solution, runs.reference[0], run_solution
        )
        helpers = yield Work(lambda: [*describe_helpers(assignment, solution)])
        rubric = attrs.evolve(rubric, warnings=(*rubric.warnings, *causes, *helpers))
    if starter := baseline.starter_of(assignment):
        if "starter code" not in results:
            with suppress(ConfigError):  # too large to run: grading does not depend on it
                results |= yield from _run(queue, requests.configure(policy), {"starter code": starter})
        if "starter code" in results:
            warnings = baseline.check_starter(rubric, results["starter code"])
            rubric = attrs.evolve(rubric, warnings=(*rubric.warnings, *warnings))
    return rubric


def _learn_policy(
    queue: JobQueue, assignment: Assignment, requests: ModuleRequests, programs: Mapping[str, Contents]
) -> Generator[Step, Any, tuple[Policy, dict[str, list[RunResult]]]]:
    """Run the teacher's programs until their results add nothing to the policy; return it and the results."""
    solution = programs["solution"].sources.values() if assignment.solution else ()
    policy: Policy = yield Work(lambda: create_policy(assignment, solution))
    results = yield from _run(queue, requests.configure(policy), programs)
    if not assignment.tests:
        return policy, results
    policy = narrow_policy(policy, assignment, results[next(iter(programs))][0])
    while True:
        learned = extend_policy(policy, assignment, results[next(iter(programs))][0])
        if not assignment.solution:
            empty = results["empty submission"][0]
            learned = yield from _find_namesakes(queue, assignment, requests, learned, empty)
        if learned == policy or (learned.namesakes == policy.namesakes and not policy.is_protected):
            return learned, results
        policy = learned
        results = yield from _run(queue, requests.configure(policy), programs)


def _find_namesakes(
    queue: JobQueue, assignment: Assignment, requests: ModuleRequests, policy: Policy, empty: RunResult
) -> Generator[Step, Any, Policy]:
    """Add the students' classes that the JDK has too: a test passes without them, and not with a stub."""
    passed = select_tests(empty, "passed")
    if not passed or empty.unverified is None:
        return policy
    stubs = {
        name: create_stubs(assignment, [name], ()) for name in sorted(policy.simple_names - policy.namesakes)
    }
    programs = {name: Contents(sources, {}, ()) for name, sources in stubs.items() if sources}
    results = yield from _run(queue, requests.configure(policy), programs)
    found = {
        name
        for name, (result, *_cases) in results.items()
        if result.verdict not in INCONCLUSIVE and not passed <= select_tests(result, "passed")
    }
    return attrs.evolve(policy, namesakes=policy.namesakes | found)


def _run(
    queue: JobQueue, requests: ModuleRequests, programs: Mapping[str, Contents]
) -> Generator[Step, Any, dict[str, list[RunResult]]]:
    def run_program(name: str) -> Rounds[list[RunResult]]:
        try:
            tasks, _notes = requests.tasks(programs[name])
        except JobError as error:
            raise ConfigError(f"the {name} cannot be run: {error}") from error
        return (yield from requests.run(tasks))

    results = yield from queue.run(gather([run_program(name) for name in programs]))
    return dict(zip(programs, results, strict=True))
