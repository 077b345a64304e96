"""Queries on an assignment's sources, for `assignments.roles` and for the code that applies the roles."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping

from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_words, is_pure_interface
from cluster.source.lexer import strip_code
from cluster.source.usage import find_used
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.java_names import collect_words

_GAP = re.compile(r"TODO|FIXME|UnsupportedOperationException|(?i:your code|implement (?:me|this))")
_STUB = re.compile(r"\)\s*+\{\s*+return\s++(?:null|false|0|0\.0|-1)\s*+;\s*+\}")


def find_reachable(sources: Iterable[SourceFile], words: Iterable[str]) -> list[SourceFile]:
    """Return the sources whose classes these words name, directly or through other sources."""
    return find_used({source: source.text for source in sources}, set(words), any_package=True)


def looks_unfinished(text: str) -> bool:
    """Whether a source has a mark of a gap, a method that only returns a default, or nothing to implement."""
    code = strip_code(text)
    has_no_methods = is_pure_interface(text) and ("@interface" in code or "(" not in code) and "=" not in code
    return bool(_GAP.search(text) or _STUB.search(code)) or has_no_methods


def may_replace(source: SourceFile, text: str) -> bool:
    """Whether a submission's version counts in place of a fallback source that is not locked."""
    return source.reason is not FileReason.PROJECT_INTERFACE or (
        is_pure_interface(text) and "=" not in strip_code(text)
    )


def is_movable(source: SourceFile) -> bool:
    """Whether students may have moved a locked class to another package, along with their own classes."""
    is_copied = source.reason in {FileReason.STARTED_BY_SOLUTION, FileReason.UNCHANGED_BY_SOLUTION}
    return source.role is Role.PROVIDED and source.inferred and (source.in_main or is_copied)


def find_moved(movable: Collection[SourceFile], own: Mapping[str, str]) -> dict[str, SourceFile]:
    """Return the originals of a submission's sources, by name, if it has nothing in their packages."""
    if not movable:
        return {}
    declared = {name: read_declarations(text) for name, text in own.items()}
    packages = {each.package for each in declared.values()}
    left = (each for each in movable if read_declarations(each.text).package not in packages)
    originals = {simple: source for source in left for simple in source.types}
    return {name: originals[simple] for name in own for simple in declared[name].types if simple in originals}


def find_test_words(assignment: Assignment) -> set[str]:
    """Return the words in the tests and in the provided sources that they use."""
    words = collect_words(assignment.tests.values())
    for case in assignment.cases:
        words |= find_words(case.call.text if case.call else case.main_class)
    utilities = find_reachable(assignment.select(Role.PROVIDED), words)
    return words | collect_words(source.text for source in utilities)
