"""Runs the input/output tests of `javacluster test` as `grade` does, if the project has an assignment.yml."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from itertools import islice

import attrs
import msgspec
from msgspec.structs import replace

from cluster.api.requests import encode_files
from cluster.api.schemas import ProgramResult, RunRequest, Runtimes
from cluster.api.steps import StepLoop
from cluster.cli.testing.io_jobs import describe_run, run_job
from cluster.cli.testing.suite import Suite
from cluster.io_tests.case_files import Pair
from cluster.projects.layout import PLAIN
from cluster.projects.model import Project
from cluster.teaching.assignments.cases import CaseReader, read_judge
from cluster.teaching.assignments.steps.solution_outputs import complete_cases
from cluster.teaching.scoring.model.assignment import Assignment, Environment, FileRole, Role
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import list_folders, matches_pattern
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.case_tasks import CaseTasks
from cluster.teaching.scoring.tasks.result_cache import InMemory
from cluster.teaching.scoring.tasks.rounds import run_task
from cluster.teaching.scoring.tasks.task import Task
from cluster.teaching.scoring.tasks.task_results import store_result
from cluster.wire.jobs import TestVerdict
from cluster.wire.jobs import Verdict as JobVerdict


class AssignmentCases:
    """A module's tests, as an assignment that has none of the module's other files.

    Args:
        read: returns the content of a file of the project.
    """

    def __init__(
        self, project: Project, pairs: Sequence[Pair], settings: Settings, read: Callable[[str], bytes]
    ) -> None:
        reader = CaseReader(settings, None)
        paths = [path for module in project.modules for path in (*module.sources, *module.data)]
        outputs = ((pair.name, path) for pair in pairs for path in pair.paths[1:])
        folders = (each for each in list_folders(settings.output_paths) if (project.folder / each).is_dir())
        self._assignment = Assignment(
            "",
            settings,
            PLAIN,
            cases=reader.complete([reader.create_case(pair, read) for pair in pairs]),
            checker=read_judge(settings.checker, Role.CHECKER, paths, read),
            interactor=read_judge(settings.interactor, Role.INTERACTOR, paths, read),
            other_files=tuple(
                FileRole(path, Role.CASE, FileReason.OUTPUT_OF, name) for name, path in outputs
            ),
            folder=str(project.folder),
            output_folders=tuple(sorted(folders)),
        )
        self.names = [case.name for case in self._assignment.cases]

    def run(self, suite: Suite, runtimes: Runtimes, selected: Container[str], /) -> Iterator[ProgramResult]:
        """Run the tests of these names. Yield a result for each job, with its runs as `unit_tests`."""
        settings = self._assignment.settings
        environment = Environment(settings.java_settings, "", runtimes.request.files, share_jvm=True)
        for _tasks in (loop := StepLoop(complete_cases(self._assignment, environment))):
            raise AssertionError("without a solution and provided sources, no program runs")
        assignment = attrs.evolve(
            loop.value, cases=tuple(case for case in loop.value.cases if case.name in selected)
        )
        sources = suite.files.sources
        files = {**sources, **encode_files(suite.files.data)}
        given = {
            name: files[name] for name in suite.files.data if matches_pattern(name, settings.files or ())
        }
        uploads: dict[str, bytes] = {}
        cases = iter(assignment.cases)
        tasks = CaseTasks(assignment, environment, RunRequest(), uploads, frozenset())
        for task in tasks.build(files, given, uploads):
            results: list[ProgramResult] = []
            for wanted in (rounds := StepLoop(run_task(task))):
                rounds.result = [_run_and_review(suite, each, results) for each in wanted]
            runs = zip(islice(cases, len(task.tests)), rounds.value.runs, strict=True)
            tests = tuple(
                describe_run(case.name, None if case.output_files else case.expected, run, sources)
                for case, run in runs
            )
            result = results[0] if results else ProgramResult(job="", verdict=JobVerdict.OK)
            yield replace(result, unit_tests=tests)
            if settings.stop and any(test.verdict is not TestVerdict.PASSED for test in tests):
                return


def _run_and_review(suite: Suite, task: Task, results: list[ProgramResult]) -> ProgramOutcome:
    """Return a task's result with the final verdicts, and add the gateway's response to `results`."""
    numbers = range(len(task.tests))
    results.append(run_job(suite, task.build_request(numbers), task.uploads))
    outcome = msgspec.json.decode(msgspec.json.encode(results[-1]), type=ProgramOutcome)
    return store_result(attrs.evolve(task, keeps_output=True), numbers, outcome, InMemory())
