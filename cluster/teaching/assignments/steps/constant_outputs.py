"""Doubts the tests for which the solution defines one and the same output, as if it misses their inputs."""

from __future__ import annotations

from collections import defaultdict

import attrs

from cluster.formatting import abbreviate
from cluster.teaching.assignments.steps.file_settings import find_file_settings
from cluster.teaching.assignments.steps.solution_runs import Solution, check_finished, clear_expected
from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.case_review import decode_output
from cluster.teaching.scoring.points.dialogs import offer_dialogs
from cluster.teaching.scoring.points.outputs import shorten
from cluster.teaching.scoring.tasks.rounds import Rounds


def check_input_matters(assignment: Assignment, solution: Solution) -> Rounds[Doubt | None]:
    """Return a doubt if the solution has the same output as without any input, such as its usage."""
    by_main_class: dict[str, list[Case]] = defaultdict(list)
    for case in assignment.cases:
        if not (case.call or assignment.checker) and None not in case.expected_outputs:
            by_main_class[case.main_class].append(case)
    for cases in by_main_class.values():
        with_input = [case for case in cases if case.is_derived and case.stdin.strip()]
        if not with_input or len(set(map(_strip_outputs, cases))) > 1:
            continue
        example = with_input[0]
        (control,) = yield from solution.run(assignment, [clear_expected(attrs.evolve(example, stdin=b""))])
        check_finished([control])
        outputs = _strip_outputs(example)
        if control.result.verdict != Verdict.OK or _strip_outputs(control.complete_case()) != outputs:
            continue  # equal outputs may be right, as if the answer to each input is `yes`
        names = abbreviate([case.name for case in with_input])
        text = shorten(" ".join(decode_output(b" ".join(outputs)).split())) or "nothing"
        answers = (
            *offer_dialogs(assignment.settings, solution.texts),
            Answer("Add an input that changes its output"),
            confirm(f"the input of {example.name} has no effect", "Programs need not read their input"),
        )
        doubt = Doubt(f"the solution's output is the same for {names} as without any input ({text})", answers)
        return (yield from find_file_settings(assignment, solution)) or doubt
    return None


def _strip_outputs(case: Case) -> tuple[bytes, ...]:
    return tuple((output or b"").strip() for output in case.expected_outputs)
