"""The roles of folders among submissions, by their names."""

from __future__ import annotations

import re

from cluster.projects.layout import BUILD_FOLDERS

TESTS = frozenset({"test", "tests"})
"""Names of the folder of tests beside a program's packages."""

SOURCE_FOLDERS = frozenset({"src", "main", "java", "source", "sources"})
"""Names of folders at the top of a project."""

LATE = re.compile(
    r"(?<![^\W\d_])(late|resubmi\w+|nachgereicht|nachz\w+|verspätet)(?![^\W\d_])", re.IGNORECASE
)
"""Words in the name of a folder with late or repeated submissions."""

_CLASSES = frozenset(
    {"students", "submissions", "handins", "class", "export", "studenten", "abgaben", "einreichungen"}
)
_COLLECTIONS = _CLASSES | {"submission", "submitted", "handin", "exercise", "abgabe"}
_HAND_IN = re.compile(r"(?:hand|turn)(?:ed)?[\W_]*in")
_DOWNLOAD = re.compile(r".+-.+-\d+( ?\(\d+\))?|gradebook_.+|assignment_\d+_export")
"""The names that Moodle, Blackboard and Gradescope give to an export."""

_VERSION = re.compile(r"(starter|skeleton|template|vorlage|backup|old|copy|version|v)([\W\d_].*)?")


def is_collection(name: str) -> bool:
    """Whether a folder holds submissions, and identifies no student. `ann-late` may be a student."""
    words = _list_words(name)
    return words <= _COLLECTIONS and (bool(words) or bool(LATE.search(name)))


def is_class(name: str) -> bool:
    """Whether a folder holds the submissions of several students."""
    return is_collection(name) and _list_words(name) <= _CLASSES


def is_export(name: str) -> bool:
    """Whether a folder is named like an unpacked export."""
    return is_collection(name) or bool(_DOWNLOAD.fullmatch(name))


def is_project_part(name: str) -> bool:
    """Whether a folder may have a copy of the sources in a student's project."""
    lower = name.lower()
    return lower in BUILD_FOLDERS or lower in TESTS or bool(_VERSION.fullmatch(lower))


def _list_words(name: str) -> set[str]:
    text = _HAND_IN.sub("handin", LATE.sub("", name.casefold()))
    return {*re.split(r"[\W\d_]+", text)} - {""}
