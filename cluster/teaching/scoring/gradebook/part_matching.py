"""Finds out which part of a new version each marked part of an older version has become. Pure.

A folder does not say that `Style` was renamed to `Code style`, so the parts are compared. The teacher's
answers come first, then equal names, and then similar names. Any other part is left to the teacher, even if
a new part has its maximum: `Documentation` may replace `Design`, and must then not get its marks.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from difflib import SequenceMatcher

Parts = Mapping[str, float]
"""The maximums of a version's parts, in the order of assignment.yml."""

_SIMILARITY_MIN = 0.8
"""The share of equal letters in a misspelt word, as in `Stlye` and `Style`."""


def match_parts(
    old: Parts, new: Parts, answers: Mapping[str, str | None], returning: Collection[str] = ()
) -> dict[str, str | None]:
    """Return the new name of each old part that has a clear successor, and None for a confirmed removal.

    Args:
        answers: the teacher's decisions, in the form of the result.
        returning: names that still have marks from an earlier version. No rename to them is guessed.
    """
    matched = {name: answers[name] for name in old if name in answers}
    doubtful = [name for name in old if name in new and _may_have_moved(name, old, new)]
    taken = {*matched.values(), *doubtful}
    matched |= {name: name for name in old if name in new and name not in matched and name not in taken}
    if any(name not in matched for name in doubtful):
        return matched
    gone = [name for name in old if name not in matched]
    added = [name for name in new if name not in matched.values() and name not in returning]
    pairs = [(before, after) for before in gone for after in added if _is_similar(before, after)]
    return matched | {
        before: after
        for before, after in pairs
        if sum(each[0] == before or each[1] == after for each in pairs) == 1
    }


def _may_have_moved(name: str, old: Parts, new: Parts) -> bool:
    """Whether a name may now stand for another part, because it has that part's position and maximum."""
    previous = dict(enumerate(old)).get([*new].index(name), name)
    return old[name] != new[name] == old[previous]


def _is_similar(one: str, other: str) -> bool:
    """Whether all words of one name occur in the other, apart from letter case and typing errors.

    Numbers must be equal, because `Task 1` and `Task 2` are different parts.
    """
    fewer, more = sorted((re.findall(r"[^\W\d_]+|\d+", each.casefold()) for each in (one, other)), key=len)
    if not fewer or re.findall(r"\d+", one) != re.findall(r"\d+", other):
        return False
    return "".join(fewer) == "".join(more) or all(
        any(SequenceMatcher(None, word, each).ratio() >= _SIMILARITY_MIN for each in more) for word in fewer
    )
