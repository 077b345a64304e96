"""Lists the test methods that JUnit sources declare.

A class that does not compile with a submission reports no tests at run time, so the list cannot come from
the submissions' results.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

import attrs

from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_imports, find_words
from cluster.source.junit_marks import JUNIT3_CLASS, JUNIT3_PREFIX, TEST_MARKS
from cluster.source.lexer import WORD, Token, tokenize

_WORD = re.compile(WORD)
_TYPE_KEYWORDS = frozenset({"class", "interface", "enum", "record"})
_CLOSING = {"(": ")", "{": "}"}
_NESTED = frozenset({"Nested"})
_SUITES = frozenset({"Suite", "SuiteClasses"})
_NESTING_MAX = 50
_INHERITED_MAX = 10_000
"""Inherited `@Nested` classes that are listed. Their number can grow exponentially with the sources."""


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
        nested_class: the binary name of its `@Nested` class, if that class is inherited.
        types: the simple names of its parameters' types, without type arguments.
    """

    test_class: str
    method: str
    parameters: int
    annotations: tuple[Annotation, ...]
    nested_class: str = ""
    types: tuple[str, ...] = ()

    @property
    def signature(self) -> str:
        """Such as `area(Square, int[])`. Each array has one dimension, as results may omit the others."""
        return f"{self.method}({', '.join(self.types)})"

    def find(self, *names: str) -> Annotation | None:
        """Return the first annotation with one of these names."""
        return next((each for each in self.annotations if each.name in names), None)


@attrs.define(eq=False)
class Member:
    """A declaration in a source: an import, a type, or a member of a type.

    Attributes:
        start, end: its offsets in the source, with its annotations.
        header_end: where a type's body begins; `end` for other members.
        owner: the type that declares it.
        names: what it declares; nothing for a constructor, an initialiser or an import with `*`.
        is_plain: it has a name, and no annotation by which a framework could find it.
        parameters: their number, if it is a method.
    """

    start: int
    header_end: int
    end: int
    owner: Member | None
    names: tuple[str, ...]
    is_plain: bool
    parameters: int | None = None


@attrs.frozen
class _Method:
    name: str
    types: tuple[str, ...]
    modifiers: frozenset[str]
    annotations: tuple[Annotation, ...]

    @property
    def parameters(self) -> int:
        """Their number."""
        return len(self.types)


@attrs.define(eq=False)
class _Type:
    name: str
    binary_name: str
    header: Sequence[str]
    annotations: tuple[Annotation, ...]
    outer: _Type | None
    member: Member
    is_jupiter: bool
    methods: list[_Method] = attrs.Factory(list)
    members: list[Member] = attrs.Factory(list)
    inner: list[_Type] = attrs.Factory(list)

    @property
    def supertypes(self) -> list[str]:
        """Simple names after `extends` and `implements`, without type arguments."""
        names = []
        depth = 0
        for token in self.header[self.header.index(self.name) + 1 :]:
            if token == "permits":  # noqa: S105  (a Java token)
                break
            if token == "<":  # noqa: S105  (a Java token)
                depth += 1
            elif token == ">":  # noqa: S105  (a Java token)
                depth -= 1
            if not depth:
                names.append(token.rpartition(".")[2])
        return names

    @property
    def is_concrete(self) -> bool:
        """Whether JUnit can instantiate it."""
        return "class" in self.header and not {"abstract", "private"} & {*self.header}

    @property
    def is_inner(self) -> bool:
        """Whether it needs an instance of its enclosing class."""
        return self.outer is not None and "static" not in self.header


