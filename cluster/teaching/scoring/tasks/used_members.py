"""Finds the members of some classes that other code uses, by their simple names."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence

from cluster.source.edits import apply_edits
from cluster.source.lexer import blank_range, strip_code
from cluster.source.members import Member, parse_members

_NAME = re.compile(r"(::\s*+)?([\w$]++)(\s*+\()?")


class SharedSources:
    """Sources of which different callers use different parts."""

    def __init__(self, sources: Iterable[str]) -> None:
        self._members = {text: parse_members(text).members for text in sources}
        every = [(text, member) for text, members in self._members.items() for member in members]
        self._methods = {name for _, each in every if each.parameters is not None for name in each.names}
        self._methods -= {name for _, each in every if each.parameters is None for name in each.names}
        self._words = {each: self._list_words(text[each.start : each.header_end]) for text, each in every}

    def _list_words(self, code: str) -> set[str]:
        """A variable that has a method's name does not use the method."""
        found = _NAME.findall(strip_code(code))
        return {name for reference, name, call in found if reference or call or name not in self._methods}

    def find_used(self, code: Iterable[str]) -> set[Member]:
        """Return the members that some code reaches. Initialisers and overrides come with their class."""
        caller = Member(0, 0, 0, None, (), is_plain=False)
        words = {caller: set[str]().union(*map(self._list_words, code)), **self._words}
        optional = {each for each in self._words if each.is_plain or each.has_own_members}
        return select_used(words, optional=optional, removed=())

    def keep(self, members: Collection[Member]) -> list[str]:
        """Return the sources with only these members."""
        pairs = self._members.items()
        return [blank_members(text, [each for each in own if each not in members]) for text, own in pairs]

    def remove(self, members: Collection[Member]) -> list[str]:
        """Return the sources without these members, except for types and imports."""
        inner = {each for each in members if each.owner and not each.has_own_members}
        return self.keep(self._words.keys() - inner)


def select_used(
    words: Mapping[Member, set[str]], *, optional: Collection[Member], removed: Collection[Member]
) -> set[Member]:
    """Return the members that remain, where an optional one remains only if a remaining one names it."""
    used: set[Member] = set()
    used_words: set[str] = set()
    pending = [member for member in words if member not in removed]
    while True:
        still_pending = []
        for member in pending:
            is_wanted = member not in optional or not used_words.isdisjoint(member.names)
            is_owner_used = member.owner is None or member.owner in used
            if is_wanted and is_owner_used:
                used.add(member)
                used_words |= words[member]
            else:
                still_pending.append(member)
        if len(still_pending) == len(pending):
            return used
        pending = still_pending


def blank_members(text: str, members: Sequence[Member]) -> str:
    """Return a source with spaces in place of some members, which are in the order of their offsets."""
    edits = []
    blanked_to = 0
    for member in members:
        if member.start >= blanked_to:  # otherwise its class is blank already
            edits.append(blank_range(text, member.start, member.end))
            blanked_to = member.end
    return apply_edits(text, edits)
