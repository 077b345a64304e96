"""Chooses the remedy for a package that the assignment imports, and that no library has."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Sequence

from cluster.formatting import abbreviate
from cluster.source.declarations import find_declared_types, find_identifiers
from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.offers import offer_list
from cluster.teaching.scoring.points.source_roles import find_reachable

_ADD_LIBRARY = (
    "put the library's jar into the folder `lib`, or list it under `dependencies` in assignment.yml"
)


def describe_missing_packages(
    assignment: Assignment, packages: Sequence[str], solution: Collection[str]
) -> str:
    """Return the problem with the files that cause it. `solution` has the texts of the solution's sources."""
    pattern = re.compile(rf"(?<![\w.])(?:{'|'.join(map(re.escape, packages))})\.")
    importing = [source for source in assignment.sources if pattern.search(strip_code(source.text))]
    problem = (
        f"the assignment needs the package {', '.join(packages)}, which no library and no submission has"
    )
    if importing:
        problem += f" ({abbreviate([source.path for source in importing])} uses it)"
    if not solution:
        return (
            f"{problem}: {_ADD_LIBRARY}. If students write this package, add your solution in the folder "
            "`solution`"
        )
    dependent = _find_dependent(assignment, importing)
    if not dependent or not _can_leave_out(assignment, dependent, solution):
        return f"{problem}: {_ADD_LIBRARY}"
    setting = offer_list("leave_out", assignment.settings.leave_out, _shorten_paths(assignment, dependent))
    return (
        f"{problem}. The solution does not cover that part: write {setting} in assignment.yml. "
        f"To grade it too, {_ADD_LIBRARY}"
    )


def _can_leave_out(assignment: Assignment, sources: Sequence[SourceFile], solution: Collection[str]) -> bool:
    """Whether these sources use no class of the solution, and some test remains without them."""
    solved: set[str] = set()
    for text in solution:
        if not _is_given(assignment, text):
            solved.update(find_declared_types(text))
    is_separate = all(solved.isdisjoint(find_identifiers(source.text)) for source in sources)
    other_tests = set(assignment.select(Role.TEST)).difference(sources)
    return is_separate and bool(other_tests or assignment.cases)


def _is_given(assignment: Assignment, text: str) -> bool:
    """Whether a solution has a source only because it is a copy of the whole project."""
    return any(source.text == text for source in assignment.sources)


def _find_dependent(assignment: Assignment, importing: Sequence[SourceFile]) -> list[SourceFile]:
    """Return the sources that do not compile without these."""
    broken = set(importing)
    dependent = []
    for source in assignment.sources:
        used = find_reachable(assignment.sources, find_identifiers(source.text))
        if source in broken or not broken.isdisjoint(used):
            dependent.append(source)
    return dependent


def _shorten_paths(assignment: Assignment, sources: Sequence[SourceFile]) -> list[str]:
    """Return the paths of some sources, with a folder in place of all that it has."""
    listed = {source.path for source in sources}
    others = [file.path for file in assignment.files if file.path not in listed]
    paths = set()
    for path in listed:
        folder = posixpath.dirname(path)
        is_whole = "/" in folder and not any(other.startswith(f"{folder}/") for other in others)
        paths.add(folder if is_whole else path)
    return sorted(paths)
