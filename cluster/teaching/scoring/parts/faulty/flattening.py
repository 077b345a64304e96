"""Removes the comments and the layout of a Java source."""

from __future__ import annotations

from cluster.source.lexer import tokenize


def flatten(source: str) -> str:
    """Return a source on one line, apart from its text blocks, so that line numbers tell nothing about it."""
    parts: list[str] = []
    position = 0
    for token in tokenize(source):
        if parts and token.start > position:
            parts.append(" ")
        parts.append(source[token.start : token.end])
        position = token.end
    return "".join(parts)


def split_tokens(source: str) -> tuple[str, ...]:
    """Return the tokens of a source. Unlike `fingerprint`, they keep imports, and spaces in literals."""
    return tuple(token.text for token in tokenize(source.replace("\r\n", "\n")))
