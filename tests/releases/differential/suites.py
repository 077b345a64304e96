"""Cases of `javacluster test`, and of `run` with a test class."""

from functools import partial

from tests.releases.differential.builds import JAR, JAR_TEST, JUNIT5, LAYOUTS, Build, write_build
from tests.releases.differential.case import Case, combine_pairwise

PROJECTS = ("plain", "eclipse", "maven", "gradle", "modules")
TESTS = ("passing", "junit4", "nested", "io-pairs")
FILES = ("resource", "data-file", "listener")
SETTINGS = ("no-settings", "properties", "filters", "declares-21")
COMMANDS = ("junit-xml", "selected", "java-25", "by-run")
CONFLICTS = [
    (("plain",), ("properties", "filters", "declares-21")),
    (("eclipse",), ("properties", "filters")),
    (("io-pairs",), ("by-run",)),
]

CALC = """package shop;
public class Calc {
    public static int twice(int x) { assert x >= 0; return x + 2; }
    public static void main(String[] args) {
        System.out.println(twice(new java.util.Scanner(System.in).nextInt()));
    }
}
// %s
"""
LISTENER = (
    "package shop; public class Listener implements org.junit.platform.launcher.TestExecutionListener { }\n"
)
OLD_TEST = """package shop;
public class OldTest {
    @org.junit.Test public void three() {
        System.out.println("printed");
        org.junit.Assert.assertEquals(6, Calc.twice(3));
    }
    @org.junit.Test(expected = AssertionError.class) public void negative() { Calc.twice(-1); }
    @org.junit.Ignore @org.junit.Test public void later() { }
}
"""
_METHODS = {
    "nested": (
        "@Nested class Inner { @Test void five() { assertEquals(10, Calc.twice(5)); } }",
        "@org.junit.jupiter.params.ParameterizedTest",
        "@org.junit.jupiter.params.provider.ValueSource(ints = {2, 3})",
        "void each(int x) { assertEquals(2 * x, Calc.twice(x)); }",
        '@Test void throwing() { throw new IllegalStateException("thrown"); }',
        "@Test @Disabled void later() { }",
        "@Test private void ignored() { }",
    ),
    "resource": ('@Test void reads() { assertNotNull(CalcTest.class.getResource("/cases/one.txt")); }',),
    "data-file": ('@Test void opens() { assertTrue(new java.io.File("data/table.csv").exists()); }',),
    "properties": ('@Test void configured() { assertEquals("strict", System.getProperty("mode")); }',),
    "filters": ('@Test @Tag("slow") void tagged() { fail("tagged"); }',),
}
_OPTIONS = {
    "junit-xml": ("--junit-xml=report.xml",),
    "selected": ("--tests=CalcTest",),
    "java-25": ("--java=25", "-D", "mode=lax"),
}

_TEST = JUNIT5 + "class CalcTest { %s }\n"
SINGLES = {
    "compile-error": {"test/CalcTest.java": _TEST % "@Test void calls() { missing(); }"},
    "all-disabled": {"test/CalcTest.java": _TEST % "@Test @Disabled void later() { }"},
    "jar": {"test/CalcTest.java": _TEST % JAR_TEST, **JAR},
    "no-tests": {"src/Calc.java": "class Calc { }\n"},
}


def list_cases():
    for row in combine_pairwise(PROJECTS, TESTS, FILES, SETTINGS, COMMANDS, conflicts=CONFLICTS):
        yield _build_case(("test", *row))
    for name, files in SINGLES.items():
        yield Case(("test", name), files, partial(_perform, "test", ()))


def _perform(command, arguments, session):
    session.command(command, command, session.gateway, *arguments)


def _build_case(features):
    _kind, project, tests, extra, settings, command = features
    layout, build = LAYOUTS[project], Build()
    methods = ["@Test void two() { assertEquals(4, Calc.twice(2)); }"]
    methods += [line for feature in features for line in _METHODS.get(feature, ())]
    test_file = f"{layout.tests}shop/CalcTest.java"
    files = {
        f"{layout.main}shop/Calc.java": CALC % " ".join(features),
        test_file: "\n    ".join([f"package shop;\n{JUNIT5}class CalcTest {{", *methods]) + "\n}\n",
    }
    named = [test_file]
    if tests == "junit4":
        named.append(f"{layout.tests}shop/OldTest.java")
        files[named[-1]] = OLD_TEST
    if tests == "io-pairs":
        files |= {"tests/1.in": "2\n", "tests/1.out": "4\n", "tests/2.in": "3\n", "tests/2.out": "6\n"}
    if extra == "resource":
        files[f"{layout.test_resources}cases/one.txt"] = "one"
    if extra == "data-file":
        files[f"{'core/' if project == 'modules' else ''}data/table.csv"] = "a,b\n"
    if extra == "listener":
        files[f"{layout.tests}shop/Listener.java"] = LISTENER
        service = "META-INF/services/org.junit.platform.launcher.TestExecutionListener"
        files[layout.test_resources + service] = "shop.Listener\n"
    if settings == "properties":
        build.properties = {"mode": "strict"}
    if settings == "filters":
        build.excluded_tag, build.excluded_class = "slow", "SlowTest"
        slow = 'class SlowTest { @Test void slow() { fail("excluded"); } }\n'
        files[f"{layout.tests}shop/SlowTest.java"] = f"package shop;\n{JUNIT5}{slow}"
    if settings == "declares-21":
        build.release = 21
    files |= write_build(project, build)
    if command == "by-run":
        return Case(features, files, partial(_perform, "run", named))
    return Case(features, files, partial(_perform, "test", _OPTIONS[command]))
