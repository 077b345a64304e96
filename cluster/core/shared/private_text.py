"""The private part of a log line: it is in the node's files and journal, but is never served over HTTP.

Every tenant can read the logs. So all text that comes from a client or a program goes behind `PRIVATE`.
"""

from __future__ import annotations

import re

PRIVATE = " [private] "

_MARKER = PRIVATE.rstrip().encode()
_PRIVATE_PART = re.compile(re.escape(_MARKER) + rb"[^\n]*")


def redact(lines: bytes) -> bytes:
    """Cut each line behind its marker, which stays to show that the file has more."""
    return _PRIVATE_PART.sub(_MARKER, lines)
