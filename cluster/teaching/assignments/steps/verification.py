"""Runs the teacher's own programs against the tests, and builds the rubric from their results."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

import attrs

from cluster.api.steps import Work
from cluster.errors import ConfigError, JobError
from cluster.formatting import abbreviate
from cluster.limits import MIB
from cluster.teaching.assignments.steps.empty_submission import may_pass_without_code
from cluster.teaching.assignments.steps.trusted_jars import trust_jars
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt, Notice
from cluster.teaching.scoring.model.files import FILE_MAX
from cluster.teaching.scoring.model.submission import Contents, Submission
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.points import baseline
from cluster.teaching.scoring.points.helper_classes import select_helpers, select_students_code
from cluster.teaching.scoring.points.java_names import collect_types
from cluster.teaching.scoring.points.protection import (
    Policy,
    allow_apis,
    create_policy,
    create_stubs,
    extend_policy,
    narrow_policy,
    select_tests,
)
from cluster.teaching.scoring.points.responses import ProgramOutcome, summarize_reasons
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import Survey, find_test_words, survey_submissions
from cluster.teaching.scoring.points.violations import allow, list_blocking, list_forbidden
from cluster.teaching.scoring.points.weak_tests import (
    describe_steered_references,
    describe_weak_tests,
    doubt_unchecked_fields,
)
from cluster.teaching.scoring.tasks.data_trials import find_writable
from cluster.teaching.scoring.tasks.job_queue import JobQueue, Step
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.rounds import Rounds, Unfinished, gather, require_runs
from cluster.wire.jobs import UnverifiedKind

_SOLUTION = "solution"
_STARTER = "starter code"
_EMPTY = "empty submission"

_Results = dict[str, list[ProgramOutcome]]
"""The results of each program's jobs, by the program's name in messages."""

Guess = Callable[[Policy], Iterable[Rounds[Any]]]
"""Returns the computations that follow the verification, if this policy turns out to be the final one."""


def survey_class(assignment: Assignment, submissions: Sequence[Submission]) -> Survey:
    """Return what the students' sources show about the assignment's classes."""
    words = find_test_words(assignment)
    modules = dict.fromkeys(assignment.modules, ())

    def read(submission: Submission) -> Mapping[str, str]:
        with suppress(JobError):  # reported when the submission is graded
            return contents_of(submission.files, words, modules=modules).sources
        return {}

    students = (each for each in submissions if not each.is_reference)
    return survey_submissions(assignment, filter(None, map(read, students)))


class Verifier:
    """Verifies one assignment.

    The *reference* is the most complete of the teacher's programs: the solution, else the starter code, else
    an empty submission. Its results show which tests exist, and what the *policy* of protected tests allows.
    """

    def __init__(
        self, queue: JobQueue, assignment: Assignment, environment: Environment, requests: ModuleRequests
    ) -> None:
        self._queue = queue
        self._assignment = assignment
        self._environment = environment
        self._requests = requests
        self._programs: dict[str, Contents] = {}
        self._results: _Results = {}

    def verify(self, submissions: Sequence[Submission], guess: Guess) -> Generator[Step, Any, Rubric]:
        """Return the rubric, with warnings about the assignment.

        Raises:
            ConfigError: the assignment is broken.
            Unfinished: the cluster did not finish one of the programs.
        """
        if not self._assignment.tests and not self._assignment.cases:  # students write only tests
            return baseline.build_rubric(self._assignment, baseline.Baseline([], []), Policy())
        self._programs = yield Work(self._choose_programs)
        policy = yield from self._learn_policy(guess)
        policy = yield from self._doubt_protection(policy)
        if _EMPTY not in self._programs and (yield Work(lambda: self._needs_empty(policy))):
            self._programs[_EMPTY] = baseline.EMPTY
            self._results |= yield from self._run(policy, {_EMPTY: baseline.EMPTY})
        for name in list(self._programs):
            self._check_accepted(name)
            self._check_finished(name)
        runs = baseline.Baseline(
            reference=self._reference_results,
            empty=self._results.get(_EMPTY, []),
            solution=self._solution_sources,
        )
        baseline.check_environment(self._assignment, self._environment, runs)
        yield from self._check_libraries(runs, submissions)
        rubric: Rubric = yield Work(lambda: baseline.build_rubric(self._assignment, runs, policy))
        rubric = yield Work(lambda: self._review_unit_tests(rubric, policy))
        rubric = baseline.check_solution(rubric, runs)
        return (yield from self._review_starter(rubric, policy))

    @property
    def _reference_results(self) -> list[ProgramOutcome]:
        return next((self._results[name] for name in self._programs), [])  # the reference is the first

    @property
    def _solution_sources(self) -> Collection[str]:
        return self._programs[_SOLUTION].sources.values() if _SOLUTION in self._programs else ()

    def _choose_programs(self) -> dict[str, Contents]:
        """Return the reference, and an empty submission if a test may pass without one."""
        assignment = self._assignment
        programs = {}
        solution: Collection[str] = ()
        if assignment.solution:
            programs[_SOLUTION] = contents_of(assignment.solution, modules=self._requests.module_words)
            solution = programs[_SOLUTION].sources.values()
        elif assignment.tests and (starter := baseline.starter_of(assignment)):
            programs[_STARTER] = starter
        if may_pass_without_code(assignment, solution):
            programs[_EMPTY] = baseline.EMPTY
        return programs

    def _needs_empty(self, policy: Policy) -> bool:
        """Whether the solution's run refutes the sources: it has further tests, or a class has a namesake."""
        if not self._assignment.tests:
            return False
        result = _get_unit_result(self._results[_SOLUTION])
        has_namesake = bool(policy.namesakes or policy.in_jars or result.hidden)
        solution = self._solution_sources
        return has_namesake or may_pass_without_code(self._assignment, solution, result.unit_tests)

    def _guess(self, policy: Policy, guess: Guess) -> Iterator[Rounds[Any]]:
        """Yield what follows the first runs, unless these will change the requests, as with data and jars."""
        assignment = self._assignment
        if assignment.data or (assignment.tests and assignment.jars):
            return
        if _STARTER not in self._programs and (starter := baseline.starter_of(assignment)):
            yield _run_program(self._requests.configure(policy), _STARTER, starter)
        yield from guess(policy)

    def _learn_policy(self, guess: Guess) -> Generator[Step, Any, Policy]:
        """Run the programs until their results add nothing to the policy."""
        assignment = self._assignment
        policy: Policy = yield Work(lambda: create_policy(assignment, self._solution_sources))
        self._results = yield from self._run(policy, self._programs, self._guess(policy, guess))
        if not assignment.tests:
            return policy
        reference = _get_unit_result(self._reference_results)
        policy = narrow_policy(policy, assignment, reference)
        learned = yield Work(lambda: trust_jars(policy, assignment, reference))
        while True:
            learned = extend_policy(learned, assignment, _get_unit_result(self._reference_results))
            if not assignment.solution:
                learned = yield from self._add_namesakes(learned)
            if learned == policy and policy.is_protected:
                learned = yield from self._allow_needed(policy)
            if learned == policy and assignment.solution:
                result = _get_unit_result(self._results[_SOLUTION])
                search = find_writable(assignment, self._requests, policy, self._programs[_SOLUTION], result)
                writable = yield from self._queue.run(require_runs(search, "the solution"))
                learned = attrs.evolve(policy, writable=(*policy.writable, *writable))
            # Of a policy, unprotected tests depend only on the namesakes.
            if learned == policy or (not policy.is_protected and learned.namesakes == policy.namesakes):
                return learned
            policy = learned
            self._results = yield from self._run(policy, self._programs)

    def _allow_needed(self, policy: Policy) -> Generator[Step, Any, Policy]:
        """Allow the APIs without which the teacher's code fails tests. They may open the tests: a doubt."""
        name = next(iter(self._programs))
        result = _get_unit_result(self._results[name])
        reasons = list_blocking(result, self._programs[name].sources)
        if {reason.kind for reason in list_forbidden(result)} != {UnverifiedKind.API} or not reasons:
            return policy
        allowing = allow_apis(policy, (reason.api for reason in reasons))
        trial = _get_unit_result((yield from self._run(allowing, {name: self._programs[name]}))[name])
        before, after = ([test.verdict for test in each.unit_tests] for each in (result, trial))
        if after and after == before and not list_blocking(trial, {}):
            return policy
        cause = f"the {name} needs {summarize_reasons(reasons)}, with which a submission could read the tests"
        answers = (allow(reasons), Answer(f"let the {name} do without it"))
        self._assignment = self._assignment.with_warnings(Doubt(cause, answers))
        return allowing

    def _doubt_protection(self, policy: Policy) -> Generator[Step, Any, Policy]:
        """Do without protection if the tests need that, as those that load their own class files do."""
        if not (policy.is_protected and self._assignment.tests and _SOLUTION in self._programs):
            return policy
        protected = _get_unit_result(self._results[_SOLUTION])
        failed = select_tests(protected, Verdict.ERROR) | select_tests(protected, Verdict.FAILED)
        if not failed:
            return policy
        unprotected = attrs.evolve(policy, protected=False)
        results = yield from self._run(unprotected, self._programs)
        gained = sorted(failed & select_tests(_get_unit_result(results[_SOLUTION]), Verdict.PASSED))
        if not gained:
            return policy
        self._results = results
        answers = (
            Answer("grade without protection, although results can then be forged", {"unprotected": True}),
            Answer("change the tests, so that they need neither their class files nor writable data"),
        )
        cause = f"the solution passes {abbreviate([name for _class, name in gained])} only without protection"
        self._assignment = self._assignment.with_warnings(Doubt(cause, answers))
        return unprotected

    def _add_namesakes(self, policy: Policy) -> Generator[Step, Any, Policy]:
        """Add the students' classes that the JDK has too: a test passes without them, and not with a stub."""
        empty = _get_unit_result(self._results[_EMPTY])
        passed_without = select_tests(empty, Verdict.PASSED)
        if not passed_without:
            return policy
        stubs = {}
        for class_name in sorted(policy.simple_names - policy.namesakes):
            if sources := create_stubs(self._assignment, [class_name], ()):
                stubs[class_name] = Contents(sources, {}, ())
        results = yield from self._run(policy, stubs)
        namesakes = set()
        for class_name in stubs:
            with_stub = _get_unit_result(results[class_name])
            lost_tests = passed_without - select_tests(with_stub, Verdict.PASSED)
            if lost_tests and with_stub.verdict not in INCONCLUSIVE:
                namesakes.add(class_name)
        return attrs.evolve(policy, namesakes=policy.namesakes | namesakes)

    def _check_accepted(self, name: str) -> None:
        """Refuse the assignment if the cluster has refused a job of this program."""
        for result in self._results[name]:
            if result.verdict == Verdict.REFUSED:
                raise ConfigError(
                    f"the gateway refuses the assignment: {result.message}",
                    *(describe_data_size(self._assignment) if result.is_too_large else ()),
                )

    def _check_finished(self, name: str) -> None:
        """Stop if a program has no result, or drop it with a warning if grading can do without."""
        failed = (each for each in self._results[name] if each.verdict in INCONCLUSIVE)
        if not (unfinished := [each for each in failed if each.is_lost or not each.runs]):
            return
        message = f"the {name} has no result: {unfinished[0].message}"
        if not self._is_optional(name):
            raise Unfinished(message, unfinished[0])
        self._assignment = self._assignment.with_warnings(message)
        del self._results[name]
        del self._programs[name]

    def _is_optional(self, name: str) -> bool:
        """Whether a program is the empty submission, and no decision depends on its result.

        Without any student class, each test has a compile error, which can make javac time out.
        """
        has_other_reference = len(self._programs) > 1
        return name == _EMPTY and has_other_reference and not baseline.find_suspects(self._assignment)

    def _check_libraries(
        self, runs: baseline.Baseline, submissions: Sequence[Submission]
    ) -> Generator[Step, Any, None]:
        """Decide whether the packages that the compiler missed are libraries, or the students' work."""
        assignment = self._assignment
        missing = baseline.find_missing_packages(assignment, runs)
        if not missing:
            return
        survey = Survey()
        if not assignment.solution:
            survey = yield Work(lambda: survey_class(assignment, submissions))
        warnings = baseline.check_libraries(assignment, missing, survey, self._environment, runs.solution)
        self._assignment = assignment.with_warnings(*warnings)

    def _review_unit_tests(self, rubric: Rubric, policy: Policy) -> Rubric:
        """Add the warnings about weak tests."""
        assignment = self._assignment
        if not assignment.tests or not policy.is_protected:
            return rubric
        own = collect_types(select_students_code(assignment, self._solution_sources))
        own |= policy.simple_names
        warnings: tuple[Notice, ...] = (
            *describe_weak_tests(assignment.select(Role.TEST), own),
            *describe_steered_references(select_helpers(assignment), own),
            *doubt_unchecked_fields(policy.allowed, assignment.sources),
        )
        return rubric.with_warnings(*warnings)

    def _review_starter(self, rubric: Rubric, policy: Policy) -> Generator[Step, Any, Rubric]:
        """Record in the rubric what the unchanged starter code earns."""
        starter = baseline.starter_of(self._assignment)
        if not starter:
            return rubric
        if _STARTER not in self._results:
            try:
                self._results |= yield from self._run(policy, {_STARTER: starter})
            except ConfigError:  # too large to run: grading does not depend on it
                return rubric
        return baseline.check_starter(rubric, self._results[_STARTER])

    def _run(
        self, policy: Policy, programs: Mapping[str, Contents], guesses: Iterable[Rounds[Any]] = ()
    ) -> Generator[Step, Any, _Results]:
        requests = self._requests.configure(policy)
        runs = [_run_program(requests, name, contents) for name, contents in programs.items()]
        results = yield from self._queue.run(gather(runs), guesses)
        return dict(zip(programs, results, strict=True))


