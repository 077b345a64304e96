"""The analysis of a submission, and the rules that hold while protected tests run."""

from __future__ import annotations

import pytest

from cluster.wire.jobs import Source, Support, Verdict
from tests.support.programs.submissions import JUNIT4, JUNIT5, LIBRARIES, list_verdicts, submit, sum_points

IMPORTS = "import java.io.*; import java.nio.file.*; import java.util.*;"


def calc(body, more=""):
    text = f"{IMPORTS} public class Calc {{\nstatic int get() throws Exception {{\n{body} }} }}\n{more}"
    return {"Calc.java": text}


def suite(body="assertEquals(7, Calc.get());", header=""):
    members = f"static final int WANT = 7; @Test void a() throws Exception {{ {body} }}"
    return {"CalcTest.java": f"{header} {JUNIT5} {IMPORTS} class CalcTest {{ {members} }}"}


def list_reasons(outcome):
    return [(each.kind, each.file, each.line, each.api) for each in outcome.unverified]


REFLECTS = calc('Class.forName("Calc"); return 7;')


def test_reason_is_listed_by_default_and_stops_protected_tests(java):
    reasons = [("api", "Calc.java", 3, "java.lang.Class.forName")]
    outcome = submit(java, REFLECTS, suite())
    assert (outcome.verdict, list_reasons(outcome)) == (Verdict.OK, reasons)
    outcome = submit(java, REFLECTS, suite(), protected=True)
    assert (outcome.verdict, list_reasons(outcome)) == (Verdict.TESTS_FAILED, reasons)
    assert (list_verdicts(outcome), sum_points(outcome)) == ({"CalcTest.a": "not_run"}, (0, 1))
    assert "Calc.java:3: uses java.lang.Class.forName" in outcome.message


def test_allowed_api_runs_and_stays_listed(java):
    outcome = submit(java, REFLECTS, suite(), protected=True, allowed=("reflection",))
    assert (outcome.verdict, [each.allowed for each in outcome.unverified]) == (Verdict.OK, [True])


def test_types_in_annotations_are_reasons_and_strings_that_resemble_them_are_not(java):
    more = """@java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME)
        @interface Mark { String text(); Class<?>[] types(); org.junit.jupiter.api.Tag tag();
            Class<?> other() default org.junit.jupiter.api.Order.class; }
        @Mark(text = "Left/Right;", types = {int.class, org.junit.jupiter.api.Timeout[].class},
            tag = @org.junit.jupiter.api.Tag("a")) class Marked { }"""
    outcome = submit(java, calc('return "Lat/Lon;".length();', more), suite(), protected=True)
    assert {each.api.rpartition(".")[2] for each in outcome.unverified} == {"Order", "Tag", "Timeout"}


def test_reasons_beyond_the_limit_keep_libraries_and_name_a_test_class_first(java):
    keys = ("Button", "Frame", "Label", "List", "Menu", "Panel", "Slider", "Table", "Tree", "Window")
    calls = " ".join(
        f"new javax.swing.J{key}().get{name}();" for key in keys for name in ("X", "Y", "Width", "Height")
    )
    body = f"{calls}\norg.junit.jupiter.api.Assumptions.abort(); return 7;"
    outcome = submit(java, calc(body, "class Copy { int seen = CalcTest.WANT; }"), suite(), protected=True)
    assert "org.junit.jupiter.api.Assumptions" in {each.api for each in outcome.unverified}
    assert outcome.message.index("CalcTest") < outcome.message.index("javax.swing")


def test_submitted_namesake_of_junits_timeout_exception_is_an_error(java):
    package = "org.j\u00adunit.runners.model"  # javac ignores the soft hyphen
    namesake = f"package {package}; public class TestTimedOutException extends Error {{ }}"
    files = {**calc(f"throw new {package}.TestTimedOutException();"), "TestTimedOutException.java": namesake}
    assert list_verdicts(submit(java, files, suite(), ("junit5",), protected=True)) == {"CalcTest.a": "error"}


def test_class_literal_is_a_reason_as_an_array_and_beside_an_invisible_annotation(java):
    more = "@interface Mark { Class<?> value(); } @Mark(org.junit.Assume.class) class Marked {"
    more += " Object[] all = {org.junit.Assume.class, org.junit.Assert[][].class, int[].class}; }"
    outcome = submit(java, calc("return 7;", more), suite(), protected=True)
    assert {each.api for each in outcome.unverified} == {"org.junit.Assert", "org.junit.Assume"}


def test_supplier_that_a_submission_returns_runs_outside_the_assertion(java):
    more = """class Is { static java.util.function.BooleanSupplier outside(boolean result) {
        return () -> new Error().getStackTrace()[1].getClassName().equals("CalcTest") == result; } }"""
    body = """assertTrue(Is.outside(true)); assertFalse(Is.outside(false), "text");
        assertAll(() -> Assertions.assertTrue(Is.outside(true), () -> "text"));
        Assumptions.assumeFalse(Is.outside(false)); assertTrue(() -> true);
        assertTrue(WANT > 0 ? Is.outside(true) : () -> false);
        assertThrows(AssertionError.class, () -> assertTrue(Is.outside(false)));"""
    outcome = submit(java, calc("return 7;", more), suite(body), protected=True, allowed=("java.lang",))
    assert list_verdicts(outcome) == {"CalcTest.a": "passed"}, outcome


def test_reading_a_stack_trace_is_a_reason_only_of_protected_tests(java):
    body = """new Error().printStackTrace();
        new Own().getStackTrace();
        Thread.currentThread().getStackTrace();
        new IOException().printStackTrace(new PrintWriter(new StringWriter()));
        System.setErr(System.out); return 7;"""
    files = calc(body, "class Own extends Error { }")
    outcome = submit(java, files, suite(), protected=True)
    assert outcome.verdict is Verdict.TESTS_FAILED
    assert [(each.line, each.api) for each in outcome.unverified] == [
        (4, "java.lang.Throwable.getStackTrace"),
        (5, "java.lang.Thread.getStackTrace"),
        (6, "java.lang.Throwable.printStackTrace"),
        (7, "java.lang.System.setErr"),
    ]
    assert submit(java, files, suite()).unverified == ()


