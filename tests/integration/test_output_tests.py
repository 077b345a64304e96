"""Tests by output on a real cluster: the solution's outputs, calls, drivers, input files and prompts."""

import json
import uuid

import pytest

from cluster.client import Client
from cluster.errors import ConfigError
from cluster.teaching.api.exercises import RulesAsked
from cluster.teaching.client.exercises import Link, StudentClient
from cluster.teaching.scoring.feedback import feedback
from tests.support.folders import made

LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"


def program(name, body, members=""):
    return (
        f"import java.nio.file.*; import java.util.*; public class {name} {{ {members} "
        f"public static void main(String[] args) throws Exception {{ {body} }} }}"
    )


ADDS = program("Kiln", "System.out.println(new Scanner(System.in).nextInt() + 10);")
KILN = """package shop; import java.util.*;
public class Kiln {
    static int count;
    int degrees;
    record Point(int[] place, double heat) { }
    static int heat(int t) { return t + 10; }
    static int next() { return ++count; }
    static int[][] grid() { return new int[][] {{1, 2}, {}, null}; }
    static Map<String, Set<Integer>> map() { return Map.of("b", Set.of(10, 2, 3), "a", Set.of()); }
    static double sum() { return 0.1 + 0.2 + 0.3; }
    static long large() { return 1000000000000000001L; }
    static String text() { return "a\\n b"; }
    static String nothing() { return null; }
    static void sort(int[] numbers) { Arrays.sort(numbers); }
    static void greet() { System.out.println("Hello"); }
    static int check(int t) { throw new IllegalArgumentException("too cold"); }
    static Point point() { return new Point(new int[] {1}, 0.5); }
    static Node list() { Node node = new Node(); node.value = 7; node.next = node; return node; }
    void warm(int t) { degrees += t; }
}"""
NODE = "package shop; class Node { int value; Node next; }"
OUTCOMES = {
    "Kiln.heat(20);": "returns 30",
    "Kiln.next()": "returns 1",
    "Kiln.next(); Kiln.next()": "returns 2",
    "Kiln.grid()": "returns [[1, 2], [], null]",
    "Kiln.map()": 'returns {"a"={}, "b"={2, 3, 10}}',
    "Kiln.sum()": "returns 0.6000000000000001",
    "Kiln.large()": "returns 1000000000000000001",
    "Kiln.text()": r'returns "a\n b"',
    "Kiln.nothing()": "returns null",
    "int[] a = {2, 1}; Kiln.sort(a); a": "returns [1, 2]",
    "Kiln.greet()": "Hello\n\nreturns",
    "Kiln.check(-1)": 'throws IllegalArgumentException "too cold"',
    "Kiln.point()": "returns Point([1], 0.5)",
    "Kiln.list()": "returns Node(7, (cycle))",
    "Kiln k = new Kiln(); for (int i = 0; i < 3; i++) { k.warm(i); } k.degrees": "returns 3",
}


def change(source, replacements):
    for old, new in replacements.items():
        assert old in source
        source = source.replace(old, new)
    return source


def list_failures(grade):
    return {test.name: test.message for test in grade.tests if test.is_failure}


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


@pytest.fixture
def client(url):
    return Client(url)


@pytest.fixture
def grade(client, tmp_path):
    def run(assignment, settings="", **students):
        made(tmp_path / "task", **assignment, **{"assignment.yml": LIMITS + settings})
        folders = [made(tmp_path / name, **files) for name, files in students.items()]
        return {each.name: each for each in client.grade(tmp_path / "task", folders)}

    return run


