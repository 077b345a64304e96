"""Compares a program's output with the expected one, and puts the first difference into words.

Both are bytes in any encoding. The rules of `tokens`, beside those of three well-known judges:

- Tokens are separated by ASCII white space; how much of it and which does not matter, as everywhere.
- Upper and lower case differ by default, as with Codeforces; DOMjudge and Kattis ignore the case by default.
- Without a tolerance, a token is right only if it has the same bytes: `1.0` is not `1`, as everywhere.
- With one, a token that is expected to be a number may be any number within it, as everywhere, also an
  integer. `-0`, `+0`, `.5`, `5.` and `1e-3` are numbers; hexadecimal ones, which DOMjudge and Kattis accept,
  are not. Values are decimal and exact, so a number that is just as far off as the tolerance allows is right.
- With one, `NaN` is right where `nan` is expected, and `Infinity` where `inf` is, as with DOMjudge: Java and
  the language of the expected output may write them differently. For Kattis these are words, and Codeforces
  accepts neither.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator
from decimal import MAX_EMAX, MIN_EMIN, Context, Decimal, InvalidOperation
from functools import partial
from io import BytesIO
from itertools import zip_longest

from cluster.api.output_wording import alike, apart, shown
from cluster.wire.jobs import Comparison

NO_OUTPUT = "no output"

_BYTE_ORDER_MARK = b"\xef\xbb\xbf"
"""Some editors begin a text with it; a file with the expected output may have come from one."""
_WORD = re.compile(rb"\S+")
_PIECE = 64 * 1024
_NUMBER = re.compile(rb"[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?")
_NAMED = {b"inf": b"inf", b"infinity": b"inf", b"nan": b"nan"}
_DIGITS_MAX = 100_000
"""Characters of a number: a longer token is a word, as no other thread runs while a number is read."""
_ROUNDING = 1e-15
"""Several times the relative error of a floating-point operation."""
_EXACT = Context(prec=60, Emin=MIN_EMIN, Emax=MAX_EMAX, traps=[])


def difference(
    expected: bytes,
    output: bytes,
    mode: Comparison,
    relative: float = 0.0,
    absolute: float = 0.0,
    *,
    ignore_case: bool = False,
) -> str:
    """Return the first difference in words, with its line; empty if the output is right.

    Args:
        expected: the right output.
        output: the program's.
        mode: what of white space counts.
        relative, absolute: tolerances for numbers, with `tokens`; one that is no positive number is 0.
        ignore_case: ASCII letters match in either case.
    """
    if expected == output:
        return ""
    fold = bytes.lower if ignore_case else _whole
    match mode:
        case Comparison.EXACT:
            return _in_lines(expected, output, _whole, fold)
        case Comparison.LINES:
            return _in_lines(strip_bom(expected).rstrip(), strip_bom(output).rstrip(), bytes.rstrip, fold)
        case Comparison.TOKENS:
            tolerant = accept_within(relative, absolute)
            return find_token_difference(
                strip_bom(expected),
                strip_bom(output),
                lambda wanted, got: fold(wanted) == fold(got) or tolerant(wanted, got),
            )


def strip_bom(data: bytes) -> bytes:
    """Return the data without a leading byte order mark."""
    return data.removeprefix(_BYTE_ORDER_MARK)


def _whole(line: bytes) -> bytes:
    return line


def _in_lines(
    expected: bytes, output: bytes, counting: Callable[[bytes], bytes], fold: Callable[[bytes], bytes]
) -> str:
    """Return the first line that differs; `counting` returns what counts of a line."""
    if not output:
        return NO_OUTPUT if expected else ""
    begin = _common_lines(expected, output)
    lines = BytesIO(expected), BytesIO(output)
    for each in lines:
        each.seek(begin)
    for number, (wanted, got) in enumerate(zip_longest(*lines), expected.count(b"\n", 0, begin) + 1):
        if wanted == got:
            continue
        if wanted is None:
            if counting(got):  # else the line that is too much follows
                return f"line {number}: expected {_end(expected)}, got {shown(got)}"
        elif got is None:
            return f"line {number}: expected {shown(wanted)}, got nothing more"
        elif fold(counting(wanted)) != fold(counting(got)):
            return f"line {number}: {describe_mismatch(counting(wanted), counting(got))}"
    return ""


def find_token_difference(expected: bytes, output: bytes, tolerant: Callable[[bytes, bytes], bool]) -> str:
    """Return the first token that differs; `tolerant` decides whether different bytes are right."""
    begin = _common_lines(expected, output)
    for wanted, got in zip_longest(find_tokens(expected, begin), find_tokens(output, begin)):
        if wanted is None:
            return f"{_place(output, got.start())}: expected {_end(expected)}, got {shown(got[0])}"
        if got is None:
            if not output.strip():
                return NO_OUTPUT
            return f"{_place(expected, wanted.start())}: expected {shown(wanted[0])}, got nothing more"
        if wanted[0] != got[0] and not tolerant(wanted[0], got[0]):
            return f"{_place(output, got.start())}: {describe_mismatch(wanted[0], got[0])}"
    return ""


def find_tokens(
    text: bytes, begin: int = 0, before: int | None = None, pattern: re.Pattern[bytes] = _WORD
) -> Iterator[re.Match[bytes]]:
    """Yield the tokens from a place on, up to the end or to the beginning of another token.

    Pieces are searched one by one: no other thread of the node runs during a search, and a program may write
    millions of spaces.
    """
    last = len(text) if before is None else before
    while begin < last:
        end = min(begin + _PIECE, last)
        for word in pattern.finditer(text, begin, end):
            whole = pattern.match(text, word.start()) if word.end() == end else word
            if whole is not None:
                end = max(end, whole.end())
                yield whole
        begin = end


def _common_lines(expected: bytes, output: bytes) -> int:
    """Return the length of the whole lines that both begin with."""
    return expected.rfind(b"\n", 0, alike(expected, output)) + 1


def describe_mismatch(wanted: bytes | None, got: bytes | None) -> str:
    """Return two different tokens or lines in words; None stands for the end of a text."""
    if wanted is None or got is None:
        expected, found = ("nothing more" if text is None else shown(text) for text in (wanted, got))
    else:
        expected, found = apart(wanted, got)
    return f"expected {expected}, got {found}"


def _end(expected: bytes) -> str:
    return "nothing more" if expected.strip() else "no output"


def _place(text: bytes, at: int) -> str:
    """Return the line of a token, and which one of the line it is unless it is the first."""
    begin = text.rfind(b"\n", 0, at) + 1
    before = sum(1 for _ in find_tokens(text, begin, at))
    number = text.count(b"\n", 0, at) + 1
    return f"line {number}, word {before + 1}" if before else f"line {number}"


def accept_within(relative: float, absolute: float) -> Callable[[bytes, bytes], bool]:
    """Return a predicate for whether a token that differs from the expected one is right all the same."""
    of_value = _tolerance(relative)
    of_all = _tolerance(absolute)
    return partial(_near, of_value, of_all) if of_value or of_all else lambda _wanted, _got: False


def _tolerance(given: float) -> Decimal:
    return Decimal(repr(given)) if 0 < given < math.inf else Decimal(0)


def _near(relative: Decimal, absolute: Decimal, wanted: bytes, got: bytes) -> bool:
    if max(len(wanted), len(got)) > _DIGITS_MAX:
        return False
    if not (_NUMBER.fullmatch(wanted) and _NUMBER.fullmatch(got)):
        return _named(wanted) is not None and _named(wanted) == _named(got)
    if _surely_near(float(relative), float(absolute), float(wanted), float(got)):
        return True
    try:
        right = Decimal(wanted.decode())
        number = Decimal(got.decode())
    except InvalidOperation:  # an exponent of more than 18 digits
        return False
    off = _EXACT.abs(_EXACT.subtract(right, number))
    return off <= absolute or off <= _EXACT.multiply(relative, _EXACT.abs(right))


def _surely_near(relative: float, absolute: float, right: float, number: float) -> bool:
    """Return whether a number is so near that no rounding can matter; three times as fast as exact values."""
    size = abs(right)
    rounded = (size + abs(number)) * _ROUNDING
    return abs(right - number) + rounded < max(absolute, relative * size) * (1 - _ROUNDING)


def _named(token: bytes) -> tuple[bool, bytes] | None:
    """Return sign and name of a value that has no digits; None for any other token."""
    name = _NAMED.get(token[-8:].lower().lstrip(b"+-")) if len(token) <= len(b"-infinity") else None
    return None if name is None else (name == b"inf" and token.startswith(b"-"), name)
