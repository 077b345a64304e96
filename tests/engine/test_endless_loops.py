"""Proofs of endless loops in real JVMs: a proof is quick, and a program that ends is not changed."""

from __future__ import annotations

import random
from importlib import resources

import pytest
from msgspec.structs import replace

from cluster.limits import Limits
from cluster.wire.endless_loops import LOOP_DETAIL, has_explanation
from cluster.wire.jobs import Input, JobResult, Options, Program, Run, Sharing, Source, UnitTests, Verdict
from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.junit_runs import IMPORTS, verdicts
from tests.support.programs import generated_loops
from tests.support.programs.generated_loops import COMPARED, HIDDEN, write_loop, write_program

CHECKED = Options(checks_loops=True)
LIMITS = Limits(cpu_s=5.0, wall_s=30.0)


def _main(body: str, members: str = "") -> str:
    """Return a program whose `main` begins in line 2."""
    main = f"public static void main(String[] args) throws Exception {{\n{body}\n}}"
    return f"import java.util.*; import java.io.*; public class Main {{ {main} {members} }}"


def _program(text: str, *inputs: Input, options: Options = CHECKED) -> Program:
    sources = (Source("Main.java", text),)
    return Program(sources, inputs=inputs or (Input(),), limits=LIMITS, options=options, sharing=Sharing.ON)


def _run(java: JavaDriver, program: Program) -> tuple[Run, ...]:
    outcome = java.outcome(program)
    assert outcome.runs, outcome
    return outcome.runs


@pytest.mark.parametrize(
    ("body", "explanation"),
    [
        (
            "int low = 0, high = 5, mid; while (low < high) { mid = (low + high) / 2; low = mid; }",
            "`low` stays 4, and `high` stays 5.",
        ),
        ("while (true) { }", "nothing in it leads to an exit."),
        (
            'String s = "a\\n"; char c = 65; while (s.charAt(0) != c) { c ^= 1; }',
            '`s` stays "a\\n", and `c` keeps returning to ',
        ),
        (
            "List<Integer> jobs = new LinkedList<>(List.of(1)); while (!jobs.isEmpty()) jobs.get(0);",
            "`jobs` does not change.",
        ),
        (
            'List<Integer> all = List.of(7); int i = 0; while (i < all.size()) "x".equals(all.get(i));',
            "`i` stays 0.",
        ),
    ],
)
def test_a_proof_names_the_line_and_the_values(java: JavaDriver, body: str, explanation: str) -> None:
    (run,) = _run(java, _program(_main(f'System.out.print("before"); {body}')))
    assert (run.verdict, run.detail, run.stdout) == (Verdict.TIME_LIMIT, LOOP_DETAIL, b"before")
    assert run.message.startswith(f"The loop in line 2 never ends: {explanation}")
    assert run.stack == 'Thread "main" (runnable)\n\tat Main.main(Main.java:2)\n'


def test_a_shared_jvm_goes_on_after_a_proof_and_no_finally_block_prints(java: JavaDriver) -> None:
    body = """int n = System.in.read() - '0'; System.out.print(n);
        try { while (n > 0) { if (n > 1) n -= 2; } } finally { System.out.print("!"); }"""
    runs = _run(java, _program(_main(body), *(Input(stdin=b"%d" % number) for number in (1, 2, 3, 4))))
    assert [(run.detail, run.stdout) for run in runs] == [
        (LOOP_DETAIL, b"1"),
        ("", b"2!"),
        (LOOP_DETAIL, b"3"),
        ("", b"4!"),
    ]
    assert all(run.shared_jvm for run in runs)


def test_checks_change_neither_the_cache_nor_the_limit_that_is_named(java: JavaDriver) -> None:
    quick = java.outcome(_program(_main("int n = 9; while (n > 0) n /= 2;")))
    assert quick.compilation is not None
    assert not quick.compilation.varies
    slow = _program(_main("for (long n = 1; n != 0; ) { if (n > 0) n += 2; }"))
    (run,) = _run(java, replace(slow, limits=Limits(cpu_s=0.2, wall_s=30.0)))
    assert (run.detail, run.message) == ("cpu", "used more than 0.2 s of processor time")
    assert run.cpu_s > 0.29