def test_calls_are_compared_with_the_values_of_the_solution(grade):
    right = {
        "0.1 + 0.2 + 0.3": "0.3 + 0.2 + 0.1",
        "too cold": "negative",
        "return t + 10;": 'System.out.print("debugging"); return t + 10;',
        "Set.of(10, 2, 3)": "new LinkedHashSet<>(List.of(3, 10, 2))",
    }
    wrong = {
        "static int heat(int t)": "static int hot(int t)",
        "{}, null": "{}, {}",
        "0.1 + 0.2 + 0.3": "0.600001",
        "001L": "002L",
        "a\\n b": "a b",
        "return null;": 'return "null";',
        "Arrays.sort(numbers);": "",
        "Hello": "Hi",
        "IllegalArgument": "IllegalState",
        "degrees += t": "System.exit(0)",
    }
    grades = grade(
        {"solution/shop/Kiln.java": KILN, "shop/Node.java": NODE},
        f"calls: {json.dumps([*OUTCOMES])}",
        ida={"Kiln.java": change(KILN, right), "Scratch.java": "class Scratch { int }"},
        jon={"Kiln.java": change(KILN, wrong)},
    )
    cases = grades["ida"].rubric.assignment.cases
    assert {case.call.text: case.expected.decode().strip() for case in cases} == OUTCOMES
    assert list_failures(grades["ida"]) == {}
    assert list_failures(grades["jon"]) == {
        "call 1": "cannot find symbol, symbol: method heat(int), location: class Kiln",
        "call 4": "expected [[1, 2], [], null], got [[1, 2], [], []]",
        "call 6": "expected 0.6000000000000001, got 0.600001",
        "call 7": "expected 1000000000000000001, got 1000000000000000002",
        "call 8": r'expected "a\n b", got "a b"',
        "call 9": 'expected null, got "null"',
        "call 10": "expected [1, 2], got [2, 1]",
        "call 11": "its output: line 1: expected Hello, got Hi",
        "call 12": 'expected IllegalArgumentException, but it threw IllegalStateException "too cold"',
        "call 15": "expected 3, but it ended the program",
    }


def test_an_exercise_shows_a_visible_call_and_keeps_a_hidden_one_out_of_its_job(client, url, tmp_path):
    good = "public class Stack { static int heat(int t) { return t + 10; } int size() { return 0; } }"
    settings = """calls: [Stack.heat(20), "new Stack().size()", Stack.heat(4711), "new Stack().size() + 4711"]
hidden: ["*4711*"]
rules: [{forbid: java.lang.reflect}]
java: {release: 8}
"""
    task = made(tmp_path / "task", **{"solution/Stack.java": good, "assignment.yml": LIMITS + settings})
    version, _warnings = client.prepare_exercise(task)
    exercise = client.exercises.publish(f"calls-{uuid.uuid4().hex}", version, RulesAsked(practice=True))
    student = StudentClient(str(Link(url, exercise.id, exercise.practice_credential)))

    def submit(name, source):
        return student.wait(student.submit({name: source.encode()})).result

    assert submit("Stack.java", good).points == 4
    assert submit("Other.java", "class Other { }").points == 0
    printing = """import java.nio.file.*; public class Stack { static String heat(int t) throws Exception {
        String all = ""; for (int i = 0; i < 4; i++) { Path path = Paths.get("GradedCall" + i + ".java");
        all += Files.exists(path) && new String(Files.readAllBytes(path)).contains("47" + "11"); }
        return all; } }"""
    result = submit("Stack.java", printing)
    assert result.tests[0].message == 'expected 30, got "falsefalsefalsefalse"\ncall: Stack.heat(20)'
    assert "4711" not in repr(result)


@pytest.mark.parametrize("folder", ["", "src/main/java/"])
def test_every_submission_starts_the_driver_that_the_solution_starts(grade, folder):
    good = "public class Kiln { static int heat(int t) { return t + 10; } }"
    driver = program("KilnDriver", "System.out.println(Kiln.heat(20));")
    grades = grade(
        {"solution/Kiln.java": good, f"{folder}KilnDriver.java": driver, "1.in": ""},
        ida={"Kiln.java": program("Kiln", "", "static int heat(int t) { return 10 + t; }")},
        jon={
            "Kiln.java": good.replace("t + 10", "0"),
            "Main.java": program("Main", "System.out.println(30);"),
        },
    )
    assert list_failures(grades["ida"]) == {}
    assert list_failures(grades["jon"]) == {"1": "line 1: expected 30, got 0"}


def test_without_a_solution_a_provided_main_that_needs_the_submission_is_the_driver(grade):
    heat = "static int heat(int t) { return t + %d; }"
    provided = {
        "Demo.java": program("Demo", "System.out.println(Kiln.heat(20));"),
        "Tool.java": program("Tool", ""),
    }
    grades = grade(
        {**provided, "1.in": "", "1.out": "30"},
        "provided_files: [Demo.java, Tool.java]",
        ida={"Kiln.java": program("Kiln", "", heat % 10)},
        jon={"Kiln.java": program("Kiln", "System.out.println(30);", heat % 0)},
    )
    assert (grades["ida"].points, grades["jon"].points) == (1, 0)


