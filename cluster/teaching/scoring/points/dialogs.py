"""Explains failures of programs with dialogs or windows in input/output tests."""

from __future__ import annotations

from collections.abc import Iterable

from cluster.source.declarations import find_identifiers
from cluster.teaching.scoring.model.doubts import Answer
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.points.responses import ProgramOutcome

_EXCEPTION = "HeadlessException"


def lacks_screen(exception: str) -> bool:
    """Whether the first line of an exception is that of a dialog or a window in a headless JVM."""
    class_name, _colon, _message = exception.partition(":")
    return class_name.strip().removeprefix("java.awt.") == _EXCEPTION


def has_missed_screen(result: ProgramOutcome) -> bool:
    """Whether one of a job's input/output tests ended with such an exception."""
    return any(lacks_screen(run.message) for run in result.runs)


def offer_dialogs(settings: Settings, sources: Iterable[str]) -> list[Answer]:
    """Return the answer for a program with dialogs that its tests don't answer; otherwise none."""
    if settings.dialogs == "console" or not any("JOptionPane" in find_identifiers(text) for text in sources):
        return []
    return [Answer("Answer the dialogs of JOptionPane with the tests' input", {"dialogs": "console"})]


def describe_missing_screen(settings: Settings) -> str:
    """Return the note for the author of a program that `lacks_screen`."""
    if settings.dialogs == "console":
        return "the tests answer JOptionPane's dialogs only in a program without other windows or components"
    return "the tests have no dialogs or windows: read from System.in, and print to System.out"
