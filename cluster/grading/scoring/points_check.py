"""Finds tags that look like points but give none."""

from __future__ import annotations

import re
from collections.abc import Iterator

from cluster.api.points import points_in
from cluster.grading.model.assignment import Assignment
from cluster.java_source import normalize, scan_tokens

_TAG_OPENING = re.compile(r"@Tag\s*\(\s*\Z")
_POINTS = re.compile(r"po?i?nts?|pts", re.IGNORECASE)


def check_tags(assignment: Assignment) -> Iterator[str]:
    """Yield a warning for each malformed points tag."""
    for file, text in assignment.tests.items():
        for line, tag in _find_tags(text):
            if _POINTS.search(tag) and points_in(tag) is None:
                yield f"{file}:{line}: `{tag}` gives no points: write `points=3`, without spaces"


def _find_tags(source: str) -> Iterator[tuple[int, str]]:
    """Yield the line and the value of each `@Tag` in the code of a source."""
    text, code, position = normalize(source), "", 0
    for token in scan_tokens(source):
        code += text[position : token.start]
        position = token.start + len(token.text)
        if not token.text.startswith("/"):
            if _TAG_OPENING.search(code):
                yield text.count("\n", 0, token.start) + 1, token.text.strip('"')
            code = ""
