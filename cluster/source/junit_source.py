"""Lists the test methods that JUnit sources declare.

A class that does not compile with a submission reports no tests at run time, so the list cannot come from
the submissions' results.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterable, Iterator

import attrs

from cluster.source.java_text import find_imports, find_words
from cluster.source.junit_marks import JUNIT3_CLASS, JUNIT3_PREFIX, TEST_MARKS
from cluster.source.members import Annotation, DeclaredMethod, DeclaredType, parse_members
from cluster.source.members import Member as Member
from cluster.source.usage import find_closure

_SUITE_MARKS = frozenset({"Suite", "SuiteClasses"})
_INHERITED_MAX = 10_000
"""Inherited `@Nested` classes that are listed. Their number can grow exponentially with the sources."""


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
        for annotation in self.annotations:
            if annotation.name in names:
                return annotation
        return None


@attrs.frozen
class Selection:
    """The declarations of some tests: their methods, and classes around them."""

    methods: set[Member] = attrs.Factory(set)
    classes: set[Member] = attrs.Factory(set)


@attrs.frozen
class _TestClass:
    """A class as JUnit runs it. A `@Nested` class runs once in each class that declares or inherits it.

    Attributes:
        name: such as `Sub$Inner`, also if `Sub` only inherits `Inner`.
        nesting: the class itself, then the classes in which it runs, from the inside out.
    """

    name: str
    nesting: tuple[DeclaredType, ...]

    @property
    def innermost(self) -> DeclaredType:
        return self.nesting[0]

    @property
    def outermost(self) -> DeclaredType:
        return self.nesting[-1]


class Outline:
    """The declarations of some sources, and the classes that JUnit runs.

    Attributes:
        members: for each source, in the order of their offsets.
    """

    def __init__(self, sources: Iterable[str]) -> None:
        self.members: list[list[Member]] = []
        self._types: list[DeclaredType] = []
        self._types_by_name: dict[str, list[DeclaredType]] = {}
        self._jupiter_types: set[DeclaredType] = set()
        for source in sources:
            self._add_source(source)
        # Two sources may declare the same class. The list has both, and the index the last.
        self._classes = self._discover_classes()
        self._classes_by_name = {test_class.name: test_class for test_class in self._classes}

    def list_tests(self) -> Iterator[DeclaredTest]:
        """Yield the tests of all classes, including inherited tests."""
        marks = TEST_MARKS | self._find_composed_marks()
        for test_class in self._sort_classes():
            yield from self._list_tests_of(test_class, marks)

    def list_classes(self) -> dict[str, bool]:
        """Return the classes that JUnit can run by themselves, and whether each is a suite."""
        return {
            java_type.binary_name: _has_annotation(java_type.annotations, _SUITE_MARKS)
            for java_type in self._list_standalone_types()
        }

    def find_classes(self, test_class: str) -> set[Member]:
        """Return the types that a test class consists of: itself, its supertypes, and those around them."""
        declarations: set[Member] = set()
        for nested_type in self._get_nesting(test_class):
            for java_type in self._find_hierarchy(nested_type):
                declarations.update(_list_with_owners(java_type.member))
        return declarations

    def find_methods(self, test_class: str, method: str, parameters: int) -> list[Member]:
        """Return the declarations of a test's method in its class and the supertypes, the nearest first."""
        known_class = self._classes_by_name.get(test_class)
        if known_class is None:
            return []
        declarations = []
        for java_type in self._find_hierarchy(known_class.innermost):
            for member in java_type.members:
                if member.names == (method,) and member.parameters == parameters:
                    declarations.append(member)
        return declarations

    def find_annotations(self, test: DeclaredTest) -> list[Annotation]:
        """Return a test's annotations, with those of its supertypes and those on the annotations' types."""
        annotations = list(test.annotations)
        for nested_type in self._get_nesting(test.test_class):
            _itself, *supertypes = self._find_hierarchy(nested_type)
            annotations += _collect_annotations(supertypes)
        return annotations + self._find_meta_annotations(annotations)

    def has_runner(self, test: DeclaredTest) -> bool:
        """Whether a test's class chooses which tests run: with `@RunWith`, or with a method `suite`."""
        if self.find_methods(test.test_class, "suite", parameters=0):
            return True
        return _has_annotation(self.find_annotations(test), {"RunWith"})

    def find_supertypes(self, name: str) -> list[str]:
        """Return the binary names of the types with this simple name, and of their supertypes."""
        named_types = self._types_by_name.get(name, ())
        return [each.binary_name for named in named_types for each in self._find_hierarchy(named)]

    def find_outermost(self, test_class: str) -> Member:
        """Return the declaration of a test class, or of the class in which it is `@Nested`."""
        return self._classes_by_name[test_class].outermost.member

    def _add_source(self, source: str) -> None:
        parsed = parse_members(source)
        self.members.append(parsed.members)
        self._types += parsed.types
        for java_type in parsed.types:
            self._types_by_name.setdefault(java_type.name, []).append(java_type)
        if uses_jupiter(source):
            self._jupiter_types.update(parsed.types)

    def _get_nesting(self, test_class: str) -> tuple[DeclaredType, ...]:
        known_class = self._classes_by_name.get(test_class)
        return known_class.nesting if known_class else ()

    def _list_standalone_types(self) -> list[DeclaredType]:
        return [java_type for java_type in self._types if java_type.is_concrete and not java_type.is_inner]

    def _discover_classes(self) -> list[_TestClass]:
        """Return the classes that run by themselves, then their `@Nested` classes, breadth first."""
        classes = [_TestClass(root.binary_name, (root,)) for root in self._list_standalone_types()]
        classes_max = len(self._types) + _INHERITED_MAX
        queue = deque(classes)
        while queue and len(classes) < classes_max:
            nested_classes = self._find_nested(queue.popleft())
            classes.extend(nested_classes)
            queue.extend(nested_classes)
        return classes

    def _find_nested(self, parent: _TestClass) -> list[_TestClass]:
        """Return the `@Nested` classes that a class declares or inherits."""
        member_types = {}
        # A subclass comes last, because its member hides an inherited one of the same name.
        for owner in reversed(self._find_hierarchy(parent.innermost)):
            for member_type in owner.member_types:
                member_types[member_type.name] = member_type
        nested_classes = []
        for name, member_type in member_types.items():
            is_cycle = member_type in parent.nesting  # a class that extends its outer class inherits itself
            if _is_nested_test_class(member_type) and not is_cycle:
                nested_classes.append(_TestClass(f"{parent.name}${name}", (member_type, *parent.nesting)))
        return nested_classes

    def _sort_classes(self) -> list[_TestClass]:
        """Return the classes in source order, each followed by its `@Nested` classes."""
        positions = {java_type: position for position, java_type in enumerate(self._types)}

        def locate_from_outside(test_class: _TestClass) -> list[int]:
            return [positions[java_type] for java_type in reversed(test_class.nesting)]

        return sorted(self._classes, key=locate_from_outside)

    def _find_composed_marks(self) -> set[str]:
        """Return the sources' own annotations that mark tests, such as `@Test @interface Graded {}`."""
        return {
            java_type.name
            for java_type in self._types
            if java_type.is_annotation and _has_annotation(java_type.annotations, TEST_MARKS)
        }

    def _list_tests_of(self, test_class: _TestClass, marks: Collection[str]) -> Iterator[DeclaredTest]:
        class_annotations = _collect_annotations(test_class.nesting)
        declared_name = test_class.innermost.binary_name
        is_inherited = declared_name != test_class.name
        for method in self._list_test_methods(test_class.innermost, marks):
            yield DeclaredTest(
                test_class=test_class.name,
                method=method.name,
                parameters=method.arity,
                annotations=(*method.annotations, *class_annotations),
                nested_class=declared_name if is_inherited else "",
                types=method.parameter_types,
            )

    def _list_test_methods(self, subclass: DeclaredType, marks: Collection[str]) -> Iterator[DeclaredMethod]:
        """Yield a class's own tests, then the inherited ones that are not overridden."""
        hierarchy = self._find_hierarchy(subclass)
        is_junit3 = any(JUNIT3_CLASS in java_type.supertypes for java_type in hierarchy)
        subtype_tests: set[tuple[str, int]] = set()
        subtype_methods: set[tuple[str, int]] = set()
        for java_type in hierarchy:
            tests = [method for method in java_type.methods if _is_test(method, marks, is_junit3=is_junit3)]
            # In Jupiter, even a method without a mark replaces the test that it overrides.
            overriding = subtype_methods if java_type in self._jupiter_types else subtype_tests
            for method in tests:
                if (method.name, method.arity) not in overriding:
                    yield method
            subtype_tests.update((method.name, method.arity) for method in tests)
            subtype_methods.update((method.name, method.arity) for method in java_type.methods)

    def _find_meta_annotations(self, annotations: Iterable[Annotation]) -> list[Annotation]:
        """Return the annotations on the types of these annotations, and so on, breadth first."""
        found: list[Annotation] = []

        def expand(name: str) -> list[str]:
            own = _collect_annotations(
                each for each in self._types_by_name.get(name, ()) if each.is_annotation
            )
            found.extend(own)
            return [annotation.name for annotation in own]

        find_closure((annotation.name for annotation in annotations), expand)
        return found

    def _find_hierarchy(self, java_type: DeclaredType) -> list[DeclaredType]:
        """Return a type, then those of its supertypes that the sources declare, breadth first."""
        hierarchy = [java_type]
        for subtype in hierarchy:  # which grows meanwhile
            for name in subtype.supertypes:
                if supertype := self._resolve_type(name, subtype.package, excluded=hierarchy):
                    hierarchy.append(supertype)
        return hierarchy

    def _resolve_type(
        self, name: str, package: str, excluded: Collection[DeclaredType]
    ) -> DeclaredType | None:
        """Return the type with this simple name in a package, or else the first one. Imports are not read."""
        named_types = self._types_by_name.get(name, ())
        candidates = [java_type for java_type in named_types if java_type not in excluded]
        for candidate in candidates:
            if candidate.package == package:
                return candidate
        return candidates[0] if candidates else None


