"""Finds the `input_file` and `output_file` that fit the solution, by running it with each candidate.

A few tests find a candidate. It is offered only after the solution has run all tests with it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import attrs

from cluster.api.returned_files import UNLISTED
from cluster.formatting import abbreviate
from cluster.teaching.assignments.cases import CaseFiles, list_input_words, select_programs
from cluster.teaching.assignments.steps.solution_runs import Solution, SolutionRun
from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.offers import offer
from cluster.teaching.scoring.model.settings import (
    ARGUMENT,
    ARGUMENT_FILE,
    FILE,
    OUTPUT_FILES_MAX,
    STDOUT,
    is_file_name,
    is_output_path,
)
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.points.arguments import count_arguments, describe_own_arguments
from cluster.teaching.scoring.points.output_files import compare_content
from cluster.teaching.scoring.tasks.rounds import Rounds

OBSERVED_MAX = 10
"""Tests in which the solution's files are observed."""

_NAMES_MAX = 4
"""Strings of the solution that are tried as the name of its input."""

_UNFINISHED = "the cluster did not finish trying `input_file` and `output_file`, so repeat the command"


@attrs.frozen
class _Wiring:
    """A way to connect a program with its test.

    Attributes:
        input_file: as the setting; empty for standard input.
        passes_output: the last argument is the path of an output file.
    """

    input_file: str
    passes_output: bool


@attrs.frozen
class _Fit:
    """The entries of an `output_file`, and the names of the tests that the solution would fail with it."""

    entries: list[str]
    failed: list[str]

    def describe_failures(self) -> str:
        """Return what the teacher must correct before a setting can help."""
        return (
            f"at best, the solution fails {abbreviate(self.failed)}. Check the input and the expected output"
        )


def list_written(runs: Sequence[SolutionRun]) -> list[str]:
    """Return the files that runs of `Solution.observe` have written."""
    names: set[str] = set()
    for run in runs:
        names.update(run.result.written)
        names.update(file.name for file in run.result.files_omitted)
    return sorted(names - {UNLISTED})


def review_files(assignment: Assignment, solution: Solution) -> Rounds[Assignment]:
    """Add a warning if the tests miss files that the solution reads or writes."""
    cases = select_programs(assignment.cases)
    if not cases or not solution.may_use_files or assignment.checker or assignment.interactor:
        return assignment
    runs = yield from solution.observe(assignment, cases[:OBSERVED_MAX])
    if _may_miss_input(assignment, runs):
        remedy, _ = yield from find_remedy(assignment, solution)
        return assignment.with_warnings(remedy)
    if not _list_uncompared(assignment, runs):
        return assignment
    runs += yield from _observe_all(assignment, solution, cases[OBSERVED_MAX:])
    names = _list_uncompared(assignment, runs)
    advice = _advise_comparing(assignment, runs, names)
    warning = f"the solution writes {abbreviate(names)}, which no test compares: {advice}"
    return assignment.with_warnings(warning)


def _observe_all(
    assignment: Assignment, solution: Solution, cases: Sequence[Case]
) -> Rounds[list[SolutionRun]]:
    """Observe a few tests at a time: those of a job share the room for returned files."""
    runs: list[SolutionRun] = []
    for start in range(0, len(cases), OBSERVED_MAX):
        runs += yield from solution.observe(assignment, cases[start : start + OBSERVED_MAX])
    return runs


def _may_miss_input(assignment: Assignment, runs: Sequence[SolutionRun]) -> bool:
    """Whether the solution neither prints an expected text nor writes a file."""
    if assignment.settings.outputs or list_written(runs):
        return False
    printing = [run for run in runs if run.output.strip()]
    return not any(run.passes(assignment.settings.comparison) for run in printing)


def _list_uncompared(assignment: Assignment, runs: Sequence[SolutionRun]) -> list[str]:
    return [name for name in list_written(runs) if name not in assignment.settings.output_paths]


