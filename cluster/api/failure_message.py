"""Restores the line breaks of a unit test's `message`, which the API has as one line."""

from __future__ import annotations

import re

NO_CODE = "does not compile: "
"""Precedes the first compile error in the message of a test or a job, which workers send as one text."""
_AFTER_TEXT = re.compile(r"\n(?:\tat |Caused by: )")


def restore_lines(message: str, trace: str) -> str:
    """Return a message with the lines of its exception's text, with which the trace begins.

    A message that does not contain this text, such as one about a limit, is returned unchanged.
    """
    text = _AFTER_TEXT.split(trace, maxsplit=1)[0].partition(": ")[2]
    lines = [line.rstrip() for line in text.splitlines()]
    joined = " ".join(line.strip() for line in lines if line)
    if len(lines) < 2 or not joined:
        return message
    return message.replace(joined, "\n".join(lines).strip("\n"), 1)