def test_a_program_without_the_option_has_no_checks(java: JavaDriver) -> None:
    program = _program(_main("while (true) { }"), options=Options())
    (run,) = _run(java, replace(program, limits=Limits(cpu_s=0.2, wall_s=30.0)))
    assert run.detail == "cpu"


def test_a_loop_that_compares_exceptions_is_not_proved(java: JavaDriver) -> None:
    """With plain `java` this loop ends, once the JIT compiler reuses one exception."""
    body = """int zero = 0; while (true) { Exception a = null, b = null;
        try { zero /= zero; } catch (Exception e) { a = e; }
        try { zero /= zero; } catch (Exception e) { b = e; }
        if (a == b) break; }"""
    (run,) = _run(java, replace(_program(_main(body)), limits=Limits(cpu_s=0.2, wall_s=30.0)))
    assert run.detail == "cpu"


def _observe(run: Run) -> tuple[object, ...]:
    return run.verdict, run.message, run.stdout.splitlines(), run.stderr


def _compare(java: JavaDriver, text: str, *inputs: Input) -> list[Run]:
    """Assert that the checks change no run of a program, and return the runs."""
    checked = _run(java, _program(text, *inputs))
    unchecked = _run(java, _program(text, *inputs, options=Options()))
    assert [*map(_observe, checked)] == [*map(_observe, unchecked)]
    return list(checked)


@pytest.mark.parametrize(
    "seed", [1, *(pytest.param(seed, marks=pytest.mark.lengthy) for seed in range(2, 12))]
)
def test_generated_loops_that_end_behave_as_without_checks(java: JavaDriver, seed: int) -> None:
    chance = random.Random(seed)
    bodies = [write_loop(chance, carrier, step=1) for carrier in (*COMPARED, *HIDDEN) * 4]
    # Each run must stay below the number of rounds at which the checks switch themselves off.
    numbers = [str(number) for number in range(len(bodies))]
    inputs = [Input(tuple(numbers[first : first + 12])) for first in range(0, len(numbers), 12)]
    runs = _compare(java, write_program(bodies), *inputs)
    assert sum(len(run.stdout.splitlines()) for run in runs) == len(bodies)

    # These have a program of their own, because the mere mention of threads makes the analysis more cautious.
    bodies = generated_loops.write_thread_loops(chance)
    inputs = [Input((str(number),)) for number in range(len(bodies))]
    runs = _compare(java, write_program(bodies), *inputs)
    assert {run.verdict for run in runs} == {Verdict.OK}


def test_the_same_generated_loops_are_proved_if_they_make_no_progress(java: JavaDriver) -> None:
    chance = random.Random(1)
    bodies = [write_loop(chance, carrier, step=0) for carrier in COMPARED * 3]
    runs = _run(java, _program(write_program(bodies), *(Input((str(each),)) for each in range(len(bodies)))))
    assert [run.detail for run in runs] == [LOOP_DETAIL] * len(bodies)


