"""Removes from javac's messages the quoted lines that may belong to hidden tests.

The run of the visible tests still has the initialisers, and each member whose name a visible test mentions.
"""

from __future__ import annotations

import re

from cluster.assessment.model.assignment import Role
from cluster.assessment.scoring.rubric import Rubric
from cluster.source.junit_source import Outline
from cluster.source.lexer import blank_comments

_HEADER = re.compile(r"([^:\s]+\.java):(\d{1,9}): ")
"""The start of a message. Its next line is the excerpt; the caret after that may have been cut off."""


def hide_excerpts(messages: str, rubric: Rubric) -> str:
    """Return the messages without excerpts of tests and provided sources, except those of visible tests."""
    tests = {source.name for source in rubric.assignment.select(Role.TEST, Role.PROVIDED)}
    if not rubric.has_hidden_units or not any(name in messages for name in tests):
        return messages
    shown = _list_visible_lines(rubric)
    lines = messages.split("\n")
    headers = {at: found for at, found in enumerate(map(_HEADER.match, lines)) if found}
    places = {at: (found[1], int(found[2])) for at, found in headers.items() if found[1] in tests}
    hidden = {at + 1 for at, place in places.items() if place not in shown} - headers.keys()
    carets = {at for at, line in enumerate(lines) if at - 1 in hidden and line.strip() == "^"}
    return "\n".join(line for at, line in enumerate(lines) if at not in hidden and at not in carets)


def _list_visible_lines(rubric: Rubric) -> set[tuple[str, int]]:
    texts = {name: blank_comments(text) for name, text in rubric.assignment.tests.items()}
    outline = Outline(texts.values())
    visible = (item.unit for item in rubric.items if item.unit and not item.hidden)
    methods = {method for unit in visible for method in outline.find_methods(*unit[:3])}
    lines = set()
    for (name, text), members in zip(texts.items(), outline.members, strict=True):
        for method in methods.intersection(members):
            last = text.count("\n", 0, method.end) + 1
            first = last - text[method.start : method.end].lstrip().count("\n")
            lines |= {(name, line) for line in range(first, last + 1)}
    return lines
