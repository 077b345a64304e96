"""Splits a source that need not be a compilation unit into top-level declarations and statements."""

from __future__ import annotations

import enum
import re
from collections import Counter
from collections.abc import Iterable

import attrs

from cluster.source.edits import Edit, apply_edits
from cluster.source.lexer import KEYWORDS, WORD

_PARTS_MAX = 2000
"""Top-level statements and declarations of a source."""
_NESTING_MAX = 8
"""Depth of type arguments."""
LITERAL_MARK = '"'
"""Marks the start of a masked literal. As white space, the literal would belong to the part before it."""


def _match_any(words: Iterable[str]) -> str:
    return rf"(?:{'|'.join(sorted(words))})(?![\w$])"


def _match_type_arguments(depth: int) -> str:
    nested = f"|{_match_type_arguments(depth - 1)}" if depth else ""
    return rf"<(?>[\w$\s.,?&\[\]]++{nested})*+>"


# These patterns are for the result of `_blank_brackets`.
_NAME = rf"(?!\d|{_match_any(KEYWORDS)}){WORD}"
_QUALIFIED = rf"{_NAME}(?>\s*+\.\s*+{_NAME}){{0,16}}+"
_ARGUMENTS = _match_type_arguments(_NESTING_MAX)
ACCESS_MODIFIERS = frozenset({"public", "protected", "private"})
MEMBER_MODIFIERS = ACCESS_MODIFIERS | {"static", "volatile", "transient"}
_MODIFIER = _match_any(
    {*MEMBER_MODIFIERS, "abstract", "final", "native", "non-sealed", "sealed", "strictfp", "synchronized"}
)
_MODIFIERS = rf"(?P<modifiers>(?>(?:{_MODIFIER}|@{_QUALIFIED}(?>\s*+\(\s*+\))?+)\s*+){{0,16}}+)"
_PRIMITIVE = _match_any({"boolean", "byte", "char", "double", "float", "int", "long", "short", "void"})
_TYPE = rf"(?P<type>{_PRIMITIVE}|{_QUALIFIED})\s*+(?>{_ARGUMENTS}\s*+)?+(?>\[\s*+\]\s*+){{0,8}}+"
_BODY = r"\{\s*+\}?"

_HEADER = re.compile(rf"{_MODIFIERS}(?:import|package)\s(?:[\w$.*\s]{{0,500}}+;|[^\r\n;]*+;?)")
_CLASS = re.compile(rf"{_MODIFIERS}(?:class|@?interface|enum|record)\s++{_NAME}[^{{}};=]{{0,2000}}+{_BODY}")
_METHOD = re.compile(
    rf"{_MODIFIERS}(?>{_ARGUMENTS}\s*+)?+{_TYPE}{_NAME}\s*+\(\s*+\)\s*+(?>throws\s[\w$.,\s]{{0,500}}+)?+{_BODY}"
)
_VARIABLE = re.compile(rf"{_MODIFIERS}{_TYPE}(?P<declarators>{_NAME}\s*+(?=[=;,\[])[^;]*+)(?P<semicolon>;?)")
_DECLARATOR = re.compile(rf"\s*+(?P<name>{_NAME})[\s\[\]]*+(?>(?P<value>=(?>{_ARGUMENTS}|[^,])*+)?),?")
_STATEMENT_KEYWORD = _match_any({"assert", "do", "for", "if", "new", "switch", "throw", "try", "while"})
_STATEMENT_START = re.compile(
    rf"(?:{_NAME}\s*+:\s*+)?{_STATEMENT_KEYWORD}|{LITERAL_MARK}\s*+\."
    rf"|{_NAME}\s*+(?:[.\[=+-]|\(\s*+\)(?!\s*+(?:\{{|throws)))"
)
_STATEMENT_PART = re.compile(r"[^;}\r\n]*+[;}]?")
_SPACE = re.compile(r"[\s\ufeff]*+")
_BRACKET = re.compile(r"[(){}\[\]]")
_OPENING = {")": "(", "}": "{", "]": "["}
_WORD = re.compile(WORD)


class Kind(enum.Enum):
    """The kinds of parts. `HEADER` is an import or the package, and `STATEMENTS` all but declarations."""

    HEADER = enum.auto()
    CLASS = enum.auto()
    METHOD = enum.auto()
    VARIABLE = enum.auto()
    STATEMENTS = enum.auto()


_PATTERNS = {
    Kind.HEADER: _HEADER,
    Kind.CLASS: _CLASS,
    Kind.METHOD: _METHOD,
    Kind.VARIABLE: _VARIABLE,
    Kind.STATEMENTS: _STATEMENT_PART,
}
"""In the order in which they are tried."""


