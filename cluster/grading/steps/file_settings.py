"""Finds the `input_file` and `output_file` that fit the solution, by running it with each candidate."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

import attrs

from cluster.assessment.model.assignment import Assignment, Case, Role
from cluster.assessment.model.settings import ARGUMENT, ARGUMENT_FILE, FILE, STDOUT, is_file_name
from cluster.assessment.scoring.output_files import compare_content
from cluster.assessment.tasks.rounds import Rounds
from cluster.formatting import abbreviate
from cluster.grading.cases import list_input_words
from cluster.grading.steps.solution_runs import Solution, SolutionRun

OBSERVED_MAX = 10
"""Tests in which the solution's files are observed."""

_NAMES_MAX = 4
"""Strings of the solution that are tried as the name of its input."""

_INPUT = "input.txt"
_PLAIN_YAML = re.compile(r"[A-Za-z_][\w./-]*")


def list_written(runs: Sequence[SolutionRun]) -> list[str]:
    """Return the files that runs of `Solution.observe` have written, if `output_file` can name them."""
    names = {name for run in runs for name in run.result.written}
    names.update(file.name for run in runs for file in run.result.files_omitted)
    return sorted(filter(is_file_name, names))


def observe_files(assignment: Assignment, solution: Solution) -> Rounds[list[SolutionRun]]:
    """Return the runs of the first programs with the files that they write; none if that is not needed."""
    cases = [case for case in assignment.cases if not (case.call or case.launch)][:OBSERVED_MAX]
    if not cases or not solution.may_use_files or assignment.checker or assignment.interactor:
        return []
    return (yield from solution.observe(assignment, cases))


def describe_uncompared(assignment: Assignment, runs: Sequence[SolutionRun]) -> str:
    """Return the warning about written files that no test compares; empty if there are none."""
    listed = assignment.settings.outputs
    compared = {file.path for run in runs for file in run.case.output_files}
    names = [name for name in list_written(runs) if name not in compared]
    if not names:
        return ""
    problem = f"the solution writes {abbreviate(names)}, which no test compares"
    if listed:
        return f"{problem}: to compare all files, write {format_setting([*listed, *names])} in {FILE}"
    both = format_setting([*names, STDOUT])
    given = [run for run in runs if run.case.expected and not run.case.is_derived]
    if not given:
        return f"{problem}: write {format_setting(names)} in {FILE}, or {both} to compare standard output too"
    compare = assignment.settings.comparison
    expected = given[0].case.expected or b""
    if not compare_content(expected, given[0].output, compare):
        return f"{problem}: write {both} in {FILE}"
    # The expected outputs belong to the first file of the list.
    names.sort(
        key=lambda name: bool(compare_content(expected, given[0].result.written.get(name, b""), compare))
    )
    return f"{problem}: write {format_setting(names)} in {FILE}"


def find_remedy(assignment: Assignment, solution: Solution, cases: Sequence[Case]) -> Rounds[str]:
    """Return other settings with which the solution's result depends on its input; empty if none helps."""
    settings = assignment.settings
    programs = [case for case in cases if not (case.call or case.launch)]
    if not programs or not solution.may_use_files or assignment.interactor:
        return ""
    case = max(programs[:OBSERVED_MAX], key=lambda each: len(each.stdin.strip()))
    has_argument = ARGUMENT in settings.outputs
    for input_file in _list_inputs(assignment, solution, case):
        for passes_output in (has_argument, not has_argument):
            probe = _connect(assignment, case, input_file, passes_output=passes_output)
            run, control = yield from solution.observe(assignment, [probe, attrs.evolve(probe, stdin=b"")])
            written = list_written([run])
            is_ignored = bool(case.stdin.strip()) and run.outcome == control.outcome
            if run.result.verdict != "ok" or is_ignored or (passes_output and ARGUMENT_FILE not in written):
                continue
            if not written and not case.stdin.strip():  # nothing shows that this run is better
                continue
            if written and len(programs) > 1:  # each input may name its own file
                others = [
                    _connect(assignment, each, input_file, passes_output=passes_output)
                    for each in programs[:OBSERVED_MAX]
                ]
                written = list_written([run, *(yield from solution.observe(assignment, others))])
            outputs = [ARGUMENT if passes_output and name == ARGUMENT_FILE else name for name in written]
            if outputs and _expects_stdout(assignment, run, case):
                outputs.append(STDOUT)
            return _describe_change(assignment, input_file, outputs)
    return ""


