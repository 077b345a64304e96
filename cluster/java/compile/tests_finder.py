"""Finds the classes of a program that have unit tests, from the class files, as JUnit would find them.

JUnit itself is a library that only the program's JVM loads. Annotations mark the tests: those of JUnit 5 and
4, and others made of them; for JUnit 3, the class that a test class extends and the names of its methods.
"""

from __future__ import annotations

from collections.abc import Container, Generator, Iterable, Iterator, Mapping
from contextlib import suppress

import attrs

from cluster.java.compile.classfile import (
    ABSTRACT,
    INTERFACE,
    PRIVATE,
    PUBLIC,
    STATIC,
    ByteCursor,
    MalformedClass,
    Pool,
    beginning,
    read_attributes,
)
from cluster.source.junit_marks import JUNIT3_PREFIX, may_mark_test
from cluster.source.name_patterns import outermost
from cluster.source.usage import find_closure

_NESTED = "org.junit.jupiter.api.Nested"
_SUITES = frozenset({"org.junit.runner.RunWith", "org.junit.platform.suite.api.Suite"})
_OLD_TEST = "junit.framework.TestCase"
_OLD_MARK = "org.junit.Test"
_JUPITER = "org.junit.jupiter."
_TESTNG = "org.testng.annotations.Test"
_BRIDGE = 0x0040
_OLD_SUITE = ("suite", "()Ljunit/framework/Test;")
_SUPERTYPES_MAX = 100
"""Maximum number of types followed from a class upwards."""
_DEPTH_MAX = 20
"""Maximum depth of annotations in annotations."""
_ARRAY, _ANNOTATION, _ENUM = b"[@e"


@attrs.frozen
class IgnoredTest:
    """A method that is marked as a test, and that JUnit does not run."""

    test_class: str
    method: str
    reason: str


@attrs.frozen
class TestClasses:
    """The unit tests in the class files; classes have their binary names.

    Attributes:
        names: the classes whose tests are to be run.
        secret: all classes with tests and their superclasses, with everything in the same top-level classes.
        supertypes: the superclass and the interfaces of each class.
    """

    __test__ = False

    names: tuple[str, ...] = ()
    ignored: tuple[IgnoredTest, ...] = ()
    secret: frozenset[str] = frozenset()
    supertypes: Mapping[str, tuple[str, ...]] = attrs.field(factory=dict)


@attrs.frozen
class _Method:
    flags: int
    name: str
    descriptor: str
    annotations: frozenset[str]


@attrs.frozen
class _Class:
    """The parts of a class that decide whether it has tests.

    Attributes:
        above: its superclass and its interfaces.
        outer: the class that it is a member of; None if it is of top level, empty if it is local.
        own_flags: as declared: only these show whether a nested class is static or private.
    """

    name: str
    own_flags: int
    above: tuple[str, ...]
    outer: str | None
    source: str
    annotations: frozenset[str]
    methods: tuple[_Method, ...]


def finding(
    classes: Iterable[bytes], sources: Iterable[str] = (), beside: Iterable[bytes] = ()
) -> Generator[None, None, TestClasses]:
    """Find the classes whose tests are to be run, and the tests that JUnit ignores, in short steps.

    Suites count only where there is nothing else: they run tests of other classes again.

    Args:
        classes: all class files of the program.
        sources: only classes of these files count, each given as package and file, `demo/BankTest.java`;
            empty: all count.
        beside: class files that the others may inherit tests from, and that have none to run themselves.

    Raises:
        MalformedClass: one is no class file.
    """
    classes = tuple(classes)
    beside = tuple(beside)
    wanted = frozenset(sources)
    by_name: dict[str, _Class] = {}
    for data in classes:
        found = yield from _reading(data)
        by_name[found.name] = found
        yield
    own = tuple(by_name.values())
    for data in beside:
        with suppress(MalformedClass):  # the JVM says so if the program needs it
            found = yield from _reading(data)
            by_name.setdefault(found.name, found)
        yield
    program = _Program(by_name)
    with_tests = []
    suites = []
    secret = set()
    counting = [found for found in own if not wanted or _source(found) in wanted]
    for found in counting:
        if _is_container(found):
            if program.has_tests(found):
                with_tests.append(found.name)
            elif program.is_suite(found):
                suites.append(found.name)
        yield
    reached = yield from program.find_reached(with_tests)
    public = yield from program.find_reached(
        found.name for found in own if found.own_flags & PUBLIC and _is_container(found)
    )
    ignored: list[IgnoredTest] = []
    for found in counting:
        ignored += program.find_ignored(found, reached, public)
        yield
    of_tests = {found.name for found in counting}
    for found in own:
        is_fixture = found.name in reached and not found.own_flags & INTERFACE and found.name in of_tests
        if is_fixture or program.declares_tests(found):
            secret.add(outermost(found.name))
        yield
    return TestClasses(
        tuple(with_tests or suites),
        tuple(ignored),
        frozenset(found.name for found in own if outermost(found.name) in secret),
        {name: found.above for name, found in by_name.items()},
    )


