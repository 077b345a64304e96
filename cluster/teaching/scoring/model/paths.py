"""Paths within an assignment, and the patterns by which settings name them."""

from __future__ import annotations

import unicodedata
from collections.abc import Collection, Iterable
from fnmatch import fnmatchcase


def composed(name: str) -> str:
    """Return a name in Unicode NFC: macOS stores names decomposed."""
    return unicodedata.normalize("NFC", name)


def normalize_path(path: str) -> str:
    """Return a path from the settings with slashes, relative to the assignment."""
    return path.replace("\\", "/").strip("/").removeprefix("./")


def matches_pattern(path: str, patterns: Iterable[str]) -> bool:
    """Whether a pattern matches a file's path, its name, or a folder above it."""
    parts = path.split("/")
    candidates = [*("/".join(parts[:count]) for count in range(1, len(parts) + 1)), parts[-1]]
    return any(
        fnmatchcase(each, composed(normalize_path(pattern))) for pattern in patterns for each in candidates
    )


def find_clashing(own: Collection[str], supplied: Iterable[str]) -> set[str]:
    """Return the paths of `own` that are the folder of another file, or lie below a supplied file."""
    taken = set(supplied)
    folders = list_folders([*own, *taken])
    return {path for path in own if path in folders or not taken.isdisjoint(list_folders([path]))}


def list_folders(paths: Iterable[str]) -> set[str]:
    """Return all folders above some files."""
    return {path[:at] for path in paths for at, character in enumerate(path) if character == "/"}
