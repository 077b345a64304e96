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

from cluster.assessment.model.assignment import DataFile
from cluster.assessment.model.paths import matches_pattern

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
    counts = Counter(_split(file.paths[0])[-1] for file in files)
    names = {file.paths: _list_names(file, counts) for file in files}
    literals = {_split(literal) for literal in visible}
    exact = literals.intersection(name for each in names.values() for name in each)
    # A literal that names one file says nothing about the other files in its folder.
    only_hidden = _collect_parts(map(_split, hidden)) - _collect_parts(literals - exact)
    secret = []
    unknown = []
    for file in files:
        if is_shown_data(file, shown) or not exact.isdisjoint(names[file.paths]):
            continue
        if only_hidden.isdisjoint(_list_parts(file.paths[0])):
            unknown.append(file)
        else:
            secret.append(file)
    return DataUse(secret, unknown)


def _split(path: str) -> tuple[str, ...]:
    return tuple(part for part in _SEPARATOR.split(path) if part not in {"", "."})


def _list_names(file: DataFile, counts: Counter[str]) -> set[tuple[str, ...]]:
    """Return the literals that mean this file: its paths, and their ends if no other file has its name."""
    paths = {_split(path) for path in file.paths}
    return paths | {path[at:] for path in paths if counts[path[-1]] == 1 for at in range(len(path))}


def _collect_parts(literals: Iterable[tuple[str, ...]]) -> set[str]:
    parts = {part for literal in literals for part in literal}
    return parts | {_PLACEHOLDER.split(part)[0] for part in parts}


def _list_parts(path: str) -> Iterator[str]:
    """Yield the names in a path, and their starts: `case`, `case1` and `case1.` of `case1.txt`."""
    for name in _split(path):
        yield name
        # A number alone is more often a value of a test than the start of a name.
        starts = (name[: word.end()] for word in _WORD.finditer(name))
        yield from (start for start in starts if not start.isdigit())
