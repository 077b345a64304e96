"""Corrects the files that an exercise shows: no reference solution, and all that the solution needs."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import attrs

from cluster.formatting import abbreviate
from cluster.source.declarations import find_declared_types, find_identifiers, read_declarations
from cluster.source.java_text import ENDING
from cluster.source.junit_source import Outline
from cluster.source.lexer import blank_comments, strip_code
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.assignment import Assignment, FileRole, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.points.java_names import collect_types, collect_words
from cluster.teaching.scoring.points.source_roles import find_reachable, find_test_words
from cluster.teaching.scoring.points.trusted_classes import REFERENCE_AFFIX, REFERENCE_PACKAGE
from cluster.teaching.scoring.published.version import PublicFile, Version
from cluster.teaching.scoring.tasks.visible_part import find_given, is_test_utility, read_solution

_SOURCE_ROOTS = ("", "src/", "src/main/java/")
_OBJECT_METHODS = frozenset({"equals", "hashCode", "toString"})


def select_student_files(assignment: Assignment) -> Assignment:
    """Withhold the reference solutions among the sources, and give students what the solution uses."""
    solution = [*read_solution(assignment)]
    assignment = _withhold(assignment, [*_find_references(assignment, solution)])
    names = {name for text in solution for name in find_identifiers(text) - find_declared_types(text)}
    given = find_given(assignment)
    sources = (
        source.with_role(source.role, FileReason.USED_BY_SOLUTION)
        if source.role is Role.PROVIDED
        and source.types & names
        and source not in given
        and not (source.reason is FileReason.REFERENCE or is_test_utility(source))
        else source
        for source in assignment.sources
    )
    return attrs.evolve(assignment, sources=tuple(sources))


def add_empty_starters(version: Version, assignment: Assignment, folder: Path) -> Version:
    """Add the starter files without a class, if the tests or the solution have a class of their name."""
    declared = assignment.list_types(*Role)
    written = collect_types(read_solution(assignment))
    wanted = {name + ENDING for name in (written or find_test_words(assignment)) - declared}
    roots = {*_SOURCE_ROOTS, *(source.path.removesuffix(source.name) for source in assignment.sources)}
    added = {}
    for file in assignment.other_files:
        name = file.path.rpartition("/")[2]
        if file.role is not Role.IGNORED or name not in wanted:
            continue
        text = entry_of(folder / file.path).read_source()
        name = read_declarations(text).folder + name
        is_empty = "{" not in text  # else it may be a solution that is commented out
        is_left_out = matches_pattern(file.path, assignment.settings.leave_out)
        if is_empty and file.path.removesuffix(name) in roots and not is_left_out:
            added[name] = PublicFile(file.path if assignment.modules else name, text.encode(), locked=False)
    return attrs.evolve(version, files=(*version.files, *added.values()))


def _find_references(assignment: Assignment, solution: Iterable[str]) -> Iterator[SourceFile]:
    """Yield the sources that are named like a solution of a students' class, and have its methods."""
    starter = assignment.select(Role.STUDENT, Role.UNDECIDED)
    written = {
        name: text
        for text in (*(source.text for source in starter), *solution)
        if not REFERENCE_PACKAGE.search(read_declarations(text).package)
        for name in read_declarations(text).types
    }
    tested = find_test_words(assignment)
    kept = (*assignment.settings.student_files, *assignment.shown)
    for source in assignment.sources:
        if (
            source.role is Role.TEST
            or source.reason is FileReason.IN_TEST_FOLDER
            or matches_pattern(source.path, kept)
        ):
            continue
        if REFERENCE_PACKAGE.search(read_declarations(source.text).package):
            originals = source.types & written.keys()
        elif source.role is Role.STUDENT:  # a test is named after it, or the solution has another version
            continue
        else:
            originals = frozenset(REFERENCE_AFFIX.sub("", name) for name in source.types) - source.types
        if any(_is_twin(source.text, name, written, tested) for name in originals):
            yield source


def _is_twin(text: str, name: str, written: Mapping[str, str], tested: set[str]) -> bool:
    """Whether a source could stand in for a class. Without that class's methods, the tests must show it."""
    if re.search(rf"\b(?:extends|implements)\s+{re.escape(name)}\b", strip_code(text)):
        return False
    own = _list_methods(text)
    if methods := _list_methods(written.get(name, "")):
        return 2 * len(own & methods) >= len(methods)
    return name in tested and not own.isdisjoint(tested)


def _list_methods(text: str) -> set[str]:
    (members,) = Outline([blank_comments(text)]).members
    return {name for each in members if each.parameters is not None for name in each.names} - _OBJECT_METHODS


def _withhold(assignment: Assignment, references: list[SourceFile]) -> Assignment:
    """Make references, with the classes named like them that they use, helpers of the tests or unused."""
    if not references:
        return assignment
    supplied = assignment.select(Role.UNDECIDED, Role.FALLBACK)
    parts = [each for each in supplied if any(map(REFERENCE_AFFIX.search, each.types))]
    references = [*{*references, *find_reachable(parts, collect_words(each.text for each in references))}]
    others = [source for source in assignment.sources if source not in references]
    words = collect_words(each.text for each in others) | find_test_words(assignment)
    used = find_reachable(references, words)
    helpers = (
        attrs.evolve(source.with_role(Role.PROVIDED, FileReason.REFERENCE), inferred=False, in_main=False)
        for source in used
    )
    ignored = (
        FileRole(source.path, Role.IGNORED, FileReason.REFERENCE)
        for source in references
        if source not in used
    )
    paths = abbreviate(sorted(source.path for source in references))
    warning = (
        f"{paths} looks like a reference solution, so students do not get it: "
        "if they write it, list it under `student_files` in assignment.yml"
    )
    return attrs.evolve(
        assignment,
        sources=tuple(sorted((*others, *helpers), key=lambda source: source.path)),
        other_files=(*assignment.other_files, *ignored),
        warnings=(*assignment.warnings, warning),
    )
