"""Explains failures of programs with dialogs or windows in input/output tests."""

from __future__ import annotations

from collections.abc import Iterable

from cluster.io_tests.dialogs import has_dialogs
from cluster.teaching.scoring.model.doubts import Answer
from cluster.teaching.scoring.model.settings import Settings

_OTHER_WINDOWS = (
    "the tests answer JOptionPane's dialogs only in a program without other windows or components"
)
_NO_WINDOWS = "the tests have no dialogs or windows: read from System.in, and print to System.out"
SCREEN_NOTES = (_OTHER_WINDOWS, _NO_WINDOWS)


def offer_dialogs(settings: Settings, sources: Iterable[str]) -> list[Answer]:
    """Return the answer for a program with dialogs that its tests don't answer; otherwise none."""
    if settings.dialogs == "console" or not has_dialogs(sources):
        return []
    return [Answer("Answer the dialogs of JOptionPane with the tests' input", {"dialogs": "console"})]


def describe_missing_screen(settings: Settings) -> str:
    """Return the note for the author of a program that `lacks_screen`."""
    return _OTHER_WINDOWS if settings.dialogs == "console" else _NO_WINDOWS