@attrs.frozen
class Part:
    """A top-level part of a source.

    Attributes:
        start, end: its offsets, with the white space and the comments after it.
        match: that of its kind's pattern, at the offsets of the source.
    """

    kind: Kind
    start: int
    end: int
    match: re.Match[str]

    @property
    def is_class_or_method(self) -> bool:
        return self.kind in {Kind.CLASS, Kind.METHOD}

    @property
    def begins_statement(self) -> bool:
        """Whether it begins as a statement does, unlike prose or a broken declaration."""
        if self.kind is not Kind.STATEMENTS:
            return False
        return _STATEMENT_START.match(self.match.string, self.match.start()) is not None

    @property
    def is_finished(self) -> bool:
        """False for a statement that continues in the next line."""
        return self.kind is not Kind.STATEMENTS or self.match.group().endswith((";", "}"))

    @property
    def has_inferred_type(self) -> bool:
        """Whether it declares a variable with `var`."""
        return self.kind is Kind.VARIABLE and self.match["type"] == "var"

    def list_modifiers(self) -> set[str]:
        """Return the modifiers of a declaration, and the names of its annotations."""
        return set(_WORD.findall(self.match["modifiers"]))

    def list_declarators(self) -> list[re.Match[str]]:
        """Return a match for each declared variable, with its `name`, and its `value` from the `=` on."""
        position, end = self.match.span("declarators")
        declarators = []
        while declarator := _DECLARATOR.match(self.match.string, position, end):
            declarators.append(declarator)
            position = declarator.end()
        return declarators

    def list_names(self) -> set[str]:
        """Return the names of the declared variables."""
        return {declarator["name"] for declarator in self.list_declarators()}


def split_parts(code: str) -> list[Part]:
    """Return the parts of code that is masked with `LITERAL_MARK`; none if too many, or not reliable."""
    if "\\" in code:  # a Unicode escape may be a brace
        return []
    outline = _blank_brackets(code)
    parts: list[Part] = []
    part = _read_part(outline.text, start=0, allows_variable=True)
    while part is not None:
        if len(parts) == _PARTS_MAX:
            return []
        parts.append(part)
        # Other declarations are distinct enough to be recognized after an unfinished statement.
        part = _read_part(outline.text, start=part.end, allows_variable=part.is_finished)
    has_class = any(part.kind is Kind.CLASS for part in parts)
    if has_class and outline.has_stray_brace:  # the class ends too early, so its rest only looks top-level
        return []
    return parts


def _read_part(outline: str, start: int, *, allows_variable: bool) -> Part | None:
    """Return the part at an offset; None at the end."""
    code_start = _skip_space(outline, start)
    if code_start == len(outline):
        return None
    for kind, pattern in _PATTERNS.items():
        if kind is Kind.VARIABLE and not allows_variable:
            continue
        if match := pattern.match(outline, code_start):
            return Part(kind, start, _skip_space(outline, match.end()), match)
    raise AssertionError("the pattern for statements matches any text")


def _skip_space(outline: str, position: int) -> int:
    space = _SPACE.match(outline, position)
    return space.end() if space else position


@attrs.frozen
class _Outline:
    """Code with spaces inside its brackets, and whether a `}` has no `{`."""

    text: str
    has_stray_brace: bool


class _OpenBrackets:
    """A stack of brackets. Without its counts, the search for partners would take quadratic time."""

    def __init__(self) -> None:
        self._stack: list[str] = []
        self._counts: Counter[str] = Counter()

    def __len__(self) -> int:
        return len(self._stack)

    def open(self, opening: str) -> None:
        self._stack.append(opening)
        self._counts[opening] += 1

    def can_close(self, closing: str) -> bool:
        """Whether a bracket has a partner. Only a brace also closes the unfinished brackets inside it."""
        opening = _OPENING[closing]
        if self._counts[opening] == 0:
            return False
        return closing == "}" or self._stack[-1] == opening

    def close(self, closing: str) -> None:
        closed = ""
        while closed != _OPENING[closing]:
            closed = self._stack.pop()
            self._counts[closed] -= 1


def _blank_brackets(code: str) -> _Outline:
    edits = []
    open_brackets = _OpenBrackets()
    content_start = 0  # of the outermost open bracket
    has_stray_brace = False
    for match in _BRACKET.finditer(code):
        bracket = match.group()
        if bracket in "({[":
            if not open_brackets:
                content_start = match.end()
            open_brackets.open(bracket)
        elif open_brackets.can_close(bracket):
            open_brackets.close(bracket)
            if not open_brackets:
                edits.append(_fill_with_spaces(content_start, match.start()))
        elif bracket == "}":
            has_stray_brace = True
    if open_brackets:
        edits.append(_fill_with_spaces(content_start, len(code)))
    return _Outline(apply_edits(code, edits), has_stray_brace)


def _fill_with_spaces(start: int, end: int) -> Edit:
    """Replace line ends too, so that a statement does not end inside its brackets."""
    return Edit(start, end, " " * (end - start))
