"""Chooses the remedies for a package that the assignment imports, and that the cluster lacks."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Sequence

from cluster.formatting import abbreviate
from cluster.source.declarations import find_declared_types, find_identifiers
from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role, SourceFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.points.source_roles import find_reachable

LOMBOK = "lombok"

_UNSUPPORTED = {
    LOMBOK: "Lombok is not supported: replace its annotations with plain Java",
    "javafx": "JavaFX's windows do not run here: test only classes without them. For its properties, "
    "collections and `Pair`, put the jar of javafx.base into the folder `lib`",
}
_UNSUPPORTED_GROUPS = frozenset({"org.projectlombok", "org.openjfx", "org.testfx"})
_ADD_LIBRARY = "Put the library's jar into the folder `lib`, or list it under `dependencies`"


def doubt_missing_packages(
    assignment: Assignment, environment: Environment, packages: Sequence[str], solution: Collection[str]
) -> Doubt:
    """Return the doubt with the files that cause it. `solution` has the texts of the solution's sources."""
    pattern = re.compile(rf"(?<![\w.])(?:{'|'.join(map(re.escape, packages))})\.")
    importing = [source for source in assignment.sources if pattern.search(strip_code(source.text))]
    cause = f"the assignment needs the package {', '.join(packages)}, which the cluster lacks"
    if importing:
        cause += f" ({abbreviate([source.path for source in importing])} uses it)"
    if error := environment.unresolved or environment.resolution_error:
        cause += f". {error}"
    unsupported = next(filter(None, (_UNSUPPORTED.get(name.partition(".")[0]) for name in packages)), "")
    answers = [Answer(unsupported or _ADD_LIBRARY)]
    dependent = _find_dependent(assignment, importing)
    has_other_tests = assignment.cases or set(assignment.select(Role.TEST)).difference(dependent)
    if dependent and has_other_tests and (unsupported or _is_uncovered(assignment, dependent, solution)):
        settings = {"leave_out": _shorten_paths(assignment, dependent)}
        if environment.unresolved_groups and _UNSUPPORTED_GROUPS.issuperset(environment.unresolved_groups):
            settings["dependencies"] = []
        answers.append(Answer("Grade without that part", settings))
    if not solution and not unsupported:
        answers.append(Answer("If students write this package, add your solution in the folder `solution`"))
    return Doubt(cause, tuple(answers), code=codes.MISSING_LIBRARY)


def _is_uncovered(assignment: Assignment, sources: Sequence[SourceFile], solution: Collection[str]) -> bool:
    """Whether there is a solution, and these sources use none of its classes."""
    own = set(solution) - assignment.source_texts  # a solution may be a copy of the whole project
    solved = {name for text in own for name in find_declared_types(text)}
    return bool(solution) and all(solved.isdisjoint(find_identifiers(source.text)) for source in sources)


def _find_dependent(assignment: Assignment, importing: Sequence[SourceFile]) -> list[SourceFile]:
    """Return the sources that do not compile without these."""
    broken = set(importing)
    sources = assignment.sources
    used = ([source, *find_reachable(sources, find_identifiers(source.text))] for source in sources)
    return [each[0] for each in used if not broken.isdisjoint(each)]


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
