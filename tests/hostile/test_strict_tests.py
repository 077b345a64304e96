"""Strict tests refuse what protected tests tolerate for compatibility."""

import pytest

from tests.support.submissions import JUNIT5, list_verdicts, submit

TESTS = {
    "CalcTest.java": f"""{JUNIT5} @TestMethodOrder(MethodOrderer.MethodName.class) class CalcTest {{
        @Test void a() {{ Calc.run(false); }}
        @Test void b() {{ Calc.run(true); }}
        @Test void c() {{ Calc.run(false); }} }}"""
}


def run(java, code, tests=TESTS, **asked):
    files = {"Calc.java": f"class Calc {{ static void run(boolean is) {{ if (is) {{ {code} }} }} }}"}
    outcome = submit(java, files, tests, protected=True, stubs_forbidden=True, **asked)
    return list(list_verdicts(outcome).values())


@pytest.mark.parametrize(
    "code",
    [
        "new Error() {}.getStackTrace();",
        "new Error().printStackTrace(new java.io.PrintWriter(new java.io.StringWriter()));",
        '("" + is).intern();',
    ],
)
def test_tolerated_api_fails_the_strict_test_that_reaches_it(java, code):
    assert run(java, code, strict=True) == ["passed", "error", "passed"]


def test_tolerated_api_runs_in_strict_tests_that_allow_it(java):
    assert run(java, '"a".intern();', strict=True, allowed=("java.lang.String.intern",)) == ["passed"] * 3


@pytest.mark.parametrize(("strict", "verdict"), [(True, "memory_limit"), (False, "passed")])
def test_caught_lack_of_heap_fails_only_its_strict_test(java, strict, verdict):
    code = """try { var all = new java.util.ArrayList<byte[]>(); while (true) all.add(new byte[8 << 20]); }
        catch (OutOfMemoryError full) { }"""
    assert run(java, code, strict=strict) == ["passed", verdict, "passed"]


def test_garbage_collection_fails_no_strict_test(java):
    code = "for (int i = 0; i < 100; i++) new byte[8 << 20].hashCode(); System.gc();"
    assert run(java, code, strict=True) == ["passed"] * 3


@pytest.mark.parametrize("code", ["Rows.ALL[0] = 0;", "int seen = Rows.SIZE;", "Heir.ALL[0] = 0;"])
def test_helper_is_a_test_class_unless_it_is_trusted(java, code):
    helpers = "class Rows { static final int SIZE = 1; static int[] ALL = {7}; } class Heir extends Rows { }"
    tests = {**TESTS, "Rows.java": helpers}
    assert run(java, code, tests, strict=True, trusted=("Heir",)) == ["not_run"] * 3
    assert run(java, code, tests, strict=True, trusted=("Heir", "Rows")) == ["passed"] * 3
