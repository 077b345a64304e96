"""Finds the hints for programs that missed a screen, or use JavaFX."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice

from cluster.wire.hints import DISPLAY_UNAVAILABLE, JAVAFX, NEEDS_DISPLAY, Hint
from cluster.wire.jobs import Compilation, JobResult
from cluster.wire.windows import Display

_TRACES_MAX = 16
"""Runs or unit tests whose stack traces are searched."""
_TRACE_TAIL_MAX = 8192
"""Length of the searched end of each."""

_HEADLESS_CLASS = "java.awt.HeadlessException"
_HEADLESS = re.compile(
    r'^(?:Exception in thread "[^"\n]*" |Caused by: )?java\.awt\.HeadlessException\b', re.MULTILINE
)
_JAVAFX_FRAME = re.compile(r"\tat com\.sun\.(?:javafx\.(?:application|tk)|glass)\.")
"""A frame of JavaFX's start, which fails even if a request brings its jars."""
_JAVAFX_PACKAGE = re.compile(r"package (javafx(?:\.\w+)*) ")
_MISSING_PACKAGE = "compiler.err.doesnt.exist"

_NO_JAVAFX = "JavaFX is not part of the JDK, and its windows can't be shown here. Use Swing (`javax.swing`)."
_NO_PAIR = (
    "`javafx.util` belongs to JavaFX, which is not part of the JDK. For `Pair`, use `Map.entry` or a record."
)
_IN_UNIT_TESTS = Hint(
    NEEDS_DISPLAY,
    "Unit tests have no screen for windows and dialogs. Keep the code under test in methods and classes that "
    "open none.",
    {"mode": "unit_tests"},
)
_IN_TRACE = Hint(
    NEEDS_DISPLAY,
    "A traced program has no screen. It can use the dialogs of `JOptionPane`, but no other windows.",
    {"mode": "trace", "display": Display.CONSOLE.value},
)
_IN_TESTS = Hint(
    NEEDS_DISPLAY,
    "The program opens a window or a dialog, but tests have no screen.",
    {"mode": "tests", "display": Display.CONSOLE.value},
)
_IN_RUN = Hint(
    NEEDS_DISPLAY,
    "The program opens a window or a dialog, but this run had no screen.",
    {"mode": "run", "display": Display.WINDOWS.value},
)


def find_display_hints(outcome: JobResult) -> Iterator[Hint]:
    """Yield `javafx` and `needs_display`. The verdict may be `ok`, if only Swing's thread has failed."""
    compilation = outcome.compilation or Compilation()
    traces = [outcome.message[:_TRACE_TAIL_MAX], *islice(_list_traces(outcome), _TRACES_MAX)]
    if missing := _find_missing_javafx(compilation):
        yield missing
    elif any(map(_JAVAFX_FRAME.search, traces)):
        yield Hint(JAVAFX, _NO_JAVAFX)
    had_screen = any(isinstance(run.windows, tuple) for run in outcome.runs)
    if had_screen or any(hint.code in {DISPLAY_UNAVAILABLE, NEEDS_DISPLAY} for hint in compilation.hints):
        return
    if any(_HEADLESS_CLASS in trace and _HEADLESS.search(trace) for trace in traces):
        yield _describe_missing_screen(outcome)


def _list_traces(outcome: JobResult) -> Iterator[str]:
    for run in outcome.runs:
        if run.stderr:
            yield run.stderr[-_TRACE_TAIL_MAX:].decode(errors="replace")
    for test in outcome.unit_tests:
        if test.trace:
            yield test.trace[-_TRACE_TAIL_MAX:]


def _describe_missing_screen(outcome: JobResult) -> Hint:
    if outcome.unit_tests:
        return _IN_UNIT_TESTS
    if outcome.trace:
        return _IN_TRACE
    has_tests = len(outcome.runs) > 1 or any(run.name or run.points_max is not None for run in outcome.runs)
    return _IN_TESTS if has_tests else _IN_RUN


def _find_missing_javafx(compilation: Compilation) -> Hint | None:
    missing = [
        (error, package[1])
        for error in compilation.diagnostics
        if error.code == _MISSING_PACKAGE and (package := _JAVAFX_PACKAGE.match(error.message))
    ]
    if not missing:
        return None
    first = missing[0][0]
    has_windows = any(name != "javafx.util" for _error, name in missing)
    return Hint(JAVAFX, _NO_JAVAFX if has_windows else _NO_PAIR, file=first.file, line=first.line)
