"""Reads a pending job as any release stored it."""

from __future__ import annotations

import msgspec


class _Program(msgspec.Struct, frozen=True):
    sharing: str | None = None
    """Stored from release 0.4.0 on, also with its default."""


class _Job(msgspec.Struct, frozen=True):
    program: _Program = _Program()
    protected: msgspec.Raw = msgspec.Raw()
    """Releases 0.4.0 to 0.10.0 wrapped some jobs, so that 0.3.0 could not read them."""


def upgrade_job(data: memoryview) -> memoryview:
    """Return an encoded `JobSpec` that runs as it would have in the release that accepted it.

    Raises:
        msgspec.DecodeError: it is no job.
    """
    stored = msgspec.msgpack.decode(data, type=_Job)
    if len(stored.protected):
        return memoryview(stored.protected)
    if stored.program.sharing is not None:
        return data
    # Up to release 0.3.0, each test had its own JVM, and unit tests checked `assert` only on request.
    job = msgspec.msgpack.decode(data)
    program = job.setdefault("program", {})
    options = program.setdefault("options", {})
    program["sharing"] = "off"
    options["assertions_off"] = program.get("unit_tests") is not None and not options.get("assertions")
    return memoryview(msgspec.msgpack.encode(job))
