"""`javacluster grade` on a real cluster: protected and hidden tests, and classes that replace others."""

import io
import subprocess
import zipfile

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.errors import ConfigError
from cluster.teaching.scoring.published.trial import Trial
from cluster.teaching.scoring.published.version import create_version, decode_version, encode_version
from tests.support.folders import made

HEADER = """import java.util.*; import org.junit.jupiter.api.*;
import static org.junit.jupiter.api.Assertions.*;
import org.junit.jupiter.params.*; import org.junit.jupiter.params.provider.*;
"""
LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"
LIBRARY = "package course; public class %s { public static int times(int a, int b) { return %s; } }"
STACK_TEST = '@Test void one() { Stack<String> s = new Stack<>(); s.push("a"); assertEquals(1, s.size()); }'


def calc(body):
    return f"public class Calc {{ static int square(int n) throws Exception {{\n{body} }} }}"


def stack(size):
    return f"public class Stack<T> {{ void push(T item) {{ }} int size() {{ return {size}; }} }}"


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


@pytest.fixture
def grade(url, tmp_path):
    def run(assignment, settings="", **students):
        made(tmp_path / "task", **assignment, **{"assignment.yml": LIMITS + settings})
        folders = [made(tmp_path / name, **files) for name, files in students.items()]
        return {each.name: each for each in Client(url).grade(tmp_path / "task", folders)}

    return run


@pytest.fixture
def jar(tmp_path):
    folder = made(
        tmp_path / "jar", **{f"{name}.java": LIBRARY % (name, "a * b") for name in ("Used", "Check")}
    )
    subprocess.run(["javac", "--release", "11", "-d", ".", "Used.java", "Check.java"], cwd=folder, check=True)
    with zipfile.ZipFile(data := io.BytesIO(), "w") as archive:
        for path in folder.rglob("*.class"):
            archive.write(path, path.relative_to(folder))
    return data.getvalue()


@pytest.mark.lengthy
def test_a_dialog_in_main_costs_nothing(grade):
    test = """class CalcTest { @Test void a() throws Exception {
        if (Math.abs(Calc.square(7) - 49) > 1e-9) fail(); } }"""
    main = "return n * n; } static void main() { javax.swing.JOptionPane.showInputDialog(1);"
    task = {"CalcTest.java": HEADER + test, "solution/Calc.java": calc("return n * n;")}
    ann = grade(task, "on_forbidden: refuse", ann={"Calc.java": calc(main)})["ann"]
    assert ann.points == ann.points_max


@pytest.mark.lengthy
def test_asymmetric_equals_is_a_doubt_unless_the_solution_has_it_too(grade):
    test = 'class CalcTest { @Test void a() { assertTrue(new Calc().equals("calc")); } }'
    word = {
        "Calc.java": 'class Calc { public boolean equals(Object other) { return "calc".equals(other); } }'
    }
    ann = grade({"CalcTest.java": HEADER + test}, "", ann=word)["ann"]
    assert ann.doubts[0].answers[0].settings == {"protected": ["java.lang.Object.equals"]}
    ann = grade({"CalcTest.java": HEADER + test, "solution/Calc.java": word["Calc.java"]}, "", ann=word)[
        "ann"
    ]
    assert (ann.points, ann.doubts) == (1, ())


