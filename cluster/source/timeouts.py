"""Reads the time that tests allow themselves: `@Timeout`, JUnit 4's `timeout` and rule, `assertTimeout`."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence

import attrs

from cluster.source.declarations import unqualify
from cluster.source.java_text import find_constants
from cluster.source.junit_marks import REPEATING_MARKS
from cluster.source.junit_source import Outline
from cluster.source.lexer import strip_code
from cluster.source.members import Annotation, Member

_UNKNOWN = math.nan
"""A value that the sources do not show. A sum or a product with it is unknown too."""
_DEPTH_MAX = 5
"""Levels of constants and operators that are evaluated."""
_ARGUMENT_MAX = 300
"""Characters of a call's arguments that are read."""
_UNITS = {"nano": 1e-9, "micro": 1e-6, "milli": 1e-3, "second": 1, "minute": 60, "hour": 3600, "day": 86400}
_UNIT = re.compile("|".join(_UNITS), re.IGNORECASE)
_CALL = re.compile(
    r"\b(?:(?P<assertion>assertTimeout(?:Preemptively)?)"
    r"|Timeout\s*+\.\s*+(?P<unit>seconds|millis)|new\s++Timeout|withTimeout)\s*+\("
)
_DURATION = re.compile(r"(?:[\w.]+\.)?of(?P<unit>\w*)\((?P<arguments>.*)\)")
_NUMBER = re.compile(r"(?P<digits>\d[\d_]{0,20})[lL]?")


@attrs.frozen
class Timeouts:
    """The timeouts of an assignment's tests.

    Attributes:
        longest_s: the most that one invocation of a test allows; 0 if no test has a timeout.
        is_repeated: a test with a timeout has several invocations.
        unknown: the tests with a timeout that is computed at run time.
    """

    longest_s: float = 0.0
    is_repeated: bool = False
    unknown: tuple[str, ...] = ()


def find_timeouts(sources: Sequence[str], default_s: float = 0.0) -> Timeouts:
    """Return the timeouts of the tests in some sources, given JUnit's default timeout."""
    if not default_s and not any(map(_mentions_timeout, sources)):
        return Timeouts()
    outline = Outline(sources)
    reader = _Parser(find_constants(sources))
    tests = list(outline.list_tests())
    test_methods = [outline.find_methods(test.test_class, test.method, test.parameters) for test in tests]
    call_timeouts = _read_call_timeouts(sources, outline, reader)

    unknown = []
    shared_timeouts = _list_shared_timeouts(call_timeouts, test_methods)
    if any(map(math.isnan, shared_timeouts)):
        unknown.append("a rule or a helper method")
    shared_s = max((seconds for seconds in shared_timeouts if not math.isnan(seconds)), default=0.0)

    longest_s = 0.0
    is_repeated = False
    for test, methods in zip(tests, test_methods, strict=True):
        annotations = outline.find_annotations(test)
        annotated_s = reader.read_annotations(annotations)
        body_s = _sum_body_timeouts(call_timeouts, methods)
        if math.isnan(annotated_s) or math.isnan(body_s):
            unknown.append(f"{unqualify(test.test_class)}.{test.method}")
            continue
        # An annotation limits the whole test, whatever its calls allow.
        timeout_s = annotated_s or max(default_s, shared_s, body_s)
        longest_s = max(longest_s, timeout_s)
        if timeout_s and any(annotation.name in REPEATING_MARKS for annotation in annotations):
            is_repeated = True
    return Timeouts(longest_s, is_repeated, tuple(unknown))


def _mentions_timeout(text: str) -> bool:
    return "imeout" in text  # with `t` or `T`


def _read_call_timeouts(
    sources: Sequence[str], outline: Outline, reader: _Parser
) -> dict[Member, list[float]]:
    """Return the seconds that the calls in each method or field allow."""
    timeouts = {}
    for source, members in zip(sources, outline.members, strict=True):
        for member in members:
            if member.has_own_members:
                continue
            text = source[member.start : member.end]
            if _mentions_timeout(text):
                timeouts[member] = list(reader.read_calls(strip_code(text)))
    return timeouts


