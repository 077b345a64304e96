"""Finds the reference solutions among an assignment's sources, such as a `BankSolution` beside `Bank`."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping

import attrs

from cluster.source.declarations import read_declarations
from cluster.source.junit_source import Outline
from cluster.source.lexer import blank_comments, strip_code
from cluster.teaching.scoring.model.assignment import Assignment, FileRole, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.points.java_names import collect_words
from cluster.teaching.scoring.points.source_roles import find_reachable, find_test_words
from cluster.teaching.scoring.points.trusted_classes import (
    REFERENCE_AFFIX,
    REFERENCE_PACKAGE,
    is_named_like_reference,
)
from cluster.teaching.scoring.tasks.visible_part import read_solution

_OBJECT_METHODS = frozenset({"equals", "hashCode", "toString"})


def withhold_references(assignment: Assignment, shown: Collection[str]) -> Assignment:
    """Make references, with the classes named like them that they use, helpers of the tests or unused."""
    if not (references := [*_find_references(assignment, shown)]):
        return assignment
    supplied = assignment.select(Role.UNDECIDED)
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
    return attrs.evolve(
        assignment,
        sources=tuple(sorted((*others, *helpers), key=lambda source: source.path)),
        other_files=(*assignment.other_files, *ignored),
    )


def _find_references(assignment: Assignment, shown: Collection[str]) -> Iterator[SourceFile]:
    """Yield the sources that are named like a solution of a students' class, and have its methods."""
    candidates = [each for each in assignment.sources if _is_named_like_reference(each)]
    if not candidates:
        return
    starter = assignment.select(Role.STUDENT, Role.UNDECIDED)
    written = {
        name: text
        for text in (*(source.text for source in starter), *read_solution(assignment))
        if not REFERENCE_PACKAGE.search(read_declarations(text).package)
        for name in read_declarations(text).types
    }
    tested = find_test_words(assignment)
    kept = (*assignment.settings.student_files, *assignment.settings.show, *shown)
    for source in candidates:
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


def _is_named_like_reference(source: SourceFile) -> bool:
    return any(map(is_named_like_reference, read_declarations(source.text).names()))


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
