"""Marks the hidden data files of versions that were published before files had roles."""

from __future__ import annotations

import attrs

from cluster.formatting import abbreviate
from cluster.teaching.scoring.model.assignment import FileRole, Role
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.data_access import list_paths, list_unknown_data, restrict
from cluster.teaching.scoring.tasks.data_names import DataNames


def restrict_stored_data(rubric: Rubric) -> Rubric:
    """Mark the hidden files of a stored version, and note those about which only a solution can decide.

    No file becomes secret or is left out, since right submissions may need it. A version that has the roles
    of its files was decided when it was published; only a file with an unknown reason becomes hidden.
    """
    assignment = rubric.assignment
    if unknown := list_unknown_data(assignment):
        return attrs.evolve(rubric, assignment=restrict(assignment, hidden=set(unknown)))
    if assignment.other_files or not assignment.data:
        return rubric
    names = DataNames(assignment)
    _public, hidden = names.split_by_visibility(rubric)
    others = (file for file in assignment.data if not names.is_for_programs(file))
    unclear = [file for file in others if names.tests_may_read or not names.tests.singles_out(file.path)]
    note = f"submissions can read {abbreviate(list_paths(unclear))}, which they may not need: publish again"
    roles = tuple(FileRole(path, Role.DATA) for path in list_paths(assignment.data))
    assignment = attrs.evolve(restrict(assignment, hidden=hidden), other_files=roles)
    return attrs.evolve(
        rubric, assignment=assignment, warnings=(*rubric.warnings, *([note] if unclear else ()))
    )
