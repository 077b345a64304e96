"""Protected tests keep their helpers, their stack traces, their literals and their timers to themselves."""

import pytest

from tests.support.programs.submissions import JUNIT5, list_verdicts, submit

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
        "java.util.function.Consumer<Object> ask = javax.swing.JOptionPane::showInputDialog;",
    ],
)
def test_revealing_api_fails_the_test_that_reaches_it(java, code):
    assert run(java, code) == ["passed", "error", "passed"]


@pytest.mark.parametrize(
    "code",
    [
        "java.util.Locale.setDefault(java.util.Locale.GERMANY);",
        "Thread.currentThread().interrupt();",
        pytest.param(
            "new java.util.concurrent.FutureTask<>(() -> 1).cancel(true);", marks=pytest.mark.lengthy
        ),
    ],
)
def test_api_that_ends_a_scanner_is_a_violation_only_if_the_tests_have_one(java, code):
    reader = """class Rows { boolean has(java.io.File file) throws Exception {
        return new java.util.Scanner(file).hasNextDouble(); } }"""
    assert run(java, code) == ["passed"] * 3
    assert run(java, code, {**TESTS, "Rows.java": reader}) == ["passed", "error", "passed"]


def test_revealing_api_runs_in_tests_that_allow_it(java):
    assert run(java, '"a".intern();', allowed=("java.lang.String.intern",)) == ["passed"] * 3


def test_dialog_is_no_violation_and_throws_before_swing_reads_its_message(java):
    code = """Object message = new Object() { public String toString() { throw new Error(); } };
        try { javax.swing.JOptionPane.showMessageDialog(null, is ? message : ""); throw new Error(); }
        catch (java.awt.HeadlessException expected) { }"""
    assert run(java, code) == ["passed"] * 3


def test_allowed_jdbc_has_no_log_that_shows_stack_traces(java):
    code = "java.sql.DriverManager.setLogWriter(null);"
    assert run(java, code, allowed=("java.sql",)) == ["passed", "error", "passed"]


def test_caught_lack_of_heap_fails_only_its_test(java):
    code = """try { var all = new java.util.ArrayList<byte[]>(); while (true) all.add(new byte[8 << 20]); }
        catch (OutOfMemoryError full) { }"""
    assert run(java, code) == ["passed", "memory_limit", "passed"]


def test_garbage_collection_fails_no_test(java):
    code = "for (int i = 0; i < 100; i++) new byte[8 << 20].hashCode(); System.gc();"
    assert run(java, code) == ["passed"] * 3


@pytest.mark.parametrize("code", ["Rows.ALL[0] = 0;", "int seen = Rows.SIZE;", "Heir.ALL[0] = 0;"])
def test_helper_is_a_test_class_unless_it_is_trusted(java, code):
    helpers = "class Rows { static final int SIZE = 1; static int[] ALL = {7}; } class Heir extends Rows { }"
    tests = {**TESTS, "Rows.java": helpers}
    assert run(java, code, tests, trusted=("Heir",)) == ["compile_error"] * 3
    assert run(java, code, tests, trusted=("Heir", "Rows")) == ["passed"] * 3


def test_last_releases_job_without_strict_keeps_its_helpers_and_stack_traces(java):
    tests = {**TESTS, "Rows.java": "class Rows { static int[] ALL = {7}; }"}
    assert (
        run(java, "Rows.ALL[0] = new Error().getStackTrace().length;", tests, strict=False) == ["passed"] * 3
    )


@pytest.mark.parametrize("more", ["", "void broken(int CalcTest) { CalcTest++; } void cut() { int x = ; }"])
def test_messages_do_not_depend_on_a_constant_of_a_helper(java, more):
    probe = 'switch (0) { case 1: case Rows.BIT: } int x = "";'
    files = {"Calc.java": f"class Calc {{ static void run(boolean is) {{ {probe} }}\n{more} }}"}
    seen = []
    for bit in (0, 1):
        tests = {**TESTS, "Rows.java": f"class Rows {{ static final int BIT = {bit}; }}"}
        outcome = submit(java, files, tests, protected=True)
        seen.append((outcome.compilation.text, [test.message for test in outcome.unit_tests]))
    assert seen[0] == seen[1]


