"""The private part of a log line: it is in the node's files and journal, but is never served over HTTP.

Every tenant can read the logs. So all text that comes from a client or a program goes behind `PRIVATE`, as
does all that identifies a tenant, an exercise or a person. Before it, a line
names a job only as `job DIGITS`.
"""

from __future__ import annotations

import re

PRIVATE = " [private] "

_MARKER = PRIVATE.rstrip().encode()
_PRIVATE_PART = re.compile(re.escape(_MARKER) + rb"[^\n]*")
_JOB = re.compile(rb"job [0-9a-f]{8,}")


def redact(lines: bytes, *, names_jobs: bool = False) -> bytes:
    """Cut each line behind its marker, which stays to show that the file has more; mask the ids of jobs."""
    cut = _PRIVATE_PART.sub(_MARKER, lines)
    return cut if names_jobs else _JOB.sub(b"job ********", cut)
