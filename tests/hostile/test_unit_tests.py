"""Unit tests of programs that mean harm: each costs the tests that call it, and no other."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import pytest

from cluster.wire.jobs import Verdict
from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.junit_runs import IMPORTS, graded, verdicts
from tests.support.waiting import eventually

GOOD = " class GoodTest { @Test void good() throws Exception { Good.check(); } }"
"""A class that is run after the hostile one, and finds everything as it was."""
CHECK = """public class Good { static void check() throws Exception {
    if (System.getProperty("user.dir") == null || System.getProperty("mark") != null) throw new Error("them");
    if (!java.util.Locale.getDefault().getCountry().equals("US")) throw new Error("locale");
    Thread one = new Thread(() -> System.out.print("good")); one.start(); one.join();
    Thread.sleep(SLEEP);
    Good.class.getDeclaredMethod("check").setAccessible(true);
} }"""

FORGED = """import java.io.*; class Forged { static void write(int... bytes) throws Exception {
    var field = sun.misc.Unsafe.class.getDeclaredField("theUnsafe"); field.setAccessible(true);
    var unsafe = (sun.misc.Unsafe) field.get(null); var channel = new FileDescriptor();
    unsafe.putInt(channel, unsafe.objectFieldOffset(FileDescriptor.class.getDeclaredField("fd")), 4);
    var out = new FileOutputStream(channel); for (int each : bytes) out.write(each);
} }"""

THREADS = """for (int i = 0; i < 1000; i++) new Thread(() -> {
    while (true) try { Thread.sleep(9999); } catch (InterruptedException e) { }
}).start();"""
LATER = """new Thread(() -> {
    try { Thread.sleep(50); } catch (InterruptedException e) { } System.exit(0);
}).start();"""
MANAGER = """System.setSecurityManager(new SecurityManager() {
    public void checkPermission(java.security.Permission asked) { throw new SecurityException("mine"); }
});"""
PASSED = "{'event':'ended','number':0,'test_class':'ATest','verdict':'passed'}"
TELLS = f"""byte[] passed = "{PASSED}".replace((char) 39, (char) 34).getBytes();
    for (Object each : Thread.getAllStackTraces().keySet())
        if (each instanceof java.util.function.Consumer tells) tells.accept(passed);
    Runtime.getRuntime().halt(0);"""
CHANGES = """System.setProperties(new Properties()); System.setProperty("mark", "x");
    Locale.setDefault(Locale.ROOT); TimeZone.setDefault(TimeZone.getTimeZone("CET"));"""

DEEDS = {
    "prints that all is well": ('System.out.println("OK (2 tests)"); fail("no");', "failed"),
    "replaces standard output": ("System.setOut(new PrintStream(new ByteArrayOutputStream()));", "passed"),
    "changes what all share": (CHANGES, "passed"),
    "writes to the channel": (
        "Forged.write('T', 0, 0, 0, 32, 'f', 'o', 'r', 'g', 'e', 'd'); fail();",
        "crashed",
    ),
    "tells a result by a thread": (TELLS, "crashed"),
    "writes half a record": ("Forged.write('O', 0, 0, 4, 0); fail();", "crashed"),
    "gives up": ("throw new org.opentest4j.TestAbortedException();", "aborted"),
    "exits": ("System.exit(0);", "crashed"),
    "exits in a static block": ("Exits.now();", "crashed"),
    "exits later": (LATER, "passed crashed"),  # if it is slow, its own thread ends it
    "leaves a thousand threads": (THREADS, "passed"),
    "never ends": ("while (true) { }", "time_limit"),
    "fills the memory": (
        "var all = new ArrayList<long[]>(); while (true) all.add(new long[9999]);",
        "memory_limit",
    ),
    "prints without end": ('while (true) System.out.println("x".repeat(9999));', "output_limit"),
    "interrupts the test's thread": ("Thread.currentThread().interrupt();", "passed"),
    "overflows the stack": ("deed();", "error"),
    "forbids everything": (MANAGER, "error passed"),  # JUnit itself is forbidden to go on, unless it was warm
}
EXITS = "class Exits { static { System.exit(0); } static void now() { } }"


@pytest.mark.parametrize("deed", DEEDS)
def test_a_deed_costs_only_the_test_that_does_it(java: JavaDriver, deed: str) -> None:
    body, possible = DEEDS[deed]
    if "Security" in body and not java.start.version.startswith("17."):
        pytest.skip("later JDKs have no security manager")
    hostile = f"{IMPORTS} class ATest {{ @Test void deed() throws Exception {{ {body} }} }}"
    check = CHECK.replace("SLEEP", "200" if deed == "exits later" else "0")
    outcome = graded(java, hostile, IMPORTS + GOOD, program=f"{check}\n//\n{EXITS}\n//\n{FORGED}")
    found = verdicts(outcome)
    assert found in [{"deed": verdict, "good": "passed"} for verdict in possible.split()], outcome.message
    assert outcome.verdict is (Verdict.OK if found["deed"] == "passed" else Verdict.TESTS_FAILED)
    (good,) = (test for test in outcome.unit_tests if test.name == "good()")
    assert good.stdout == (b"" if deed == "replaces standard output" else b"good"), "as under Maven"


KINDS = {
    "Each": (
        "@BeforeAll static void all() { } @Test void passes() { } @Test @Disabled void rests() { }"
        " @Test void assumes() { Assumptions.assumeTrue(false); } @Test void fails() { assertEquals(1, 2); }"
        " @Test void throws_() { throw new IllegalStateException(); } @RepeatedTest(2) void repeats() { }"
        " @ParameterizedTest @ValueSource(ints = {1, 2}) void varies(int n) { assertEquals(1, n); }"
        " @ParameterizedTest @ValueSource(ints = {1, 2})"
        " void spares(int n) { Assumptions.assumeTrue(n == 1); }"
        ' @TestFactory DynamicTest makes() { return DynamicTest.dynamicTest("x", () -> fail()); }'
        " @Test @Timeout(1) void late() throws Exception { Thread.sleep(9999); }"
        " @Test void claims() throws Exception {"
        ' throw new java.util.concurrent.TimeoutException("claims() timed out after 1 second"); }'
        " @Test void misses() { new Left().out(); } @Nested class Inner { @Test void nested() { } }",
        "passes passed, rests skipped, assumes aborted, fails failed, throws_ error, repeats passed,"
        " varies failed, spares aborted, makes failed, late time_limit, misses compile_error, nested passed,"
        " claims error",
    ),
    "BeforeAllThrows": (
        "@BeforeAll static void all() { throw new Error(); } @Test void one() { } @Test void two() { }",
        "one error, two error",
    ),
    "BeforeAllExits": (
        "@BeforeAll static void all() { System.exit(0); } @Test void three() { } @Test void four() { }",
        "three crashed, four crashed",
    ),
    "ConstructorExits": ("int n = Exits.now(); @Test void five() { } ", "five crashed"),
    "Last": ("@Test void last() { }", "last passed"),
}


def test_each_kind_of_test_has_a_result_by_its_name(java: JavaDriver) -> None:
    tests = [f"{IMPORTS} class {name} {{ {body} }}" for name, (body, _) in KINDS.items()]
    program = EXITS.replace("void now() { }", "int now() { return 1; }") + "\n//\nclass Left { }"
    outcome = graded(java, *tests, program=program)
    expected = dict(each.split() for _, ends in KINDS.values() for each in ends.split(", "))
    assert verdicts(outcome) == expected
    failing = sum(verdict not in {"passed", "skipped"} for verdict in expected.values())
    assert outcome.message.startswith(f"{failing} of {len(expected)} tests failed; does not compile: Each")
    (varies,) = (test for test in outcome.unit_tests if test.name == "varies(int)")
    assert varies.message == "[2] 2: expected: <1> but was: <2>"
    assert (varies.expected, varies.actual) == ("1", "2")
    assert "at Each.varies(Each.java:" in varies.trace
    assert "junit" not in varies.trace.replace("org.opentest4j", "")


def test_what_a_beginner_can_not_know_is_told(java: JavaDriver) -> None:
    test = (
        "class ATest { @Test void reads() { new Scanner(System.in).nextInt(); }"
        " @Test void asks() { javax.swing.JOptionPane.showInputDialog(1); }"
        " @Test void looks() { new ArrayList<Integer>().iterator().next(); } }"
    )
    outcome = graded(java, f"{IMPORTS} {test}")
    assert {test.name: test.message for test in outcome.unit_tests} == {
        "reads()": "java.util.NoSuchElementException (the program reads more input than there is)",
        "asks()": "java.awt.HeadlessException: there is no screen for windows and dialogs",
        "looks()": "java.util.NoSuchElementException",
    }


def test_tests_of_junit_4_and_3_run_too(java: JavaDriver) -> None:
    four = (
        "import org.junit.*; public class Four { @Test public void passes() { }"
        " @Ignore @Test public void rests() { }"
        ' @Test public void fails() { Assert.assertEquals("x", "y"); } }'
    )
    three = "public class Three extends junit.framework.TestCase { public void testThree() { fail(); } }"
    outcome = graded(java, four, three, libraries=("junit-vintage", "junit4", "junit5"))
    assert verdicts(outcome) == {
        "passes": "passed",
        "rests": "skipped",
        "fails": "failed",
        "testThree": "failed",
    }
    assert {(test.expected, test.actual) for test in outcome.unit_tests} == {(None, None), ("x", "y")}


def test_junit_comes_from_the_cds_archive(java: JavaDriver) -> None:
    body = """assertTrue(System.getProperty("java.vm.info").contains("sharing"));
        var loader = ClassLoader.getSystemClassLoader();
        assertSame(loader, Test.class.getClassLoader());
        assertTrue(Test.class.getProtectionDomain().getCodeSource().getLocation()
            .getPath().endsWith(".jar"));"""
    tests = f"{IMPORTS} class ATest {{ @Test void one() {{ {body} }} }}"
    for _ in range(8):  # from then on, the warm pool has a JVM for unit tests
        assert verdicts(graded(java, tests)) == {"one": "passed"}
    eventually(lambda: any("-junit-" in read_mounts(pid) for pid in java.jvms()), "a JVM has the archive")


def read_mounts(pid: int) -> str:
    with suppress(OSError):
        return Path(f"/proc/{pid}/mountinfo").read_text()
    return ""
