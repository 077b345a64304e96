"""The Java lexer: separates code from comments and literals, and splits it into tokens.

It takes any text, including one that does not compile, in linear time. As in javac, an unterminated string
or character literal ends with its line, an unterminated comment or text block with the source. Search the
result of `strip_code` or `tokenize`, never the source itself.
"""

from __future__ import annotations

import re
import unicodedata
from bisect import bisect_left
from collections.abc import Callable, Iterator
from typing import NamedTuple

WORD = r"[^\s\x00-#%-/:-@\[-^`{-\xa0\ufeff]++"
"""An identifier, a keyword or a number. In valid code, only identifiers have non-ASCII characters."""

_KEYWORDS = """_ abstract assert boolean break byte case catch char class const continue default do double
    else enum extends false final finally float for goto if implements import instanceof int interface long
    native new null package private protected public return short static strictfp super switch synchronized
    this throw throws transient true try void volatile while"""
KEYWORDS = frozenset(_KEYWORDS.split())
"""The words that can't be identifiers (JLS 3.8)."""

_HEX_DIGIT = r"(?=[\x00-\uffff])[\da-fA-F\uff21-\uff26\uff41-\uff46]"
"""Unlike the JLS, javac accepts the digits of all scripts, and fullwidth letters."""
_BACKSLASHES = re.compile(rf"(\\++)(?:u++((?:{_HEX_DIGIT}){{4}}))?")

# These patterns are for the result of `_blank_escapes`, in which no quote is escaped.
_COMMENT = r"//[^\r\n]*|/\*.*?(?:\*/|\Z)"
_LITERAL = r'"""(?:[ \t\f]*+[\r\n].*?(?:"""|\Z))?|"[^"\r\n]*"?' + r"|'[^'\r\n]*'?"
_COMMENT_OR_LITERAL = re.compile(f"{_COMMENT}|{_LITERAL}", re.DOTALL)
_CAPTURED_LITERAL = re.compile(f"(?=[/\"'])(?:{_COMMENT}|({_LITERAL}))", re.DOTALL)
_TOKEN = re.compile(rf"{WORD}|{_COMMENT}|{_LITERAL}|\+\+|--|\S", re.DOTALL)

_COMMENT_STARTS = ("//", "/*")
_NOT_LINE_END = re.compile(r"[^\r\n]")
_BYTE_ORDER_MARK = "\ufeff"
_STEP_TOKENS = 32_768


class Token(NamedTuple):
    """A word, an operator's character, `++`, `--`, or a literal or comment with its delimiters.

    Attributes:
        start, end: its offsets in the source.
        text: with Unicode escapes translated.
    """

    start: int
    end: int
    text: str

    @property
    def is_comment(self) -> bool:
        """Whether it is a comment."""
        return self.text.startswith(_COMMENT_STARTS)


def normalize(source: str) -> str:
    """Translate Unicode escapes, and blank escaped quotes and backslashes."""
    if "\\u" in source:
        source = _join_surrogates(_translate(source))
    return _blank_escapes(source)


def strip_code(source: str) -> str:
    """Return the code of a source, with a space in place of each comment and each literal."""
    return " ".join(_split(_COMMENT_OR_LITERAL, normalize(source)))


def strip_comments(source: str) -> str:
    """Return the code and the literals of a source, separated by spaces."""
    return " ".join(filter(None, _split(_CAPTURED_LITERAL, normalize(source))))


def tokenize(source: str) -> list[Token]:
    """Return the tokens of a source, without its comments."""
    return [token for token in _scan(_TOKEN, source) if not token.text.startswith(_COMMENT_STARTS)]


def scan_tokens(source: str) -> Iterator[Token]:
    """Yield only the comments and the literals of a source."""
    return _scan(_COMMENT_OR_LITERAL, source)


def blank(text: str) -> str:
    """Return spaces in place of a text. Its line ends stay."""
    return _NOT_LINE_END.sub(" ", text)


