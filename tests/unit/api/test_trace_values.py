"""The texts of a trace's values, and the changes between its steps."""

from __future__ import annotations

import pytest

from cluster.client import ObjectKind, Trace, TraceObject, expand_steps, format_value, list_changes
from tests.support.tracing.traces import build_array, build_node, build_step, build_string


def build_map(*entries):
    return TraceObject(ObjectKind.MAP, "java.util.HashMap", entries=entries)


@pytest.mark.parametrize(
    ("objects", "text"),
    [
        ({1: build_string('a"\n')}, r'"a\"\n"'),
        ({1: build_string("x" * 81)}, f'"{"x" * 80}"...'),
        ({1: build_array(1, 2, omitted=300)}, "[1, 2, ... 300 more]"),
        ({1: build_node(value="1", next=1)}, "Node#1{value=1, next=Node#1}"),
        ({1: build_node(next=2)}, "Node#1{next=#2}"),
        ({1: build_map((2, None)), 2: build_string("k")}, '{"k": null}'),
        ({1: TraceObject(ObjectKind.OPAQUE, "java.util.Scanner")}, "Scanner#1"),
    ],
)
def test_a_value_is_formatted_with_marks_for_what_is_missing(objects, text):
    (state,) = expand_steps(Trace((build_step(1, objects=objects),)))
    assert format_value(1, state) == text


def test_the_text_of_nested_arrays_is_bounded():
    rows = {number: build_array(*range(200)) for number in range(2, 202)}
    table = TraceObject(ObjectKind.ARRAY, "int[][]", elements=tuple(rows))
    (state,) = expand_steps(Trace((build_step(1, objects={1: table, **rows}),)))
    assert format_value(1, state).endswith("29, ... 170 more], ... 199 more]")


@pytest.mark.parametrize(
    ("before", "after", "changes"),
    [
        ({1: build_array(*[0] * 200)}, {1: build_array(*[0] * 199, 7)}, ["a[199] = 7"]),
        ({1: build_array(4, 3, 2, 1)}, {1: build_array(1, 2, 3, 4)}, ["a = [1, 2, 3, 4]"]),
        ({1: build_array(1, 2, kind="list")}, {1: build_array(1, kind="list")}, ["a = [1]"]),
        ({1: build_array(2, kind="set")}, {1: build_array(1, 2, kind="set")}, ["a = [1, 2]"]),
        ({1: build_node(next=2), 2: build_node(next=1)}, {2: build_node(next=None)}, ["a.next.next = null"]),
        ({1: build_map(), 2: build_string("k")}, {1: build_map((2, 2))}, ['a["k"] = "k"']),
        ({1: build_map((2, 2)), 2: build_string("k")}, {1: build_map()}, ["a = {}"]),
        ({1: build_string("ab")}, {1: build_string("abc")}, ['a = "abc"']),
        ({1: build_array(1)}, {1: build_array(1)}, []),
    ],
)
def test_a_changed_object_is_named_by_its_path_from_a_variable(before, after, changes):
    steps = (build_step(1, {"a": 1}, objects=before), build_step(2, {"a": 1}, objects=after))
    assert list_changes(*expand_steps(Trace(steps))) == changes


def test_new_variables_and_static_fields_are_changes():
    steps = (
        build_step(1, {"same": "1", "sum": "1"}, statics={"Main": {"calls": "0"}}),
        build_step(2, {"same": "1", "sum": "2", "fresh": None}, statics={"Main": {"calls": "1"}}),
    )
    assert list_changes(*expand_steps(Trace(steps))) == ["sum = 2", "fresh = null", "Main.calls = 1"]


def compare(variables, before, after, later=None):
    steps = (build_step(1, variables, objects=before), build_step(2, later or variables, objects=after))
    return list_changes(*expand_steps(Trace(steps)))


def build_list(*numbers):
    return TraceObject(ObjectKind.LIST, "java.util.ArrayList", elements=numbers)


def test_a_second_reference_is_no_copy():
    objects = {1: build_array(1, 2), 2: build_array(1, 2)}
    assert compare({"a": 1}, objects, {}, {"a": 1, "b": 1, "c": 2}) == [
        "b = [1, 2] (same as a)",
        "c = [1, 2]",
    ]


def test_a_change_has_each_name_of_its_object():
    assert compare({"a": 1, "b": 1}, {1: build_array(1, 2)}, {1: build_array(1, 7)}) == ["a[1] = b[1] = 7"]
    objects = {1: build_list(), 2: build_list(1, 1)}
    assert compare({"path": 1, "all": 2}, objects, {1: build_list("5")}) == ["path = all[0] = all[1] = [5]"]


def test_a_change_in_a_method_has_the_name_of_the_caller():
    steps = (
        build_step(1, {"data": 1}, objects={1: build_array(1)}),
        build_step(5, {"cells": 1}, event="call", method="fill", depth=2),
        build_step(6, {"cells": 1}, method="fill", depth=2, objects={1: build_array(2)}),
    )
    _, *states = expand_steps(Trace(steps))
    assert list_changes(*states) == ["cells[0] = (Main.main) data[0] = 2"]


def test_a_collection_that_occurs_twice_has_its_number_both_times():
    objects = {1: build_list(2, 2, 3), 2: build_list(), 3: build_list()}
    (state,) = expand_steps(Trace((build_step(1, objects=objects),)))
    assert format_value(1, state) == "[ArrayList#2[], ArrayList#2, []]"


@pytest.mark.parametrize(
    ("before", "after", "changes"),
    [
        (build_string("=" * 80), build_string("=" * 80 + "total"), [f'a = ..."{"=" * 20}total"']),
        (build_string("=" * 300), build_string("=" * 90 + "x" * 210), [f'a = ..."{"=" * 20}{"x" * 60}"...']),
        (build_array(*range(31), kind="set"), build_array(*range(31), 99, kind="set"), ["a gains 99"]),
        (build_array(*range(40), kind="set"), build_array(*range(39), kind="set"), ["a loses 39"]),
        (build_array(*range(40), kind="list"), build_array(7, *range(40), kind="list"), ["a gains 7 at 0"]),
        (build_array(*range(40), kind="list"), build_array(*range(39), kind="list"), ["a loses 39"]),
        (
            build_array(*[0] * 60),
            build_array(*[0] * 40, *[1] * 20),
            [*(f"a[{index}] = 1" for index in range(40, 50)), "..."],
        ),
        (
            build_map(*((str(n), "0") for n in range(40))),
            build_map(*((str(n), "0") for n in range(39))),
            ["a loses 39"],
        ),
        (
            build_array(1, kind="list", omitted=5),
            build_array(1, kind="list", omitted=6),
            ["a has 7 elements"],
        ),
    ],
)
def test_the_change_of_a_large_value_is_shown_instead_of_its_beginning(before, after, changes):
    assert compare({"a": 1}, {1: before}, {1: after}) == changes
