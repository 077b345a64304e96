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

from cluster.source.edits import Edit, apply_edits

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
_BACKSLASHES = re.compile(rf"(?P<backslashes>\\++)(?:u++(?P<digits>(?:{_HEX_DIGIT}){{4}}))?")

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
    comments = (token for token in scan_tokens(source) if token.is_comment)
    edits = (blank_range(source, comment.start, comment.end) for comment in comments)
    return apply_edits(source, edits)


def blank_range(source: str, start: int, end: int) -> Edit:
    return Edit(start, end, blank(source[start:end]))


def mask_code(source: str, *, literal_mark: str = " ") -> str:
    """Return a source with spaces in place of its comments and literals, at the same offsets.

    Args:
        literal_mark: replaces the first character of each literal.
    """

    def mask(token: Token) -> Edit:
        mark = " " if token.is_comment else literal_mark
        rest = source[token.start + 1 : token.end]
        return Edit(token.start, token.end, mark + blank(rest))

    return apply_edits(source, map(mask, scan_tokens(source)))


def blank_tokens(source: str) -> str:
    """Return the normalized code with its lines. A literal becomes a quote, and a comment a space."""
    return _COMMENT_OR_LITERAL.sub(_abbreviate_token, normalize(source))


def _abbreviate_token(match: re.Match[str]) -> str:
    text = match.group()
    mark = " " if text.startswith(_COMMENT_STARTS) else '"'
    return mark + "\n" * text.count("\n")


def _scan(pattern: re.Pattern[str], source: str) -> Iterator[Token]:
    code_start = len(_BYTE_ORDER_MARK) if source.startswith(_BYTE_ORDER_MARK) else 0
    if "\\u" not in source:  # the usual case, which needs no translation of offsets
        for match in pattern.finditer(_blank_escapes(source), code_start):
            start, end = match.span()
            yield Token(start, end, source[start:end])
        return
    translated = _translate(source)
    locate = _map_offsets(source)
    for match in pattern.finditer(_blank_escapes(translated), code_start):
        start, end = match.span()
        yield Token(locate(start), locate(end), _join_surrogates(translated[start:end]))


def _find_escapes(source: str) -> Iterator[Edit]:
    """Yield the offsets and the character of each Unicode escape.

    The second backslash of a pair cannot begin one (JLS 3.3). An escaped backslash begins a pair too, but an
    escape may follow it directly.
    """
    unpaired_end = -1  # of the last escaped backslash that began a pair
    for match in _BACKSLASHES.finditer(source):
        if not match["digits"]:
            continue
        written_count = len(match["backslashes"])
        count = written_count + 1 if match.start() == unpaired_end else written_count
        begins_pair = count % 2 == 1
        if not begins_pair and written_count > 1:
            continue
        digits = unicodedata.normalize("NFKC", match["digits"])
        character = chr(int(digits, 16))
        if begins_pair and character == "\\":
            unpaired_end = match.end()
        last_backslash = match.end("backslashes") - 1
        yield Edit(last_backslash, match.end(), character)


def _translate(source: str) -> str:
    """Replace each Unicode escape by one character, which may be a surrogate."""
    return apply_edits(source, _find_escapes(source))


def _map_offsets(source: str) -> Callable[[int], int]:
    """Return the function from an offset in `_translate(source)` to that in the source."""
    translated_starts = []
    removed = 0
    removed_by_count = [0]  # the characters that the first 0, 1, ... escapes lose
    for escape in _find_escapes(source):
        translated_starts.append(escape.start - removed)
        removed += escape.end - escape.start - 1
        removed_by_count.append(removed)

    def locate(offset: int) -> int:
        escapes_before = bisect_left(translated_starts, offset)
        return offset + removed_by_count[escapes_before]

    return locate


def _join_surrogates(text: str) -> str:
    return text if text.isascii() else text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def _blank_escapes(text: str) -> str:
    if "\\" not in text:
        return text
    return text.replace("\\\\", "  ").replace('\\"', "  ").replace("\\'", "  ")


def _split(pattern: re.Pattern[str], text: str) -> list[str]:
    """Split as `pattern.split` does, in steps: `re` holds the GIL for a whole call."""
    parts: list[str] = []
    parts_per_token = 1 + pattern.groups
    while True:
        step_parts = pattern.split(text, _STEP_TOKENS)
        parts += step_parts
        if len(step_parts) <= _STEP_TOKENS * parts_per_token:
            return parts
        text = parts.pop()  # the rest, which this step has not searched
