"""Checks the files with expected outputs that the teacher has written or saved."""

from __future__ import annotations

from collections.abc import Sequence

import attrs

from cluster.formatting import abbreviate
from cluster.projects.case_files import RARE_EXTENSIONS
from cluster.teaching.assignments.cases import CaseFiles, select_programs
from cluster.teaching.assignments.steps.solution_runs import Solution, check_finished, count_passed
from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.legacy_text import (
    convert_expected,
    convert_text,
    expects_legacy_text,
    is_legacy,
    is_windows_text,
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
    problem = _describe_legacy(files, cases)
    remedy = "save the tests' files as UTF-8 with line feeds"
    has_judge = assignment.checker or assignment.interactor
    if solution and not has_judge:
        runs = yield from solution.run(assignment, cases)
        if count_passed(assignment, runs):
            return assignment
        converted = assignment.with_cases(map(_convert_with_input, cases))
        return converted.with_warnings(f"{problem}, so it was converted: {remedy}")
    if has_judge or not _can_accept_both(assignment, cases):
        return assignment.with_warnings(
            f"{problem}, and programs must write the same bytes: unless the task asks for that, {remedy}"
        )
    lenient = [attrs.evolve(convert_expected(case), converts_output=True) for case in cases]
    return assignment.with_cases(lenient).with_warnings(
        f"{problem}, so the same text in UTF-8 passes too: {remedy}. To require its bytes, add a solution "
        "that writes them"
    )


def _can_accept_both(assignment: Assignment, cases: Sequence[Case]) -> bool:
    """Whether the teacher allows any deviation, and a gateway returns the whole outputs for a review."""
    is_exact = assignment.settings.comparison.mode == "exact"
    return not is_exact and all(len(case.expected or b"") <= OUTPUT_MAX // 2 for case in cases)


def _describe_legacy(files: CaseFiles, cases: Sequence[Case]) -> str:
    paths = []
    outputs: list[bytes] = []
    for case in cases:
        paths += files.get_outputs(case)
        outputs += filter(None, case.expected_outputs)
    if any(map(is_windows_text, outputs)):
        return f"an expected output ({abbreviate(paths)}) is not UTF-8, but seems to be Windows-1252"
    return f"an expected output ({abbreviate(paths)}) ends its lines with CR alone"


def _convert_with_input(case: Case) -> Case:
    """Convert the input too: the same editor has saved it, and the output may repeat its text."""
    stdin = convert_text(case.stdin) if is_legacy(case.stdin) else case.stdin
    return attrs.evolve(convert_expected(case), stdin=stdin)


def describe_doubtful_outputs(assignment: Assignment, solution: Solution) -> Rounds[str]:
    """Name the files such as `1.exp` that the solution contradicts: they may be explanations."""
    if assignment.checker or assignment.interactor:
        return ""
    files = CaseFiles(assignment)
    cases = [case for case in select_programs(assignment.cases) if _list_rare(files, case)]
    if not cases:
        return ""
    runs = yield from solution.run(assignment, cases)
    check_finished(runs)
    paths = []
    for run in runs:
        is_complete = run.result.verdict == Verdict.OK and not run.is_cut
        if is_complete and not run.passes(assignment.settings.comparison):
            paths += _list_rare(files, run.case)
    if not paths:
        return ""
    return (
        f"{abbreviate(paths)} counts as an expected output, and the solution's differs: if it is something "
        f"else, list it under `leave_out` in {FILE}"
    )


def _list_rare(files: CaseFiles, case: Case) -> list[str]:
    return [path for path in files.get_outputs(case) if path.rpartition(".")[2] in RARE_EXTENSIONS]
