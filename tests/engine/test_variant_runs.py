"""Unit tests with several variants of a program in one JVM, as students' tests run with faulty versions."""

import pytest

from cluster.wire.jobs import Source
from tests.support.programs.submissions import JUNIT4, JUNIT5, LIBRARIES, list_verdicts, submit

PARAMETERS = f"{JUNIT5} import org.junit.jupiter.params.*; import org.junit.jupiter.params.provider.*;"
NAMES = {"Names.java": 'class Names { String name = "CalcTest"; }'}
ASKED = {"classes": ("CalcTest",), "protected": True, "trusted": ("org", "junit", "Calc"), "submitted": ()}


def write_calc(body="return n * n;", limit=10):
    return f"""public class Calc {{ public static final int LIMIT = {limit}; static int calls;
        public static int square(int n) {{ calls++; {body} }} }}"""


def write_tests(members, imports=JUNIT5):
    return {"CalcTest.java": f"{imports} public class CalcTest {{ {members} }}"}


def run_shared(java, tests, *versions):
    variants = ((), *((Source("Calc.java", each),) for each in versions))
    side = {"Calc.java": write_calc(), **NAMES}
    libraries = ("assertj", *LIBRARIES)
    return submit(java, tests, side, libraries, variants=variants, variant_repeats=3, **ASKED)


def list_shared(variant):
    return {f"{test.test_class}.{test.name.partition('(')[0]}": test.verdict for test in variant.tests}


SUITES = {
    "JUnit 5": write_tests(
        """@Test void constant() { assertEquals(10, Calc.LIMIT); }
        @Test void asserts() { assert Calc.square(2) == 5; }
        @Test void assumes() { Assumptions.assumeTrue(Calc.square(3) == 9); }
        @Test @Disabled void disabled() { }
        @ParameterizedTest @CsvSource({"0, 0", "3, 9"}) void some(int n, int square) {
            org.assertj.core.api.Assertions.assertThat(Calc.square(n)).isEqualTo(square); }
        @Nested class Inner { @Test void large() { assertEquals(49, Calc.square(7)); }
            @Test void divides() { Calc.square(1 / (Calc.square(3) - 6)); } }""",
        PARAMETERS,
    ),
    "JUnit 4": write_tests(
        """@BeforeClass public static void prepare() { assertEquals(9, Calc.square(3)); }
        @Test public void constant() { assertEquals(10, Calc.LIMIT); }
        @Test(expected = ArithmeticException.class) public void divides() { int n = 1 / Calc.square(0); }""",
        JUNIT4,
    ),
}


@pytest.mark.parametrize("name", SUITES)
def test_each_variant_has_the_verdicts_of_a_job_of_its_own(java, name):
    versions = [write_calc(), write_calc("return n + n;", limit=11)]
    outcome = run_shared(java, SUITES[name], versions[1])
    assert [each.status for each in outcome.variants] == ["stable"] * 2, outcome.message
    own = [
        list_verdicts(
            submit(java, SUITES[name], {"Calc.java": each, **NAMES}, ("assertj", *LIBRARIES), **ASKED)
        )
        for each in versions
    ]
    assert [list_shared(each) for each in outcome.variants] == own
    assert own[0] != own[1]


def test_a_run_sees_neither_static_fields_nor_streams_of_an_earlier_one(java):
    tests = write_tests("""static int runs;
        @Test void first() throws Exception {
            assertEquals(0, runs++ + Calc.calls + System.in.available());
            assertFalse(System.out.checkError() || System.err.checkError());
            assertEquals(System.out.getClass(), System.err.getClass());
            Calc.square(1);
            System.err.close();
            System.err.println();
            System.setIn(new java.io.ByteArrayInputStream(new byte[9]));
            System.setOut(new java.io.PrintStream(new java.io.ByteArrayOutputStream()) { });
        }""")
    outcome = run_shared(java, tests, write_calc("return 0;"))
    assert [list_shared(each) for each in outcome.variants] == [{"CalcTest.first": "passed"}] * 2


def test_verdicts_that_follow_identity_hash_codes_are_unstable(java):
    check = "assertEquals(0, java.util.Objects.hashCode(new Object()) & 1);"
    tests = write_tests(" ".join(f"@Test void flip{at}() {{ {check} }}" for at in range(20)))
    assert [each.status for each in run_shared(java, tests).variants] == ["unstable"]


@pytest.mark.parametrize("body", ["while (true) { }", "return square(n);", "System.exit(0); return 0;", "}"])
def test_a_variant_that_reaches_a_limit_exits_or_does_not_compile_is_undecided(java, body):
    outcome = run_shared(java, write_tests("@Test void runs() { Calc.square(1); }"), write_calc(body))
    assert [(each.status, each.tests) for each in outcome.variants] == [("not_run", ()), ("undecided", ())]


def test_protection_refuses_the_same_uses_as_in_an_ordinary_job(java):
    outcome = run_shared(java, write_tests("@Test void t() { Calc.class.getDeclaredFields(); }"))
    assert [each.status for each in outcome.variants] == ["undecided"]
    assert "the tests are protected, and did not run" in outcome.message


STATEFUL = {
    "nanoTime": "@Test void t() { System.nanoTime(); }",
    "random": "@Test void t() { Math.random(); }",
    "Thread": "@Test void t() { Thread.currentThread(); }",
    "setDefault": "@Test void t() { java.util.Locale.setDefault(java.util.Locale.UK); }",
    "File": '@Test void t() { new java.io.File("runs").exists(); }',
    "FileDescriptor": "@Test void t() { Object out = java.io.FileDescriptor.out; }",
    "PrintWriter": '@Test void t() throws Exception { new java.io.PrintWriter("runs"); }',
    "getResourceAsStream": '@Test void t() { Calc.class.getResourceAsStream("/.variants"); }',
    "StackOverflowError": "@Test void t() { assertThrows(StackOverflowError.class, () -> { }); }",
    "Timeout": "@Test @Timeout(1) void t() { }",
    "assertTimeout": "@Test void t() { assertTimeout(java.time.Duration.ZERO, () -> { }); }",
    "Test.timeout": "@org.junit.Test(timeout = 9) public void t() { }",
    "setMax": "@Test void t() { org.assertj.core.api.Assertions.setMaxElementsForPrinting(1); }",
    "PrintStream": '@ParameterizedTest @ValueSource(strings = "runs") void t(java.io.PrintStream file) { }',
    "method source": '@ParameterizedTest @MethodSource("java.time.Month#values") void t(Object month) { }',
}


@pytest.mark.parametrize("name", STATEFUL)
def test_tests_that_could_count_or_time_the_runs_do_not_share_a_jvm(java, name):
    outcome = run_shared(java, write_tests(STATEFUL[name], PARAMETERS), write_calc("return 0;"))
    assert [each.status for each in outcome.variants] == ["undecided", "not_run"]
    assert name in outcome.message
    assert outcome.message.endswith("is not on the allowlist")
