"""JUnit's jars are linked and patched ahead of time, and programs don't notice."""

from __future__ import annotations

from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.junit_runs import IMPORTS, graded, verdicts

PROGRAM = """import java.util.*; public class Traces { static void check() {
    var walker = StackWalker.getInstance(StackWalker.Option.SHOW_REFLECT_FRAMES);
    var all = walker.walk(frames -> frames.map(f -> f.getClassName() + "." + f.getMethodName()).toList());
    var written = all.stream().filter(name -> !name.contains("$$Lambda")).toList();
    if ((written.size() < all.size()) != (Runtime.version().feature() <= 21)) throw new Error("" + all);
    for (var trace : List.of(new Error().getStackTrace(), Thread.currentThread().getStackTrace())) {
        var shown = Arrays.stream(trace).map(f -> f.getClassName() + "." + f.getMethodName())
            .filter(name -> !name.equals("java.lang.Thread.getStackTrace")).toList();
        if (!shown.equals(written)) throw new Error(shown + " instead of " + written);
    }
} }"""
TESTS = """ class ATest {
    @BeforeEach void before() { Traces.check(); }
    @Test void plain() { Traces.check(); }
    @Test void grouped() { assertAll(Traces::check); }
    @ParameterizedTest @ValueSource(ints = 1) void repeated(int number) { Traces.check(); }
    @Test void location() {
        var jar = Assertions.class.getProtectionDomain().getCodeSource().getLocation().getPath();
        assertTrue(jar.startsWith("/run/libraries/junit5/"), jar);
        assertFalse(new File(jar).canWrite());
    }
}"""


def test_stack_traces_have_no_frames_of_linked_lambdas(java: JavaDriver) -> None:
    outcome = graded(java, IMPORTS + TESTS, program=PROGRAM)
    expected = dict.fromkeys(("plain", "grouped", "repeated", "location"), "passed")
    assert verdicts(outcome) == expected, [test.message for test in outcome.unit_tests]


PATCHED = """ class ATest {
    @Test void annotations(TestInfo info) throws Exception {
        var own = info.getTestMethod().get().getAnnotation(Test.class);
        var other = getClass().getDeclaredMethod("serialization").getAnnotation(Test.class);
        assertEquals("@org.junit.jupiter.api.Test()", own.toString());
        assertEquals(own, other);
        assertEquals(Runtime.version().feature() <= 21, own.getClass().getName().contains(".linked."));
    }
    @Test void serialization() throws Exception {
        var bytes = new ByteArrayOutputStream();
        new ObjectOutputStream(bytes).writeObject(org.junit.runner.JUnitCore.runClasses(Old.class));
        var in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()));
        assertEquals(2, ((org.junit.runner.Result) in.readObject()).getRunCount());
    }
    @Test void logging() {
        var logger = java.util.logging.Logger.getLogger("ATest");
        var seen = new ArrayList<String>();
        logger.setLevel(java.util.logging.Level.ALL);
        logger.setFilter(record -> !seen.add(record.getSourceMethodName() + " " + record.getMessage()));
        org.junit.platform.commons.logging.LoggerFactory.getLogger(ATest.class).debug(() -> "detail");
        assertEquals(List.of("logging detail"), seen);
    }
    public abstract static class Base { @org.junit.Test public void inherited() { } }
    public static class Old extends Base { @org.junit.Test public void own() { } }
}"""


def test_patched_jars_keep_annotations_serialization_and_logging(java: JavaDriver) -> None:
    outcome = graded(java, IMPORTS + PATCHED, libraries=("junit-vintage", "junit4", "junit5"))
    found = verdicts(outcome)
    assert {"annotations", "serialization", "logging"} <= found.keys()
    assert set(found.values()) == {"passed"}, [test.message for test in outcome.unit_tests]
