"""Translates a regular expression of GitHub Classroom into Java's syntax, with which the checker matches it.

Classroom uses JavaScript's `RegExp` without flags (ECMA-262, with annex B.1.2). There, a brace or a bracket
that cannot be an operator is a literal. What only Java has, such as `(?i)` and `\\p{L}`, stays as it is.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

_JAVA_ESCAPE = r"\\(?:Q.*?(?:\\E|\Z)|[pP]\{[a-zA-Z][\w=]*+\}|[AGHRVXZaehz])"
"""Escapes with a meaning in Java. JavaScript reads them as letters, which no author intends."""

_ESCAPE = rf"{_JAVA_ESCAPE}|\\(?:x[0-9a-fA-F]{{2}}|u[0-9a-fA-F]{{4}}|c[a-zA-Z]|[0-9]{{1,3}}|.)"
_TOKEN = re.compile(
    r"(?P<reference>\\k<[\w$]++>)"
    rf"|(?P<escape>{_ESCAPE})"
    r"|(?P<set>\[(?>\\.|[^\\\]])*+\]?)"
    r"|(?P<flags>\(\?[idmsuxU]*+-?[idmsuxU]*+\))"
    r"|(?P<group>\((?:\?(?:<?[=!]|>|<[\w$]++>|[idmsuxU]*+-?[idmsuxU]*+:))?)"
    r"|(?P<quantifier>(?:[*+?]|\{(?P<least>[0-9]++)(?:,(?P<most>[0-9]*+))?\})[?+]?)"
    r"|.",
    re.DOTALL,
)
_SET = re.compile(r"\[(\^?)((?>\\.|[^\\\]])*+)\]", re.DOTALL)
_SET_ITEM = re.compile(rf"({_ESCAPE}|.)(?:-({_ESCAPE}|.))?", re.DOTALL)
_OCTAL = re.compile(r"([0-3][0-7]{0,2}|[4-7][0-7]?)?(.*)")

_SPACES = {r"\s": r"[\s\h]", r"\S": r"[^\s\h]"}
"""JavaScript's white space includes the no-break spaces, which Java's formats of numbers and times have."""

_CONTROLS = {"t": "\t", "n": "\n", "v": "\v", "f": "\f", "r": "\r", "b": "\b"}
_LOOKBEHINDS = ("(?<=", "(?<!")
_REPEATS_MAX = 999_999_999


class InvalidPattern(Exception):
    """A regular expression is not valid, or Java cannot match it; the message is the reason."""


def translate_regex(pattern: str) -> str:
    """Return the pattern for `java.util.regex`, or raise `InvalidPattern`."""
    tokens = list(_TOKEN.finditer(pattern))
    _check_structure(tokens)
    groups = [each[0] for each in tokens if each[0] == "(" or (each["group"] and _is_named(each[0]))]
    numbers = {group[3:-1]: number for number, group in enumerate(groups, 1) if group != "("}
    return "".join(_translate_token(token, len(groups), numbers) for token in tokens)


def _is_named(group: str) -> bool:
    return group.startswith("(?<") and group.endswith(">")


def _check_structure(tokens: list[re.Match[str]]) -> None:
    groups: list[str] = []
    lookbehinds = 0
    previous = ""
    has_operand = False
    for token in tokens:
        text = token[0]
        if token["quantifier"] and not has_operand:
            raise InvalidPattern(f"`{text}` has nothing to repeat")
        if not float(token["least"] or 0) <= float(token["most"] or _REPEATS_MAX) <= _REPEATS_MAX:
            raise InvalidPattern(f"`{text}` is out of order or too large")
        repeats_group = token["quantifier"] and previous == ")" and not text.startswith("?")
        if lookbehinds and (repeats_group or token["reference"] or re.match(r"\\[1-9]", text)):
            raise InvalidPattern("Java cannot match a lookbehind with a repeated group or a backreference")
        if text == "\\" or (text == ")" and not groups):
            raise InvalidPattern(f"`{text}` must be escaped")
        if token["group"]:
            groups.append(text)
            lookbehinds += text in _LOOKBEHINDS
        elif text == ")":
            lookbehinds -= groups.pop() in _LOOKBEHINDS
        has_operand = token.lastgroup not in {"group", "flags", "quantifier"} and text != "|"
        previous = text
    if groups:
        raise InvalidPattern("a group is not closed")


def _translate_token(token: re.Match[str], group_count: int, numbers: dict[str, int]) -> str:
    text = token[0]
    if token["set"]:
        return _translate_set(text)
    if token["reference"]:
        if text[3:-1] not in numbers:
            raise InvalidPattern(f"`{text}` names no group")
        return rf"(?:\{numbers[text[3:-1]]})"
    if token["group"]:
        return "(" if _is_named(text) else text  # Java allows fewer characters in names
    if token["escape"]:
        is_reference = re.fullmatch(r"\\[1-9][0-9]*", text) and int(text[1:]) <= group_count
        return text if is_reference or text in {r"\b", r"\B"} else _translate_escape(text)
    return r"\{" if text == "{" else text


def _translate_escape(text: str) -> str:
    if _is_shorthand(text):
        return _SPACES.get(text, text)
    if re.fullmatch(r"\\[^0-9a-zA-Z]|\\[tnfr]|\\[xu].+", text):
        return text
    return "".join(map(_quote, _decode(text)))


def _is_shorthand(item: str) -> bool:
    return re.fullmatch(rf"\\[dDwWsS]|{_JAVA_ESCAPE}", item, re.DOTALL) is not None


def _decode(item: str) -> str:
    """Return the characters that a literal or an escape stands for."""
    if not item.startswith("\\"):
        return item
    kind, rest = item[1], item[2:]
    if kind in "0123456789" and (octal := _OCTAL.fullmatch(item[1:])):
        return (chr(int(octal[1], 8)) if octal[1] else "") + octal[2]
    if kind == "c":
        return chr(ord(rest) % 32) if rest else item
    return chr(int(rest, 16)) if rest else _CONTROLS.get(kind, kind)


def _quote(character: str) -> str:
    if character < " ":
        return rf"\x{ord(character):02x}"
    return f"\\{character}" if character in "\\[]^&-" else character


def _translate_set(text: str) -> str:
    found = _SET.fullmatch(text)
    if found is None:
        raise InvalidPattern("a character class is not closed")
    negation, items = found.groups()
    if not items:
        return r"[\s\S]" if negation else "(?!)"
    return f"[{negation}{''.join(_translate_items(items))}]"


def _translate_items(items: str) -> Iterator[str]:
    for first, last in _SET_ITEM.findall(items):
        if last and not _is_shorthand(first) and not _is_shorthand(last):
            if _decode(first)[-1] > _decode(last)[0]:
                raise InvalidPattern(f"the range `{first}-{last}` is out of order")
            yield f"{_translate_item(first)}-{_translate_item(last)}"
        else:
            yield from map(_translate_item, (first, "-", last) if last else (first,))


def _translate_item(item: str) -> str:
    if re.fullmatch(r"\\[AGRXZz]", item):  # Java refuses these in a class
        return item[1]
    return _translate_escape(item) if item.startswith("\\") else _quote(item)