ENDING = {
    "a look at the class file": (
        """int n = 9; while (n > 0) n /= 2;
        System.out.print(Main.class.getResourceAsStream("Main.class").readAllBytes().length);""",
        "",
    ),
    "a full heap that runs the action of a stream": (
        """StringBuilder all = new StringBuilder(); String part = "x".repeat(9000);
        try (var one = List.of(1).stream().onClose(() -> System.exit(0))) {
            while (part != null) all.append(part); }""",
        "",
    ),
    "a format that accepts only null": (
        """String[] queue = new String[1500]; queue[1499] = "x";
        while (args != null) { System.out.printf("%d", queue[0]);
            for (int i = 0; i < 1499; i++) queue[i] = queue[i + 1]; }""",
        "",
    ),
    "generic values of another class than their type says": (
        """List<Integer> list = new ArrayList<>(); ((List) list).add(new Fuse());
        Box<Integer> box = new Box<>(); ((Box) box).value = new Fuse(); String text;
        try { while (args != null) System.out.print(list.get(0)); } catch (IllegalStateException e) { }
        try { while (args != null) System.out.print(box.value); } catch (IllegalStateException e) { }
        try { while (args != null) text = "" + (box.get()); } catch (IllegalStateException e) { }""",
        """static class Box<T> { T value; T get() { return value; } }
        static class Fuse { int calls; public String toString() {
            if (++calls % 3000 == 0) throw new IllegalStateException(); return ""; } }""",
    ),
    "a string that is the key of a weak map": (
        """Map<String, Integer> map = new WeakHashMap<>(); String key = new String("k"); map.put(key, 1);
        int n = 0; while (n < 300 * key.length()) { if (n >= 0) n++; }
        key = null; while (!map.isEmpty()) System.gc();""",
        "",
    ),
    "a call of the method with the loop": (
        "count(3000);",
        "static void count(int n) { int step = 1; while (n > 0) { if (step == 0) count(0); n -= step; } }",
    ),
    "a full heap that is caught": (
        """StringBuilder all = new StringBuilder(); String part = "x".repeat(9000);
        try { while (part != null) all.append(part); } catch (Error e) { all = null; }""",
        "",
    ),
    "a full heap behind reflection": (
        'try { Main.class.getDeclaredMethod("fill").invoke(null); } catch (Exception e) { }',
        """static void fill() { StringBuilder all = new StringBuilder(); String part = "x".repeat(9000);
            while (part != null) all.append(part); }""",
    ),
    "a stream that throws": (
        """System.setOut(new PrintStream(new OutputStream() { int left = 9000;
            public void write(int b) { if (--left == 0) throw new IllegalStateException(); } }));
        while (args != null) System.out.print("x");""",
        "",
    ),
    "boxes that are compared by identity": (
        """Integer a = 0, b = 0; int n = -9000;
        while (a == b) { if (n < 1000) n++; a = n / 200 > 0 ? n : 0; b = +a; }""",
        "",
    ),
    "variables without a value, in labels, cases and lambdas": (
        """int late; String text; int n = 3000; switch (args.length) { case 1: int skipped; default:
            outer: while (n > 0 && (late = n) > 0) { skipped = n; text = "" + late;
                n -= text.isEmpty() ? 0 : 1;
                if (n < 0) { Runnable r = () -> { int k = 0; while (k > 0) { } }; continue outer; } } }
        String[] names = {null}; String name = names[0]; name.length();""",
        "",
    ),
    "a recursion that overflows the stack": (
        "try { dive(200); } catch (StackOverflowError e) { System.out.print(e.getStackTrace()[1]); }",
        "static void dive(int n) { int k = n; while (k > 0) k -= n / n;\ndive(n); }",
    ),
    "a stack overflow in a method that begins without code": (
        "try { dive(3); } catch (StackOverflowError e) { System.out.print(e.getStackTrace()[0]); }",
        "static void dive(int n) { int k;\nk = n; while (k > 0) k -= n / n; dive(n); }",
    ),
    "a method that the checks would make too large": (
        "int n = 9, k = 1;" + "while (n > 0) n -= k;" * 50 + "n = Math.abs(n);" * 12_800,
        "",
    ),
}


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[pytest.mark.lengthy] * ("too large" in name)) for name in ENDING]
)
def test_a_loop_that_only_looks_endless_behaves_as_without_checks(java: JavaDriver, name: str) -> None:
    (run,) = _compare(java, _main(*ENDING[name]))
    assert run.verdict in {Verdict.OK, Verdict.RUNTIME_ERROR}


