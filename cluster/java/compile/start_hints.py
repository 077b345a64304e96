"""Hints for a program that starts, but may not run the checks that its author expects."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from cluster.java.compile.entry_errors import NAMED_MAX
from cluster.java.compile.entry_point import Entry
from cluster.java.compile.main_methods import MAIN
from cluster.source.lexer import blank_tokens
from cluster.wire.hints import OTHER_MAIN, UNCHECKED_ASSERT, Hint
from cluster.wire.jobs import Source

_ASSERT = re.compile(r"(?<![\w$])assert(?![\w$])")
_ASSERTION_FLAG = b"$assertionsDisabled"
"""The field that javac adds to a class with an `assert` statement."""


def describe_other_mains(entry: Entry) -> tuple[Hint, ...]:
    """Return the hint that names the `main` methods which did not start, if there are any."""
    if not entry.other_mains:
        return ()
    others = [f"`{name}.{MAIN}`" for name in entry.other_mains[:NAMED_MAX]]
    more = ", ..." if len(entry.other_mains) > NAMED_MAX else ""
    message = f"`{entry.main_class}.{entry.kind}` started, not {', '.join(others)}{more}."
    return (Hint(OTHER_MAIN, message, {"main_class": entry.other_mains[0]}),)


def has_assertions(classes: Iterable[bytes]) -> bool:
    """Return whether class files may have `assert` statements; much faster than a scan of the sources."""
    return any(_ASSERTION_FLAG in data for data in classes)


def describe_assertions(sources: Sequence[Source]) -> tuple[Hint, ...]:
    """Return the hint that the `assert` statements of these sources were not checked, if there are any."""
    count = 0
    file = ""
    line = 0
    for source in sources:
        code = blank_tokens(source.text) if "assert" in source.text else ""
        if not count and (first := _ASSERT.search(code)):
            file = source.name
            line = code.count("\n", 0, first.start()) + 1
        count += len(_ASSERT.findall(code))
    if not count:
        return ()
    place = f"line {line} of {file}" if file else f"line {line}"
    if count == 1:
        message = f"The `assert` statement in {place} was not checked."
    else:
        message = f"{count} `assert` statements were not checked, the first in {place}."
    return (Hint(UNCHECKED_ASSERT, message, file=file, line=line),)
