"""With unit tests, a compile error is never `ok`, and fails exactly the tests that reach it."""

from __future__ import annotations

import pytest

from cluster.wire.jobs import Verdict
from tests.support.engine.junit_runs import IMPORTS, graded, verdicts

BOX = "public class Box { static int one() { return 1; } static int two() { return missing; } %s }"
SWALLOW = "try { Box.two(); } catch (Throwable t) { }"
GOOD = f"{IMPORTS} class GoodTest {{ @Test void good() {{ assertEquals(1, Box.one()); }} }}"


def test_an_error_that_no_test_reaches_keeps_the_points_and_is_not_ok(java):
    outcome = graded(java, GOOD, program=BOX % "")
    assert outcome.verdict is Verdict.TESTS_FAILED
    assert outcome.message == "does not compile: Box.java:1: cannot find symbol"
    assert [test.points for test in outcome.unit_tests] == [1]


def test_a_caught_error_fails_only_the_test_that_reached_it(java):
    erase = """static void erase() throws Exception { try { two(); } catch (Throwable t) {
        for (var field : t.getClass().getDeclaredFields()) {
            field.setAccessible(true);
            if (field.get(null) instanceof java.util.Collection<?> all) all.clear();
            try { field.set(null, null); } catch (Exception refused) { }
        } } }"""
    tests = f"""{IMPORTS} @TestMethodOrder(MethodOrderer.MethodName.class) class ATest {{
        @Test void expects() {{ assertThrows(Throwable.class, () -> Box.two()); }}
        @Test void fine() {{ }}
        @Test void inProgram() {{ Box.safe(); }}
        @Test void inThread() throws Exception {{ var t = new Thread(Box::safe); t.start(); t.join(); }}
        @Test void erases() throws Exception {{ Box.erase(); }}
        @ParameterizedTest @ValueSource(ints = {{1, 2}}) void once(int n) {{ if (n == 1) Box.safe(); }}
        @Test void pretends() {{ throw new Error("does not compile: no"); }} }}"""
    program = BOX % f"static void safe() {{ {SWALLOW} }} {erase} static class Error {{ }}"
    outcome = graded(java, tests, GOOD, program=program)
    reaching = dict.fromkeys(["expects", "inProgram", "inThread", "erases", "once"], "compile_error")
    assert verdicts(outcome) == reaching | {"fine": "passed", "good": "passed", "pretends": "error"}
    assert sum(test.points for test in outcome.unit_tests) == 2
    (expects,) = (test for test in outcome.unit_tests if test.name == "expects()")
    assert expects.message.startswith("does not compile: Box.java:1: cannot find symbol")


TWICE = "@Test void a() { %s } @Test void b() { %s }"
EMPTY = TWICE % ("", "")
READS = TWICE % (("assertEquals(0, Other.n);",) * 2)
SHARED = {
    "@BeforeAll": (f"@BeforeAll static void all() {{ {SWALLOW} }} {EMPTY}", ""),
    "@BeforeAll of the outer class": (
        f"@BeforeAll static void all() {{ {SWALLOW} }} @Nested class In {{ {EMPTY} }}",
        "",
    ),
    "@AfterEach": (f"@AfterEach void after() {{ {SWALLOW} }} {EMPTY}", ""),
    "constructor": (f"ATest() {{ {SWALLOW} }} {EMPTY}", ""),
    "static initialiser of the tests": (f"static {{ {SWALLOW} }} {EMPTY}", ""),
    "static initialiser that catches": (READS, f"class Other {{ static int n; static {{ {SWALLOW} }} }}"),
    "static initialiser that throws": (
        TWICE % (("assertThrows(Throwable.class, () -> new Other());",) * 2),
        "class Other { static int n = Box.two(); }",
    ),
    "static field": (READS, "class Other { static final int n = missing, m = 1; }"),
    "static block": (READS, "class Other { static int n; static /* { */ { n = missing; } }"),
    "empty comment": (TWICE % (("new Other();",) * 2), "class Other {/**/ { missing(); } }"),
    "bad override": (
        TWICE % (("assertNotNull(new Other().toString());",) * 2),
        'class Other { String toString() { return ""; } }',
    ),
}


@pytest.mark.parametrize("case", SHARED)
def test_an_error_in_shared_code_fails_each_test_that_depends_on_it(java, case):
    members, other = SHARED[case]
    program = f"{BOX % ''}\n//\n{other or 'class Other { }'}"
    outcome = graded(java, f"{IMPORTS} class ATest {{ {members} }}", GOOD, program=program)
    assert verdicts(outcome) == {"a": "compile_error", "b": "compile_error", "good": "passed"}
    assert all(".java:1: " in test.message for test in outcome.unit_tests if test.name != "good()")


def test_parameters_of_junit_4_count_for_their_class(java):
    four = f"""import org.junit.*; import org.junit.runners.*;
        @org.junit.runner.RunWith(Parameterized.class) public class Four {{
        @Parameterized.Parameters public static Object[] all() {{ {SWALLOW} return new Object[] {{1, 2}}; }}
        public Four(int n) {{ }} @Test public void a() {{ }} }}"""
    outcome = graded(java, four, GOOD, program=BOX % "", libraries=("junit-vintage", "junit4", "junit5"))
    assert verdicts(outcome) == {"a": "compile_error", "good": "passed"}


OWN_ERROR = "class CompileError extends Error { public CompileError(String message) { } }"


@pytest.mark.parametrize(
    "own",
    [
        f"package javacluster.stubs; public {OWN_ERROR}",
        f"class javacluster {{ static class stubs {{ static {OWN_ERROR} }} }}",
    ],
)
def test_a_program_cannot_replace_the_error(java, own):
    tests = f"{IMPORTS} class ATest {{ @Test void a() {{ {SWALLOW} }} }}"
    outcome = graded(java, tests, program=f"{BOX % ''}\n//\n{own}")
    assert outcome.verdict in {Verdict.COMPILE_ERROR, Verdict.TESTS_FAILED}
    assert not any(test.points for test in outcome.unit_tests)


def test_a_copy_of_a_test_class_is_no_compile_error(java):
    outcome = graded(java, GOOD, program="class Box { static int one() { return 1; } } class GoodTest { }")
    assert (outcome.verdict, outcome.left_out) == (Verdict.OK, (" (GoodTest)",))
