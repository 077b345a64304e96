"""Turns the tests that a build excludes into ordinary methods, which JUnit and the rubric do not see.

The code stays, because the other tests may use it, and lines keep their numbers.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping

import attrs

from cluster.source.declarations import unqualify
from cluster.source.edits import Edit, apply_edits
from cluster.source.java_text import find_constants, find_imports
from cluster.source.junit_source import DeclaredTest, Outline, Selection, uses_jupiter
from cluster.source.lexer import blank_range, mask_code, strip_code
from cluster.source.members import Member, find_annotation_spans

_TAG_VALUE = re.compile(r'"([^"]*)"|(?<![@\w.$])([\w.$]++)(?!=)')
_STRING = re.compile(r'"(?P<content>[^"]*)"')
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
        return f"{unqualify(self.test_class)}.{self.method}"


def list_tagged_tests(sources: Mapping[str, str]) -> list[TaggedTest]:
    outline = Outline(sources.values())
    reader = _TagReader(sources, outline)
    return [reader.describe(test) for test in outline.list_tests()]


def deselect_tests(sources: Mapping[str, str], is_excluded: Callable[[TaggedTest], bool]) -> dict[str, str]:
    """Return the sources without the excluded tests, as far as the other tests are not affected.

    A method that an included test inherits too stays, unless its class has only excluded tests.
    """
    outline = Outline(sources.values())
    reader = _TagReader(sources, outline)
    included = Selection()
    excluded = Selection()
    for test in outline.list_tests():
        selection = excluded if is_excluded(reader.describe(test)) else included
        selection.methods.update(outline.find_methods(test.test_class, test.method, test.parameters))
        selection.classes.add(outline.find_outermost(test.test_class))
    disabled = Selection(
        methods=excluded.methods - included.methods,
        classes=_drop_instantiated(excluded.classes - included.classes, sources.values()),
    )
    return {
        file: _disable(sources[file], members, disabled)
        for file, members in zip(sources, outline.members, strict=True)
    }


def _drop_instantiated(classes: Collection[Member], sources: Iterable[str]) -> set[Member]:
    """Return the classes that can become abstract: `new` would no longer compile for the others."""
    instantiated = {name for source in sources for name in _CREATION.findall(strip_code(source))}
    return {test_class for test_class in classes if instantiated.isdisjoint(test_class.names)}


def _disable(source: str, members: Iterable[Member], disabled: Selection) -> str:
    """Hide tests from JUnit: methods lose their annotations, and classes become abstract."""
    code = mask_code(source)
    edits = []
    for member in members:
        if member in disabled.methods:
            for start, end in find_annotation_spans(source, member):
                edits.append(blank_range(source, start, end))
        if member in disabled.classes and (edit := _make_abstract(code, member)):
            edits.append(edit)
    return apply_edits(source, sorted(edits))


def _make_abstract(code: str, test_class: Member) -> Edit | None:
    """Return the edit that adds `abstract` to a class, and removes `final`, which contradicts it."""
    (name,) = test_class.names
    pattern = re.compile(rf"(?:\bfinal(?P<between>\s+(?:\w+\s+)?))?\b(?P<head>class\s+{re.escape(name)})\b")
    match = pattern.search(code, test_class.start, test_class.header_end)
    if match is None:
        return None
    between = match["between"] or ""
    return Edit(match.start(), match.end(), f"{between}abstract {match['head']}")


class _TagReader:
    """Finds the file, the tags and the engine of tests."""

    def __init__(self, sources: Mapping[str, str], outline: Outline) -> None:
        self._outline = outline
        self._constants = find_constants(sources.values())
        self._imports = {file: find_imports(text) for file, text in sources.items()}
        self._jupiter_files = {file for file, text in sources.items() if uses_jupiter(text)}
        self._files: dict[Member, str] = {}
        for file, members in zip(sources, outline.members, strict=True):
            for member in members:
                self._files[member] = file

    def describe(self, test: DeclaredTest) -> TaggedTest:
        file = self._files[self._outline.find_outermost(test.test_class)]
        tags = self._find_tags(test, file)
        return TaggedTest(file, test.test_class, test.method, tags, self._is_jupiter(test))

    def _is_jupiter(self, test: DeclaredTest) -> bool:
        """Decide by the file that first declares the method, because a subclass need not import JUnit."""
        methods = self._outline.find_methods(test.test_class, test.method, test.parameters)
        if not methods:
            return True
        base_method = methods[-1]
        return self._files[base_method] in self._jupiter_files

    def _find_tags(self, test: DeclaredTest, file: str) -> frozenset[str] | None:
        tags: set[str] = set()
        for annotation in self._outline.find_annotations(test):
            value = annotation.elements.get("value", "")
            if annotation.name == "Category":
                tags.update(self._list_categories(value, file))
            elif annotation.name in {"Tag", "Tags"}:
                for literal, constant in _TAG_VALUE.findall(value):
                    tag = self._resolve(constant) if constant else literal.strip()
                    if tag is None:
                        return None
                    tags.add(tag)
        return frozenset(tags)

    def _list_categories(self, value: str, file: str) -> Iterator[str]:
        """Yield the names by which a filter may select the classes in a `@Category`."""
        for name in _CATEGORY.findall(value):
            yield name
            yield from self._outline.find_supertypes(name)
            for imported in self._imports[file]:
                if imported.endswith(f".{name}"):
                    yield imported

    def _resolve(self, constant: str) -> str | None:
        """Return the text of a constant; None if it is unknown, ambiguous or computed."""
        values = self._constants.get(unqualify(constant), set())
        if len(values) != 1:
            return None
        (value,) = values
        literal = _STRING.fullmatch(value)
        return literal["content"] if literal else None