def find_uncompared_results(assignment: Assignment, solution: Solution, case: Case) -> Rounds[list[str]]:
    """Return the written files if only they change with the data files that a test names."""
    words = list_input_words([case])
    named = [file for file in assignment.data if not words.isdisjoint(file.paths)]
    if not named or case.output_files or not solution.may_use_files:
        return []
    (run,) = yield from solution.observe(assignment, [case])
    written = list_written([run])
    inputs = [file for file in named if set(written).isdisjoint(file.paths)]
    if not written or not inputs:
        return []
    data = tuple(attrs.evolve(file, content=b"") if file in inputs else file for file in assignment.data)
    (control,) = yield from solution.observe(attrs.evolve(assignment, data=data), [case])
    is_same_output = control.result.verdict == "ok" and control.output == run.output
    return written if is_same_output and control.result.written != run.result.written else []


def format_setting(names: Sequence[str]) -> str:
    """Return `output_file` with these entries, ready to paste."""
    quoted = list(map(_quote, names))
    return f"`output_file: {quoted[0]}`" if len(quoted) == 1 else f"`output_file: [{', '.join(quoted)}]`"


def _quote(name: str) -> str:
    return name if _PLAIN_YAML.fullmatch(name) else f'"{name}"'


def _list_inputs(assignment: Assignment, solution: Solution, case: Case) -> Iterator[str]:
    """Yield the values of `input_file` to try, the current one first."""
    current = assignment.settings.input_file
    yield current
    if not case.stdin.strip() or not any(file.role is Role.CASE for file in assignment.other_files):
        return
    supplied = {path for file in assignment.data for path in file.paths}
    names = sorted(filter(is_file_name, {each.removeprefix("./") for each in solution.literals} - supplied))
    names.sort(key=lambda name: "out" in name.lower())
    yield from (each for each in ("", ARGUMENT, *names[:_NAMES_MAX]) if each != current)


def _connect(assignment: Assignment, case: Case, input_file: str, *, passes_output: bool) -> Case:
    """Return a test as it would be with other settings."""
    args = case.args[: len(case.args) - assignment.settings.outputs.count(ARGUMENT)]
    if input_file != assignment.settings.input_file:
        args = (_INPUT,) if input_file == ARGUMENT else ()
        case = attrs.evolve(case, input_path=_INPUT if input_file == ARGUMENT else input_file)
    return attrs.evolve(case, args=(*args, ARGUMENT_FILE) if passes_output else args)


def _expects_stdout(assignment: Assignment, run: SolutionRun, case: Case) -> bool:
    """Whether the teacher has asked for standard output, or has written it down."""
    if STDOUT in assignment.settings.outputs:
        return True
    is_given = bool(case.expected) and not case.is_derived
    return is_given and not compare_content(case.expected or b"", run.output, assignment.settings.comparison)


def _describe_change(assignment: Assignment, input_file: str, outputs: Sequence[str]) -> str:
    settings = assignment.settings
    added = []
    removed = []
    if input_file and input_file != settings.input_file:
        added.append(f"`input_file: {_quote(input_file)}`")
    elif input_file != settings.input_file:
        removed.append("`input_file`")
    if outputs and set(outputs) != set(settings.outputs) and not assignment.checker:
        added.append(format_setting(outputs))
    elif not outputs and settings.outputs:
        removed.append("`output_file`")
    steps = [f"{verb} {' and '.join(keys)}" for verb, keys in (("write", added), ("remove", removed)) if keys]
    return f"The solution works if you {' and '.join(steps)} in {FILE}" if steps else ""
