"""Converts the expected outputs that the teacher has saved in another form than programs write."""

from __future__ import annotations

from collections.abc import Sequence

import attrs

from cluster.formatting import abbreviate
from cluster.teaching.assignments.cases import CaseFiles, select_programs
from cluster.teaching.assignments.steps.solution_runs import Solution, count_passed
from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.points.legacy_text import (
    convert_expected,
    convert_text,
    expects_legacy_text,
    is_legacy,
)
from cluster.teaching.scoring.points.outputs import OUTPUT_MAX
from cluster.teaching.scoring.tasks.rounds import Rounds


def decode_outputs(assignment: Assignment, solution: Solution | None) -> Rounds[Assignment]:
    """Return the assignment with expected texts as programs write them: in UTF-8, and with line feeds.

    A task may ask for exactly the saved bytes. The solution shows that by writing them. Without a solution,
    both forms pass.
    """
    files = CaseFiles(assignment)
    cases = [
        case
        for case in select_programs(assignment.cases)
        if files.get_outputs(case) and expects_legacy_text(case)
    ]
    if not cases:
        return assignment
    has_judge = assignment.checker or assignment.interactor
    if solution:
        if has_judge or count_passed(assignment, (yield from solution.run(assignment, cases))):
            return assignment
        return assignment.with_cases(map(_convert_with_input, cases))
    if not has_judge and _can_accept_both(assignment, cases):
        return assignment.with_cases(
            attrs.evolve(convert_expected(each), converts_output=True) for each in cases
        )
    paths = [path for case in cases for path in files.get_outputs(case)]
    return assignment.with_warnings(
        Doubt(
            f"{abbreviate(paths)} is not UTF-8 with line feeds, and programs must write the same bytes",
            (
                Answer("Save the tests' files as UTF-8 with line feeds"),
                confirm(f"bytes of {paths[0]}", "The task asks for these bytes"),
            ),
        )
    )


def _can_accept_both(assignment: Assignment, cases: Sequence[Case]) -> bool:
    """Whether the teacher allows any deviation, and a gateway returns the whole outputs for a review."""
    is_exact = assignment.settings.comparison.mode == "exact"
    return not is_exact and all(len(case.expected or b"") <= OUTPUT_MAX // 2 for case in cases)


def _convert_with_input(case: Case) -> Case:
    """Convert the input too: the same editor has saved it, and the output may repeat its text."""
    stdin = convert_text(case.stdin) if is_legacy(case.stdin) else case.stdin
    return attrs.evolve(convert_expected(case), stdin=stdin)