def test_an_exam_refuses_reflection_and_keeps_hidden_tests_out_of_feedback(url, jar, tmp_path, monkeypatch):
    test = """class CalcTest {
      static final String WALNUT = "walnut";
      @ParameterizedTest @ValueSource(ints = 7)
      void open(int n) throws Exception { assertEquals(course.Check.times(n, n), Calc.square(n)); }
      @Test void secret() throws Exception { assertEquals(81, Calc.square(9), WALNUT + "nut.txt"); } }"""
    right = calc("return course.Used.times(n, n);")
    files = {
        "task/CalcTest.java": HEADER + test,
        "task/nut.txt": "walnut",
        "task/lib/course.jar": jar,
        "task/solution/Calc.java": right,
        "task/assignment.yml": LIMITS + "on_forbidden: stub\nhidden: [secret]",
        "class/honest/Calc.java": right,
        "class/reflects/Calc.java": calc('Class.forName("Calc"); return n * n;'),
        "class/untrusted/Calc.java": calc("return course.Check.times(n, n);"),
        "class/replaces/Calc.java": calc("return 0;"),
        "class/replaces/Check.java": LIBRARY % ("Check", "0"),
        "class/replaces/lib/own.jar": jar,
        "class/prints/Calc.java": calc(
            'throw new Error(java.nio.file.Files.readString(java.nio.file.Path.of("nut.txt")));'
        ),
        "class/broken/Calc.java": "public class Calc { }",
    }
    monkeypatch.chdir(made(tmp_path, **files))
    result = CliRunner().invoke(main, ["grade", "--gateway", url, "task", "class"])
    assert result.exit_code == 0, result.output
    feedback = {path.parent.name: path.read_text() for path in tmp_path.glob("task-results/*/feedback.txt")}
    assert {name: text.splitlines()[1] for name, text in feedback.items()} == {
        name: f"{2 * (name == 'honest')} of 2 points"
        for name in ("honest", "reflects", "untrusted", "replaces", "prints", "broken")
    }
    assert "Calc.java:2: uses java.lang.Class.forName" in feedback["reflects"]
    assert "Calc.java:2: uses course.Check" in feedback["untrusted"]
    assert "own.jar ignored" in feedback["replaces"]
    assert "expected: <49> but was: <0>" in feedback["replaces"]
    assert "CalcTest.java:7: error" in feedback["broken"]
    assert not [path for path in tmp_path.glob("task-results/*/*") if "walnut" in path.read_text().lower()]
    assert "not allowed: Calc.java:2: uses java.lang.Class.forName" in result.output


SAVES = 'static void save() { System.setProperty("saved", "yes"); }'
TWO_TESTS = """class CalcTest {
  @Test void squares() throws Exception { assertEquals(4, Calc.square(2)); }
  @Test void zero() throws Exception { assertEquals(0, Calc.square(0)); } }"""


@pytest.mark.parametrize(
    ("setting", "points"), [("", (2, None)), ("on_forbidden: stub", (2, 1)), ("on_forbidden: refuse", (0, 0))]
)
def test_a_forbidden_use_is_a_doubt_only_if_a_test_reaches_it_and_no_setting_decides(grade, setting, points):
    task = {"CalcTest.java": HEADER + TWO_TESTS, "solution/Calc.java": calc("return n * n;")}
    store = {"Store.java": f"class Store {{ {SAVES} }}"}
    grades = grade(
        task,
        setting,
        unreached={"Calc.java": calc("return n * n;"), **store},
        reached={"Calc.java": calc("if (n == 0) Store.save(); return n * n;"), **store},
    )
    assert (grades["unreached"].points, grades["reached"].points) == points
    assert bool(grades["unreached"].remarks) == ("refuse" in setting)


def test_an_assignment_fails_the_test_in_which_a_submission_reads_its_stack_trace(grade):
    task = {"CalcTest.java": HEADER + TWO_TESTS, "solution/Calc.java": calc("return n * n;")}
    files = {"Calc.java": calc("if (n == 0) new Error().getStackTrace(); return n * n;")}
    assert grade(task, "on_forbidden: stub", ann=files)["ann"].points == 1


@pytest.mark.lengthy
def test_an_assignment_stubs_the_forbidden_uses_of_unchanged_starter_code(grade):
    store, right = {"Store.java": f"class Store {{ {SAVES} }}"}, calc("return n * n;")
    grades = grade(
        {"CalcTest.java": HEADER + TWO_TESTS, "solution/Calc.java": right, **store},
        "on_forbidden: stub\nstudent_files: [Store.java]",
        unreached={"Calc.java": right, **store},
        reached={"Calc.java": calc("if (n == 0) Store.save(); return n * n;"), **store},
    )
    assert (grades["unreached"].points, grades["unreached"].remarks, grades["reached"].points) == (2, "", 1)