def blank_comments(source: str) -> str:
    """Return a source with spaces in place of its comments, at the same offsets."""
    return _replace_tokens(source, lambda token, text: blank(text) if token.is_comment else text)


def mask_code(source: str, *, literal_mark: str = " ") -> str:
    """Return a source with spaces in place of its comments and literals, at the same offsets.

    Args:
        literal_mark: replaces the first character of each literal.
    """
    return _replace_tokens(
        source, lambda token, text: blank(text) if token.is_comment else literal_mark + blank(text[1:])
    )


def blank_tokens(source: str) -> str:
    """Return the normalized code with its lines. A literal becomes a quote, and a comment a space."""
    return _COMMENT_OR_LITERAL.sub(
        lambda found: (" " if found[0].startswith("/") else '"') + "\n" * found[0].count("\n"),
        normalize(source),
    )


def _replace_tokens(source: str, replace: Callable[[Token, str], str]) -> str:
    parts = []
    position = 0
    for token in scan_tokens(source):
        parts += [source[position : token.start], replace(token, source[token.start : token.end])]
        position = token.end
    return "".join([*parts, source[position:]])


def _scan(pattern: re.Pattern[str], source: str) -> Iterator[Token]:
    first = len(_BYTE_ORDER_MARK) if source.startswith(_BYTE_ORDER_MARK) else 0
    if "\\u" not in source:
        for found in pattern.finditer(_blank_escapes(source), first):
            start, end = found.span()
            yield Token(start, end, source[start:end])
        return
    text = _translate(source)
    locate = _map_offsets(source)
    for found in pattern.finditer(_blank_escapes(text), first):
        start, end = found.span()
        yield Token(locate(start), locate(end), _join_surrogates(text[start:end]))


def _find_escapes(source: str) -> Iterator[tuple[int, int, str]]:
    """Yield the offsets and the character of each Unicode escape.

    The second backslash of a pair cannot begin one (JLS 3.3). An escaped backslash begins a pair too, but an
    escape may follow it directly.
    """
    unpaired = -1  # where the last escaped backslash that began a pair ends
    for found in _BACKSLASHES.finditer(source):
        backslashes = len(found[1])
        if found.start() == unpaired:
            backslashes += 1
        is_odd = backslashes % 2 == 1
        if found[2] and (is_odd or len(found[1]) == 1):
            character = chr(int(unicodedata.normalize("NFKC", found[2]), 16))
            unpaired = found.end() if is_odd and character == "\\" else -1
            yield found.end(1) - 1, found.end(), character


def _translate(source: str) -> str:
    """Replace each Unicode escape by one character, which may be a surrogate."""
    parts = []
    position = 0
    for start, end, character in _find_escapes(source):
        parts += [source[position:start], character]
        position = end
    return "".join([*parts, source[position:]])


def _map_offsets(source: str) -> Callable[[int], int]:
    """Return the function from an offset in `_translate(source)` to that in the source."""
    escapes = []
    shifts = [0]
    for start, end, _character in _find_escapes(source):
        escapes.append(start - shifts[-1])
        shifts.append(shifts[-1] + end - start - 1)
    return lambda offset: offset + shifts[bisect_left(escapes, offset)]


def _join_surrogates(text: str) -> str:
    return text if text.isascii() else text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def _blank_escapes(text: str) -> str:
    if "\\" not in text:
        return text
    return text.replace("\\\\", "  ").replace('\\"', "  ").replace("\\'", "  ")


def _split(pattern: re.Pattern[str], text: str) -> list[str]:
    """Split as `pattern.split` does, in steps: `re` holds the GIL for a whole call."""
    parts: list[str] = []
    while len(step := pattern.split(text, _STEP_TOKENS)) > _STEP_TOKENS * (1 + pattern.groups):
        text = step.pop()
        parts += step
    return parts + step