HALVES = """public class Halves { FIELDS
    public static int count(int n) { int count = 0;
        while (n != 0) { if (n % 2 == 0) n -= 2; count++; }
        return count; } }"""
JUNIT4 = "import org.junit.*; import org.junit.rules.*; import static org.junit.Assert.*;"


def _test(
    java: JavaDriver,
    members: str,
    *,
    imports: str = IMPORTS,
    fields: str = "",
    protected: bool = False,
    stack_bytes: int = 0,
) -> JobResult:
    tests = Source("HalvesTest.java", f"{imports} public class HalvesTest {{ {members} }}")
    libraries = ("junit5",) if imports == IMPORTS else ("junit-vintage", "junit4", "junit5")
    return java.outcome(
        Program(
            (Source("Halves.java", HALVES.replace("FIELDS", fields)),),
            limits=LIMITS,
            options=replace(CHECKED, libraries=libraries, stack_bytes=stack_bytes),
            unit_tests=UnitTests((tests,), protected=protected, strict=protected),
        )
    )


def _list_proofs(outcome: JobResult) -> dict[str, str]:
    """Return the verdict of each test, with `proof` for a time limit that names the loop."""
    found = verdicts(outcome)
    for test in outcome.unit_tests:
        if has_explanation(test.message):
            assert test.verdict == "time_limit"
            assert "The loop in line 3 never ends: `n` stays " in test.message
            assert (test.stack or test.trace).splitlines()[1] == "\tat Halves.count(Halves.java:3)"
            found[test.name.partition("(")[0]] = "proof"
    return found


@pytest.mark.parametrize(("fields", "protected"), [("", True), ("static int calls;", False)])
def test_junit_5_runs_the_other_tests_after_a_proof(java: JavaDriver, fields: str, protected: bool) -> None:
    members = """@Test void odd() { Halves.count(3); }
        @Test void even() { assertEquals(2, Halves.count(4)); }
        @Test void expects() { assertThrows(Exception.class, () -> Halves.count(1)); }
        @Test @Timeout(20) void timed() { Halves.count(5); }
        @Test void preemptive() {
            assertTimeoutPreemptively(java.time.Duration.ofSeconds(20), () -> Halves.count(7)); }
        @ParameterizedTest @ValueSource(ints = {2, 3, 4}) void each(int n) { Halves.count(n); }"""
    outcome = _test(java, members, fields=fields, protected=protected)
    looping = dict.fromkeys(("odd", "expects", "timed", "preemptive", "each"), "proof")
    assert _list_proofs(outcome) == {"even": "passed", **looping}
    assert outcome.unverified == ()


@pytest.mark.parametrize("protected", [False, True])
def test_junit_4_needs_not_wait_for_its_timers(java: JavaDriver, protected: bool) -> None:
    members = """@Rule public Timeout all = Timeout.seconds(25);
        @Test public void odd() { Halves.count(3); }
        @Test(timeout = 20000) public void nested() { Halves.count(5); }
        @Test public void even() { assertEquals(2, Halves.count(4)); }"""
    outcome = _test(java, members, imports=JUNIT4, fields="static int calls;", protected=protected)
    assert _list_proofs(outcome) == {"odd": "proof", "nested": "proof", "even": "passed"}


def test_a_loop_that_fills_a_string_is_proved_behind_the_driver_of_calls(java: JavaDriver) -> None:
    driver = resources.files("cluster.teaching.scoring.tasks").joinpath("GradedCalls.java").read_text()
    call = "if (number == 0) return Main.stars(3);"
    members = 'static String stars(int n) { String s = ""; while (n > 0) s += "*"; return s; }'
    sources = (
        Source("GradedCalls.java", driver.replace("/* calls */", call)),
        Source("Main.java", _main("", members)),
    )
    program = Program(sources, "GradedCalls", (Input(("0",)),), LIMITS, options=CHECKED)
    assert [run.detail for run in _run(java, program)] == [LOOP_DETAIL]