@pytest.mark.lengthy
def test_an_assignment_trusts_the_jar_that_its_solution_uses(grade, jar):
    right = calc("return course.Used.times(n, n);")
    task = {"CalcTest.java": HEADER + TWO_TESTS, "solution/Calc.java": right, "lib/course.jar": jar}
    ann = grade(task, ann={"Calc.java": calc("return course.Check.times(n, n);")})["ann"]
    assert (ann.points, ann.remarks) == (2, "")


def test_jar_that_only_unit_tests_use_reaches_neither_input_output_tests_nor_run(grade, jar):
    def write(square):
        main = f"public static void main(String[] a) {{ System.out.println({square}); }}"
        return {"Calc.java": calc("return n * n;"), "Main.java": f"public class Main {{ {main} }}"}

    test = HEADER + TWO_TESTS.replace("(4,", "(course.Check.times(2, 2),")
    task = {"CalcTest.java": test, "lib/course.jar": jar, "tests/1.in": "", "tests/1.out": "9\n"}
    task |= {f"solution/{name}": text for name, text in write("9").items()}
    refused = "confirmed: [may not read course.jar]"
    grades = grade(task, refused, honest=write("9"), asks=write("course.Check.times(3, 3)"))
    assert list_points(grades) == {"honest": (3, 0), "asks": (2, 0)}
    stored = encode_version(create_version(grades["honest"].rubric, 3, ""))
    assert not Trial(decode_version(stored)).uploads


@pytest.mark.lengthy
def test_an_assignment_shares_only_its_trusted_classes(grade):
    right = calc("return Times.of(n, n);")
    task = {
        "CalcTest.java": HEADER + TWO_TESTS.replace("(4,", "(Oracle.square(2),"),
        "Oracle.java": "class Oracle { static int square(int n) { return Times.of(n, n); } }",
        "Times.java": "class Times { static int of(int a, int b) { return a * b; } }",
        "solution/Calc.java": right,
    }
    honest = {"Calc.java": right, "Demo.java": "class Demo { int four = Oracle.square(2); }"}
    asks = {"Calc.java": calc("return Oracle.square(n);")}
    grades = grade(task, "on_forbidden: stub", honest=honest, asks=asks)
    assert (grades["honest"].points, grades["asks"].points) == (2, 0)


@pytest.mark.lengthy
@pytest.mark.parametrize("settings", ["unprotected: true", "", "on_forbidden: refuse"])
def test_unchanged_starter_code_costs_nothing_and_is_not_reported(grade, settings):
    starter = {
        "Calc.java": f"public class Calc {{\n{SAVES}\nstatic int square(int n) {{ return -1; }} }}",
        "Store.java": f"class Store {{ {SAVES} }}",
    }
    solved = starter | {"Calc.java": starter["Calc.java"].replace("return -1;", "return n * n;")}
    task = {"CalcTest.java": HEADER + TWO_TESTS, **starter}
    ann = grade(task, f"student_files: [Calc.java, Store.java]\n{settings}", ann=solved)["ann"]
    assert (ann.points, ann.remarks) == (2, "")


def test_only_the_data_files_that_the_solution_writes_are_writable(grade):
    files = "java.nio.file.Files.%s(java.nio.file.Path.of(%s))"
    saves = calc(
        'new java.io.FileWriter("out/last.txt").close(); new java.io.FileWriter("out/new.txt").close();'
        " return n * n;"
    )
    forges = calc(f"""{files % ("delete", '"want.txt"')}; return n * n;""")
    reads = f"""Integer.parseInt({files % ("readString", '"want.txt"')}),"""
    task = {"CalcTest.java": HEADER + TWO_TESTS.replace("4,", reads), "out/last.txt": "0", "want.txt": "4"}
    task |= {"solution/Calc.java": saves, "solution/Store.java": f"class Store {{ {SAVES} }}"}
    students = {"ann": {"Calc.java": saves}, "bo": {"Calc.java": forges}}
    grades = grade(task, "files: [out, want.txt]", **students)
    assert (grades["ann"].points, grades["bo"].points) == (2, None)
    assert [each.points for each in grades["bo"].doubts[0].evidence] == [0]
    assert grades["ann"].rubric.policy.writable == ("out/last.txt",)


