"""The part of an assignment that may appear in feedback: everything but its hidden unit tests.

A submission can print whatever its JVM has. So all tests run in one job, which decides the points, and the
visible tests run in a second job without this content. Feedback takes its texts only from the second job.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

import attrs

from cluster.grading.model.assignment import IN_TEST_FOLDER, Assignment, Role, SourceFile
from cluster.grading.scoring.rubric import Item
from cluster.grading.scoring.source_roles import find_reachable
from cluster.grading.sources.hidden_tests import blank_hidden_tests
from cluster.grading.sources.java_text import find_literals, find_words
from cluster.java_source import read_declarations

_FILLER = "NoVisibleTests"
"""A test class for a job that only compiles the submission: the worker reports an error without any test."""


@attrs.frozen
class VisiblePart:
    """The files for the job of the visible tests.

    Attributes:
        tests: the test sources by name, without the hidden tests.
        helpers: provided sources that only hidden tests use.
        data: paths of the data files that only hidden tests name.
    """

    tests: Mapping[str, str]
    helpers: Sequence[SourceFile]
    data: frozenset[str]

    def select_files(self, files: Mapping[str, object], own: Iterable[str]) -> dict[str, object]:
        """Return the visible tests' files, given those of all tests and the submission's sources."""
        usable = [each for each in self.helpers if not _is_test_utility(each)]
        used = find_reachable(usable, _find_all_words(own)) if usable else []
        secret = self.data | {each.name for each in self.helpers if each not in used}
        return {**{name: each for name, each in files.items() if name not in secret}, **self.tests}


def find_visible_part(assignment: Assignment, items: Sequence[Item]) -> VisiblePart:
    """Separate the hidden tests from an assignment."""
    hidden = {item.unit[:3] for item in items if item.unit and item.hidden}
    visible = {item.unit[:3] for item in items if item.unit and not item.hidden}
    tests = blank_hidden_tests(assignment.tests, hidden, visible)
    if not visible:
        first = read_declarations(next(iter(assignment.tests.values())))
        header = f"package {first.package}; " if first.package else ""
        test = f"{header}public class {_FILLER} {{ @org.junit.jupiter.api.Test void compiles() {{ }} }}"
        tests[f"{first.folder}{_FILLER}.java"] = test
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    tested = find_reachable(supplied, _find_all_words(assignment.tests.values()))
    public = [*tests.values(), *(source.text for source in supplied if source not in tested)]
    needed = find_reachable(tested, _find_all_words(public))
    helpers = [source for source in tested if source not in needed]
    public += [source.text for source in (*needed, *assignment.select(Role.STUDENT))]
    named = _find_path_parts([*assignment.tests.values(), *(source.text for source in helpers)])
    shown = _find_path_parts(public)
    data = [file for file in assignment.data if _is_secret(file.paths[0], named, shown)]
    return VisiblePart(tests, helpers, frozenset(path for file in data for path in file.paths))


def _is_test_utility(source: SourceFile) -> bool:
    return source.reason == IN_TEST_FOLDER or read_declarations(source.text).imports_junit


def _find_all_words(sources: Iterable[str]) -> set[str]:
    return {word for text in sources for word in find_words(text)}


def _find_path_parts(sources: Iterable[str]) -> set[str]:
    return {part for text in sources for literal in find_literals(text) for part in literal.split("/")}


def _is_secret(path: str, named: set[str], shown: set[str]) -> bool:
    """Whether only hidden code names a file, or else the nearest of its folders that any code names."""
    part = next((each for each in reversed(path.split("/")) if each in named or each in shown), None)
    return part is not None and part not in shown
