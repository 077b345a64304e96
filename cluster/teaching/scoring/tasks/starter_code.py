"""Tells the forbidden uses of unchanged starter code from those that a student wrote."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from cluster.source.declarations import read_declarations
from cluster.source.lexer import tokenize
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.points.responses import Reason
from cluster.wire.jobs import OTHER_PLACES_MAX, SourceLine, UnverifiedKind

_LINE_END = re.compile(r"\r\n?|\n")
_LINES_MAX = 65_535
"""A class file has no number for a later line, so a use there seems to be elsewhere."""


class _Member(NamedTuple):
    """A member of a top-level class, or the class's head, with the offsets of its first and last token."""

    tokens: tuple[str, ...]
    first_offset: int
    last_offset: int


class StarterCode:
    """The sources that an assignment gives to students, who may change them."""

    def __init__(self, assignment: Assignment) -> None:
        self._sources = assignment.select(Role.STUDENT, Role.FALLBACK)

    def mark(
        self, sources: Mapping[str, str], reasons: Sequence[Reason], *, has_errors: bool = False
    ) -> tuple[Reason, ...]:
        """Mark the reasons that only unchanged members have; give the others a place of the student's.

        After a syntax error, javac may see code that the lexer does not. So with errors, a use that runs is
        the student's.
        """
        unchanged: set[SourceLine] = set()
        for name in {place.file for reason in reasons for place in reason.places} & sources.keys():
            unchanged.update(SourceLine(name, line) for line in self._list_unchanged_lines(sources[name]))
        marked = []
        for reason in reasons:
            own_places = [place for place in reason.places if place not in unchanged]
            if reason.kind != UnverifiedKind.API or (has_errors and reason.allowed):
                marked.append(reason)
            elif own_places:
                first, *others = own_places
                marked.append(replace(reason, file=first.file, line=first.line, others=tuple(others)))
            else:
                lists_all_places = len(reason.others) < OTHER_PLACES_MAX  # or the student's may be missing
                marked.append(replace(reason, is_starter=lists_all_places))
        return tuple(marked)

    def _list_unchanged_lines(self, text: str) -> set[int]:
        """Return the lines on which all code belongs to members that the starter code has too."""
        types = read_declarations(text).types
        originals = [source.text for source in self._sources if not source.types.isdisjoint(types)]
        line_ends = [found.end() for found in _LINE_END.finditer(text)]
        if not originals or len(line_ends) >= _LINES_MAX:
            return set()
        given = {member.tokens for original in originals for member in _split_members(original)}
        unchanged: set[int] = set()
        changed: set[int] = set()
        for member in _split_members(text):
            first_line = bisect_right(line_ends, member.first_offset) + 1
            last_line = bisect_right(line_ends, member.last_offset) + 1
            (unchanged if member.tokens in given else changed).update(range(first_line, last_line + 1))
        return unchanged - changed


def _split_members(text: str) -> Iterator[_Member]:
    tokens = tokenize(text)
    start = 0
    depth = 0
    for end, token in enumerate(tokens, start=1):
        depth += (token.text == "{") - (token.text == "}")
        ends_member = depth <= 1 and token.text in {"{", "}", ";"}
        if ends_member or end == len(tokens):
            texts = tuple(part.text for part in tokens[start:end])
            yield _Member(texts, first_offset=tokens[start].start, last_offset=token.start)
            start = end
