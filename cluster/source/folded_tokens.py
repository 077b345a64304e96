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
    return _join_texts(_replace_constants(tokens, _find_constants(tokens)))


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
    tokens = [";"]
    end = -1
    for token in tokenize(source):
        if token.start == end and tokens[-1] + token.text in _OPERATORS:
            tokens[-1] += token.text
        else:
            tokens.append(token.text)
        end = token.end
    return tokens


def _find_constants(tokens: Sequence[str]) -> dict[str, str]:
    """Return the literal of each name that the whole program declares once, and never assigns again."""
    bindings: Counter[str] = Counter()
    literals = {}
    for position, token in enumerate(tokens):
        if token == "->":
            bindings.update(list_lambda_parameters(tokens, position))
        elif is_name(token) and (tokens[position + 1] in {"=", "+="} or ends_type(tokens[position - 1])):
            bindings[token] += 1
            kind, _name, operator, value, end = tokens[position - 1 : position + 4]
            if (kind, operator, end) == ("String", "=", ";") and is_text(value) and len(value) <= _FOLDED_MAX:
                literals[token] = value
    return {name: literal for name, literal in literals.items() if bindings[name] == 1}


def _replace_constants(tokens: Sequence[str], constants: Mapping[str, str]) -> list[str]:
    replaced: list[str] = []
    for position, token in enumerate(tokens):
        if token == "separator" and replaced[-2:] == ["File", "."] and replaced[-3] != ".":
            replaced[-2:] = ['"/"']
        elif (
            token in constants and replaced[-1] not in {".", "::"} and tokens[position + 1] not in {"=", "("}
        ):
            replaced.append(constants[token])
        else:
            replaced.append(token)
    return replaced


def _join_texts(tokens: Sequence[str]) -> list[str]:
    """Join the literals of a concatenation, and those that are successive parts of a path."""
    joined: list[str] = []
    in_path = [False]
    for position, token in enumerate(tokens):
        is_second = is_text(token) and is_text(joined[-2]) and tokens[position + 1] != "."
        if is_second and len(joined[-2]) <= _FOLDED_MAX:
            # The last branch of a conditional is not the only text that the next part may follow.
            is_part = joined[-1] == "," and in_path[-1] and joined[-3] in {"(", ","}
            is_separate = not _PATH_DELIMITERS.isdisjoint(joined[-2][-2:-1] + token[1:2])
            if is_part or (joined[-1] == "+" and not is_separate):
                first = joined[-2].strip('"')
                separator = "/" if is_part and first else ""
                joined[-2:] = [f'"{first}{separator}{token[1:]}']
                continue
        joined.append(token)
        if token in {"(", "{"}:
            in_path.append(any(joined[-len(call) :] == call for call in _PATH_CALLS))
        elif token in {")", "}"} and len(in_path) > 1:
            in_path.pop()
    return joined
