"""Classes with unit tests, found in classes from javac as JUnit would find them."""

from __future__ import annotations

import subprocess

import pytest

from cluster.java.compile.classfile import MalformedClass
from cluster.java.compile.tests_finder import TestClasses, finding

pytestmark = pytest.mark.exhaustive

JUNIT = {
    "org.junit.jupiter.api": "Test Nested BeforeEach TestFactory",
    "org.junit.jupiter.params": "ParameterizedTest",
    "org.junit": "Test",
    "org.junit.runner": "RunWith",
}

CASES = {
    "five": ("class Five { @org.junit.jupiter.api.Test void t() {} }", ["Five"]),
    "four": ("public class Four { @org.junit.Test public void t() {} }", ["Four"]),
    "four, not public": (
        """class Shy { @org.junit.Test public void t() {} } class Base { @org.junit.Test public void t() {} }
        public class Open extends Base {}""",
        ["Base", "Open", "Shy"],
    ),
    "three": ("public class Three extends junit.framework.TestCase { public void testIt() {} }", ["Three"]),
    "none": ("class None { @org.junit.jupiter.api.BeforeEach void t() {} void test() {} }", []),
    "parameters": ("class P { @org.junit.jupiter.params.ParameterizedTest void t(int a) {} }", ["P"]),
    "own annotation": (
        "class Own { @Hard void t() {} } @org.junit.jupiter.api.Test @Kept @interface Hard {}", ["Own"]
    ),
    "annotation of itself": ("class Own { @Loop void t() {} } @Loop @Kept @interface Loop {}", []),
    "inherited": (
        "abstract class Base { @org.junit.jupiter.api.Test void t() {} } class Real extends Base {}", ["Real"]
    ),
    "of an interface": (
        "interface Law { @org.junit.jupiter.api.Test default void t() {} } class Real implements Law {}",
        ["Real"],
    ),
    "nested": (
        """class Outer { @org.junit.jupiter.api.Nested class In { @org.junit.jupiter.api.Nested class Deep {
        @org.junit.jupiter.api.Test void t() {} } } }""",
        ["Outer"],
    ),
    "nested in itself": ("class Outer { @org.junit.jupiter.api.Nested class In extends Outer {} }", []),
    "static": (
        "class Outer { static class In { @org.junit.jupiter.api.Test void t() {} } }", ["Outer$In"]
    ),
    "local": (
        """class Outer { Object o = new Object() { @org.junit.jupiter.api.Test void t() {} };
        private static class Hidden { @org.junit.jupiter.api.Test void t() {} } }""",
        [],
    ),
    "suite beside tests": (
        "class A { @org.junit.Test public void t() {} } @org.junit.runner.RunWith(Object.class) class All {}",
        ["A"],
    ),
    "suite alone": ("@org.junit.runner.RunWith(Object.class) class All {}", ["All"]),
    "values": (
        """class V { @Rich(a = {1, 2}, b = @Deprecated(since = "1"), c = Thread.State.NEW, d = String.class)
        @org.junit.jupiter.api.Test void t() {} }""",
        ["V"],
    ),
}  # fmt: skip

KEPT = "@java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME)"


def find(classes: list[bytes], sources: tuple[str, ...] = ()) -> tuple[str, ...]:
    return find_all(classes, sources).names


def find_all(classes: list[bytes], sources: tuple[str, ...] = ()) -> TestClasses:
    steps = finding(classes, sources)
    while True:
        try:
            next(steps)
        except StopIteration as end:
            return end.value


@pytest.fixture(scope="module")
def compiled(tmp_path_factory: pytest.TempPathFactory) -> dict[str, list[bytes]]:
    """The classes of all cases, from one run of javac, each case in a package of its own."""
    base = tmp_path_factory.mktemp("sources")
    texts = {
        f"{package}.{name}": f"package {package}; {KEPT} public @interface {name} {{ {value} }}"
        for package, names in JUNIT.items()
        for name in names.split()
        for value in ("Class<?> value();" if name == "RunWith" else "",)
    }
    texts["junit.framework.TestCase"] = "package junit.framework; public class TestCase {}"
    texts["kept.Kept"] = f"package kept; {KEPT} public @interface Kept {{}}"
    texts["kept.Rich"] = (
        f"package kept; {KEPT} public @interface Rich "
        "{ int[] a(); Deprecated b(); Thread.State c(); Class<?> d(); }"
    )
    for number, (text, _) in enumerate(CASES.values()):
        text = text.replace("@Kept", KEPT)
        texts[f"case{number}.All"] = f"package case{number}; import kept.*; {text}"
    for number, text in enumerate(texts.values()):
        (base / str(number)).mkdir()
        name = text.partition("@interface ")[2].partition(" ")[0] if "public @interface" in text else ""
        name = name or text.partition("public class ")[2].partition(" ")[0] or "All"
        (base / str(number) / f"{name}.java").write_text(text)
    files = map(str, sorted(base.rglob("*.java")))
    subprocess.run(["javac", "-proc:none", "-d", str(base / "made"), *files], check=True)
    return {
        case: [path.read_bytes() for path in sorted((base / "made" / f"case{number}").glob("*.class"))]
        for number, case in enumerate(CASES)
    }


@pytest.mark.parametrize("case", CASES)
def test_classes_with_tests_are_found(compiled: dict[str, list[bytes]], case: str) -> None:
    found = [name.partition(".")[2] for name in find(compiled[case])]
    assert found == CASES[case][1]


def test_junit_4_test_is_ignored_unless_a_public_class_has_it(compiled: dict[str, list[bytes]]) -> None:
    (ignored,) = find_all(compiled["four, not public"]).ignored
    assert (ignored.test_class.partition(".")[2], ignored.reason) == ("Shy", "JUnit 4 needs a public class")
    assert find_all(compiled["four"]).ignored == find_all(compiled["five"]).ignored == ()


def test_only_classes_of_the_wanted_sources_count(compiled: dict[str, list[bytes]]) -> None:
    number = list(CASES).index("five")
    assert find(compiled["five"], (f"case{number}/All.java",)) == (f"case{number}.Five",)
    assert find(compiled["five"], ("All.java",)) == ()


def test_a_cut_class_file_is_refused(compiled: dict[str, list[bytes]]) -> None:
    (data,) = compiled["values"]
    for cut in range(len(data)):
        with pytest.raises(MalformedClass):
            find([data[:cut]])
