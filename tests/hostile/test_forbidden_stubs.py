"""With stubs, a forbidden use fails the protected tests that reach it, and no others."""

from __future__ import annotations

import subprocess
import zipfile

import pytest

from cluster.wire.jobs import DataFile, SourceLine, Support, Verdict
from cluster.wire.uses import UseSearch
from tests.support.programs.submissions import JUNIT5, LIBRARIES, list_verdicts, submit

IMPORTS = "import java.io.*; import java.util.*; import java.util.function.*; import javax.swing.*;"
TESTS = {
    "CalcTest.java": f"""{JUNIT5} class CalcTest {{
        @Test void avoids() throws Exception {{ assertEquals(1, Calc.get(1)); }}
        @Test void reaches() throws Exception {{ assertEquals(2, Calc.get(2)); }} }}"""
}
USE = 'System.setProperty("a", "b")'
CALLS = "if (n == 2) other(); return n;"

# The body of `get`, further members of `Calc`, and further classes.
SOLUTIONS = {
    "method": (CALLS, f"static void other() {{ {USE}; }}", ""),
    "branch": (f"if (n == 2) {{ {USE}; }} return n;", "", ""),
    "branch that returns": (f"if (n == 2) {{ {USE}; return 2; }} else {{ return 1; }}", "", ""),
    "branch without braces": (f"if (n == 2) {USE}; return n;", "", ""),
    "case": (f"switch (n) {{ case 2: {USE}; break; default: }} return n;", "", ""),
    "rule": (f"return switch (n) {{ case 2 -> {USE} == null ? 2 : 2; default -> 1; }};", "", ""),
    "rule of a statement": (f"switch (n) {{ case 2 -> {USE}; default -> {{}} }} return n;", "", ""),
    "handler": (
        f"try {{ return n / (2 - n); }} catch (ArithmeticException e) {{ {USE}; }} return 2;",
        "",
        "",
    ),
    "caught stub": (
        "try { if (n == 2) other(); } catch (Throwable e) {} return n;",
        f"static void other() {{ {USE}; }}",
        "",
    ),
    "lambda in a field": ("if (n == 2) LATER.run(); return n;", f"static Runnable LATER = () -> {USE};", ""),
    "method reference": (
        CALLS,
        "static void other() { Supplier<Object> all = System::getProperties; }",
        "",
    ),
    "overload": (
        "other(); if (n == 2) other(n); return n;",
        f"static void other() {{}}\nstatic void other(int n) {{ {USE}; }}",
        "",
    ),
    "serialization": (
        CALLS,
        """static void other() {
            try (var out = new ObjectOutputStream(new ByteArrayOutputStream())) { out.writeObject(1); }
            catch (IOException e) { throw new UncheckedIOException(e); } }""",
        "",
    ),
    "static initialiser": (
        "if (n == 2) Settings.load(); return n;",
        "",
        f"class Settings {{ static String old = {USE}; static void load() {{}} }}",
    ),
    "window": (
        "if (n == 2) new Window(); return Window.same(n);",
        "",
        """class Window extends JFrame { JButton button = new JButton("a");
            Window() { super("title"); add(button); }
            @Override public void paint(java.awt.Graphics g) { super.paint(g); }
            static int same(int n) { return n; } }""",
    ),
    "listener": (
        "Game game = new Game(); if (n == 2) game.actionPerformed(null); return game.same(n);",
        "",
        """class Game implements Comparable<Game>, java.awt.event.ActionListener {
            public int compareTo(Game other) { return 0; } int same(int n) { return n; }
            @Override public void actionPerformed(java.awt.event.ActionEvent e) { e.getSource(); } }""",
    ),
    "anonymous class": (
        "if (n == 2) { Object panel = new JPanel() { public void doLayout() { repaint(); } }; } return n;",
        "",
        "",
    ),
    "library": (
        "Store store = new Store(); if (n == 2) store.save(); return n;",
        "",
        """class Store { @com.google.gson.annotations.SerializedName("n") int size;
            com.google.gson.Gson gson;
            String save() { gson = new com.google.gson.Gson(); return gson.toJson(this); } }""",
    ),
}


def calc(body, members="", more=""):
    method = f"static int get(int n) throws Exception {{\n{body} }}"
    return {"Calc.java": f"{IMPORTS} public class Calc {{ {method}\n{members} }}\n{more}"}


def compile_jar(folder, name, text):
    (folder / name).write_text(text)
    subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-d", ".", name], cwd=folder, check=True)
    with zipfile.ZipFile(folder / "a.jar", "w") as archive:
        for file in folder.rglob("*.class"):
            archive.write(file, file.relative_to(folder))
    return Support(binaries=(DataFile("a.jar", (folder / "a.jar").read_bytes()),))