def _list_shared_timeouts(
    call_timeouts: Mapping[Member, list[float]], test_methods: Sequence[Sequence[Member]]
) -> list[float]:
    """Return the timeouts outside of tests: any test may reach a rule or a helper method."""
    helpers = set(call_timeouts).difference(*test_methods)
    return [seconds for helper in helpers for seconds in call_timeouts[helper]]


def _sum_body_timeouts(call_timeouts: Mapping[Member, list[float]], methods: Sequence[Member]) -> float:
    """Return the seconds that a test's calls allow in a row. Its first method overrides the others."""
    if not methods:
        return 0.0
    return sum(call_timeouts.get(methods[0], ()))


@attrs.frozen
class _Parser:
    """Evaluates timeouts in seconds. Any result may be `_UNKNOWN`."""

    constants: Mapping[str, set[str]]

    def read_annotations(self, annotations: Sequence[Annotation]) -> float:
        """Return the timeout of the first annotation that has one; 0 if none has."""
        for annotation in annotations:
            elements = annotation.elements
            if annotation.name == "Timeout" and "value" in elements:
                unit = elements.get("unit", "second")
                return self._read_number(elements["value"]) * _read_unit(unit)
            if annotation.name == "Test" and "timeout" in elements:
                return self._read_number(elements["timeout"]) / 1000
        return 0.0

    def read_calls(self, code: str) -> Iterator[float]:
        """Yield the timeout of each assertion, and of each rule of JUnit 4."""
        for call in _CALL.finditer(code):
            amount, *other_arguments = _split_arguments(code[call.end() : call.end() + _ARGUMENT_MAX])
            if call["assertion"]:
                yield self._read_duration(amount)
            else:
                unit_argument = other_arguments[0] if other_arguments else "milli"
                yield self._read_number(amount) * _read_unit(call["unit"] or unit_argument)

    def _read_duration(self, text: str, depth: int = 0) -> float:
        """Evaluate `Duration.ofSeconds(2)`, `Duration.of(2, SECONDS)` or a constant."""
        without_spaces = "".join(text.split())
        if call := _DURATION.fullmatch(without_spaces):
            amount, *other_arguments = _split_arguments(call["arguments"])
            unit = call["unit"] or "".join(other_arguments)
            return self._read_number(amount) * _read_unit(unit)
        return _find_maximum([self._read_duration(value, depth + 1) for value in self._look_up(text, depth)])

    def _read_number(self, text: str, depth: int = 0) -> float:
        """Evaluate a literal, a sum of products, or a constant."""
        if literal := _NUMBER.fullmatch(text.strip()):
            return float(literal["digits"].replace("_", ""))
        if "+" in text or "*" in text:
            return sum(self._read_product(term, depth + 1) for term in text.split("+"))
        return _find_maximum([self._read_number(value, depth + 1) for value in self._look_up(text, depth)])

    def _read_product(self, text: str, depth: int) -> float:
        return math.prod(self._read_number(factor, depth) for factor in text.split("*"))

    def _look_up(self, name: str, depth: int) -> list[str]:
        """Return the values of a constant: several classes may have one of this name."""
        if depth >= _DEPTH_MAX:
            return []
        values = self.constants.get(unqualify(name.strip()), ())
        # Only the first level may branch, or circular constants would take exponential time.
        if depth > 0 and len(values) > 1:
            return []
        return sorted(values)


def _find_maximum(values: Sequence[float]) -> float:
    if not values or any(map(math.isnan, values)):
        return _UNKNOWN
    return max(values)


def _read_unit(text: str) -> float:
    """Return the seconds of the unit that a text names."""
    unit = _UNIT.search(text)
    return _UNITS[unit.group().lower()] if unit else _UNKNOWN


def _split_arguments(text: str) -> list[str]:
    """Return the arguments at the start of a text, up to the parenthesis that closes their list."""
    arguments = [""]
    depth = 0
    for character in text:
        if character == "(":
            depth += 1
        elif character == ")":
            depth -= 1
        if depth < 0:
            break
        if character == "," and not depth:
            arguments.append("")
        else:
            arguments[-1] += character
    return arguments