def _source(found: _Class) -> str:
    return "/".join([*found.name.split(".")[:-1], found.source])


def _is_container(found: _Class) -> bool:
    """Whether JUnit looks for tests in a class by itself, and not because of its outer class."""
    if found.own_flags & (ABSTRACT | INTERFACE | PRIVATE) or found.outer == "":
        return False
    return found.outer is None or bool(found.own_flags & STATIC)


class _Program:
    """The classes of a program, and which of its annotations mark tests."""

    def __init__(self, by_name: Mapping[str, _Class]) -> None:
        self._by_name = by_name
        self._marks: dict[str, bool] = {}
        self._nested: dict[str, list[_Class]] = {}
        for found in by_name.values():
            if found.outer and _NESTED in found.annotations:
                self._nested.setdefault(found.outer, []).append(found)

    def has_tests(self, found: _Class) -> bool:
        """Whether a class declares or inherits tests, or has a nested class with some."""
        seen = {found.name}
        inside = [found]
        for each in inside:
            if self._has_own(each):
                return True
            for outer in self._known(self._above(each)):
                inside += [inner for inner in self._nested.get(outer.name, ()) if inner.name not in seen]
                seen.update(inner.name for inner in inside)
        return False

    def _has_own(self, found: _Class) -> bool:
        above = tuple(self._above(found))
        if _OLD_TEST in above:
            return any(_is_old_test(method) for each in self._known(above) for method in each.methods)
        marks = {
            mark for each in self._known(above) for method in each.methods for mark in method.annotations
        }
        return any(map(self._marks_test, marks))

    def declares_tests(self, found: _Class) -> bool:
        """Whether a class has a method that is marked as a test, or is a test class of JUnit 3."""
        marks = {mark for method in found.methods for mark in method.annotations}
        return any(map(self._marks_test, marks)) or _OLD_TEST in self._above(found)

    def find_reached(self, containers: Iterable[str]) -> Generator[None, None, set[str]]:
        """Find the classes in which JUnit looks for the tests of these: supertypes and `@Nested` classes."""
        names = list(containers)
        reached = set(names)
        for found in self._known(names):
            new = {*found.above, *(inner.name for inner in self._nested.get(found.name, ()))} - reached
            reached |= new
            names += new
            yield
        return reached

    def find_ignored(
        self, found: _Class, reached: Container[str], public: Container[str]
    ) -> Iterator[IgnoredTest]:
        """Yield the marked methods of a class that JUnit does not run.

        `reached` has the classes that are reached from any test class, `public` those from a public one.
        """
        for method in found.methods:
            if method.flags & _BRIDGE:
                continue
            if _TESTNG in method.annotations or (_TESTNG in found.annotations and method.flags & PUBLIC):
                yield IgnoredTest(found.name, method.name, "TestNG is not supported: use JUnit")
            elif any(map(self._marks_test, method.annotations)):
                is_reached = found.name in reached
                reason = self._explain(found, method) if is_reached else _explain_class(found)
                if not reason and found.name not in public and self._is_only_old(method):
                    reason = "JUnit 4 needs a public class"
                if reason:
                    yield IgnoredTest(found.name, method.name, reason)

    def _is_only_old(self, method: _Method) -> bool:
        return set(filter(self._marks_test, method.annotations)) == {_OLD_MARK}

    def _explain(self, found: _Class, method: _Method) -> str:
        if _OLD_MARK in method.annotations:  # JUnit 4 itself refuses private and static tests
            is_mixed = _OLD_TEST in self._above(found) and not _is_old_test(method)
            is_run_by_name = is_mixed and not self.is_suite(found)
            return "its class extends TestCase, so its name must begin with 'test'" if is_run_by_name else ""
        if not any(mark.startswith(_JUPITER) for mark in method.annotations):
            return ""
        if method.flags & (PRIVATE | STATIC):
            return f"it must not be {'private' if method.flags & PRIVATE else 'static'}"
        is_factory = f"{_JUPITER}api.TestFactory" in method.annotations
        if method.descriptor.endswith(")V") == is_factory:
            return "it must return its tests" if is_factory else "it must not return a value"
        return ""

    def is_suite(self, found: _Class) -> bool:
        """Whether a class names others, whose tests it runs."""
        if any(_SUITES & each.annotations for each in self._known(self._above(found))):
            return True
        return any((method.name, method.descriptor) == _OLD_SUITE for method in found.methods)

    def _known(self, names: Iterable[str]) -> Iterator[_Class]:
        return (self._by_name[name] for name in names if name in self._by_name)

    def _above(self, found: _Class) -> Iterator[str]:
        """Return the names of a class and of all that it extends and implements."""
        names = [found.name]
        seen = {found.name}
        for name in names:
            yield name
            if name in self._by_name and len(names) < _SUPERTYPES_MAX:
                above = dict.fromkeys(self._by_name[name].above)
                names += [each for each in above if each not in seen]
                seen.update(above)

    def _marks_test(self, annotation: str) -> bool:
        """Whether methods with this annotation are tests; one of the program's own may have another."""
        if annotation not in self._marks:
            names = find_closure(
                [annotation], lambda name: self._by_name[name].annotations if name in self._by_name else ()
            )
            foreign = (name for name in names if name not in self._by_name and name != _TESTNG)
            others = (name.rpartition(".")[2] for name in foreign)
            self._marks[annotation] = any(map(may_mark_test, others))
        return self._marks[annotation]


