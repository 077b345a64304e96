"""Lists the test methods that JUnit sources declare.

A class that does not compile with a submission reports no tests at run time, so the list cannot come from
the submissions' results.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

import attrs

from cluster.java_source import read_declarations

_TOKEN = re.compile(
    r"""//[^\n]*|/\*.*?(?:\*/|\Z)|("{3}.*?(?:"{3}|\Z)|"(?:\\.|[^"\\\n])*+"?|'(?:\\.|[^'\\\n])*+'?|[\w$.]++|\S)""",
    re.DOTALL,
)
_TEST_ANNOTATIONS = frozenset(
    {"Test", "ParameterizedTest", "RepeatedTest", "TestFactory", "TestTemplate", "Theory"}
)
_TYPE_KEYWORDS = frozenset({"class", "interface", "enum", "record"})
_CLOSING = {"(": ")", "{": "}"}
_NESTING_MAX = 50


@attrs.frozen
class Annotation:
    """An annotation: its simple name, and the source text of each element, with constants resolved."""

    name: str
    elements: Mapping[str, str] = attrs.Factory(dict)

    def text(self, element: str) -> str:
        """Return the value of a string element; empty if it is absent."""
        return self.elements.get(element, "").removeprefix('"').removesuffix('"').replace('\\"', '"')


@attrs.frozen
class DeclaredTest:
    """A test method.

    Attributes:
        test_class: the binary name of the class that runs it.
        annotations: those of the method, then those of its classes from the inside out.
    """

    test_class: str
    method: str
    parameters: int
    annotations: tuple[Annotation, ...]

    def find(self, *names: str) -> Annotation | None:
        """Return the first annotation with one of these names."""
        return next((each for each in self.annotations if each.name in names), None)


@attrs.frozen
class _Method:
    name: str
    parameters: int
    modifiers: frozenset[str]
    annotations: tuple[Annotation, ...]


@attrs.define
class _Type:
    name: str
    binary_name: str
    header: Sequence[str]
    annotations: tuple[Annotation, ...]
    outer: _Type | None
    methods: list[_Method] = attrs.Factory(list)

    @property
    def supertypes(self) -> list[str]:
        """Simple names after `extends` and `implements`, without type arguments."""
        names, depth = [], 0
        for token in self.header[self.header.index(self.name) + 1 :]:
            if token == "permits":  # noqa: S105  (a Java token)
                break
            depth += (token == "<") - (token == ">")  # noqa: S105  (a Java token)
            if not depth:
                names.append(token.rpartition(".")[2])
        return names

    @property
    def is_runnable(self) -> bool:
        """Whether JUnit instantiates it."""
        if "class" not in self.header or {"abstract", "private"} & {*self.header}:
            return False
        is_nested = any(each.name == "Nested" for each in self.annotations)
        return self.outer is None or "static" in self.header or is_nested


def find_tests(sources: Iterable[str]) -> list[DeclaredTest]:
    """Return the tests of all classes in some sources, including inherited tests."""
    types = [each for source in sources for each in _parse(source)]
    markers = _TEST_ANNOTATIONS | {
        each.name for each in types if "@" in each.header and _has(each.annotations, _TEST_ANNOTATIONS)
    }
    by_name: dict[str, list[_Type]] = {}
    for each in types:
        by_name.setdefault(each.name, []).append(each)
    return [test for each in types if each.is_runnable for test in _tests_of(each, by_name, markers)]


def declares_tests(source: str) -> bool:
    """Whether a source has test methods of its own, even in an abstract class."""
    return any(
        _is_test(method, _TEST_ANNOTATIONS, is_junit3="TestCase" in each.supertypes)
        for each in _parse(source)
        for method in each.methods
    )


def _tests_of(
    test_class: _Type, by_name: Mapping[str, Sequence[_Type]], markers: frozenset[str]
) -> Iterator[DeclaredTest]:
    hierarchy = [test_class]
    for each in hierarchy:
        for name in each.supertypes:
            candidates = [
                other for other in by_name.get(name, ()) if all(other is not it for it in hierarchy)
            ]
            package = each.binary_name.rpartition(".")[0]
            hierarchy += sorted(candidates, key=lambda it: it.binary_name.rpartition(".")[0] != package)[:1]
    is_junit3 = any("TestCase" in each.supertypes for each in hierarchy)
    enclosing: list[Annotation] = []
    outer: _Type | None = test_class
    while outer is not None:
        enclosing += outer.annotations
        outer = None if "static" in outer.header else outer.outer
    overridden: set[tuple[str, int]] = set()
    for each in hierarchy:
        tests = [method for method in each.methods if _is_test(method, markers, is_junit3=is_junit3)]
        for method in tests:
            if (method.name, method.parameters) not in overridden:
                annotations = (*method.annotations, *enclosing)
                yield DeclaredTest(test_class.binary_name, method.name, method.parameters, annotations)
        overridden |= {(method.name, method.parameters) for method in tests}