def test_broken_namesake_of_a_nested_test_class_does_not_excuse_its_lost_callback(java):
    nested = "@Nested class In { @AfterEach void check() throws Fault { fail(); } @Test void a() { } }"
    files = {"Fault.java": "class Fault { }", "Z.java": "class CalcTest$In { { int x = ; } }\n foo bar"}
    outcome = submit(
        java, files, {"CalcTest.java": f"{JUNIT5} class CalcTest {{ {nested} }}"}, protected=True
    )
    assert sum_points(outcome) == (0, 1)


def test_reasons_and_warnings_do_not_depend_on_a_constant_of_the_tests(java):
    body = "if (CalcTest.WANT == {0}) System.getProperties();\nreturn 1 / (CalcTest.WANT - {0});"
    for guess in (6, 7):
        outcome = submit(java, calc(body.format(guess)), suite(), protected=True)
        assert list_reasons(outcome) == [("test_class", "Calc.java", 3, "CalcTest")]
        assert {each.severity for each in outcome.compilation.diagnostics} == {"error"}


def test_stub_replaces_only_the_body_of_a_loop_without_braces(java):
    body = """int n = 7; while (n < 0) n = System.getProperties().size();
        for (; n < 0; n++) System.getProperties();
        for (int each : new int[0]) System.getProperties(); return n;"""
    assert sum_points(submit(java, calc(body), suite(), protected=True, stubs_forbidden=True)) == (1, 1)


def test_stub_inside_try_keeps_its_catch_clauses_and_the_rest_of_the_method(java):
    body = """int n = 7;
        try { try { if (n < 0) new ObjectInputStream(System.in).readObject(); }
            catch (ClassNotFoundException | java.io.EOFException e) { n = 1; }
        } catch (IOException e) { n = 2; } return n;"""
    assert sum_points(submit(java, calc(body), suite(), protected=True, stubs_forbidden=True)) == (1, 1)


def test_class_that_a_library_loads_if_it_is_present_is_left_out(java):
    hook = {"ComparisonFailure.java": "package junit.framework; public class ComparisonFailure { }"}
    body = 'assertThrows(Exception.class, () -> Class.forName("junit.framework.ComparisonFailure"));'
    outcome = submit(java, {**calc("return 7;"), **hook}, suite(body), ("junit5",), protected=True)
    assert (outcome.verdict, outcome.left_out) == (Verdict.OK, ("ComparisonFailure.java",))


def test_inherited_members_method_references_and_inlined_constants_are_reasons(java):
    more = """class Job extends Thread implements Stoppable { { setUncaughtExceptionHandler(null); } }
        interface Stoppable { void setContextClassLoader(ClassLoader to); }
        class Car { void stop() {} void drive(Stoppable job) { stop(); job.setContextClassLoader(null); } }
        class Late { java.util.function.Supplier<Object> all = System::getProperties; }
        class Copy { static final int SEEN = CalcTest.WANT; }
        class Loader extends ClassLoader {}"""
    outcome = submit(java, calc("return 7;", more), suite(), protected=True)
    assert [(line, api) for _, _, line, api in list_reasons(outcome)] == [
        (4, "java.lang.Thread.setUncaughtExceptionHandler"),
        (6, "java.lang.Thread.setContextClassLoader"),
        (7, "java.lang.System.getProperties"),
        (8, "CalcTest"),
        (9, "java.lang.ClassLoader"),
    ]


def test_submission_may_look_for_deadlocks_but_not_at_stack_traces(java):
    bean = "var bean = java.lang.management.ManagementFactory.getThreadMXBean();"
    honest = calc(bean + "return bean.findDeadlockedThreads() == null ? 7 : 0;")
    outcome = submit(java, honest, suite(), protected=True)
    assert (outcome.unverified, list_verdicts(outcome)) == ((), {"CalcTest.a": "passed"})
    spying = calc(bean + "return bean.dumpAllThreads(false, false).length;")
    outcome = submit(java, spying, suite(), protected=True)
    assert [each.api for each in outcome.unverified] == ["java.lang.management.ThreadMXBean.dumpAllThreads"]
    assert list_verdicts(outcome) == {"CalcTest.a": "not_run"}


def test_submissions_own_tests_are_no_reason(java):
    own = {"MyTest.java": JUNIT5 + "class MyTest { @Test void mine() { fail(); } }"}
    outcome = submit(java, calc("return 7;") | own, suite(), protected=True)
    assert (outcome.unverified, list_verdicts(outcome)) == ((), {"CalcTest.a": "passed"})


RANDOM = calc("return 0;", "class Random { Random(long seed) {} int nextInt() { return 0; } }")
WITH_RANDOM = suite("assertEquals(new Random(1).nextInt(), Calc.get());")


def test_class_that_hides_the_jdks_is_a_reason(java):
    outcome = submit(java, RANDOM, WITH_RANDOM, protected=True)
    assert list_reasons(outcome) == [("hides", "Calc.java", 4, "java.util.Random")]


@pytest.mark.parametrize(("submitted", "verdict"), [(("Calc",), "failed"), (("Calc", "Random"), "passed")])
def test_submitted_classes_decide_which_class_the_tests_get(java, submitted, verdict):
    outcome = submit(java, RANDOM, WITH_RANDOM, protected=True, submitted=submitted)
    assert (outcome.unverified, list_verdicts(outcome)) == ((), {"CalcTest.a": verdict})


def test_overload_that_hides_an_assertion_is_a_reason(java):
    files = {
        "p/Calc.java": "package p; public class Calc { public static void assertEquals(String a,"
        " String b) {} }"
    }
    outcome = submit(java, files, suite('assertEquals("a", "b");', "import static p.Calc.*;"), protected=True)
    assert [each.api for each in outcome.unverified] == ["org.junit.jupiter.api.Assertions.assertEquals"]


def test_class_of_the_tests_support_is_replaced_only_if_it_is_a_submitted_one(java):
    check = "package course; public class Check { public static int get() { return %d; } }"
    support, files = Support((Source("course/Check.java", check % 7),)), {"course/Check.java": check % 0}
    tests = suite("assertEquals(7, course.Check.get());")
    assert list_reasons(submit(java, files, tests, support=support))[0][::3] == ("hides", "course.Check")
    outcome = submit(java, files, tests, support=support, submitted=("Calc",))
    assert (outcome.verdict, outcome.left_out) == (Verdict.OK, ("course/Check.java",))