def _explain_class(found: _Class) -> str:
    if found.own_flags & (ABSTRACT | INTERFACE):
        return "its class is abstract, and no test class extends it"
    if found.own_flags & PRIVATE or found.outer == "":
        return "its class is private or local"
    return "an inner class needs @Nested, and so do the inner classes around it"


def _is_old_test(method: _Method) -> bool:
    fits = method.name.startswith(JUNIT3_PREFIX) and method.descriptor == "()V"
    return fits and method.flags & (PUBLIC | STATIC) == PUBLIC


def _reading(data: bytes) -> Generator[None, None, _Class]:
    cursor = ByteCursor(data)
    pool = Pool()
    yield from beginning(cursor, pool)
    own_flags = cursor.u2()
    name = pool.class_name(cursor.u2())
    superclass = cursor.u2()
    above = [pool.class_name(superclass)] if superclass else []
    above += [pool.class_name(cursor.u2()) for _ in range(cursor.u2())]
    for _ in range(cursor.u2()):
        cursor.take(6)
        yield from read_attributes(cursor, pool, ())
    methods = []
    for _ in range(cursor.u2()):
        flags = cursor.u2()
        called = pool.text(cursor.u2())
        descriptor = pool.text(cursor.u2())
        marks = yield from _annotations(cursor, pool)
        if marks or (flags & PUBLIC and called != "<init>") or called == "suite":
            methods.append(_Method(flags, called, descriptor, marks))
    outer = None
    source = ""
    annotations = frozenset[str]()
    wanted = ("InnerClasses", "SourceFile", "RuntimeVisibleAnnotations")
    for kind, body in (yield from read_attributes(cursor, pool, wanted)):
        if kind == "SourceFile":
            source = pool.text(body.u2())
        elif kind == "InnerClasses":
            for _ in range(body.u2()):
                inner = body.u2()
                of = body.u2()
                called_index = body.u2()
                flags = body.u2()
                if pool.class_name(inner) == name:
                    outer = pool.class_name(of) if of and called_index else ""
                    own_flags = flags
                if body.pauses():
                    yield
        else:
            annotations = frozenset((yield from _names(body, pool)))
    return _Class(name, own_flags, tuple(above), outer, source, annotations, tuple(methods))


def _annotations(cursor: ByteCursor, pool: Pool) -> Generator[None, None, frozenset[str]]:
    """Read the attributes of a method; the result has the names of its annotations."""
    found = set[str]()
    for _, body in (yield from read_attributes(cursor, pool, ("RuntimeVisibleAnnotations",))):
        found |= yield from _names(body, pool)
    return frozenset(found)


def _names(body: ByteCursor, pool: Pool) -> Generator[None, None, set[str]]:
    found = set[str]()
    for _ in range(body.u2()):
        found.add(pool.text(body.u2()).removeprefix("L").removesuffix(";").replace("/", "."))
        yield from _skipping_values(body)
    return found


def _skipping_values(body: ByteCursor) -> Generator[None, None, None]:
    """Skip an annotation's values, which may be arrays and other annotations."""
    inside = [(body.u2(), True)]
    while inside:
        left, named = inside.pop()
        if body.pauses():
            yield
        if not left:
            continue
        inside.append((left - 1, named))
        if len(inside) > _DEPTH_MAX:
            raise MalformedClass("annotations nest too deeply")
        body.take(2 if named else 0)
        kind = body.u1()
        if kind == _ARRAY:
            inside.append((body.u2(), False))
        elif kind == _ANNOTATION:
            body.u2()
            inside.append((body.u2(), True))
        else:
            body.take(4 if kind == _ENUM else 2)
