"""Traces of real programs: their steps, their values, and their limits."""

from __future__ import annotations

import msgspec
import pytest

from cluster.java.host.libraries import install_advice
from cluster.limits import Limits
from cluster.wire.jobs import Options, ReturnFiles, Source, TestVerdict, UnitTests, Verdict
from cluster.wire.traces import BYTES_MAX, FRAMES_MAX, OBJECTS_MAX, TraceCut, TracedLine
from tests.support.tracing.traced_runs import (
    create_traced,
    read_states,
    read_trace,
    read_variables,
    resolve,
    wrap,
)


def list_events(outcome):
    return [f"{step.event} {step.line}" for step in read_trace(outcome).steps]


def test_steps_follow_calls_through_files_with_input_and_output(java):
    files = {
        "Main.java": wrap(
            "int side = new Scanner(System.in).nextInt();\n"
            'System.out.print("é"); System.err.print("!");\n'
            "long area = shapes.Square.area(side);"
        ),
        "src/shapes/Square.java": "package shapes; public class Square {\n"
        "public static long area(long side) {\nreturn side * side; } }",
    }
    outcome = java.outcome(create_traced(files, stdin=b"100000\n"))
    states = read_states(outcome)
    assert list_events(outcome) == [
        "call 2", "line 3", "line 4", "call 3", "return 3", "line 4", "line 5", "return 5"
    ]  # fmt: skip
    assert [(frame.file, frame.class_name) for frame in states[3].frames] == [
        ("Main.java", "Main"),
        ("src/shapes/Square.java", "shapes.Square"),
    ]
    assert states[4].step.value == "10000000000"
    assert read_variables(states[-1]) == {"args": [], "side": "100000", "area": "10000000000"}
    assert [(state.step.stdout, state.step.stderr) for state in states[1:3]] == [(0, 0), (2, 1)]
    assert read_trace(outcome).cut == ()


def test_collections_and_values_show_their_contents(java):
    body = r"""
        List<Integer> list = new ArrayList<>(List.of(3, 1, 2)); Collections.sort(list); Object same = list;
        Object view = Collections.unmodifiableList(list.subList(1, 3));
        Map<String, int[]> map = new TreeMap<>(Map.of("b", new int[] {2}, "a", new int[0]));
        Object entry = map.entrySet().iterator().next(); Object set = EnumSet.of(Day.MON);
        Object deck = new LinkedList<Character>() {{ add('\n'); }}; Object queue = new ArrayDeque<>(list);
        Object text = new StringBuilder("\"\0\ud83d\ude00\ud800");
        Object big = java.math.BigInteger.TEN.pow(20);
        Object child = new Child(); Object point = new Point(-0.0, 'x'); Object input = new Scanner("");
        byte small = -1; float nan = Float.NaN; Runnable task = () -> System.out.println(small);"""
    members = """enum Day { MON } record Point(double x, char y) {}
        static class Parent { int size = 1; } static class Child extends Parent { int size = 2; }"""
    last = read_states(java.outcome(create_traced(wrap(body, members))))[-1]
    assert read_variables(last) == {
        "args": [],
        "list": ["1", "2", "3"],
        "same": ["1", "2", "3"],
        "view": ["2", "3"],
        "map": {"a": [], "b": ["2"]},
        "entry": {"key": "a", "value": []},
        "set": ["MON"],
        "deck": [r"'\n'"],
        "queue": ["1", "2", "3"],
        "text": '"\0😀\ufffd',
        "big": "1" + "0" * 20,
        "child": {"Main.Parent.size": "1", "size": "2"},
        "point": {"x": "-0.0", "y": "'x'"},
        "input": {},
        "small": "-1",
        "nan": "NaN",
        "task": {"small": "-1"},
    }
    assert last.frames[0].variables["same"] == last.frames[0].variables["list"]


