"""The rows in which terminals and assistants get a trace."""

from __future__ import annotations

import re

from cluster.api.trace_text import TraceFormatter
from cluster.wire.traces import ObjectKind, TraceObject
from tests.support.tracing.traces import build_array, build_result, build_step, build_string


def squeeze(rows):
    return [re.sub(" +", " ", row) for row in rows]


def test_each_line_has_what_it_changed_and_printed():
    result = build_result(
        build_step(1),
        build_step(2, {"a": 1}, objects={1: build_array(2, 1)}),
        build_step(4, {"x": "2"}, event="call", method="compare", depth=2),
        build_step(4, {"x": "2"}, event="return", method="compare", depth=2, value="1"),
        build_step(2, {"a": 1}, objects={1: build_array(1, 2)}),
        build_step(3, {"a": 1}),
        build_step(3, {"a": 1}, event="return", stdout=3),
        stdout="é\nlater",
    )
    sources = {"src/Main.java": "int[] a = {2, 1};\r\n\tsort(a);\r\nprint(a);\r\nreturn 1;", "Other.java": ""}
    assert squeeze(TraceFormatter(result, sources).format_changes()) == [
        "Main.java:1 int[] a = {2, 1}; // a = [2, 1]",
        "Main.java:2 sort(a);",
        "Main.java:4 call Main.compare(x = 2)\nMain.java:4 return 1;",
        "Main.java:4 Main.compare returns 1",
        "Main.java:2 sort(a); // a[0] = 1; a[1] = 2",
        r'Main.java:3 print(a); // prints "é\n"',
        "Main.java:3 Main.main returns",
    ]


def test_output_after_a_callback_belongs_to_the_calling_line():
    result = build_result(
        build_step(1),
        build_step(3, event="call", method="toString", depth=2),
        build_step(3, event="return", method="toString", depth=2),
        build_step(2, stdout=2),
        build_step(2, {"x": "1"}, event="return", stdout=2),
        stdout="hi",
    )
    rows = TraceFormatter(result, {"": "print(point);\nint x = 1;\nreturn text;"}).format_changes()
    assert squeeze(rows)[2:4] == [
        'Main.java:3 Main.toString returns\nMain.java:1 print(point); // prints "hi"',
        "Main.java:2 int x = 1; // x = 1",
    ]


def test_values_name_a_second_reference_to_an_object():
    objects = {1: build_array(7), 2: build_array(7)}
    result = build_result(build_step(1, {"a": 1, "b": 1, "c": 2}, objects=objects))
    rows = TraceFormatter(result, {"": "use(a);"}).format_values()
    assert list(rows) == ["Main.java:1  use(a);  // a = [7]; b = (same as a); c = [7]"]


def test_control_characters_of_code_and_values_are_escaped():
    result = build_result(build_step(1, {"s": 1}, objects={1: build_string("\x1b[2J\x9b\u202e")}))
    (row,) = TraceFormatter(result, {"": "f(); // \x1b[2J"}).format_values()
    assert row == r'Main.java:1  f(); // \u001b[2J  // s = "\u001b[2J\u009b\u202e"'


def test_values_show_a_whole_table():
    rows = {number: build_array(*range(6 * number, 6 * number + 6)) for number in range(2, 8)}
    table = TraceObject(ObjectKind.ARRAY, "int[][]", elements=tuple(rows))
    result = build_result(build_step(1, {"table": 1}, objects={1: table, **rows}))
    (row,) = TraceFormatter(result, {"": "use(table);"}).format_values()
    assert row.endswith("[42, 43, 44, 45, 46, 47]]")


def test_the_end_of_a_scope_does_not_repeat_its_line():
    steps = (build_step(1, {"x": "1"}), build_step(1, {"x": "10"}, ends_scope=True), build_step(2))
    rows = TraceFormatter(build_result(*steps), {"": "x *= 10;\nnext();"}).format_changes()
    assert squeeze(rows) == ["Main.java:1 x *= 10; // x = 10", "", "Main.java:2 next();"]
