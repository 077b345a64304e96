"""Tells the teacher if right code loses points because protected tests make the data files read-only."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Sequence
from itertools import islice
from typing import Any

import attrs

from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths
from cluster.source.java_text import find_literals
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.protection import Policy, select_tests
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.job_queue import Step

_READ_ONLY = "protected tests make the assignment's data files and their folders read-only"
_SUGGESTED_MAX = 5


def check_read_only_data(
    assignment: Assignment,
    policy: Policy,
    solution: Iterable[str],
    reference: ProgramOutcome,
    run_solution: Callable[[Policy], Generator[Step, Any, ProgramOutcome]],
) -> Generator[Step, Any, list[str]]:
    """Return the warnings, given the solution's sources and the result of the teacher's own code.

    A solution that fails a test runs again with all data writable, which shows whether that is the cause.
    """
    read_only = [
        file.module_path for file in assignment.data if not policy.is_writable(file, file.module_path)
    ]
    if not policy.is_protected or not read_only:
        return []
    texts = [source.text for source in assignment.sources]
    remedy = _describe_remedy(read_only, [*solution, *texts])
    if not assignment.solution:
        named = _select_named(read_only, texts)
        if not named:
            return []
        return [f"Tests fail if they change {abbreviate(named)}, because {_READ_ONLY}: {remedy}"]
    failed = select_tests(reference, Verdict.FAILED) | select_tests(reference, Verdict.ERROR)
    if not failed:
        return []
    writable = yield from run_solution(attrs.evolve(policy, writable=("*",)))
    gained = sorted(select_tests(writable, Verdict.PASSED) - select_tests(reference, Verdict.PASSED))
    if not gained:
        return []
    tests = abbreviate([f"{test_class.rpartition('.')[2]}.{method}" for test_class, method in gained])
    return [f"The solution fails {tests} because {_READ_ONLY}: {remedy}"]


def _select_named(paths: Sequence[str], sources: Sequence[str]) -> list[str]:
    """Return the paths that a string in the sources names."""
    literals: list[str] = []
    for text in sources:
        literals += find_literals(text)
    named = NamedPaths(literals, paths)
    return [path for path in paths if named.has(path)]


def _describe_remedy(paths: Sequence[str], sources: Sequence[str]) -> str:
    """Suggest the top-level files and folders with which a string begins, or else the first one."""
    roots = sorted({path.partition("/")[0] for path in paths})
    named = (root for root in roots if _begins_a_string(root, sources))
    suggested = list(islice(named, _SUGGESTED_MAX)) or [roots[0]]
    return (
        "write to a new folder instead, or list the files and folders that may change in assignment.yml, as "
        f"in `writable_files: [{', '.join(suggested)}]`"
    )


def _begins_a_string(path: str, sources: Sequence[str]) -> bool:
    return any(f'"{path}' in text or f'"./{path}' in text for text in sources)
