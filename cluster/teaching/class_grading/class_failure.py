"""Decides what `grade` does if a whole class, or the solution, earns nothing, or any program earns all."""

from __future__ import annotations

from collections.abc import Sequence

from cluster.errors import ConfigError
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.zeros import Cause, diagnose, earns_nothing, summarize

_ADD_SOLUTION = "put your solution into the folder `solution`"
_ZEROS_MIN = 2
"""Without a solution, a single zero says nothing about the assignment."""


def warn_of_idle_program(rubric: Rubric | None) -> list[str]:
    """Return the last line of a summary if the tests can't tell any program from one that does nothing."""
    if rubric is None or not rubric.idle_program_earns_all:
        return []
    return ["A program that does nothing gets all points of the tests: correct them before you use a grade"]


def check_class(grades: Sequence[Grade]) -> str:
    """Return the last warning of a grading; empty if points, or the solution's, show that tests can pass.

    Raises:
        ConfigError: nobody earns anything, and the assignment is the cause.
    """
    rubric = grades[0].rubric
    if rubric is None or rubric.assignment.problem:
        return ""
    has_solution = bool(rubric.assignment.solution)
    if has_solution and not rubric.solution_failure:
        return ""
    zeros = _count_zeros(grades)
    if has_solution:
        if zeros:
            raise ConfigError(
                "neither the solution nor a submission earns a point, so no grades are written. "
                + rubric.solution_failure
            )
        return f"The solution earns nothing. {rubric.solution_failure}"
    if zeros < _ZEROS_MIN:
        return ""
    modules = dict.fromkeys(rubric.assignment.modules, ())
    diagnoses = [
        diagnose(grade, contents_of(grade.submission.files, modules=modules).sources.values())
        for grade in grades
        if grade.points is not None
    ]
    common = summarize(diagnoses)
    if common.cause is not Cause.OTHER:
        raise ConfigError(
            f"none of {zeros} submissions earns a point, so no grades are written. {common.describe()}. "
            f"If they are all wrong, {_ADD_SOLUTION}"
        )
    remedy = f"To verify the tests, {_ADD_SOLUTION}"
    return f"None of {zeros} submissions earns a point. {common.describe()}. {remedy}"


def _count_zeros(grades: Sequence[Grade]) -> int:
    """Return the number of known grades; 0 if one has points, or may get some in another run."""
    count = 0
    for grade in grades:
        if earns_nothing(grade):
            count += 1
        elif grade.points is not None or grade.inconclusive:
            return 0
    return count
