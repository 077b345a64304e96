"""The part of an assignment that may appear in feedback: everything but its hidden unit tests.

A submission can print whatever its JVM has. So all tests run in one job, and the visible tests run in a
second job without this content. Feedback takes its texts only from the second job, and
`points.visible_outcomes` chooses the verdicts. The rule is the same for `grade` and for exercises.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

import attrs

from cluster.api.requests import Content
from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_main_classes
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import REPLACEABLE, FileReason
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.points.helper_classes import select_helpers
from cluster.teaching.scoring.points.java_names import collect_words
from cluster.teaching.scoring.points.rubric import Item
from cluster.teaching.scoring.points.source_roles import find_reachable
from cluster.teaching.scoring.tasks.hidden_tests import blank_hidden_tests
from cluster.teaching.scoring.tasks.task import omit_files

_WITHHELD = frozenset({FileReason.IN_TEST_FOLDER, FileReason.REFERENCE, FileReason.UNKNOWN})
"""The reasons of the supplied sources that students do not get, unless an exercise shows them on request."""

_GIVEN = REPLACEABLE | {
    FileReason.INTERFACE,
    FileReason.USED_BY_SOLUTION,
    FileReason.STARTED_BY_SOLUTION,
    FileReason.SUPPORTS_TESTS,
}
"""The reasons of the supplied sources that students get, wherever those lie."""

_FILLER = "NoVisibleTests"
"""A test class for a job that only compiles the submission: the worker reports an error without any test."""


@attrs.frozen
class VisiblePart:
    """The files for the job of the visible tests.

    Attributes:
        tests: the test sources by name, without the hidden tests.
        helpers: provided sources that only hidden tests use.
        data: paths of the data files that only hidden tests need.
        withheld: names of the helpers that are not meant for students. No job whose output they see has them,
            even if the submission names them.
    """

    tests: Mapping[str, str]
    helpers: Sequence[SourceFile]
    data: frozenset[str]
    withheld: frozenset[str] = frozenset()

    def select_files(self, files: Mapping[str, Content], own: Iterable[str]) -> dict[str, Content]:
        """Return the visible tests' files, given those of all tests and the submission's sources."""
        usable = [helper for helper in self.helpers if not is_test_utility(helper)]
        used = find_reachable(usable, collect_words(own)) if usable else []
        unused = {helper.name for helper in self.helpers if helper not in used}
        return {**omit_files(files, self.data | self.withheld | unused), **self.tests}


def find_visible_part(assignment: Assignment, items: Sequence[Item]) -> VisiblePart:
    """Separate the hidden tests from an assignment."""
    tests = _remove_hidden_tests(assignment, items)
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    tested = find_reachable(supplied, collect_words(assignment.tests.values()))

    # A source that the tests use is a helper of the hidden ones, unless public code needs it too.
    public_code = list(tests.values())
    public_code += [source.text for source in supplied if source not in tested]
    if assignment.settings.strict:  # each job needs what a submission may use
        public_code += [source.text for source in set(tested).difference(select_helpers(assignment))]
    needed = find_reachable(tested, collect_words(public_code))
    helpers = [source for source in tested if source not in needed]

    withheld = {helper.name for helper in set(helpers).difference(_find_needed_sources(assignment, helpers))}
    data = (path for file in assignment.data if file.is_hidden for path in file.paths)
    return VisiblePart(tests, helpers, frozenset(data), frozenset(withheld))


def _remove_hidden_tests(assignment: Assignment, items: Sequence[Item]) -> dict[str, str]:
    """Return the test sources without the hidden tests, and with a filler if no test remains."""
    hidden = {item.unit.overload_key for item in items if item.unit and item.hidden}
    visible = {item.unit.overload_key for item in items if item.unit and not item.hidden}
    tests = blank_hidden_tests(assignment.tests, hidden, visible)
    if not visible:
        first = read_declarations(next(iter(assignment.tests.values())))
        header = f"package {first.package}; " if first.package else ""
        filler = f"{header}public class {_FILLER} {{ @org.junit.jupiter.api.Test void compiles() {{ }} }}"
        tests[f"{first.folder}{_FILLER}.java"] = filler
    return tests


def find_given(assignment: Assignment) -> list[SourceFile]:
    """Return the supplied sources that are meant for students. The others may be the tests' own oracle."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    candidates = [source for source in supplied if source.reason not in _WITHHELD]
    # An exercise shows what the solution has copied. Nothing says that the students of `grade` have had it.
    reasons = _GIVEN | {FileReason.UNCHANGED_BY_SOLUTION} if assignment.is_exercise else _GIVEN
    known = [each for each in candidates if each.reason in reasons or _is_handed_out(each, assignment)]
    starter = assignment.select(Role.STUDENT)
    words = collect_words(source.text for source in (*starter, *known))
    return [*known, *find_reachable(candidates, words)]


def find_shown(assignment: Assignment) -> list[SourceFile]:
    """Return the sources of `find_given`, and the supplied ones that an exercise shows on request."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    shown = (each for each in supplied if matches_pattern(each.path, assignment.shown))
    return [*find_given(assignment), *shown]


def _is_handed_out(source: SourceFile, assignment: Assignment) -> bool:
    """Whether the layout or a setting says that students have a source."""
    return source.in_main or matches_pattern(source.path, assignment.settings.provided_files)


def _find_needed_sources(assignment: Assignment, helpers: Sequence[SourceFile]) -> list[SourceFile]:
    """Return the supplied sources that students have, or that an input/output test may start."""
    needed = find_given(assignment)
    if assignment.is_exercise:
        needed += [helper for helper in helpers if matches_pattern(helper.path, assignment.shown)]
    else:  # no list says what students have, but they need what the solution needs
        usable = [helper for helper in helpers if not is_test_utility(helper)]
        needed += find_reachable(usable, collect_words(read_solution(assignment)))
    if assignment.cases:
        needed += [helper for helper in helpers if find_main_classes(helper.text)]
    return needed + find_reachable(helpers, collect_words(source.text for source in needed))


def read_solution(assignment: Assignment) -> Iterator[str]:
    """Yield the solution's versions of the students' classes. Its folder may also have the tests."""
    teachers_classes = assignment.list_types(Role.TEST, Role.PROVIDED)
    for file in assignment.solution:
        if file.name.endswith(".java"):
            text = file.read_source()
            declarations = read_declarations(text)
            if not declarations.imports_junit and teachers_classes.isdisjoint(declarations.types):
                yield text


def is_test_utility(source: SourceFile) -> bool:
    """Whether a source only serves tests, as its folder or its imports show, or an unknown reason may say."""
    return (
        source.reason in {FileReason.IN_TEST_FOLDER, FileReason.UNKNOWN}
        or read_declarations(source.text).imports_junit
    )
