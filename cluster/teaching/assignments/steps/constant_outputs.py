"""Refuses tests for which the solution defines one and the same output, because it misses their inputs."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

import attrs

from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.teaching.assignments.steps.file_settings import (
    OBSERVED_MAX,
    find_remedy,
    find_uncompared_results,
)
from cluster.teaching.assignments.steps.solution_runs import Solution, check_finished, clear_expected
from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.case_review import decode_output
from cluster.teaching.scoring.points.dialogs import suggest_dialogs
from cluster.teaching.scoring.points.outputs import shorten
from cluster.teaching.scoring.tasks.rounds import Rounds

_ADVICE = f"print the results, or name their files under `output_file` in {FILE}"


@attrs.frozen
class _Finding:
    """The reason why some tests can't judge a program, and the advice if no setting is found that helps."""

    problem: str
    advice: str


def check_input_matters(assignment: Assignment, solution: Solution) -> Rounds[None]:
    """Refuse a solution that has the same output as without any input, such as its usage."""
    if assignment.checker:
        return
    for cases in _group_by_program(assignment):
        derived = [case for case in cases if case.is_derived]
        distinct_outputs = {_strip_outputs(case) for case in cases}
        if not derived or len(distinct_outputs) > 1:
            continue
        finding = yield from _explain_constant(assignment, solution, cases, derived)
        if finding is None:
            continue
        remedy, _ = yield from find_remedy(assignment, solution)
        remedy = remedy or suggest_dialogs(assignment.settings, solution.texts)
        if remedy:
            raise ConfigError(f"{finding.problem}. {remedy}")
        raise ConfigError(f"{finding.problem}: {finding.advice}")


def _group_by_program(assignment: Assignment) -> list[list[Case]]:
    by_main_class: dict[str, list[Case]] = defaultdict(list)
    for case in assignment.cases:
        if not case.call and None not in case.expected_outputs:
            by_main_class[case.main_class].append(case)
    return list(by_main_class.values())


def _strip_outputs(case: Case) -> tuple[bytes, ...]:
    return tuple((output or b"").strip() for output in case.expected_outputs)


def _explain_constant(
    assignment: Assignment, solution: Solution, cases: Sequence[Case], derived: Sequence[Case]
) -> Rounds[_Finding | None]:
    """Return None if equal outputs may be right, as if the answer to each input is `yes`."""
    names = abbreviate([case.name for case in derived])
    example = derived[0]
    outputs = _strip_outputs(example)
    verb = "writes" if example.output_files else "prints"

    distinct_inputs = {case.stdin for case in cases}
    if solution.may_use_files and len(distinct_inputs) > 1:
        runs = yield from solution.observe(assignment, derived[:OBSERVED_MAX])
        if any(run.result.written != runs[0].result.written for run in runs):
            return _Finding(
                f"the solution {verb} the same for {names}, and no test compares the files that differ",
                _ADVICE,
            )

    result_files = yield from find_uncompared_results(assignment, solution, example)
    if result_files:
        return _Finding(
            f"the solution prints the same for {names} if its data files are empty, and no test compares "
            f"{abbreviate(result_files)}",
            _ADVICE,
        )

    ignores_input = yield from _is_same_without_input(assignment, solution, derived)
    if ignores_input:
        words = decode_output(b" ".join(outputs)).split() or ["nothing"]
        return _Finding(
            f"the solution {verb} the same for {names} as without any input ({shorten(' '.join(words))})",
            "add an input that changes its output, or empty the inputs if it reads none",
        )
    return None


def _is_same_without_input(assignment: Assignment, solution: Solution, cases: Sequence[Case]) -> Rounds[bool]:
    with_input = next((case for case in cases if case.stdin.strip()), None)
    if with_input is None:
        return False
    without_input = clear_expected(attrs.evolve(with_input, stdin=b""))
    (control,) = yield from solution.run(assignment, [without_input])
    check_finished([control])
    if control.result.verdict != Verdict.OK:
        return False
    return _strip_outputs(control.complete_case()) == _strip_outputs(with_input)
