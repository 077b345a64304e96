"""Reads and compares the outputs of calls: what a call printed, and the last line of `GradedCalls.java`."""

from __future__ import annotations

import re
from itertools import zip_longest

import attrs

from cluster.api.output_comparison import accept_within
from cluster.teaching.scoring.model.settings import CompareSettings
from cluster.teaching.scoring.points.outputs import shorten

RELATIVE = 1e-9
FLOAT_RELATIVE = 1e-5
ABSOLUTE = 1e-12
"""The default tolerances of `double` and `float`, whose last digits depend on the order of operations."""

_BEFORE_DIFFERENCE = 30
"""Characters of two long values that a message shows before their first difference."""

_LAST_LINE = re.compile(r"(?:returns|throws)(?: .*)?")
_TOKEN = re.compile(
    r""""(?>[^"\\]|\\.)*+"?|'(?>[^'\\]|\\.)*+'?"""
    r"|(?P<number>-?\d++(?>(?P<fraction>\.\d++(?>E-?\d++)?+(?P<float>f)?)?))"
    r"|<(?P<opaque>\S*) without toString>|\w++|\S"
)


@attrs.frozen
class Outcome:
    """How a call ended.

    Attributes:
        printed: its own output.
        line: `returns`, `returns VALUE` or `throws CLASS "MESSAGE"`; empty if it ended the program.
    """

    printed: str
    line: str

    @classmethod
    def read(cls, output: str) -> Outcome:
        """Split the output of a call's test."""
        printed, _line_end, line = output.removesuffix("\n").rpartition("\n")
        return cls(printed, line) if _LAST_LINE.fullmatch(line) else cls(output, "")

    @property
    def is_empty(self) -> bool:
        """Whether a method without a body has the same outcome."""
        return self.line == "returns" and not self.printed.strip()

    def find_opaque_class(self) -> str | None:
        """Return the class of an object in the value that cannot be compared."""
        return next(
            (each["opaque"] for each in _TOKEN.finditer(self.line) if each["opaque"] is not None), None
        )


def compare_endings(expected: Outcome, found: Outcome, compare: CompareSettings) -> str:
    """Return the difference of the values, or of the classes of the exceptions; empty if there is none."""
    verb, _space, value = expected.line.partition(" ")
    found_verb, _space, found_value = found.line.partition(" ")
    if verb == found_verb == "returns":
        return _compare_values(value, found_value, compare)
    if verb == "throws":  # students word their own messages
        value = value.partition(" ")[0]
    if verb == found_verb and value == found_value.partition(" ")[0]:
        return ""
    endings = {
        "": "it ended the program",
        "returns": f"it returned {shorten(found_value)}".rstrip(),
        "throws": f"it threw {shorten(found_value)}",
    }
    return f"expected {shorten(value) or 'no exception'}, but {endings[found_verb]}"


def _compare_values(expected: str, found: str, compare: CompareSettings) -> str:
    for wanted, token in zip_longest(_TOKEN.finditer(expected), _TOKEN.finditer(found)):
        if wanted is None or token is None or not _is_same_token(wanted, token, compare):
            common = _count_common(wanted[0], token[0]) if wanted and token else 0
            return f"expected {_excerpt(expected, wanted, common)}, got {_excerpt(found, token, common)}"
    return ""


def _is_same_token(expected: re.Match[str], found: re.Match[str], compare: CompareSettings) -> bool:
    if expected[0] == found[0]:
        return True
    if not expected["number"] or not found["number"]:
        return False
    if not expected["fraction"] and not found["fraction"]:  # `float` would round long integers
        return False
    wanted, number = (token["number"].removesuffix("f").encode() for token in (expected, found))
    if not expected["fraction"]:  # an expected integer has no rounding error to allow for
        return float(wanted) == float(number)
    if compare.relative or compare.absolute:
        return accept_within(compare.relative, compare.absolute)(wanted, number)
    return accept_within(FLOAT_RELATIVE if expected["float"] else RELATIVE, ABSOLUTE)(wanted, number)


def _count_common(expected: str, found: str) -> int:
    """Return the offset of the first different character; 0 if one text is the start of the other."""
    return next((at for at, (one, other) in enumerate(zip(expected, found, strict=False)) if one != other), 0)


def _excerpt(value: str, token: re.Match[str] | None, offset: int) -> str:
    """Return a value from shortly before a place in one of its tokens, or before its end."""
    difference = token.start() + offset if token else len(value)
    start = difference - _BEFORE_DIFFERENCE
    if start <= 0 or shorten(value) == value:
        return shorten(value) or "no value"
    return f"...{shorten(value[start:])}"