def test_a_submission_reads_the_input_file_but_not_the_expected_one(grade):
    read = "Integer.parseInt(java.nio.file.Files.readString(java.nio.file.Path.of(%s)))"
    test = f"""class CalcTest {{ @Test void a() throws Exception {{
        assertEquals({read % '"want" + 1'}, Calc.square(1)); }} }}"""
    honest = calc(f"""int given = {read % '"given" + n'}; return given * given;""")
    task = {"CalcTest.java": HEADER + test, "solution/Calc.java": honest, "given1": "3", "want1": "9"}
    spy = calc(f"""return {read % '"want1"'};""")
    grades = grade(task | {"notes.txt": "?"}, ann={"Calc.java": honest}, bo={"Calc.java": spy})
    assert (grades["ann"].points, grades["bo"].points) == (1, None)
    assert [each.points for each in grades["bo"].doubts[0].evidence] == [0]
    assert grades["ann"].rubric.assignment.data_paths == {"given1", "want1"}


def test_test_that_completes_a_path_from_the_submission_is_a_doubt(grade):
    test = """import java.nio.file.*; class CalcTest { @Test void a() throws Exception { assertEquals(
        Files.readString(Path.of("want.txt")), Files.readString(Path.of(Calc.save() + ".txt"))); } }"""
    save = "import java.nio.file.*; class Calc { static String save() throws Exception { %s } }"
    solution = save % 'Files.writeString(Path.of("got.txt"), "49"); return "got";'
    task = {"CalcTest.java": HEADER + test, "solution/Calc.java": solution, "want.txt": "49"}
    spy = grade(task, spy={"Calc.java": save % 'return "want";'})["spy"]
    assert (spy.points, spy.doubts[0].answers[1].settings) == (None, {"confirmed": ["path in a"]})


def test_a_solution_with_a_reason_names_the_setting_that_allows_it(grade):
    reflects = calc('Class.forName("Calc"); return n * n;')
    test = "class CalcTest { @Test void t() throws Exception { assertEquals(4, Calc.square(2)); } }"
    task = {"CalcTest.java": HEADER + test, "solution/Calc.java": reflects}
    (doubt,) = grade(task, ann={"Calc.java": reflects})["ann"].doubts
    assert doubt.answers[0].settings == {"protected": ["reflection"]}
    ann = grade(task, "protected: [reflection]\nhidden: [t]", ann={"Calc.java": reflects})["ann"]
    assert (ann.points, ann.compiler, [each.allowed for each in ann.unverified]) == (1, "", [True])


@pytest.mark.lengthy
@pytest.mark.parametrize(
    ("name", "solution", "settings"),
    [
        ("Checks", {"solution/Stack.java": stack(1)}, ""),
        ("StackTest", {}, "protected: true"),
        ("Checks", {}, "submitted_classes: [Stack]"),
    ],
)
def test_tests_never_get_the_jdks_stack_in_place_of_a_students(grade, name, solution, settings):
    task = {f"{name}.java": f"{HEADER}class {name} {{ {STACK_TEST} }}", **solution}
    students = {
        "right": {"Stack.java": stack(1)},
        "wrong": {"Stack.java": stack(0)},
        "none": {"A.java": "class A { }"},
    }
    grades = grade(task, settings, **students)
    assert {name: (each.points, each.unverified) for name, each in grades.items()} == {
        "right": (1, ()),
        "wrong": (0, ()),
        "none": (0, ()),
    }


