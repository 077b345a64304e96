"""Defines what marks a method as a test.

`DeclaredTests.java` in the harness and `java-text.js` of the pages repeat these names.
`tests/support/programs/java_cases.py` checks all readers with the same cases.
"""

from __future__ import annotations

import re

TEST_MARKS = frozenset({"Test", "ParameterizedTest", "RepeatedTest", "TestFactory", "TestTemplate", "Theory"})
"""Simple names of JUnit's own annotations for tests."""

REPEATING_MARKS = TEST_MARKS - {"Test", "Theory"}
"""Those for which JUnit reports several invocations."""

JUNIT3_CLASS = "TestCase"
"""Its subclasses' public methods without result and parameters are tests, if they have `JUNIT3_PREFIX`."""

JUNIT3_PREFIX = "test"

_KNOWN = "|".join(sorted(TEST_MARKS))
_POSSIBLE = re.compile(rf"{_KNOWN}|Property|Example|[\w$]*Test")
"""Also the annotations of jqwik, and of extensions such as `@CartesianTest`. Only JUnit can tell of those."""

_ANNOTATION = r"@(?>[\w$]++\.)*+(?:{})(?![\w$])"
_KNOWN_ANNOTATION = re.compile(_ANNOTATION.format(_KNOWN))
_POSSIBLE_ANNOTATION = re.compile(_ANNOTATION.format(_POSSIBLE.pattern))


def may_mark_test(simple_name: str) -> bool:
    """Whether JUnit is asked about a class in which a method has this annotation of a library."""
    return _POSSIBLE.fullmatch(simple_name) is not None


def has_test_mark(code: str) -> bool:
    """Whether the result of `strip_code` has one of `TEST_MARKS`. It need not parse."""
    return _KNOWN_ANNOTATION.search(code) is not None


def count_possible_marks(code: str) -> int:
    """Return how many annotations in the result of `strip_code` may mark tests."""
    return len(_POSSIBLE_ANNOTATION.findall(code))