class Outline:
    """The declarations of some sources, and the classes that JUnit runs.

    Attributes:
        members: for each source, in the order of their offsets.
    """

    def __init__(self, sources: Iterable[str]) -> None:
        parsed = [_parse(source) for source in sources]
        self.members = [members for _types, members in parsed]
        self._types = [each for types, _members in parsed for each in types]
        self._by_name: dict[str, list[_Type]] = {}
        for each in self._types:
            self._by_name.setdefault(each.name, []).append(each)
        # Each class that runs, with the classes around it. A list, as two sources may declare the same class.
        self._runs: list[tuple[str, tuple[_Type, ...]]] = [
            (each.binary_name, (each,)) for each in self._types if each.is_concrete and not each.is_inner
        ]
        for name, chain in self._runs:
            if len(self._runs) < len(self._types) + _INHERITED_MAX:
                self._runs += [(f"{name}${each.name}", (each, *chain)) for each in self._find_nested(chain)]
        self._chains = dict(self._runs)

    def list_tests(self) -> Iterator[DeclaredTest]:
        """Yield the tests of all classes, including inherited tests."""
        markers = TEST_MARKS | {
            each.name for each in self._types if "@" in each.header and _has(each.annotations, TEST_MARKS)
        }
        order = {each: at for at, each in enumerate(self._types)}
        for name, chain in sorted(self._runs, key=lambda run: [order[each] for each in reversed(run[1])]):
            hierarchy = self._find_hierarchy(chain[0])
            is_junit3 = any(JUNIT3_CLASS in each.supertypes for each in hierarchy)
            enclosing = [annotation for each in chain for annotation in each.annotations]
            nested_class = "" if name == chain[0].binary_name else chain[0].binary_name
            overridden: set[tuple[str, int]] = set()
            declared: set[tuple[str, int]] = set()
            for each in hierarchy:
                tests = [method for method in each.methods if _is_test(method, markers, is_junit3=is_junit3)]
                for method in tests:
                    # In Jupiter, even a method without a mark replaces the test that it overrides.
                    if (method.name, method.parameters) not in (declared if each.is_jupiter else overridden):
                        annotations = (*method.annotations, *enclosing)
                        yield DeclaredTest(
                            name, method.name, method.parameters, annotations, nested_class, method.types
                        )
                overridden |= {(method.name, method.parameters) for method in tests}
                declared |= {(method.name, method.parameters) for method in each.methods}

    def list_classes(self) -> dict[str, bool]:
        """Return the classes that JUnit can run by themselves, and whether each is a suite."""
        return {
            each.binary_name: _has(each.annotations, _SUITES)
            for each in self._types
            if each.is_concrete and not each.is_inner
        }

    def find_classes(self, test_class: str) -> set[Member]:
        """Return the types that a test class consists of: itself, its supertypes, and those around them."""
        types = [each for part in self._chains.get(test_class, ()) for each in self._find_hierarchy(part)]
        for each in types:
            types += [each.outer] if each.outer else []
        return {each.member for each in types}

    def find_methods(self, test_class: str, method: str, parameters: int) -> list[Member]:
        """Return the declarations of a test's method in its class and the supertypes."""
        return [
            member
            for part in self._chains.get(test_class, ())[:1]
            for each in self._find_hierarchy(part)
            for member in each.members
            if (member.names, member.parameters) == ((method,), parameters)
        ]

    def find_annotations(self, test: DeclaredTest) -> list[Annotation]:
        """Return a test's annotations, with those of its supertypes and those on the annotations' types."""
        types = [
            each for part in self._chains.get(test.test_class, ()) for each in self._find_hierarchy(part)[1:]
        ]
        annotations = [*test.annotations, *(annotation for each in types for annotation in each.annotations)]
        expanded: set[str] = set()
        for annotation in annotations:
            if annotation.name not in expanded:
                expanded.add(annotation.name)
                declared = [each for each in self._by_name.get(annotation.name, ()) if "@" in each.header]
                annotations += [meta for each in declared for meta in each.annotations]
        return annotations

    def has_runner(self, test: DeclaredTest) -> bool:
        """Whether a test's class chooses which tests run: with `@RunWith`, or with a method `suite`."""
        has_suite = bool(self.find_methods(test.test_class, "suite", 0))
        return has_suite or _has(self.find_annotations(test), frozenset({"RunWith"}))

    def find_supertypes(self, name: str) -> list[str]:
        """Return the binary names of the types with this simple name, and of their supertypes."""
        return [each.binary_name for own in self._by_name.get(name, ()) for each in self._find_hierarchy(own)]

    def find_outermost(self, test_class: str) -> Member:
        """Return the declaration of a test class, or of the class in which it is `@Nested`."""
        return self._chains[test_class][-1].member

    def _find_nested(self, chain: Sequence[_Type]) -> list[_Type]:
        """Return the `@Nested` classes that the first class declares or inherits."""
        inner = {each.name: each for part in reversed(self._find_hierarchy(chain[0])) for each in part.inner}
        return [
            each
            for each in inner.values()
            if each.is_concrete and each.is_inner and each not in chain and _has(each.annotations, _NESTED)
        ]

    def _find_hierarchy(self, test_class: _Type) -> list[_Type]:
        hierarchy = [test_class]
        for each in hierarchy:
            for name in each.supertypes:
                candidates = [other for other in self._by_name.get(name, ()) if other not in hierarchy]
                package = each.binary_name.rpartition(".")[0]
                hierarchy += sorted(candidates, key=lambda it: it.binary_name.rpartition(".")[0] != package)[
                    :1
                ]
        return hierarchy