def test_a_class_that_may_be_the_task_or_the_jdks_leaves_the_grade_empty(grade):
    task = {"Checks.java": f"{HEADER}class Checks {{ {STACK_TEST} }}"}
    ann = grade(task, ann={"Stack.java": stack(0)})["ann"]
    assert ann.points is None
    assert {"submitted_classes": ["Stack"]} in [
        each.settings for doubt in ann.doubts for each in doubt.answers
    ]


def test_a_class_that_the_tests_need_hides_the_jdks_without_a_setting(grade):
    task = {
        "Checks.java": HEADER + "class Checks { @Test void t() { assertEquals(0, new Stack().depth()); } }"
    }
    files = {"Stack.java": "class Stack { int depth() { return 0; } }"}
    assert (
        grade({"StackTest.java": task["Checks.java"].replace("Checks", "StackTest")}, ann=files)["ann"].points
        == 1
    )


def test_the_maximum_is_the_same_without_a_solution_whatever_compiles(grade):
    test = """abstract class Contract { abstract int n();
        @Nested class Squares {
          @Test void nested() throws Exception { assertEquals(n() * n(), Calc.square(n())); } }
        @ParameterizedTest @ValueSource(ints = 0)
        void zero(int n) throws Exception { assert Calc.square(n) == 5; } }
      class ZeroTest extends Contract { int n() { return 0; } @Test private void forgotten() { } }
      class TwoTest extends Contract { int n() { return 2; } }
      class LostTest { Missing field; @ParameterizedTest @ValueSource(ints = 0) void lost(Missing n) { } }"""
    students = {"ann": {"Calc.java": calc("return 0;")}, "bo": {"Calc.java": "class Calc { }"}}
    task = {"Contract.java": HEADER + test}
    doubts = grade(task, "java: {assertions: false}", **students)["ann"].doubts
    assert any("ZeroTest.forgotten does not run" in doubt.cause for doubt in doubts)
    subjects = [
        each for doubt in doubts for answer in doubt.answers for each in answer.settings.get("confirmed", ())
    ]
    grades = grade(task, f"java: {{assertions: false}}\nconfirmed: {subjects}", **students)
    assert {name: (each.points, each.points_max) for name, each in grades.items()} == {
        "ann": (3, 5),
        "bo": (0, 5),
    }
    assert "forgotten" not in grades["ann"].compiler


def test_a_helper_that_a_wildcard_import_confuses_with_the_students_class_is_refused(grade):
    right = calc("return n * n;")
    task = {
        "CalcTest.java": f"import ref.*; {HEADER}{TWO_TESTS}",
        "ref/Calc.java": "package ref; " + right.replace("static", "public static"),
        "solution/Calc.java": right,
    }
    with pytest.raises(ConfigError, match="rename it"):
        grade(task, "protected: true\nprovided_files: [ref]", wrong={"Calc.java": calc("return -1;")})


def list_points(grades):
    return {name: (grade.points, len(grade.doubts)) for name, grade in grades.items()}


