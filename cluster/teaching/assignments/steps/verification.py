"""Runs the teacher's own programs against the tests, and builds the rubric from their results."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

import attrs

from cluster.api.steps import Work
from cluster.errors import ConfigError, JobError
from cluster.limits import MIB
from cluster.source.declarations import read_declarations
from cluster.teaching.assignments.steps.empty_submission import may_pass_without_code
from cluster.teaching.assignments.steps.trusted_jars import trust_jars
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Assignment, Environment
from cluster.teaching.scoring.model.files import FILE_MAX
from cluster.teaching.scoring.model.restrictions import PROTECTION, Kind
from cluster.teaching.scoring.model.submission import Contents, Submission
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.plain_run.reference import compare_reference, doubt_reference
from cluster.teaching.scoring.plain_run.trials import Trial, lift_in_policy
from cluster.teaching.scoring.points import baseline
from cluster.teaching.scoring.points.protection import (
    Policy,
    allow_apis,
    create_policy,
    create_stubs,
    extend_policy,
    narrow_policy,
    select_tests,
)
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import find_test_words
from cluster.teaching.scoring.points.weak_tests import (
    doubt_unchecked_fields,
)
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


def _list_declared(assignment: Assignment, submissions: Sequence[Submission]) -> set[str]:
    """Return the packages and the simple class names that students declare."""
    words = find_test_words(assignment)
    modules = dict.fromkeys(assignment.modules, ())

    def read(submission: Submission) -> Mapping[str, str]:
        with suppress(JobError):  # reported when the submission is graded
            return contents_of(submission.files, words, modules=modules).sources
        return {}

    students = (each for each in submissions if not each.is_reference)
    declared = (read_declarations(text) for each in students for text in read(each).values())
    return {name for each in declared for name in (*each.types, each.package)}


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
        self._is_restricted = False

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
        policy = yield from self._compare_with_plain_run(policy)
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
        rubric = rubric.with_warnings(*doubt_unchecked_fields(policy.allowed, self._assignment.sources))
        if not self._is_restricted:  # its failures have a doubt already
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
            # Of a policy, unprotected tests depend only on the namesakes.
            if learned == policy or (not policy.is_protected and learned.namesakes == policy.namesakes):
                return learned
            policy = learned
            self._results = yield from self._run(policy, self._programs)

    def _compare_with_plain_run(self, policy: Policy) -> Generator[Step, Any, Policy]:
        """Raise a doubt for each restriction that costs the reference a test.

        Return the policy without these restrictions, so that the later checks do not report their effects.
        """
        name = next((each for each in (_SOLUTION, _STARTER) if each in self._programs), None)
        stopping = (
            each for job in self._reference_results for each in job.unverified or () if each.stops_tests
        )
        if name is None or any(reason.kind != UnverifiedKind.API for reason in stopping):
            return policy  # `baseline` explains why the tests refuse a solution
        program = self._programs[name]
        rounds = compare_reference(self._assignment, self._environment, self._requests, policy, program)
        differences = yield from self._queue.run(require_runs(rounds, f"the {name}"))
        if not differences:
            return policy
        doubts = (doubt_reference(name, each) for each in differences)
        self._assignment = self._assignment.with_warnings(*doubts)
        causes = frozenset(each.restriction for each in differences)
        self._is_restricted = any(each.kind not in {Kind.API, Kind.OTHER} for each in causes)
        policy = allow_apis(policy, sorted(each.subject for each in causes if each.kind is Kind.API))
        policy = lift_in_policy(policy, self._assignment, Trial(causes, is_plain=PROTECTION in causes))
        self._results = yield from self._run(policy, self._programs)
        return policy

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
        declared: set[str] = set()
        if not assignment.solution:
            declared = yield Work(lambda: _list_declared(assignment, submissions))
        warnings = baseline.check_libraries(assignment, missing, declared, self._environment, runs.solution)
        self._assignment = assignment.with_warnings(*warnings)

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
