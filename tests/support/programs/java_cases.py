"""Java sources, and what each reader must find in them: those in Python, in the harness and in the pages.

All sources compile together, so that JUnit itself confirms the tests.
"""

from __future__ import annotations

from typing import NamedTuple

JUPITER = "import org.junit.jupiter.api.*; "
JUNIT4 = "import org.junit.*; "


class JavaCase(NamedTuple):
    """A source.

    Attributes:
        types: the qualified names of its top-level types, with the one that names its file first.
        tests: the tests that JUnit runs, as `CLASS.METHOD`.
        is_direct: each test has a mark of its own. The harness and the pages follow no composed annotation
            and no rule of a single JUnit version, so they are not asked for the tests of other cases.
    """

    name: str
    text: str
    types: str
    tests: str = ""
    is_direct: bool = True

    @property
    def package(self) -> str:
        return self.types.split()[0].rpartition(".")[0]

    @property
    def file(self) -> str:
        return self.types.split()[0].rpartition(".")[2] + ".java"


CASES = (
    JavaCase(
        "escaped quotes in a text block",
        JUPITER + 'class Block { String s = """\n \\""" } class No {\n """; @Test void a() {} }',
        "Block",
        "Block.a",
    ),
    JavaCase(
        "a backslash at the end of a text block",
        JUPITER + 'class Slash { String s = """\n C:\\\\"""; @Test void a() {} }',
        "Slash",
        "Slash.a",
    ),
    JavaCase(
        "quotes and comment marks in literals",
        JUPITER + r"""class Marks { char q = '"', a = '\''; String s = "\"/* \\"; @Test void a() {} }""",
        "Marks",
        "Marks.a",
    ),
    JavaCase(
        "declarations in comments and literals",
        '/* package no; */ class Plain { String s = "@Test void a() {}"; // @Test void b() {}\n'
        "/*/ } public class No { @Test void c() {} */ }",
        "Plain",
    ),
    JavaCase(
        "a carriage return ends a comment",
        JUPITER + "// old line ends\rpublic class Mac { // here too\r@Test void a() {} }",
        "Mac",
        "Mac.a",
    ),
    JavaCase(
        "Unicode escapes",
        JUPITER + r"// ends: \u000a public class \u0055ni {"
        r" String s = \u0022}\u0022; \u0040Test void \u0061() {} }",
        "Uni",
        "Uni.a",
    ),
    JavaCase(
        "an escaped backslash begins no Unicode escape",
        "class Pair { // \\\\u000a @Test void a() {}\n char c = '\\uffff'; }",
        "Pair",
    ),
    JavaCase(
        "a byte order mark, and spaces in a qualified name",
        "\ufeffpackage one . /**/ two; public class Named { @org.junit.Test public void a() {} }"
        " enum Other {}",
        "one.two.Named one.two.Other",
        "one.two.Named.a",
    ),
    JavaCase(
        "keywords as names",
        JUPITER + "class Words { Class<?> c = Words.class; int record; @Test void record() {} }",
        "Words",
        "Words.record",
    ),
    JavaCase(
        "all marks of Jupiter",
        JUPITER + "import org.junit.jupiter.params.*; import org.junit.jupiter.params.provider.*;"
        " class Jupiter {"
        " @ParameterizedTest @ValueSource(ints = {1, 2}) void a(int n) {} @RepeatedTest(2) void b() {}"
        ' @TestFactory DynamicTest c() { return DynamicTest.dynamicTest("d", () -> {}); } }',
        "Jupiter",
        "Jupiter.a Jupiter.b Jupiter.c",
    ),
    JavaCase(
        "annotations that mark no test",
        JUPITER + "@TestInstance(TestInstance.Lifecycle.PER_CLASS) class Fixture { @BeforeEach void a() {} }",
        "Fixture",
    ),
    JavaCase(
        "a theory",
        "import org.junit.experimental.theories.*; @org.junit.runner.RunWith(Theories.class)"
        " public class Laws { @DataPoint public static int one = 1; @Theory public void a(int n) {} }",
        "Laws",
        "Laws.a",
    ),
    JavaCase(
        "JUnit 3",
        "public class Three extends junit.framework.TestCase { public void testA() {} public void b() {} }",
        "Three",
        "Three.testA",
    ),
    JavaCase(
        "nested classes",
        JUPITER + "class Outer { @Nested class In { @Test void a() {} } class Not { @Test void b() {} }"
        " static class Own { @Test void c() {} @Test private void d() {} @Test static void e() {} } }",
        "Outer",
        "Outer$In.a Outer$Own.c",
    ),
    JavaCase(
        "inherited tests",
        JUPITER + "class Heir extends Base<int[]> implements Contract { @Override void b() {} }"
        " abstract class Base<T> { @Test void a() {} @Test void b() {} }"
        " interface Contract { @Test default void c() {} }",
        "Heir Base Contract",
        "Heir.a Heir.c",
    ),
    JavaCase(
        "JUnit 4 runs a method that overrides a test",
        JUNIT4 + "public class Four extends Old { @Override public void a() {} }"
        " abstract class Old { @Test public void a() {} }",
        "Four Old",
        "Four.a",
        is_direct=False,
    ),
    JavaCase(
        "a composed annotation",
        JUPITER + "import java.lang.annotation.*; class Composed { @Fast void a() {} }"
        " @Retention(RetentionPolicy.RUNTIME) @Test @interface Fast {}",
        "Composed Fast",
        "Composed.a",
        is_direct=False,
    ),
)
