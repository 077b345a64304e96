"""The lines of a gateway's job log, and how they are found by an id.

A line is a time and one JSON object. JSON's quoting keeps a client's text from forging a field or a line.
"""

from __future__ import annotations

import re
from urllib.parse import quote

import msgspec

PATH = "/logs/jobs"

TEXT_MAX = 200
"""Characters that are kept of a client's header."""

MATCHES_MAX = 200
"""Lines that one search returns: the newest."""

JOB_DIGITS = 32
PREFIX_DIGITS = 8
"""Digits of a job's id in the other logs, which every tenant can read."""

_JOB_PREFIX = re.compile(rf"[0-9a-f]{{{PREFIX_DIGITS},{JOB_DIGITS}}}")


class Correlation(msgspec.Struct, frozen=True, omit_defaults=True):
    """The other ids under which a job is known.

    Attributes:
        request_id, traceparent: the client's headers `X-Request-Id` and `traceparent`, after `clean_text`.
        attempt: `EXERCISE/STUDENT/NUMBER` of the attempt that the job grades; `EXERCISE` for practice.
    """

    request_id: str = ""
    traceparent: str = ""
    attempt: str = ""


NO_CORRELATION = Correlation()


class JobLine(msgspec.Struct, frozen=True, omit_defaults=True):
    """How one job ended; for the client's ids and `attempt` see `Correlation`.

    Attributes:
        verdict: the verdict, or the reason of a refusal.
        workers: the nodes that were given the job or one of its shards.
        retries: how often the job or a shard was given to a worker again.
        total_s: the time from the job's arrival at the gateway to its result.
        retried: `WORKER:CAUSE` of the first retries.
        cached: the result is from the cache, so nothing ran.
        host_fault: see `JobResult`.
        shared_with: the job whose run this one joined, if its client has seen both ids (C4).
        transfer_s: the time that uploads, a large job or a large result took; it is not in `queue_s`.
    """

    job: str
    tenant: str
    verdict: str
    workers: tuple[int, ...]
    retries: int
    total_s: float
    queue_s: float
    compile_s: float
    run_s: float
    retried: tuple[str, ...] = ()
    cached: bool = False
    host_fault: str = ""
    shared_with: str = ""
    request_id: str = ""
    traceparent: str = ""
    attempt: str = ""
    transfer_s: float | None = None


_decoder = msgspec.json.Decoder(JobLine)


def clean_text(text: str) -> str:
    """Cut a client's text, and replace its control characters."""
    text = text[:TEXT_MAX]
    if text.isprintable():
        return text
    return "".join(character if character.isprintable() else "?" for character in text)


def decode_line(line: bytes) -> JobLine | None:
    """Return the fields of a line; None if it is damaged, as after a write to a full disk."""
    try:
        return _decoder.decode(line.partition(b" ")[2])
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None


def build_target(wanted: str, node: int) -> str:
    """Return the path and query of a search in the log of the gateway `node`."""
    return f"{PATH}?id={quote(wanted, safe='')}&node={node}"


class JobQuery:
    """A search for a job's id or its first digits, a request id, a trace id, an exercise or an attempt.

    Attributes:
        job: the digits of a job's id, also from Judge0's form with hyphens; empty if the text is none.
        needles: every matching line contains one of these.
    """

    def __init__(self, wanted: str) -> None:
        self._text = clean_text(wanted)
        digits = self._text.replace("-", "").lower()
        self.job = digits if _JOB_PREFIX.fullmatch(digits) else ""
        self.needles = frozenset(msgspec.json.encode(text)[1:-1] for text in (self._text, self.job) if text)

    def matches_job(self, line: JobLine) -> bool:
        """Whether the line has the wanted job id."""
        return bool(self.job) and (line.job.startswith(self.job) or line.shared_with.startswith(self.job))

    def matches(self, line: JobLine) -> bool:
        """Whether any id of the line is the wanted one."""
        trace_id = line.traceparent.partition("-")[2].partition("-")[0]
        return (
            self.matches_job(line)
            or self._text in {line.request_id, line.traceparent, trace_id}
            or f"{line.attempt}/".startswith(f"{self._text}/")
        )
