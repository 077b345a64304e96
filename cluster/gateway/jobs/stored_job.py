"""A job in memory: its result once there is one, its events, and its waiters.

A job has one object while it is in use: while it runs, or a request waits for it or reads its events. `Jobs`
loads it on demand and holds it weakly, so queued jobs take no memory.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable

import attrs
import msgspec

from twisted.internet.defer import Deferred, succeed

from cluster.api.job_log import NO_CORRELATION, Correlation
from cluster.core.shared.quota import Quota
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.jobs.sse import EventLog
from cluster.gateway.store.records import CallbackState
from cluster.wire.jobs import JobResult, Program

ID_DIGITS = 32


class LiveOutputQuota:
    """Charges a running job's live output to its tenant's quota (`core.shared.quota`)."""

    def __init__(self, quota: Quota, tenant: str) -> None:
        self._quota = quota
        self._tenant = tenant
        self._held = 0
        self._closed = False

    def __call__(self, more: int) -> bool:
        """Reserve `more` bytes, or return False if over quota (W13); a negative number releases bytes."""
        if self._closed or (more > 0 and not self._quota.admits(self._tenant, more)):
            return False
        self._held += more
        self._quota.take(self._tenant, more)
        return True

    def close(self) -> None:
        """Release everything: the job has ended."""
        self._quota.release(self._tenant, self._held)
        self._held = 0
        self._closed = True


@attrs.define(eq=False)
class StoredJob:
    """One job; for the other attributes see `records.JobRecord`.

    Attributes:
        log: the job's events, for clients that follow them.
        stored: the job is in the store, not only in memory.
        output_quota: the quota for its live output, once it runs.
        abandon: cancels its run (W9).
        correlation: for its line in the log; known once this gateway has accepted or started it.
    """

    id: str
    digest: str
    tenant: str
    created: float
    size: int
    log: EventLog
    note: bytes = b""
    stored: bool = True
    accepted: bool = False
    lease: int = 0
    output_quota: LiveOutputQuota | None = None
    abandon: Callable[[], None] = lambda: None
    response: JobResponse | None = None
    ended: float | None = None
    waiters: list[Deferred[None]] = attrs.field(factory=list)
    label: str = ""
    callback_state: CallbackState | None = None
    correlation: Correlation = NO_CORRELATION

    def wait(self) -> Deferred[None]:
        """Return a Deferred that fires once the job has ended; cancel it to stop waiting."""
        if self.response is not None:
            return succeed(None)
        waiter: Deferred[None] = Deferred(self.waiters.remove)
        self.waiters.append(waiter)
        return waiter

    def end(self, response: JobResponse, at: float) -> None:
        """Set the response and notify the waiters; only the first one counts."""
        if self.response is not None:
            return
        # A shared response carries the id of the job that ran; this job's client knows only this job's id.
        self.response = attrs.evolve(response, job=self.id)
        self.ended = at
        result = response.result
        self.log.end(result if isinstance(result, JobResult) else None)
        if self.output_quota is not None:
            self.output_quota.close()
        waiters = self.waiters
        self.waiters = []
        for waiter in waiters:
            waiter.callback(None)


_FIRST_FIELDS = ("sources", "main_class", "inputs", "limits", "files")
"""The fields that count even with their defaults."""
_NEWER_FIELDS = tuple(
    (field.name, field.default)
    for field in msgspec.structs.fields(Program)
    if field.name not in _FIRST_FIELDS
)


def digest_of(program: Program) -> str:
    """Return a hash of a program, from which the id of a job with a key is made.

    Stored keys have these hashes, so none may change. A new field counts only where it differs from its
    default. `assertions_off` and `checks_loops` do not count, and `return_files.optional` only if it is set.
    """
    options = msgspec.structs.replace(program.options, assertions_off=False, checks_loops=False)
    program = msgspec.structs.replace(program, options=options)
    fields = {name: getattr(program, name) for name in _FIRST_FIELDS}
    for name, default in _NEWER_FIELDS:
        if (value := getattr(program, name)) != default:
            fields[name] = value
    if program.return_files is not None and not program.return_files.optional:
        fields["return_files"] = msgspec.structs.asdict(program.return_files)
        del fields["return_files"]["optional"]
    # A struct's own encoding has a longer header once its class has 16 fields, even if they are omitted.
    plain = msgspec.to_builtins(fields, builtin_types=(bytes,))
    return hashlib.sha256(msgspec.msgpack.encode(plain)).hexdigest()
