"""Finds the line of the sender's own source in a stack trace, and quotes it."""

from __future__ import annotations

import re
from collections.abc import Mapping

_FRAME = re.compile(r"^[ \t]*at ([\w.$<>]+)\(([^():\n]+\.java):(\d+)\)$", re.MULTILINE)
"""A frame of a class that is in no named module, so not of the JDK: those have a slash after the module."""

_CAUSE = re.compile(r"^Caused by: (.*)$", re.MULTILINE)

_LIBRARIES = ("org.junit.", "junit.", "org.opentest4j.", "org.assertj.", "org.hamcrest.")

QUOTED_MAX = 160
"""Characters of a quoted line."""

TRACE_MAX = 100_000
"""Characters at the end of a program's standard error in which a stack trace is looked for."""


def list_causes(trace: str) -> list[str]:
    """Return the causes that a stack trace names, the innermost last."""
    return _CAUSE.findall(trace[-TRACE_MAX:])


def find_location(trace: str, sources: Mapping[str, str]) -> str:
    """Return where the sender's own code was when the innermost exception was thrown; empty if unknown.

    Args:
        trace: the stack trace.
        sources: texts by file name; one text may have no name, as the compiler names it after its class.
    """
    trace = trace[-TRACE_MAX:]
    causes = list(_CAUSE.finditer(trace))
    for part in (trace[causes[-1].start() :] if causes else trace, trace):
        for method, file, line in _FRAME.findall(part):
            names = [name for name in sources if name.rpartition("/")[2] == file] or [""]
            if names[0] not in sources or method.startswith(_LIBRARIES):
                continue
            if len(names) > 1:  # in different packages
                return f"{file}:{line}, in {method}"
            quoted = _line(sources[names[0]], int(line))
            return f"{names[0] or file}:{line}, in {method}" + (f": `{quoted}`" if quoted else "")
    return ""


def _line(text: str, number: int) -> str:
    lines = text.split("\n")
    return lines[number - 1].strip()[:QUOTED_MAX] if number <= len(lines) else ""