def find_tests(sources: Iterable[str]) -> list[DeclaredTest]:
    """Return the tests of all classes in some sources, including inherited tests."""
    return list(Outline(sources).list_tests())


def find_annotation_spans(source: str, member: Member) -> Iterator[tuple[int, int]]:
    """Yield the offsets of the annotations before a method's name."""
    spans = _read_tokens(source[member.start : member.end])
    tokens = [token.text for token in spans]
    at = 0
    while at < len(tokens) - 2 and tokens[at] != "(":
        end = at + 1
        if tokens[at] == "@":
            end = _skip(tokens, at + 2) if tokens[at + 2] == "(" else at + 2
            yield member.start + spans[at].start, member.start + spans[end - 1].end
        at = end


def uses_jupiter(source: str) -> bool:
    """Whether a source's tests are not those of JUnit 3 or 4."""
    imports = find_imports(source)
    if "org.junit.jupiter.api.Test" in imports:
        return True
    is_old = not imports.isdisjoint({"org.junit.Test", "org.junit.*"}) or JUNIT3_CLASS in find_words(source)
    return not is_old or ("org.junit.Test" not in imports and "org.junit.jupiter.api.*" in imports)


def declares_tests(source: str) -> bool:
    """Whether a source has test methods of its own, even in an abstract class."""
    return any(
        _is_test(method, TEST_MARKS, is_junit3=JUNIT3_CLASS in each.supertypes)
        for each in _parse(source)[0]
        for method in each.methods
    )


def _is_test(method: _Method, markers: frozenset[str], *, is_junit3: bool) -> bool:
    if method.modifiers & {"private", "static"}:
        return False
    if _has(method.annotations, markers):
        return "void" in method.modifiers or _has(method.annotations, frozenset({"TestFactory"}))
    is_public_void = method.modifiers >= {"public", "void"}
    return is_junit3 and is_public_void and method.name.startswith(JUNIT3_PREFIX) and not method.parameters


def _has(annotations: Iterable[Annotation], names: frozenset[str]) -> bool:
    return any(each.name in names for each in annotations)


def _read_tokens(source: str) -> list[Token]:
    """Return the tokens of a source, with one for each qualified name: `Foo.class` has no keyword."""
    groups: list[list[Token]] = []
    previous = ""
    for token in tokenize(source):
        is_name_part = previous == "." and _WORD.match(token.text)
        if is_name_part or (token.text == "." and _WORD.match(previous)):
            groups[-1].append(token)
        else:
            groups.append([token])
        previous = token.text
    return [
        Token(group[0].start, group[-1].end, "".join(each.text for each in group)) if group[1:] else group[0]
        for group in groups
    ]


