"""Recognises a program that fails because a test has no screen for its dialogs or windows."""

from __future__ import annotations

from collections.abc import Iterable

from cluster.source.declarations import find_identifiers


def lacks_screen(exception: str) -> bool:
    """Whether the first line of an exception is that of a dialog or a window in a headless JVM."""
    return exception.partition(":")[0].strip().removeprefix("java.awt.") == "HeadlessException"


def has_dialogs(sources: Iterable[str]) -> bool:
    """Whether a program uses the dialogs that a test's input can answer."""
    return any("JOptionPane" in find_identifiers(text) for text in sources)