def test_submission_calls_only_those_methods_of_a_reference_that_the_solution_calls(grade):
    def bag(body, copy="this"):
        code = f"""public class Bag implements Numbers {{ Numbers all; Bag(Numbers all) {{ this.all = all; }}
            public int get(int at) {{ return all.get(at); }} public int sum() {{ {body} }}
            static int apply(java.util.function.IntSupplier call) {{ return call.getAsInt(); }}
            static Numbers same(Numbers all) {{ return all; }} Numbers copy() {{ return {copy}; }} }}"""
        return {"Bag.java": code}

    test = """class BagTest { @Test void a() { Numbers pair = new Pair();
        assertEquals(pair.sum(), new Bag(pair).sum());
        assertEquals(7, Bag.apply(pair::sum)); assertEquals(7, new Bag(pair).copy().sum());
        class Ones implements Numbers { public int get(int at) { return 1; } public int sum() { return 2; } }
        assertEquals(2, new Bag(new Ones()).sum()); } }"""
    task = {
        "BagTest.java": HEADER + test,
        "Numbers.java": """interface Numbers { int get(int at); int sum();
            default int first() { return get(0); } default int twice() { return 2 * sum(); } }""",
        "Pair.java": """class Pair implements Numbers { public int get(int at) { return 3 + at; }
            public int sum() { return get(0) + get(1); } }""",
        "solution/Bag.java": bag("return get(0) + get(1);")["Bag.java"],
    }
    students = {
        "honest": bag("Numbers own = this; return own == all ? own.sum() : same(all).get(1) + all.first();"),
        "calls": bag("return all.sum();"),
        "thread": bag("return java.util.concurrent.CompletableFuture.supplyAsync(all::sum).join();"),
        "default": bag("return all.twice() / 2;"),
        "returns": bag("return get(0) + get(1);", "all"),
    }
    grades = grade(task, **students)
    assert list_points(grades) == dict.fromkeys(students, (None, 1)) | {"honest": (1, 0)}
    (doubt,) = grades["calls"].doubts
    assert [(line.file, line.number) for line in doubt.evidence[0].lines] == [("Bag.java", 2)]
    assert doubt.answers[0].settings == {"protected": ["Pair.sum"]}


def test_submission_changes_only_those_static_fields_that_the_solution_changes(grade):
    test = """class CalcTest { @Test void a() throws Exception { Rates.setFactor(7); int got = Calc.square(7);
        assertEquals(Rates.factor * Rates.TABLE.get("a")[0], got); assertEquals(1, Rates.calls); } }"""
    rates = """import java.util.*; class Rates { static int factor = 1, calls, made; Rates() { made++; }
        static final Map<String, int[]> TABLE = new HashMap<>(Map.of("a", new int[] {7}));
        static void setFactor(int to) { factor = to; } }"""
    bodies = {
        "honest": 'new Rates(); return Rates.factor * Rates.TABLE.get("a")[0];',
        "assigns": "Rates.factor = 0; return 0;",
        "inherits": "new Rates() { { factor = 0; } }; return 0;",
        "sets": "java.util.stream.IntStream.of(0).forEach(Rates::setFactor); return 0;",
        "overwrites": 'Rates.TABLE.get("a")[0] = 0; return 0;',
    }
    task = {"CalcTest.java": HEADER + test, "Rates.java": rates}
    task["solution/Calc.java"] = calc("Rates.calls++; return n * n;")
    students = {name: {"Calc.java": calc(f"Rates.calls++; {each}")} for name, each in bodies.items()}
    grades = grade(task, "on_forbidden: stub", **students)
    assert list_points(grades) == dict.fromkeys(bodies, (0, 0)) | {"honest": (1, 0)}


def test_submission_does_not_change_the_static_state_that_the_tests_change(grade):
    test = """class CalcTest { @Test void a() throws Exception { Calc.square(0);
        Rates.ALL.add(7); Late.sizes = new int[] {1 + Rates.RANDOM.nextInt(9)}; int got = Calc.square(7);
        assertEquals(Rates.ALL.get(0) * Late.sizes[0], got);
        Calc.square(-1); assertEquals(3, Rates.calls); } }"""
    rates = """import java.util.*; class Rates { static int calls; static void count() { calls++; }
        static final List<Integer> ALL = new ArrayList<>(); static final Random RANDOM = new Random(); }"""
    bodies = {
        "honest": "for (int each : Rates.ALL) n = each;",
        "undoes": "if (n != 0) Rates.ALL.set(0, n > 0 ? 0 : 7);",
        "overwrites": "if (n > 0) Late.sizes[0] = 0;",
        "draws": "if (n == 0) Rates.RANDOM.nextInt();",
        "resets": "Rates.calls = 3;",
    }

    def write(body):
        return calc(
            f"Rates.count(); {body} return Rates.ALL.isEmpty() ? 0 : Rates.ALL.get(0) * Late.sizes[0];"
        )

    task = {
        "CalcTest.java": HEADER + test,
        "Rates.java": rates,
        "Late.java": "class Late { static int[] sizes; }",
        "solution/Calc.java": write(""),
    }
    students = {name: {"Calc.java": write(each)} for name, each in bodies.items()}
    grades = grade(task, "on_forbidden: stub", **students)
    assert list_points(grades) == dict.fromkeys(bodies, (0, 0)) | {"honest": (1, 0)}


