"""Reads the time that tests allow themselves: `@Timeout`, JUnit 4's `timeout` and rule, `assertTimeout`."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence

import attrs

from cluster.source.java_text import find_constants
from cluster.source.junit_marks import REPEATING_MARKS
from cluster.source.junit_source import Annotation, DeclaredTest, Outline
from cluster.source.lexer import strip_code

_DEPTH_MAX = 5
_ARGUMENT_MAX = 300
_UNITS = {"nano": 1e-9, "micro": 1e-6, "milli": 1e-3, "second": 1, "minute": 60, "hour": 3600, "day": 86400}
_UNIT = re.compile("|".join(_UNITS), re.IGNORECASE)
_CALL = re.compile(
    r"\b(assertTimeout(?:Preemptively)?|Timeout\s*+\.\s*+(?:seconds|millis)|new\s++Timeout|withTimeout)\s*+\("
)
_DURATION = re.compile(r"(?:[\w.]+\.)?of(\w*)\((.*)\)")
_NUMBER = re.compile(r"(\d[\d_]{0,20})[lL]?")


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
    if not default_s and not any("imeout" in text for text in sources):
        return Timeouts()
    outline = Outline(sources)
    reader = _Reader(find_constants(sources))
    tests = {
        number: (test, outline.find_methods(test.test_class, test.method, test.parameters))
        for number, test in enumerate(outline.list_tests())
    }
    calls = {
        member: list(reader.read_calls(strip_code(text[member.start : member.end])))
        for text, members in zip(sources, outline.members, strict=True)
        for member in members
        if member.header_end == member.end and "imeout" in text[member.start : member.end]
    }
    # Any test may reach a rule or a helper method.
    helpers = calls.keys() - {member for _test, members in tests.values() for member in members}
    shared = [seconds for member in helpers for seconds in calls[member]]
    longest = 0.0
    is_repeated = False
    unknown = ["a rule or a helper method"] if any(map(math.isnan, shared)) else []
    shared_s = max((each for each in shared if not math.isnan(each)), default=0.0)
    for test, members in tests.values():
        annotations = outline.find_annotations(test)
        own = [seconds for member in members[:1] for seconds in calls.get(member, ())]
        declared = reader.read_annotations(annotations)
        if math.isnan(declared + sum(own)):
            unknown.append(_name(test))
        elif seconds := declared or max(default_s, shared_s, sum(own)):
            longest = max(longest, seconds)
            is_repeated |= any(each.name in REPEATING_MARKS for each in annotations)
    return Timeouts(longest, is_repeated, tuple(unknown))


def _name(test: DeclaredTest) -> str:
    return f"{test.test_class.rpartition('.')[2]}.{test.method}"


@attrs.frozen
class _Reader:
    """Evaluates timeouts in seconds. NaN stands for one that the sources do not show."""

    constants: Mapping[str, set[str]]

    def read_annotations(self, annotations: Sequence[Annotation]) -> float:
        for each in annotations:
            if each.name == "Timeout" and "value" in each.elements:
                return self._read_number(each.elements["value"]) * _read_unit(
                    each.elements.get("unit", "second")
                )
            if each.name == "Test" and "timeout" in each.elements:
                return self._read_number(each.elements["timeout"]) / 1000
        return 0.0

    def read_calls(self, code: str) -> Iterator[float]:
        for call in _CALL.finditer(code):
            first, *rest = _split_arguments(code[call.end() : call.end() + _ARGUMENT_MAX])
            if call[1].startswith("assert"):
                yield self._read_duration(first)
            else:
                unit = call[1] if "." in call[1] else next(iter(rest), "milli")
                yield self._read_number(first) * _read_unit(unit)

    def _read_duration(self, text: str, depth: int = 0) -> float:
        if found := _DURATION.fullmatch("".join(text.split())):
            amount, *unit = _split_arguments(found[2])
            return self._read_number(amount) * _read_unit(found[1] or "".join(unit))
        return _maximum([self._read_duration(each, depth + 1) for each in self._look_up(text, depth)])

    def _read_number(self, text: str, depth: int = 0) -> float:
        """Evaluate a sum of products."""
        if number := _NUMBER.fullmatch(text.strip()):
            return float(number[1].replace("_", ""))
        if "+" in text or "*" in text:
            products = (
                [self._read_number(each, depth + 1) for each in term.split("*")] for term in text.split("+")
            )
            return sum(map(math.prod, products))
        return _maximum([self._read_number(each, depth + 1) for each in self._look_up(text, depth)])

    def _look_up(self, name: str, depth: int) -> list[str]:
        """Return the values of a constant: several classes may have one of this name."""
        values = sorted(self.constants.get(name.strip().rpartition(".")[2], ()))
        # Only the first level may branch, or circular constants would take exponential time.
        return values if depth < _DEPTH_MAX and (not depth or len(values) == 1) else []


def _maximum(values: Sequence[float]) -> float:
    return math.nan if not values or any(map(math.isnan, values)) else max(values)


def _read_unit(text: str) -> float:
    found = _UNIT.search(text)
    return _UNITS[found[0].lower()] if found else math.nan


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
