"""Input/output tests of a project. The code of `grade` reads them, builds their jobs and judges the runs."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence
from itertools import islice

import attrs
import msgspec
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.requests import encode_files
from cluster.api.schemas import ProgramResult, RunRequest, Runtimes, UnitTestResult
from cluster.api.steps import StepLoop
from cluster.cli.sources import read_files
from cluster.cli.testing.io_files import GROUP
from cluster.cli.testing.suite import Suite
from cluster.client.errors import Unfinished
from cluster.io_tests.case_files import Pair
from cluster.io_tests.scanners import explain_scanner
from cluster.projects.layout import PLAIN
from cluster.projects.model import Project
from cluster.teaching.assignments.cases import CaseReader, describe_case_file, read_judge
from cluster.teaching.assignments.steps.solution_outputs import complete_cases
from cluster.teaching.scoring.model.assignment import Assignment, Case, Environment, FileRole, Role
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.case_review import decode_output
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.tasks.case_tasks import CaseTasks
from cluster.teaching.scoring.tasks.result_cache import InMemory
from cluster.teaching.scoring.tasks.rounds import run_task
from cluster.teaching.scoring.tasks.task import Task
from cluster.teaching.scoring.tasks.task_results import look_up_result, store_result
from cluster.wire.jobs import TestVerdict
from cluster.wire.jobs import Verdict as JobVerdict

_VERDICTS = {
    Verdict.OK: TestVerdict.PASSED,
    Verdict.WRONG_ANSWER: TestVerdict.FAILED,
    Verdict.TIME_LIMIT: TestVerdict.TIME_LIMIT,
    Verdict.MEMORY_LIMIT: TestVerdict.MEMORY_LIMIT,
    Verdict.OUTPUT_LIMIT: TestVerdict.OUTPUT_LIMIT,
    Verdict.NOT_RUN: TestVerdict.NOT_RUN,
}


def read_cases(project: Project, pairs: Sequence[Pair], settings: Settings) -> Assignment:
    """Return the assignment that has a module's input/output tests, and none of its other files.

    Raises:
        JobError: a file can't be read.
        ConfigError: a setting does not fit the tests.
    """

    def read(path: str) -> bytes:
        return read_files({path: project.folder / path})[path]

    reader = CaseReader(settings, None)
    paths = [path for module in project.modules for path in (*module.sources, *module.data)]
    outputs = ((pair.name, path) for pair in pairs for path in pair.paths[1:])
    return Assignment(
        "",
        settings,
        PLAIN,
        cases=reader.complete([reader.create_case(pair, read) for pair in pairs]),
        checker=read_judge(settings.checker, Role.CHECKER, paths, read),
        interactor=read_judge(settings.interactor, Role.INTERACTOR, paths, read),
        other_files=tuple(
            FileRole(path, Role.CASE, describe_case_file("output", name)) for name, path in outputs
        ),
        folder=str(project.folder),
    )


def run_cases(
    suite: Suite, assignment: Assignment, runtimes: Runtimes, selected: Container[str]
) -> Iterator[ProgramResult]:
    """Yield a result for each job, with its runs in the form of unit tests."""
    settings = assignment.settings
    environment = Environment(settings.java_settings, "", runtimes.request.files, share_jvm=True)
    for _tasks in (loop := StepLoop(complete_cases(assignment, environment))):
        raise AssertionError("without a solution and provided sources, no program runs")
    assignment = attrs.evolve(
        loop.value, cases=tuple(case for case in loop.value.cases if case.name in selected)
    )
    files = {**suite.files.sources, **encode_files(suite.files.data)}
    given = {name: files[name] for name in suite.files.data if matches_pattern(name, settings.files or ())}
    uploads: dict[str, bytes] = {}
    cases = iter(assignment.cases)
    for task in CaseTasks(assignment, environment, RunRequest(), uploads, frozenset()).build(
        files, given, uploads
    ):
        results: list[ProgramResult] = []
        for wanted in (rounds := StepLoop(run_task(task))):
            rounds.result = [_run_job(suite, each, results) for each in wanted]
        runs = zip(islice(cases, len(task.tests)), rounds.value.runs, strict=True)
        tests = tuple(_describe(case, run, suite.files.sources) for case, run in runs)
        result = results[0] if results else ProgramResult(job="", verdict=JobVerdict.OK)
        yield replace(result, unit_tests=tests)
        if settings.stop and any(test.verdict is not TestVerdict.PASSED for test in tests):
            return


def _run_job(suite: Suite, task: Task, results: list[ProgramResult]) -> ProgramOutcome:
    """Add the gateway's responses to `results`. The tests that a deadline cuts off get another job."""
    task = attrs.evolve(task, keeps_output=True)
    kept = InMemory()
    wanted = list(range(len(task.tests)))
    while True:
        try:
            results.append(suite.send(task.build_request(wanted), task.uploads))
            return store_result(task, wanted, _convert(results[-1]), kept)
        except Unfinished as error:
            outcome = store_result(task, wanted, _convert(error.result), kept)
            remaining = look_up_result(task, kept, fresh={})
            if remaining == wanted:
                raise
            if isinstance(remaining, ProgramOutcome):
                return outcome
            wanted = remaining


def _convert(result: ProgramResult) -> ProgramOutcome:
    return msgspec.json.decode(msgspec.json.encode(result), type=ProgramOutcome)


def _describe(case: Case, run: CaseResult, sources: Mapping[str, str]) -> UnitTestResult:
    verdict = _VERDICTS.get(run.verdict, TestVerdict.ERROR)
    has_passed = verdict is TestVerdict.PASSED
    differs = verdict is TestVerdict.FAILED and case.expected is not None and not case.output_files
    remarks = run.stderr.partition("Exception in thread ")[0]
    return UnitTestResult(
        test_class=GROUP,
        name=case.name,
        display_name=case.name,
        tags=(),
        verdict=verdict,
        message="" if has_passed else explain_scanner(run.message, run.stderr, sources),
        expected=decode_output(case.expected or b"") if differs else None,
        actual=decode_output(run.output) if differs else None,
        trace=run.stderr.removeprefix(remarks),
        stdout="" if differs or has_passed else run.stdout + remarks,
        wall_s=run.wall_s,
        points=0.0,
        points_max=0.0,
        stderr=(remarks or UNSET) if differs else UNSET,
        stack=run.stack or UNSET,
    )
