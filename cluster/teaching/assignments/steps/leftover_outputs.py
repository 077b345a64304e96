"""Decides whether programs start with a data file that `output_file` names.

Such a file is either *given*, because the task is to update it, or a *leftover* of the teacher's last run.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto

import attrs

from cluster.projects.case_files import name_expected_file
from cluster.teaching.assignments.cases import CaseFiles
from cluster.teaching.assignments.steps.solution_runs import (
    Solution,
    SolutionRun,
    check_finished,
    count_passed,
)
from cluster.teaching.scoring.model.assignment import Assignment, Case, DataFile
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.points.output_files import compare_content
from cluster.teaching.scoring.tasks.rounds import Rounds

_KEEP = f"If programs update it, list it with all other data files under `files` in {FILE}"


class _Kind(Enum):
    GIVEN = auto()
    UNUSED = auto()
    """The solution's results are the same without it."""
    LEFTOVER = auto()
    UNCLEAR = auto()
    """Programs get it, and the teacher is asked to decide."""


@attrs.frozen
class _Trial:
    """The solution's runs of one test, with and without a file."""

    with_file: SolutionRun
    clean: SolutionRun


def list_output_data(assignment: Assignment) -> list[DataFile]:
    """Return the data files that have the path of an output file."""
    outputs = set(assignment.settings.output_paths)
    return [file for file in assignment.data if outputs.intersection(file.paths)]


def withhold_leftovers(assignment: Assignment, solution: Solution | None) -> Rounds[Assignment]:
    """Return the assignment without its leftovers, and with a warning for each file that may be one."""
    for file in list_output_data(assignment):
        trials: list[_Trial] = []
        if solution:
            trials = yield from _try_without(assignment, solution, file)
            kind = _classify_by_solution(assignment, file, trials)
        else:
            kind = _classify_by_content(assignment, file)
        withheld = f"{file.project_path} is an output file, so programs do not get it"
        if kind is _Kind.UNUSED:
            advice = _advise_on_unused(assignment, file, trials)
            assignment = assignment.without_data(file).with_warnings(f"{withheld}: {advice}")
        elif kind is _Kind.LEFTOVER:
            assignment = assignment.without_data(file).with_warnings(f"{withheld}: remove it. {_KEEP}")
        elif kind is _Kind.UNCLEAR:
            assignment = assignment.with_warnings(
                f"{file.project_path} is an output file, and programs start with its text: if a run has left "
                f"it, remove it. {_KEEP}"
            )
    return assignment


def _try_without(assignment: Assignment, solution: Solution, file: DataFile) -> Rounds[list[_Trial]]:
    cases = [case for case in assignment.cases if case.output_files]
    runs = yield from solution.run(assignment, cases)
    clean_runs = yield from solution.run(assignment.without_data(file), cases)
    check_finished([*runs, *clean_runs])
    return [_Trial(run, clean) for run, clean in zip(runs, clean_runs, strict=True)]


def _classify_by_solution(assignment: Assignment, file: DataFile, trials: Sequence[_Trial]) -> _Kind:
    """The first rule that applies decides."""
    is_listed = _is_listed(assignment, file)
    changes_stdout = any(trial.with_file.output != trial.clean.output for trial in trials)
    if is_listed and changes_stdout:  # programs may need it, even if no test compares what they print
        return _Kind.GIVEN
    if all(_is_unaffected(trial, file) for trial in trials):
        return _Kind.UNUSED
    if is_listed:
        return _Kind.GIVEN
    passed_with_file = count_passed(assignment, [trial.with_file for trial in trials])
    passed_clean = count_passed(assignment, [trial.clean for trial in trials])
    if passed_with_file > passed_clean:
        return _Kind.GIVEN
    if passed_clean > passed_with_file:
        return _Kind.LEFTOVER
    if not any(_read_written(trial.clean, file) for trial in trials):  # so no run can have left it
        return _Kind.GIVEN
    if _is_own_appended_output(file, trials):
        return _Kind.LEFTOVER
    return _Kind.UNCLEAR


def _classify_by_content(assignment: Assignment, file: DataFile) -> _Kind:
    if _is_listed(assignment, file):
        return _Kind.GIVEN
    if any(_is_expected(assignment, case, file) for case in assignment.cases):
        return _Kind.LEFTOVER
    return _Kind.UNCLEAR


def _is_listed(assignment: Assignment, file: DataFile) -> bool:
    return matches_pattern(file.project_path, assignment.settings.files or ())


def _is_unaffected(trial: _Trial, file: DataFile) -> bool:
    """Whether all that a test compares is the same in both runs, apart from the file if it is untouched."""
    with_file = trial.with_file.outcome
    clean = trial.clean.outcome
    untouched = {path: file.content for path in file.paths if path in with_file.written}
    if with_file.verdict != clean.verdict or with_file.written != {**untouched, **clean.written}:
        return False
    ignores_stdout = trial.clean.complete_case().ignores_stdout
    return ignores_stdout or with_file.output == clean.output


def _is_own_appended_output(file: DataFile, trials: Sequence[_Trial]) -> bool:
    """Whether the solution at most appends to a file, each of whose lines it writes itself in some test."""
    own_lines: set[bytes] = set()
    for trial in trials:
        added = _read_written(trial.clean, file)
        if _read_written(trial.with_file, file) not in {file.content + added, file.content}:
            return False
        own_lines.update(added.splitlines())
    return own_lines.issuperset(file.content.splitlines())


def _read_written(run: SolutionRun, file: DataFile) -> bytes:
    written = run.result.written
    return next((written[path] for path in file.paths if path in written), b"")


def _is_expected(assignment: Assignment, case: Case, file: DataFile) -> bool:
    """Whether a data file already has the text that a test expects in it."""
    for output in case.output_files:
        if output.path in file.paths and output.expected is not None:
            difference = compare_content(output.expected, file.content, assignment.settings.comparison)
            if not difference:
                return True
    return False


def _advise_on_unused(assignment: Assignment, file: DataFile, trials: Sequence[_Trial]) -> str:
    """A text that the solution writes in no test may be the teacher's expected one, under the wrong name."""
    writers = [trial.clean for trial in trials if _read_written(trial.clean, file)]
    is_reproduced = any(_is_expected(assignment, run.complete_case(), file) for run in writers)
    derived = [run.case for run in writers if run.case.is_derived]
    if is_reproduced or not derived or not file.content:
        return "remove it"
    example = derived[0]
    remedy = "copy it into that test's `expected`"
    if input_path := CaseFiles(assignment).get_input(example):
        output_path = next(path for path in assignment.settings.output_paths if path in file.paths)
        remedy = f"rename it to {name_expected_file(input_path, output_path)}"
    return (
        "its text differs from the solution's, which counts. "
        f"If it is the expected text of test {example.name}, {remedy}; otherwise remove it"
    )
