"""Splits a program into tokens in which constant text is one literal: `DIR + "/a"` becomes `"data/a"`."""

# ruff: noqa: S105 (the tokens are those of the lexer, not secrets)

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence

from cluster.source.lexer import KEYWORDS, WORD, tokenize

PRIMITIVES = frozenset({"boolean", "byte", "char", "double", "float", "int", "long", "short", "void"})

_FOLDED_MAX = 257
"""Characters of a literal that is copied or extended. A longer one is no path, and would cost much time."""

_NAME = re.compile(rf"(?![0-9]){WORD}")
_OPERATORS = frozenset({"==", "!=", "<=", ">=", "+=", "->", "::", "..", "..."})
_FILE_QUALIFIER = ["File", "."]
_PATH_CALLS = (["File", "("], ["Path", ".", "of", "("], ["Paths", ".", "get", "("])
_PATH_DELIMITERS = frozenset(" :='>\\")
"""Literals that meet at one of these are not joined, because one may be a whole path: `"file:" + NAME`."""

_PADDING = [";"] * 4
"""Surrounds each source, so that a token's neighbours always exist."""


def is_name(token: str) -> bool:
    """Whether a token is an identifier."""
    return token not in KEYWORDS and _NAME.fullmatch(token) is not None


def is_text(token: str) -> bool:
    """Whether a token is a string literal."""
    return token.startswith('"')


def ends_type(token: str) -> bool:
    """Whether a name after this token may be that of a declaration."""
    return token in PRIMITIVES or token in {">", "]", "..."} or (is_name(token) and token != "yield")


def fold_tokens(sources: Iterable[str]) -> list[str]:
    """Return the tokens of all sources, between semicolons."""
    tokens = list(_PADDING)
    for source in sources:
        tokens += _join_operators(source)
        tokens += _PADDING
    constants = _find_constants(tokens)
    return _join_texts(_replace_constants(tokens, constants))


def list_lambda_parameters(tokens: Sequence[str], arrow: int) -> Iterator[str]:
    """Yield the names before the `->` at this position."""
    if tokens[arrow - 1] != ")":
        yield tokens[arrow - 1]
        return
    position = arrow - 2
    while is_name(tokens[position]) or tokens[position] == ",":
        yield tokens[position]
        position -= 1


def _join_operators(source: str) -> list[str]:
    """Return the tokens of a source, with one for each of `_OPERATORS`, which the lexer splits."""
    tokens = [";"]
    previous_end = -1
    for token in tokenize(source):
        is_adjacent = token.start == previous_end
        if is_adjacent and tokens[-1] + token.text in _OPERATORS:
            tokens[-1] += token.text
        else:
            tokens.append(token.text)
        previous_end = token.end
    return tokens


def _find_constants(tokens: Sequence[str]) -> dict[str, str]:
    """Return the literal of each name that the whole program declares once, and never assigns again."""
    bindings: Counter[str] = Counter()
    literals = {}
    for position, token in enumerate(tokens):
        if token == "->":
            bindings.update(list_lambda_parameters(tokens, position))
        elif is_name(token) and _is_assigned_or_declared(tokens, position):
            bindings[token] += 1
            if literal := _find_initial_literal(tokens, position):
                literals[token] = literal
    return {name: literal for name, literal in literals.items() if bindings[name] == 1}


def _is_assigned_or_declared(tokens: Sequence[str], position: int) -> bool:
    return tokens[position + 1] in {"=", "+="} or ends_type(tokens[position - 1])


def _find_initial_literal(tokens: Sequence[str], position: int) -> str | None:
    """Return the literal of `String name = "literal";`, given the position of the name."""
    type_name, _name, operator, value, terminator = tokens[position - 1 : position + 4]
    is_declaration = type_name == "String" and operator == "=" and terminator == ";"
    if is_declaration and is_text(value) and len(value) <= _FOLDED_MAX:
        return value
    return None


def _replace_constants(tokens: Sequence[str], constants: Mapping[str, str]) -> list[str]:
    """Put literals in place of constants and of `File.separator`."""
    replaced: list[str] = []
    for position, token in enumerate(tokens):
        if token == "separator" and _ends_with_file_qualifier(replaced):
            del replaced[-len(_FILE_QUALIFIER) :]
            replaced.append('"/"')
        elif token in constants and _is_variable_read(before=replaced[-1], after=tokens[position + 1]):
            replaced.append(constants[token])
        else:
            replaced.append(token)
    return replaced


def _ends_with_file_qualifier(tokens: list[str]) -> bool:
    """Whether tokens end with `File.`, without a package that would be left behind."""
    return _ends_with(tokens, _FILE_QUALIFIER) and not _ends_with(tokens, [".", *_FILE_QUALIFIER])


def _is_variable_read(before: str, after: str) -> bool:
    """Whether a name between these tokens is neither qualified, nor assigned, nor called."""
    return before not in {".", "::"} and after not in {"=", "("}


def _join_texts(tokens: Sequence[str]) -> list[str]:
    """Join the literals of a concatenation, and those that are successive parts of a path."""
    joined: list[str] = []
    in_path_call = [False]  # for the top level, and for each open bracket
    for position, token in enumerate(tokens):
        is_plain_text = is_text(token) and tokens[position + 1] != "."  # a method could change the text
        if is_plain_text and (literal := _extend_literal(joined, token, in_path_call=in_path_call[-1])):
            joined.pop()  # the `+` or the comma
            joined[-1] = literal
            continue
        joined.append(token)
        if token in {"(", "{"}:
            in_path_call.append(any(_ends_with(joined, call) for call in _PATH_CALLS))
        elif token in {")", "}"} and len(in_path_call) > 1:
            in_path_call.pop()
    return joined


def _extend_literal(preceding: Sequence[str], right: str, *, in_path_call: bool) -> str | None:
    """Return one literal for `left + right`, or for `left, right` in a path; None if they stay apart."""
    before_left, left, operator = preceding[-3:]
    if not is_text(left) or len(left) > _FOLDED_MAX:
        return None
    start = left.strip('"')
    rest = right.removeprefix('"')
    if operator == "+" and not _meet_at_delimiter(left, right):
        return f'"{start}{rest}'
    # The last branch of a conditional is not the only text that the next part may follow.
    is_whole_argument = before_left in {"(", ","}
    if operator == "," and in_path_call and is_whole_argument:
        separator = "/" if start else ""
        return f'"{start}{separator}{rest}'
    return None


def _meet_at_delimiter(left: str, right: str) -> bool:
    before_closing_quote = left[-2:-1]
    after_opening_quote = right[1:2]
    return before_closing_quote in _PATH_DELIMITERS or after_opening_quote in _PATH_DELIMITERS


def _ends_with(tokens: list[str], suffix: list[str]) -> bool:
    return tokens[-len(suffix) :] == suffix
