"""Lets the solution of input/output tests decide whether the folders that it writes into exist."""

from __future__ import annotations

import attrs

from cluster.teaching.assignments.cases import select_programs
from cluster.teaching.assignments.steps.leftover_outputs import list_output_data
from cluster.teaching.assignments.steps.solution_runs import OBSERVED_MAX, Solution, count_passed
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.paths import list_folders
from cluster.teaching.scoring.tasks.rounds import Rounds


def add_output_folders(assignment: Assignment, solution: Solution | None) -> Rounds[Assignment]:
    """Return the assignment with its own empty folders, unless the solution works better with others.

    Git drops the empty folder of an `output_file`, and `Files.createDirectory` fails if a folder exists.
    """
    if solution is None or not solution.may_use_files or not select_programs(assignment.cases):
        return assignment
    paths = _without_outputs(assignment).data_paths
    filled = paths | list_folders(paths)
    present = set(assignment.output_folders) - filled
    for folders in (present | list_folders(assignment.settings.output_paths) - filled, set[str]()):
        alternative = _with_folders(assignment, folders)
        if folders != present and (yield from _rate(solution, alternative)) > (
            yield from _rate(solution, assignment)
        ):
            return alternative
    return assignment


def _rate(solution: Solution, variant: Assignment) -> Rounds[tuple[int, int]]:
    """Return the number of tests that the solution passes in a variant, and of the files that it writes."""
    runs = yield from solution.watch(_without_outputs(variant), select_programs(variant.cases)[:OBSERVED_MAX])
    return count_passed(variant, runs), sum(len(run.result.written) for run in runs)


def _without_outputs(assignment: Assignment) -> Assignment:
    """Drop the possible leftovers, which would bring their folders with them."""
    for file in list_output_data(assignment):
        assignment = assignment.without_data(file)
    return assignment


def _with_folders(assignment: Assignment, folders: set[str]) -> Assignment:
    return attrs.evolve(assignment, output_folders=tuple(sorted(folders)))
