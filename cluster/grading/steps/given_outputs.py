"""Checks the files with expected outputs that the teacher has written or saved."""

from __future__ import annotations

import re
from collections.abc import Sequence

import attrs

from cluster.assessment.model.assignment import Assignment, Case
from cluster.assessment.model.settings import FILE
from cluster.assessment.tasks.rounds import Rounds
from cluster.formatting import abbreviate
from cluster.grading.cases import CaseFiles, select_programs
from cluster.grading.steps.solution_runs import Solution, check_finished, count_passed
from cluster.projects.case_files import RARE_EXTENSIONS
from cluster.text_files import decode_source

_BINARY = re.compile(rb"[\x00-\x08\x0e-\x19\x1c-\x1f]")
"""The control characters that no text has. Escape sequences for colours are text."""


def decode_outputs(assignment: Assignment, solution: Solution | None) -> Rounds[Assignment]:
    """Return the assignment with expected texts as programs write them: in UTF-8, and with line feeds.

    A task may ask for exactly the saved bytes. The solution shows that by writing them.
    """
    files = CaseFiles(assignment)
    cases = [
        case
        for case in select_programs(assignment.cases)
        if files.get_outputs(case) and _has_legacy_output(case)
    ]
    if not cases:
        return assignment
    problem = _describe_legacy(files, cases)
    if solution:
        runs = yield from solution.run(assignment, cases)
        if count_passed(assignment, runs):
            return assignment
    elif _may_need_bytes(assignment):
        return assignment.with_warnings(
            f"{problem}, and programs must write the same bytes: unless the task asks for that, save it as "
            "UTF-8 with line feeds"
        )
    return assignment.with_cases(map(_convert_case, cases)).with_warnings(
        f"{problem}, so it was converted: save it as UTF-8 with line feeds. To require its bytes, add a "
        "solution that writes them"
    )


def _has_legacy_output(case: Case) -> bool:
    return any(output and _convert(output) != output for output in case.expected_outputs)


def _may_need_bytes(assignment: Assignment) -> bool:
    """Whether the teacher asks for exact bytes, or programs may copy such text from a data file."""
    is_exact = assignment.settings.comparison.mode == "exact"
    return is_exact or any(_convert(file.content) != file.content for file in assignment.data)


def _describe_legacy(files: CaseFiles, cases: Sequence[Case]) -> str:
    paths = []
    outputs: list[bytes] = []
    for case in cases:
        paths += files.get_outputs(case)
        outputs += filter(None, case.expected_outputs)
    if any(map(_is_windows_text, outputs)):
        return f"an expected output ({abbreviate(paths)}) is not UTF-8, but seems to be Windows-1252"
    return f"an expected output ({abbreviate(paths)}) ends its lines with CR alone"


def _convert_case(case: Case) -> Case:
    """Convert the input too: the same editor has saved it, and the output may repeat its text."""
    files = []
    for file in case.output_files:
        if file.expected:
            file = attrs.evolve(file, expected=_convert(file.expected))
        files.append(file)
    expected = None if case.expected is None else _convert(case.expected)
    return attrs.evolve(case, stdin=_convert(case.stdin), expected=expected, output_files=tuple(files))


def _convert(content: bytes) -> bytes:
    if _is_windows_text(content) or _has_only_cr(content):
        return decode_source(content).text.encode()
    return content


def _is_windows_text(content: bytes) -> bool:
    return not content.isascii() and not _BINARY.search(content) and decode_source(content).is_legacy


def _has_only_cr(content: bytes) -> bool:
    """Whether CR separates the lines. Beside line feeds, it is a part of the output, as in a progress bar."""
    return b"\n" not in content and b"\r" in content.strip() and not _BINARY.search(content)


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
        if run.result.verdict == "ok" and not run.is_cut and not run.passes(assignment.settings.comparison):
            paths += _list_rare(files, run.case)
    if not paths:
        return ""
    return (
        f"{abbreviate(paths)} counts as an expected output, and the solution's differs: if it is something "
        f"else, list it under `leave_out` in {FILE}"
    )


def _list_rare(files: CaseFiles, case: Case) -> list[str]:
    return [path for path in files.get_outputs(case) if path.rpartition(".")[2] in RARE_EXTENSIONS]
