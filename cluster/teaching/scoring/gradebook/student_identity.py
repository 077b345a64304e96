"""The rule for who a student of a class list is. The gateway enforces it, and previews ask its questions.

A student is an ID, in any letter case. A name never identifies one: it only shows that an ID may have changed
its owner. So the teacher decides about a known ID with another name, a known name with another ID, and the
return of a dropped student.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter, defaultdict
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from itertools import islice
from operator import attrgetter

import attrs

from cluster.errors import ConfigError
from cluster.teaching.api.exercises import TEXT_MAX

NAMESAKES_MAX = 20
"""Known students of one name who are offered for an entry. Asking about all pairs would be quadratic."""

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
    """An entry that has the ID or the name of a known student but not both, or that is a dropped student.

    Attributes:
        is_ambiguous: another entry or known student has one of the names too.
        is_return: the entry is the known student, who was dropped.
    """

    entry: Entry
    known_id: str
    known_name: str
    is_ambiguous: bool = False
    is_return: bool = False

    def __str__(self) -> str:
        """Describe the change for the teacher."""
        if self.is_return:
            student = f"{self.known_name} ({self.known_id})" if self.known_name else self.known_id
            return f"you have dropped {student}"
        if self.entry.has_id(self.known_id) and not self.entry.has_name(self.known_name):
            return f"the ID {self.entry.id} was {self.known_name}, and is now {self.entry.name}"
        return f"{self.known_name or 'a student'} had the ID {self.known_id}, and now has {self.entry.id}"

    @property
    def question(self) -> str:
        return f"{self}. {'Readmit this student' if self.is_return else 'Is this the same person'}?"


Judge = Callable[[Change], bool | None]
"""Answers the `question` of a change; None if nobody has decided."""


def fold_id(identifier: str) -> str:
    """Return an ID as it is compared: logins and addresses ignore case."""
    return unicodedata.normalize("NFC", identifier).casefold()


def split_words(text: str) -> list[str]:
    """Return the words of a name or a heading, in lower case and without accents."""
    decomposed = unicodedata.normalize("NFKD", text[:TEXT_MAX].casefold())
    return _WORD.findall("".join(char for char in decomposed if not unicodedata.combining(char)))


def is_same_name(first: str, second: str) -> bool:
    """Whether two names have the same words: `Lee, Ann` is `Ann Lee`."""
    return first == second or fold_name(first) == fold_name(second)


def fold_name(name: str) -> str:
    """Return a name as it is compared."""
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
    for lookup in (attrgetter("id"), attrgetter("earlier_id")):
        for at, entry in enumerate(entries):
            if at not in matches and (known_id := lookup(entry)) in free and entry.has_name(free[known_id]):
                matches[at] = known_id
                del free[known_id]
    spellings = _group(known, fold_id)
    fitting = {
        at: [each for each in spellings.get(fold_id(entry.id), ()) if entry.has_name(known[each])]
        for at, entry in enumerate(entries)
        if at not in matches and entry.id not in known
    }
    # Stored IDs may differ only in case, and a third spelling does not say which of them is meant.
    claims = Counter(each for ids in fitting.values() for each in ids)
    return matches | {
        at: ids[0] for at, ids in fitting.items() if len(ids) == 1 and claims[ids[0]] == 1 and ids[0] in free
    }


def reconcile(
    entries: Sequence[Entry], known: Mapping[str, str], is_same: Judge, dropped: Container[str] = ()
) -> dict[int, str]:
    """Return the known ID of each entry that is a known student. The others are new, or undecided.

    Args:
        known: the names of the exercise's students, by their IDs.
        is_same: is also asked about each match among the IDs of `dropped`; the caller acts on that answer.

    Raises:
        IdInUse: an entry has the ID of a known student who is another person, and keeps that ID.
    """
    matches = match_unchanged(entries, known)
    free = {each: known[each] for each in known.keys() - {*matches.values()}}
    changed = {at: entry for at, entry in enumerate(entries) if at not in matches}
    matches |= _match_people(changed, free, is_same)
    spellings = _group(sorted(free), fold_id)
    open_names = {fold_name(entry.name) for at, entry in changed.items() if at not in matches}
    for at, entry in changed.items():
        alike = spellings.get(fold_id(entry.id), {})
        ids = (entry.id, *alike, entry.earlier_id)
        if (owner := next((each for each in ids if each in free), None)) is None:
            continue
        is_ambiguous = fold_name(free[owner]) in open_names or (owner != entry.id and len(alike) > 1)
        if answer := at not in matches and is_same(Change(entry, owner, free[owner], is_ambiguous)):
            matches[at] = owner
            del free[owner]
        elif answer is not None and owner in alike and (owner == entry.id or matches.get(at) not in alike):
            raise IdInUse(
                f"{entry.name or 'a student'} cannot get the ID {entry.id}: {free[owner] or 'another'} "
                "has it, with a link and attempts. Give the new student another ID"
            )
    for at, known_id in sorted(matches.items()):
        if known_id in dropped:
            is_same(Change(entries[at], known_id, known[known_id], is_return=True))
    return matches


def _match_people(entries: Mapping[int, Entry], free: dict[str, str], is_same: Judge) -> dict[int, str]:
    """Find known students with new IDs by their other IDs or their names, and remove them from `free`."""
    by_id = _group(sorted(free), fold_id)
    by_name = _group(sorted(free), lambda each: fold_name(free[each]))
    counts = Counter(fold_name(entry.name) for entry in entries.values())
    shared = {name for name, ids in by_name.items() if len(ids) > 1}
    matches: dict[int, str] = {}
    rejected = set()

    def ask(at: int, candidates: Iterable[str], *, is_ambiguous: bool) -> None:
        for each in candidates:
            if each in free and at not in matches and (at, each) not in rejected:
                if is_same(Change(entries[at], each, free[each], is_ambiguous)):
                    matches[at] = each
                    del by_name[fold_name(free.pop(each))][each]
                    return
                rejected.add((at, each))

    for at, entry in entries.items():
        owners = [each for other in entry.other_ids for each in by_id.get(fold_id(other), ())]
        ask(at, (each for each in owners if each in free and entry.has_name(free[each])), is_ambiguous=False)
    for at, entry in entries.items():
        for name in dict.fromkeys(filter(None, map(fold_name, (entry.name, entry.earlier_name)))):
            namesakes = list(islice(by_name.get(name, ()), NAMESAKES_MAX))
            ask(at, namesakes, is_ambiguous=name in shared or counts[name] > 1)
    return matches