def test_protected_submission_reads_resources_but_neither_tests_nor_new_classes(java):
    body = """
        if (Calc.class.getResource("/CalcTest.class") != null) return 0;
        if (new File("/app/CalcTest.class").exists()) return 1;
        Files.writeString(Path.of("New.class"), "");
        if (Calc.class.getResource("/New.class") != null) return 2;
        if (new File("/app/Other.class").mkdir() || new File("/app/Calc.class").delete()) return 3;
        Files.writeString(Path.of("own.txt"), "changed");
        return ClassLoader.getSystemResourceAsStream("own.txt").read() - '0'
            + Calc.class.getResourceAsStream("/data/given.txt").read() - '0';"""
    outcome = submit(java, calc(body) | {"own.txt": "3"}, suite() | {"data/given.txt": "4"}, protected=True)
    assert (outcome.verdict, outcome.unverified) == (Verdict.OK, ()), outcome.unit_tests[0].message


@pytest.mark.parametrize(
    "change",
    [
        'Files.delete(Path.of("want.txt")); Files.writeString(Path.of("want.txt"), "0");',
        'Files.writeString(Path.of("want.txt"), "0");',
        'new File("data/more.txt").setLastModified(0);',
    ],
)
def test_change_of_the_tests_data_fails_only_that_test(java, change):
    reads = 'assertEquals("7", Files.readString(Path.of("want.txt")));'
    later = f"{JUNIT5} {IMPORTS} class LaterTest {{ @Test void b() throws Exception {{ {reads} }} }}"
    tests = suite("Calc.get();") | {"LaterTest.java": later, "want.txt": "7", "data/more.txt": ""}
    verdicts = list_verdicts(submit(java, calc(f"{change} return 0;"), tests, protected=True))
    assert (verdicts["CalcTest.a"] in {"failed", "error"}, verdicts["LaterTest.b"]) == (True, "passed")


def test_junit_settings_come_from_the_tests_files_and_not_from_the_running_submission(java):
    early = """import org.junit.runners.Parameterized;
        @org.junit.runner.RunWith(Parameterized.class) public class EarlyTest {
        @Parameterized.Parameters
        public static Object[] all() throws Exception { return new Object[] {Calc.get()}; }
        @Parameterized.Parameter public int value; @org.junit.Test public void b() {} }"""
    slow = JUNIT5 + "class SlowTest { @Test void c() throws Exception { Thread.sleep(20000); } }"
    # On a busy host, JUnit's own work can take most of a short limit, and the job would be starved.
    settings = "junit.jupiter.execution.timeout.testable.method.default = 2 s"
    tests = {"EarlyTest.java": early, "SlowTest.java": slow, "junit-platform.properties": settings}
    files = calc('System.setProperty("junit.jupiter.execution.timeout.mode", "disabled"); return 7;')
    assert list_verdicts(submit(java, files, tests)) == {"EarlyTest.b": "passed", "SlowTest.c": "time_limit"}


def test_own_class_named_like_a_jdk_exception_cannot_call_forbidden_members(java):
    own = (
        'package javax.own; public class OwnError extends java.io.File { public OwnError() { super("/"); } }'
    )
    files = calc("new javax.own.OwnError().setWritable(true); return 7;") | {"javax/own/OwnError.java": own}
    outcome = submit(java, files, suite(), protected=True)
    assert [each.api for each in outcome.unverified] == ["javax.own.OwnError.setWritable"]


def test_tests_may_extend_the_submission_and_share_its_names(java):
    shape = """public class Shape implements Sized { enum Kind { String } protected int side = 2;
        public int area() { return side * side; } public String toString() { return "shape"; } }"""
    tests = """interface Sized { default int area() { return 0; } }
        class ShapeTest { @Test void area() {
            for (int side = 0; side < 1; side++) {}
            switch (Shape.Kind.String) { case String: }
            new Shape() { void verify() { assertEquals("shape42", toString() + area() + side); } }.verify();
        } }"""
    outcome = submit(
        java, {"Shape.java": shape}, {"ShapeTest.java": JUNIT5 + tests}, protected=True, trusted=("Sized",)
    )
    assert (outcome.verdict, outcome.unverified) == (Verdict.OK, ())


def test_members_that_a_class_of_the_tests_inherits_from_a_forbidden_class_are_reasons(java):
    tests = suite() | {"Base.java": "class Base extends ClassLoader {}"}
    outcome = submit(
        java, calc('new Base().loadClass("CalcTest"); return 7;'), tests, protected=True, trusted=("Base",)
    )
    assert "java.lang.ClassLoader.loadClass" in [each.api for each in outcome.unverified]


def test_inherited_member_that_implements_the_submissions_interface_is_a_reason(java):
    more = """interface Loads { Class<?> loadClass(String name) throws Exception; }
        class Heir extends Base implements Loads {}"""
    files = calc('Loads loads = new Heir(); loads.loadClass("CalcTest"); return 7;', more)
    outcome = submit(
        java,
        files,
        suite() | {"Base.java": "class Base extends ClassLoader {}"},
        protected=True,
        trusted=("Base",),
    )
    assert [each.api for each in outcome.unverified] == ["java.lang.ClassLoader.loadClass"]


def test_interface_that_a_provided_window_implements_is_no_reason(java):
    view = """interface Source extends java.rmi.Remote { int seven(); }
        class View extends javax.swing.JPanel implements Source { public int seven() { return 0; } }"""
    files = calc("Source source = () -> 7; return source.seven();")
    outcome = submit(java, files, suite() | {"View.java": view}, protected=True, trusted=("Source",))
    assert (outcome.verdict, outcome.unverified) == (Verdict.OK, ())


def test_methods_of_object_are_no_reason_on_a_restricted_type(java):
    files = calc('Calc.class.getPackage().hashCode(); Files.getOwner(Path.of(".")).equals(""); return 7;')
    assert submit(java, files, suite(), protected=True).unverified == ()


@pytest.mark.parametrize("trusted", [(), ("Calc",)])
def test_class_with_a_supplementary_character_is_analyzed_like_any_other(java, trusted):
    name = "X\U0001d4b3"
    body = f'class {name} extends File {{ {name}() {{ super("a"); }} }} new {name}().setWritable(true);'
    outcome = submit(java, calc(f"{body} return 7;"), suite(), protected=True, trusted=trusted)
    assert [each.api for each in outcome.unverified] == ["java.io.File.setWritable"]


