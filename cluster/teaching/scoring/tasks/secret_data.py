"""Decides which data files belong to hidden tests, by the string literals of the assignment's code.

A name may be computed, as in `"data/case" + i + ".txt"`. So a literal also counts for the folders in it, and
for the files whose names begin with it. In doubt, a file is secret: that costs details in feedback, but no
points.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

import attrs

from cluster.teaching.scoring.model.assignment import DataFile
from cluster.teaching.scoring.model.paths import matches_pattern

_SEPARATOR = re.compile(r"[/\\:]")
_PLACEHOLDER = re.compile(r"[%*?{]")
"""The start of a format specifier or of a wildcard."""

_WORD = re.compile(r"[^\W\d_]+|.")


@attrs.frozen
class DataUse:
    """The data files that students do not see, and that no visible code names.

    Attributes:
        secret: only hidden code names them, a folder above them, or the start of their names.
        unknown: the others.
    """

    secret: Sequence[DataFile]
    unknown: Sequence[DataFile]


def is_shown_data(file: DataFile, shown: Sequence[str]) -> bool:
    """Whether the students of an exercise see a data file."""
    return file.replaceable or matches_pattern(file.project_path, shown)


def classify_data(
    files: Sequence[DataFile], visible: set[str], hidden: set[str], shown: Sequence[str]
) -> DataUse:
    """Classify the files, given the literals of the visible code and those that only hidden code has."""
    name_counts = Counter(_split(file.path)[-1] for file in files)
    visible_paths = {_split(literal) for literal in visible}
    exact_paths: set[tuple[str, ...]] = set()
    candidates = []
    for file in files:
        mentions = visible_paths & _list_names(file, name_counts)
        exact_paths |= mentions
        if not mentions and not is_shown_data(file, shown):
            candidates.append(file)
    # A literal that names one file says nothing about the other files in its folder.
    visible_parts = _collect_parts(visible_paths - exact_paths)
    hidden_parts = _collect_parts(map(_split, hidden)) - visible_parts
    secret = []
    unknown = []
    for file in candidates:
        if hidden_parts.isdisjoint(_list_parts(file.path)):
            unknown.append(file)
        else:
            secret.append(file)
    return DataUse(secret, unknown)


def _split(path: str) -> tuple[str, ...]:
    return tuple(part for part in _SEPARATOR.split(path) if part not in {"", "."})


def _list_names(file: DataFile, counts: Counter[str]) -> set[tuple[str, ...]]:
    """Return the literals that mean this file: its paths, and their ends if no other file has its name."""
    names = set()
    for path in map(_split, file.paths):
        names.add(path)
        file_name = path[-1]
        if counts[file_name] == 1:
            names.update(path[start:] for start in range(len(path)))
    return names


def _collect_parts(literals: Iterable[tuple[str, ...]]) -> set[str]:
    """Return the names in these paths, and their starts before a placeholder: `case` of `case%d.txt`."""
    parts: set[str] = set()
    for literal in literals:
        for part in literal:
            fixed_start, *_rest = _PLACEHOLDER.split(part)
            parts |= {part, fixed_start}
    return parts


def _list_parts(path: str) -> Iterator[str]:
    """Yield the names in a path, and their starts: `case`, `case1` and `case1.` of `case1.txt`."""
    for name in _split(path):
        yield name
        # A number alone is more often a value of a test than the start of a name.
        starts = (name[: word.end()] for word in _WORD.finditer(name))
        yield from (start for start in starts if not start.isdigit())
