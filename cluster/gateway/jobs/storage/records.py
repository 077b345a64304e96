"""The rows that a database keeps for a job, and the bytes of programs and outcomes in them.

Programs and outcomes are MessagePack, as between nodes (`cluster.wire.jobs`): every later release reads them,
because fields are named, are only added, and have defaults. A checksum goes before the bytes, so that a
damaged disk can't change a program or an answer unnoticed.
"""

from __future__ import annotations

import zlib
from enum import StrEnum
from typing import TypeVar

import attrs
import msgspec

from cluster.core.shared.sizes import outcome_bytes, program_bytes
from cluster.errors import StorageError
from cluster.wire.features import needs_of
from cluster.wire.jobs import Outcome, Program

CHECK_BYTES = 4

LARGE = 64 * 1024
"""Bytes above which a job is read one at a time, so that many requests don't fill the memory."""

T = TypeVar("T")


class JobSpec(msgspec.Struct, frozen=True):
    """A program, and its client's wishes for the run (`core.events.RequestArrived`).

    Attributes:
        slots: those of the cluster when the job was accepted: into so many parts it is cut, also by a gateway
            that was restarted, which finds the parts by their ids (`submissions`).
    """

    program: Program
    use_cache: bool = True
    keep: bool = True
    progress: bool = False
    slots: int = 0


class StoredResult(msgspec.Struct, frozen=True):
    """How a job ended.

    Attributes:
        cached: the outcome came from the cache, and was `age_s` seconds old.
        last_event: number of the last event that its readers were told (`gateway.sse`).
    """

    outcome: Outcome
    cached: bool = False
    age_s: float = 0.0
    last_event: int = 0


@attrs.frozen
class NewJob:
    """A job to add.

    Attributes:
        digest: hash of the program; tells a repeated request from a different one.
        key: the tenant and its client's `Idempotency-Key`, or empty.
        share: jobs of the tenant in each of its turns.
        created: seconds since 1970.
        note: data that another interface keeps with the job.
        label: the client's own name for this job and others, or empty.
        callback: the URL that is told the job's end, or empty.
    """

    id: str
    tenant: str
    share: int
    key: str
    digest: str
    created: float
    spec: JobSpec
    note: bytes = b""
    label: str = ""
    callback: str = ""

    @property
    def size(self) -> int:
        """Bytes that the job takes until its end."""
        return program_bytes(self.spec.program) + len(self.note) + len(self.callback) + len(self.label)

    @property
    def needs(self) -> str:
        """Needs that a worker must meet to run the job; jobs that need the same are of one kind."""
        return " ".join(needs_of(self.spec.program))


class CallbackState(StrEnum):
    """How far the call-back of a job is."""

    PENDING = "pending"
    """The call-back is sent once the job has ended."""
    DELIVERED = "told"
    FAILED = "failed"
    """No try was successful, and there is no further one."""


@attrs.frozen
class JobRecord:
    """A job that the database has; for the attributes see `NewJob`.

    Attributes:
        size: bytes that it takes now.
        accepted: the job may wait, and can't be refused; else its client waits for the answer.
        deleted: its client deleted it, and only its key is left.
        ended: seconds since 1970, or None; ending: how it ended, once it has.
        whole: note and ending are there; large ones must be asked for.
        new: it was added by this call.
        label: see `NewJob`.
        call: how far its call-back is; None if it has none.
        lease: number of the lease under which this gateway has it; 0 where no other gateway could have it.
    """

    id: str
    tenant: str
    digest: str
    created: float
    size: int
    note: bytes = b""
    accepted: bool = True
    deleted: bool = False
    ended: float | None = None
    result: StoredResult | None = None
    whole: bool = True
    new: bool = False
    label: str = ""
    callback_state: CallbackState | None = None
    lease: int = 0


@attrs.frozen
class Rejection:
    """A job for which there is no room.

    Attributes:
        kept: how many jobs are kept.
        ahead: how many would go before this one; 0 if it is the room that is short.
    """

    kept: int
    ahead: float = 0


@attrs.frozen
class Totals:
    """Numbers of all jobs, and their bytes together."""

    pending: int
    ended: int
    size: int


@attrs.frozen
class ClaimedJob:
    """A job whose turn it is; `order` is None if its bytes are damaged."""

    record: JobRecord
    needs: str
    spec: JobSpec | None


def size_of(ending: StoredResult, note: bytes | int) -> int:
    """Return the bytes that a job takes after its end."""
    return outcome_bytes(ending.outcome) + (note if isinstance(note, int) else len(note))


def pack(value: msgspec.Struct) -> bytes:
    """Encode a value, with its checksum before it."""
    data = msgspec.msgpack.encode(value)
    return zlib.crc32(data).to_bytes(CHECK_BYTES) + data


def unpack(data: bytes, kind: type[T]) -> T:
    """Decode a value.

    Raises:
        StorageError: the bytes are damaged.
    """
    body = memoryview(data)[CHECK_BYTES:]
    if zlib.crc32(body).to_bytes(CHECK_BYTES) != data[:CHECK_BYTES]:
        raise StorageError("its stored bytes are damaged")
    try:
        return msgspec.msgpack.decode(body, type=kind)
    except (msgspec.MsgspecError, UnicodeDecodeError) as error:
        raise StorageError(f"its stored bytes can't be read ({error})") from error
