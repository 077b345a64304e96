"""The part of an assignment that may appear in feedback: everything but its hidden unit tests.

A submission can print whatever its JVM has. So all tests run in one job, which decides the points, and the
visible tests run in a second job without this content. Feedback takes its texts only from the second job.
The rule is the same for `grade` and for exercises.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from posixpath import basename

import attrs

from cluster.api.requests import Content
from cluster.source.declarations import read_declarations
from cluster.source.hidden_tests import blank_hidden_tests
from cluster.source.java_text import find_main_classes
from cluster.source.junit_source import Outline
from cluster.source.lexer import blank_comments
from cluster.teaching.scoring.model.assignment import IN_TEST_FOLDER, Assignment, DataFile, Role, SourceFile
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.points.helper_classes import select_helpers
from cluster.teaching.scoring.points.java_names import collect_literals, collect_words
from cluster.teaching.scoring.points.protection import JUNIT_FILES
from cluster.teaching.scoring.points.rubric import Item
from cluster.teaching.scoring.points.source_roles import INTERFACE, find_reachable
from cluster.teaching.scoring.tasks.secret_data import classify_data
from cluster.teaching.scoring.tasks.task import omit_files
from cluster.text_files import decode_source

NEEDED = "the solution uses it"
"""The reason for the role of a provided source that an exercise shows, although nothing else says so."""

REFERENCE = "a reference solution"
"""The reason for the role of a source that an exercise withholds, wherever it lies."""

_FILLER = "NoVisibleTests"
"""A test class for a job that only compiles the submission: the worker reports an error without any test."""


@attrs.frozen
class VisiblePart:
    """The files for the job of the visible tests.

    Attributes:
        tests: the test sources by name, without the hidden tests.
        helpers: provided sources that only hidden tests use.
        data: paths of the data files that only hidden tests may open.
        withheld: those of both that are not meant for students. No job whose output they see has them, even
            if the submission names them.
        doubtful: the files in that job that hidden tests may use, and that no visible test names; also
            the tests' helpers with a member that only hidden tests name.
    """

    tests: Mapping[str, str]
    helpers: Sequence[SourceFile]
    data: frozenset[str]
    withheld: frozenset[str] = frozenset()
    doubtful: frozenset[str] = frozenset()

    def select_files(self, files: Mapping[str, Content], own: Iterable[str]) -> dict[str, Content]:
        """Return the visible tests' files, given those of all tests and the submission's sources."""
        usable = [helper for helper in self.helpers if not _is_test_utility(helper)]
        used = find_reachable(usable, collect_words(own)) if usable else []
        unused = {helper.name for helper in self.helpers if helper not in used}
        public = omit_files(files, self.data | self.withheld | unused)
        return {**public, **self.tests}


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

    # Likewise, a data file is secret unless public code names it.
    public_code += [source.text for source in (*needed, *assignment.select(Role.STUDENT))]
    public_literals = collect_literals(public_code)
    test_code = [*assignment.tests.values(), *(helper.text for helper in helpers)]
    hidden_literals = collect_literals(test_code) - public_literals
    data = classify_data(assignment.data, public_literals, hidden_literals, assignment.shown or ())

    withheld = _find_withheld(assignment, helpers, data.secret)
    doubtful = _find_doubtful_sources(assignment, tested, tests)
    doubtful |= {file.path for file in data.unknown if not file.path.startswith(JUNIT_FILES)}
    secret_paths = frozenset(path for file in data.secret for path in file.paths)
    return VisiblePart(tests, helpers, secret_paths, withheld, frozenset(doubtful - withheld))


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


def _find_doubtful_sources(
    assignment: Assignment, tested: Sequence[SourceFile], visible_tests: Mapping[str, str]
) -> set[str]:
    """Return the sources that may hold a secret: only hidden tests use them, or one of their members."""
    visible_words = collect_words(visible_tests.values())
    hidden_words = collect_words(assignment.tests.values()) - visible_words
    used_by_visible = find_reachable(tested, visible_words)
    doubtful = set()
    for source in tested:
        if source in used_by_visible:
            is_doubtful = _is_test_utility(source) and _declares_member(source, hidden_words)
        else:
            is_doubtful = not _is_handed_out(source, assignment)
        if is_doubtful:
            doubtful.add(source.name)
    return doubtful


def find_given(assignment: Assignment) -> list[SourceFile]:
    """Return the supplied sources that are meant for students. The others may be the tests' own oracle."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    candidates = [source for source in supplied if source.reason not in {IN_TEST_FOLDER, REFERENCE}]
    known = []
    for source in candidates:
        if source.reason in {INTERFACE, NEEDED} or _is_handed_out(source, assignment):
            known.append(source)
    starter = assignment.select(Role.STUDENT)
    words = collect_words(source.text for source in (*starter, *known))
    return [*known, *find_reachable(candidates, words)]


def find_shown(assignment: Assignment) -> list[SourceFile]:
    """Return the sources of `find_given`, and the supplied ones that an exercise shows on request."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    return [
        *find_given(assignment),
        *(each for each in supplied if matches_pattern(each.path, assignment.shown or ())),
    ]


def _is_handed_out(source: SourceFile, assignment: Assignment) -> bool:
    """Whether the layout or a setting says that students have a source."""
    return source.in_main or matches_pattern(source.path, assignment.settings.provided_files)


def _find_withheld(
    assignment: Assignment, helpers: Sequence[SourceFile], data: Sequence[DataFile]
) -> frozenset[str]:
    """Return the names of the hidden tests' files that neither students nor input/output tests need."""
    needed = _find_needed_sources(assignment, helpers)
    withheld = {helper.name for helper in helpers if helper not in needed}
    mentions = collect_literals(source.text for source in needed)
    for case in assignment.cases:
        mentions.update(case.args)
    named_parts = {part for mention in mentions for part in mention.split("/")}
    inputs = b"\n".join(case.stdin for case in assignment.cases)
    for file in data:
        is_named = not named_parts.isdisjoint(file.path.split("/"))
        if not is_named and basename(file.path).encode() not in inputs:
            withheld.update(file.paths)
    return frozenset(withheld)


def _find_needed_sources(assignment: Assignment, helpers: Sequence[SourceFile]) -> list[SourceFile]:
    """Return the supplied sources that students have, or that an input/output test may start."""
    needed = find_given(assignment)
    if assignment.shown is None:  # no list says what students have, but they need what the solution needs
        usable = [helper for helper in helpers if not _is_test_utility(helper)]
        needed += find_reachable(usable, collect_words(read_solution(assignment)))
    else:
        needed += [helper for helper in helpers if matches_pattern(helper.path, assignment.shown)]
    if assignment.cases:
        needed += [helper for helper in helpers if find_main_classes(helper.text)]
    return needed + find_reachable(helpers, collect_words(source.text for source in needed))


def read_solution(assignment: Assignment) -> Iterator[str]:
    """Yield the solution's versions of the students' classes. Its folder may also have the tests."""
    teachers_classes = assignment.list_types(Role.TEST, Role.PROVIDED)
    for file in assignment.solution:
        if file.name.endswith(".java"):
            text = decode_source(file.read()).text
            declarations = read_declarations(text)
            if not declarations.imports_junit and teachers_classes.isdisjoint(declarations.types):
                yield text


def _declares_member(source: SourceFile, names: set[str]) -> bool:
    (members,) = Outline([blank_comments(source.text)]).members
    return any(not names.isdisjoint(member.names) for member in members)


def _is_test_utility(source: SourceFile) -> bool:
    return source.reason == IN_TEST_FOLDER or read_declarations(source.text).imports_junit