def _run_program(requests: ModuleRequests, name: str, contents: Contents) -> Rounds[list[ProgramOutcome]]:
    try:
        tasks, _notes = requests.tasks(contents)
    except JobError as error:
        raise ConfigError(f"the {name} cannot be run: {error}") from error
    rounds = requests.run(tasks)
    return (yield from require_runs(rounds, f"the {name}") if name in {_SOLUTION, _STARTER} else rounds)


def _get_unit_result(results: Sequence[ProgramOutcome]) -> ProgramOutcome:
    """Return the result of a program's unit tests, whose job precedes those of input/output tests."""
    return results[0]


def describe_data_size(assignment: Assignment) -> list[str]:
    """Return the size of the data files and the remedies; nothing if there are no data files."""
    sizes: Counter[str] = Counter()
    for file in assignment.data:
        folder, slash, name = file.paths[-1].rpartition("/")
        place = f"{folder}/" if slash else name
        sizes[file.module + place] += len(file.content)
    if not sizes:
        return []
    largest = ", ".join(f"{place} ({size / MIB:.1f} MiB)" for place, size in sizes.most_common(3))
    remedy = "grade the assignment in parts, each with some tests and only their data"
    if sizes.total() < FILE_MAX:
        remedy = f"raise the gateway's `gateway.request_bytes`, up to {FILE_MAX // MIB} MiB, or {remedy}"
    return [
        f"its data files have {sizes.total() / MIB:.1f} MiB; the largest are {largest}",
        "list those that no test reads under `leave_out` in assignment.yml",
        f"if the tests read them all, {remedy}",
    ]
