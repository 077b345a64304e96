"""Finds the `input_file` and `output_file` that fit the solution, by running it with each candidate."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

import attrs

from cluster.assessment.model.assignment import Assignment, Case, Role
from cluster.assessment.model.settings import ARGUMENT, ARGUMENT_FILE, FILE, STDOUT, is_file_name
from cluster.assessment.scoring.case_review import CaseReview, decode_output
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


@attrs.frozen
class _Wiring:
    """A way to connect a program with its test.

    Attributes:
        input_file: as the setting; empty for standard input.
        passes_output: the last argument is the path of an output file.
    """

    input_file: str
    passes_output: bool


def list_written(runs: Sequence[SolutionRun]) -> list[str]:
    """Return the files that runs of `Solution.observe` have written, if `output_file` can name them."""
    names: set[str] = set()
    for run in runs:
        names.update(run.result.written)
        names.update(file.name for file in run.result.files_omitted)
    return sorted(filter(is_file_name, names))


def describe_missed_files(assignment: Assignment, solution: Solution) -> Rounds[str]:
    """Return a warning if the tests miss files that the solution reads or writes."""
    cases = _select_programs(assignment.cases)[:OBSERVED_MAX]
    if not cases or not solution.may_use_files or assignment.checker or assignment.interactor:
        return ""
    runs = yield from solution.observe(assignment, cases)
    if _may_miss_input(assignment, runs):
        return (yield from find_remedy(assignment, solution, cases))
    return _describe_uncompared(assignment, runs)


def _select_programs(cases: Sequence[Case]) -> list[Case]:
    """Return the tests to which `input_file` and `output_file` apply."""
    return [case for case in cases if not (case.call or case.launch)]


def _may_miss_input(assignment: Assignment, runs: Sequence[SolutionRun]) -> bool:
    """Whether the solution neither prints one of the teacher's outputs nor writes a file."""
    if assignment.settings.outputs or any(run.case.is_derived for run in runs):
        return False
    review = CaseReview(assignment.settings.comparison)
    for run in runs:
        if run.result.verdict == "ok" and not review.find_difference(run.case, decode_output(run.output)):
            return False
    return not list_written(runs)


def _describe_uncompared(assignment: Assignment, runs: Sequence[SolutionRun]) -> str:
    """Return the warning about written files that no test compares; empty if there are none."""
    compared: set[str] = set()
    for run in runs:
        compared.update(file.path for file in run.case.output_files)
    names = [name for name in list_written(runs) if name not in compared]
    if not names:
        return ""
    problem = f"the solution writes {abbreviate(names)}, which no test compares"
    if listed := assignment.settings.outputs:
        return f"{problem}: to compare all files, write {format_setting([*listed, *names])} in {FILE}"
    both = format_setting([*names, STDOUT])
    example = next((run for run in runs if _has_given_output(run.case)), None)
    if example is None:
        return f"{problem}: write {format_setting(names)} in {FILE}, or {both} to compare standard output too"
    if _is_given_output(assignment, example.case, example.output):
        return f"{problem}: write {both} in {FILE}"
    return f"{problem}: write {format_setting(_put_expected_first(assignment, example, names))} in {FILE}"


def _put_expected_first(assignment: Assignment, run: SolutionRun, names: Sequence[str]) -> list[str]:
    """Order the entries of `output_file`: a file such as `1.out` belongs to the first one."""
    written = run.result.written
    matching = [name for name in names if _is_given_output(assignment, run.case, written.get(name, b""))]
    others = [name for name in names if name not in matching]
    return matching + others


def _has_given_output(case: Case) -> bool:
    return bool(case.expected) and not case.is_derived


def _is_given_output(assignment: Assignment, case: Case, content: bytes) -> bool:
    """Whether the teacher has written down this text as the output of a test."""
    if not _has_given_output(case):
        return False
    difference = compare_content(case.expected or b"", content, assignment.settings.comparison)
    return not difference


