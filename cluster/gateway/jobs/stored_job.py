"""A job as requests see it: its answer once there is one, its events, and who waits for it.

There is one object for each job that somebody is concerned with: the core while the job runs, a request that
waits for it, a reader of its events. It is made from the database when it is needed, and gone when nobody
holds it any longer (`Jobs`): the jobs that wait on disk take no memory.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable

import attrs
import msgspec

from twisted.internet.defer import Deferred, succeed

from cluster.core.shared.quota import Quota
from cluster.gateway.core_bridge import Answered
from cluster.gateway.jobs.storage.records import CallbackState
from cluster.gateway.sse import EventLog
from cluster.wire.jobs import Outcome, Program

ID_DIGITS = 32


class LiveOutputQuota:
    """The room that a running job's live output takes, as its tenant's (`core.shared.quota`)."""

    def __init__(self, quota: Quota, tenant: str) -> None:
        self._quota = quota
        self._tenant = tenant
        self._held = 0
        self._closed = False

    def __call__(self, more: int) -> bool:
        """Take `more` bytes, or return False if there is no room (W13); fewer than none are given back."""
        if self._closed or (more > 0 and not self._quota.admits(self._tenant, more)):
            return False
        self._held += more
        self._quota.take(self._tenant, more)
        return True

    def close(self) -> None:
        """Give everything back: the job has ended."""
        self._quota.give_back(self._tenant, self._held)
        self._held = 0
        self._closed = True


@attrs.define(eq=False)
class StoredJob:
    """One job and what is known of it.

    Attributes:
        digest: hash of the program; tells a repeated request from a different one.
        tenant: the job's owner.
        created, ended: seconds since 1970; `ended` is None while the job is pending.
        size: bytes that it takes.
        answered: the job's answer; None while the job is pending.
        log: the job's events, for clients that follow them.
        note: data that another interface keeps with the job.
        stored: the job is in the database, not in memory alone.
        accepted: the job may wait, and can't be refused; else its client waits for the answer.
        room: the room for its live output, once it runs.
        abandon: ends its run (W9).
        label: the client's own name for this job and others, or empty.
        call: how far its call-back is; None if it has none.
        lease: number of the latest lease under which this gateway had it; 0 where it shares no database.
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
    room: LiveOutputQuota | None = None
    abandon: Callable[[], None] = lambda: None
    answered: Answered | None = None
    ended: float | None = None
    waiters: list[Deferred[None]] = attrs.field(factory=list)
    label: str = ""
    callback_state: CallbackState | None = None

    def wait(self) -> Deferred[None]:
        """Return a Deferred that fires once the job has ended; cancel it to stop waiting."""
        if self.answered is not None:
            return succeed(None)
        waiter: Deferred[None] = Deferred(self.waiters.remove)
        self.waiters.append(waiter)
        return waiter

    def end(self, answered: Answered, at: float) -> None:
        """Set the answer and tell everybody who waits for it; only the first one counts."""
        if self.answered is not None:
            return
        # A shared answer carries the id of the job that ran; this job's client knows only this job's id.
        self.answered = attrs.evolve(answered, job=self.id)
        self.ended = at
        result = answered.result
        self.log.end(result if isinstance(result, Outcome) else None)
        if self.room is not None:
            self.room.close()
        waiters, self.waiters = self.waiters, []
        for waiter in waiters:
            waiter.callback(None)


_FIRST_FIELDS = ("sources", "main_class", "inputs", "limits", "files")
"""Fields of a program in release 0.1.0."""
_NEWER_FIELDS = tuple(
    (field.name, field.default)
    for field in msgspec.structs.fields(Program)
    if field.name not in _FIRST_FIELDS
)


def digest_of(program: Program) -> str:
    """Return a hash of a program, from which the id of a job with a key is made.

    Newer fields count only where they differ from their defaults: a client that repeats its request while the
    gateway is updated gets the same job.
    """
    fields = {name: getattr(program, name) for name in _FIRST_FIELDS}
    for name, default in _NEWER_FIELDS:
        if (value := getattr(program, name)) != default:
            fields[name] = value
    return hashlib.sha256(msgspec.msgpack.encode(fields)).hexdigest()