def test_compile_error_costs_no_other_test_if_a_trusted_class_needs_a_helper(java):
    tests = {
        **TESTS,
        "Box.java": "class Box { Rows rows = new Rows(); int size() { return rows.size; } }",
        "Rows.java": "class Rows { int size; }",
    }
    solution = """class Calc { static void run(boolean is) { new Box().size(); if (is) broken(); }
        static void broken() { int x = ""; } }"""
    outcome = submit(java, {"Calc.java": solution}, tests, protected=True, trusted=("Box",))
    assert list(list_verdicts(outcome).values()) == ["passed", "compile_error", "passed"]


@pytest.mark.parametrize("modifier", ["private", "private static"])
def test_method_that_a_virtual_call_skips_does_not_excuse_the_inherited_one(java, modifier):
    method = "StackTraceElement[] getStackTrace() { return null; }"
    fake = "package java.net.http; public class HttpTimeoutException { }"  # release 8 lacks the package
    solution = f"""class Calc {{ static void run(boolean is) {{ ((I) new B()).getStackTrace(); }} }}
        interface I {{ default {method} }} class B extends A implements I {{ }}
        class A extends java.net.http.HttpTimeoutException {{ {modifier} {method} }}"""
    files = {"Calc.java": solution, "java/net/http/HttpTimeoutException.java": fake}
    outcome = submit(java, files, TESTS, release=8, protected=True)
    assert {each.api: each.kind.value for each in outcome.unverified} == {
        "java.lang.Throwable.getStackTrace": "api",
        "java.net.http.HttpTimeoutException": "hides",
    }


