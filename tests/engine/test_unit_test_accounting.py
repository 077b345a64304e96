"""A test earns points only if it and its containers succeed, and every test counts in the maximum."""

from __future__ import annotations

import pytest

from cluster.wire.jobs import IGNORED_TEST_CODE, Verdict
from tests.support.programs.submissions import JUNIT4, JUNIT5, list_verdicts, submit, sum_points

CALC = {
    "Calc.java": """public class Calc { static int one() { return 1; } static void quit() { System.exit(0); }
        static void broken() { return missing; } }"""
}
RIGHT = {"Calc.java": CALC["Calc.java"].replace("return missing;", "")}


def run(java, *classes, files=RIGHT, header=JUNIT5):
    return submit(java, files, {"ATest.java": header + " ".join(classes)})


@pytest.mark.parametrize(
    ("after", "verdict"),
    [
        ("fail();", "failed"),
        ("Calc.quit();", "crashed"),
        ("Assumptions.assumeTrue(false);", "aborted"),
        ("try { Calc.broken(); } catch (Error e) {}", "compile_error"),
    ],
)
def test_failure_after_all_tests_revokes_only_their_points(java, after, verdict):
    outcome = run(
        java,
        f"class ATest {{ @Test void a() {{}} @Nested class In {{ @Test void b() {{}} }}"
        f" @AfterAll static void last() {{ {after} }} }}",
        "class BTest { @Test void c() {} }",
        files=CALC,
    )
    assert list_verdicts(outcome) == {"ATest.a": verdict, "ATest$In.b": verdict, "BTest.c": "passed"}
    assert sum_points(outcome) == (1, 3)


def test_failure_in_after_class_revokes_junit_4_tests(java):
    tests = "public class ATest { @Test public void a() {} @AfterClass public static void z() { fail(); } }"
    assert list_verdicts(run(java, tests, header=JUNIT4)) == {"ATest.a": "failed"}


@pytest.mark.parametrize(("expected", "verdict"), [(2, "failed"), (1, "passed")])
def test_exit_in_a_later_test_does_not_skip_the_check_after_all_tests(java, expected, verdict):
    tests = f"""@TestMethodOrder(MethodOrderer.MethodName.class) class ATest {{ static int sum;
        @Test void a() {{ sum += Calc.one(); }} @Test void b() {{ Calc.quit(); }}
        @AfterAll static void total() {{ assertEquals({expected}, sum); }} }}"""
    assert list_verdicts(run(java, tests)) == {"ATest.a": verdict, "ATest.b": "crashed"}


def test_annotation_that_does_not_compile_keeps_its_test_in_the_maximum(java):
    tests = """public class ATest { @Test public void a() {}
        @Test(expected = TooLarge.class) public void b() {}
        @Test(timeout = Calc.SLOW) public void c() {} @UnknownTest public void d() {} }"""
    outcome = run(java, tests, header=JUNIT4)
    assert list_verdicts(outcome) == {"ATest.a": "passed"} | {
        f"ATest.{name}": "compile_error" for name in "bcd"
    }
    assert sum_points(outcome) == (1, 4)


def test_class_that_loses_an_annotation_or_its_superclass_earns_nothing(java):
    outcome = run(
        java,
        "@Unknown class ATest { @Test void a() {} } class BTest { @Unknown int n; @Test void b() {} }",
        'abstract class Contract<T> { @Test @Tag("points=3") void c() {} }',
        "class CTest extends Contract<Missing> {}",
    )
    assert list_verdicts(outcome) == dict.fromkeys(("ATest.a", "BTest.b", "CTest.c"), "compile_error")
    assert sum_points(outcome) == (0, 5)


def test_class_that_exits_during_discovery_keeps_its_tests_in_the_maximum(java):
    early = """@org.junit.runner.RunWith(org.junit.runners.Parameterized.class) public class ATest {
        @org.junit.runners.Parameterized.Parameters public static Object[] all() { Calc.quit(); return null; }
        @Test public void a() {} public static class Other { @Test public void b() {} } }"""
    assert sum_points(run(java, early, header=JUNIT4)) == (1, 2)


def test_inherited_nested_tests_count_for_each_subclass(java):
    outcome = run(
        java,
        "abstract class Contract { abstract int n();"
        " @Nested class In { @Test void a() { assertEquals(1, n()); } } }",
        "class ATest extends Contract { int n() { return 1; } }",
        "class BTest extends Contract { int n() { return 2; } }",
    )
    assert list_verdicts(outcome) == {"ATest$In.a": "passed", "BTest$In.a": "failed"}


def test_run_with_only_skipped_tests_is_not_ok(java):
    outcome = run(java, "class ATest { @Disabled @Test void a() {} }")
    assert (outcome.verdict, outcome.message) == (Verdict.TESTS_FAILED, "no test ran: all 1 were skipped")


TESTNG = {
    "org/testng/annotations/Test.java": "package org.testng.annotations; import java.lang.annotation.*;"
    " @Retention(RetentionPolicy.RUNTIME) public @interface Test {}",
    "Rates.java": "class Rates { @org.testng.annotations.Test void rate() {} }",
}


def test_tests_that_junit_ignores_are_named_with_their_lines(java):
    tests = """class ATest { @Test void runs() {}
        @Test private void hidden() {}
        @Test static void fixed() {}
        @Test int valued() { return 1; }
        class In { @Test void inner() {} } }
        abstract class Base { @Test void orphan() {} }"""
    outcome = submit(java, RIGHT, {"ATest.java": JUNIT5 + tests, **TESTNG})
    warnings = [each for each in outcome.compilation.diagnostics if each.code == IGNORED_TEST_CODE]
    assert sorted((each.file, each.line, each.message.split()[2]) for each in warnings) == [
        ("ATest.java", 2, "ATest.hidden"),
        ("ATest.java", 3, "ATest.fixed"),
        ("ATest.java", 4, "ATest.valued"),
        ("ATest.java", 5, "ATest$In.inner"),
        ("ATest.java", 6, "Base.orphan"),
        ("Rates.java", 1, "Rates.rate"),
    ]
    assert list_verdicts(outcome) == {"ATest.runs": "passed"}


def test_testng_alone_is_refused_by_name(java):
    outcome = submit(java, RIGHT, TESTNG)
    assert (outcome.verdict, "TestNG is not supported" in outcome.message) == (Verdict.COMPILE_ERROR, True)
