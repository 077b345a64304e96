"""Finds the source line of a method that was meant as an entry point."""

from __future__ import annotations

import re
from collections.abc import Sequence

import msgspec

from cluster.java.compile.entry_errors import NoEntry
from cluster.wire.hints import Hint
from cluster.wire.jobs import Source

_LINES_MAX = 200
"""Lines searched above a method's first statement."""
_LINE_MAX = 500


def locate_hint(failure: NoEntry, sources: Sequence[Source]) -> Hint:
    """Return the hint with file and line of the method's declaration, if it is about a method of the sources.

    A class file has only the lines of statements, so the declaration is searched above the first one.
    """
    place = failure.place
    if place is None:
        return failure.hint
    file_name = place.path.rpartition("/")[2]
    named = [each for each in sources if each.name.rpartition("/")[2] == file_name]
    in_package = [each for each in named if f"/{each.name}".endswith(f"/{place.path}")]
    candidates = in_package or named or [each for each in sources if not each.name]
    if not candidates:
        return failure.hint
    source = min(candidates, key=lambda each: len(each.name))
    lines = source.text.split("\n", place.line)[: place.line]
    declaration = re.compile(rf"(?!\s*(?://|/?\*)).*[\w\]>]\s+{place.method}\s*\(")
    above = range(len(lines), max(len(lines) - _LINES_MAX, 0), -1)
    line = next((number for number in above if declaration.match(lines[number - 1][:_LINE_MAX])), place.line)
    return msgspec.structs.replace(failure.hint, file=source.name or file_name, line=line)
