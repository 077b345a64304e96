"""Shortens a program's texts, so that they fit into a model's context."""

from __future__ import annotations

import operator
import re
from itertools import groupby

from cluster.gateway.mcp.stack_traces import TRACE_MAX

COMPILER_MAX = 6000
MESSAGE_MAX = 1000
"""Characters of a message, such as what an assertion compared."""
LINE_END = "\n"
_REPEATS = 4
"""Number of consecutive equal lines from which they are collapsed."""
_PARTIAL_MAX = 200
"""A partial line shorter than this is omitted too, so that whole lines are shown."""
_JDK_FRAMES = re.compile(r"(?:^[ \t]+at (?:java|jdk)\.[\w.]+/.*\n){3,}", re.MULTILINE)
"""Several frames of the JDK in a stack trace: the sender's own code is around them."""


def collapse_jdk_frames(text: str) -> str:
    """Replace the frames of the JDK in stack traces with their number."""

    def collapse(found: re.Match[str]) -> str:
        return f"\t[... {found[0].count(LINE_END)} calls inside the JDK ...]\n"

    return _JDK_FRAMES.sub(collapse, text) if len(text) <= TRACE_MAX else text


def truncate_middle(text: str, limit: int) -> str:
    """Replace the middle of a text that is longer than `limit` with a note on what is omitted.

    Repeated lines are collapsed: an infinite loop usually prints the same line.
    """
    if len(text) <= limit:
        return text
    text = _without_repeats(text)
    if len(text) <= limit:
        return text
    head = text[: limit * 2 // 3]
    tail = text[-(limit // 3) :]
    if len(head) - (end := head.rfind("\n") + 1) < _PARTIAL_MAX:
        head = head[:end]
    if (begin := tail.find("\n") + 1) < _PARTIAL_MAX:
        tail = tail[begin:]
    left = text[len(head) : len(text) - len(tail)]
    lines = left.count("\n")
    note = f"[... {len(left)} characters{f' in {lines} lines' if lines else ''} are left out ...]"
    return f"{head}{'' if head.endswith(LINE_END) else LINE_END}{note}{LINE_END}{tail}"


def _without_repeats(text: str) -> str:
    lines = text.splitlines(keepends=True)
    if not any(map(operator.eq, lines, lines[_REPEATS - 1 :])):  # the usual case, without a loop in Python
        return text
    kept = []
    for line, same in groupby(lines):
        count = len(list(same))
        kept.append(
            line * count if count < _REPEATS else f"{line}[... the same line {count - 1} more times ...]\n"
        )
    return "".join(kept)
