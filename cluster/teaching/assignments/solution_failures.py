"""Explains why the solution loses points in an exercise: its failures, and the setting that causes them."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import attrs
import msgspec

from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.verdict import LIMIT_VERDICTS
from cluster.teaching.scoring.points.dialogs import lacks_screen, suggest_dialogs
from cluster.teaching.scoring.points.grades import RESOLVE_DEPENDENCY, Grade
from cluster.teaching.scoring.points.zeros import RAISE_LIMITS
from cluster.teaching.scoring.tasks.visible_part import read_solution

_FAILURES_MAX = 10
_MESSAGE_MAX = 300


def explain_failures(assignment: Assignment, grade: Grade, run: Callable[[Assignment], Grade]) -> list[str]:
    """Return the lines for the teacher. `run` grades the solution with other settings."""
    failures = [test for test in grade.tests if test.is_failure]
    lines = [f"  {each.key}: {_shorten(each.message or each.verdict)}" for each in failures]
    if len(lines) > _FAILURES_MAX:
        lines[_FAILURES_MAX:] = [f"  and {len(lines) - _FAILURES_MAX} more"]
    lines += [f"  {part.describe()}" for part in grade.further_parts if part.is_failure]
    if failures:
        diagnosis = grade.rubric.solution_failure if grade.rubric else ""
        lines += [*_find_causes(assignment, grade, run)] or filter(None, [diagnosis])
    return lines


def _shorten(message: str) -> str:
    """Keep the end too, where a remark names what is invisible."""
    half = _MESSAGE_MAX // 2
    return message if len(message) <= _MESSAGE_MAX else f"{message[:half]}…{message[-half:]}"


def _find_causes(assignment: Assignment, grade: Grade, run: Callable[[Assignment], Grade]) -> Iterator[str]:
    """Undo what distinguishes an exercise from `grade`, one setting after the other."""
    best = grade.passed
    if assignment.tests and not assignment.settings.unprotected:
        settings = msgspec.structs.replace(
            assignment.settings, protected=False, strict=False, unprotected=True
        )
        assignment = attrs.evolve(assignment, settings=settings)
        if (passed := run(assignment).passed) > best:
            best = passed
            yield (
                "More tests pass without protection: to do without it, write `unprotected: true` in "
                "assignment.yml, in place of `protected` and `strict`"
            )
    if best < grade.passed + sum(test.is_failure for test in grade.tests):
        if (
            any(test.hidden for test in grade.tests)
            and run(attrs.evolve(assignment, shown=None)).passed > best
        ):
            yield (
                "More tests pass with the files that only hidden tests get: list them under `show` in "
                "assignment.yml, or name them with --show"
            )
        if any(lacks_screen(test.message) and not test.group for test in grade.tests):
            yield from filter(None, [suggest_dialogs(assignment.settings, read_solution(assignment))])
        if any(test.verdict in LIMIT_VERDICTS for test in grade.tests):
            yield RAISE_LIMITS
        if grade.rubric and grade.rubric.environment and grade.rubric.environment.unresolved:
            yield f"An unresolved dependency may be the cause: {RESOLVE_DEPENDENCY}"