def test_a_later_test_gets_the_static_fields_that_a_time_limit_would_leave(java: JavaDriver) -> None:
    members = """@Test void a() { Halves.calls = 1; Halves.count(3); }
        @Test void b() { assertEquals(0, Halves.calls); }"""
    outcome = _test(java, members, fields="static int calls;")
    assert _list_proofs(outcome) == {"a": "proof", "b": "passed"}


def test_a_later_test_gets_the_streams_that_a_time_limit_would_leave(java: JavaDriver) -> None:
    members = """@Test void a() { InputStream in = System.in;
            System.setIn(new ByteArrayInputStream(new byte[1])); Halves.count(3); System.setIn(in); }
        @Test void b() throws IOException { assertEquals(-1, System.in.read()); }"""
    assert _list_proofs(_test(java, members)) == {"a": "proof", "b": "passed"}


@pytest.mark.lengthy
def test_a_later_test_gets_the_parameters_that_a_time_limit_would_leave(java: JavaDriver) -> None:
    members = """@Parameterized.Parameter public int[] shared;
        @Parameterized.Parameters public static Object[][] list() { return new Object[][] {{new int[1]}}; }
        @Test public void a() { shared[0] = 1; Halves.count(3); }
        @Test public void b() { assertEquals(0, shared[0]); }"""
    head = f"{JUNIT4} import org.junit.runners.*; @org.junit.runner.RunWith(Parameterized.class)"
    assert _list_proofs(_test(java, members, imports=head)) == {"a": "proof", "b": "passed"}


def test_a_check_without_enough_stack_fails_no_later_test(java: JavaDriver) -> None:
    # Each repetition runs the loop a few frames further from the end of the stack.
    fields = """public static int dive(int room) { int left;
        try { left = dive(room); } catch (StackOverflowError e) { return room; }
        if (left == 0) count(600);
        return left - 1; }"""
    members = """@RepeatedTest(60) void dives(RepetitionInfo at) {
        Halves.dive(4 * at.getCurrentRepetition()); }"""
    assert verdicts(_test(java, members, fields=fields, stack_bytes=1 << 19)) == {"dives": "passed"}


def test_a_test_that_expects_its_own_timeout_keeps_its_points(java: JavaDriver) -> None:
    members = """@Test void expects() { assertThrows(AssertionError.class,
            () -> assertTimeoutPreemptively(java.time.Duration.ofMillis(100), () -> Halves.count(3))); }
        @Test void waits() throws Exception { Thread t = new Thread(() -> Halves.count(3));
            t.setDaemon(true); t.start(); t.join(100); assertTrue(t.isAlive()); }"""
    assert _list_proofs(_test(java, members)) == {"expects": "passed", "waits": "passed"}


def test_the_invocations_of_a_test_with_a_timer_keep_their_points(java: JavaDriver) -> None:
    members = """@ParameterizedTest @ValueSource(ints = {2, 3, 4}) void each(int n) {
        assertTimeoutPreemptively(java.time.Duration.ofSeconds(20), () -> Halves.count(n)); }"""
    outcome = _test(java, members)
    assert _list_proofs(outcome) == {"each": "proof"}
    assert [(test.invocations, test.invocations_passed) for test in outcome.unit_tests] == [(3, 2)]


def test_a_loop_of_protected_tests_shows_no_variable(java: JavaDriver) -> None:
    tests = f"{IMPORTS} class T {{ @Test void loops() {{ int secret = 4711; while (secret > 0) {{ }} }} }}"
    outcome = java.outcome(
        Program(
            (Source("Halves.java", HALVES.replace("FIELDS", "")),),
            limits=Limits(cpu_s=0.5, wall_s=30.0),
            options=replace(CHECKED, libraries=("junit5",)),
            unit_tests=UnitTests((Source("T.java", tests),), protected=True, strict=True),
        )
    )
    assert verdicts(outcome) == {"loops": "time_limit"}
    assert "4711" not in repr(outcome.unit_tests[0].message)
