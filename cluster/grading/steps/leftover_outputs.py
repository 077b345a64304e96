"""Keeps an output file that a run has left in the assignment's folder from passing a test."""

from __future__ import annotations

import attrs

from cluster.assessment.model.assignment import Assignment, Case, DataFile
from cluster.assessment.model.paths import matches_pattern
from cluster.assessment.model.settings import FILE
from cluster.assessment.model.settings_errors import SettingError
from cluster.assessment.scoring.output_files import compare_content
from cluster.assessment.tasks.rounds import Rounds
from cluster.grading.steps.solution_runs import Solution, SolutionRun, check_finished


def remove_leftovers(assignment: Assignment, solution: Solution) -> Rounds[Assignment]:
    """Return the assignment without each data file that `output_file` names and the solution ignores."""
    cases = [case for case in assignment.cases if case.output_files]
    for file in _list_candidates(assignment):
        without = assignment.without_data(file)
        runs = yield from solution.run(assignment, cases)
        others = yield from solution.run(without, cases)
        check_finished([*runs, *others])
        if all(_is_unaffected(run, other, file) for run, other in zip(runs, others, strict=True)):
            warning = f"{file.project_path} is an output file, so programs do not get it: remove it"
            assignment = without.with_warnings(warning)
    return assignment


def refuse_leftovers(assignment: Assignment) -> None:
    """Verify, without a solution, that no data file is the expected file of a test, unless `files` lists it.

    Raises:
        ConfigError: one is, so an empty program would pass.
    """
    settings = assignment.settings
    for file in _list_candidates(assignment):
        path = file.project_path
        passed = [case.name for case in assignment.cases if _is_expected(assignment, case, file)]
        if passed and not matches_pattern(path, settings.files or ()):
            raise SettingError(
                "output_file",
                f"{path} has the expected text of test {passed[0]} before a program writes it: write "
                f"`leave_out: [{path}]` in {FILE}. If programs update it, list all data files under `files`",
            )


def _list_candidates(assignment: Assignment) -> list[DataFile]:
    outputs = set(assignment.settings.output_paths)
    return [file for file in assignment.data if not outputs.isdisjoint(file.paths)]


def _is_unaffected(run: SolutionRun, without: SolutionRun, file: DataFile) -> bool:
    """Whether a run with a data file is like that without it, apart from that file if it is unchanged."""
    untouched = {path: file.content for path in file.paths if path in run.result.written}
    return run.outcome == attrs.evolve(without.outcome, written=untouched | without.result.written)


def _is_expected(assignment: Assignment, case: Case, file: DataFile) -> bool:
    """Whether a data file already has the text that a test expects in it."""
    for output in case.output_files:
        if output.path in file.paths and output.expected is not None:
            difference = compare_content(output.expected, file.content, assignment.settings.comparison)
            if not difference:
                return True
    return False
