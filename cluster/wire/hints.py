"""Hints: likely causes of a program's failure, in a form for which each interface words its own remedy."""

from __future__ import annotations

import msgspec

NEWER_JAVA = "newer_java"
"""The program uses syntax or a common API of a newer release. javac prints simple class names, so a program's
own `List` without `getFirst` can get this hint too. Parameters: the releases `needed` and `used`, and `java`
if the cluster has a suitable JDK."""
RELEASE_TOO_LOW = "release_too_low"
"""The JDK has the feature, but the option `release` is lower. Parameters: the releases `needed` and
`used`."""
PREVIEW_FEATURE = "preview_feature"
"""The program uses a preview feature or a preview API of its JDK, and `java.preview` is not set."""
LIBRARY_LACKS = "library_lacks"
"""The cluster's version of a library lacks an API. Parameters: `library` and `version`. See
docs/reference/http/files.md#the-clusters-libraries."""
JUNIT_LACKS = "junit_lacks"
"""The cluster's version of JUnit lacks an API. A jar can't replace JUnit. Parameters: `library` and
`version`."""
NULL_CONSOLE = "null_console"
"""The program has failed because `System.console()` is null."""
WRONG_MAIN = "wrong_main"
"""`main` is not static or not public, or has the wrong case, parameters or return type."""
SHORT_MAIN = "short_main"
"""A class has `void main()`, which needs Java 25. The parameters are those of `newer_java`."""
SEVERAL_MAINS = "several_mains"
"""Several classes could be started."""
NO_ENTRY_POINT = "no_entry_point"
"""The program can't be started, for a cause that has no code of its own."""
OTHER_MAIN = "other_main"
"""`main_class` is not set, and the program has a `main` that was not started. Parameter: `main_class`, the
first class with such a `main`. See docs/reference/running.md#entry-points."""
UNCHECKED_ASSERT = "unchecked_assert"
"""The program has `assert` statements, and `java.assertions` is not set. Setting that field to `false`
removes the hint."""
BARE_STATEMENTS = "bare_statements"
"""The program has statements outside any method, and no entry point. See
docs/reference/running.md#bare-statements."""
LOCAL_VAR = "local_var"
"""Beside bare statements, a method or class uses a variable that was declared with `var`. Parameter: the
variable's `name`."""
COMPACT_CLASS = "compact_class"
"""A test or another source names the class of a compact source file. Parameter: the class's `name`."""
NEEDS_DISPLAY = "needs_display"
"""A stack trace has a `HeadlessException`, or `auto` has kept a program with windows or dialogs headless. The
parameter `mode` is `run`, `trace`, `tests` or `unit_tests`. Except for unit tests, the parameter `display` is
the most that this mode allows, or `none` if the cluster has no display."""
JAVAFX = "javafx"
"""A package of JavaFX is missing, or JavaFX from a jar can't start."""
NATIVE_WIDGETS = "native_widgets"
"""A program with a screen uses one of AWT's native widgets, such as `java.awt.Button`. Parameter: the
widget's `class`."""
DISPLAY_UNAVAILABLE = "display_unavailable"
"""The worker's JDK failed the self-test for windows, so the program ran headless. The parameter `used` is the
JDK, and `cause` is `fonts` or `jdk`."""
SILENT_SOUND = "silent_sound"
"""The program uses a sound device, which plays nothing here. See docs/reference/http/interactive.md#sound."""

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