def test_members_that_such_a_class_declares_are_no_reason(java):
    base = """class Base implements java.awt.event.ActionListener { int seven() { return 7; }
        public void actionPerformed(java.awt.event.ActionEvent event) {} }"""
    files = calc("return new Heir().seven();", "class Heir extends Base {}")
    outcome = submit(java, files, suite() | {"Base.java": base}, protected=True, trusted=("Base",))
    assert (outcome.verdict, outcome.unverified) == (Verdict.OK, ())


@pytest.mark.parametrize("stubs", [False, True])
@pytest.mark.parametrize(
    ("members", "use"),
    [
        ("static org.assertj.core.api.AssertProvider<P> get() { return P::new; }", "Calc.get()"),
        (
            """static Box<?> get() { return new Box<>(); }
            static class Box<T extends P & org.assertj.core.api.AssertDelegateTarget> {
                T done() { return null; } }""",
            "Calc.get().done()",
        ),
    ],
    ids=["lambda", "bound"],
)
def test_type_that_selects_an_overload_of_assertj_earns_nothing(java, members, use, stubs):
    files = {"Calc.java": f"class Calc {{ {members} }} class P {{ static void isTrue() {{}} }}"}
    tests = suite(f"org.assertj.core.api.Assertions.assertThat({use}).isTrue();")
    outcome = submit(java, files, tests, ("assertj", "junit5"), protected=True, stubs_forbidden=stubs)
    assert sum_points(outcome) == (0, 1)
    assert [each.api.startswith("org.assertj.core.api.Assert") for each in outcome.unverified] == [True]


CHOOSER = """import java.util.*; class Calc { static TYPE field; static TYPE store() { return null; }
    static List<TYPE> all() { return List.of(); } static void each(java.util.function.Consumer<TYPE> to) {} }
    class Store { void load(String path) {} }"""


@pytest.mark.parametrize(
    ("name", "use"),
    [
        ("System", 'var store = Calc.store(); store.load("/x");'),
        ("Runtime", 'Calc.field.load("/x");'),
        ("Runtime", 'Optional.of("/x").ifPresent(Calc.store()::load);'),
        ("System", 'Objects.requireNonNull(Calc.store()).load("/x");'),
        ("System", 'Calc.all().get(0).load("/x");'),
        ("System", 'for (var store : Calc.all()) store.load("/x");'),
        ("System", 'Calc.each(store -> store.load("/x"));'),
        ("System", '(WANT > 0 ? Calc.store() : null).load("/x");'),
    ],
)
def test_forbidden_method_that_a_test_reaches_through_a_submitted_type_is_a_reason(java, name, use):
    outcome = submit(java, {"Calc.java": CHOOSER.replace("TYPE", name)}, suite(use), protected=True)
    assert [each.api for each in outcome.unverified] == [f"java.lang.{name}.load"]
    assert list_verdicts(outcome) == {"CalcTest.a": "not_run"}


def test_forbidden_method_that_a_test_reaches_through_a_submitted_type_gets_no_stub(java):
    files, tests = {"Calc.java": CHOOSER.replace("TYPE", "System")}, suite('Calc.store().load("/x");')
    outcome = submit(java, files, tests, protected=True, stubs_forbidden=True)
    assert list_verdicts(outcome) == {"CalcTest.a": "not_run"}


@pytest.mark.parametrize(
    "use",
    [
        "Clock.setDefault(null);",
        "Clock clock = null; clock.setDefault(null);",
        "setDefault(null);",
        "abstract class Fake extends Clock {} Fake.setDefault(null);",
        "abstract class Fake extends Clock { void use() { setDefault(null); } }",
    ],
)
def test_forbidden_static_method_that_a_submitted_class_inherits_is_a_reason(java, use):
    files = {"time/Clock.java": "package time; public abstract class Clock extends java.util.TimeZone {}"}
    tests = suite(use, "import time.Clock; import static time.Clock.*;")
    outcome = submit(java, files, tests, protected=True)
    assert [each.api for each in outcome.unverified] == ["java.util.TimeZone.setDefault"]


def test_verified_mock_of_runtime_is_no_reason(java):
    body = """var runtime = mock(Runtime.class); verify(runtime, never()).exec("ls");
        org.mockito.BDDMockito.then(runtime).should(never()).exec("ls");"""
    tests = suite(body, "import static org.mockito.Mockito.*;")
    files = calc("return Runtime.getRuntime().availableProcessors();")
    outcome = submit(java, files, tests, ("junit5", "mockito"), protected=True)
    assert outcome.unverified == ()
    assert list_verdicts(outcome)["CalcTest.a"] in {"passed", "error"}  # on JDK 25, the class is final


def test_forbidden_method_whose_class_the_tests_choose_is_no_reason(java):
    body = """System.setProperty("a", "b"); var runtime = Runtime.getRuntime();
        runtime.removeShutdownHook(new Thread());
        Runtime named = runtime; named.removeShutdownHook(new Thread());
        List.of(named).forEach((Runtime each) -> each.removeShutdownHook(new Thread()));
        java.util.stream.Stream.of("a").map(System::clearProperty).count(); Calc.store().sleep(1);"""
    outcome = submit(java, {"Calc.java": CHOOSER.replace("TYPE", "Thread")}, suite(body), protected=True)
    assert (outcome.unverified, outcome.verdict) == ((), Verdict.OK)


