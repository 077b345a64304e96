"""Chooses the empty folders with which programs start. A job would only have the folders of its files."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path

import attrs

from cluster.api.returned_files import is_valid_name
from cluster.teaching.assignments.cases import list_input_words, select_programs
from cluster.teaching.assignments.steps.leftover_outputs import list_output_data
from cluster.teaching.assignments.steps.solution_runs import OBSERVED_MAX, Solution, count_passed
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.paths import list_folders, matches_pattern
from cluster.teaching.scoring.tasks.rounds import Rounds

_NAMED_PATHS_MAX = 1000
"""Strings of the solution and words of the inputs that are looked up in the assignment's folder."""


def add_output_folders(assignment: Assignment, solution: Solution | None) -> Rounds[Assignment]:
    """Return the assignment with the folders that programs write into.

    A folder of `output_file` exists if the assignment has it. The solution overrules that if it works better
    the other way: Git drops empty folders, and `Files.createDirectory` fails for one that exists.
    """
    of_outputs = _select_empty(assignment, list_folders(assignment.settings.output_paths))
    present = _select_present(assignment, of_outputs)
    chosen = _with_folders(assignment, present)
    cases = select_programs(assignment.cases)[:OBSERVED_MAX]
    if solution is None or not solution.may_use_files or not cases:
        return chosen
    named = _find_named_folders(assignment, solution.literals | list_input_words(cases))
    for folders in (of_outputs | named, set[str]()):
        alternative = _with_folders(assignment, folders)
        if folders != present and (yield from _rate(solution, alternative)) > (
            yield from _rate(solution, chosen)
        ):
            return alternative
    return chosen


def drop_filled_folders(assignment: Assignment) -> Assignment:
    """Drop the folders that given files create anyway."""
    return _with_folders(assignment, set(assignment.output_folders) - list_folders(assignment.data_paths))


def _rate(solution: Solution, variant: Assignment) -> Rounds[tuple[int, int]]:
    """Return the number of tests that the solution passes in a variant, and of the files that it writes."""
    runs = yield from solution.watch(_without_outputs(variant), select_programs(variant.cases)[:OBSERVED_MAX])
    return count_passed(variant, runs), sum(len(run.result.written) for run in runs)


def _find_named_folders(assignment: Assignment, texts: Iterable[str]) -> set[str]:
    """Return the assignment's empty folders with which some texts begin, as if `output_file` is not set."""
    relative = {text.removeprefix("./").rstrip("/") for text in texts}
    paths = sorted(filter(is_valid_name, relative))[:_NAMED_PATHS_MAX]
    return _select_present(assignment, _select_empty(assignment, list_folders(paths).union(paths)))


def _select_empty(assignment: Assignment, folders: set[str]) -> set[str]:
    """Return the folders that no data file creates, and whose path none has."""
    paths = _without_outputs(assignment).data_paths
    return folders - paths - list_folders(paths)


def _select_present(assignment: Assignment, folders: set[str]) -> set[str]:
    wanted = {folder for folder in folders if not matches_pattern(folder, assignment.settings.leave_out)}
    return {folder for folder in wanted if os.path.isdir(Path(assignment.folder, folder))}


def _without_outputs(assignment: Assignment) -> Assignment:
    """Drop the possible leftovers, which would bring their folders with them."""
    for file in list_output_data(assignment):
        assignment = assignment.without_data(file)
    return assignment


def _with_folders(assignment: Assignment, folders: set[str]) -> Assignment:
    return attrs.evolve(assignment, output_folders=tuple(sorted(folders)))
