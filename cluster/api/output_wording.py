"""Shows parts of outputs in messages: long ones cut around their difference, invisible characters named."""

from __future__ import annotations

import unicodedata
from itertools import groupby

BEFORE = 24
AFTER = 48
"""Bytes that are shown before and after the place where two texts begin to differ."""

_CUT = "..."
_WHITE = b" \t\n\r\v\f"
_NAMES = {" ": "space", "\t": "tab", "\n": "line end", "\r": "carriage return", "\0": "null character"}


_LOOK = str.maketrans(
    "\u0410\u0412\u0415\u041a\u041c\u041d\u041e\u0420\u0421\u0422\u0425\u0406\u0430\u0435\u043e\u0440\u0441\u0443\u0445\u0456"
    "\u0391\u0392\u0395\u0396\u0397\u0399\u039a\u039c\u039d\u039f\u03a1\u03a4\u03a5\u03a7\u03bf"
    "\u2010\u2011\u2012\u2013\u2014\u2212\u2018\u2019\u201c\u201d",
    "ABEKMHOPCTXIaeopcyxiABEZHIKMNOPTYXo------''\"\"",
)
"""Cyrillic and Greek letters, dashes and quotation marks, and what they look like in ASCII."""


def alike(one: bytes, other: bytes) -> int:
    """Return how many bytes both begin with."""
    low = 0
    high = min(len(one), len(other))
    while low < high:
        middle = (low + high + 1) // 2
        if one[low:middle] == other[low:middle]:
            low = middle
        else:
            high = middle - 1
    return low


def shown(text: bytes) -> str:
    """Return the beginning of a line, or of another text, for a message."""
    return _named(_part(_line(text), 0)) or "an empty line"


def apart(one: bytes, other: bytes) -> tuple[str, str]:
    """Return two texts for a message, both from shortly before their first difference.

    Spaces are named if the texts differ in white space alone, and all characters beyond ASCII if they would
    look the same, as `é` does that consists of two characters.
    """
    spaces = one.translate(None, _WHITE) == other.translate(None, _WHITE)
    if not spaces:
        one = _line(one)
        other = _line(other)
    at = alike(one, other)
    parts = [_part(text, at) for text in (one, other)]
    normal = {unicodedata.normalize("NFKC", part).translate(_LOOK) for part in parts}
    found = [_named(part, spaces=spaces, foreign=len(normal) == 1 and not spaces) for part in parts]
    return found[0] or "an empty line", found[1] or "an empty line"


def describe_unseen_difference(expected: str, found: str) -> str:
    """Return how two texts differ that look the same in one line; otherwise an empty text."""
    if expected == found or _flatten(expected) != _flatten(found):
        return ""
    one, other = apart(*(text.encode(errors="backslashreplace") for text in (expected, found)))
    has_windows_line_ends = "\r\n" in expected and "\r" not in found
    remark = "; programs run with Linux's line ends" if has_windows_line_ends else ""
    return f"expected {one}, got {other}{remark}"


def _flatten(text: str) -> str:
    """Return a text as it looks in one line."""
    visible = "".join(char for char in text if char.isprintable() or char.isspace())
    return " ".join(unicodedata.normalize("NFKC", visible).translate(_LOOK).split())


def _line(text: bytes) -> bytes:
    return text.rstrip(b"\r\n")


def _part(text: bytes, at: int) -> str:
    """Return the part around a place, with dots where something is left out."""
    begin = _boundary(text, at - BEFORE) if at > BEFORE + len(_CUT) else 0
    end = _boundary(text, at + AFTER) if len(text) > at + AFTER + len(_CUT) else len(text)
    part = text[begin:end].decode("utf-8", "backslashreplace")
    return f"{_CUT if begin else ''}{part}{_CUT if end < len(text) else ''}"


def _boundary(text: bytes, at: int) -> int:
    """Return the nearest place at or before this one that is not inside a character of UTF-8."""
    inside = next((back for back in range(4) if text[at - back] & 0xC0 != 0x80), 0)
    return at - inside


def _named(text: str, *, spaces: bool = False, foreign: bool = False) -> str:
    """Return the text with names in place of invisible characters, and of others on request."""
    parts = []
    for char, group in groupby(text):
        count = len(list(group))
        if char.isprintable() and not (spaces and char == " ") and not (foreign and not char.isascii()):
            parts.append(char * count)
            continue
        name = _NAMES.get(char) or unicodedata.name(char, f"U+{ord(char):04X}").lower()
        parts.append(f"<{name}>" if count == 1 else f"<{count} {name}s>")
    return "".join(parts)