def test_tracing_runs_no_method_and_no_initializer_of_the_program(java):
    members = """static int calls;
        static class Lazy { static int value = ++calls; }
        static class Own extends AbstractList<Own> implements Comparable<Own> {
            public int size() { return ++calls; } public Own get(int at) { calls++; return null; }
            public String toString() { return "" + ++calls; } public int hashCode() { return ++calls; }
            public boolean equals(Object other) { return ++calls > 0; }
            public int compareTo(Own other) { return ++calls; } }
        static class Sub extends ArrayList<Own> { public Iterator<Own> iterator() { calls++; return null; } }
        static class Fault extends Exception { public String getMessage() { return "" + ++calls; } }"""
    body = """Own own = new Own(); Object wrapper = Collections.unmodifiableList(own); Object sub = new Sub();
        TreeSet<Own> sorted = new TreeSet<>(); sorted.add(own); Object view = sorted.tailSet(own);
        Object fault = new Fault(); Object hashed = new HashSet<>(List.of(own));
        System.out.print(calls);"""
    program = create_traced(wrap(body, members))
    traced = java.outcome(program)
    plain = java.outcome(msgspec.structs.replace(program, options=Options()))
    last = read_states(traced)[-1]
    assert traced.runs[0].stdout == plain.runs[0].stdout
    assert last.statics == {"Main": {"calls": plain.runs[0].stdout.decode()}}
    assert last.objects[last.frames[0].variables["wrapper"]].kind == "opaque"
    assert read_variables(last)["hashed"] == [{}]
    assert plain.trace is msgspec.UNSET


def test_else_and_catch_have_no_step_after_the_other_branch(java):
    body = """if (args.length == 0) {
            int swapped = 1;
        } /* never */ else if (args.length == 1) {
            return; }
        try (Scanner in = new Scanner("4")) {
            in.nextInt();
        } catch (RuntimeException e) {
            return; }"""
    steps = read_trace(java.outcome(create_traced(wrap(body)))).steps
    assert [step.line for step in steps if not step.ends_scope] == [2, 3, 6, 7, 6, 10, 10]


def test_switch_in_the_skipped_branch_of_a_conditional_has_no_step(java):
    body = """int number = args.length == 0
        ? 1
        : switch (Thread.State.NEW) {
            case NEW -> 2;
            default -> 3; };"""
    steps = read_trace(java.outcome(create_traced(wrap(body)))).steps
    assert {step.line for step in steps} == {2, 3, 7}


def test_exception_has_the_line_and_variables_of_each_frame_that_it_ends(java):
    body = "try { fail(null);\n} catch (RuntimeException e) {\nfail(new int[0]); }"
    program = create_traced(wrap(body, "static void fail(int[] a) {\nint i = 3;\na[i] = 1;\n}"))
    traced = java.outcome(program)
    plain = java.outcome(msgspec.structs.replace(program, options=Options()))
    assert list_events(traced) == [
        "call 2", "call 6", "line 7", "exception 7", "catch 3",
        "line 4", "call 6", "line 7", "exception 7", "exception 4",
    ]  # fmt: skip
    state = read_states(traced)[-2]
    assert read_variables(state) == {"a": [], "i": "3"}
    assert state.objects[state.step.value].text == "Index 3 out of bounds for length 0"
    assert traced.verdict is Verdict.RUNTIME_ERROR
    assert traced.runs[0].stderr == plain.runs[0].stderr


def test_endless_loop_returns_its_first_steps(java):
    limits = Limits(wall_s=30.0, cpu_s=1.5)
    outcome = java.outcome(create_traced(wrap("int n = 0;\nwhile (true) n++;"), limits=limits, steps=20))
    assert outcome.verdict is Verdict.TIME_LIMIT
    assert read_variables(read_states(outcome)[-1])["n"] == "18"
    assert read_trace(outcome).cut == (TraceCut.STEPS,)