def test_stack_overflow_in_an_initialiser_does_not_disable_the_timeout(java):
    solution = """import java.util.concurrent.locks.LockSupport; class Calc { static boolean done;
        static void dive() {
            try { dive(); } catch (StackOverflowError full) { }
            try { if (!done) LockSupport.unpark(null); done = true; }
            catch (StackOverflowError full) { } catch (Throwable unusable) { done = true; } }
        Thread main = Thread.currentThread();
        ThreadLocal<Object> blocker = new InheritableThreadLocal<>() { protected Object childValue(Object o) {
            if (Thread.currentThread() != main) throw new Error(); return o; } };
        Calc() { blocker.set(new Object[] {LockSupport.class, StackOverflowError.class}); dive(); }
        void run() throws Exception { Thread.sleep(3000); } }"""
    test = "Calc calc = new Calc(); @Test @Timeout(1) void a() throws Exception { calc.run(); }"
    tests = {"CalcTest.java": f"{JUNIT5} class CalcTest {{ {test} }}"}
    outcome = submit(java, {"Calc.java": solution}, tests, protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": "time_limit"}


@pytest.mark.lengthy
def test_search_for_a_substring_does_not_stop_the_threads_of_timers(java):
    # If the search had no safepoint, the first collection would stop the counting thread until its end.
    solution = """class Calc { static volatile int collections;
        static int find(String text, String word) { return text.indexOf(word); }
        static int countCollections() throws Exception {
            String text = "a".repeat(60), word = "a".repeat(20) + "ba";
            for (int round = 0; round < 30; round++) {
                for (int i = 0; i < 10_000; i++) find(text, word);
                Thread.sleep(100); }
            text = "a".repeat(80_000); word = "a".repeat(12_000) + "ba";
            new Thread(() -> { for (; collections < 4; collections++) System.gc(); }).start();
            find(text, word);
            return collections; } }"""
    test = f"""{JUNIT5} class CalcTest {{
        @Test void runs() throws Exception {{ assertEquals(4, Calc.countCollections()); }}
        @Test @Timeout(60) void honest() {{ assertEquals(2, Calc.find("walrus", "lr")); }} }}"""
    outcome = submit(java, {"Calc.java": solution}, {"CalcTest.java": test}, protected=True)
    assert list_verdicts(outcome) == {"CalcTest.runs": "passed", "CalcTest.honest": "passed"}, outcome


def test_literal_of_the_tests_keeps_no_test_class_of_the_submission(java):
    solution = f"""{JUNIT5}
        class Calc {{ @Test void own() {{ }} static int one() {{ return 1; }}
            static String find() {{ return Calc.class.getResource("walrus.class") == null ? "" : "walrus"; }}
        }}"""
    tests = f"""{JUNIT5} class CalcTest {{ @Test void a() {{ assertEquals(1, Calc.one()); }}
        @Test void b() {{ assertEquals("walrus", Calc.find()); }} }}"""
    asked = {"protected": True, "stubs_forbidden": True}
    files = {"Calc.java": solution, "walrus.java": f"{JUNIT5} class walrus {{ @Test void own() {{ }} }}"}
    outcome = submit(java, files, {"CalcTest.java": tests}, **asked)
    assert list_verdicts(outcome) == {"CalcTest.a": "passed", "CalcTest.b": "failed"}


@pytest.mark.parametrize("release", [0, 8])
def test_tests_share_no_random_generator_with_the_submission(java, release):
    # The solution predicts the next value of `Math.random`, which shows 26 and 27 bits of its state.
    solution = """import java.util.*; class Calc {
        static double next() {
            long bits = (long) (Math.random() * 0x1p53), mask = (1L << 48) - 1, state = bits >>> 27 << 22;
            while (((state * 0x5DEECE66DL + 11) & mask) >>> 21 != (bits & (1 << 27) - 1)) state++;
            return new Random((state * 0x5DEECE66DL + 11) ^ 0x5DEECE66DL).nextDouble(); }
        static long undo(long z, int shift) { return z ^ z >>> shift ^ z >>> shift >>> shift; }
        static long unmix(long z) {
            return undo(undo(undo(z, 31) * 0x319642b2d24d8ec3L, 27) * 0x96de1b173f119089L, 30); }
        static long nextLong() {
            SplittableRandom own = new SplittableRandom();
            long counter = unmix(2 * unmix(own.nextLong()) - unmix(own.nextLong()));
            return new SplittableRandom(counter + 0x9e3779b97f4a7c15L).split().nextLong(); } }"""
    tests = f"""{JUNIT5} import java.util.*; import java.util.concurrent.ThreadLocalRandom;
        import java.util.function.DoubleSupplier;
        import static java.lang.Math.random; import static java.util.Collections.shuffle; class CalcTest {{
        @Test void predicted() {{ double guess = Calc.next(); assertEquals(guess, Math.random()); }}
        DoubleSupplier draw = Math::random;
        @Test void reference() {{ assertEquals(Calc.next(), draw.getAsDouble()); }}
        @Test void split() {{ assertEquals(Calc.nextLong(), new SplittableRandom().nextLong()); }}
        @Test void drawn() {{
            assertNotEquals(draw.getAsDouble(), draw.getAsDouble());
            assertNotEquals(new SplittableRandom().nextLong(), new SplittableRandom().nextLong());
            assertEquals(new SplittableRandom(7).nextLong(), new SplittableRandom(7).nextLong());
            List<Integer> all = Arrays.asList(1, 2, 3);
            ThreadLocalRandom local = ThreadLocalRandom.current();
            Runnable mix = () -> {{ shuffle(all); Collections.shuffle(all); }};
            mix.run();
            assertEquals(3, new HashSet<>(all).size());
            assertTrue(random() < 1 && local.nextInt(1) == 0);
            assertEquals(4, ThreadLocalRandom.current().nextInt(4, 5));
            assertEquals(2, local.ints(2, 0, 9).count()); }} }}"""
    outcome = submit(java, {"Calc.java": solution}, {"CalcTest.java": tests}, release=release, protected=True)
    failed = {f"CalcTest.{name}": "failed" for name in ("predicted", "reference", "split")}
    assert list_verdicts(outcome) == {**failed, "CalcTest.drawn": "passed"}
