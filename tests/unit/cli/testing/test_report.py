"""Failures of tests as text."""

from pathlib import Path

import pytest

from cluster.cli.testing.report import Sources, describe_failure
from tests.support.clients.unit_test_results import make_result

SOURCES = Sources(
    {"x/A.java": "package x;\nint one();", "y/A.java": "package y;\n  int other();"},
    {"x/A.java": Path("p/x/A.java"), "y/A.java": Path("p/y/A.java")},
)


def describe(**fields):
    return [
        line[4:] for line in describe_failure(make_result(verdict="failed", **fields), SOURCES).split("\n")
    ]


@pytest.mark.parametrize(
    ("expected", "actual", "lines"),
    [
        ("5", "6", ["expected: 5", "actual:   6"]),
        ("a b", "a b ", ['expected: "a b"', 'actual:   "a b "']),
        ("a\n", "a\r\n", ['expected: "a\\n"', 'actual:   "a\\r\\n"']),
        ("a", "", ['expected: "a"', 'actual:   ""']),
        ("a\nb\n", "a\nc\n", ["expected: a", "          b", "actual:   a", "          c"]),
        ("x" * 300 + "a", "x" * 300 + "b", [f"expected: ...{'x' * 50}a", f"actual:   ...{'x' * 50}b"]),
    ],
)
def test_values_show_their_difference(expected, actual, lines):
    assert describe(expected=expected, actual=actual) == lines


def test_long_values_begin_near_their_first_difference():
    expected = "\n".join(map(str, range(1, 100)))
    lines = describe(expected=expected, actual=expected.replace("50", "fifty"))
    assert [line.strip() for line in lines[12:16]] == ["actual:   ... (from line 48)", "48", "49", "fifty"]


def test_message_of_the_author_stays_without_junits_words_for_the_values():
    assert describe(message="sum ==> expected: <5> but was: <6>", expected="5", actual="6")[0] == "sum"
    assert describe(message="expected:<5> but was:<6>") == ["expected:<5> but was:<6>"]


def test_frames_are_local_places_and_a_recursion_has_one():
    trace = "E\n" + "\tat y.A$B.f(A.java:2)\n" * 20 + "Caused by: F: why\n\tat java.base/z.Z.g(Z.java:1)\n"
    assert describe(trace=trace) == ["at p/y/A.java:2", "    int other();", "Caused by: F: why"]


def test_output_is_cut_and_cannot_change_the_terminal():
    lines = describe(stdout="early\n" * 20 + "\x1b[2J\n")
    assert (lines[0], lines[-1]) == ("output, the last 10 of 21 lines:", "    \\u001b[2J")


def test_compiler_messages_name_local_files():
    assert SOURCES.localize("x/A.java:2: error: no\n1 error\n") == "p/x/A.java:2: error: no\n1 error\n"


def test_a_message_keeps_the_lines_that_its_author_wrote():
    trace = "a.Error: Board:\n X\nO.O ==> expected: <a\nb> but was: <c>\n"
    lines = describe(
        message="Board: X O.O ==> expected: <a b> but was: <c>", trace=trace, expected="a\nb", actual="c"
    )
    assert lines == ["Board:", " X", "O.O", "expected: a", "          b", "actual:   c"]


def test_a_stopped_test_shows_its_stack_and_its_standard_error():
    stack = 'Thread "main" (runnable)\n\tat y.A.other(A.java:2)\n'
    lines = ['Thread "main" (runnable)', "at p/y/A.java:2", "    int other();", "standard error:", "    why"]
    assert describe(stack=stack, stderr="why\n") == lines
