"""Finds starter code that belongs to another task, such as that of a template."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from cluster.formatting import abbreviate
from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.tasks.visible_part import read_solution

_METHOD = re.compile(
    r"(?<![\w$])(?!(?:if|for|while|switch|catch)\b)([a-z][\w$]*+)\s*+\([^(){};]*+\)[\w\s,.]*+\{"
)
_CALLED = re.compile(r"(?<![\w$])([\w$]++)\s*+\(")


def check_starter_methods(assignment: Assignment) -> Iterator[str]:
    """Yield a note if the starter code has none of the called methods, but one that the solution lacks.

    Starter code without any such method is right if students write the methods from the statement.
    """
    starter = assignment.select(Role.STUDENT)
    given = _find_methods(source.text for source in starter)
    solved = _find_methods(read_solution(assignment))
    calls = (strip_code(case.call.text) for case in assignment.cases if case.call)
    called = solved.intersection(name for call in calls for name in _CALLED.findall(call))
    if called and called.isdisjoint(given) and (foreign := given - solved - {"main"}):
        paths = abbreviate([each.path for each in starter])
        yield (
            f"The starter code has {abbreviate(sorted(foreign))}, but the tests call "
            f"{abbreviate(sorted(called))}: change {paths} to fit the task"
        )


def _find_methods(sources: Iterable[str]) -> set[str]:
    return {name for text in sources for name in _METHOD.findall(strip_code(text))}
