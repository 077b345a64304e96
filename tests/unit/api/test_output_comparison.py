"""Comparison of outputs, beside its definition in a line of Python, and the words for a difference."""

from __future__ import annotations

import re
from fractions import Fraction

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.api import output_comparison as comparison
from cluster.api.output_comparison import difference
from cluster.wire.jobs import Comparison

TEXTS = st.lists(st.sampled_from([b"a", b"1", b".", b" ", b"\t", b"\n", b"\r\n", b"\xc3\xa9", b"\xff"])).map(
    b"".join
)
NUMBERS = st.decimals(-1000, 1000, places=3).flatmap(
    lambda number: st.sampled_from([f"{number}", f"{number:e}", f"{number:+}"])
)
ALIKE = (
    "line 1: expected <latin small letter o with stroke><combining acute accent>,"
    " got <latin small letter o with stroke and acute>"
)
TOLERANCES = st.sampled_from([0.0, 0.001, 0.01, 0.5])


def _lines(text: bytes) -> list[bytes]:
    return [line.rstrip() for line in text.rstrip().split(b"\n")]


@pytest.mark.exhaustive
@given(TEXTS, TEXTS)
def test_an_output_is_right_as_the_mode_defines_it(expected: bytes, output: bytes) -> None:
    same = {
        Comparison.EXACT: expected == output,
        Comparison.LINES: _lines(expected) == _lines(output),
        Comparison.TOKENS: expected.split() == output.split(),
    }
    for mode, right in same.items():
        found = difference(expected, output, mode)
        assert (found == "") is right, mode
        if found and found != comparison.NO_OUTPUT:
            line = re.match(r"line (\d+)(, word \d+)?: expected .+, got .+", found)
            assert line is not None, found
            assert int(line[1]) <= max(expected.count(b"\n"), output.count(b"\n")) + 1
            assert found.isprintable()


@pytest.mark.exhaustive
@given(NUMBERS, NUMBERS, TOLERANCES, TOLERANCES)
def test_a_number_is_right_within_one_of_the_tolerances(
    expected: str, output: str, relative: float, absolute: float
) -> None:
    """The values are exact: 0.8 and 0.7 differ by no more than 0.1."""
    right, number = Fraction(expected), Fraction(output)
    off = abs(right - number)
    near = off <= Fraction(str(absolute)) or off <= Fraction(str(relative)) * abs(right)
    tolerant = bool(relative or absolute)
    found = difference(expected.encode(), output.encode(), Comparison.TOKENS, relative, absolute)
    assert (found == "") is (near if tolerant else expected == output)


@pytest.mark.parametrize(
    ("expected", "output", "right"),
    [
        ("1", "1.0", True),
        (".5", "5e-1", True),
        ("0", "-0.0", True),
        ("inf", "Infinity", True),
        ("-inf", "Infinity", False),
        ("nan", "NaN", True),
        ("nan", "1", False),
        ("1", "NaN", False),
        ("1", "1x", False),
        ("16", "0x10", False),
        ("1000", "1_000", False),
        ("Yes", "yes", False),
        ("100000000000000000", "100000000000000001", False),
        ("1e9999999999999999999999", "1e9999999999999999999998", False),
        ("9" * 5000, "9" * 5000 + ".0", True),
    ],
)
def test_what_counts_as_a_number_where_there_is_a_tolerance(expected: str, output: str, right: bool) -> None:
    found = difference(expected.encode(), output.encode(), Comparison.TOKENS, absolute=0.1)
    assert (found == "") is right


@pytest.mark.parametrize(
    ("mode", "expected", "output", "message"),
    [
        ("lines", "1\n2\n9\n", "1\n2\n8\n", "line 3: expected 9, got 8"),
        ("lines", "1\n2\n", "1\n2\n\n8\n", "line 4: expected nothing more, got 8"),
        ("lines", "1\n2\n", "1\n", "line 2: expected 2, got nothing more"),
        ("lines", "1\n\n2", "1\n2", "line 2: expected an empty line, got 2"),
        ("lines", "1", "\n \n", "no output"),
        ("lines", "", "\n1", "line 2: expected no output, got 1"),
        ("lines", "a b", "a  b", "line 1: expected a<space>b, got a<2 spaces>b"),
        ("lines", "a b", "a\u00a0b", "line 1: expected a b, got a<no-break space>b"),
        ("lines", "\u00f8\u0301", "\u01ff", ALIKE),
        ("lines", "A", "\u0410", "line 1: expected A, got <cyrillic capital letter a>"),
        ("tokens", "-1", "\u22121", "line 1: expected -1, got <minus sign>1"),
        ("exact", "9\n", "9", "line 1: expected 9<line end>, got 9"),
        ("exact", "9\n", "9\r\n", "line 1: expected 9<line end>, got 9<carriage return><line end>"),
        ("tokens", "1 2\n3", "1\n2 4", "line 2, word 2: expected 3, got 4"),
        ("tokens", "1 2", "1", "line 1, word 2: expected 2, got nothing more"),
        ("tokens", "1", " ", "no output"),
    ],
)  # fmt: skip
def test_the_first_difference_is_told_in_words(mode: str, expected: str, output: str, message: str) -> None:
    assert difference(expected.encode(), output.encode(), Comparison(mode)) == message


def test_a_long_line_is_cut_around_its_difference() -> None:
    """Also where that cuts a character of several bytes."""
    for shift in range(4):
        before = b"x" * shift + "\u540d".encode() * 400
        found = difference(before + b"1" + b"y" * 400, before + b"2", Comparison.LINES)
        assert re.fullmatch(r"line 1: expected \.\.\.\u540d{8}1y+\.\.\., got \.\.\.\u540d{8}2", found), found


def test_a_byte_order_mark_of_an_editor_is_not_expected() -> None:
    for mode in (Comparison.LINES, Comparison.TOKENS):
        assert difference(b"\xef\xbb\xbf9\r\n", b"9\n", mode) == ""


@given(TEXTS, TEXTS, st.integers(1, 4))
def test_where_the_pieces_of_a_search_end_changes_nothing(expected: bytes, output: bytes, piece: int) -> None:
    usual = difference(expected, output, Comparison.TOKENS)
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(comparison, "_PIECE", piece)
        assert difference(expected, output, Comparison.TOKENS) == usual