def find_remedy(assignment: Assignment, solution: Solution, cases: Sequence[Case]) -> Rounds[str]:
    """Return other settings with which the solution's result depends on its input; empty if none helps."""
    programs = _select_programs(cases)[:OBSERVED_MAX]
    if not programs or not solution.may_use_files or assignment.interactor:
        return ""
    example = max(programs, key=_measure_input)  # the longest input is the most likely to have an effect
    for wiring in _list_wirings(assignment, solution, example):
        probe = _connect(assignment, example, wiring)
        run, without_input = yield from solution.observe(assignment, [probe, attrs.evolve(probe, stdin=b"")])
        if not _is_connected(wiring, run, without_input):
            continue
        outputs = list_written([run])
        if outputs and len(programs) > 1:  # each input may name its own file
            runs = yield from solution.observe(
                assignment, [_connect(assignment, case, wiring) for case in programs]
            )
            outputs = list_written([run, *runs])
        if wiring.passes_output:
            outputs[outputs.index(ARGUMENT_FILE)] = ARGUMENT
        expects_stdout = STDOUT in assignment.settings.outputs or _is_given_output(
            assignment, example, run.output
        )
        if outputs and expects_stdout:
            outputs.append(STDOUT)
        return _describe_change(assignment, wiring.input_file, outputs)
    return ""


def _measure_input(case: Case) -> int:
    return len(case.stdin.strip())


def _is_connected(wiring: _Wiring, run: SolutionRun, without_input: SolutionRun) -> bool:
    """Whether a run shows that the solution has got its input, and has used the path for its output."""
    written = list_written([run])
    if run.result.verdict != "ok":
        return False
    if wiring.passes_output and ARGUMENT_FILE not in written:
        return False
    if not run.case.stdin.strip():  # only a file can show that this run is better
        return bool(written)
    return run.outcome != without_input.outcome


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
    are_same_files = control.result.written == run.result.written
    return written if is_same_output and not are_same_files else []


def format_setting(names: Sequence[str]) -> str:
    """Return `output_file` with these entries, ready to paste."""
    quoted = list(map(_quote, names))
    return f"`output_file: {quoted[0]}`" if len(quoted) == 1 else f"`output_file: [{', '.join(quoted)}]`"


def _quote(name: str) -> str:
    return name if _PLAIN_YAML.fullmatch(name) else f'"{name}"'


def _list_wirings(assignment: Assignment, solution: Solution, case: Case) -> Iterator[_Wiring]:
    """Yield the candidates, beginning with those that change the fewest settings."""
    passes_output = ARGUMENT in assignment.settings.outputs
    for input_file in _list_inputs(assignment, solution, case):
        yield _Wiring(input_file, passes_output)
        yield _Wiring(input_file, not passes_output)


def _list_inputs(assignment: Assignment, solution: Solution, case: Case) -> list[str]:
    """Return the values of `input_file` to try, the current one first."""
    current = assignment.settings.input_file
    has_input_files = any(file.role is Role.CASE for file in assignment.other_files)
    if not case.stdin.strip() or not has_input_files:
        return [current]
    strings = {literal.removeprefix("./") for literal in solution.literals}
    missing_files = sorted(filter(is_file_name, strings - assignment.data_paths))
    likely = [name for name in missing_files if "out" not in name.lower()]
    unlikely = [name for name in missing_files if "out" in name.lower()]
    names = [*likely, *unlikely][:_NAMES_MAX]
    return list(dict.fromkeys([current, "", ARGUMENT, *names]))


def _connect(assignment: Assignment, case: Case, wiring: _Wiring) -> Case:
    """Return a test as it would be with other settings."""
    if wiring.input_file == assignment.settings.input_file:
        own_count = len(case.args) - assignment.settings.outputs.count(ARGUMENT)
        case = attrs.evolve(case, args=case.args[:own_count])
    elif wiring.input_file == ARGUMENT:
        case = attrs.evolve(case, args=(_INPUT,), input_path=_INPUT)
    else:
        case = attrs.evolve(case, args=(), input_path=wiring.input_file)
    if wiring.passes_output:
        case = attrs.evolve(case, args=(*case.args, ARGUMENT_FILE))
    return case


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
    steps = []
    if added:
        steps.append(f"write {' and '.join(added)}")
    if removed:
        steps.append(f"remove {' and '.join(removed)}")
    return f"The solution works if you {' and '.join(steps)} in {FILE}" if steps else ""