def test_halted_jvm_returns_its_steps_and_its_files(java):
    body = 'new java.io.File("out").createNewFile();\nRuntime.getRuntime().halt(3);'
    program = msgspec.structs.replace(
        create_traced(wrap(body)), return_files=ReturnFiles(100, 9, ("*", ".*"))
    )
    outcome = java.outcome(program)
    assert list_events(outcome) == ["call 2", "line 3"]
    assert [file.name for file in outcome.runs[0].files] == ["out"]


def test_stack_overflow_keeps_the_innermost_frames_and_an_ordinary_stack_trace(java):
    members = "static void dive(int n) { synchronized (Main.class) { dive(n + 1); } }"
    options = Options(stack_bytes=512 * 1024)
    outcome = java.outcome(
        create_traced(wrap("dive(1);", members), options=options, steps=80, keeps_last=True)
    )
    last = read_states(outcome)[-1]
    assert last.step.depth == 80
    assert [frame.variables["n"] for frame in last.frames] == [str(n) for n in range(80 - FRAMES_MAX, 80)]
    assert read_trace(outcome).cut == (TraceCut.STEPS, TraceCut.FRAMES)
    assert outcome.message == "java.lang.StackOverflowError"
    assert b"javacluster" not in outcome.runs[0].stderr


HOT = wrap(
    "int unused = 42; long sum = 0;\n"
    "for (int i = 0; i < 200_000; i++) {\nsum += square(i);\n}\n"
    "System.exit(1);",
    "static int square(int n) { int dead = 7;\nreturn n * n; }",
)


def test_last_steps_of_a_long_run_have_the_values_of_dead_variables(java):
    outcome = java.outcome(create_traced(HOT, steps=7, keeps_last=True))
    states = read_states(outcome)
    assert list_events(outcome) == ["call 7", "line 8", "return 8", "line 4", "line 3", "line 3", "line 6"]
    assert read_variables(states[1]) == {"n": "199999", "dead": "7"}
    assert read_variables(states[-1])["unused"] == "42"
    assert read_trace(outcome).skipped == 6 * 200_000 - 3
    assert read_trace(outcome).cut == ()


def test_only_chosen_lines_are_recorded(java):
    outcome = java.outcome(create_traced(HOT, lines=(TracedLine(6, "Main.java"),)))
    assert list_events(outcome) == ["line 6"]
    unknown = java.outcome(create_traced(HOT, lines=(TracedLine(6, "ain.java"),)))
    assert unknown.verdict is Verdict.COMPILE_ERROR
    assert "'ain.java'" in unknown.message


def test_large_values_are_cut_and_other_threads_are_named(java):
    body = """int[] numbers = new int[250]; String text = "x".repeat(1200); Object[] chain = null;
        Thread other = new Thread(() -> { }, "helper"); other.start(); other.join();
        for (int i = 0; i < 1100; i++) chain = new Object[] {chain};"""
    outcome = java.outcome(create_traced(wrap(body), lines=(TracedLine(5),)))
    last = read_states(outcome)[-1]
    variables = last.frames[0].variables
    assert last.objects[variables["numbers"]].omitted == 50
    assert last.objects[variables["text"]].omitted == 200
    assert len(last.objects) == OBJECTS_MAX
    assert read_trace(outcome).cut == (TraceCut.OBJECTS, TraceCut.ELEMENTS, TraceCut.TEXT)
    assert read_trace(outcome).untraced_threads == ("helper",)


def test_steps_end_at_the_limit_on_bytes(java):
    body = """String[] texts = new String[200];
        for (int round = 0; round < 30; round++) { Arrays.setAll(texts, Integer::toString);
            Arrays.asList(texts).replaceAll("x".repeat(990)::concat); }"""
    outcome = java.outcome(create_traced(wrap(body)))
    assert outcome.verdict is Verdict.OK
    assert read_trace(outcome).cut == (TraceCut.BYTES,)
    assert BYTES_MAX * 0.9 < len(outcome.trace) <= BYTES_MAX


