"""Decides which student of an exercise an entry of a class list is. The command and the gateway share it.

A student is an ID. A name never identifies one: it only shows that an ID may have changed its owner.

Without a terminal, `links` refuses changed identities. Two cases then get only a warning:
- A known name has a new ID, no other row has taken the old ID, and `--id` does not select another column. The
  student gets a new link.
- A known ID has a new name that shares a word with the old name, as when `Ann Lee` becomes `Ann Park`. The
  new name is accepted if no other row has the old name, and the ID column was chosen by a platform's
  structure or a usual heading.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence

import attrs

from cluster.api.exercises import TEXT_MAX
from cluster.errors import ConfigError

_WORD = re.compile(r"[^\W_]+")


class IdInUse(ConfigError):
    """An entry has the ID of another student."""


@attrs.frozen
class Entry:
    """A student of a class list.

    Attributes:
        earlier_id, earlier_name: what may be stored for the same row (`migrations.class_lists`).
        other_ids: the login, address or number in other columns.
    """

    id: str
    name: str
    earlier_id: str = ""
    earlier_name: str = ""
    other_ids: tuple[str, ...] = ()

    def has_id(self, identifier: str) -> bool:
        """Whether a stored ID is a spelling of this entry's."""
        return fold_id(identifier) in {fold_id(self.id), fold_id(self.earlier_id)}

    def has_name(self, name: str) -> bool:
        """Whether a stored name does not contradict this entry's."""
        return not (name and self.name) or is_same_name(name, self.name) or name == self.earlier_name


@attrs.frozen
class Change:
    """An entry that has the ID or the name of a known student, but not both.

    Attributes:
        is_ambiguous: another entry or known student has one of the names too.
    """

    entry: Entry
    known_id: str
    known_name: str
    is_ambiguous: bool = False

    def __str__(self) -> str:
        """Describe the change for the teacher."""
        if self.entry.has_id(self.known_id):
            return f"the ID {self.entry.id} was {self.known_name}, and is now {self.entry.name}"
        return f"{self.known_name or 'a student'} had the ID {self.known_id}, and now has {self.entry.id}"


Judge = Callable[[Change], bool | None]
"""Says whether the entry and the known student of a change are one person; None if nobody has decided."""


def fold_id(identifier: str) -> str:
    """Return an ID as it is compared: logins and addresses ignore case."""
    return unicodedata.normalize("NFC", identifier).casefold()


def split_words(text: str) -> list[str]:
    """Return the words of a name or a heading, in lower case and without accents."""
    decomposed = unicodedata.normalize("NFKD", text[:TEXT_MAX].casefold())
    return _WORD.findall("".join(char for char in decomposed if not unicodedata.combining(char)))


def is_same_name(first: str, second: str) -> bool:
    """Whether two names have the same words: `Lee, Ann` is `Ann Lee`."""
    return first == second or _sort_words(first) == _sort_words(second)


def _sort_words(name: str) -> str:
    return " ".join(sorted(split_words(name)))


def _group(ids: Iterable[str], key: Callable[[str], str]) -> dict[str, dict[str, None]]:
    groups: dict[str, dict[str, None]] = defaultdict(dict)
    for each in ids:
        groups[key(each)][each] = None
    return groups


def match_unchanged(entries: Sequence[Entry], known: Mapping[str, str]) -> dict[int, str]:
    """Return the known ID of each entry whose ID and name both fit. An exact spelling has precedence.

    Args:
        known: the names of the exercise's students, by their IDs.
    """
    matches: dict[int, str] = {}
    free = dict(known)
    spellings = {folded: next(iter(ids)) for folded, ids in _group(known, fold_id).items()}
    lookups: tuple[Callable[[Entry], str], ...] = (
        lambda entry: entry.id,
        lambda entry: entry.earlier_id,
        lambda entry: spellings.get(fold_id(entry.id), ""),
    )
    for lookup in lookups:
        for at, entry in enumerate(entries):
            if at not in matches and (known_id := lookup(entry)) in free and entry.has_name(free[known_id]):
                matches[at] = known_id
                del free[known_id]
    return matches


def reconcile(entries: Sequence[Entry], known: Mapping[str, str], is_same: Judge) -> dict[int, str]:
    """Return the known ID of each entry that is a known student. The others are new, or undecided.

    Args:
        known: the names of the exercise's students, by their IDs.

    Raises:
        IdInUse: an entry has the ID of a known student who is another person, and keeps that ID.
    """
    matches = match_unchanged(entries, known)
    free = {each: known[each] for each in known.keys() - {*matches.values()}}
    changed = {at: entry for at, entry in enumerate(entries) if at not in matches}
    matches |= _match_people(changed, free, is_same)
    spellings = {fold_id(each): each for each in free}
    open_names = {_sort_words(entry.name) for at, entry in changed.items() if at not in matches}
    for at, entry in changed.items():
        ids = (entry.id, spellings.get(fold_id(entry.id), ""), entry.earlier_id)
        if (owner := next((each for each in ids if each in free), None)) is None:
            continue
        change = Change(entry, owner, free[owner], is_ambiguous=_sort_words(free[owner]) in open_names)
        if answer := at not in matches and is_same(change):
            matches[at] = owner
            del free[owner]
        elif answer is not None and fold_id(owner) == fold_id(entry.id):
            raise IdInUse(
                f"{entry.name or 'a student'} cannot get the ID {entry.id}: {free[owner] or 'another'} "
                "has it, with a link and attempts. Use IDs that are not given out twice"
            )
    return matches


def _match_people(entries: Mapping[int, Entry], free: dict[str, str], is_same: Judge) -> dict[int, str]:
    """Find known students with new IDs by their other IDs or their names, and remove them from `free`."""
    by_id = _group(sorted(free), fold_id)
    by_name = _group(sorted(free), lambda each: _sort_words(free[each]))
    counts = Counter(_sort_words(entry.name) for entry in entries.values())
    matches: dict[int, str] = {}
    rejected = set()

    def ask(at: int, candidates: Iterable[str], *, is_ambiguous: bool) -> None:
        for each in candidates:
            if each in free and at not in matches and (at, each) not in rejected:
                if is_same(Change(entries[at], each, free[each], is_ambiguous)):
                    matches[at] = each
                    del free[each]
                    return
                rejected.add((at, each))

    for at, entry in entries.items():
        owners = [each for other in entry.other_ids for each in by_id.get(fold_id(other), ())]
        ask(at, (each for each in owners if each in free and entry.has_name(free[each])), is_ambiguous=False)
    for at, entry in entries.items():
        for name in dict.fromkeys(filter(None, map(_sort_words, (entry.name, entry.earlier_name)))):
            namesakes = by_name.get(name, {})
            ask(at, namesakes, is_ambiguous=len(namesakes) > 1 or counts[name] > 1)
    return matches