def _advise_comparing(assignment: Assignment, runs: Sequence[SolutionRun], names: Sequence[str]) -> str:
    if not _can_compare([*assignment.settings.output_paths, *names]):
        return f"`output_file` takes up to {OUTPUT_FILES_MAX} files, whose names must be valid on all systems"
    entries = [_format_entry(name) for name in names]
    if listed := assignment.settings.outputs:
        return f"to compare all files, write {format_setting([*listed, *entries])} in {FILE}"
    if all(_get_given_output(run.case) is None for run in runs):
        both = format_setting([*entries, STDOUT])
        return f"write {format_setting(entries)} in {FILE}, or {both} to compare standard output too"
    if _has_unfinished(runs):
        return _UNFINISHED
    fit = _fit_outputs(assignment, runs, names)
    if fit.failed:
        return f"`output_file` compares files, but {fit.describe_failures()}"
    return f"write {format_setting(fit.entries)} in {FILE}"


def _has_unfinished(runs: Sequence[SolutionRun]) -> bool:
    """Whether the cluster is at fault for a run, which then says nothing about a setting."""
    return any(run.result.verdict in INCONCLUSIVE for run in runs)


def _can_compare(paths: Sequence[str]) -> bool:
    return len(paths) <= OUTPUT_FILES_MAX and all(map(is_output_path, paths))


def _fit_outputs(assignment: Assignment, runs: Sequence[SolutionRun], names: Sequence[str]) -> _Fit:
    """Return the `output_file` that passes the most tests.

    A file such as `1.out` stands for standard output if that is compared, and else for the first file.
    """
    entries = [_format_entry(name) for name in names]
    failed_by_stdout = [run.case.name for run in runs if not _passes_with(assignment, run, run.output)]
    if not names:
        return _Fit([], failed_by_stdout)
    fits = []
    # An empty `1.out` is more likely a lost file than a demand to print nothing.
    if STDOUT in assignment.settings.outputs or any(_get_given_output(run.case) for run in runs):
        fits.append(_Fit([*entries, STDOUT], failed_by_stdout))
    for name, first in zip(names, entries, strict=True):
        others = [entry for entry in entries if entry != first]
        failed = [
            run.case.name for run in runs if not _passes_with(assignment, run, run.result.written.get(name))
        ]
        fits.append(_Fit([first, *others], failed))
    return min(fits, key=lambda fit: len(fit.failed))


def _get_given_output(case: Case) -> bytes | None:
    """Return the text of a test's `1.out` or `expected`; None if the solution defines its outputs."""
    return None if case.is_derived else case.expected_outputs[0]


def _passes_with(assignment: Assignment, run: SolutionRun, content: bytes | None) -> bool:
    """Whether a run would pass if this output of it were compared. None stands for a missing file."""
    if run.result.verdict != Verdict.OK:
        return False
    given = _get_given_output(run.case)
    if given is None or assignment.checker:
        return True
    if run.case.prompts and content == run.output:
        return run.passes(assignment.settings.comparison)
    return content is not None and not compare_content(given, content, assignment.settings.comparison)


def find_remedy(assignment: Assignment, solution: Solution) -> Rounds[tuple[str, bool]]:
    """Return advice for a failing solution, if any is known, and whether other settings may make it work."""
    cases = select_programs(assignment.cases)
    if not cases or assignment.interactor:
        return "", False
    examples = _choose_examples(cases)
    wirings = _list_wirings(assignment, solution) if solution.may_use_files else ()
    obstacle = ""
    for wiring in wirings:
        is_connected = yield from _connects_all(assignment, solution, examples, wiring)
        if not is_connected:
            continue
        runs = yield from _observe_all(assignment, solution, _connect(assignment, cases, wiring))
        if _has_unfinished(runs):
            return f"The solution may need other settings: {_UNFINISHED}", True
        names = list_written(runs)
        if not _can_compare(names):
            continue
        fit = _fit_outputs(assignment, runs, names)
        entries = list(fit.entries)
        if wiring.passes_output and ARGUMENT_FILE in entries:
            entries[entries.index(ARGUMENT_FILE)] = ARGUMENT
        change = _describe_change(assignment, wiring.input_file, entries)
        if not change:  # the settings are right, and the cause is another
            return "", False
        if not fit.failed:
            return f"The solution works if you {change} in {FILE}", True
        obstacle = obstacle or _suggest_arguments(solution, [run.case for run in runs])
        obstacle = obstacle or f"No `input_file` or `output_file` fits all tests: {fit.describe_failures()}"
    return obstacle or _suggest_arguments(solution, cases), False