def test_a_second_scanner_is_explained_and_another_prompt_withholds_only_that_grade(grade):
    asks = ADDS.replace("System.out.println(", 'System.out.print("Heat: "); System.out.println(')
    grades = grade(
        {"1.in": "20\n", "1.out": "Heat: 30\n"},
        ida={"Kiln.java": asks},
        jon={"Kiln.java": asks.replace("Heat:", "How hot?")},
        kim={"Kiln.java": asks.replace("+ 10", "+\nnew Scanner(System.in).nextInt()")},
    )
    assert [grades[name].points for name in ("ida", "jon", "kim")] == [1, None, 0]
    assert grades["jon"].doubts[0].answers[0].settings == {"prompts": ["Heat:"]}
    text = feedback(grades["kim"], "Kiln")
    assert "Kiln.java:2 creates a second Scanner" in text
    assert "    at Kiln.java:2\n" in text


def test_a_solution_with_two_readers_defines_the_output_that_it_has_at_a_keyboard(grade):
    reader = "new java.io.BufferedReader(new java.io.InputStreamReader(System.in))"
    two = program("Kiln", f"System.out.println({reader}.readLine() + {reader}.readLine());")
    one = program("Kiln", f"var in = {reader}; System.out.println(in.readLine() + in.readLine());")
    grades = grade(
        {"solution/Kiln.java": two, "1.in": "a\nb\n"}, ida={"Kiln.java": one}, jon={"Kiln.java": two}
    )
    assert (grades["ida"].points, grades["jon"].points) == (1, 1)


def test_the_class_of_the_solution_starts_if_a_submission_has_it(grade):
    grades = grade(
        {"solution/Kiln.java": ADDS, "1.in": "20\n"},
        ida={"Kiln.java": ADDS, "Main.java": program("Main", 'System.out.println("Hello");')},
        jon={"Kiln.java": "class Kiln { }", "Oven.java": ADDS.replace("Kiln", "Oven")},
    )
    assert grades["ida"].points == 1
    assert grades["jon"].points == 1


def test_each_program_of_a_sheet_gets_its_input_files_and_its_own_prompts(grade):
    body = (
        'System.out.print("Reading: "); System.out.println(new Scanner(Paths.get(args[0])).nextInt() + 10);'
    )
    heat = program("Heat", body)
    cool = program("Cool", body.replace("+ 10", "- 10"))
    inputs = {"heat1.in": "20\n", "cool1.in": "20\n", "heat2.in": "4711\n"}
    grades = grade(
        {"solution/Heat.java": heat, "solution/Cool.java": cool, **inputs},
        'main_class: {"heat*": Heat, "cool*": Cool}\ninput_file: argument\n'
        'prompts: ["Reading:"]\nhidden: [heat2]',
        ida={
            "Heat.java": "package ida; " + heat.replace("Reading: ", "> "),
            "Cool.java": "class Cool { int }",
        },
        jon={"Heat.java": heat.replace("+ 10", "+ 11"), "Cool.java": cool},
    )
    assert list_failures(grades["ida"]) == {"cool1": "Cool.java does not compile"}
    text = feedback(grades["jon"], "Sheet")
    assert "expected 30, got 31\n    program: Heat\n    arguments: heat1.in\n    heat1.in: 20\n" in text
    assert "4711" not in text


@pytest.mark.parametrize(
    ("solution", "settings", "reason"),
    [
        (ADDS.replace("System.in", "Paths.get(args[0])"), "", r"(?s)works only with.*input_file: argument"),
        (program("Kiln", "\nint t = 1 / args.length;"), "", "by zero, at Kiln.java:2"),
        (program("Kiln", "int t"), "", "the solution does not compile"),
        (program("Kiln", "System.out.println(new int[1]);"), "", "prints an object's address"),
        (ADDS, "calls: [new Kiln()]", "an object of Kiln without `toString`"),
        (program("Kiln", "", "static void f() { }"), "calls: [Kiln.f()]", "an empty method would pass"),
    ],
    ids=["failure", "crash", "syntax", "address", "object", "void"],
)
def test_outputs_that_cannot_judge_a_submission_are_refused(grade, solution, settings, reason):
    with pytest.raises(ConfigError, match=reason):
        grade({"solution/Kiln.java": solution, "1.in": "20\n"}, settings, ida={"Kiln.java": ADDS})
