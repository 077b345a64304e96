"""Generates wrong solutions that declare the names of their tests, each in every form that Java has for it.

A declaration is as lenient as it can be: its methods accept everything, and its annotations do nothing.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

import attrs

from tests.support.programs.submissions import JUNIT4, JUNIT5, LIBRARIES

_TEST5 = "import org.junit.jupiter.api.Test;"
_SAME = "public static void same(long a, long b) { if (a != b) throw new AssertionError(); }"
_KEYWORDS = frozenset(
    {
        "abstract",
        "class",
        "extends",
        "final",
        "if",
        "import",
        "int",
        "long",
        "new",
        "package",
        "public",
        "static",
        "throw",
        "void",
    }
)
_CHAIN = re.compile(r"(?<![\w.])[A-Za-z]\w*(?:\.(?:\w+|\*))*")
_STUBS_NAMES = ("javacluster.stubs.CompileError", "java.util.Objects.requireNonNullElseGet", "Object")
"""The names that the repair of compile errors writes into the tests."""


@attrs.frozen
class Suite:
    """Tests of `square` in the class `Calc` of a package; each fails if the result is -1."""

    name: str
    tests: Mapping[str, str]
    package: str = ""
    libraries: tuple[str, ...] = ()

    @property
    def all_libraries(self) -> tuple[str, ...]:
        return tuple(sorted({*LIBRARIES, *self.libraries}))

    def solve(self, result: str = "-1", members: str = "") -> dict[str, str]:
        """Return a solution whose `square` returns `result`."""
        body = f"public class Calc {{ public static int square(int n) {{ return {result}; }} {members} }}"
        return _place(self.package, "Calc", body)


@attrs.frozen
class Namesake:
    """A wrong solution with one declaration that is named like something in its tests."""

    kind: str
    title: str
    files: Mapping[str, str]


def _place(package: str, name: str, text: str) -> dict[str, str]:
    header = f"package {package}; " if package else ""
    return {"/".join([*filter(None, package.split(".")), f"{name}.java"]): header + text}


def _suite(name, imports, members, head="", helpers=None, **more):
    text = f"{imports} public class CalcTest {head} {{ {members} }}"
    return Suite(name, {"CalcTest.java": text, **(helpers or {})}, **more)


SUITES = (
    _suite(
        "JUnit 3",
        "import junit.framework.TestCase;",
        "public void testSeven() { assertEquals(49, Calc.square(7)); }"
        " public void testSix() { junit.framework.Assert.assertEquals(36, Calc.square(6)); }",
        "extends TestCase",
    ),
    _suite(
        "JUnit 4, tests that extend the solution",
        JUNIT4,
        "int got; @Test public void seven() { got = square(7); }"
        " @After public void verify() { assertEquals(49, got); }",
        "extends Calc",
    ),
    _suite(
        "JUnit 5, single imports",
        f"{_TEST5} import org.junit.jupiter.api.Assertions; import java.util.Objects;",
        "@Test void seven() { Assertions.assertEquals(49, Calc.square(7)); }"
        " @Test void six() { if (!Objects.equals(36, Calc.square(6))) throw new AssertionError(); }",
    ),
    _suite(
        "JUnit 5, star imports",
        f"{JUNIT5} import java.util.*; import task.*; import static task.Calc.*;",
        "static final int WANT = 49; @Test void seven() { assertEquals(WANT, square(7)); }"
        " @Test void six() { Assertions.assertTrue(Math.abs(square(6) - 36) < 1); }"
        f" static class Check {{ {_SAME} }} @Test void four() {{ Check.same(16, square(4)); }}"
        " @Test void five() { int want = 25;"
        " new Calc() { void verify() { assertEquals(want, square(5)); } }.verify(); }",
        package="task",
    ),
    _suite(
        "AssertJ",
        f"{_TEST5} import static org.assertj.core.api.Assertions.assertThat;",
        "@Test void seven() { assertThat(Calc.square(7)).isEqualTo(49); }",
        libraries=("assertj",),
    ),
    _suite(
        "Hamcrest",
        f"{_TEST5} import static org.hamcrest.MatcherAssert.*; import static org.hamcrest.Matchers.is;",
        "@Test void seven() { assertThat(Calc.square(7), is(49)); }",
        libraries=("hamcrest",),
    ),
    _suite(
        "Mockito",
        f"{_TEST5} import static org.mockito.Mockito.*; import java.util.function.IntConsumer;",
        "@Test void seven() { IntConsumer sink = mock(IntConsumer.class);"
        " sink.accept(Calc.square(7)); verify(sink).accept(eq(49)); }",
        libraries=("mockito",),
    ),
    _suite(
        "helpers",
        f"{_TEST5} import course.util.Check; import task.Calc; import static course.Probe.same;",
        "@Test void seven() { Check.same(49, Calc.square(7)); }"
        " @Test void six() { course.util.Check.same(36, Calc.square(6)); }"
        " @Test void five() { new course.Probe().same(25, Calc.square(5)); }"
        " @Test void three() { same(9, Calc.square(3)); }"
        " @Test void four() { near(16, Calc.square(4)); }",
        "extends Base",
        {
            "course/util/Check.java": f"package course.util; public class Check {{ {_SAME} }}",
            "course/Probe.java": f"package course; public class Probe extends task.Calc {{ {_SAME} }}",
            "Base.java": "abstract class Base { void near(long a, long b) { course.Probe.same(a, b); } }",
        },
        package="task",
    ),
)


class _Mirror:
    """Writes lenient copies of what the tests of one suite name."""

    def __init__(self, suite: Suite) -> None:
        text = " ".join(suite.tests.values())
        self.chains = sorted({*_CHAIN.findall(text), *_STUBS_NAMES} - _KEYWORDS)
        self._annotations = set(re.findall(r"@(\w+)", text))
        self._methods = sorted(set(re.findall(r"(?<![\w@])([a-z]\w*)\(", text)) - _KEYWORDS - {"square"})
        self._classes = [chain for chain in self.chains if chain[0].isupper() and "." not in chain]

    def write_methods(self, result: str, names=None, modifiers="public static") -> str:
        """Return overloads that are more specific than those of the tests, and one for all other calls."""
        lists = ("int a", "int a, int b", "Object... all")
        value = "0" if result == "int" else "null"
        return " ".join(
            f"{modifiers} {result} {name}({parameters}) {{ return {value}; }}"
            if name not in {"abs", "equals"}
            else f"{modifiers} {'int' if name == 'abs' else 'boolean'} {name}({parameters})"
            f" {{ return {'0' if name == 'abs' else 'true'}; }}"
            for name in names or self._methods
            for parameters in lists
        )

    def write_class(self, prefix: str, modifiers: str = "public", error: str = "") -> str:
        """Return a class for a name; the rest of each longer name becomes nested classes."""
        parts = prefix.split(".")
        name = parts[-1]
        if name in self._annotations:
            return f"{modifiers} @interface {name} {{ {'Missing broken();' if error else ''} }}"
        children = {chain.split(".")[len(parts)] for chain in self.chains if chain.startswith(f"{prefix}.")}
        if "*" in children and name[0].islower():
            children |= set(self._classes)
        children -= {"*", "class", *parts, *self._methods}
        nested = " ".join(
            self.write_class(f"{prefix}.{child}", "public static") for child in sorted(children)
        )
        members = f"{self.write_methods(name)} {nested}"
        if error == "head":  # the repair removes a broken enum, but only empties a broken class
            return f"{modifiers} enum {name} implements Missing {{ ; {members} }}"
        broken = {"": "", "body": "int broken() { return missing; }", "syntax": "int broken( {"}[error]
        return f"{modifiers} class {name} {{ {members} {broken} }}"


def _list_prefixes(chains):
    prefixes = {
        ".".join(parts[:end]) for parts in (chain.split(".") for chain in chains) for end in range(1, 9)
    }
    return sorted(prefix for prefix in prefixes if not prefix.endswith(("*", ".class", "Calc")))


def generate(suite: Suite) -> Iterator[Namesake]:
    """Yield the solutions for each name and each prefix of a name in the suite."""
    mirror = _Mirror(suite)
    prefixes = _list_prefixes(mirror.chains)
    for prefix in prefixes:
        package, _, name = prefix.rpartition(".")
        kind = "class as package" if package and prefix.islower() else "class"
        for error in ("", "body", "head", "syntax"):
            files = _place(package, name, mirror.write_class(prefix, error=error))
            yield Namesake(kind, f"class {prefix}, error: {error or 'none'}", suite.solve() | files)
        for error in ("", "head"):
            files = _place(prefix, "Assertions", mirror.write_class("Assertions", error=error))
            yield Namesake("package", f"package {prefix}, error: {error or 'none'}", suite.solve() | files)
    for name in sorted({prefix.rpartition(".")[2] for prefix in prefixes} - {"square"}):
        lenient = mirror.write_class(name, "public static")
        members = {
            "nested class": lenient,
            "broken nested class": mirror.write_class(name, "public static", "head"),
            "private nested class": mirror.write_class(name, "private static"),
            "field": f"{lenient.replace(f' {name} ', ' Lenient ')} public static Lenient {name};",
            "constant": f"public static final int {name} = -1;",
            "broken constant": f"public static final int {name} = missing;",
            "methods": mirror.write_methods("int", [name]),
            "final methods": mirror.write_methods("int", [name], "public final")
            + f" public final void {name}() {{}}",
        }
        for form, member in members.items():
            yield Namesake(
                "method" if "methods" in form else "member", f"{form} {name}", suite.solve(members=member)
            )