@pytest.mark.parametrize("name", SOLUTIONS)
def test_forbidden_use_fails_only_the_test_that_reaches_it(java, name):
    libraries = (*LIBRARIES, "gson") if name == "library" else LIBRARIES
    outcome = submit(java, calc(*SOLUTIONS[name]), TESTS, libraries, protected=True, stubs_forbidden=True)
    seen = (outcome.message, [test.message for test in outcome.unit_tests])
    assert list_verdicts(outcome) == {"CalcTest.avoids": "passed", "CalcTest.reaches": "error"}, seen
    assert {each.stubbed for each in outcome.unverified} == {True}
    assert any(test.message.startswith("not allowed: Calc.java:") for test in outcome.unit_tests), seen
    assert not [each for each in outcome.compilation.diagnostics if each.severity == "error"]


def test_unreached_uses_leave_the_verdict_ok_and_are_all_listed(java):
    files = calc("return n;", f"void a() {{ {USE}; }}\nvoid b() {{ {USE}; }}")
    outcome = submit(java, files, TESTS, protected=True, stubs_forbidden=True)
    (reason,) = outcome.unverified
    assert (outcome.verdict, reason.line, reason.others) == (Verdict.OK, 3, (SourceLine("Calc.java", 4),))


def test_stub_of_a_statement_with_several_uses_names_the_first_in_alphabetical_order(java):
    uses = 'Class.forName("Calc").getDeclaredField("n").getDeclaringClass().getMethod("get").invoke(null);'
    outcome = submit(java, calc(f"if (n == 2) {uses} return n;"), TESTS, protected=True, stubs_forbidden=True)
    (message,) = (test.message for test in outcome.unit_tests if test.message)
    assert message.startswith("not allowed: Calc.java:2: uses java.lang.Class.forName")


def create_heir(body):
    """Return members in which `TOP` is Swing's constant 1, until a stub drops the interface."""
    return f"""static final long TOP = 0;
        static class Heir implements SwingConstants {{ void run() throws Exception {{ {body} }} }}"""


def test_allowed_use_that_only_a_stub_reveals_is_listed(java):
    files = calc("return n;", create_heir('if (TOP == 0) Class.forName("Calc");'))
    outcome = submit(java, files, TESTS, protected=True, stubs_forbidden=True, allowed=("reflection",))
    assert [(each.api, each.stubbed) for each in outcome.unverified] == [
        ("javax.swing.SwingConstants", True),
        ("java.lang.Class.forName", False),
    ]


def test_code_rules_see_a_call_that_only_a_stub_reveals(java):
    overloads = """static Calc pick(int n) { return null; } void clear() {}
        static List<?> pick(long n) { return null; }"""
    files = calc("return n;", overloads + create_heir("pick(TOP).clear();"))
    search = UseSearch(("java.util.List.clear",))
    outcome = submit(java, files, TESTS, uses=search, protected=True, stubs_forbidden=True)
    assert [each.member for each in outcome.compilation.uses.found] == ["clear"]


EXPORT = """public class Export { static com.google.gson.JsonPrimitive last;\n\n\n\n
    static com.google.gson.JsonPrimitive json(int n) { return new com.google.gson.JsonPrimitive(n); } }"""
WINDOW = "public class Window\n\nextends javax.swing.JPanel { }"
OTHER = "public class Other {\nvoid show() { new javax.swing.JFrame(); } }"


def test_test_that_names_a_forbidden_type_fails_only_if_it_reaches_the_use(java):
    tests = f"""{JUNIT5} import com.google.gson.*; class CalcTest {{
        @Test void avoids() {{ JsonPrimitive p = Math.abs(1) < 0 ? Export.json(1) : Export.last; }}
        @Test void reaches() {{ JsonPrimitive p = Export.json(1); }} }}"""
    files, asked = {"Export.java": EXPORT, "Other.java": OTHER}, {"protected": True, "stubs_forbidden": True}
    outcome = submit(java, files, {"CalcTest.java": tests}, (*LIBRARIES, "gson"), **asked)
    assert list_verdicts(outcome) == {"CalcTest.avoids": "passed", "CalcTest.reaches": "error"}
    (message,) = (test.message for test in outcome.unit_tests if test.message)
    assert message.startswith("not allowed: Export.java:6: uses com.google.gson.JsonPrimitive")


def test_test_that_a_stub_breaks_names_the_class_that_it_uses(java):
    tests = f"{JUNIT5} class CalcTest {{\n@Test void width() {{ new Window().getWidth(); }} }}"
    files = {"Other.java": OTHER, "Window.java": WINDOW}
    outcome = submit(java, files, {"CalcTest.java": tests}, protected=True, stubs_forbidden=True)
    assert outcome.unit_tests[0].message.startswith("not allowed: Window.java:1: uses javax.swing.JPanel")


def test_annotation_of_a_library_is_a_reason_even_if_a_field_has_its_type(java):
    members = 'org.junit.jupiter.api.Tag tag; @org.junit.jupiter.api.Tag("a") void tagged() {}'
    outcome = submit(java, calc("return n;", members), TESTS, protected=True)
    assert [each.api for each in outcome.unverified] == ["org.junit.jupiter.api.Tag"]


