"""Classroom's regular expressions mean in Java what they mean in JavaScript."""

import json

import pytest

from cluster.teaching.assignments.classroom.autograding import TESTS_FILE, read_classroom
from cluster.teaching.assignments.classroom.javascript_regex import InvalidPattern, translate_regex


@pytest.mark.parametrize(
    ("pattern", "java"),
    [
        ("{x}", r"\{x}"),
        ("a{2}{,3}]", r"a{2}\{,3}]"),
        ("[[a&&b]", r"[\[a\&\&b]"),
        ("[^][]", r"[\s\S](?!)"),
        (r"[\w-.\b]", r"[\w\-.\x08]"),
        (r"\s\S", r"[\s\h][^\s\h]"),
        (r"\y\v\0\101\8", r"y\x0b\x00A8"),
        (r"(a)(?<my_name>b)\k<my_name>1\1", r"(a)(b)(?:\2)1\1"),
    ],
)
def test_forms_that_java_reads_differently_are_translated(pattern, java):
    assert translate_regex(pattern) == java


@pytest.mark.parametrize(
    "pattern", [r"^g\w+ \d{1,3}?$", r"(?:a|\.)*[^a-z\]](?<!b)\b", r"(?i)\p{Lu}++\Q{[\E\R"]
)
def test_common_forms_and_those_of_java_stay(pattern):
    assert translate_regex(pattern) == pattern


@pytest.mark.parametrize(
    "pattern", ["(a", "a)", "[a", "*a", "a{2,1}", "[z-a]", "a\\", r"\k<n>", "(?<=(ab)*)"]
)
def test_a_pattern_that_java_would_refuse_is_invalid(pattern):
    with pytest.raises(InvalidPattern):
        translate_regex(pattern)


def test_a_test_with_an_invalid_pattern_is_named_in_a_warning():
    tests = [
        {"name": each, "run": "java A", "output": each, "comparison": "regex", "points": 1} for each in "{("
    ]
    found = read_classroom({TESTS_FILE: json.dumps({"tests": tests}).encode()}, {}, lambda _path: None)
    assert [case.expected for case in found.cases] == [rb"\{"]
    assert "a group is not closed" in found.warnings[0].cause
