"""Tells the forbidden uses of unchanged starter code from those that a student wrote."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property

from msgspec.structs import replace

from cluster.assessment.model.assignment import Assignment, Role, SourceFile
from cluster.assessment.scoring.responses import Reason
from cluster.source.declarations import read_declarations
from cluster.source.java_text import fingerprint
from cluster.source.lexer import tokenize
from cluster.wire.jobs import OTHER_PLACES_MAX, SourceLine, UnverifiedKind

_LINE_END = re.compile(r"\r\n?|\n")
_LINES_MAX = 65_535
"""A class file has no number for a later line, so a use there seems to be elsewhere."""

_Member = tuple[str, ...]
"""The tokens of a member of a top-level class, or of the class's head."""


class StarterCode:
    """The sources that an assignment gives to students, who may change them."""

    def __init__(self, assignment: Assignment) -> None:
        self._sources = assignment.select(Role.STUDENT, Role.FALLBACK)

    @cached_property
    def _by_fingerprint(self) -> dict[tuple[str, str], SourceFile]:
        return {_identify(source.text): source for source in self._sources}

    def find_unchanged(self, sources: Mapping[str, str], reasons: Sequence[Reason]) -> dict[str, SourceFile]:
        """Return the originals of the submitted files that are unchanged and have a forbidden use."""
        files = {
            place.file
            for reason in reasons
            if reason.kind == UnverifiedKind.API and not reason.allowed
            for place in reason.places
        }
        originals = {
            name: self._by_fingerprint.get(_identify(sources[name])) for name in files & sources.keys()
        }
        return {name: original for name, original in sorted(originals.items()) if original}

    def mark(
        self, sources: Mapping[str, str], reasons: Sequence[Reason], *, has_errors: bool = False
    ) -> tuple[Reason, ...]:
        """Mark the reasons that only unchanged members have; give the others a place of the student's.

        After a syntax error, javac may see code that the lexer does not. So with errors, a use that runs is
        the student's.
        """
        files = {place.file for reason in reasons for place in reason.places} & sources.keys()
        unchanged = {
            SourceLine(name, line) for name in files for line in self._list_unchanged_lines(sources[name])
        }
        marked = []
        for reason in reasons:
            own = [place for place in reason.places if place not in unchanged]
            if reason.kind != UnverifiedKind.API or (has_errors and reason.allowed):
                marked.append(reason)
            elif own:
                marked.append(replace(reason, file=own[0].file, line=own[0].line, others=tuple(own[1:])))
            else:  # a full list may lack the student's use
                marked.append(replace(reason, is_starter=len(reason.others) < OTHER_PLACES_MAX))
        return tuple(marked)

    def _list_unchanged_lines(self, text: str) -> set[int]:
        """Return the lines on which all code belongs to members that the starter code has too."""
        types = read_declarations(text).types
        originals = [source.text for source in self._sources if not source.types.isdisjoint(types)]
        line_ends = [found.end() for found in _LINE_END.finditer(text)]
        if not originals or len(line_ends) >= _LINES_MAX:
            return set()
        given = {member for original in originals for member, _start, _end in _split_members(original)}
        unchanged: set[int] = set()
        changed: set[int] = set()
        for member, start, end in _split_members(text):
            lines = range(bisect_right(line_ends, start) + 1, bisect_right(line_ends, end) + 2)
            (unchanged if member in given else changed).update(lines)
        return unchanged - changed


def _identify(text: str) -> tuple[str, str]:
    return read_declarations(text).package, fingerprint(text)


def _split_members(text: str) -> Iterator[tuple[_Member, int, int]]:
    """Yield each member with the offsets of its first and its last token."""
    tokens = tokenize(text)
    first = 0
    depth = 0
    for at, token in enumerate(tokens):
        depth += {"{": 1, "}": -1}.get(token.text, 0)
        if (depth <= 1 and token.text in {"{", "}", ";"}) or at == len(tokens) - 1:
            yield tuple(each.text for each in tokens[first : at + 1]), tokens[first].start, token.start
            first = at + 1
