"""Hints: likely causes of a program's failure, in a form for which each interface words its own remedy."""

from __future__ import annotations

import msgspec

NEWER_JAVA = "newer_java"
RELEASE_TOO_LOW = "release_too_low"
LIBRARY_LACKS = "library_lacks"
JUNIT_LACKS = "junit_lacks"
NULL_CONSOLE = "null_console"
WRONG_MAIN = "wrong_main"
SHORT_MAIN = "short_main"
SEVERAL_MAINS = "several_mains"
NO_ENTRY_POINT = "no_entry_point"
OTHER_MAIN = "other_main"
UNCHECKED_ASSERT = "unchecked_assert"
BARE_STATEMENTS = "bare_statements"
COMPACT_CLASS = "compact_class"
NEEDS_DISPLAY = "needs_display"
JAVAFX = "javafx"
NATIVE_WIDGETS = "native_widgets"
DISPLAY_UNAVAILABLE = "display_unavailable"
SILENT_SOUND = "silent_sound"

NOT_STARTED = frozenset({WRONG_MAIN, SHORT_MAIN, SEVERAL_MAINS, NO_ENTRY_POINT})
"""Codes of hints for a program that javac accepts, but that can't be started."""
OF_WINDOWS = frozenset({NEEDS_DISPLAY, JAVAFX, NATIVE_WIDGETS, DISPLAY_UNAVAILABLE, SILENT_SOUND})
"""Codes of hints for a program whose windows or dialogs can't be shown, or whose sound is not played."""


class Hint(msgspec.Struct, frozen=True):
    """A likely cause of a failure, or a reason to doubt a success.

    Attributes:
        code: the kind of cause. Later releases may add codes.
        message: the cause, and what to change in the program. Backticks enclose code. It names no flag, field
            or setting, so that any interface can show it.
        parameters: the values that a remedy needs; they depend on the code.
        file: the source with the cause; empty if unknown.
        line: its line, from 1; 0 if unknown.
        remedy: what to change in the HTTP request or in the cluster; empty if only the program must change.
    """

    code: str
    message: str
    parameters: dict[str, str | int] = {}
    file: str = ""
    line: int = 0
    remedy: str = ""


def quote_code(text: str) -> str:
    """Return a text for a place without formatting, with code in quotes as in javac's messages."""
    return text.replace("`", "'")