def find_tests(sources: Iterable[str]) -> list[DeclaredTest]:
    """Return the tests of all classes in some sources, including inherited tests."""
    return list(Outline(sources).list_tests())


def uses_jupiter(source: str) -> bool:
    """Whether a source's tests are not those of JUnit 3 or 4."""
    imports = find_imports(source)
    # An import by name shadows those with `*`.
    if "org.junit.jupiter.api.Test" in imports:
        return True
    if "org.junit.Test" in imports:
        return False
    if "org.junit.jupiter.api.*" in imports:
        return True
    if "org.junit.*" in imports:
        return False
    return JUNIT3_CLASS not in find_words(source)


def declares_tests(source: str) -> bool:
    """Whether a source has test methods of its own, even in an abstract class."""
    for java_type in parse_members(source).types:
        is_junit3 = JUNIT3_CLASS in java_type.supertypes
        if any(_is_test(method, TEST_MARKS, is_junit3=is_junit3) for method in java_type.methods):
            return True
    return False


def _is_test(method: DeclaredMethod, marks: Collection[str], *, is_junit3: bool) -> bool:
    if method.modifiers & {"private", "static"}:
        return False
    if _has_annotation(method.annotations, marks):
        # Only a factory has a result. JUnit does not run other tests with one.
        return "void" in method.modifiers or _has_annotation(method.annotations, {"TestFactory"})
    return is_junit3 and _is_junit3_test(method)


def _is_junit3_test(method: DeclaredMethod) -> bool:
    is_public_void = method.modifiers >= {"public", "void"}
    return is_public_void and method.name.startswith(JUNIT3_PREFIX) and method.arity == 0


def _is_nested_test_class(java_type: DeclaredType) -> bool:
    return java_type.is_concrete and java_type.is_inner and _has_annotation(java_type.annotations, {"Nested"})


def _has_annotation(annotations: Iterable[Annotation], names: Collection[str]) -> bool:
    return any(annotation.name in names for annotation in annotations)


def _collect_annotations(types: Iterable[DeclaredType]) -> list[Annotation]:
    return [annotation for java_type in types for annotation in java_type.annotations]


def _list_with_owners(member: Member | None) -> Iterator[Member]:
    while member is not None:
        yield member
        member = member.owner
