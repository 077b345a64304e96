"""Selects a student's tests and their helpers from a submission."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import pairwise

import attrs

from cluster.source.declarations import read_declarations
from cluster.source.deselection import deselect_tests
from cluster.source.junit_marks import has_test_mark
from cluster.source.junit_source import DeclaredTest, Member, Outline
from cluster.source.lexer import blank, strip_code
from cluster.source.usage import SourceIndex
from cluster.teaching.scoring.files.contents import read_test_folder
from cluster.teaching.scoring.model.files import Tree
from cluster.teaching.scoring.model.part import Finding
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.parts.faulty.flattening import split_tokens
from cluster.teaching.scoring.points.java_names import get_top_level_name

TestName = tuple[str, str]
"""A test's class without its package, which the worker may change, and its method without parameters."""

Body = tuple[str, ...]
"""The tokens of a method after its name."""


def name_test(test_class: str, method: str) -> TestName:
    """Return the name of a test, given as in a source or as in a result."""
    return test_class.rpartition(".")[2], method.partition("(")[0]


@attrs.frozen
class Suite:
    """A student's tests, as they are run with each version.

    Attributes:
        sources: the tests and the student's classes that they need, by name.
        classes: binary names of the classes that JUnit is given.
        places: each test, with the file and the line of its declaration.
    """

    sources: Mapping[str, str]
    data: Mapping[str, bytes]
    classes: tuple[str, ...]
    places: Mapping[TestName, tuple[str, int]]

    def remark(self, test: TestName, text: str) -> Finding:
        """Return a finding at the declaration of a test."""
        return Finding(*self.places[test], f"{test[0].replace('$', '.')}.{test[1]} {text}")

    def without(self, tests: Collection[TestName]) -> Suite:
        """Return the suite in which these tests are ordinary methods."""
        if not tests:
            return self
        sources = deselect_tests(self.sources, lambda each: name_test(each.test_class, each.method) in tests)
        return create_suite(sources, self.data)


def create_suite(sources: Mapping[str, str], data: Mapping[str, bytes]) -> Suite:
    outline = Outline(sources.values())
    places: dict[TestName, tuple[str, int]] = {}
    lines = _find_lines(sources, outline)
    owners: set[str] = set()
    for test, member in _list_methods(outline):
        places.setdefault(name_test(test.test_class, test.method), lines[member])
        parts = test.test_class.split("$")
        owners.update("$".join(parts[:count]) for count in range(1, len(parts) + 1))
    return Suite(sources, data, tuple(name for name in outline.list_classes() if name in owners), places)


def _find_lines(sources: Mapping[str, str], outline: Outline) -> dict[Member, tuple[str, int]]:
    lines = {}
    for (name, text), members in zip(sources.items(), outline.members, strict=True):
        line = 1
        position = 0
        for member in members:
            line += text.count("\n", position, member.start)
            lines[member] = (name, line)
            position = member.start
    return lines


def _list_methods(outline: Outline) -> Iterator[tuple[DeclaredTest, Member]]:
    for test in outline.list_tests():
        for member in outline.find_methods(test.test_class, test.method, test.parameters)[:1]:
            yield test, member


def list_bodies(sources: Mapping[str, str]) -> Iterator[tuple[DeclaredTest, str, Member, Body]]:
    """Yield each test with its file, its declaration and its body."""
    outline = Outline(sources.values())
    lines = _find_lines(sources, outline)
    for test, member in _list_methods(outline):
        file = lines[member][0]
        tokens = split_tokens(sources[file][member.start : member.end])
        pairs = enumerate(pairwise(tokens), 1)
        start = next((at for at, pair in pairs if pair == (test.method, "(")), 0)
        # The arguments of a parameterized test are in its annotations.
        yield test, file, member, (*(tokens[: start - 1] if test.parameters else ()), *tokens[start:])


def remove_copies(suite: Suite, known: Collection[Body]) -> tuple[Suite, list[TestName]]:
    """Return the suite without the known tests, and their names. A body may begin with the method's name."""
    tests = list_bodies(suite.sources) if known else ()
    copies = [each for each in tests if each[3] in known or (each[0].method, *each[3]) in known]
    spans: dict[str, set[tuple[int, int]]] = {}
    for _test, file, member, _body in copies:
        spans.setdefault(file, set()).add((member.start, member.end))
    sources = {name: "".join(_blank(text, spans.get(name, ()))) for name, text in suite.sources.items()}
    names = [name_test(test.test_class, test.method) for test, *_others in copies]
    return create_suite(sources, suite.data) if copies else suite, names


def _blank(text: str, spans: Iterable[tuple[int, int]]) -> Iterator[str]:
    position = 0
    for start, end in sorted(spans):
        yield from (text[position:start], blank(text[start:end]))
        position = end
    yield text[position:]


def read_suite(files: Tree, program: Contents, supplied: Collection[str]) -> Suite:
    """Return the tests of a submission, with those of its other classes that they name.

    Args:
        program: the submission outside `src/test`.
        supplied: simple names of the classes that each version has. The student's own are left out.

    Raises:
        Unreadable: the tests are too large.
    """
    tests = read_test_folder(files)
    sources = {**program.sources, **tests.sources}
    types = {name: read_declarations(text).types for name, text in sources.items()}
    own = {name: text for name, text in sources.items() if not any(each in supplied for each in types[name])}
    tested = {get_top_level_name(each.test_class) for each in Outline(own.values()).list_tests()}
    # A syntax error may hide a file's tests from the outline, and the student must learn of it.
    roots = [name for name in own if tested.intersection(types[name]) or has_test_mark(strip_code(own[name]))]
    needed = SourceIndex(own, any_package=True).find_used(roots=roots)
    return create_suite({name: own[name] for name in sorted(needed)}, {**program.data, **tests.data})
