"""Refuses runs of the solution whose outputs can't be the expected ones."""

from __future__ import annotations

import re
from collections.abc import Sequence

import attrs

from cluster.api.returned_files import describe_omission
from cluster.errors import ConfigError, DetailedConfigError
from cluster.formatting import abbreviate
from cluster.source.declarations import find_declared_types
from cluster.source.java_text import find_main_classes
from cluster.teaching.assignments.steps.file_settings import find_remedy
from cluster.teaching.assignments.steps.main_classes import describe_timed_drivers
from cluster.teaching.assignments.steps.solution_runs import (
    Solution,
    SolutionRun,
    check_finished,
    clear_expected,
)
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.model.settings_errors import SettingError
from cluster.teaching.scoring.model.verdict import LIMIT_VERDICTS, Verdict
from cluster.teaching.scoring.points.call_outcomes import Outcome
from cluster.teaching.scoring.points.case_review import CaseReview, decode_output
from cluster.teaching.scoring.points.dialogs import describe_missing_screen, lacks_screen, suggest_dialogs
from cluster.teaching.scoring.points.grades import split_errors
from cluster.teaching.scoring.points.locales import explain_case, suggest_locale
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.zeros import RAISE_LIMITS, suggest_main_class
from cluster.teaching.scoring.tasks.rounds import Rounds

_ADDRESS = re.compile(r"(?P<type>\[+[A-Z]|;|[\w$]+)@[0-9a-f]{5,8}\b")
"""The end of `Object.toString`, for an array or with the simple name of a class."""

_FAILURES_MAX = 5
_COMPILER_LINES = 12


def check_screen(assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun]) -> None:
    """Refuse a solution that misses a screen. For a call, the exception would become the expected outcome."""
    for run in runs:
        outcome = Outcome.read(decode_output(run.output)).line if run.case.call else ""
        if lacks_screen(run.result.message) or lacks_screen(outcome.removeprefix("throws ")):
            problem = f"the solution opens a dialog or a window in {run.label}"
            if remedy := suggest_dialogs(assignment.settings, solution.texts):
                raise ConfigError(f"{problem}. {remedy}")
            raise ConfigError(f"{problem}, but {describe_missing_screen(assignment.settings)}")


def check_success(assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun]) -> Rounds[None]:
    """Refuse a solution that fails in a test, or whose output is incomplete."""
    check_finished(runs)
    failed = [run for run in runs if run.result.verdict != Verdict.OK or run.is_cut]
    if not failed:
        return
    lines = [f"{run.label}: {_describe_failure(run)}" for run in failed[:_FAILURES_MAX]]
    if len(failed) > _FAILURES_MAX:
        lines.append(f"and {len(failed) - _FAILURES_MAX} more")
    job = failed[0].job
    lines += _list_compiler_errors(job)[:_COMPILER_LINES]
    remedies = yield from _suggest_remedies(assignment, solution, failed)
    lines += filter(None, [job.hint, job.library_hint, *remedies])
    raise DetailedConfigError("the solution fails, so its outputs cannot be the expected ones:", *lines)


def _describe_failure(run: SolutionRun) -> str:
    if run.result.verdict == Verdict.OK and run.result.files_omitted:
        return describe_omission(run.result.files_omitted[0])
    return run.result.message or run.job.message or "its output is too long"


def _list_compiler_errors(job: ProgramOutcome) -> list[str]:
    """Return the lines of the compiler's errors, without its warnings."""
    if not job.compilation:
        return []
    return "".join(message for _file, message in split_errors(job.compilation.text)).splitlines()


def _suggest_remedies(
    assignment: Assignment, solution: Solution, failed: Sequence[SolutionRun]
) -> Rounds[list[str]]:
    remedies = []
    verdicts = {run.result.verdict for run in failed if not run.case.call}
    lacks_entry_point = Verdict.COMPILE_ERROR in verdicts and not _list_compiler_errors(failed[0].job)
    main_classes = [name for text in solution.texts for name in find_main_classes(text)]
    if lacks_entry_point and main_classes:
        remedies.append(suggest_main_class(assignment, main_classes))
    elif lacks_entry_point:
        remedies.append(
            f'Name the class to start in {FILE}, as `main_class: Kiln` or `main_class: {{"part1*": Part1}}`'
        )
    if verdicts - {Verdict.COMPILE_ERROR}:  # a handler may have hidden the HeadlessException
        remedies.append(suggest_dialogs(assignment.settings, solution.texts))
    if any(run.result.verdict in LIMIT_VERDICTS for run in failed):
        remedies.append(RAISE_LIMITS)
    if any(explain_case(assignment.settings, run.case, run.result) for run in failed):
        remedies.append(suggest_locale(assignment.settings))
    elif Verdict.RUNTIME_ERROR in verdicts:
        remedy, _ = yield from find_remedy(assignment, solution)
        remedies.append(
            remedy or "It must end with the exit status 0, and gets the assignment's other files as data"
        )
    return remedies


