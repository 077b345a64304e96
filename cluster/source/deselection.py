"""Turns the tests that a build excludes into ordinary methods, which JUnit and the rubric do not see.

The code stays, because the other tests may use it, and lines keep their numbers.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping

import attrs

from cluster.source.java_text import find_constants, find_imports
from cluster.source.junit_source import DeclaredTest, Member, Outline, find_annotation_spans, uses_jupiter
from cluster.source.lexer import blank, mask_code, strip_code

_TAG_VALUE = re.compile(r'"([^"]*)"|(?<![@\w.$])([\w.$]++)(?!=)')
_CREATION = re.compile(r"\bnew\s+([\w$]+)")
_CATEGORY = re.compile(r"([\w$]+)\.class")


@attrs.frozen
class TaggedTest:
    """A test, as a build's filters see it.

    Attributes:
        file: the name of the source that declares its top-level class.
        tags: its tags, and the names of its JUnit 4 categories. None if the sources do not show them all.
    """

    file: str
    test_class: str
    method: str
    tags: frozenset[str] | None
    is_jupiter: bool

    def __str__(self) -> str:
        """Return its name in messages."""
        return f"{self.test_class.rpartition('.')[2]}.{self.method}"


def list_tagged_tests(sources: Mapping[str, str]) -> list[TaggedTest]:
    """Return the tests of some sources."""
    return [tagged for tagged, _declared in _Index(sources).tests]


def deselect_tests(sources: Mapping[str, str], is_excluded: Callable[[TaggedTest], bool]) -> dict[str, str]:
    """Return the sources without the excluded tests, as far as the other tests are not affected.

    A method that an included test inherits too stays, unless its class has only excluded tests.
    """
    index = _Index(sources)
    methods: dict[bool, set[Member]] = {True: set(), False: set()}
    classes: dict[bool, set[Member]] = {True: set(), False: set()}
    for tagged, test in index.tests:
        excluded = is_excluded(tagged)
        methods[excluded].update(index.outline.find_methods(test.test_class, test.method, test.parameters))
        classes[excluded].add(index.outline.find_outermost(test.test_class))
    created = {name for text in sources.values() for name in _CREATION.findall(strip_code(text))}
    unused = {each for each in classes[True] - classes[False] if created.isdisjoint(each.names)}
    plain = methods[True] - methods[False]
    return {
        name: _edit(text, members, plain, unused)
        for (name, text), members in zip(sources.items(), index.outline.members, strict=True)
    }


def _edit(text: str, members: list[Member], plain: Collection[Member], abstract: Collection[Member]) -> str:
    edits = [
        (start, end, blank(text[start:end]))
        for member in members
        if member in plain
        for start, end in find_annotation_spans(text, member)
    ]
    code = mask_code(text)
    for member in members:
        if member in abstract:
            declaration = re.compile(
                rf"(?:\bfinal(\s+(?:\w+\s+)?))?\b(class\s+{re.escape(member.names[0])})\b"
            )
            if found := declaration.search(code, member.start, member.header_end):
                edits.append((found.start(), found.end(), f"{found[1] or ''}abstract {found[2]}"))
    parts = []
    position = 0
    for start, end, replacement in sorted(edits):
        parts += [text[position:start], replacement]
        position = end
    return "".join(parts) + text[position:]


class _Index:
    def __init__(self, sources: Mapping[str, str]) -> None:
        self.outline = Outline(sources.values())
        self._constants = find_constants(sources.values())
        self._imports = {name: find_imports(text) for name, text in sources.items()}
        self._files = {
            member: name for name, each in zip(sources, self.outline.members, strict=True) for member in each
        }
        self._old = {name for name, text in sources.items() if not uses_jupiter(text)}
        self.tests = [(self._describe(test), test) for test in self.outline.list_tests()]

    def _describe(self, test: DeclaredTest) -> TaggedTest:
        file = self._files[self.outline.find_outermost(test.test_class)]
        methods = self.outline.find_methods(test.test_class, test.method, test.parameters)
        is_jupiter = not methods or self._files[methods[-1]] not in self._old
        tags = list(self._list_tags(test, file))
        known = frozenset(tag for tag in tags if tag is not None)
        return TaggedTest(file, test.test_class, test.method, None if None in tags else known, is_jupiter)

    def _list_tags(self, test: DeclaredTest, file: str) -> Iterator[str | None]:
        for annotation in self.outline.find_annotations(test):
            value = annotation.elements.get("value", "")
            if annotation.name in {"Tag", "Tags"}:
                yield from (
                    self._resolve(name) if name else text.strip() for text, name in _TAG_VALUE.findall(value)
                )
            elif annotation.name == "Category":
                for name in _CATEGORY.findall(value):
                    yield name
                    yield from self.outline.find_supertypes(name)
                    yield from (each for each in self._imports[file] if each.endswith(f".{name}"))

    def _resolve(self, constant: str) -> str | None:
        values = self._constants.get(constant.rpartition(".")[2], ())
        found = re.fullmatch(r'"([^"]*)"', next(iter(values))) if len(values) == 1 else None
        return found[1] if found else None
