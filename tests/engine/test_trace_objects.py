"""The contents, names and changes of the objects in real programs' traces."""

from __future__ import annotations

from itertools import pairwise

import pytest

from cluster.client import list_changes
from tests.support.tracing.traced_runs import create_traced, read_states, read_variables, wrap


def list_types(state):
    variables = state.frames[-1].variables.items()
    return {name: state.objects[value].type for name, value in variables if isinstance(value, int)}


def test_common_objects_of_the_jdk_have_their_contents(java):
    body = """Object path = java.nio.file.Path.of("a/b.txt"); Object date = new Date(0);
        Object bits = BitSet.valueOf(new long[] {10});
        Object joiner = new StringJoiner("-").add("a").add("b");
        Object best = OptionalInt.of(417); Object mean = OptionalDouble.empty();
        Object fault = new Exception("outer", new Error("inner", new Error())); Object own = new Fault();
        Object spot = new java.awt.Point(1, 2) { int z = 3; }; Object size = new java.awt.Dimension(4, 5);
        List<Iterator<String>> iterators = new ArrayList<>();
        for (Collection<String> each : List.of(List.of("a", "b"), new LinkedList<>(List.of("a", "b")),
                new HashSet<>(List.of("a", "b")),
                Collections.unmodifiableSet(new TreeSet<>(Set.of("a", "b"))))) {
            Iterator<String> iterator = each.iterator();
            iterator.next();
            iterators.add(iterator); }
        Object ended = new ArrayList<>().iterator();
        args = null;
        for (Iterator<String> each : iterators) System.out.print(each.next());"""
    members = "static class Fault extends Exception { Fault() { super(new Error()); } int code = 7; }"
    outcome = java.outcome(create_traced(wrap(body, members)))
    state = next(state for state in read_states(outcome) if state.step.line == 17)
    assert read_variables(state) == {
        "args": None,
        "path": "a/b.txt",
        "date": "Thu Jan 01 00:00:00 UTC 1970",
        "bits": ["1", "3"],
        "joiner": "a-b",
        "best": {"value": "417"},
        "mean": {"value": None},
        "fault": {"cause": {"cause": {}}},
        "own": {"cause": {}, "code": "7"},
        "spot": {"x": "1", "y": "2", "z": "3"},
        "size": {"width": "4", "height": "5"},
        "iterators": [{"next": "b"}] * 4,
        "ended": {},
    }
    assert outcome.runs[0].stdout == b"bbbb"


def test_types_and_captured_variables_have_the_names_of_the_source(java):
    body = """Object list = List.of(1, 2);
        Object entry = new HashMap<>(Map.of(1, 2)).entrySet().iterator().next();
        Object keys = new TreeMap<>().keySet(); Object days = EnumSet.of(Day.MON); Object day = Day.MON;
        Object order = Comparator.comparing(String::length);
        Object iterator = new ArrayList<>().listIterator();
        class Local { } Object local = new Local[0]; Object task = new Runnable() { public void run() { } };
        long größe = 10; String text = "t"; java.util.function.LongSupplier sum = () -> text.length() + größe;
        Runnable bound = text::trim;
        Object inner = new Object() {
            Runnable make(int n) { return () -> System.out.print(n + größe); } }.make(1);"""
    last = read_states(java.outcome(create_traced(wrap(body, "enum Day { MON { } }"))))[-1]
    assert list_types(last) == {
        "args": "java.lang.String[]",
        "list": "java.util.List",
        "entry": "java.util.Map.Entry",
        "keys": "java.util.NavigableSet",
        "days": "java.util.EnumSet",
        "day": "Main.Day",
        "order": "java.util.Comparator (lambda)",
        "iterator": "java.util.ListIterator",
        "local": "Local[]",
        "task": "java.lang.Runnable (anonymous)",
        "text": "java.lang.String",
        "sum": "java.util.function.LongSupplier (lambda)",
        "bound": "java.lang.Runnable (lambda)",
        "inner": "java.lang.Runnable (lambda)",
    }
    values = read_variables(last)
    assert values["sum"] == {"text": "t", "größe": "10"}
    assert values["bound"] == {"receiver": "t"}
    assert values["inner"] == {"n": "1", "größe": "10"}


@pytest.mark.parametrize(
    ("reader", "calls", "counts"),
    [
        ("new Scanner(System.in)", ["nextInt", "nextLine", "nextLine", "close"], [0, 2, 3, 7, 7]),
        (
            "new java.io.BufferedReader(new java.io.InputStreamReader(System.in))",
            ["read", "readLine"],
            [0, 1, 3],
        ),
    ],
    ids=["Scanner", "BufferedReader"],
)
def test_steps_count_the_input_without_what_a_reader_has_buffered(java, reader, calls, counts):
    body = "\n".join([f"var in = {reader};", *(f"in.{call}();" for call in calls)])
    states = read_states(java.outcome(create_traced(wrap(body), stdin="42\nAé\nrest".encode())))
    assert [state.step.stdin for state in states[1:-1]] == counts
    unread = states[2].objects[states[2].frames[0].variables["in"]].text
    assert unread == ("\n" if "Scanner" in reader else None)


@pytest.mark.parametrize(
    ("is_typed", "stdout", "counts"), [(True, b"42 rest", [3, 4, 7, 11]), (False, b"42 null", [11] * 4)]
)
def test_only_typed_input_leaves_lines_for_later_readers(java, is_typed, stdout, counts):
    body = """int number = new Scanner(System.in).nextInt();
        System.in.read();
        while (System.in.available() > 0) System.in.read();
        String last = new java.io.BufferedReader(new java.io.InputStreamReader(System.in)).readLine();
        System.out.print(number + " " + last);"""
    outcome = java.outcome(create_traced(wrap(body), stdin="42\nAé\nrest".encode(), typed_input=is_typed))
    assert outcome.runs[0].stdout == stdout
    steps = read_states(outcome)
    assert [next(each.step.stdin for each in steps if each.step.line == at) for at in range(3, 7)] == counts


def test_changes_beyond_the_limits_of_an_object_are_reported(java):
    changes = {
        "numbers[4321] = 7;": ["numbers[4321] = 7"],
        "list.add(250, -1);": ["list gains -1 at 250"],
        "list.remove(3);": ["list loses 3"],
        "list.set(299, 5);": ["list[299] = 5"],
        "set.add(999);": ["set gains 999"],
        "set.remove(0);": ["set loses 0"],
        'map.put(280, "x");': ['map[280] = "x"'],
        "map.remove(290);": ["map loses 290"],
        'report.append("total");': [f'report = ..."{"=" * 20}total"'],
        'text += "end";': [f'text = ..."{"=" * 77}end"'],
        "numbers.clone();": [],
    }
    setup = """int[] numbers = new int[5000]; String text = "=".repeat(3000);
        var report = new StringBuilder(text);
        var list = new ArrayList<>(java.util.stream.IntStream.range(0, 300).boxed().toList());
        var set = new HashSet<>(list.subList(0, 200)); var map = new TreeMap<Integer, String>();
        map.putAll(list.stream().collect(
            java.util.stream.Collectors.toMap(Integer::intValue, "v"::formatted)));"""
    states = read_states(java.outcome(create_traced(wrap("\n".join([setup, *changes])))))
    found = [list_changes(*pair) for pair in pairwise(states) if pair[0].step.line > 7]
    assert found[: len(changes)] == list(changes.values())