def test_members_that_a_trusted_class_inherits_from_the_jdk_are_checked(java, tmp_path):
    course = """package course; public class Course {
        public static class Base extends ClassLoader { public int one() { return 1; } }
        public static class Loader extends Base {}
        public static class Job extends Thread {} }"""
    support = compile_jar(tmp_path, "Course.java", course)
    members = """static void escape() throws Exception {
        new course.Course.Loader().loadClass("CalcTest"); course.Course.Job.getAllStackTraces(); }"""
    files = calc("if (n == 2) escape(); new course.Course.Job().start(); return new Own().one();", members)
    files["Own.java"] = "class Own extends course.Course.Loader {}"
    asked = {"protected": True, "stubs_forbidden": True, "trusted": ("course",)}
    outcome = submit(java, files, TESTS, support=support, **asked)
    assert list_verdicts(outcome) == {"CalcTest.avoids": "passed", "CalcTest.reaches": "error"}
    assert {each.api for each in outcome.unverified} == {
        "java.lang.ClassLoader.loadClass",
        "java.lang.Thread.getAllStackTraces",
    }


def test_second_class_with_a_submitted_name_does_not_replace_a_jars(java, tmp_path):
    reference = "package lib; public class Calc { public static int get() { return %d; } }"
    tests = f"""{JUNIT5} class CalcTest {{
        @Test void a() throws Exception {{ assertEquals(lib.Calc.get(), Calc.get(1)); }} }}"""
    support, files = compile_jar(tmp_path, "Calc.java", reference % 7), calc("return 0;")
    files["lib/Calc.java"] = reference % 0
    asked = {"protected": True, "stubs_forbidden": True, "submitted": ("Calc",)}
    outcome = submit(java, files, {"CalcTest.java": tests}, support=support, **asked)
    assert list_verdicts(outcome) == {"CalcTest.a": "not_run"}
    assert [(each.kind, each.api) for each in outcome.unverified] == [("hides", "lib.Calc")]


def test_class_of_a_jar_does_not_stand_in_for_a_missing_submitted_one(java, tmp_path):
    reference = "package lib; public class Calc { public static int get() { return 7; } }"
    tests = f"import lib.Calc; {JUNIT5} class CalcTest {{ @Test void a() {{ Calc.get(); }} }}"
    support, asked = compile_jar(tmp_path, "Calc.java", reference), {"submitted": ("lib.Calc",)}
    outcome = submit(
        java, {"X.java": "class X {}"}, {"CalcTest.java": tests}, support=support, protected=True, **asked
    )
    assert list_verdicts(outcome) == {"CalcTest.a": "not_run"}
    assert [(each.kind, each.api) for each in outcome.unverified] == [("displaced", "lib.Calc")]


def test_compile_error_and_forbidden_use_keep_their_verdicts(java):
    members = f"static int one() {{ return missing; }}\nstatic int two() {{ {USE}; return 2; }}"
    files = calc("return n == 1 ? one() : two();", members)
    outcome = submit(java, files, TESTS, protected=True, stubs_forbidden=True)
    assert list_verdicts(outcome) == {"CalcTest.avoids": "compile_error", "CalcTest.reaches": "error"}


@pytest.mark.parametrize("use", ["return new CalcTest().hashCode();", "return Due.VALUE;"])
def test_reference_to_a_class_of_the_tests_fails_only_the_test_that_reaches_it(java, use):
    files = calc(CALLS, f"static int other() {{ {use} }} void a() {{ {USE}; }}")
    tests = {**TESTS, "Due.java": "class Due { static final int VALUE = 2; }"}
    outcome = submit(java, files, tests, protected=True, stubs_forbidden=True)
    assert list_verdicts(outcome) == {"CalcTest.avoids": "passed", "CalcTest.reaches": "compile_error"}
    assert {(each.kind, each.stubbed) for each in outcome.unverified} == {("api", True), ("test_class", True)}


def test_reference_that_compiles_without_the_helper_too_still_stops_all_tests(java):
    tests = {**TESTS, "Due.java": "class Byte { static final int SIZE = 2; }"}
    outcome = submit(
        java, calc("return n == 2 ? Byte.SIZE : n;", "", ""), tests, protected=True, stubs_forbidden=True
    )
    assert set(list_verdicts(outcome).values()) == {"not_run"}


def test_annotation_that_does_not_exist_at_run_time_is_no_reason(java, tmp_path):
    marks = """package marks; import java.lang.annotation.*;
        @Target({ElementType.METHOD, ElementType.PARAMETER, ElementType.TYPE_USE})
        public @interface NotNull { String[] value() default {}; @interface Nested {} }"""
    members = """@NotNull({"a", "b"}) @NotNull.Nested String same(@NotNull String text) {
        @NotNull List<@NotNull String> all = List.of(text); return (@NotNull String) all.get(0); }"""
    files = {"Calc.java": "import marks.*;" + calc("return n;", members)["Calc.java"]}
    outcome = submit(java, files, TESTS, support=compile_jar(tmp_path, "NotNull.java", marks), protected=True)
    assert (outcome.verdict, outcome.unverified) == (Verdict.OK, ())