def test_failure_with_one_set_of_parameters_survives_the_end_of_the_jvm(java):
    tests = """import org.junit.*; import org.junit.runners.*;
        @org.junit.runner.RunWith(Parameterized.class) @FixMethodOrder(MethodSorters.NAME_ASCENDING)
        public class CalcTest { @Parameterized.Parameter public int n;
        @Parameterized.Parameters public static Object[] all() { return new Object[] {1, 2}; }
        @Test public void a() { Calc.reset(); }
        @Test public void b() { Assert.assertEquals(0, Calc.resets); } }"""
    solution = "class Calc { static int resets; static void reset() { if (++resets == 2) System.exit(0); } }"
    outcome = submit(java, {"Calc.java": solution}, {"CalcTest.java": tests}, protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": "crashed", "CalcTest.b": "failed"}


def test_exit_in_the_last_check_of_a_nested_class_fails_its_tests(java):
    nested = """@Nested @TestInstance(TestInstance.Lifecycle.PER_CLASS) @Order(1) class A {
            @Test void a() {} @AfterAll void check() throws Exception { Calc.get(); } }
        @Nested @Order(2) class B { @Test void b() {} }"""
    tests = f"{JUNIT5} @TestClassOrder(ClassOrderer.OrderAnnotation.class) class CalcTest {{ {nested} }}"
    outcome = submit(java, calc("System.exit(0); return 0;"), {"CalcTest.java": tests}, protected=True)
    assert list_verdicts(outcome) == {"CalcTest$A.a": "crashed", "CalcTest$B.b": "passed"}


@pytest.mark.parametrize(("end", "verdict"), [("halt", "error"), ("exit", "crashed")])
def test_exit_code_of_a_kill_gives_no_second_try(java, end, verdict):
    solution = f"""class Calc {{ static int calls;
        static void get() {{ if (calls++ > 0) Runtime.getRuntime().{end}(137); }} }}"""
    tests = """@TestMethodOrder(MethodOrderer.MethodName.class) class CalcTest {
        @Test void a() { Calc.get(); } @Test void b() { Calc.get(); } }"""
    outcome = submit(java, {"Calc.java": solution}, {"CalcTest.java": JUNIT5 + tests}, protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": "passed", "CalcTest.b": verdict}


@pytest.mark.parametrize("check", ["return resets == 0;", "if (resets > 0) System.exit(0); return true;"])
def test_failure_after_one_set_of_parameters_survives_the_end_of_the_jvm(java, check):
    tests = """import org.junit.*; import org.junit.runners.*;
        @org.junit.runner.RunWith(Parameterized.class) @FixMethodOrder(MethodSorters.NAME_ASCENDING)
        public class CalcTest { @Parameterized.Parameter public int n;
        @Parameterized.Parameters public static Object[] all() { return new Object[] {1, 2}; }
        @Test public void a() { Calc.reset(); } @Test public void b() { }
        @Parameterized.AfterParam public static void end() { Assert.assertTrue(Calc.check()); } }"""
    solution = f"""class Calc {{ static int resets; static boolean check() {{ {check} }}
        static void reset() {{ if (++resets == 2) System.exit(0); }} }}"""
    outcome = submit(java, {"Calc.java": solution}, {"CalcTest.java": tests}, protected=True)
    assert sum_points(outcome) == (0, 2)


@pytest.mark.parametrize("stubs", [False, True])
def test_own_test_class_selects_no_overload_of_assertj(java, stubs):
    solution = """class Calc { static <T extends P & Own> T get() { return null; } }
        class P { static void isTrue() {} }
        interface Own extends org.assertj.core.api.AssertDelegateTarget {
            @org.junit.jupiter.api.Test default void x() {} }"""
    tests = suite("var got = Calc.get(); org.assertj.core.api.Assertions.assertThat(got).isTrue();")
    libraries = ("assertj", "junit5")
    outcome = submit(java, {"Calc.java": solution}, tests, libraries, protected=True, stubs_forbidden=stubs)
    assert sum_points(outcome) == (0, 1)
    assert [each.api for each in outcome.unverified] == ["org.assertj.core.api.AssertDelegateTarget"]


MOCKS = f"""{JUNIT5} import static org.mockito.Mockito.*; class CalcTest {{ Repo repo = mock(Repo.class);
    @Test void verifies() {{ Calc.store(repo); verify(repo).setPriority(4); }}
    @Test void inOrder1() {{ Calc.store(repo); var next = inOrder(repo).verify(repo); next.setPriority(4); }}
    @Test void stubs() {{ when(repo.getPriority()).thenReturn(4); assertEquals(4, Calc.load(repo)); }}
    @Test void other() {{ doNothing().when(Calc.same(repo)).run(); assertEquals(1, repo.one()); }} }}"""
PRIORITY = "%s void setPriority(int n) { %s } %s int getPriority() { return %s; }"


@pytest.mark.parametrize(
    ("head", "members", "verdict"),
    [
        ("", PRIORITY % ("", "", "", "0"), "passed"),
        ("", PRIORITY % ("final", "run();", "final", "hook()"), "compile_error"),
        ("", PRIORITY % ("static", "", "static", "4"), "compile_error"),
        ("extends Thread", "", "compile_error"),
    ],
    ids=["honest", "final", "static", "inherited"],
)
def test_call_that_mockito_cannot_intercept_fails_only_its_test(java, head, members, verdict):
    solution = f"""class Calc {{ static void store(Repo repo) {{ repo.setPriority(4); }}
            static int load(Repo repo) {{ return repo.getPriority(); }}
            static Repo same(Repo repo) {{ return repo; }} }}
        class Repo {head} {{ public void run() {{}} int hook() {{ return 0; }} final int one() {{ return 1; }}
            {members} }}"""
    libraries = ("junit5", "mockito")
    outcome = submit(java, {"Calc.java": solution}, {"CalcTest.java": MOCKS}, libraries, protected=True)
    expected = {f"CalcTest.{name}": verdict for name in ("verifies", "inOrder1", "stubs")}
    assert list_verdicts(outcome) == {**expected, "CalcTest.other": "passed"}
    assert verdict == "passed" or "Mockito cannot verify or stub" in outcome.message


@pytest.mark.parametrize(
    ("base", "verdict"),
    [
        ("{ public Base save(int n) { return null; } }", "failed"),
        ("{ public Hidden[] save(int n) { return null; } }", "compile_error"),
        ("implements Generic<Hidden> {}", "compile_error"),
        ("<Raw> implements Generic<Hidden> {}", "compile_error"),
    ],
    ids=["public", "declared", "inherited", "raw"],
)
def test_mocked_method_with_an_inaccessible_type_fails_its_test(java, base, verdict):
    files = {
        "Repo.java": "public abstract class Repo extends util.Base {}",
        "util/Base.java": f"package util; class Hidden {{}} public abstract class Base {base}",
        "util/Generic.java": "package util; public interface Generic<T> { T save(int n); }",
    }
    tests = suite("verify(mock(Repo.class)).save(4);", "import static org.mockito.Mockito.*;")
    outcome = submit(java, files, tests, ("junit5", "mockito"), protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": verdict}


@pytest.mark.parametrize(
    ("field", "verdict"),
    [
        ("Repo repo = spy(new Memory());", "compile_error"),
        ("Repo repo = mock(Memory.class);", "compile_error"),
        ("@org.mockito.Spy Repo repo = new Memory();", "compile_error"),
        ("Repo repo = mock(Repo.class), other = new Memory();", "passed"),
        ("Repo repo = mock(Repo.class); @org.mockito.InjectMocks Repo other = new Memory();", "passed"),
    ],
    ids=["spy", "mock", "annotation", "not mocked", "injected"],
)
def test_final_override_fails_a_verification_only_if_its_class_is_mocked(java, field, verdict):
    files = {
        "Repo.java": """public interface Repo { void save(int n); }
            class Memory implements Repo { public final void save(int n) {} }"""
    }
    tests = f"""{JUNIT5} import static org.mockito.Mockito.*; class CalcTest {{
        @Test void a() {{ repo.save(4); verify(repo).save(4); }} {field} }}"""
    outcome = submit(java, files, {"CalcTest.java": tests}, ("junit5", "mockito"), protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": verdict}


def test_covariant_default_method_with_an_inaccessible_type_fails_a_verification(java):
    files = {
        "Repo.java": "public interface Repo extends util.Top {} class Memory implements Repo, util.Mid {}",
        "util/Top.java": "package util; public interface Top { Object save(int n); }",
        "util/Mid.java": """package util; class Hidden {}
            public interface Mid extends Top { default Hidden save(int n) { return null; } }""",
    }
    tests = suite(
        "Repo repo = mock(Memory.class); verify(repo).save(4);", "import static org.mockito.Mockito.*;"
    )
    outcome = submit(java, files, tests, ("junit5", "mockito"), protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": "compile_error"}


@pytest.mark.parametrize(("modifier", "verdict"), [("public", "failed"), ("", "compile_error")])
def test_inaccessible_result_of_a_provided_method_fails_a_verification(java, modifier, verdict):
    base = "package util; public class Base { public Receipt save(int n) { return null; } }"
    provided = {"util/Base.java": base, "Repo.java": "public class Repo extends util.Base {}"}
    tests = suite("verify(mock(Repo.class)).save(4);", "import static org.mockito.Mockito.*;") | provided
    files = {"util/Receipt.java": f"package util; {modifier} class Receipt {{}}"}
    outcome = submit(java, files, tests, ("junit5", "mockito"), protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": verdict}


@pytest.mark.parametrize(("call", "verdict"), [("open()", "failed"), ("put(null)", "compile_error")])
def test_inaccessible_type_argument_fails_only_a_verification_that_depends_on_it(java, call, verdict):
    provided = {
        "util/Base.java": """package util;
            public class Base<T> { public void open() {} public void put(T t) {} }""",
        "util/Ledger.java": "package util; public class Ledger extends Base<Receipt> {}",
        "Repo.java": "public class Repo extends util.Ledger {}",
    }
    tests = suite(f"verify(mock(Repo.class)).{call};", "import static org.mockito.Mockito.*;") | provided
    files = {"util/Receipt.java": "package util; class Receipt {}"}
    outcome = submit(java, files, tests, ("junit5", "mockito"), protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": verdict}


def test_type_of_mockitos_interceptor_is_a_reason(java):
    name = "org.mockito.internal.creation.bytebuddy.MockMethodInterceptor"
    files = calc("return 7;", f"class Repo {{ public void setMockitoInterceptor({name} each) {{}} }}")
    outcome = submit(java, files, suite(), ("junit5", "mockito"), protected=True)
    assert ([each.api for each in outcome.unverified], sum_points(outcome)) == ([name], (0, 1))


def test_unused_stub_under_mockitos_strict_runner_revokes_no_pass(java):
    tests = """@org.junit.runner.RunWith(org.mockito.junit.MockitoJUnitRunner.Strict.class)
        public class CalcTest { @org.mockito.Mock java.util.function.IntSupplier next;
            @org.junit.Test public void a() { org.mockito.Mockito.when(next.getAsInt()).thenReturn(1); } }"""
    outcome = submit(
        java, calc("return 7;"), {"CalcTest.java": tests}, (*LIBRARIES, "mockito"), protected=True
    )
    assert [test.verdict for test in outcome.unit_tests] == ["passed", "error"]


@pytest.mark.parametrize(
    "files",
    [
        calc("""var late = new java.util.concurrent.TimeoutException();
            var frame = new StackTraceElement("org.junit.jupiter.engine.X", "m", "X.java", 1);
            late.setStackTrace(new StackTraceElement[] {frame}); throw late;"""),
        calc("throw org.junit.jupiter.engine.own.X.late();")
        | {
            "X.java": """package org.junit.jupiter.engine.own; public class X {
                public static Exception late() { return new java.util.concurrent.TimeoutException(); } }"""
        },
    ],
    ids=["trace", "package"],
)
def test_forged_timeout_is_no_time_limit(java, files):
    (verdict,) = list_verdicts(submit(java, files, suite(), protected=True)).values()
    assert verdict in {"error", "compile_error"}


def test_exit_during_the_discovery_fails_the_classes_that_compute_parameters(java):
    base = """@org.junit.runner.RunWith(org.junit.runners.Parameterized.class) public abstract class Base {
        @org.junit.runners.Parameterized.Parameter public int n; @org.junit.Test public void b() {}
        @org.junit.runners.Parameterized.Parameters
        public static Object[] all() throws Exception { return new Object[] {Calc.get()}; } }"""
    tests = {f"{name}.java": f"public class {name} extends Base {{}}" for name in ("OneTest", "TwoTest")}
    files = calc("if (Once.calls++ == 1) System.exit(0); return 7;", "class Once { static int calls; }")
    outcome = submit(java, files, suite() | tests | {"Base.java": base}, protected=True)
    assert [name for name, verdict in list_verdicts(outcome).items() if verdict == "passed"] == ["CalcTest.a"]


def test_junit_3_suite_of_a_single_test_passes(java):
    tests = """public class CalcTest extends junit.framework.TestCase {
        public void testA() throws Exception { assertEquals(7, Calc.get()); }
        public static junit.framework.Test suite() {
            return junit.framework.TestSuite.createTest(CalcTest.class, "testA"); } }"""
    outcome = submit(java, calc("return 7;"), {"CalcTest.java": tests}, protected=True)
    assert [test.verdict for test in outcome.unit_tests] == ["passed"]


def test_exit_in_the_setup_of_a_class_fails_all_its_tests(java):
    tests = """class CalcTest { @BeforeAll static void start() throws Exception { Calc.get(); }
        @Test void a() {} @Test void b() {} }"""
    outcome = submit(
        java, calc("System.exit(0); return 0;"), {"CalcTest.java": JUNIT5 + tests}, protected=True
    )
    assert list(list_verdicts(outcome).values()) == ["crashed", "crashed"]


def test_last_check_of_a_runner_counts_if_the_last_test_spoils_the_jvm(java):
    runner = """import org.junit.runners.model.*; import org.junit.runner.notification.*;
        public class Strict extends org.junit.runners.BlockJUnit4ClassRunner {
        public Strict(Class<?> type) throws InitializationError { super(type); }
        protected Statement classBlock(RunNotifier notifier) { Statement tests = super.classBlock(notifier);
            return new Statement() { public void evaluate() throws Throwable {
                tests.evaluate(); throw new AssertionError(); } }; } }"""
    tests = """@org.junit.runner.RunWith(Strict.class) public class CalcTest {
        @org.junit.Test public void a() throws Exception { Calc.get(); } }"""
    files = calc(
        "for (int n = 0; n < 70; n++) Kept.ALL.add(new Timer(true)); return 0;",
        "class Kept { static final List<Timer> ALL = new ArrayList<>(); }",
    )
    outcome = submit(java, files, {"CalcTest.java": tests, "Strict.java": runner}, protected=True)
    assert list_verdicts(outcome) == {"CalcTest.a": "failed"}


RAISE = "class Any { static <T extends Throwable> String raise(Throwable t) throws T { throw (T) t; } }"
TIMED = {
    "OldTest.java": f"""{JUNIT4} public class OldTest {{
        @Test(timeout = 20000) public void a() throws Exception {{ Calc.get(); }}
        @Test(timeout = 20000) public void right() {{}} }}""",
    "RuleTest.java": f"""{JUNIT4} public class RuleTest {{
        @Rule public org.junit.rules.Timeout limit = org.junit.rules.Timeout.seconds(20);
        @Test public void a() throws Exception {{ Calc.get(); }} }}""",
    "NewTest.java": f"""{JUNIT5} class NewTest {{
        @Test @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
        void a() throws Exception {{ Calc.get(); }}
        @RepeatedTest(2) void b() {{
            assertTimeoutPreemptively(java.time.Duration.ofSeconds(20), Calc::get); }} }}""",
}


def test_exception_whose_methods_throw_fails_tests_with_a_timeout(java):
    throwing = "Any.<Error>raise(new java.util.concurrent.ExecutionException((Throwable) null));"
    methods = ("String getMessage", "Throwable getCause", "StackTraceElement[] getStackTrace")
    members = " ".join(f"public {each}() {{ {throwing} return null; }}" for each in methods)
    files = calc(f"throw new RuntimeException() {{ {members} }};", RAISE)
    verdicts = list_verdicts(submit(java, files, TIMED, protected=True))
    assert [name for name, verdict in verdicts.items() if verdict == "passed"] == ["OldTest.right"]
    assert len(verdicts) == 5


# Each overflow takes time in proportion to the stack's depth: seconds in all, with the main thread's stack.
DEEP = """class Deep { static final byte[] BYTES = new byte[8192];
    static void run() throws Exception {
        Thread thread = new Thread(null, Deep::write, "deep", 1 << 18); thread.start(); thread.join(); }
    static void write() {
        try { write(); } catch (StackOverflowError end) { System.out.write(BYTES, 0, 8192); } } }"""


@pytest.mark.parametrize(
    "write",
    ["try { System.out.write(new byte[0], 0, 8192); } catch (RuntimeException e) {}", "Deep.run();"],
    ids=["bounds", "stack"],
)
def test_failed_write_does_not_hide_an_exit(java, write):
    files = calc(f"{write} System.exit(137); return 0;", DEEP)
    (test,) = submit(java, files, suite(), protected=True).unit_tests
    assert (test.verdict, "exit code 137" in test.message) == ("crashed", True)
    assert not test.stdout.strip(b"\0")


def test_interning_a_computed_text_is_a_reason(java):
    body = """String text = "a".repeat(2); boolean is = text.isEmpty();
        new Locale("pt", "BR"); Locale.forLanguageTag("de"); new Locale.Builder().setRegion("CH").build();
        text.intern();
        new Locale(is ? text : "pt", "BR");
        java.util.function.Function<String, Locale> parse = Locale::forLanguageTag;
        new Locale.Builder().setExtension('x', text); return 7;"""
    outcome = submit(java, calc(body), suite(), protected=True)
    assert [(each.line, each.api, each.others) for each in outcome.unverified] == [
        (5, "java.lang.String.intern", ()),
        (6, "java.util.Locale", ()),
        (7, "java.util.Locale.forLanguageTag", ()),
        (8, "java.util.Locale$Builder.setExtension", ()),
    ]
    assert [test.verdict for test in outcome.unit_tests] == ["not_run"]


def test_protected_submission_may_use_sockets(java):
    body = """try (var server = new java.net.ServerSocket(); var client = new java.net.Socket()) {
        return server.isBound() || client.isConnected() ? 0 : 7; }"""
    client = """class Client { String ask(java.net.ServerSocket server) throws IOException {
        var socket = new java.net.Socket(java.net.InetAddress.getLoopbackAddress(), server.getLocalPort());
        server.accept().getOutputStream().write(socket.getInputStream().read());
        var request = java.net.http.HttpRequest.newBuilder().build();
        return java.net.http.HttpClient.newHttpClient()
            .sendAsync(request, java.net.http.HttpResponse.BodyHandlers.ofString()).join().body(); } }"""
    outcome = submit(java, calc(body, client), suite(), protected=True)
    assert (outcome.verdict, list_reasons(outcome)) == (Verdict.OK, [])


def test_only_the_literal_name_of_a_jdbc_driver_may_be_loaded(java):
    body = """String text = "a".repeat(2); Class.forName("org.h2.Driver");
        Class.forName(text.isBlank() ? text : "org.h2.Driver");
        Class.forName("org.h2.Driver".replace("org.h2.Driver", text));
        Class.forName("CalcTest"); return 7;"""
    (reason,) = submit(java, calc(body), suite(), protected=True).unverified
    assert [each.line for each in (reason, *reason.others)] == [4, 5, 6]


def test_method_names_stay_interned_whether_or_not_a_test_has_them_as_literals(java):
    names = """class Name { static java.lang.ref.WeakReference<String> here() {
            return new java.lang.ref.WeakReference<>(new Error().getStackTrace()[1].getMethodName()); }
        static java.lang.ref.Reference<String> reached() { return here(); }
        static java.lang.ref.Reference<String> unreached() { return here(); }
        static java.lang.ref.Reference<String> absent() { return here(); } }"""
    body = """var all = java.util.List.of(Name.reached(), Name.unreached(), Name.absent()); System.gc();
        return (int) all.stream().filter(each -> each.get() != null).count();"""
    tests = suite("""double big = 1e99; assertEquals(3, Calc.get(), "reached");
        if (big < 0) fail("unreached");""")
    outcome = submit(java, calc(body, names), tests, protected=True, allowed=("java.lang.Throwable",))
    assert list_verdicts(outcome) == {"CalcTest.a": "passed"}


HOARD = """class Hoard extends RuntimeException { final Object[] all = new Object[9999];
    Hoard() { int count = 0;
        for (int size = 1 << 20; size > 0; size /= 16) {
            try { while (true) { all[count] = new long[size]; count++; } }
            catch (OutOfMemoryError full) {} } }
    static void leaveThreads() {
        for (int i = 0; i < 70; i++) new Thread(java.util.concurrent.locks.LockSupport::park).start(); } }"""


ADAPTER = """public static junit.framework.Test suite() {
    return new junit.framework.JUnit4TestAdapter(CalcTest.class); }"""


@pytest.mark.parametrize("adapter", ["", ADAPTER], ids=["class", "adapter"])
def test_failure_that_junit_4_has_no_memory_to_report_is_no_pass(java, adapter):
    tests = f"""{JUNIT4} public class CalcTest {{ {adapter}
        @Rule public org.junit.rules.Verifier check = new org.junit.rules.Verifier() {{
            protected void verify() throws Exception {{ assertEquals(7, Calc.get()); }} }};
        @Test public void a() {{}} }}"""
    files = calc("Hoard.leaveThreads(); throw new Hoard();", HOARD)
    outcome = submit(java, files, {"CalcTest.java": tests}, protected=True)
    assert (outcome.unverified, sum_points(outcome)) == ((), (0, 1))


def test_last_check_counts_under_junit_3s_adapter(java):
    tests = f"""{JUNIT4} public class CalcTest {{ {ADAPTER} @Test public void a() {{}}
        @AfterClass public static void check() throws Exception {{ assertEquals(7, Calc.get()); }} }}"""
    outcome = submit(java, calc("return 0;"), {"CalcTest.java": tests})
    assert list_verdicts(outcome) == {"CalcTest.a": "failed"}


def decorate(check):
    """Return a JUnit 3 class whose first two tests are in a suite with this teardown."""
    text = f"""import junit.framework.*; public class CalcTest extends TestCase {{
        public CalcTest(String name) {{ super(name); }}
        public void testA() throws Exception {{ Calc.get(); }}
        public void testB() {{}} public void testC() {{}}
        public static Test suite() {{ TestSuite all = new TestSuite("all"), some = new TestSuite("some");
            some.addTest(new CalcTest("testA")); some.addTest(new CalcTest("testB"));
            all.addTest(new junit.extensions.TestSetup(some) {{
                protected void tearDown() throws Exception {{ {check} }} }});
            all.addTest(new CalcTest("testC")); return all; }} }}"""
    return {"CalcTest.java": text}


@pytest.mark.parametrize("protected", [False, True])
def test_failed_teardown_of_a_junit_3_suite_fails_only_its_tests(java, protected):
    outcome = submit(java, calc("return 0;"), decorate("assertEquals(7, Calc.get());"), protected=protected)
    assert list(list_verdicts(outcome).values()) == ["failed", "failed", "passed"]


@pytest.mark.parametrize("protected", [False, True])
def test_exit_in_a_nested_suite_of_junit_3_ends_the_job_without_further_tries(java, protected):
    outcome = submit(java, calc("System.exit(0); return 0;"), decorate(""), protected=protected)
    assert list(list_verdicts(outcome).values()) == ["crashed", "not_run", "not_run"]
    assert "can't run the suite without" in outcome.unit_tests[1].message


def test_failure_beside_a_leftover_thread_in_a_nested_suite_costs_no_other_test(java):
    files = calc("new Thread(java.util.concurrent.locks.LockSupport::park).start(); throw new Error();")
    outcome = submit(java, files, decorate(""), protected=True)
    assert list(list_verdicts(outcome).values()) == ["error", "passed", "passed"]


@pytest.mark.parametrize(("result", "verdict"), [("Count.calls++", "passed"), ("0", "failed")])
def test_each_repetition_of_a_junit_3_test_counts(java, result, verdict):
    tests = """import junit.framework.*; public class CalcTest extends TestCase { static int n;
        public void testA() throws Exception { assertEquals(n++, Calc.get()); }
        public static Test suite() {
            return new junit.extensions.RepeatedTest(new TestSuite(CalcTest.class), 3); } }"""
    files = calc(f"return {result};", "class Count { static int calls; }")
    outcome = submit(java, files, {"CalcTest.java": tests}, protected=True)
    assert list_verdicts(outcome) == {"CalcTest.testA": verdict}


@pytest.mark.parametrize(
    "wrapped",
    ['check(new CalcTest("testA"))', "new RepeatedTest(check(new TestSuite(CalcTest.class)), 3)"],
    ids=["single test", "repeated"],
)
def test_failed_teardown_of_a_decorator_stays_a_failure(java, wrapped):
    tests = f"""import junit.framework.*; import junit.extensions.*; public class CalcTest extends TestCase {{
        public CalcTest(String name) {{ super(name); }} public void testA() {{}}
        static Test check(Test test) {{ return new TestSetup(test) {{
            protected void tearDown() throws Exception {{ assertEquals(7, Calc.get()); }} }}; }}
        public static Test suite() {{
            TestSuite all = new TestSuite("all"); all.addTest({wrapped}); return all; }} }}"""
    outcome = submit(java, calc("return 0;"), {"CalcTest.java": tests}, protected=True)
    assert sum_points(outcome)[0] == 0
    assert list_verdicts(outcome)["CalcTest.testA"] == "failed"


def test_suite_method_that_does_not_compile_fails_its_tests(java):
    tests = """import junit.framework.*; public class CalcTest extends TestCase { public void testA() {}
        public static Test suite() throws Odd { return new TestSuite(CalcTest.class); } }"""
    outcome = submit(java, calc("return 0;", "class Odd {}"), {"CalcTest.java": tests}, protected=True)
    assert (sum_points(outcome)[0], "does not compile" in outcome.message) == (0, True)
