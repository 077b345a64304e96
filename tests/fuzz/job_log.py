"""Fuzz target for the job log, whose lines have a client's text and are read back for searches."""

from __future__ import annotations

from collections.abc import Iterator

from cluster.api.job_log import Correlation, JobQuery, clean_text, decode_line
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.routes.context import format_job_line
from cluster.wire.jobs import JobResult, Verdict
from tests.fuzz.target import Target, require

JOB = "0123456789abcdef" * 2


def request_id(data: bytes) -> None:
    """Any bytes are a line or none; as a request id they forge nothing, and find their line."""
    decode_line(data)
    text = data.decode(errors="replace") or "x"
    line = format_job_line(JobResponse(JOB, JobResult(Verdict.OK)), 1.0, "ann", Correlation(clean_text(text)))
    require(line.isprintable(), "a line has no control character")
    fields = decode_line(f"time {line}".encode())
    if fields is None:
        raise AssertionError("a line can be decoded")
    require(fields.tenant == "ann", "the tenant stays")
    require(fields.job == JOB, "the id stays")
    query = JobQuery(text)
    require(any(needle in line.encode() for needle in query.needles), "the search sees the line")
    require(query.matches(fields), "the line matches")


def _seeds() -> Iterator[bytes]:
    yield b'","tenant":"bob"}\n\x1b[2J\\'
    yield "\u2028\x9b\u00e4".encode() * 100
    yield JOB.upper().encode()
    yield b"time " + format_job_line(JobResponse(JOB, JobResult(Verdict.OK)), 1.0, "", Correlation()).encode()


TARGETS = (Target("job_log", "a client's text forges nothing, and finds its line", request_id, _seeds, 1024),)
