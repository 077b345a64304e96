"""Decides the files that both `student_files` and `provided_files` match: the narrower entry wins."""

from __future__ import annotations

import glob
from collections.abc import Collection, Iterable
from posixpath import basename

import attrs
import msgspec

from cluster.formatting import abbreviate
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, Notice, confirm
from cluster.teaching.scoring.model.paths import composed, matches_pattern, normalize_path
from cluster.teaching.scoring.model.settings import FILE, Settings


@attrs.frozen
class _Entry:
    """An entry of a list with the files that it matches. It `is_name` unless it is a folder or a pattern."""

    text: str
    paths: frozenset[str]
    is_name: bool

    def is_narrower(self, other: _Entry) -> bool:
        """Whether it is an exception from the other entry."""
        if self.paths == other.paths:
            return self.is_name and not other.is_name
        return self.paths < other.paths


def settle_overlaps(settings: Settings, paths: Collection[str], warnings: list[Notice]) -> Settings:
    """Return the settings with a `provided_files` that spares the exceptions in `student_files`.

    Everything else, also an exercise's gateway, can then let `provided_files` take precedence.
    """
    if not settings.student_files or not settings.provided_files:
        return settings
    written = _read_entries(settings.student_files, paths)
    texts: list[str] = []
    for entry in _read_entries(settings.provided_files, paths):
        spared = {path for other in written if other.is_narrower(entry) for path in other.paths}
        texts += map(glob.escape, sorted(entry.paths - spared)) if spared else [entry.text]
        for other in written:
            is_decided = other.is_narrower(entry) or entry.is_narrower(other)
            if not is_decided and (shared := (entry.paths & other.paths) - spared):
                names = abbreviate(sorted(shared))
                cause = f"{FILE}: {names} is under both `provided_files` and `student_files`"
                provided = confirm(f"provided {min(shared)}", "It is provided")
                remove = Answer("Students write it: remove it from `provided_files`")
                warnings.append(Doubt(cause, (provided, remove), code=codes.UNCLEAR_ROLE))
    return msgspec.structs.replace(settings, provided_files=tuple(dict.fromkeys(texts)))


def _read_entries(texts: Iterable[str], paths: Collection[str]) -> list[_Entry]:
    entries = []
    for text in texts:
        matched = frozenset(path for path in paths if matches_pattern(path, [text]))
        name = composed(normalize_path(text))
        entries.append(_Entry(text, matched, all(name in {path, basename(path)} for path in matched)))
    return entries