def check_written(assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun]) -> Rounds[None]:
    """Refuse an entry of `output_file` that no test has."""
    known: set[str] = set()
    for run in runs:
        known.update(run.result.written)
    for case in assignment.cases:
        known.update(file.path for file in case.output_files if file.expected is not None)
    unwritten = [path for path in assignment.settings.output_paths if path not in known]
    if not unwritten:
        return
    problem = f"the solution writes {abbreviate(unwritten)} in no test"
    remedy, _ = yield from find_remedy(assignment, solution)
    if remedy:
        raise SettingError("output_file", f"{problem}. {remedy}")
    raise SettingError("output_file", f"{problem}: correct the name")


def check_comparable(solution: Solution, runs: Sequence[SolutionRun]) -> None:
    """Refuse outputs that a right program would not have, or that an empty method has too."""
    declared: set[str] = set()
    for text in solution.texts:
        declared.update(find_declared_types(text))
    problems = []
    for run in runs:
        if address := _find_address(_join_compared_text(run), declared):
            problems.append(
                f"{run.label}: the solution prints an object's address ({address}): print its contents"
            )
        elif run.case.call and (problem := _describe_unusable_call(run)):
            problems.append(problem)
    if problems:
        raise ConfigError(*problems[:_FAILURES_MAX])


def _join_compared_text(run: SolutionRun) -> str:
    """Return all that a submission must reproduce. The message of a call's exception is no part of it."""
    files = [decode_output(content) for content in run.result.written.values()]
    if run.case.ignores_stdout:
        return "\n".join(files)
    output = decode_output(run.output)
    outcome = Outcome.read(output)
    if run.case.call and outcome.line.startswith("throws"):
        output = outcome.printed
    return "\n".join([output, *files])


def _find_address(text: str, declared: set[str]) -> str:
    """Return the first result of `Object.toString` in a text. An e-mail address can look like one."""
    for address in _ADDRESS.finditer(text):
        name = address["type"]
        is_array = name.startswith(("[", ";"))
        is_class = name == "Object" or "$" in name or name in declared
        if is_array or is_class:
            return address.group()
    return ""


def _describe_unusable_call(run: SolutionRun) -> str:
    outcome = Outcome.read(decode_output(run.output))
    if not outcome.line:
        return f"{run.label} ends the program, so it has no value"
    if outcome.is_empty:
        return (
            f"{run.label} returns and prints nothing, so an empty method would pass: end it with what it "
            "changes, as in `int[] a = {2, 1}; Sorter.sort(a); a`"
        )
    opaque_class = outcome.find_opaque_class()
    if opaque_class is not None:
        return (
            f"{run.label}: its value has an object of {opaque_class or 'a class'} without `toString`, which "
            "cannot be compared: end the call with a method or a field, or list the class under "
            "`provided_files`"
        )
    return ""


def check_repeatable(
    assignment: Assignment, runs: Sequence[SolutionRun], reruns: Sequence[SolutionRun]
) -> None:
    """Refuse a solution whose second run of a test would fail against its first."""
    review = CaseReview(assignment.settings.comparison)
    for run, rerun in zip(runs, reruns, strict=True):
        if run.outcome == rerun.outcome:
            continue
        case = attrs.evolve(run, case=clear_expected(run.case)).complete_case()
        difference = review.compare_files(case, rerun.result)
        if not difference and not case.ignores_stdout and run.output != rerun.output:
            difference = review.find_difference(case, decode_output(rerun.output))
        if difference:
            checker = "" if case.output_files else ", or judge with a `checker`"
            remedy = f"seed random numbers and print no times{checker}"
            if timed_drivers := describe_timed_drivers(assignment):
                remedy += f". Note that {timed_drivers}"
            raise ConfigError(
                f"the solution's output for {run.label} varies between runs ({difference}), so it cannot "
                f"be the expected one: {remedy}"
            )