def _is_test(method: _Method, markers: frozenset[str], *, is_junit3: bool) -> bool:
    if method.modifiers & {"private", "static"}:
        return False
    if _has(method.annotations, markers):
        return "void" in method.modifiers or _has(method.annotations, frozenset({"TestFactory"}))
    is_public_void = method.modifiers >= {"public", "void"}
    return is_junit3 and is_public_void and method.name.startswith("test") and not method.parameters


def _has(annotations: Iterable[Annotation], names: frozenset[str]) -> bool:
    return any(each.name in names for each in annotations)


def _parse(source: str) -> list[_Type]:
    """Return the member types of a source. Method bodies and initialisers are skipped."""
    tokens = [token for token in _TOKEN.findall(source) if token]
    constants = {
        tokens[at - 1]: tokens[at + 1]
        for at in range(3, len(tokens) - 2)
        if (tokens[at], tokens[at + 2]) == ("=", ";") and tokens[at - 3] == "final"
    }
    declarations = read_declarations(source)
    types: list[_Type] = []
    stack: list[_Type] = []
    header: list[str] = []
    annotations: list[Annotation] = []
    method: _Method | None = None
    at = 0
    while at < len(tokens):
        lexeme = tokens[at]
        at += 1
        if lexeme == "@" and tokens[at : at + 1] not in ([], ["interface"]):
            end = _skip(tokens, at + 1) if tokens[at + 1 : at + 2] == ["("] else at + 1
            elements = _elements(tokens[at + 2 : end - 1], constants)
            annotations.append(Annotation(tokens[at].rpartition(".")[2], elements))
            at = end
        elif lexeme == "(":
            end = _skip(tokens, at - 1)
            if header and method is None and "=" not in header and not _type_name(header):
                count = len(_split(tokens[at : end - 1]))
                method = _Method(header[-1], count, frozenset(header[:-1]), tuple(annotations))
            at = end
        elif lexeme in {"{", ";", "}"}:
            if lexeme == "{" and (name := _type_name(header)) and len(stack) < _NESTING_MAX:
                outer = stack[-1] if stack else None
                binary_name = f"{outer.binary_name}${name}" if outer else declarations.qualify(name)
                stack.append(_Type(name, binary_name, header, tuple(annotations), outer))
                types.append(stack[-1])
            elif lexeme == "{":
                at = _skip(tokens, at - 1)
                if method and stack:
                    stack[-1].methods.append(method)
            elif lexeme == "}":
                del stack[-1:]
            header, annotations, method = [], [], None
        else:
            header.append(lexeme)
    return types


def _type_name(header: Sequence[str]) -> str:
    """Return the name of the type that a member's header declares; empty for other members."""
    for at, lexeme in enumerate(header[:-1]):
        if lexeme == "=":
            break
        if lexeme in _TYPE_KEYWORDS and header[at + 1] != "throws" and header[at - 1 : at] != ["void"]:
            return header[at + 1]
    return ""


def _skip(tokens: Sequence[str], start: int) -> int:
    """Return the position after the bracket that closes the one at `start`."""
    opening, depth = tokens[start], 0
    for at in range(start, len(tokens)):
        depth += (tokens[at] == opening) - (tokens[at] == _CLOSING[opening])
        if not depth:
            return at + 1
    return len(tokens)


def _split(tokens: Sequence[str]) -> list[list[str]]:
    """Split a list of parameters or elements at its top-level commas."""
    parts: list[list[str]] = [[]]
    depth = 0
    for lexeme in tokens:
        depth += (lexeme in {"(", "{", "<"}) - (lexeme in {")", "}", ">"})
        if lexeme == "," and not depth:
            parts.append([])
        else:
            parts[-1].append(lexeme)
    return [part for part in parts if part]


def _elements(tokens: Sequence[str], constants: Mapping[str, str]) -> dict[str, str]:
    elements = {}
    for part in _split(tokens):
        name, value = (part[0], part[2:]) if part[1:2] == ["="] else ("value", part)
        elements[name] = "".join(constants.get(lexeme, lexeme) for lexeme in value).replace('"+"', "")
    return elements
