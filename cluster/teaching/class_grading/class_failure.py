"""Warns if any program earns all points."""

from __future__ import annotations

from cluster.teaching.scoring.points.rubric import Rubric


def warn_of_idle_program(rubric: Rubric | None) -> list[str]:
    """Return the last line of a summary if the tests can't tell any program from one that does nothing."""
    if rubric is None or not rubric.idle_program_earns_all:
        return []
    return ["A program that does nothing gets all points of the tests: correct them before you use a grade"]