def _parse(source: str) -> tuple[list[_Type], list[Member]]:
    """Return the types and all declarations of a source. Method bodies and initialisers are skipped."""
    spans = _read_tokens(source)
    tokens = [token.text for token in spans]
    constants = {
        tokens[at - 1]: tokens[at + 1]
        for at in range(3, len(tokens) - 2)
        if (tokens[at], tokens[at + 2]) == ("=", ";") and tokens[at - 3] == "final"
    }
    declarations = read_declarations(source)
    is_jupiter = uses_jupiter(source)
    types: list[_Type] = []
    stack: list[_Type] = []
    header: list[str] = []
    annotations: list[Annotation] = []
    method: _Method | None = None
    members: list[Member] = []
    at = first = assigns = 0  # also where the current member begins, and where the last `=` ends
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
            if header and method is None and assigns <= first and not _type_name(header):
                declared = tuple(map(_name_type, _split(tokens[at : end - 1])))
                method = _Method(header[-1], declared, frozenset(header[:-1]), tuple(annotations))
            at = end
        elif lexeme == "{" and assigns > first:  # an array, a lambda or an anonymous class
            at = _skip(tokens, at - 1)
        elif lexeme == "}":
            if stack:
                stack.pop().member.end = spans[at - 1].end
            header = []
            annotations = []
            method = None
            first = at
        elif lexeme in {"{", ";"}:
            outer = stack[-1] if stack else None
            name = _type_name(header) if lexeme == "{" and len(stack) < _NESTING_MAX else ""
            if lexeme == "{" and not name:
                at = _skip(tokens, at - 1)
                if method and outer:
                    outer.methods.append(method)
            names = (name,) if name else _declared_names(header, method, outer)
            start = spans[first].start
            end = spans[at - 1].end
            is_plain = bool(names and not annotations)
            parameters = method.parameters if method else None
            members.append(
                Member(start, end, end, outer.member if outer else None, names, is_plain, parameters)
            )
            if outer:
                outer.members.append(members[-1])
            if name:
                binary_name = f"{outer.binary_name}${name}" if outer else declarations.qualify(name)
                stack.append(
                    _Type(name, binary_name, header, tuple(annotations), outer, members[-1], is_jupiter)
                )
                types.append(stack[-1])
                if outer:
                    outer.inner.append(stack[-1])
            header = []
            annotations = []
            method = None
            first = at
        else:
            header.append(lexeme)
            assigns = at if lexeme == "=" else assigns
    return types, members


def _declared_names(header: Sequence[str], method: _Method | None, outer: _Type | None) -> tuple[str, ...]:
    """Return the names that an import, a method or a list of fields declares."""
    if outer is None:
        is_single_import = header[:1] == ["import"] and header[-1] != "*"
        return (header[-1].rpartition(".")[2],) if is_single_import else ()
    if method:
        return () if method.name == outer.name else (method.name,)
    declarators = [part[: part.index("=")] if "=" in part else part for part in _split(header)]
    words = [[each for each in part if each not in {"[", "]", "static"}] for part in declarators]
    return tuple(part[-1] for part in words if part)


def _name_type(parameter: Sequence[str]) -> str:
    """Return the simple name of a parameter's type, which is the last word before its own name."""
    outside = []
    depth = 0
    for lexeme in parameter:
        if lexeme in {"(", "<"}:
            depth += 1
        elif lexeme in {")", ">"}:
            depth -= 1
        if not depth:
            outside.append(lexeme)
    words = [_WORD.findall(each)[-1] for each in outside if _WORD.search(each)]
    is_array = "[" in outside or "..." in "".join(outside)
    return "".join(words[-2:-1]) + ("[]" if is_array else "")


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
    opening = tokens[start]
    depth = 0
    for at in range(start, len(tokens)):
        if tokens[at] == opening:
            depth += 1
        elif tokens[at] == _CLOSING[opening]:
            depth -= 1
        if not depth:
            return at + 1
    return len(tokens)


def _split(tokens: Sequence[str]) -> list[list[str]]:
    """Split a list of parameters or elements at its top-level commas."""
    parts: list[list[str]] = [[]]
    depth = 0
    for lexeme in tokens:
        if lexeme in {"(", "{", "<"}:
            depth += 1
        elif lexeme in {")", "}", ">"}:
            depth -= 1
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