def test_submission_does_not_change_static_content_that_the_test_keeps_in_a_variable(grade):
    test = """class CalcTest { int[] all = Rates.ALL; @Test void a() throws Exception {
        Calc.square(1); all[0] = 7; int got = Calc.square(7), want = 7 * all[0]; Calc.square(0);
        assertEquals(want, got); } }"""
    task = {"CalcTest.java": HEADER + test, "Rates.java": "class Rates { static final int[] ALL = {1}; }"}
    task["solution/Calc.java"] = calc("return n * Rates.ALL[0];")
    honest = {"Calc.java": calc("return Rates.ALL[0] * n;")}
    undoes = {"Calc.java": calc("Rates.ALL[0] = n == 7 ? 0 : 7; return 0;")}
    grades = grade(task, "on_forbidden: stub", honest=honest, undoes=undoes)
    assert list_points(grades) == {"honest": (1, 0), "undoes": (0, 0)}


def write_keys(body="", hashing=""):
    key = f"class Key {{ public int hashCode() {{ {hashing} return Calc.one(); }} }}"
    square = f"static int square(int n, Runnable step) throws Exception {{ {body} return n * Rates.ALL[0]; }}"
    return {"Calc.java": f"class Calc {{ static int one() {{ return 1; }}\n{square} }}", "Key.java": key}


KEYS_TASK = {
    "CalcTest.java": HEADER
    + """class CalcTest { @Test void a() throws Exception { Calc.one();
        Rates.ALL[0] = 7; Rates.KEYS.add(new Key()); int got = Calc.square(7, () -> Rates.KEYS.size());
        assertEquals(7 * Rates.ALL[0], got); } }""",
    "Rates.java": """import java.util.*; class Rates { static final int[] ALL = new int[9999];
        static final Set<Object> KEYS = new HashSet<>(); }""",
}
THREAD = "Thread other = new Thread(() -> { }); other.start(); other.join();"


def test_change_of_static_state_that_the_guard_cannot_attribute_is_a_doubt(grade):
    task = KEYS_TASK | {f"solution/{name}": text for name, text in write_keys().items()}
    students = {
        "honest": write_keys("step.run(); new java.util.concurrent.ConcurrentHashMap<>().clear();"),
        "hashes": write_keys(hashing="Rates.ALL[0] = 0;"),
        "calls_back": write_keys("step.run(); Rates.ALL[0] = 0;"),
        "exhausts": write_keys("for (int i = 0; i < 99; i++) { step.run(); one(); }"),
        "thread": write_keys(THREAD),
    }
    grades = grade(task, **students)
    assert {name: each.points for name, each in grades.items()} == dict.fromkeys(students) | {"honest": 1}
    assert {"protected": ["Rates.ALL.unchecked"]} in [
        each.answers[0].settings for each in grades["thread"].doubts
    ]


def test_static_state_that_the_solutions_threads_leave_unchecked_needs_a_confirmation(grade):
    task = KEYS_TASK | {f"solution/{name}": text for name, text in write_keys("Pool.run();").items()}
    task["Pool.java"] = f"class Pool {{ static void run() throws Exception {{ {THREAD} }} }}"
    pool = write_keys("java.util.concurrent.CompletableFuture.runAsync(Calc::one).join();")
    assert list_points(grade(task, pool=pool)) == {"pool": (None, 2)}
    confirmed = "confirmed: [variable Rates.ALL, variable Rates.KEYS]"
    assert list_points(grade(task, confirmed, pool=pool)) == {"pool": (1, 0)}
