"""Removes from javac's messages the quoted lines that may belong to hidden tests.

The run of the visible tests still has the initialisers, and each member whose name a visible test mentions.
"""

from __future__ import annotations

import re

from cluster.source.junit_source import Outline
from cluster.source.lexer import blank_comments
from cluster.teaching.scoring.model.assignment import Role
from cluster.teaching.scoring.points.rubric import Rubric

_HEADER = re.compile(r"(?P<file>[^:\s]+\.java):(?P<line>\d{1,9}): ")
"""The start of a message. Its next line is the excerpt; the caret after that may have been cut off."""


def hide_excerpts(messages: str, rubric: Rubric) -> str:
    """Return the messages without excerpts of tests and provided sources, except those of visible tests."""
    tests = {source.name for source in rubric.assignment.select(Role.TEST, Role.PROVIDED)}
    if not rubric.has_hidden_units or not any(name in messages for name in tests):
        return messages
    visible_lines = _list_visible_lines(rubric)
    kept = []
    follows_secret_header = False
    follows_excerpt = False
    for line in messages.split("\n"):
        header = _HEADER.match(line)
        is_excerpt = follows_secret_header and header is None
        is_caret = follows_excerpt and line.strip() == "^"
        if not is_excerpt and not is_caret:
            kept.append(line)
        follows_excerpt = is_excerpt
        follows_secret_header = False
        if header and header["file"] in tests:
            follows_secret_header = (header["file"], int(header["line"])) not in visible_lines
    return "\n".join(kept)


def _list_visible_lines(rubric: Rubric) -> set[tuple[str, int]]:
    """Return the file and the number of each line of the visible test methods."""
    texts = {name: blank_comments(text) for name, text in rubric.assignment.tests.items()}
    outline = Outline(texts.values())
    visible = (item.unit for item in rubric.items if item.unit and not item.hidden)
    methods = {method for unit in visible for method in outline.find_methods(*unit.overload_key)}
    lines = set()
    for (name, text), members in zip(texts.items(), outline.members, strict=True):
        for method in methods.intersection(members):
            last = text.count("\n", 0, method.end) + 1
            first = last - text[method.start : method.end].lstrip().count("\n")
            lines |= {(name, line) for line in range(first, last + 1)}
    return lines