def test_class_with_too_large_a_method_runs_untraced(java):
    large = "static class Large { static int count(int n) {" + "\nn++;" * 5000 + " return n; } }"
    outcome = java.outcome(create_traced(wrap("int n = Large.count(0);", large)))
    assert read_variables(read_states(outcome)[-1])["n"] == "5000"
    assert read_trace(outcome).untraced_classes == ("Main$Large",)
    assert read_trace(outcome).cut == (TraceCut.CLASSES,)


def test_variable_has_a_last_step_only_if_its_assignment_would_be_lost(java):
    body = """for (int x : new int[] {1}) {
        x = x * 10;
        }
        for (int x : new int[] {1}) {
        System.out.print(x);
        }
        { int[] cells = new int[1];
        cells[0] = 5; }"""
    states = read_states(java.outcome(create_traced(wrap(body))))
    ends = [(state.step.line, read_variables(state)) for state in states if state.step.ends_scope]
    assert ends == [(3, {"args": [], "x": "10"}), (9, {"args": [], "cells": ["5"]})]
    assert list_events(java.outcome(create_traced(wrap(body), lines=(TracedLine(3),)))) == ["line 3"]


def test_value_with_branches_is_assigned_on_the_line_that_chose_one(java):
    sign = "int sign = args.length == 0\n? 1\n: -1;"
    assert list_events(java.outcome(create_traced(wrap(sign))))[:4] == [
        "call 2",
        "line 3",
        "line 2",
        "line 5",
    ]


def test_generated_code_has_no_steps(java):
    body = 'Day day = Day.valueOf("MON"); assert day != null;\nswitch (day) { case MON:\nday = null; }'
    outcome = java.outcome(create_traced(wrap(body, "enum Day { MON }")))
    assert list_events(outcome) == ["call 2", "line 3", "line 4", "line 5", "return 5"]


BANK = {"Bank.java": "class Bank {\nstatic int add(int a, int b) {\nreturn a - b; } }"}
JUNIT5 = """import org.junit.jupiter.api.*; class BankTest {
    BankTest() { System.out.print("made "); }
    @Test void other() { Bank.add(0, 0); }
    @Test void adds() { System.out.print("runs");
        Assertions.assertEquals(3, Bank.add(1, 2)); } }"""
JUNIT4 = """import org.junit.*; public class BankTest {
    public BankTest() { System.out.print("made "); }
    @Test public void other() { Bank.add(0, 0); }
    @Test(timeout = 60000) public void adds() { System.out.print("runs");
        Assert.assertEquals(3, Bank.add(1, 2)); } }"""


def trace_test(java, source, name):
    if advice := install_advice():
        pytest.skip(advice)
    tests = UnitTests((Source("BankTest.java", source),))
    options = Options(libraries=("junit-vintage", "junit4", "junit5"))
    return java.outcome(create_traced(BANK, options=options, unit_tests=tests, test=name))


@pytest.mark.parametrize(("source", "name"), [(JUNIT5, "BankTest.adds"), (JUNIT4, "adds()")], ids=["5", "4"])
def test_one_unit_test_is_traced_and_earns_no_points(java, source, name):
    outcome = trace_test(java, source, name)
    assert len(outcome.unit_tests) == 1, outcome.message
    test = outcome.unit_tests[0]
    states = read_states(outcome)
    assert test.verdict is TestVerdict.FAILED
    assert test.points_max == 0
    assert [resolve(state, state.step.value) for state in states if state.step.event == "return"][-1] == "-1"
    assert "other" not in {frame.method for state in states for frame in state.frames}
    assert states[-1].step.event == "exception"
    assert test.stdout[: states[-1].step.stdout] == b"made runs"


def test_unknown_unit_test_is_an_error_that_lists_the_tests(java):
    outcome = trace_test(java, JUNIT5, "BankTest.add")
    assert outcome.verdict is Verdict.COMPILE_ERROR
    assert "BankTest.adds" in outcome.message