def _suggest_arguments(solution: Solution, cases: Sequence[Case]) -> str:
    read_count = max(count_arguments(solution.texts), default=0)
    passed_count = max(len(case.args) for case in cases)
    return describe_own_arguments(read_count) if read_count > passed_count else ""


def _choose_examples(cases: Sequence[Case]) -> list[Case]:
    """Return a test of each program. The longest input is the most likely to have an effect."""
    by_main_class: dict[str, list[Case]] = {}
    for case in cases:
        main_class = "" if case.is_main_optional else case.main_class
        by_main_class.setdefault(main_class, []).append(case)
    return [max(own[:OBSERVED_MAX], key=_measure_input) for own in by_main_class.values()]


def _connects_all(
    assignment: Assignment, solution: Solution, examples: Sequence[Case], wiring: _Wiring
) -> Rounds[bool]:
    for probe in _connect(assignment, examples, wiring):
        run, without_input = yield from solution.observe(assignment, [probe, attrs.evolve(probe, stdin=b"")])
        if not _is_connected(wiring, run, without_input):
            return False
    return True


def _measure_input(case: Case) -> int:
    return len(case.stdin.strip())


def _is_connected(wiring: _Wiring, run: SolutionRun, without_input: SolutionRun) -> bool:
    """Whether a run shows that the solution has got its input, and has used the path for its output."""
    written = list_written([run])
    if run.result.verdict != Verdict.OK:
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
    is_same_output = control.result.verdict == Verdict.OK and control.output == run.output
    are_same_files = control.result.written == run.result.written
    return written if is_same_output and not are_same_files else []


def format_setting(entries: Sequence[str]) -> str:
    """Return `output_file` with these entries, ready to paste."""
    value = entries[0] if len(entries) == 1 else entries
    return offer("output_file", value)


def _format_entry(path: str) -> str:
    """Return a file's entry in `output_file`, where two names have another meaning."""
    return f"./{path}" if path in {ARGUMENT, STDOUT} else path


def _list_wirings(assignment: Assignment, solution: Solution) -> Iterator[_Wiring]:
    """Yield the candidates, beginning with those that change the fewest settings."""
    passes_output = ARGUMENT in assignment.settings.outputs
    for input_file in _list_inputs(assignment, solution):
        yield _Wiring(input_file, passes_output)
        yield _Wiring(input_file, not passes_output)


def _list_inputs(assignment: Assignment, solution: Solution) -> list[str]:
    """Return the values of `input_file` to try, the current one first."""
    current = assignment.settings.input_file
    files = CaseFiles(assignment)
    if not any(files.get_input(case) and case.stdin.strip() for case in assignment.cases):
        return [current]
    strings = {literal.removeprefix("./") for literal in solution.literals}
    missing_files = sorted(filter(is_file_name, strings - assignment.data_paths))
    likely = [name for name in missing_files if "out" not in name.lower()]
    unlikely = [name for name in missing_files if "out" in name.lower()]
    names = [*likely, *unlikely][:_NAMES_MAX]
    return list(dict.fromkeys([current, "", ARGUMENT, *names]))


def _connect(assignment: Assignment, cases: Sequence[Case], wiring: _Wiring) -> list[Case]:
    """Return some tests as they would be with other settings."""
    files = CaseFiles(assignment)
    connected = []
    for case in cases:
        input_path = files.get_input(case)
        if not input_path:  # `input_file` does not apply to an entry of `tests`
            own_count = len(case.args) - len(assignment.settings.output_arguments)
            case = attrs.evolve(case, args=case.args[:own_count])
        elif wiring.input_file == ARGUMENT:
            case = attrs.evolve(case, args=(input_path,), input_path=input_path)
        else:
            case = attrs.evolve(case, args=(), input_path=wiring.input_file)
        if wiring.passes_output:
            case = attrs.evolve(case, args=(*case.args, ARGUMENT_FILE))
        connected.append(case)
    return connected


def _describe_change(assignment: Assignment, input_file: str, outputs: Sequence[str]) -> str:
    settings = assignment.settings
    added = []
    removed = []
    if input_file and input_file != settings.input_file:
        added.append(offer("input_file", input_file))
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
    return " and ".join(steps)
